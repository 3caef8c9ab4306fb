import Cryptography
import KubernetesAPI
import KubernetesClient
import Testing

@testable import WebhookServer

struct CertificatePlannerTests {
  static let dnsName = "metallb-webhook-service.metallb-system.svc"
  let planner = CertificatePlanner(dnsNames: [dnsName])
  /// The start of the simulated time: 2026-01-01T00:00:00Z.
  let start = Timestamp(seconds: 1_767_225_600)

  func timestamp(afterDays count: Int) -> Timestamp { start.advanced(by: .seconds(count * 86_400)) }

  func plannedCertificates(
    _ data: [String: String]?, served: WebhookCertificates? = nil, at now: Timestamp,
    sourceLocation: SourceLocation = #_sourceLocation
  ) throws -> WebhookCertificates {
    guard case .write(let certificates, _) = try planner.plan(for: data, served: served, now: now)
    else {
      Issue.record("nothing was written", sourceLocation: sourceLocation)
      throw UnusableCertificateError("nothing written")
    }
    return certificates
  }

  func isKept(
    _ certificates: WebhookCertificates, until next: Timestamp? = nil, at now: Timestamp
  ) throws -> Bool {
    let plan = try planner.plan(for: certificates.secretData, served: nil, now: now)
    guard case .keep(let kept, let nextCheck) = plan else { return false }
    return kept == certificates && (next == nil || nextCheck == next)
  }

  @Test func `Without a Secret, a CA and a certificate are generated and then kept`() throws {
    let created = try plannedCertificates(nil, at: start)
    let leaf = try #require(created.chain.first)
    let authority = try #require(created.authorities.first)
    #expect(leaf.dnsNames == [Self.dnsName])
    #expect(leaf.isSigned(by: authority))
    #expect(authority.subject == CertificateSubject(commonName: "cert", organizations: ["metallb"]))
    #expect(leaf.validity.upperBound == timestamp(afterDays: 365).seconds)
    #expect(authority.validity.upperBound == timestamp(afterDays: 3650).seconds)
    #expect(created.authorityKey?.text.hasPrefix("-----BEGIN RSA PRIVATE KEY-----") == true)
    #expect(Set(created.secretData.keys) == ["ca.crt", "ca.key", "tls.crt", "tls.key"])
    #expect(try isKept(created, until: start.advanced(by: .seconds(12 * 3600)), at: start))
  }

  @Test func `The empty Secret from the manifests is populated`() throws {
    #expect(try isKept(try plannedCertificates([:], at: start), at: start))
  }

  @Test func `The server certificate is renewed by the same CA 90 days before it expires`()
    throws
  {
    let first = try plannedCertificates(nil, at: start)
    #expect(try isKept(first, at: timestamp(afterDays: 274)))
    let second = try plannedCertificates(
      first.secretData, served: first, at: timestamp(afterDays: 275))
    #expect(second.authorities == first.authorities)
    #expect(second.chain != first.chain)
    #expect(second.chain.first?.validity.upperBound == timestamp(afterDays: 275 + 365).seconds)
  }

  @Test func `An expiring CA is trusted alongside its successor and removed a day later`() throws {
    var policy = CertificatePolicy()
    policy.serverLifetime = policy.authorityLifetime
    let first = try plannedCertificates(nil, at: start)
    // Renew the server certificate first, so that the CA is the next certificate that is due for renewal.
    let last = try plannedCertificates(first.secretData, at: timestamp(afterDays: 3500))
    let late = timestamp(afterDays: 3570)
    let second = try plannedCertificates(last.secretData, served: last, at: late)
    #expect(second.authorities.count == 2)
    #expect(second.authorities.last == first.authorities.first)
    #expect(second.chain.first?.isSigned(by: try #require(second.authorities.first)) == true)
    #expect(try isKept(second, at: late.advanced(by: .seconds(3600))))
    let third = try plannedCertificates(
      second.secretData, served: second, at: late.advanced(by: .seconds(86_400)))
    #expect(third.authorities == Array(second.authorities.prefix(1)))
    #expect(third.chain == second.chain)
    #expect(third.key == second.key)
  }

