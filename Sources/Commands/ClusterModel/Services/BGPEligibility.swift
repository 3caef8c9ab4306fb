package import Announcement
import ClusterConfiguration
package import KubernetesAPI
import NetworkAddresses

/// The nodes that should announce a Service to BGP peers according to the speakers' rules.
package struct BGPEligibility {
  /// The names of the BGPPeers that receive the announcement, keyed by node name. Nodes with no such peer are omitted.
  package private(set) var peersByNode: [String: Set<String>] = [:]
  /// The reasons for not announcing the Service, keyed by node name.
  package private(set) var withholdReasons: [String: BGPWithholdReason] = [:]
  /// The announced prefixes, keyed by BGPPeer name.
  private var prefixesByPeer: [String: Set<String>] = [:]

  /// - Parameters:
  ///   - endpoints: The Service's endpoints, or nil if the user may not read them.
  ///   - view: The cluster view. It is passed in because it is expensive to compute.
  ///   - peers: The peers of the view's nodes. Pass them to evaluate many Services.
  package init(
    of service: Service, _ endpoints: UsableEndpoints?, in cluster: ClusterSnapshot,
    _ view: ClusterView, peers: PeerSelection? = nil
  ) {
    var snapshot = cluster.snapshot(of: service, endpoints: endpoints)
    if endpoints == nil { snapshot.endpoints.hasAny = true }
    guard let eligible = try? snapshot.eligibility.get() else { return }
    let advertisements = eligible.pool.bgpAdvertisements(selecting: service)
    guard !advertisements.isEmpty else { return }
    if eligible.info.hasLocalTrafficPolicy {
      for node in snapshot.endpoints.nodes.subtracting(view.members) {
        withholdReasons[node] = .node(.noSpeaker)
      }
    }
    let peers =
      peers ?? PeerSelection(cluster.configuration.peers, nodes: view.nodes.mapValues(\.labels))
    for node in view.members {
      let policy = BGPAnnouncementPolicy(
        node: node, exemptNodes: cluster.layer2Policy.exemptNodes)
      switch policy.decide(snapshot, cluster: view) {
      case .withhold(let reason), .drain(_, let reason): withholdReasons[node] = reason
      case .announce(let announcement):
        let labels = view.nodes[node]?.labels ?? [:]
        let applicable = advertisements.filter { $0.selectsNode(labels: labels) }
        let selectedPeers = peers[node].filter { peer in
          applicable.contains { $0.selectsPeer(peer.name) }
        }
        if !selectedPeers.isEmpty { peersByNode[node] = Set(selectedPeers.map(\.name)) }
        for peer in selectedPeers { recordPrefixes(of: announcement, to: peer) }
      }
    }
  }

  private mutating func recordPrefixes(of announcement: BGPAnnouncement, to peer: ConfiguredPeer) {
    // If an aggregate contains node addresses, the speaker decides whether to announce it based on the node's
    // interfaces. This command cannot see those interfaces, so it records the address without a prefix length.
    let isUndetermined = announcement.suppressedAggregates.contains {
      $0.reason == .containsNodeAddresses
    }
    for prefix in announcement.prefixes(for: peer.name) where peer.families.contains(prefix.family)
    {
      prefixesByPeer[peer.name, default: []].insert(
        isUndetermined ? "\(prefix.address)" : "\(prefix)")
    }
  }

  /// The prefixes that the nodes announce to one peer.
  package func prefixes(announcedTo peer: String) -> [String] {
    prefixesByPeer[peer, default: []].sorted()
  }

  package init(of service: ServiceObjects, in cluster: ClusterSnapshot) {
    self.init(of: service.service, service.usableEndpoints, in: cluster, cluster.view)
  }

  /// Returns the report's sessions that should carry the Service's routes.
  package func sessions(in report: SessionReport) -> [SessionReport.Session] {
    report.sessions.filter { peersByNode[$0.node]?.contains($0.peer) == true }
  }

  /// Returns the nodes that have an unreachable peer for this Service. A peer is unreachable if none of the
  /// announcing nodes reports an established session with it.
  package func nodesWithoutSession(in cluster: ClusterSnapshot) -> [String] {
    let sessions = sessions(in: SessionReport(cluster))
    let reached = Set(sessions.filter(\.isEstablished).map(\.peer))
    return Set(sessions.filter { !reached.contains($0.peer) }.map(\.node)).sorted()
  }

  /// The nodes that announce to one peer.
  package func nodes(announcingTo peer: String) -> Set<String> {
    Set(peersByNode.filter { $0.value.contains(peer) }.keys)
  }
}
