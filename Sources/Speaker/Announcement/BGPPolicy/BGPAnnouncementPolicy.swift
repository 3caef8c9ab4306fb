import BGP
import ClusterConfiguration
package import NetworkAddresses

/// Decides what one node announces over BGP.
///
/// Every eligible node announces the Service, and routers spread the traffic across them. A node defers to the others
/// if they are known to be better: it is being drained, or it has just returned and has not passed its probes.
/// For an address that is shared with `localSharing`, it also defers to nodes with better ``SharingRanks``.
/// `maxNextHops` then keeps the first nodes in the layer 2 election order, which is the same on all speakers. A node
/// without a BGP session, or without part of its BGP configuration, replaces no other node.
package struct BGPAnnouncementPolicy: Sendable, Hashable {
  /// The name of the node that the decisions apply to.
  package var node: String
  /// The nodes that may announce despite the exclusion label.
  package var exemptNodes: ExemptNodes
  /// The node's directly connected subnets, used to check aggregates. If nil, the subnets are unknown, and any
  /// aggregate that contains a node address is assumed to be more specific than that node's subnet.
  package var localNetworks: [CIDRBlock]?

  package init(node: String, exemptNodes: ExemptNodes = .noNodes) {
    self.node = node
    self.exemptNodes = exemptNodes
  }

  package func decide(_ snapshot: ServiceSnapshot, cluster: ClusterView) -> BGPDecision {
    do throws(BGPWithholdReason) {
      var service = try snapshot.eligibility.mapError(BGPWithholdReason.ineligible).get()
      let advertisements = try advertisements(for: service, cluster)
      guard let own = cluster.nodes[node] else { throw .notOwner }
      if let rejection = own.rejections(exemptNodes: exemptNodes).first {
        throw .node(rejection)
      }
      if own.hasLostNetwork(for: service.trafficClasses(in: cluster)) {
        throw .node(.networkUnavailable)
      }
      let endpoints = snapshot.endpoints(for: node)
      guard !service.info.hasLocalTrafficPolicy || endpoints.count(on: node) > 0 else {
        throw .node(.noLocalEndpoint)
      }
      guard endpoints.hasAny else { throw .noEndpoints }
      service.addresses.removeAll { snapshot.pendingAddresses.contains($0) }
      guard !service.addresses.isEmpty else { throw .kubeProxyPending }
      let drainReasons = advertisements.map { drainReason($0, service, endpoints, cluster) }
      let active = zip(advertisements, drainReasons).filter { $1 == nil }.map(\.0)
      var announcement = BGPAnnouncement(
        pool: service.pool.name, addresses: service.addresses, routes: [],
        ignoredEntries: service.ignoredEntries)
      let used = active.isEmpty ? advertisements : active
      for advertisement in used {
        let attributes = attributes(of: service, advertisement, endpoints)
        let peers: NameSelection =
          advertisement.peers.isEmpty ? .all : .named(Set(advertisement.peers))
        for address in service.addresses {
          let (prefix, suppressed) = prefix(
            of: address, service.info, advertisement, among: used, cluster)
          if let suppressed { announcement.suppressedAggregates.append(suppressed) }
          guard let prefix else { continue }
          announcement.routes.append(
            RouteAnnouncement(prefix: prefix, attributes: attributes, peers: peers))
        }
      }
      guard active.isEmpty, case let reason?? = drainReasons.first else {
        // During connection handover, a node with terminating endpoints lowers its route's preference instead of
        // withdrawing the route. The node cannot detect whether routers have received another node's route yet.
        return .announce(snapshot.isDrained(node) ? announcement.draining : announcement)
      }
      return .drain(announcement, reason)
    } catch {
      return .withhold(error)
    }
  }

  /// Returns the advertisements that select both this node and the Service. The result is never empty.
  private func advertisements(
    for service: EligibleService, _ cluster: ClusterView
  ) throws(BGPWithholdReason) -> [ConfiguredBGPAdvertisement] {
    let labels = cluster.nodes[node]?.labels
    let selectingNode = service.pool.bgpAdvertisements
      .filter { advertisement in labels.map { advertisement.selectsNode(labels: $0) } ?? false }
    guard !selectingNode.isEmpty else { throw .notOwner }
    let matching = selectingNode.filter { $0.selectsService(labels: service.info.labels) }
    guard !matching.isEmpty else { throw .noMatchingAdvertisement }
    let families = Set(service.addresses.map(\.family))
    for (index, advertisement) in matching.enumerated() {
      let isCompatible = matching[..<index].allSatisfy {
        // The closure returns false because the node selectors cannot be disjoint: both advertisements select this
        // node.
        advertisement.hasCompatibleAttributes(with: $0, families: families) { false }
      }
      guard isCompatible else { throw .conflictingAdvertisements }
    }
    return matching
  }

  private func attributes(
    of service: EligibleService, _ advertisement: ConfiguredBGPAdvertisement,
    _ endpoints: UsableEndpoints
  ) -> AnnouncementAttributes {
    let configured = advertisement.attributes
    let isWeighted = configured.linkBandwidth == .endpoints && service.info.hasLocalTrafficPolicy
    return AnnouncementAttributes(
      localPref: configured.localPref, multiExitDiscriminator: configured.med,
      asPathPrepend: configured.asPathPrepend, communities: advertisement.communities,
      extendedCommunities: advertisement.extendedCommunities,
      linkBandwidth: isWeighted ? endpoints.count(on: node) : nil)
  }

  /// Whether another node announces the Service, too.
  package func isAnnouncedElsewhere(_ snapshot: ServiceSnapshot, cluster: ClusterView) -> Bool {
    guard let service = try? snapshot.eligibility.get() else { return false }
    let advertisements = service.bgpAdvertisements
    return isAnnounced(snapshot, cluster) { name in
      name != node && advertisements.contains { canReplace(name, $0, service, cluster) }
    }
  }

  /// Returns whether this node's name sorts first among the nodes that announce the Service. The first announcer
  /// reports conditions that apply to all announcers.
  package func isFirstAnnouncer(of snapshot: ServiceSnapshot, cluster: ClusterView) -> Bool {
    !isAnnounced(snapshot, cluster) { $0 < node }
  }

  private func isAnnounced(
    _ snapshot: ServiceSnapshot, _ cluster: ClusterView, byNodeWhere condition: (String) -> Bool
  ) -> Bool {
    cluster.nodes.contains { name, state in
      guard state.isMember, condition(name) else { return false }
      var other = self
      other.node = name
      if case .announce = other.decide(snapshot, cluster: cluster) { return true }
      return false
    }
  }

  /// Returns whether routers would receive an advertisement's routes from a node.
  private func canReplace(
    _ name: String, _ advertisement: ConfiguredBGPAdvertisement, _ service: EligibleService,
    _ cluster: ClusterView
  ) -> Bool {
    !service.lacksPeer(for: advertisement, on: cluster.nodes[name])
      && cluster.nodes[name]?.metadata?.flags.isDisjoint(with: [
        .bgpSessionsDown, .incompleteRoutes,
      ]) != false
  }

  // MARK: Deferring to other nodes

  /// Returns why this node must defer to other nodes for an advertisement, or nil if this node should announce the
  /// routes itself.
  private func drainReason(
    _ advertisement: ConfiguredBGPAdvertisement, _ service: EligibleService,
    _ endpoints: UsableEndpoints, _ cluster: ClusterView
  ) -> BGPWithholdReason? {
    let (own, holder) = (cluster.nodes[node], cluster.holder(of: service))
    guard
      advertisement.maxNextHops != nil || holder != nil || service.sharingRanks != nil
        || own?.unservedTraffic.isEmpty == false
        || own?.speaker == .starting || cluster.isDraining(node),
      !service.lacksPeer(for: advertisement, on: own)
    else { return nil }
    var candidates = Set(
      cluster.nodes.lazy.filter { name, state in
        name == node
          || state.isMember && !state.hasLostNetwork(for: service.trafficClasses(in: cluster))
            && state.rejections(exemptNodes: exemptNodes).isEmpty
            && (service.sharingRanks?.contains(name)
              ?? (!service.info.hasLocalTrafficPolicy || endpoints.count(on: name) > 0))
            && advertisement.selectsNode(labels: state.labels)
            && canReplace(name, advertisement, service, cluster)
      }.map(\.key))
    let preferences: [(NodeRejection, (String) -> Bool)] = [
      (.addressOfOtherNode, { $0 == holder }),
      (.notServing, { cluster.nodes[$0]?.serves(service.trafficClasses(in: cluster)) == true }),
    ]
    for (rejection, condition) in preferences
    where candidates.keepPreferred(condition).contains(node) {
      return .node(rejection)
    }
    candidates = service.sharingRanks?.best(among: candidates) ?? candidates
    guard candidates.contains(node) else { return .node(.sharedAddressElsewhere) }
    let draining = candidates.keepPreferred { !cluster.isDraining($0) }
    guard !draining.contains(node) else { return .node(.draining) }
    // Routers still have the routes of a node that restarted gracefully, so a starting node keeps its position.
    if own?.speaker == .starting,
      candidates.contains(where: { cluster.nodes[$0]?.speaker == .running })
    {
      return .node(.starting)
    }
    guard let count = advertisement.maxNextHops, count < candidates.count else { return nil }
    let order = Layer2Election.order(
      of: service.primaryAddress, among: candidates.map { Layer2Election.Candidate(node: $0) })
    return order.prefix(count).contains(node) ? nil : .maxNextHopsReached
  }
}
