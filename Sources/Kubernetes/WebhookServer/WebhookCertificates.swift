import Cryptography
import HTTPServing
import KubernetesAPI
import KubernetesClient

/// The contents of a webhook server's Secret: the server certificate, the CAs that clients trust, and the private keys.
/// The data keys match upstream's.
///
/// | Key | Contents (PEM) |
/// |---|---|
/// | `ca.crt` | The signing CA, then previous CAs that are still trusted. API servers receive exactly this text. |
/// | `ca.key` | The signing CA's key. Absent if the certificates were issued externally. |
/// | `tls.crt` | The server certificate, followed by any intermediate certificates. |
/// | `tls.key` | The server's key. |
struct WebhookCertificates: Sendable, Hashable {
  /// The trusted CAs, signing CA first. Never empty.
  var authorities: [Certificate]
  var authorityKey: SecretBytes?
  /// The certificate chain, leaf first. Never empty.
  var chain: [Certificate]
  var key: SecretBytes

  enum DataKey {
    static let authorities = "ca.crt"
    static let authorityKey = "ca.key"
    static let chain = "tls.crt"
    static let key = "tls.key"
  }

  /// The PEM bundle of CAs that API servers must trust.
  var trustBundle: String { Self.pem(authorities) }

  /// The Base64-encoded values for the Secret's `data`.
  var secretData: [String: String] {
    var data = [
      DataKey.authorities: encodeBase64(Array(trustBundle.utf8)),
      DataKey.chain: encodeBase64(Array(Self.pem(chain).utf8)),
      DataKey.key: encodeBase64(key.bytes),
    ]
    data[DataKey.authorityKey] = authorityKey.map { encodeBase64($0.bytes) }
    return data
  }

  /// The server certificate and key in the form that the TLS server needs.
  var servingCertificate: ServingCertificate {
    get throws { try ServingCertificate(chainPEM: Self.pem(chain), keyPEM: key.bytes) }
  }

  private static func pem(_ certificates: [Certificate]) -> String {
    certificates.map(\.pem).joined()
  }
}

/// The reason why certificates cannot be used.
struct UnusableCertificateError: Error, Hashable, CustomStringConvertible {
  var description: String

  init(_ description: String) { self.description = description }
}

/// The certificates and keys that could be decoded from a Secret's data.
struct StoredCertificates: Sendable {
  /// The CA certificates, or empty if they are missing or cannot be parsed.
  var authorities: [Certificate] = []
  var authorityKey: SecretBytes?
  var chain: [Certificate] = []
  var key: SecretBytes?

  /// The maximum number of CAs in a bundle. A longer bundle is discarded, because it indicates an error and would slow
  /// down API servers.
  private static let maximumAuthorities = 8

  /// - Parameter data: The Secret's Base64-encoded data.
  init(_ data: [String: String]) {
    authorities = Self.decodeCertificates(data[WebhookCertificates.DataKey.authorities])
    if authorities.count > Self.maximumAuthorities { authorities = [] }
    authorityKey = Self.decodeKey(data[WebhookCertificates.DataKey.authorityKey])
    chain = Self.decodeCertificates(data[WebhookCertificates.DataKey.chain])
    key = Self.decodeKey(data[WebhookCertificates.DataKey.key])
  }

  private static func decodeKey(_ value: String?) -> SecretBytes? {
    guard let bytes = value.flatMap({ decodeBase64($0) }), !bytes.isEmpty else { return nil }
    return SecretBytes(bytes)
  }

  private static func decodeCertificates(_ value: String?) -> [Certificate] {
    guard let bytes = value.flatMap({ decodeBase64($0) }) else { return [] }
    return (try? Certificate.parseAll(fromPEM: bytes)) ?? []
  }

  /// Whether the first CA has a matching private key and can therefore sign certificates.
  var canSign: Bool {
    guard let authority = authorities.first, let key = authorityKey,
      let parsed = try? PrivateKey(pem: key.bytes)
    else { return false }
    return parsed.publicKey == authority.publicKey && authority.isCA
  }

  /// Validates the server certificate against the CAs, as a client would, and returns the certificates. Throws if
  /// the server certificate is not valid for all `names` at Unix time `now`.
  func validated(names: [String], at now: Int64) throws(UnusableCertificateError)
    -> WebhookCertificates
  {
    guard let leaf = chain.first, let key else {
      throw UnusableCertificateError("the Secret does not contain a server certificate and key")
    }
    guard let authority = authorities.first else {
      throw UnusableCertificateError("the Secret does not contain a CA certificate")
    }
    guard authority.validity.contains(now) else {
      throw UnusableCertificateError("the CA certificate has expired or is not yet valid")
    }
    guard leaf.validity.contains(now) else {
      throw UnusableCertificateError("the server certificate has expired or is not yet valid")
    }
    guard (try? PrivateKey(pem: key.bytes))?.publicKey == leaf.publicKey else {
      throw UnusableCertificateError("the server key does not match the server certificate")
    }
    let covered = leaf.dnsNames
    if let missing = names.first(where: { !covered.contains($0) }) {
      throw UnusableCertificateError("the server certificate is not valid for \(missing)")
    }
    let isChained = zip(chain, chain.dropFirst()).allSatisfy { $0.isSigned(by: $1) }
    guard isChained, let last = chain.last, authorities.contains(where: { last.isSigned(by: $0) })
    else {
      throw UnusableCertificateError("the server certificate is not signed by any CA in the Secret")
    }
    return WebhookCertificates(
      authorities: authorities, authorityKey: authorityKey, chain: chain, key: key)
  }
}

extension WebhookCertificates {
  /// The PEM-encoded certificate of the CA that signed the server certificate.
  var signingAuthorityPEM: String {
    let signer = authorities.first { authority in
      chain.last.map { $0.isSigned(by: authority) } ?? false
    }
    return (signer ?? authorities.first)?.pem ?? ""
  }

  /// Returns whether every certificate in the chain is valid at `now`.
  func isUsable(at now: Timestamp) -> Bool {
    chain.allSatisfy { $0.validity.contains(now.seconds) }
  }
}
