import Cryptography
import NetworkAddresses

/// A shared AES key of 16, 24 or 32 bytes. Its description and mirror do not reveal the bytes.
package struct GossipKey: Sendable, Equatable {
  let bytes: [UInt8]

  /// Creates a key. Returns nil if `bytes` is not 16, 24 or 32 bytes long.
  package init?(bytes: [UInt8]) {
    guard [16, 24, 32].contains(bytes.count) else { return nil }
    self.bytes = bytes
  }

  /// Derives a key from a secret in the same way as upstream MetalLB.
  ///
  /// The SHA-256 digest of the empty string is appended to the secret, and the key is the first 32 bytes of the result.
  /// A short secret is therefore padded and a long one is truncated. The secret itself is not hashed.
  package init(secret: [UInt8]) {
    let padding = SHA256Digest(of: []).bytes
    bytes = Array((secret + padding).prefix(32))
  }
}

extension GossipKey: CustomStringConvertible, CustomReflectable {
  package var description: String { "GossipKey(\(bytes.count * 8) bits)" }
  package var customMirror: Mirror { Mirror(self, children: []) }
}

/// The encryption that memberlist uses: AES-GCM with a random 12-byte nonce.
///
/// A sealed message is version ‖ nonce (12) ‖ ciphertext ‖ tag (16). Version 0, which members using protocol 1 require,
/// pads the plaintext to 16-byte blocks with PKCS #7. Version 1 has no padding.
///
/// Multiple keys allow rotation: the first key encrypts, and any key can decrypt. To rotate, add the new key in second
/// position on every member, then move it to first position on every member, then remove the old key.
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

  private let ciphers: [AESGCM]

  /// Returns nil if `keys` is empty.
  init?(keys: [GossipKey]) {
    guard !keys.isEmpty else { return nil }
    self.init(ciphers: keys.compactMap { AESGCM(key: $0.bytes) })
  }

  init(ciphers: [AESGCM]) { self.ciphers = ciphers }

  /// Encrypts a message. The generator must be cryptographically secure, because a repeated nonce compromises the key.
  func seal(
    _ plaintext: [UInt8], version: Version = .unpadded, authenticating header: [UInt8],
    using generator: inout some RandomNumberGenerator
  ) -> [UInt8]? {
    var nonce: [UInt8] = []
    nonce.append(bigEndian: generator.next() as UInt64)
    nonce.append(bigEndian: generator.next() as UInt32)
    return seal(plaintext, version: version, authenticating: header, nonce: nonce)
  }

  func seal(
    _ plaintext: [UInt8], version: Version, authenticating header: [UInt8], nonce: [UInt8]
  ) -> [UInt8]? {
    var plaintext = plaintext
    if version == .padded {
      let padding = 16 - plaintext.count % 16
      plaintext.append(contentsOf: repeatElement(UInt8(padding), count: padding))
    }
    guard let message = ciphers.first?.seal(plaintext, nonce: nonce, authenticating: header)
    else { return nil }
    return [version.rawValue] + nonce + message
  }

  func open(_ sealed: ArraySlice<UInt8>, authenticating header: [UInt8]) throws(WireError)
    -> [UInt8]
  {
    guard let version = sealed.first.flatMap(Version.init(rawValue:)),
      sealed.count >= 1 + AESGCM.nonceLength + AESGCM.tagLength
    else { throw .notDecryptable }
    let nonce = Array(sealed.dropFirst().prefix(AESGCM.nonceLength))
    let message = sealed.dropFirst(1 + AESGCM.nonceLength)
    for cipher in ciphers {
      guard let plaintext = cipher.open(message, nonce: nonce, authenticating: header)
      else { continue }
      guard version == .padded else { return plaintext }
      guard let padding = plaintext.last, padding >= 1, padding <= 16, padding <= plaintext.count
      else { throw .malformed }
      return plaintext.dropLast(Int(padding))
    }
    throw .notDecryptable
  }
}