  @Test func `No certificate outlives its CA`() throws {
    let first = try plannedCertificates(nil, at: start)
    let late = try plannedCertificates(first.secretData, at: timestamp(afterDays: 3500))
    #expect(late.chain.first?.validity.upperBound == first.authorities.first?.validity.upperBound)
  }

  @Test func `The CA of the served certificate stays trusted after the Secret is deleted`() throws {
    let first = try plannedCertificates(nil, at: start)
    let second = try plannedCertificates(nil, served: first, at: timestamp(afterDays: 1))
    #expect(second.authorities.first != first.authorities.first)
    #expect(second.authorities.contains(try #require(first.authorities.first)))
    #expect(try plannedCertificates(nil, at: timestamp(afterDays: 1)).authorities.count == 1)
  }

  @Test func `Only the last three previous CAs stay trusted`() throws {
    var served: WebhookCertificates?
    for hour in 0..<6 {
      served = try plannedCertificates(
        nil, served: served, at: start.advanced(by: .seconds(hour * 3600)))
    }
    #expect(served?.authorities.count == 4)
  }

  static let secretDataKeys = ["ca.crt", "ca.key", "tls.crt", "tls.key"]
  static let corruptValues: [String?] = [
    nil, "", "%%%", encodeBase64(Array("hello".utf8)),
    encodeBase64(Array("-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n".utf8)),
  ]

  @Test(arguments: secretDataKeys, corruptValues)
  func `Corrupting any one entry of the Secret still results in usable certificates`(
    _ key: String, _ value: String?
  ) throws {
    let first = try plannedCertificates(nil, at: start)
    var data = first.secretData
    data[key] = value
    if key == "ca.key" {
      // The CA key is not needed until the next renewal.
      guard case .keep = try planner.plan(for: data, served: nil, now: start) else {
        Issue.record("not kept")
        return
      }
      let renewed = try plannedCertificates(data, at: timestamp(afterDays: 300))
      #expect(renewed.authorities.first != first.authorities.first)
      return
    }
    let repaired = try plannedCertificates(data, served: first, at: start)
    #expect(try isKept(repaired, at: start))
    let keepsAuthority = key.hasPrefix("tls")
    #expect((repaired.authorities.first == first.authorities.first) == keepsAuthority)
    // The served certificate stays trusted until it is replaced.
    #expect(repaired.authorities.contains(try #require(first.authorities.first)))
  }

  @Test func `A key that belongs to another certificate is not served`() throws {
    let first = try plannedCertificates(nil, at: start)
    var data = first.secretData
    data["tls.key"] = try plannedCertificates(nil, at: start).secretData["tls.key"]
    #expect(try isKept(try plannedCertificates(data, at: start), at: start))
  }

  @Test func `A certificate from another CA is not served`() throws {
    let (first, second) = (
      try plannedCertificates(nil, at: start), try plannedCertificates(nil, at: start)
    )
    var data = first.secretData
    data["tls.crt"] = second.secretData["tls.crt"]
    data["tls.key"] = second.secretData["tls.key"]
    let repaired = try plannedCertificates(data, at: start)
    #expect(repaired.authorities.first == first.authorities.first)
    #expect(repaired.chain != second.chain)
  }

  @Test func `A certificate for another name is replaced`() throws {
    let other = CertificatePlanner(dnsNames: ["other.default.svc"])
    guard case .write(let certificates, _) = try other.plan(for: nil, served: nil, now: start)
    else { throw UnusableCertificateError("nothing written") }
    let repaired = try plannedCertificates(certificates.secretData, at: start)
    #expect(repaired.authorities == certificates.authorities)
    #expect(repaired.chain.first?.dnsNames == [Self.dnsName])
  }

