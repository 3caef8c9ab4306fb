/// The command lines shared by all control planes, wherever they run.
package struct ControlPlaneCommands: Sendable {
  /// The directory that contains the files written by ``ClusterIdentities``.
  package var identities: String
  /// The URL of etcd.
  package var storage: String
  /// The comma-separated Service CIDRs, one per IP family.
  package var services: String

  package init(identities: String, storage: String, services: String) {
    self.identities = identities
    self.storage = storage
    self.services = services
  }

  /// - Parameters:
  ///   - folder: The data directory. The data does not need to survive a crash of the machine.
  ///   - peers: The peer URL, although there are no other members.
  package func etcd(folder: String, peers: String) -> [String] {
    [
      "etcd", "--data-dir=\(folder)", "--unsafe-no-fsync", "--listen-client-urls=\(storage)",
      "--advertise-client-urls=\(storage)", "--listen-peer-urls=\(peers)",
    ]
  }

  /// - Parameter address: The address at which Pods reach the API server.
  package func apiServer(address: String, port: Int, authorization: String) -> [String] {
    [
      "kube-apiserver", "--etcd-servers=\(storage)", "--secure-port=\(port)",
      "--advertise-address=\(address)", "--tls-cert-file=\(identities)/api.crt",
      "--tls-private-key-file=\(identities)/api.key", "--client-ca-file=\(identities)/ca.crt",
      "--authorization-mode=\(authorization)", "--allow-privileged",
      "--service-cluster-ip-range=\(services)",
      "--service-account-issuer=https://kubernetes.default.svc",
      "--service-account-key-file=\(identities)/accounts.pub",
      "--service-account-signing-key-file=\(identities)/accounts.key",
    ]
  }
}
