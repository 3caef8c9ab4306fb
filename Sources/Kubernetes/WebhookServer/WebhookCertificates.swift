import Cryptography
import HTTPServing
import KubernetesAPI
import KubernetesClient
import NIOSSL

/// A server certificate, the authorities for clients, and the keys: the content of a webhook server's Secret, under
/// upstream's names.
///
/// | Key | Contents, all PEM |
/// |---|---|
/// | `ca.crt` | the authority that signs, then earlier ones that are still trusted; API servers get exactly this text |
/// | `ca.key` | the signing authority's key; absent when another program issued the certificates |
/// | `tls.crt` | the server's certificate, with intermediate ones after it |
/// | `tls.key` | the server's key |
struct WebhookCertificates: Sendable, Hashable {
  /// The signing authority comes first. Never empty.
  var authorities: [Certificate]
  var authorityKey: SecretBytes?
  /// The server's own first. Never empty.
  var chain: [Certificate]
  var key: SecretBytes

  enum DataKey {
    static let authorities = "ca.crt"
    static let authorityKey = "ca.key"
    static let chain = "tls.crt"
    static let key = "tls.key"
  }

  /// The authorities that API servers have to trust, in PEM.
  var trustBundle: String { Self.pem(authorities) }

  /// The values in base64, as a Secret has them.
  var secretData: [String: String] {
    var data = [
      DataKey.authorities: encodeBase64(Array(trustBundle.utf8)),
      DataKey.chain: encodeBase64(Array(Self.pem(chain).utf8)),
      DataKey.key: encodeBase64(key.bytes),
    ]
    data[DataKey.authorityKey] = authorityKey.map { encodeBase64($0.bytes) }
    return data
  }

  /// The certificate for a TLS server.
  var serving: ServingCertificate {
    get throws {
      ServingCertificate(
        chain: try NIOSSLCertificate.fromPEMBytes(Array(Self.pem(chain).utf8)),
        key: try NIOSSLPrivateKey(bytes: key.bytes, format: .pem))
    }
  }

  private static func pem(_ certificates: [Certificate]) -> String {
    certificates.map(\.pem).joined()
  }
}

/// The reason why certificates cannot be used.
struct CertificateFault: Error, Hashable, CustomStringConvertible {
  var description: String

  init(_ description: String) { self.description = description }
}

/// The valid parts of a Secret's data.
struct StoredCertificates: Sendable {
  /// Empty when there are none or they are no certificates.
  var authorities: [Certificate] = []
  var authorityKey: SecretBytes?
  var chain: [Certificate] = []
  var key: SecretBytes?

  /// The largest number of authorities that are read. More are a mistake, and slow down API servers.
  private static let authorityLimit = 8

  /// - Parameter data: values in base64.
  init(_ data: [String: String]) {
    authorities = Self.certificates(data[WebhookCertificates.DataKey.authorities])
    if authorities.count > Self.authorityLimit { authorities = [] }
    authorityKey = Self.bytes(data[WebhookCertificates.DataKey.authorityKey])
    chain = Self.certificates(data[WebhookCertificates.DataKey.chain])
    key = Self.bytes(data[WebhookCertificates.DataKey.key])
  }

  private static func bytes(_ value: String?) -> SecretBytes? {
    guard let bytes = value.flatMap({ decodeBase64($0) }), !bytes.isEmpty else { return nil }
    return SecretBytes(bytes)
  }

  private static func certificates(_ value: String?) -> [Certificate] {
    guard let bytes = value.flatMap({ decodeBase64($0) }) else { return [] }
    return (try? Certificate.all(inPEM: bytes)) ?? []
  }

  /// Whether the first authority can sign: its key is there and belongs to it.
  var canSign: Bool {
    guard let authority = authorities.first, let key = authorityKey,
      let parsed = try? PrivateKey(pem: key.bytes)
    else { return false }
    return parsed.publicKey == authority.publicKey && authority.isAuthority
  }

  /// The certificates, if a client that trusts the authorities accepts the server under every name at `now`, in seconds
  /// since 1970.
  func usable(names: [String], at now: Int64) throws(CertificateFault) -> WebhookCertificates {
    guard let leaf = chain.first, let key else {
      throw CertificateFault("the Secret does not contain a server certificate and key")
    }
    guard let authority = authorities.first else {
      throw CertificateFault("the Secret does not contain a CA certificate")
    }
    guard authority.validity.contains(now) else {
      throw CertificateFault("the CA certificate has expired or is not yet valid")
    }
    guard leaf.validity.contains(now) else {
      throw CertificateFault("the server certificate has expired or is not yet valid")
    }
    guard (try? PrivateKey(pem: key.bytes))?.publicKey == leaf.publicKey else {
      throw CertificateFault("the server key does not match the server certificate")
    }
    let covered = leaf.dnsNames
    if let missing = names.first(where: { !covered.contains($0) }) {
      throw CertificateFault("the server certificate is not valid for \(missing)")
    }
    let isChained = zip(chain, chain.dropFirst()).allSatisfy { $0.isSigned(by: $1) }
    guard isChained, let last = chain.last, authorities.contains(where: { last.isSigned(by: $0) })
    else { throw CertificateFault("the server certificate is not signed by any CA in the Secret") }
    return WebhookCertificates(
      authorities: authorities, authorityKey: authorityKey, chain: chain, key: key)
  }
}

extension WebhookCertificates {
  /// The authority of the server's certificate, in PEM.
  var authority: String {
    let signer = authorities.first { authority in
      chain.last.map { $0.isSigned(by: authority) } ?? false
    }
    return (signer ?? authorities.first)?.pem ?? ""
  }

  /// Whether the certificate is valid at this time.
  func isUsable(at now: Timestamp) -> Bool {
    chain.allSatisfy { $0.validity.contains(now.seconds) }
  }
}
