import CLibCrypto

/// AES in Galois/counter mode (NIST SP 800-38D), with 12-byte nonces and 16-byte tags.
package enum AESGCM {
  package static let nonceLength = 12
  package static let tagLength = 16

  /// Encrypts and authenticates a message. Returns the ciphertext followed by the tag, or `nil` if the key or
  /// nonce has an invalid length. The ciphertext has the same length as the plaintext.
  ///
  /// - Parameters:
  ///   - key: 16, 24 or 32 bytes.
  ///   - nonce: Must never be reused with the same key, because reuse reveals the authentication key.
  package static func seal(
    _ plaintext: [UInt8], key: [UInt8], nonce: [UInt8], authenticating header: [UInt8]
  ) -> [UInt8]? {
    guard nonce.count == nonceLength, let length = Int32(exactly: plaintext.count) else {
      return nil
    }
    return withContext(key: key, nonce: nonce, header: header, isEncrypting: true) { context in
      var isSealed = false
      let sealed = [UInt8](unsafeUninitializedCapacity: plaintext.count + tagLength) {
        buffer, count in
        var written: Int32 = 0
        guard let start = buffer.baseAddress,
          EVP_CipherUpdate(context, start, &written, plaintext, length) == 1,
          EVP_CipherFinal_ex(context, start + Int(written), &written) == 1,
          EVP_CIPHER_CTX_ctrl(
            context, EVP_CTRL_AEAD_GET_TAG, Int32(tagLength), start + plaintext.count) == 1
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
  package static func open(
    _ sealed: ArraySlice<UInt8>, key: [UInt8], nonce: [UInt8], authenticating header: [UInt8]
  ) -> [UInt8]? {
    let ciphertext = [UInt8](sealed.dropLast(tagLength))
    var tag = [UInt8](sealed.suffix(tagLength))
    guard nonce.count == nonceLength, tag.count == tagLength,
      let length = Int32(exactly: ciphertext.count)
    else { return nil }
    return withContext(key: key, nonce: nonce, header: header, isEncrypting: false) { context in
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

  private static func withContext(
    key: [UInt8], nonce: [UInt8], header: [UInt8], isEncrypting: Bool,
    _ body: (OpaquePointer) -> [UInt8]?
  ) -> [UInt8]? {
    guard let cipher = cipher(keyLength: key.count),
      let headerLength = Int32(exactly: header.count),
      let context = EVP_CIPHER_CTX_new()
    else { return nil }
    defer { EVP_CIPHER_CTX_free(context) }
    var written: Int32 = 0
    guard EVP_CipherInit_ex2(context, cipher, key, nonce, isEncrypting ? 1 : 0, nil) == 1,
      header.isEmpty || EVP_CipherUpdate(context, nil, &written, header, headerLength) == 1
    else { return nil }
    return body(context)
  }
}
