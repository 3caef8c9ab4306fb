package import ClusterConfiguration
package import NetworkAddresses

/// The node's IP addresses on the links where it announces Services.
///
/// Other speakers probe these addresses when gossip cannot reach the node. If every probe gets a response, they do
/// not take over the node's Service addresses.
///
/// The list is empty in two cases:
/// - Gossip uses one of these links, so it already shows whether clients can reach the node.
/// - A client-facing link is unknown or cannot be probed. A response on an unrelated link, such as a storage
///   network, must not prevent a failover.
package struct AnnouncedLinks: Sendable, Hashable {

  /// This node's address on each announced link.
  private var linkAddresses: [LinkAddress] = []

  package init() {}

  /// Determines the links that this node announces on. Uses the interfaces that each advertisement lists. If an
  /// advertisement lists none, falls back to the interfaces whose subnet overlaps the pool.
  ///
  /// - Parameters:
  ///   - interfaces: The primary addresses of each interface that can announce, by interface name.
  ///   - labels: The labels of the local Node.
  package init(
    interfaces: [String: [LinkAddress]], pools: [ConfiguredPool], labels: [String: String],
    gossipAddress: IPAddress
  ) {
    var names: Set<String> = []
    for pool in pools {
      let advertisements = pool.l2Advertisements.filter { $0.selectsNode(labels: labels) }
      names.formUnion(advertisements.flatMap(\.interfaces).filter { interfaces[$0] != nil })
      guard advertisements.contains(where: \.interfaces.isEmpty) else { continue }
      let attached = interfaces.filter { _, addresses in
        addresses.contains { pool.ranges.contains(where: AddressRange($0.subnet).overlaps) }
      }
      guard !attached.isEmpty else { return }
      names.formUnion(attached.keys)
    }
    let all = names.sorted().map { interfaces[$0, default: []] }
    guard !all.contains(where: \.isEmpty),
      !all.joined().contains(where: { $0.address == gossipAddress })
    else { return }
    linkAddresses = all.compactMap { addresses in addresses.min { $0.address < $1.address } }
  }

  /// The addresses that this node publishes for other speakers to probe.
  package var addresses: [IPAddress] { linkAddresses.map(\.address) }

  /// Filters another node's published addresses to those that share a subnet with one of these links. Probing any
  /// other address is unreliable, because a firewall or the local kernel might respond in place of a dead node.
  package func probeTargets(among published: [IPAddress]) -> [IPAddress] {
    published.filter { target in
      linkAddresses.contains { $0.subnet.contains(target) && $0.address != target }
    }
  }
}
