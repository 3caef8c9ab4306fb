package import ClusterConfiguration
package import NetworkAddresses

/// The node's IP addresses on the links where it announces Services. The list is empty if gossip uses one of those
/// links, because gossip then already shows whether clients can reach the node.
///
/// Other speakers probe these addresses when gossip cannot reach the node, and leave its Service addresses in place if
/// every probe gets a response. A response on an unrelated link, such as a storage network, must not prevent a
/// failover. The list is therefore empty unless every link that clients use is known and can be probed.
package struct AnnouncedLinks: Sendable, Hashable {

  /// This node's address on each announced link.
  private var linkAddresses: [LinkAddress] = []

  package init() {}

  /// Determines the announced links. These are the interfaces that an advertisement names or, if it names none, the
  /// interfaces whose subnet overlaps the pool.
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

  /// Returns the addresses of another node that are directly reachable from this node on an announced link. For any
  /// other address, a firewall or the local kernel might respond in place of a dead node.
  package func probeTargets(among published: [IPAddress]) -> [IPAddress] {
    published.filter { target in
      linkAddresses.contains { $0.subnet.contains(target) && $0.address != target }
    }
  }
}
