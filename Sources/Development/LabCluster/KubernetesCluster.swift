internal import NetworkAddresses
internal import NetworkLab

/// A real Kubernetes cluster on one machine. The control plane and the nodes are hosts on a lab's switch, and each node
/// runs containerd, kubelet and kube-proxy.
///
/// The cluster has no DNS, storage or registry. Images come from archives that every node imports when it first starts.
package final class KubernetesCluster: Sendable {
  package struct Settings: Sendable {
    package var binaries: KubernetesBinaries
    /// The container images, in addition to the pause image.
    package var images: [ImageArchive]
    package var proxyMode = ProxyMode.nftables

    package init(binaries: KubernetesBinaries, images: [ImageArchive]) {
      self.binaries = binaries
      self.images = images
    }
  }

  private let controlPlane: ControlPlane
  private let nodes: [String: KubernetesNode]
  private let network: ClusterNetwork
  /// An administrator's kubeconfig.
  package let kubeconfig: String

  /// Returns the reason why this machine cannot run a cluster, or nil if the preflight checks pass.
  package static func unmetRequirement() -> ClusterRequirementError? {
    ControlGroups().unmetRequirement()
  }

  /// Adds a control plane host to the network, and writes the certificates, images and node files.
  package init(_ settings: Settings, on network: ClusterNetwork) async throws {
    if let unmetRequirement = Self.unmetRequirement() { throw unmetRequirement }
    self.network = network
    let lab = network.lab
    let topology = network.topology
    let directory = try await NodeDisk.make(for: lab, nodes: topology.nodes.count)
    let address = topology.controlPlane.address
    guard let apiServiceIP = topology.serviceNetwork.first.advanced(by: 1) else {
      throw LabError.invalidName("\(topology.serviceNetwork)")
    }

    let host = try await lab.addNamespace("control")
    try await lab.connect(
      LinkEnd(network.switchNamespace, "control", bridge: "lan"),
      LinkEnd(host, "eth0", addresses: [topology.controlPlane]))
    try await host.ip(
      ["route replace default via \(topology.machine.address)"]
        + topology.nodes.map { "route replace \($0.podCIDR) via \($0.address.address)" })

    let pki = try ClusterPKI(
      directory: "\(directory)/pki", server: "https://\(address):6443",
      addresses: [address, apiServiceIP])
    kubeconfig = try pki.addAccount("admin", user: "admin", group: "system:masters")
    try pki.addAccount("manager", user: "system:kube-controller-manager")
    try pki.addAccount("scheduler", user: "system:kube-scheduler")
    try pki.addAccount("proxy", user: "system:kube-proxy")
    controlPlane = ControlPlane(
      binaries: settings.binaries, host: host, address: address,
      serviceCIDRs: topology.serviceCIDRs,
      directory: directory)

    let pause = ImageArchive(
      layers: [.init(files: ["/sleep": "/bin/sleep"])],
      images: [.init(name: NodeScript.pauseImage, entrypoint: ["/sleep", "infinity"])])
    var archives: [String] = []
    for (index, archive) in ([pause] + settings.images).enumerated() {
      archives.append("\(directory)/images-\(index).tar")
      try await archive.write(
        to: archives[index], directory: "\(directory)/images-\(index)",
        sharedFiles: "\(directory)/image-files", in: host)
    }
    try lab.journal.append(.cgroup(lab.name))
    let environment = settings.binaries.environment.merging([
      "ALL_PODS": "\(topology.podNetwork)", "CLUSTER_CIDR": topology.podCIDRs,
      "SERVICES": "\(topology.serviceNetwork.first)", "LAB": directory,
      "PKI": "\(directory)/pki", "BINARIES": settings.binaries.directory, "CGROUP": lab.name,
      "NODES": "\(topology.nodes.count)", "ARCHIVES": archives.joined(separator: " "),
    ]) { $1 }
    var nodes: [String: KubernetesNode] = [:]
    for spec in topology.nodes {
      guard let namespace = network.nodes[spec.name] else { continue }
      try pki.addAccount(
        spec.name, user: "system:node:\(spec.name)", group: "system:nodes")
      nodes[spec.name] = try KubernetesNode(
        spec, in: namespace, directory: directory, proxyMode: settings.proxyMode,
        environment: environment
      )
    }
    self.nodes = nodes
  }

  /// Runs the control plane and the nodes until the task is canceled.
  package func run() async throws {
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { try await self.controlPlane.run() }
      for node in nodes.values { group.addTask { try await node.run() } }
      try await group.waitForAll()
    }
  }

  private func node(_ name: String) throws -> KubernetesNode {
    guard let node = nodes[name] else { throw LabError.invalidName(name) }
    return node
  }

  // MARK: Faults and changes

  /// Powers off a node without warning.
  package func crash(_ name: String) async throws { try await node(name).powerOff() }

  /// Powers a crashed node back on.
  package func restart(_ name: String) async throws {
    let node = try node(name)
    try await node.namespace.setLink("eth0", up: true)
    try await network.addRoutes(to: node.spec)
    node.powerOn()
  }

  /// Changes the kube-proxy mode on all nodes by stopping kube-proxy, removing its rules and restarting it.
  package func setProxyMode(_ mode: ProxyMode) async throws {
    for node in nodes.values { try await node.setProxyMode(mode) }
  }

  // MARK: Processes and logs

  /// Returns the host process IDs of a node and its Pods.
  package func processes(on name: String) -> [Int32] { nodes[name]?.processes ?? [] }

  /// Returns the last log lines of a node's components.
  package func logs(of name: String) -> String {
    ["node", "containerd", "kubelet", "kube-proxy"].map { component in
      "--- \(component) of \(name)\n\(nodes[name]?.lastLogLines(of: component) ?? "")"
    }.joined(separator: "\n")
  }
}
