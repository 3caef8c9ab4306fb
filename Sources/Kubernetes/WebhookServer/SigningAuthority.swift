import Cryptography
import KubernetesClient

/// The lifetimes and renewal times of webhook certificates.
struct CertificatePolicy: Sendable, Hashable {
  private static let day: Int64 = 86_400

  // All durations are in seconds.
  var authorityLifetime = 3650 * day
  var serverLifetime = 365 * day
  /// How long before expiration to renew a certificate. Capped at a third of the certificate's lifetime.
  var renewBefore = 90 * day
  /// How long the previous CA stays trusted after a CA rotation.
  var trustOverlap = day
  /// How far to backdate a certificate's `notBefore` time, to tolerate clients whose clocks are behind.
  static let clockSkewAllowance: Int64 = 3600
}

/// A CA certificate with its signing key.
struct SigningAuthority: Sendable {
  let certificate: Certificate
  /// The private key in PKCS #1 PEM format, which is the only format that upstream MetalLB can read.
  let key: SecretBytes
}

extension SigningAuthority {
  /// Generates a new CA with the same subject and DNS name as upstream's CA.
  ///
  /// - Parameter now: The current Unix time.
  init(now: Int64, policy: CertificatePolicy) throws {
    let key = try PrivateKey.generateRSA()
    certificate = try CertificateTemplate(
      .authority, CertificateSubject(commonName: "cert", organizations: ["metallb"]),
      dnsNames: ["cert"],
      validity: now - CertificatePolicy.clockSkewAllowance..<now + policy.authorityLifetime
    ).selfSigned(with: key)
    self.key = SecretBytes(key.traditionalPEM)
  }

  /// Issues a server certificate that is valid for all `names` and expires no later than the CA.
  ///
  /// - Parameter now: The current Unix time.
  func issue(
    names: [String], now: Int64, policy: CertificatePolicy
  ) throws -> (certificate: Certificate, key: SecretBytes) {
    let key = try PrivateKey.generateP256()
    let validity = now - CertificatePolicy.clockSkewAllowance..<now + policy.serverLifetime
    let leaf = try CertificateTemplate(
      .server, CertificateSubject(commonName: names.first.map { String($0.prefix(64)) } ?? ""),
      dnsNames: names, validity: validity.clamped(to: certificate.validity)
    ).issue(for: key, issuer: certificate, issuerKey: try PrivateKey(pem: self.key.bytes))
    return (leaf, SecretBytes(key.pem))
  }
}
