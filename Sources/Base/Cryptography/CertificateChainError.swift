import CLibCrypto

/// The reason why a TLS server's certificate chain is invalid (RFC 5280 §6).
package struct CertificateChainError: Error {
  package enum Reason: Sendable {
    case expired
    case notYetValid
    case unknownAuthority(CertificateSubject)
    /// Any other reason, in OpenSSL's words.
    case other(String)
  }

  /// The certificate that failed a check, which can be that of a CA.
  package var certificate: Certificate
  package var reason: Reason
}

extension Certificate {
  /// Verifies that this is a TLS server's certificate with a valid chain to one of `anchors`. Names are not checked.
  ///
  /// - Parameters:
  ///   - intermediates: Untrusted certificates from which the chain can be built.
  ///   - anchors: The trusted certificates, which need not be self-signed. Their validity and constraints apply.
  ///   - seconds: The current Unix time.
  package func verifyAsServer(
    intermediates: some Sequence<Certificate>, anchors: [Certificate], at seconds: Int64
  ) throws(CertificateChainError) {
    let store = X509_STORE_new()
    let presented = OPENSSL_sk_new_null()
    let context = X509_STORE_CTX_new()
    defer {
      X509_STORE_CTX_free(context)
      OPENSSL_sk_pop_free(presented) { X509_free(OpaquePointer($0)) }
      X509_STORE_free(store)
      ERR_clear_error()
    }
    let failure = CertificateChainError(certificate: self, reason: .other("cannot verify it"))
    guard let store, let presented, let context else { throw failure }
    for anchor in anchors { _ = anchor.withX509 { X509_STORE_add_cert(store, $0) } }
    for certificate in [self] + intermediates {
      _ = certificate.withX509 { X509_add_cert(presented, $0, X509_ADD_FLAG_UP_REF) }
    }
    guard let leaf = OPENSSL_sk_value(presented, 0).map({ OpaquePointer($0) }),
      derEncoded({ i2d_X509(leaf, $0) }) == der,
      X509_STORE_CTX_init(context, store, leaf, presented) == 1,
      X509_STORE_CTX_set_purpose(context, X509_PURPOSE_SSL_SERVER) == 1
    else { throw failure }
    X509_STORE_CTX_set_flags(context, UInt(X509_V_FLAG_PARTIAL_CHAIN))
    X509_STORE_CTX_set_time(context, 0, Int(seconds))
    // Like Go, reject signatures with MD5 and SHA-1, and RSA keys of less than 1024 bits.
    X509_VERIFY_PARAM_set_auth_level(X509_STORE_CTX_get0_param(context), 1)
    if X509_verify_cert(context) == 1 { return }
    guard let failed = X509_STORE_CTX_get_current_cert(context),
      let certificate = Certificate(failed)
    else { throw failure }
    let reason: CertificateChainError.Reason =
      switch X509_STORE_CTX_get_error(context) {
      case X509_V_ERR_CERT_HAS_EXPIRED: .expired
      case X509_V_ERR_CERT_NOT_YET_VALID: .notYetValid
      case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT, X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY,
        X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT, X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN,
        X509_V_ERR_CERT_SIGNATURE_FAILURE:
        .unknownAuthority(CertificateSubject(X509_get_issuer_name(failed)))
      case let code: .other(String(cString: X509_verify_cert_error_string(Int(code))))
      }
    throw CertificateChainError(certificate: certificate, reason: reason)
  }
}
