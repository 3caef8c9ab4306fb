import Announcement
import KubernetesAPI
import MetalLBAPI

/// The announcement of one Service. See ``AnnouncementModel``.
package struct ServiceModel {
  let model: AnnouncementModel
  let service: Service
  let endpoints: UsableEndpoints?

  private var cluster: ClusterSnapshot { model.cluster }

  /// Returns the live nodes that announce the Service.
  ///
  /// They are observed if status objects exist for the protocol, and otherwise inferred. They are unknown if objects are
  /// unreadable, or if only nodes that may be dead report the Service.
  package func announcers(_ announcementProtocol: AnnouncementProtocol) -> Fact<Set<String>> {
    switch announcementProtocol {
    case .layer2: layer2Announcers
    case .bgp:
      bgpAnnouncers { node, peer in !model.downPeersByNode[node, default: []].contains(peer) }
    }
  }

  /// Returns the live nodes that have routes of the Service for a BGPPeer, whatever the state of their sessions.
  package func nodesWithRoutes(for peer: String) -> Fact<Set<String>> {
    bgpAnnouncers { $1 == peer }
  }

  var layer2Owners: Layer2Owners {
    guard cluster.hasStatusObjects(for: .layer2) else {
      return Layer2Owners(
        evidence: .election, nodes: layer2Announcers.names.map { .init(name: $0) })
    }
    return model.reportedOwners(of: service.namespacedName)
  }

  /// The time at which a live node first reported the announcement.
  var announcedSince: Timestamp? {
    model.reportedOwners(of: service.namespacedName).nodes.first?.since
      ?? routes.filter { model.health[$0.node].canAnnounce(.bgp) }.compactMap(\.since).min()
  }

  private var routes: [(node: String, peers: [String], since: Timestamp?)] {
    model.bgpStatuses[service.namespacedName, default: []].compactMap { object in
      guard let node = object.status?.node, let peers = object.status?.peers, !peers.isEmpty else {
        return nil
      }
      return (node, peers, object.metadata.creationTimestamp)
    }
  }

  private var layer2Announcers: Fact<Set<String>> {
    guard cluster.hasStatusObjects(for: .layer2) else {
      return inferred(from: L2Advertisement.resource) {
        let eligibility = try? cluster.eligibility(
          of: service, endpoints: endpoints, in: model.view)
        return Set(eligibility?.order.prefix(1) ?? [])
      }
    }
    return observed(
      model.layer2Statuses[service.namespacedName, default: []].compactMap(\.reportingNode), .layer2
    )
  }

  private func bgpAnnouncers(where counts: (_ node: String, _ peer: String) -> Bool) -> Fact<
    Set<String>
  > {
    guard cluster.hasStatusObjects(for: .bgp) else {
      return inferred(from: BGPAdvertisement.resource, BGPPeer.resource) {
        let peers = BGPEligibility(
          of: service, endpoints, in: cluster, model.view, peers: model.peers
        ).peersByNode
        return Set(peers.filter { node, peers in peers.contains { counts(node, $0) } }.keys)
      }
    }
    return observed(
      routes.filter { route in route.peers.contains { counts(route.node, $0) } }.map(\.node), .bgp)
  }

  private func observed(_ nodes: [String], _ announcementProtocol: AnnouncementProtocol) -> Fact<
    Set<String>
  > {
    let live = nodes.filter { model.health[$0].canAnnounce(announcementProtocol) }
    let mayHaveOthers = nodes.contains { model.health[$0] == .unconfirmed }
    return live.isEmpty && mayHaveOthers ? .unknown : .observed(Set(live))
  }

  private func inferred(from kinds: ResourceKind..., rule: () -> Set<String>) -> Fact<Set<String>> {
    let canReadInputs =
      cluster.nodes != nil && cluster.canReadPods && cluster.canReadPools
      && cluster.unreadableInputs(of: kinds).isEmpty
    let lacksEndpoints = endpoints == nil && service.spec?.externalTrafficPolicy == .local
    guard canReadInputs, !lacksEndpoints else { return .unknown }
    return .inferred(endpoints?.hasAny == false ? [] : rule())
  }
}
