internal import CLibCrypto

package enum LibCrypto {
  /// Keeps OpenSSL from reading the host's `openssl.cnf`. That file can name providers, which are shared libraries that
  /// a static binary cannot load safely. Call this before any other use of this module.
  package static func ignoreHostConfiguration() {
    OPENSSL_init_crypto(UInt64(OPENSSL_INIT_NO_LOAD_CONFIG), nil)
  }
}
