package import NetworkAddresses
package import NetworkLab

/// The namespaces, links and routes of a cluster, without the processes that run in them.
///
/// The switch is a bridge in its own namespace, so that the machine's firewall never sees traffic between the nodes and
/// the client.
package struct ClusterNetwork: Sendable {
  package let lab: Lab
  package let topology: ClusterTopology
  /// A host on the local network that is not part of the cluster.
  package let client: LabNamespace
  /// The nodes' namespaces, keyed by node name.
  package let nodes: [String: LabNamespace]
  /// The namespace of the switch that connects all hosts. Its bridge is named `lan`.
  package let switchNamespace: LabNamespace
  /// The name of the interface that connects this machine to the lab's network.
  package let machineInterface: String

  /// The reason why the network cannot be created.
  package enum Failure: Error, CustomStringConvertible {
    case noFreeNetwork
    case tooManyNodes(Int)

    package var description: String {
      switch self {
      case .noFreeNetwork:
        "no subnet is available for the lab: all candidates in 172.29.0.0/18 and 10.180.0.0-10.243.255.255 "
          + "overlap with a route on this machine or are used by another lab"
      case .tooManyNodes(let count):
        "cannot create \(count) nodes: the number must be between 1 and \(ClusterTopology.maximumNodeCount)"
      }
    }
  }

  package static func build(
    in lab: Lab, nodes count: Int, isDualStack: Bool = false
  ) async throws -> ClusterNetwork {
    guard 1...ClusterTopology.maximumNodeCount ~= count else { throw Failure.tooManyNodes(count) }
    let topology = try await chooseTopology(in: lab, nodes: count, isDualStack: isDualStack)
    let bridge = try await lab.addNamespace("switch")
    try await lab.addBridge("lan", in: bridge)
    let interface = try await lab.connectHost(
      LinkEnd(bridge, "machine", bridge: "lan"), address: topology.machine)
    let client = try await lab.addNamespace("client")
    try await lab.connect(
      LinkEnd(bridge, "client", bridge: "lan"),
      LinkEnd(
        client, "eth0", addresses: [topology.client] + (topology.ipv6.map { [$0.client] } ?? []),
        macAddress: MACAddress("02:4c:42:00:00:02")))
    var nodes: [String: LabNamespace] = [:]
    for (index, node) in topology.nodes.enumerated() {
      let namespace = try await lab.addNamespace(node.name)
      let bytes: [UInt8] = [0x02, 0x4c, 0x42, 0, 1, UInt8(truncatingIfNeeded: index + 1)]
      try await lab.connect(
        LinkEnd(bridge, node.name, bridge: "lan"),
        LinkEnd(
          namespace, "eth0",
          addresses: [node.address] + (node.ipv6.map { [$0.address] } ?? []),
          macAddress: MACAddress(bytes: bytes)))
      nodes[node.name] = namespace
      for key in ["net.ipv4.ip_forward", "net.ipv6.conf.all.forwarding"] {
        try await namespace.setSysctl(key, "1")
      }
      // Restore the kernel's default, because a new namespace inherits the machine's setting.
      for key in ["all", "default", "eth0"] {
        try await namespace.setSysctl("net.ipv4.conf.\(key).rp_filter", "0")
      }
    }
    let network = ClusterNetwork(
      lab: lab, topology: topology, client: client, nodes: nodes, switchNamespace: bridge,
      machineInterface: interface)
    for node in topology.nodes { try await network.addRoutes(to: node) }
    try await CommandRunner.run(
      ["ip", "-batch", "-"],
      input: topology.nodes.map {
        "route replace \($0.podCIDR) via \($0.address.address) dev \(interface)\n"
      }.joined())
    return network
  }

  private static func chooseTopology(
    in lab: Lab, nodes count: Int, isDualStack: Bool
  ) async throws -> ClusterTopology {
    let routes = try await CommandRunner.run(["ip", "-4", "route", "show", "table", "all"])
    let used = ClusterTopology.destinations(inRoutes: routes)
    for topology in ClusterTopology.candidates(
      nodes: count, isDualStack: isDualStack, avoiding: used)
    {
      // Another lab may be choosing a network at the same time.
      let name = "network-\(topology.network.address)"
      if try await lab.reserve(name) { return topology }
    }
    throw Failure.noFreeNetwork
  }

  /// Returns addresses that every node has, but that must never be a source address, like the masquerade addresses of
  /// OVN-Kubernetes. They sort before the nodes' usual addresses.
  private static func misleadingAddresses(of node: ClusterTopology.Node) -> [String] {
    ["169.254.0.2/17"] + (node.ipv6 == nil ? [] : ["fd00:69::2/112 nodad preferred_lft 0"])
  }

  /// Adds a node's default route, its routes to the other nodes' Pods, and the misleading addresses. The kernel removes
  /// routes and IPv6 addresses when the link goes down.
  package func addRoutes(to node: ClusterTopology.Node) async throws {
    try await nodes[node.name]?.ip(
      Self.misleadingAddresses(of: node).map { "address replace \($0) dev eth0" })
    let others = topology.nodes.filter { $0 != node }
    try await nodes[node.name]?.ip(
      ["route replace default via \(topology.machine.address)"]
        + others.map { "route replace \($0.podCIDR) via \($0.address.address)" }
        + others.compactMap(\.ipv6).map { "route replace \($0.podCIDR) via \($0.address.address)" })
  }

  /// Returns the name of the node that has the MAC address.
  package func node(owning address: MACAddress) async throws -> String? {
    for (name, namespace) in nodes
    where try await namespace.macAddress(of: "eth0") == address {
      return name
    }
    return nil
  }
}