  /// One P-256 CA and one Ed25519 CA, both without a subjectKeyIdentifier and valid for ten years from 2026-12-24.
  static let externalAuthorities = [
    """
    -----BEGIN PRIVATE KEY-----
    MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgrls5vdhyeilwv5Vu
    jZ3sGOLbjVCJxLvwg3loGX88ETGhRANCAARKlT0UkcGKgHJOzbLO/YM03QKEnQyn
    28rQveW/YPwsbkMwdz1+DO0iEKAL7oSEDhR7w1PZ0SD5U6x36NmR9u9E
    -----END PRIVATE KEY-----
    -----BEGIN CERTIFICATE-----
    MIIBODCB36ADAgECAhRp+RL5VQ6pEYfXOjCT/tSdZjpoBjAKBggqhkjOPQQDAjAS
    MRAwDgYDVQQDDAdleGFtcGxlMB4XDTI2MTIyNDAxMDExNFoXDTM2MTIyMTAxMDEx
    NFowEjEQMA4GA1UEAwwHZXhhbXBsZTBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IA
    BEqVPRSRwYqAck7Nss79gzTdAoSdDKfbytC95b9g/CxuQzB3PX4M7SIQoAvuhIQO
    FHvDU9nRIPlTrHfo2ZH270SjEzARMA8GA1UdEwEB/wQFMAMBAf8wCgYIKoZIzj0E
    AwIDSAAwRQIgf3Y+rUG3x4xm6nZDwWTsgT52x8vtZbYd4O+fM0dFq0MCIQDy163f
    DkdRVQr8WpHtrCjPhzhrlN8h8NX2cpbi+q3V4g==
    -----END CERTIFICATE-----
    """,
    """
    -----BEGIN PRIVATE KEY-----
    MC4CAQAwBQYDK2VwBCIEIFkGl4A3xzutAWb9cyvEnRwMV+rnurmU76so8rMFdkZM
    -----END PRIVATE KEY-----
    -----BEGIN CERTIFICATE-----
    MIH4MIGroAMCAQICFEqCyGaJmegjtXpb3H48R+bUNpvLMAUGAytlcDASMRAwDgYD
    VQQDDAdleGFtcGxlMB4XDTI2MTIyNDAxMDExNFoXDTM2MTIyMTAxMDExNFowEjEQ
    MA4GA1UEAwwHZXhhbXBsZTAqMAUGAytlcAMhACR7XHMcHkuUo8doGcuMLQHaTtR9
    AENNydMEy6lHU4UaoxMwETAPBgNVHRMBAf8EBTADAQH/MAUGAytlcANBAO6cMYHP
    KIRZDg6aB0/LH9UcxmOESktntLRSq5mbSWGJlVBmlNVziINLQCXoeVLqvGw1H38C
    l4D3mk+DyByZxQA=
    -----END CERTIFICATE-----
    """,
  ]

  @Test(arguments: externalAuthorities)
  func `An external CA is either reused or superseded by a new CA`(
    pem: String
  ) throws {
    let parts = pem.split(separator: "-----BEGIN CERTIFICATE", maxSplits: 1)
    let data = [
      "ca.key": encodeBase64(Array(parts[0].utf8)),
      "ca.crt": encodeBase64(Array("-----BEGIN CERTIFICATE\(parts[1])\n".utf8)),
    ]
    let theirs = try #require(StoredCertificates(data).authorities.first)
    let created = try plannedCertificates(data, at: timestamp(afterDays: 400))
    #expect(created.authorities.contains(theirs))
    #expect(try isKept(created, at: timestamp(afterDays: 400)))
  }

  @Test func `A bundle with too many CAs is discarded`() throws {
    let first = try plannedCertificates(nil, at: start)
    var many = first
    many.authorities = Array(repeating: try #require(first.authorities.first), count: 100)
    #expect(try plannedCertificates(many.secretData, at: start).authorities.count == 1)
  }

  @Test func `Keys are not printed`() throws {
    let created = try plannedCertificates(nil, at: start)
    var text = ""
    dump(created, to: &text)
    #expect(!text.contains("PRIVATE KEY"))
    #expect(!"\(created)".contains("PRIVATE KEY"))
  }
}
