internal import NetworkAddresses
internal import NetworkLab

/// A cluster's etcd, API server, controller manager and scheduler, which run on a dedicated host.
struct ControlPlane: Sendable {
  let binaries: KubernetesBinaries
  let host: LabNamespace
  let address: IPAddress
  /// The Service CIDRs, one per IP family.
  let serviceCIDRs: String
  /// The working directory. Its `pki` subdirectory contains the certificates (``ClusterPKI``).
  let directory: String

  private var commands: [[String]] {
    let pki = "\(directory)/pki"
    let shared = ControlPlaneCommands(
      pkiDirectory: pki, etcdURL: "http://127.0.0.1:2379", serviceCIDRs: serviceCIDRs)
    func clientFlags(for name: String) -> [String] {
      ["kubeconfig", "authentication-kubeconfig", "authorization-kubeconfig"]
        .map { "--\($0)=\(pki)/\(name).conf" } + ["--leader-elect=false"]
    }
    return [
      shared.etcd(directory: "\(directory)/etcd", peerURL: "http://127.0.0.1:2380"),
      shared.apiServer(address: "\(address)", port: 6443, authorization: "Node,RBAC") + [
        "--kubelet-client-certificate=\(pki)/admin.crt", "--kubelet-client-key=\(pki)/admin.key",
        "--kubelet-preferred-address-types=InternalIP",
        "--enable-admission-plugins=NodeRestriction",
        // Send webhook requests directly to endpoints, because this host has no kube-proxy to route cluster IPs.
        "--enable-aggregator-routing=true",
      ],
      ["kube-controller-manager"] + clientFlags(for: "manager") + [
        "--use-service-account-credentials=true",
        "--service-account-private-key-file=\(pki)/accounts.key",
        "--root-ca-file=\(pki)/ca.crt", "--flex-volume-plugin-dir=\(directory)/plugins",
      ],
      ["kube-scheduler"] + clientFlags(for: "scheduler"),
    ]
  }

  /// Runs all components until the task is canceled. A component that exits is restarted.
  func run() async throws {
    try await withThrowingTaskGroup(of: Void.self) { group in
      for command in commands {
        group.addTask {
          var run = LabCommand(
            in: host, [binaries.path(command[0])] + command.dropFirst(),
            environment: binaries.environment, logPath: "\(directory)/\(command[0]).log")
          run.workingDirectory = directory
          while true {
            _ = try await run.run()
            try await Task.sleep(for: .milliseconds(500))
          }
        }
      }
      try await group.waitForAll()
    }
  }
}
