import Cryptography
import NetworkAddresses

/// The encryption that memberlist uses: AES-GCM with a random 12-byte nonce.
///
/// A sealed message is version ‖ nonce (12) ‖ ciphertext ‖ tag (16). Version 0, which members using protocol 1 require,
/// pads the plaintext to 16-byte blocks with PKCS #7. Version 1 has no padding.
///
/// Multiple keys allow rotation: the first key encrypts by default, and any form of any key can decrypt. To rotate, add
/// the new key in second position on every member, then move it to first position on every member, then remove the old
/// key.
struct GossipCipher {
  enum Version: UInt8 {
    case padded = 0
    case unpadded = 1
  }

  /// The largest number of bytes that encryption adds.
  static func overhead(_ version: Version) -> Int {
    switch version {
    case .padded: 1 + AESGCM.nonceLength + AESGCM.tagLength + 16
    case .unpadded: 1 + AESGCM.nonceLength + AESGCM.tagLength
    }
  }

  let primaryKey: GossipKey
  private let ciphers: [(key: GossipKey.Form, cipher: AESGCM)]

  /// Returns nil if `keys` is empty.
  init?(keys: [GossipKey]) {
    guard let first = keys.first else { return nil }
    primaryKey = first
    ciphers = keys.flatMap(\.forms).compactMap { key in
      AESGCM(key: key.bytes).map { (key: key, cipher: $0) }
    }
  }

  func contains(_ key: GossipKey.Form) -> Bool { ciphers.contains { $0.key == key } }

  /// Encrypts a message. The generator must be cryptographically secure, because a repeated nonce compromises the key.
  ///
  /// - Parameter key: One of this cipher's keys, or nil for the default form of the primary key.
  func seal(
    _ plaintext: [UInt8], key: GossipKey.Form?, authenticating header: [UInt8],
    using generator: inout some RandomNumberGenerator
  ) -> [UInt8]? {
    var nonce: [UInt8] = []
    nonce.append(bigEndian: generator.next() as UInt64)
    nonce.append(bigEndian: generator.next() as UInt32)
    return seal(plaintext, key: key, version: .unpadded, authenticating: header, nonce: nonce)
  }

  func seal(
    _ plaintext: [UInt8], key: GossipKey.Form? = nil, version: Version,
    authenticating header: [UInt8], nonce: [UInt8]
  ) -> [UInt8]? {
    var plaintext = plaintext
    if version == .padded {
      let padding = 16 - plaintext.count % 16
      plaintext.append(contentsOf: repeatElement(UInt8(padding), count: padding))
    }
    let key = key ?? primaryKey.defaultForm
    guard let cipher = ciphers.first(where: { $0.key == key })?.cipher,
      let message = cipher.seal(plaintext, nonce: nonce, authenticating: header)
    else { return nil }
    return [version.rawValue] + nonce + message
  }

  /// Decrypts a message, and also returns the key that the sender used.
  func open(_ sealed: ArraySlice<UInt8>, authenticating header: [UInt8]) throws(WireError)
    -> (plaintext: [UInt8], key: GossipKey.Form)
  {
    guard let version = sealed.first.flatMap(Version.init(rawValue:)),
      sealed.count >= 1 + AESGCM.nonceLength + AESGCM.tagLength
    else { throw .notDecryptable }
    let nonce = Array(sealed.dropFirst().prefix(AESGCM.nonceLength))
    let message = sealed.dropFirst(1 + AESGCM.nonceLength)
    for (key, cipher) in ciphers {
      guard let plaintext = cipher.open(message, nonce: nonce, authenticating: header)
      else { continue }
      guard version == .padded else { return (plaintext, key) }
      guard let padding = plaintext.last, padding >= 1, padding <= 16, padding <= plaintext.count
      else { throw .malformed }
      return (Array(plaintext.dropLast(Int(padding))), key)
    }
    throw .notDecryptable
  }
}
