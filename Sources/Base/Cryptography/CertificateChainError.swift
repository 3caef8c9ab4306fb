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

  /// Finds the first error in a chain. Use this only to explain a rejection: `nil` does not prove that the chain is valid.
  ///
  /// - Parameters:
  ///   - chain: The server's certificates, leaf first.
  ///   - seconds: The current Unix time.
  package static func find(
    in chain: [Certificate], roots: [Certificate], at seconds: Int64
  ) -> Self? {
    let store = X509_STORE_new()
    let presented = OPENSSL_sk_new_null()
    let context = X509_STORE_CTX_new()
    defer {
      X509_STORE_CTX_free(context)
      OPENSSL_sk_pop_free(presented) { X509_free(OpaquePointer($0)) }
      X509_STORE_free(store)
      ERR_clear_error()
    }
    guard let store, let presented, let context else { return nil }
    for root in roots { _ = root.withX509 { X509_STORE_add_cert(store, $0) } }
    for certificate in chain {
      _ = certificate.withX509 { X509_add_cert(presented, $0, X509_ADD_FLAG_UP_REF) }
    }
    guard let leaf = OPENSSL_sk_value(presented, 0),
      X509_STORE_CTX_init(context, store, OpaquePointer(leaf), presented) == 1
    else { return nil }
    X509_STORE_CTX_set_purpose(context, X509_PURPOSE_SSL_SERVER)
    X509_STORE_CTX_set_time(context, 0, Int(seconds))
    guard X509_verify_cert(context) != 1, let failed = X509_STORE_CTX_get_current_cert(context),
      let certificate = Certificate(failed)
    else { return nil }
    let reason: Reason =
      switch X509_STORE_CTX_get_error(context) {
      case X509_V_ERR_CERT_HAS_EXPIRED: .expired
      case X509_V_ERR_CERT_NOT_YET_VALID: .notYetValid
      case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT, X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY,
        X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT, X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN,
        X509_V_ERR_CERT_SIGNATURE_FAILURE:
        .unknownAuthority(CertificateSubject(X509_get_issuer_name(failed)))
      case let code: .other(String(cString: X509_verify_cert_error_string(Int(code))))
      }
    return Self(certificate: certificate, reason: reason)
  }
}
