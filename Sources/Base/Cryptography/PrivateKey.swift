import CLibCrypto
import Synchronization

/// A private key for signing. It is safe to use from multiple threads.
package final class PrivateKey: Sendable {
  /// A pointer to the underlying `EVP_PKEY`.
  private let keyPointer: Mutex<OpaquePointer>

  private init(owning pointer: sending OpaquePointer) { keyPointer = Mutex(pointer) }

  deinit { keyPointer.withLock { EVP_PKEY_free($0) } }

  func withPointer<Result: Sendable>(_ body: (OpaquePointer) -> Result) -> Result {
    keyPointer.withLock { body($0) }
  }

  /// Generates an ECDSA P-256 key.
  package static func generateP256() throws(CryptographyError) -> PrivateKey {
    guard let key = libcrypto_generate_p256() else {
      throw CryptographyError("cannot generate a private key")
    }
    return PrivateKey(owning: key)
  }

  /// Generates a 2048-bit RSA key, which takes about 100 ms.
  package static func generateRSA() throws(CryptographyError) -> PrivateKey {
    guard let key = libcrypto_generate_rsa(2048) else {
      throw CryptographyError("cannot generate a private key")
    }
    return PrivateKey(owning: key)
  }

  /// Reads an unencrypted key in any PEM format that OpenSSL supports.
  package init(pem: [UInt8]) throws(CryptographyError) {
    let key = withMemoryBIO(pem) { PEM_read_bio_PrivateKey($0, nil, libcrypto_no_password, nil) }
    guard let key = key ?? nil else {
      throw CryptographyError("no valid private key found in the PEM data")
    }
    self.keyPointer = Mutex(key)
  }

  /// The key in PKCS #8 format (`BEGIN PRIVATE KEY`).
  package var pem: String {
    pemString { PEM_write_bio_PKCS8PrivateKey($0, $1, nil, nil, 0, nil, nil) }
  }

  /// The key in the algorithm's traditional format. For RSA, this is PKCS #1: `BEGIN RSA PRIVATE KEY`.
  package var traditionalPEM: String {
    pemString { PEM_write_bio_PrivateKey_traditional($0, $1, nil, nil, 0, nil, nil) }
  }

  /// The public key as a DER-encoded SubjectPublicKeyInfo (RFC 5280 §4.1.2.7).
  package var publicKey: [UInt8] {
    withPointer { key in derEncoded { i2d_PUBKEY(key, $0) } ?? [] }
  }

  /// The public key as a PEM-encoded SubjectPublicKeyInfo (`BEGIN PUBLIC KEY`).
  package var publicKeyPEM: String { pemString { PEM_write_bio_PUBKEY($0, $1) } }

  private func pemString(_ write: (_ file: OpaquePointer, _ key: OpaquePointer) -> Int32) -> String
  {
    withPointer { key in pemEncoded { write($0, key) } ?? "" }
  }
}
