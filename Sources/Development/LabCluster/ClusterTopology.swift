package import NetworkAddresses
package import NetworkLab

/// The address plan of one cluster. This machine, a client and the nodes share a local network, and each node has a
/// routed Pod network.
///
///     machine       .1 ──┐
///     client        .2 ──┼── switch ── node-1 .11 ── Pods 10.180.1.0/24
///     router        .3 ──┤             node-2 .12 ── Pods 10.180.2.0/24 …
///     control plane .4 ──┘
///     free for load balancers .200–.239, and .240–.249 for a second pool
///
/// The local network and the Pod network are routed on this machine, so they must not overlap its existing routes.
/// Cluster IPs exist only inside the nodes.
package struct ClusterTopology: Sendable, Hashable {
  package struct Node: Sendable, Hashable {
    package let name: String
    package let address: LabAddress
    package let podCIDR: CIDRBlock
    /// The node's IPv6 addresses in a dual-stack cluster.
    package let ipv6: NodeIPv6Addresses?

    /// The node's addresses, comma-separated for the kubelet's `--node-ip` flag.
    var kubeletNodeIPs: String {
      "\(address.address)" + (ipv6.map { ",\($0.address.address)" } ?? "")
    }
  }

  package struct NodeIPv6Addresses: Sendable, Hashable {
    package let address: LabAddress
    package let podCIDR: CIDRBlock
  }

  package let network: CIDRBlock
  package let machine: LabAddress
  package let client: LabAddress
  /// The address of the control plane host, which runs the API server.
  package let controlPlane: LabAddress
  package let nodes: [Node]
  package let podNetwork: CIDRBlock
  package let serviceNetwork: CIDRBlock
  /// The addresses on the local network that are available for load balancers.
  package let loadBalancerRange: AddressRange
  /// The IPv6 addresses of a dual-stack cluster.
  package let ipv6: IPv6Networks?

  package struct IPv6Networks: Sendable, Hashable {
    package let client: LabAddress
    package let podNetwork: CIDRBlock
    package let serviceNetwork: CIDRBlock
    package let loadBalancerRange: AddressRange

    fileprivate init?(number: Int) {
      guard let client = LabAddress("fd29:\(number)::2/64"),
        let pods = CIDRBlock("fd10:\(number)::/32"),
        let services = CIDRBlock("fd96::/112"), let first = IPAddress("fd29:\(number)::200"),
        let last = IPAddress("fd29:\(number)::239"), let loadBalancers = AddressRange(first, last)
      else { return nil }
      (self.client, self.podNetwork, self.serviceNetwork) = (client, pods, services)
      self.loadBalancerRange = loadBalancers
    }
  }

  /// The Pod CIDRs of the whole cluster, in the comma-separated format that Kubernetes accepts.
  var podCIDRs: String { "\(podNetwork)" + (ipv6.map { ",\($0.podNetwork)" } ?? "") }
  var serviceCIDRs: String { "\(serviceNetwork)" + (ipv6.map { ",\($0.serviceNetwork)" } ?? "") }

  /// The maximum number of nodes.
  package static let maximumNodeCount = 50
  static let topologyCount = 64

  /// Creates a topology. Each `number` from 0 to 63 selects a different set of networks. Returns nil if the number or
  /// the node count is out of range.
  package init?(number: Int, nodes count: Int, isDualStack: Bool = false) {
    guard 0..<Self.topologyCount ~= number, 1...Self.maximumNodeCount ~= count else { return nil }
    let base = UInt32(172) << 24 | 29 << 16 | UInt32(number) << 8
    let podBase = UInt32(10) << 24 | UInt32(180 + number) << 16
    func address(_ host: Int) -> IPAddress { .v4(IPv4Address(rawValue: base | UInt32(host))) }
    guard let network = CIDRBlock(address(0), prefixLength: 24),
      let pods = CIDRBlock(.v4(IPv4Address(rawValue: podBase)), prefixLength: 16),
      let services = CIDRBlock("10.96.0.0/16"),
      let loadBalancers = AddressRange(address(200), address(239))
    else { return nil }
    ipv6 = isDualStack ? IPv6Networks(number: number) : nil
    self.network = network
    self.podNetwork = pods
    self.serviceNetwork = services
    self.loadBalancerRange = loadBalancers
    machine = LabAddress(address(1), prefixLength: 24)
    client = LabAddress(address(2), prefixLength: 24)
    controlPlane = LabAddress(address(4), prefixLength: 24)
    nodes = (1...count).compactMap { index in
      let block = IPv4Address(rawValue: podBase | UInt32(index) << 8)
      var ipv6: NodeIPv6Addresses?
      if isDualStack, let address = LabAddress("fd29:\(number)::\(10 + index)/64"),
        let pods = CIDRBlock("fd10:\(number):\(index)::/64")
      {
        ipv6 = NodeIPv6Addresses(address: address, podCIDR: pods)
      }
      return CIDRBlock(.v4(block), prefixLength: 24).map {
        Node(
          name: "node-\(index)", address: LabAddress(address(10 + index), prefixLength: 24),
          podCIDR: $0, ipv6: ipv6)
      }
    }
  }

  /// Returns the topologies whose networks are not in use, lowest number first.
  static func candidates(
    nodes: Int, isDualStack: Bool = false, avoiding used: [CIDRBlock]
  ) -> [ClusterTopology] {
    (0..<topologyCount).compactMap {
      ClusterTopology(number: $0, nodes: nodes, isDualStack: isDualStack)
    }.filter { topology in
      !used.contains { $0.overlaps(topology.network) || $0.overlaps(topology.podNetwork) }
    }
  }

  /// Parses the destinations in the output of `ip -4 route show table all`. The default route is skipped.
  static func destinations(inRoutes text: String) -> [CIDRBlock] {
    text.split(separator: "\n").compactMap { line in
      let words = line.split { $0 == " " }
      let types: Set<Substring> = [
        "unicast", "local", "broadcast", "multicast", "blackhole", "unreachable", "prohibit",
      ]
      let destination = words.first { !types.contains($0) } ?? ""
      return CIDRBlock(destination) ?? IPAddress(destination).map { CIDRBlock($0) }
    }
  }
}
