internal import Cryptography
internal import FoundationEssentials
package import NetworkAddresses
internal import NetworkLab
internal import Timekeeping

/// The certificates of a cluster and the kubeconfigs of its clients, stored as files in one directory.
///
/// | File | |
/// |---|---|
/// | `ca.crt` | the cluster's CA, whose key is discarded. By default, it is an intermediate CA whose root is in no bundle, as under a company PKI |
/// | `NAME.crt`, `NAME.key` | the certificate and key of the API server and of each account |
/// | `NAME.conf` | a self-contained kubeconfig |
/// | `accounts.key`, `accounts.pub` | the key pair that signs service account tokens |
package struct ClusterPKI: Sendable {
  private static let certificateLifetimeSeconds: Int64 = 30 * 86_400

  let directory: String
  private let caCertificate: Certificate
  private let caKey: PrivateKey
  private let validity: Range<Int64>
  private let server: String

  /// Generates the CA, the API server certificate and the service account signing key.
  ///
  /// - Parameters:
  ///   - server: The URL of the API server. Its certificate includes the host names `kubernetes.default.svc` and
  ///     `localhost`.
  ///   - addresses: The IP addresses of the API server.
  package init(directory: String, server: String, addresses: [IPAddress]) throws {
    self.directory = directory
    try LabFiles.makeDirectory(directory, mode: 0o700)
    let now = TimeSource.system.timeSinceEpoch.components.seconds
    validity = now - 3600..<now + Self.certificateLifetimeSeconds
    caKey = try PrivateKey.generateP256()
    let authority = CertificateTemplate(
      .authority, CertificateSubject(commonName: "lab"), validity: validity)
    let rootKey = try PrivateKey.generateP256()
    let root = try CertificateTemplate(
      .authority, CertificateSubject(commonName: "company"), validity: validity
    ).selfSigned(with: rootKey)
    caCertificate = try authority.issue(for: caKey, issuer: root, issuerKey: rootKey)
    self.server = server
    try LabFiles.write(caCertificate.pem, to: "\(directory)/ca.crt")
    var template = CertificateTemplate(
      .server, CertificateSubject(commonName: "kube-apiserver"),
      dnsNames: ["kubernetes", "kubernetes.default", "kubernetes.default.svc", "localhost"],
      validity: validity)
    template.ipAddresses = addresses.map(\.bytes)
    _ = try issueCertificate(template, name: "api")
    let accounts = try PrivateKey.generateP256()
    try LabFiles.write(accounts.pem, to: "\(directory)/accounts.key", mode: 0o600)
    try LabFiles.write(accounts.publicKeyPEM, to: "\(directory)/accounts.pub")
  }

  /// Adds an account and returns its kubeconfig, which is also written to `NAME.conf`.
  @discardableResult
  package func addAccount(
    _ name: String, user: String, group: String? = nil
  ) throws -> String {
    let subject = CertificateSubject(
      commonName: user, organizations: [group].compactMap(\.self))
    let (certificate, key) = try issueCertificate(
      CertificateTemplate(.client, subject, validity: validity), name: name)
    func encoded(_ text: String) -> String { Data(text.utf8).base64EncodedString() }
    let text = """
      apiVersion: v1
      kind: Config
      clusters: [{name: lab, cluster: {server: "\(server)", certificate-authority-data: \(encoded(caCertificate.pem))}}]
      users: [{name: \(name), user: {client-certificate-data: \(encoded(certificate)), client-key-data: \(encoded(key))}}]
      contexts: [{name: lab, context: {cluster: lab, user: \(name)}}]
      current-context: lab

      """
    try LabFiles.write(text, to: "\(directory)/\(name).conf", mode: 0o600)
    return text
  }

  private func issueCertificate(
    _ template: CertificateTemplate, name: String
  ) throws -> (certificate: String, key: String) {
    let key = try PrivateKey.generateP256()
    let certificate = try template.issue(for: key, issuer: caCertificate, issuerKey: caKey)
    try LabFiles.write(certificate.pem, to: "\(directory)/\(name).crt")
    try LabFiles.write(key.pem, to: "\(directory)/\(name).key", mode: 0o600)
    return (certificate.pem, key.pem)
  }
}
