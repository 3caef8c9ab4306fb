internal import Cryptography
internal import ErrorText
internal import KubernetesAPI
package import NIOSSL
internal import Timekeeping

extension TLSConfiguration {
  /// The base of every TLS client. It accepts the same server keys as kubectl, which includes P-521 and Ed25519.
  package static var client: TLSConfiguration {
    var tls = makeClientConfiguration()
    tls.minimumTLSVersion = .tlsv12
    // With TLS 1.2, the list of curves also restricts the server's key (RFC 8422 §5.3).
    tls.curves = [.x25519_MLKEM768, .x25519, .secp256r1, .secp384r1, .secp521r1]
    tls.verifySignatureAlgorithms = [
      .ecdsaSecp256R1Sha256, .rsaPssRsaeSha256, .ed25519, .ecdsaSecp384R1Sha384, .rsaPssRsaeSha384,
      .ecdsaSecp521R1Sha512, .rsaPssRsaeSha512, .rsaPkcs1Sha256, .rsaPkcs1Sha384, .rsaPkcs1Sha512,
    ]
    return tls
  }
}

/// The server's certificate has no valid chain to a trusted certificate.
struct UntrustedServerError: PlainTextError {
  /// The text omits the current time, so that a status or an event does not change with every attempt.
  var plainDescription: String
}

/// The certificates that a client trusts. As in kubectl, each of them is a trust anchor, even if it is not self-signed.
struct TrustStore: Sendable {
  /// The files in which NIOSSL looks for the system's CAs.
  private static let systemFiles = [
    "/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt",
  ]

  private var anchors: [NIOSSLCertificate]
  /// The number of anchors that are not the system's.
  private var configuredCount = 0

  /// - Parameter tls: A client's configuration, or `nil` for the system's CAs.
  init(_ tls: TLSConfiguration?) {
    if case .certificates(let bundle)? = tls?.trustRoots {
      (anchors, configuredCount) = (bundle, bundle.count)
    } else {
      anchors = Self.systemFiles.flatMap { (try? NIOSSLCertificate.fromPEMFile($0)) ?? [] }
    }
    for case .certificates(let added) in tls?.additionalTrustRoots ?? [] {
      anchors += added
      configuredCount += added.count
    }
  }

  /// Whether NIOSSL can verify chains. It needs a self-signed root, and it stops at the first anchor with the issuer's
  /// name even if that has expired. A bundle of several CAs can have a valid alternative to any of them.
  var suitsNIOSSL: Bool {
    configuredCount <= 1 && anchors.allSatisfy { $0.subjectName == $0.issuerName }
      && Set(anchors.map(\.subjectName)).count == Set(anchors).count
  }

  /// Verifies a server's certificates, leaf first, but not their names.
  func verify(_ presented: [NIOSSLCertificate]) throws(UntrustedServerError) {
    // OpenSSL is slow to parse certificates, and a system has more than a hundred.
    let issuers = Set(presented.map(\.issuerName))
    let candidates = anchors.filter { issuers.contains($0.subjectName) || $0 == presented.first }
      .compactMap { try? Certificate(der: $0.toDERBytes()) }
    guard let chain = try? presented.map({ try Certificate(der: $0.toDERBytes()) }),
      let leaf = chain.first
    else { throw UntrustedServerError(plainDescription: "cannot parse the server's certificates") }
    let now = TimeSource.systemTime().components.seconds
    func verify(with anchors: [Certificate]) throws(CertificateChainError) {
      try leaf.verifyAsServer(intermediates: chain.dropFirst(), anchors: anchors, at: now)
    }
    // OpenSSL also stops at an expired anchor, so the other anchors serve only to explain a failure.
    if (try? verify(with: candidates.filter { $0.validity.contains(now) })) != nil { return }
    do {
      try verify(with: candidates)
    } catch {
      throw UntrustedServerError(error, leaf: leaf, anchors: candidates)
    }
  }
}

extension UntrustedServerError {
  fileprivate init(_ error: CertificateChainError, leaf: Certificate, anchors: [Certificate]) {
    let validity = error.certificate.validity
    let clock = "according to this machine's clock"
    let problem: String
    switch error.reason {
    case .expired:
      problem =
        "has expired \(clock): it was valid until \(Timestamp(seconds: validity.upperBound).rfc3339)"
    case .notYetValid:
      problem =
        "is not yet valid \(clock): it is valid from \(Timestamp(seconds: validity.lowerBound).rfc3339)"
    case .unknownAuthority(let issuer):
      let hasOtherKey = anchors.contains {
        $0.subject == issuer && !error.certificate.isSigned(by: $0)
      }
      let hint = hasOtherKey ? "; the trusted CA with that name has a different key" : ""
      problem = "is signed by an unknown authority, \"\(issuer.commonName)\"\(hint)"
    case .other(let reason): problem = "is invalid: \(reason)"
    }
    let owner = error.certificate == leaf ? "the server's" : "the CA"
    self.init(
      plainDescription:
        "\(owner) certificate \"\(error.certificate.subject.commonName)\" \(problem)".printable)
  }
}
