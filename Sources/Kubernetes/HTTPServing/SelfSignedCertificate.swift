import Cryptography
import Synchronization
package import Timekeeping

/// A self-signed certificate that is replaced 30 days before it expires, or if the clock is set back to a time before
/// its validity. As with upstream MetalLB, metrics scrapers are expected to skip certificate verification.
package final class SelfSignedCertificate: Sendable {
  private static let lifetimeSeconds: Int64 = 365 * 86_400
  private static let renewalMarginSeconds: Int64 = 30 * 86_400
  private static let clockSkewSeconds: Int64 = 3600

  private let name: String
  private let time: TimeSource
  /// The latest certificate, and the Unix times at which it is served.
  private let latest = Mutex<(certificate: ServingCertificate, period: Range<Int64>)?>(nil)

  package init(name: String, time: TimeSource = .system) {
    self.name = name
    self.time = time
  }

  /// Returns the certificate, after generating a new one if necessary.
  package func current() throws -> ServingCertificate {
    let now = time.timeSinceEpoch.components.seconds
    return try latest.withLock { latest in
      if let latest, latest.period.contains(now) { return latest.certificate }
      let pem = try Self.generatePEM(name: name, at: now)
      let certificate = try ServingCertificate(
        chainPEM: pem.certificate, keyPEM: Array(pem.key.utf8))
      let renewalTime = now + Self.lifetimeSeconds - Self.renewalMarginSeconds
      latest = (certificate, now - Self.clockSkewSeconds..<renewalTime)
      return certificate
    }
  }

  /// - Parameter now: The current Unix time.
  static func generatePEM(name: String, at now: Int64) throws -> (certificate: String, key: String)
  {
    let key = try PrivateKey.generateP256()
    // Create a CA certificate, so that a metrics scraper can use it as a trust root.
    let certificate = try CertificateTemplate(
      .authority, CertificateSubject(commonName: name), dnsNames: [name],
      validity: now - clockSkewSeconds..<now + lifetimeSeconds
    ).selfSigned(with: key)
    return (certificate.pem, key.pem)
  }
}
