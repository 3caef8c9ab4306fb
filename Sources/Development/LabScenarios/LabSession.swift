internal import KubernetesAPI
package import KubernetesClient
package import LabCluster
package import NetworkLab
private import Glibc

/// A cluster that runs on this machine, with its networks, control plane and nodes.
package struct LabSession: Sendable {
  package let lab: Lab
  package let network: ClusterNetwork
  package let cluster: KubernetesCluster
  /// The router on the nodes' network, if one was requested.
  package let router: LabRouter?
  package let secondNetwork: SecondNetwork?
  /// A client with cluster administrator credentials.
  package let client: APIClient
  package let kubeconfigPath: String
  /// The cluster's initial kube-proxy mode.
  package let proxyMode: ProxyMode

  package var topology: ClusterTopology { network.topology }

  package struct Options: Sendable {
    package var nodes = 3
    /// Whether nodes, Pods and Services have addresses of both families.
    package var isDualStack = false
    /// Whether IPv6 is turned off on the nodes and in the Pods.
    package var disablesIPv6 = false
    /// The path for the administrator's kubeconfig. If nil, it is kept in the lab's directory.
    package var kubeconfig: String?
    package var cluster: KubernetesCluster.Settings
    /// The routing software to run on the lab's router, or nil for a cluster without a router.
    package var router: RouterSoftware?
    /// Whether the nodes also have an interface on a second network.
    package var hasSecondNetwork = false

    package init(cluster: KubernetesCluster.Settings) { self.cluster = cluster }
  }

  /// Returns the reason why this machine cannot run a cluster or a scenario, or nil if it can.
  package static func unmetRequirement(
    router: RouterSoftware? = nil, hasFRR: Bool = false
  ) -> (any Error)? {
    let tools = KubernetesBinaries.tools + ClientHost.requiredTools + (router?.tools ?? [])
    return LabRequirements.unmetRequirement(
      additionalTools: tools + (hasFRR ? FRRImage.requiredTools : []))
      ?? KubernetesCluster.unmetRequirement()
  }
}

/// Runs a cluster for the duration of `body`, and then removes it completely.
package func withLabSession<Value: Sendable>(
  _ options: LabSession.Options, _ body: @escaping @Sendable (LabSession) async throws -> Value
) async throws -> Value {
  try await withLab { lab in
    let network = try await ClusterNetwork.build(
      in: lab, nodes: options.nodes, isDualStack: options.isDualStack)
    let secondNetwork = options.hasSecondNetwork ? try await network.addSecondNetwork() : nil
    for node in network.nodes.values where options.disablesIPv6 {
      try await node.setSysctl("net.ipv6.conf.all.disable_ipv6", "1")
    }
    var router: LabRouter?
    if let software = options.router { router = try await network.addRouter(software) }
    let cluster = try await KubernetesCluster(options.cluster, on: network)
    let path = options.kubeconfig ?? "\(lab.directory)/kubeconfig"
    try LabFiles.write(cluster.kubeconfig, to: path, mode: 0o600)
    // If the lab was started with sudo, let the invoking user read the kubeconfig, so that kubectl works without sudo.
    if let user = getenv("SUDO_UID") {
      try await CommandRunner.run(["chown", String(cString: user), path])
    }
    let session = LabSession(
      lab: lab, network: network, cluster: cluster, router: router, secondNetwork: secondNetwork,
      client: APIClient(configuration: try .kubeconfig(path: path), userAgent: "metallb-lab"),
      kubeconfigPath: path, proxyMode: options.cluster.proxyMode)
    let tasks: [BackgroundTask] = [
      { try await cluster.run() }, { try await session.router?.run() },
    ]
    return try await withBackgroundTasks(tasks) {
      try await session.waitUntilServing()
      return try await body(session)
    }
  }
}

extension LabSession {
  /// Waits until the API server reports that it is ready.
  fileprivate func waitUntilServing() async throws {
    try await network.waitForAPIServer(
      at: topology.controlPlane.address, port: 6443, timeout: .stepTimeout
    ) {
      _ = try await client.withTimeout(.seconds(2)).getText("/readyz")
    }
  }

  /// Waits until all nodes are ready and schedulable.
  package func waitUntilReady() async throws {
    for node in topology.nodes { try await waitForNode(node.name, until: "become ready") }
  }

  /// Waits until a node is ready and schedulable. `what` describes the wait in a timeout error.
  func waitForNode(_ name: String, until what: String) async throws {
    try await client.wait(for: Node.self, name, until: what) {
      $0?.condition("Ready") == .true && ($0?.spec?.taints ?? []).isEmpty
    }
  }
}
