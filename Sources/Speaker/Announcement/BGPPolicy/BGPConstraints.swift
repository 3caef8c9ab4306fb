import ClusterConfiguration
import NetworkAddresses

/// The properties of a Service that determine which nodes announce it over BGP, and to which peers. For Services with
/// equal constraints, the decisions of ``BGPAnnouncementPolicy`` differ only in their prefixes and route attributes.
package struct BGPConstraints: Hashable {
  private let pool: String
  /// The pool's advertisements that select the Service, regardless of which nodes they select.
  private let advertisements: [ConfiguredBGPAdvertisement]
  private let families: [AddressFamily]
  private let hasEndpoints: Bool
  /// The nodes that host an endpoint, or nil unless `externalTrafficPolicy` is `Local`.
  private let endpointNodes: Set<String>?
  private let sharingRanks: SharingRanks?
  /// The node that has one of the addresses as its own.
  private let holder: String?
  private let traffic: Set<TrafficClass>
  /// The address that ranks the nodes, or nil unless `maxNextHops` limits their number.
  private let rankingAddress: IPAddress?

  package init(_ service: EligibleService, _ endpoints: UsableEndpoints, _ cluster: ClusterView) {
    pool = service.pool.name
    advertisements = service.bgpAdvertisements
    families = service.addresses.map(\.family)
    hasEndpoints = endpoints.hasAny
    endpointNodes = service.info.hasLocalTrafficPolicy ? endpoints.nodes : nil
    sharingRanks = service.sharingRanks
    holder = cluster.holder(of: service)
    traffic = service.trafficClasses(in: cluster)
    rankingAddress =
      advertisements.contains { $0.maxNextHops != nil } ? service.primaryAddress : nil
  }
}
