import ClusterConfiguration
import NetworkAddresses

/// The properties of a Service that determine which nodes may announce it on layer 2. Services with equal constraints
/// share one set of candidates.
package struct PlacementConstraints: Hashable {
  let pool: String
  let families: Set<AddressFamily>
  /// The nodes that host an endpoint, or nil unless `externalTrafficPolicy` is `Local`.
  let endpointNodes: Set<String>?
  /// The ranks of the nodes for an address that is shared with `localSharing`.
  let sharingRanks: SharingRanks?
  /// The pool's advertisements that select the Service, regardless of which nodes they select.
  let advertisements: [ConfiguredL2Advertisement]
  /// The node that has one of the addresses as its own.
  let holder: String?
  /// The nodes whose speaker lacks some of the configuration for the addresses.
  let unconfiguredNodes: Set<String>
  let network: ClusterView.Network
  let traffic: Set<TrafficClass>

  package init(_ service: EligibleService, _ endpoints: UsableEndpoints, _ cluster: ClusterView) {
    pool = service.pool.name
    families = Set(service.electionAddresses.map(\.family))
    endpointNodes = service.info.hasLocalTrafficPolicy ? endpoints.nodes : nil
    sharingRanks = service.sharingRanks
    advertisements = service.l2Advertisements
    holder = cluster.holder(of: service)
    unconfiguredNodes = cluster.unconfiguredNodes(for: service.electionAddresses)
    network = cluster.network(of: service.electionAddresses)
    traffic = service.trafficClasses(in: cluster)
  }

  /// Returns whether the traffic policy allows a node to announce the address, for this Service or for one that shares
  /// the address.
  func allowsAddress(on node: String) -> Bool {
    sharingRanks?.contains(node) ?? endpointNodes?.contains(node) ?? true
  }

  /// Hashes the constraints except for the advertisements, which are expensive to hash.
  package func hash(into hasher: inout Hasher) {
    hasher.combine(pool)
    hasher.combine(families.count)
    hasher.combine(endpointNodes)
    hasher.combine(holder)
  }
}
