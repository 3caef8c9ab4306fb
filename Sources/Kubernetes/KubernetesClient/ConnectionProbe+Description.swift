internal import AsyncHTTPClient
internal import Cryptography
internal import ErrorText
internal import KubernetesAPI
internal import NIOHTTP1
package import NIOSSL
internal import Timekeeping

extension ConnectionProbe {
  /// The files in which NIOSSL looks for the system's CAs.
  private static let systemRootFiles = [
    "/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt",
  ]

  /// Describes an error of the HTTP client. Connects to the server only after a certificate error or a proxy's rejection.
  ///
  /// - Parameters:
  ///   - tls: The configuration of the failed connection, or `nil` for the defaults.
  ///   - limit: The time that the caller has left.
  package func describe(
    _ error: any Error, tls: TLSConfiguration?, within limit: Duration? = nil
  ) async -> String {
    let isProxyRejection = error as? HTTPClientError == .invalidProxyResponse
    let isUntrusted = (error as? NIOSSLError)?.isVerificationFailure ?? false
    guard isProxyRejection || isUntrusted else { return error.plainText }
    // The second attempt can fail for another reason, so an observation counts only if it fits the error.
    var cause: String?
    switch await observe(within: limit) {
    case .proxyStatus(let code) where isProxyRejection:
      cause = "the proxy responded with \(HTTPResponseStatus(statusCode: code))"
    case .certificates(let chain) where isUntrusted: cause = Self.chainError(chain, tls: tls)
    case .stalled, .proxyStatus, .certificates, nil: break
    }
    return cause?.printable ?? error.plainText
  }

  /// Describes the step at which a new connection stalls, if any.
  package func describeStall(within limit: Duration? = nil) async -> String? {
    guard case .stalled(let step) = await observe(within: limit) else { return nil }
    return "\(step.rawValue) timeout"
  }

  /// The text omits the current time, so that a status or an event does not change with every attempt.
  private static func chainError(_ chain: [NIOSSLCertificate], tls: TLSConfiguration?) -> String? {
    let roots = trustedRoots(for: chain, tls: tls).compactMap {
      try? Certificate(der: $0.toDERBytes())
    }
    guard let chain = try? chain.map({ try Certificate(der: $0.toDERBytes()) }),
      let error = CertificateChainError.find(
        in: chain, roots: roots, at: TimeSource.systemTime().components.seconds)
    else { return nil }
    let owner = error.certificate == chain.first ? "the server's" : "the CA"
    let subject = "\(owner) certificate \"\(error.certificate.subject.commonName)\""
    let validity = error.certificate.validity
    let clock = "according to this machine's clock"
    switch error.reason {
    case .expired:
      return
        "\(subject) has expired \(clock): it was valid until \(Timestamp(seconds: validity.upperBound).rfc3339)"
    case .notYetValid:
      return
        "\(subject) is not yet valid \(clock): it is valid from \(Timestamp(seconds: validity.lowerBound).rfc3339)"
    case .unknownAuthority(let issuer):
      let hasOtherKey = roots.contains {
        $0.subject == issuer && !error.certificate.isSigned(by: $0)
      }
      let hint = hasOtherKey ? "; the trusted CA with that name has a different key" : ""
      return "\(subject) is signed by an unknown authority, \"\(issuer.commonName)\"\(hint)"
    case .other(let reason): return "\(subject) is invalid: \(reason)"
    }
  }

  private static func trustedRoots(
    for chain: [NIOSSLCertificate], tls: TLSConfiguration?
  ) -> [NIOSSLCertificate] {
    if case .certificates(let roots)? = tls?.trustRoots { return roots }
    var roots = systemRootFiles.flatMap { (try? NIOSSLCertificate.fromPEMFile($0)) ?? [] }
    for case .certificates(let added) in tls?.additionalTrustRoots ?? [] { roots += added }
    // OpenSSL is slow to parse certificates, and a system has more than a hundred.
    let issuers = Set(chain.map(\.issuerName))
    return roots.filter { issuers.contains($0.subjectName) }
  }
}
