import Cryptography
import KubernetesAPI

/// The action to take on the certificates in a Secret.
enum CertificatePlan: Sendable, Equatable {
  /// Keep the certificates, and check them again at `nextCheck`.
  case keep(WebhookCertificates, nextCheck: Timestamp)
  /// Write these certificates to the Secret. `reason` explains why, for logging.
  case write(WebhookCertificates, reason: String)
}

/// Decides when to issue or renew a webhook server's certificates. Replicas converge on the same certificates, because
/// each replica keeps any valid certificates that another replica has stored.
struct CertificatePlanner: Sendable {
  /// The DNS names that clients use to connect to the server.
  let dnsNames: [String]
  var policy = CertificatePolicy()

  /// The longest interval between checks, in seconds.
  static let maximumCheckInterval: Int64 = 12 * 3600

  /// The maximum number of previous CAs that stay trusted.
  private static let maximumPreviousAuthorities = 3

  /// Returns the action to take, given the Secret's current contents.
  ///
  /// - Parameters:
  ///   - data: The Secret's Base64-encoded data, or `nil` if the Secret does not exist.
  ///   - served: The certificates that the server currently uses. If a new CA is generated, the CAs of these
  ///     certificates stay trusted during the policy's `trustOverlap` period.
  func plan(
    for data: [String: String]?, served: WebhookCertificates?, now: Timestamp
  ) throws -> CertificatePlan {
    let now = now.seconds
    let stored = StoredCertificates(data ?? [:])
    let current: WebhookCertificates
    do throws(UnusableCertificateError) {
      current = try stored.validated(names: dnsNames, at: now)
    } catch {
      let reason = data == nil ? "the Secret does not exist" : error.description
      return .write(try renewCertificates(stored, served: served, now: now), reason: reason)
    }
    guard let leaf = current.chain.first, let authority = current.authorities.first,
      now < renewalTime(of: leaf), now < renewalTime(of: authority)
    else {
      return .write(
        try renewCertificates(stored, served: served, now: now),
        reason: "the certificates expire soon")
    }
    var nextCheck = min(
      now + Self.maximumCheckInterval, renewalTime(of: leaf), renewalTime(of: authority))
    if current.authorities.count > 1, stored.canSign {
      let end =
        authority.validity.lowerBound + CertificatePolicy.clockSkewAllowance + policy.trustOverlap
      // Remove the previous CAs only once the server certificate is signed by the current CA.
      if now >= end, current.chain.last.map({ $0.isSigned(by: authority) }) ?? false {
        var trimmed = current
        trimmed.authorities = [authority]
        return .write(trimmed, reason: "a previous CA is no longer needed")
      }
      if end > now { nextCheck = min(nextCheck, end) }
    }
    return .keep(current, nextCheck: Timestamp(seconds: nextCheck))
  }

  /// Returns the Unix time at which the certificate is due for renewal.
  private func renewalTime(of certificate: Certificate) -> Int64 {
    let validity = certificate.validity
    return validity.upperBound - min(policy.renewBefore, Int64(validity.count) / 3)
  }

  /// Issues a new server certificate. Reuses the current CA if the CA's key is available and the CA is not due for
  /// renewal. Otherwise, generates a new CA.
  private func renewCertificates(
    _ stored: StoredCertificates, served: WebhookCertificates?, now: Int64
  ) throws -> WebhookCertificates {
    if stored.canSign, let certificate = stored.authorities.first, let key = stored.authorityKey,
      certificate.validity.contains(now), now < renewalTime(of: certificate),
      // An externally issued CA may have an unsupported key type, in which case a new CA replaces it.
      let renewed = try? issueCertificates(
        signedBy: SigningAuthority(certificate: certificate, key: key),
        previous: Array(stored.authorities.dropFirst()), now: now)
    {
      return renewed
    }
    // Previous CAs stay trusted while certificates that they signed may be in use.
    var previous: [Certificate] = []
    for certificate in (served?.authorities ?? []) + stored.authorities
    where certificate.validity.contains(now) && !previous.contains(certificate) {
      previous.append(certificate)
    }
    let authority = try SigningAuthority(now: now, policy: policy)
    return try issueCertificates(signedBy: authority, previous: previous, now: now)
  }

  private func issueCertificates(
    signedBy authority: SigningAuthority, previous: [Certificate], now: Int64
  ) throws -> WebhookCertificates {
    let leaf = try authority.issue(names: dnsNames, now: now, policy: policy)
    return WebhookCertificates(
      authorities: [authority.certificate] + previous.prefix(Self.maximumPreviousAuthorities),
      authorityKey: authority.key, chain: [leaf.certificate], key: leaf.key)
  }
}
