import Cryptography
import KubernetesAPI

/// The next step for the certificates of a Secret.
enum CertificatePlan: Sendable, Equatable {
  /// The certificates are good until the next check at `nextLook`.
  case keep(WebhookCertificates, nextLook: Timestamp)
  /// Store these; the text says why.
  case write(WebhookCertificates, reason: String)
}

/// Decides about the certificates of a webhook server. Several replicas come to the same decision: they keep what one of
/// them has stored.
struct CertificatePlanner: Sendable {
  /// The names by which clients call the server.
  let names: [String]
  var policy = CertificatePolicy()

  /// The longest interval between checks, in seconds.
  static let longestWait: Int64 = 12 * 3600

  /// The largest number of earlier authorities that stay trusted.
  private static let earlierLimit = 3

  /// - Parameters:
  ///   - data: the data of the Secret, in base64; `nil` without a Secret.
  ///   - served: the certificates in use. After a new start, their authorities stay trusted for a while.
  func plan(
    for data: [String: String]?, served: WebhookCertificates?, now: Timestamp
  ) throws -> CertificatePlan {
    let now = now.seconds
    let stored = StoredCertificates(data ?? [:])
    let present: WebhookCertificates
    do throws(CertificateFault) {
      present = try stored.usable(names: names, at: now)
    } catch {
      let reason = data == nil ? "the Secret does not exist" : error.description
      return .write(try renewed(stored, served: served, now: now), reason: reason)
    }
    guard let leaf = present.chain.first, let authority = present.authorities.first,
      now < renewal(of: leaf), now < renewal(of: authority)
    else {
      return .write(
        try renewed(stored, served: served, now: now), reason: "the certificates expire soon")
    }
    var nextLook = min(now + Self.longestWait, renewal(of: leaf), renewal(of: authority))
    if present.authorities.count > 1, stored.canSign {
      let end = authority.validity.lowerBound + CertificatePolicy.backdating + policy.overlap
      // The earlier authorities are removed only when the server certificate is not theirs any more.
      if now >= end, present.chain.last.map({ $0.isSigned(by: authority) }) ?? false {
        var trimmed = present
        trimmed.authorities = [authority]
        return .write(trimmed, reason: "a previous CA is no longer needed")
      }
      if end > now { nextLook = min(nextLook, end) }
    }
    return .keep(present, nextLook: Timestamp(seconds: nextLook))
  }

  /// Seconds since 1970.
  private func renewal(of certificate: Certificate) -> Int64 {
    let validity = certificate.validity
    return validity.upperBound - min(policy.renewBefore, Int64(validity.count) / 3)
  }

  /// A new server certificate: signed by the present authority if it has a key and lasts long enough, else by a new one.
  private func renewed(
    _ stored: StoredCertificates, served: WebhookCertificates?, now: Int64
  ) throws -> WebhookCertificates {
    if stored.canSign, let certificate = stored.authorities.first, let key = stored.authorityKey,
      certificate.validity.contains(now), now < renewal(of: certificate),
      // The key of a foreign authority may be of an unsupported kind: then a new authority follows it.
      let renewed = try? issued(
        by: SigningAuthority(certificate: certificate, key: key),
        earlier: Array(stored.authorities.dropFirst()), now: now)
    {
      return renewed
    }
    // Earlier authorities stay trusted as long as their certificates may be in use.
    var earlier: [Certificate] = []
    for certificate in (served?.authorities ?? []) + stored.authorities
    where certificate.validity.contains(now) && !earlier.contains(certificate) {
      earlier.append(certificate)
    }
    let authority = try SigningAuthority(now: now, policy: policy)
    return try issued(by: authority, earlier: earlier, now: now)
  }

  private func issued(
    by authority: SigningAuthority, earlier: [Certificate], now: Int64
  ) throws -> WebhookCertificates {
    let leaf = try authority.issue(names: names, now: now, policy: policy)
    return WebhookCertificates(
      authorities: [authority.certificate] + earlier.prefix(Self.earlierLimit),
      authorityKey: authority.key, chain: [leaf.certificate], key: leaf.key)
  }
}
