package import KubernetesAPI
package import NetworkAddresses

/// The validated settings for announcing a pool's addresses over BGP.
package struct ConfiguredBGPAdvertisement: Sendable, Hashable {
  /// The object or ConfigMap entry that defines the advertisement.
  package var source: ConfigurationObject
  /// The length of the prefix that is announced for an IPv4 address, from 1 to 32.
  package var aggregationLength: Int
  /// The length of the prefix that is announced for an IPv6 address, from 1 to 128.
  package var aggregationLengthV6: Int
  package var attributes: RouteAttributes
  /// The communities, sorted and without duplicates.
  package var communities: [BGPCommunity]
  /// The extended communities, sorted and without duplicates.
  package var extendedCommunities: [BGPExtendedCommunity] = []
  /// A node must match at least one of these selectors. An empty list selects all nodes.
  package var nodeSelectors: [LabelSelector]
  /// The peer names, sorted and without duplicates. An empty list selects all peers.
  package var peers: [String]
  /// A Service must match at least one of these selectors. An empty list selects all Services.
  package var serviceSelectors: [LabelSelector]
  /// The largest number of nodes that announce a Service; nil for no limit.
  package var maxNextHops: Int?
  /// The states in which a node is considered to be draining and hands its Services over to other nodes.
  package var drainTriggers: Set<DrainTrigger> = []

  package init(
    source: ConfigurationObject, aggregationLength: Int = 32, aggregationLengthV6: Int = 128,
    attributes: RouteAttributes = RouteAttributes(), communities: [BGPCommunity] = [],
    nodeSelectors: [LabelSelector] = [], peers: [String] = [],
    serviceSelectors: [LabelSelector] = []
  ) {
    self.source = source
    self.aggregationLength = aggregationLength
    self.aggregationLengthV6 = aggregationLengthV6
    self.attributes = attributes
    self.communities = Set(communities).sorted()
    self.nodeSelectors = nodeSelectors
    self.peers = Set(peers).sorted()
    self.serviceSelectors = serviceSelectors
  }

  package func aggregationLength(for family: AddressFamily) -> Int {
    switch family {
    case .ipv4: aggregationLength
    case .ipv6: aggregationLengthV6
    }
  }

  package func selectsNode(labels: [String: String]) -> Bool {
    nodeSelectors.matches(labels)
  }

  package func selectsService(labels: [String: String]) -> Bool {
    serviceSelectors.matches(labels)
  }

  package func selectsPeer(_ name: String) -> Bool { peers.isEmpty || peers.contains(name) }

  /// Returns whether two advertisements of one pool can coexist. They can if their attributes are equal, or if they
  /// announce different prefixes in every family of the pool, to different peers, or from different nodes.
  ///
  /// - Parameter nodesAreDisjoint: Returns whether the advertisements have no node in common. It is called last,
  ///   because it is expensive.
  package func hasCompatibleAttributes(
    with other: Self, families: Set<AddressFamily>, nodesAreDisjoint: () -> Bool
  ) -> Bool {
    if attributes == other.attributes { return true }
    if families.allSatisfy({ aggregationLength(for: $0) != other.aggregationLength(for: $0) }) {
      return true
    }
    if !peers.isEmpty, !other.peers.isEmpty, Set(peers).isDisjoint(with: other.peers) {
      return true
    }
    return nodesAreDisjoint()
  }
}
