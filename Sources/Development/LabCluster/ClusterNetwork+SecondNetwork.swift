internal import NetworkAddresses
package import NetworkLab

/// A second network of the nodes, like a DMZ, with a firewall and a client behind it. Its addresses are not routed on
/// this machine, so they are the same in every lab.
///
///     remote client ── firewall .1 ── second network ── eth1 of the nodes .11 …
///                               .5 ── local network ─── eth0 of the nodes
package struct SecondNetwork: Sendable {
  package static let interface = "eth1"

  /// The client behind the firewall.
  package let client: LabNamespace
  /// The firewall's addresses on the second network, with their prefix lengths.
  package let gateways: [LabAddress]
  /// The address ranges that are available for load balancers.
  package let loadBalancerRanges: [String]
}

extension ClusterNetwork {
  /// Adds the second network. The nodes route the client's subnet through `eth0`, as a default route would, and the
  /// firewall drops packets whose source does not belong to the network that they arrive from.
  package func addSecondNetwork() async throws -> SecondNetwork {
    let familyCount = topology.ipv6 == nil ? 1 : 2
    func addresses(_ prefixes: [String], _ host: Int) -> [LabAddress] {
      zip(prefixes, [24, 64]).prefix(familyCount).compactMap { LabAddress("\($0)\(host)/\($1)") }
    }
    let (second, remote) = (["10.50.0.", "fd00:50::"], ["203.0.113.", "2001:db8:113::"])
    let local = [topology.client, topology.ipv6?.client].compactMap { client in
      client?.address.advanced(by: 3).map {
        LabAddress($0, prefixLength: client?.prefixLength ?? 0)
      }
    }

    let firewall = try await lab.addNamespace("firewall")
    let client = try await lab.addNamespace("remote-client")
    try await lab.addBridge("second", in: switchNamespace)
    try await lab.connect(
      LinkEnd(switchNamespace, "firewall", bridge: "lan"),
      LinkEnd(firewall, "eth0", addresses: local))
    try await lab.connect(
      LinkEnd(switchNamespace, "firewall-2", bridge: "second"),
      LinkEnd(firewall, "eth1", addresses: addresses(second, 1)))
    try await lab.connect(
      LinkEnd(firewall, "eth2", addresses: addresses(remote, 1)),
      LinkEnd(client, "eth0", addresses: addresses(remote, 2)))
    try await client.ip(addresses(remote, 1).map { "route add default via \($0.address)" })
    for key in ["net.ipv4.ip_forward", "net.ipv6.conf.all.forwarding"] {
      try await firewall.setSysctl(key, "1")
    }
    try await firewall.nft(
      "table inet firewall { chain forward { type filter hook forward priority 0; fib saddr . iif oif missing drop; }; }"
    )
    for (index, node) in topology.nodes.enumerated() {
      guard let namespace = nodes[node.name] else { continue }
      try await lab.connect(
        LinkEnd(switchNamespace, "\(node.name)-2", bridge: "second"),
        LinkEnd(namespace, SecondNetwork.interface, addresses: addresses(second, 11 + index)))
      for (subnet, gateway) in zip(addresses(remote, 0).compactMap(\.block), local) {
        try await namespace.addRoute(to: subnet, via: gateway.address)
      }
    }
    return SecondNetwork(
      client: client, gateways: addresses(second, 1),
      loadBalancerRanges: second.prefix(familyCount).map { "\($0)200-\($0)239" })
  }
}
