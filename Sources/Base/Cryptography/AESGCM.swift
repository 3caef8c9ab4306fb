import CLibCrypto
import Synchronization

/// AES in Galois/counter mode (NIST SP 800-38D), with 12-byte nonces and 16-byte tags.
package final class AESGCM: Sendable {
  package static let nonceLength = 12
  package static let tagLength = 16

  /// OpenSSL's context with the expanded key. Creating it costs more than encrypting a short message.
  private let context: Mutex<OpaquePointer>

  /// Returns `nil` unless the key has 16, 24 or 32 bytes.
  package init?(key: [UInt8]) {
    guard let empty = EVP_CIPHER_CTX_new() else { return nil }
    context = Mutex(empty)
    let hasKey = context.withLock { context in
      guard let cipher = Self.cipher(keyLength: key.count) else { return false }
      return EVP_CipherInit_ex2(context, cipher, key, nil, 1, nil) == 1
    }
    guard hasKey else { return nil }
  }

  deinit { context.withLock { EVP_CIPHER_CTX_free($0) } }

  /// Encrypts and authenticates a message. Returns the ciphertext followed by the tag, or `nil` if the
  /// nonce has an invalid length. The ciphertext has the same length as the plaintext.
  ///
  /// - Parameter nonce: Must never be reused with the same key, because reuse reveals the authentication key.
  package func seal(
    _ plaintext: [UInt8], nonce: [UInt8], authenticating header: [UInt8]
  ) -> [UInt8]? {
    guard nonce.count == Self.nonceLength, let length = Int32(exactly: plaintext.count) else {
      return nil
    }
    return withContext(nonce: nonce, header: header, isEncrypting: true) { context in
      var isSealed = false
      let sealed = [UInt8](unsafeUninitializedCapacity: plaintext.count + Self.tagLength) {
        buffer, count in
        var written: Int32 = 0
        guard let start = buffer.baseAddress,
          EVP_CipherUpdate(context, start, &written, plaintext, length) == 1,
          EVP_CipherFinal_ex(context, start + Int(written), &written) == 1,
          EVP_CIPHER_CTX_ctrl(
            context, EVP_CTRL_AEAD_GET_TAG, Int32(Self.tagLength), start + plaintext.count) == 1
        else { return }
        isSealed = true
        count = buffer.count
      }
      return isSealed ? sealed : nil
    }
  }

  /// Decrypts a message and returns the plaintext. Returns `nil` if authentication fails because the key or nonce
  /// is wrong, or the header or message was modified.
  ///
  /// - Parameter sealed: The ciphertext followed by the tag.
  package func open(
    _ sealed: ArraySlice<UInt8>, nonce: [UInt8], authenticating header: [UInt8]
  ) -> [UInt8]? {
    let ciphertext = [UInt8](sealed.dropLast(Self.tagLength))
    var tag = [UInt8](sealed.suffix(Self.tagLength))
    guard nonce.count == Self.nonceLength, tag.count == Self.tagLength,
      let length = Int32(exactly: ciphertext.count)
    else { return nil }
    return withContext(nonce: nonce, header: header, isEncrypting: false) { context in
      var isAuthentic = false
      // Reserve at least one byte, so that the buffer has a base address even if the plaintext is empty.
      let plaintext = [UInt8](unsafeUninitializedCapacity: ciphertext.count + 1) { buffer, count in
        var written: Int32 = 0
        guard let start = buffer.baseAddress,
          EVP_CipherUpdate(context, start, &written, ciphertext, length) == 1,
          EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_SET_TAG, Int32(tag.count), &tag) == 1,
          EVP_CipherFinal_ex(context, start + Int(written), &written) == 1
        else { return }
        isAuthentic = true
        count = ciphertext.count
      }
      return isAuthentic ? plaintext : nil
    }
  }

  private static func cipher(keyLength: Int) -> OpaquePointer? {
    switch keyLength {
    case 16: EVP_aes_128_gcm()
    case 24: EVP_aes_192_gcm()
    case 32: EVP_aes_256_gcm()
    default: nil
    }
  }

  private func withContext(
    nonce: [UInt8], header: [UInt8], isEncrypting: Bool,
    _ body: (OpaquePointer) -> [UInt8]?
  ) -> [UInt8]? {
    guard let headerLength = Int32(exactly: header.count) else { return nil }
    return context.withLock { context in
      var written: Int32 = 0
      guard EVP_CipherInit_ex2(context, nil, nil, nonce, isEncrypting ? 1 : 0, nil) == 1,
        header.isEmpty || EVP_CipherUpdate(context, nil, &written, header, headerLength) == 1
      else { return nil }
      return body(context)
    }
  }
}
