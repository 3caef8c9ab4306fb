import BGP
import ClusterConfiguration
package import NetworkAddresses

/// Decides what one node announces over BGP.
///
/// Every node that an advertisement selects announces the Service, and routers spread the traffic across them. Two
/// extensions reduce this set. `maxNextHops` keeps the first nodes in the layer 2 election order, which is the same on
/// all speakers. `drainOn` removes nodes that are being drained, unless that would remove all nodes. Nodes on which
/// kube-proxy has failed are also removed, unless no other node remains. A node without a peer replaces no other node.
package struct BGPAnnouncementPolicy: Sendable, Hashable {
  /// The name of the node that the decisions apply to.
  package var node: String
  /// Whether nodes that are excluded from external load balancers may still announce.
  package var ignoresExclusionLabel: Bool
  /// The node's directly connected subnets, used to check aggregates. If nil, the subnets are unknown, and any
  /// aggregate that contains a node address is assumed to be more specific than that node's subnet.
  package var localNetworks: [CIDRBlock]?

  package init(node: String, ignoresExclusionLabel: Bool = false) {
    self.node = node
    self.ignoresExclusionLabel = ignoresExclusionLabel
  }

  package func decide(_ snapshot: ServiceSnapshot, cluster: ClusterView) -> BGPDecision {
    do throws(BGPWithholdReason) {
      var service = try snapshot.eligibility.mapError(BGPWithholdReason.ineligible).get()
      let advertisements = try advertisements(for: service, cluster)
      guard let own = cluster.nodes[node] else { throw .notOwner }
      let rejections = cluster.rejections(of: own, ignoresExclusionLabel: ignoresExclusionLabel)
      if let rejection = rejections.first { throw .node(rejection) }
      guard cluster.nodeSetsHoldingAddresses(of: service).allContain(node) else {
        throw .node(.addressOfOtherNode)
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
    let others = cluster.members.subtracting([node]).filter { name in
      !advertisements.allSatisfy { service.lacksPeer(for: $0, on: cluster.nodes[name]) }
    }
    return isAnnounced(byAnyOf: others, snapshot, cluster)
  }

  /// Returns whether this node's name sorts first among the nodes that announce the Service. The first announcer
  /// reports conditions that apply to all announcers.
  package func isFirstAnnouncer(of snapshot: ServiceSnapshot, cluster: ClusterView) -> Bool {
    !isAnnounced(byAnyOf: cluster.members.filter { $0 < node }, snapshot, cluster)
  }

  private func isAnnounced(
    byAnyOf nodes: Set<String>, _ snapshot: ServiceSnapshot, _ cluster: ClusterView
  ) -> Bool {
    nodes.contains { name in
      var other = self
      other.node = name
      if case .announce = other.decide(snapshot, cluster: cluster) { return true }
      return false
    }
  }

  // MARK: Deferring to other nodes

  /// Returns why this node must defer to other nodes for an advertisement, or nil if this node should announce the
  /// routes itself.
  private func drainReason(
    _ advertisement: ConfiguredBGPAdvertisement, _ service: EligibleService,
    _ endpoints: UsableEndpoints, _ cluster: ClusterView
  ) -> BGPWithholdReason? {
    guard
      advertisement.maxNextHops != nil || !advertisement.drainTriggers.isEmpty
        || cluster.kubeProxyFailedMembers.contains(node),
      !service.lacksPeer(for: advertisement, on: cluster.nodes[node])
    else { return nil }
    let holders = cluster.nodeSetsHoldingAddresses(of: service)
    let eligible = cluster.members.union([node]).filter { name in
      guard let info = cluster.nodes[name], holders.allContain(name),
        cluster.rejections(of: info, ignoresExclusionLabel: ignoresExclusionLabel).isEmpty,
        !service.info.hasLocalTrafficPolicy || endpoints.count(on: name) > 0
      else { return false }
      return advertisement.selectsNode(labels: info.labels)
        && !service.lacksPeer(for: advertisement, on: info)
    }
    let serving = eligible.subtracting(cluster.kubeProxyFailedMembers)
    guard serving.isEmpty || serving.contains(node) else { return .node(.kubeProxyFailed) }
    let candidates = cluster.excludingDrained(
      from: serving.isEmpty ? eligible : serving, triggers: advertisement.drainTriggers)
    guard candidates.contains(node) else { return .node(.draining) }
    guard let count = advertisement.maxNextHops, count < candidates.count else { return nil }
    let order = Layer2Election.order(
      of: service.primaryAddress, among: candidates.map { Layer2Election.Candidate(node: $0) })
    return order.prefix(count).contains(node) ? nil : .maxNextHopsReached
  }
}
