/// The etcd and API server command lines shared by all control planes in tests and labs.
package struct ControlPlaneCommands: Sendable {
  /// The directory that contains the files written by ``ClusterPKI``.
  package var pkiDirectory: String
  /// The URL of etcd.
  package var etcdURL: String
  /// The comma-separated Service CIDRs, one per IP family.
  package var serviceCIDRs: String

  package init(pkiDirectory: String, etcdURL: String, serviceCIDRs: String) {
    self.pkiDirectory = pkiDirectory
    self.etcdURL = etcdURL
    self.serviceCIDRs = serviceCIDRs
  }

  /// Returns the `etcd` command line.
  ///
  /// - Parameters:
  ///   - directory: The data directory. The data does not need to survive a crash of the machine.
  ///   - peerURL: The peer URL. etcd listens on it even in a single-member cluster.
  package func etcd(directory: String, peerURL: String) -> [String] {
    [
      "etcd", "--data-dir=\(directory)", "--unsafe-no-fsync", "--listen-client-urls=\(etcdURL)",
      "--advertise-client-urls=\(etcdURL)", "--listen-peer-urls=\(peerURL)",
    ]
  }

  /// Returns the `kube-apiserver` command line.
  ///
  /// - Parameter address: The address at which Pods reach the API server.
  package func apiServer(address: String, port: Int, authorization: String) -> [String] {
    [
      "kube-apiserver", "--etcd-servers=\(etcdURL)", "--secure-port=\(port)",
      "--advertise-address=\(address)", "--tls-cert-file=\(pkiDirectory)/api.crt",
      "--tls-private-key-file=\(pkiDirectory)/api.key", "--client-ca-file=\(pkiDirectory)/ca.crt",
      "--authorization-mode=\(authorization)", "--allow-privileged",
      "--service-cluster-ip-range=\(serviceCIDRs)",
      "--service-account-issuer=https://kubernetes.default.svc",
      "--service-account-key-file=\(pkiDirectory)/accounts.pub",
      "--service-account-signing-key-file=\(pkiDirectory)/accounts.key",
    ]
  }
}
