package import Announcement
import ClusterConfiguration
package import ClusterModel
package import KubernetesAPI
import MetalLBAPI
package import NetworkAddresses

/// The output of `metallb plan --drain NODE`: where each address would move, and how many connections the node holds.
package struct DrainPlan: Sendable {
  /// The addresses of a Service that move together.
  package struct Row: Sendable, Hashable {
    package var service: NamespacedName
    package var addresses: [IPAddress]
    package var announcementProtocol: AnnouncementProtocol
    /// The nodes that announce the addresses after the drain: the next owner on layer 2, or all remaining nodes with
    /// BGP. If empty, no other node can take over, and the drained node keeps announcing until it shuts down.
    package var nextNodes: [String]
    /// Whether the addresses move as soon as the node is cordoned, instead of when its Pods terminate.
    package var movesOnCordon: Bool
    /// Whether the node stops announcing as soon as its Pods of the Service are evicted, as with the policy `Local`.
    package var movesOnEviction: Bool
    /// Whether no other node can take over only because none has a Pod of the Service.
    package var followsPod = false
    var outcome = AnnouncementForecast.Outcome.safe

    /// Whether the next nodes are known to be unable to serve the addresses.
    package var fails: Bool { outcome.isBroken }

    /// The reason why the next nodes would fail or could not be verified, or nil if there is none.
    package var doubt: String? {
      switch outcome {
      case .broken(let reason), .unverified(let reason): reason
      case .unused, .safe, .ended: nil
      }
    }
  }

  /// Whether a node can be shut down without breaking connections.
  package enum Progress: Sendable, Hashable {
    /// The node announces no address and holds no connection.
    case drained
    /// The node still announces addresses or holds connections.
    case draining
    /// The node announces an address that no other node can take over.
    case blocked
    /// The addresses or the number of connections are unknown.
    case unknown
  }

  package var node: String
  package var heldConnections = HeldConnections.notCounted
  /// The addresses that the node announces, sorted by Service name.
  package private(set) var rows: [Row] = []
  /// The Services that the node may or may not announce.
  package private(set) var undeterminedServices: Set<NamespacedName> = []
  /// The Services with the policy `Cluster` whose Pods are all on the node, sorted by name. Any node may announce them.
  package private(set) var servicesWithoutOtherPods: [NamespacedName] = []
  /// The number of times that the routes of all nodes were compared.
  private(set) var routeComparisonCount = 0

  /// Whether all addresses of the node are known, and the effect on each of them could be predicted.
  package var isVerified: Bool {
    undeterminedServices.isEmpty && rows.allSatisfy { $0.doubt == nil || $0.fails }
  }

  /// - Parameters:
  ///   - services: All LoadBalancer Services.
  ///   - endpoints: The endpoints, keyed by Service. Omits Services whose endpoints are not known.
  package init(
    _ node: String, services: [Service], endpoints: [NamespacedName: UsableEndpoints],
    in cluster: ClusterSnapshot, readiness: NodeReadiness = NodeReadiness()
  ) {
    self.node = node
    let current = cluster.view
    let movesOnCordon = current.drainOn(of: node).contains(.cordoned)
    var view = current
    view.members.remove(node)
    let before = cluster.recordedOwners(of: services, endpoints: endpoints, in: current)
    let after = cluster.recordedOwners(of: services, endpoints: endpoints, in: view)
    let forecast = AnnouncementForecast(
      from: .init(cluster: cluster, view: current), to: .init(cluster: cluster, view: view),
      endpoints: endpoints, readiness: readiness)
    let model = forecast.model
    let peers = forecast.sessions.before.selection
    // A node keeps its addresses while its speaker restarts, although no current status object shows that.
    let isRestarting = model.health[node] != .up && cluster.restartingSpeakerNodes.contains(node)
    let suspectedNodes = cluster.suspectedNodes
    let fullView = cluster.viewWithAllSpeakers
    for service in services.sorted(by: { $0.namespacedName < $1.namespacedName }) {
      let name = service.namespacedName
      let snapshot = cluster.snapshot(of: service, endpoints: endpoints[name])
      guard let eligible = try? snapshot.eligibility.get() else { continue }
      if !eligible.info.hasLocalTrafficPolicy, endpoints[name]?.areAll(on: node) == true {
        servicesWithoutOtherPods.append(name)
      }
      let layer2 = eligible.pool.l2Advertisements(selecting: service)
      func candidates(with endpoints: UsableEndpoints?, in view: ClusterView) -> Set<String> {
        cluster.candidates(for: service, endpoints: endpoints, in: view, peers: peers)
      }
      if isRestarting, candidates(with: endpoints[name], in: fullView).contains(node) {
        undeterminedServices.insert(name)
      }
      func announcers(_ announcementProtocol: AnnouncementProtocol) -> [String] {
        let announcers = model[service, endpoints[name]].announcers(announcementProtocol)
        let mayAnnounce =
          model.health[node] == .unconfirmed || !cluster.hasStatusObjects(for: announcementProtocol)
        if announcers == .unknown, mayAnnounce { undeterminedServices.insert(name) }
        return announcers.names
      }
      func addRow(_ addresses: [IPAddress], _ way: AnnouncementProtocol, nextNodes: [String]) {
        var row = Row(
          service: name, addresses: addresses, announcementProtocol: way, nextNodes: nextNodes,
          movesOnCordon: movesOnCordon,
          movesOnEviction: service.spec?.externalTrafficPolicy == .local)
        if !nextNodes.isEmpty {
          row.outcome =
            switch way {
            case .layer2: forecast.layer2Outcome(of: service, successors: nextNodes)
            case .bgp: forecast.bgpOutcome(of: service).outcome
            }
        } else if candidates(with: endpoints[name], in: view).isEmpty {
          row.followsPod = !candidates(with: nil, in: view).isEmpty
        }
        rows.append(row)
      }
      func addLayer2Row(_ addresses: [IPAddress], successor: String?) {
        // The election prefers any node to none, even one that cannot reach the clients.
        let successor =
          cluster.layer2Policy.canReplace(node, for: snapshot, cluster: view) ? successor : nil
        addRow(addresses, .layer2, nextNodes: successor.map { [$0] } ?? [])
      }
      let owners = layer2.isEmpty ? [] : announcers(.layer2)
      let isOwner = owners.contains(node)
      // The election rules do not predict a recorded owner.
      if before.recordsOwners(for: name), !cluster.canRead(ServiceL2Status.resource) {
        undeterminedServices.insert(name)
      }
      if isOwner, before.recordsOwners(for: name) {
        let present = before.placement(of: name, in: current, policy: cluster.layer2Policy)
        let next = after.placement(of: name, in: view, policy: cluster.layer2Policy)
        for placement in present where placement.node == node {
          let successor = next.first { $0.addresses == placement.addresses }?.node
          addLayer2Row(placement.addresses, successor: successor)
        }
      } else if isOwner {
        let next = try? cluster.eligibility(of: service, endpoints: endpoints[name], in: view)
        addLayer2Row(eligible.addresses, successor: next?.order.first)
      }
      let bgp = eligible.pool.bgpAdvertisements(selecting: service)
      guard !bgp.isEmpty else { continue }
      var next = Set(announcers(.bgp))
      guard next.remove(node) != nil else { continue }
      next.subtract(suspectedNodes)
      // If `maxNextHops` limits the number of advertising nodes, a standby node takes over. So does a node with a
      // lower rank for a shared address.
      if next.isEmpty,
        eligible.sharingRanks != nil || bgp.contains(where: { $0.maxNextHops != nil })
      {
        let standby = BGPEligibility(of: service, endpoints[name], in: cluster, view, peers: peers)
        next = Set(standby.peersByNode.keys).subtracting(suspectedNodes)
      }
      addRow(eligible.addresses, .bgp, nextNodes: next.sorted())
    }
    routeComparisonCount = forecast.routeChanges.count
  }

  /// Whether the drain leaves an address without a working node, temporarily or permanently.
  package var isDisruptive: Bool { rows.contains { $0.nextNodes.isEmpty || $0.fails } }

  package var progress: Progress {
    if isDisruptive { return .blocked }
    guard let count = heldConnections.count, undeterminedServices.isEmpty else { return .unknown }
    return rows.isEmpty && count == 0 ? .drained : .draining
  }
}
