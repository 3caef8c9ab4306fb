import BGP
import ClusterConfiguration
package import KubernetesAPI
import Layer2
import NetworkAddresses

/// Finds the Services whose addresses do not reach the network, for events and metrics.
extension SpeakerStateMachine {
  /// Returns why no node announces an address of a Service. Returns nil if every address is announced over some
  /// protocol, or if this installation does not handle the Service.
  package func unannouncedReason(of key: NamespacedName) -> UnannouncedReason? {
    let snapshot = snapshot(of: key)
    var obstacle: String?
    if let service = try? snapshot.eligibility.get() {
      obstacle = service.addresses.compactMap { self.obstacle(to: $0, of: service, snapshot) }.first
      guard obstacle != nil else { return nil }
    }
    var cache = ElectionCache()
    let lackOfEligibleNodes = UnannouncedReason(
      snapshot, cluster: cluster, exemptNodes: settings.policy.exemptNodes,
      cache: &cache)
    return lackOfEligibleNodes ?? obstacle.map { UnannouncedReason(ofOneAddress: $0) }
  }

  /// Each node's interfaces that have lost their link, but still count in elections.
  package var interruptedInterfaces: [String: [SpeakerMetadata.Interface]] {
    cluster.nodes.compactMapValues {
      $0.metadata?.interfaces.filter { !$0.interruptedFamilies.isEmpty }
    }
    .filter { !$0.value.isEmpty }
  }

  private func obstacle(
    to address: IPAddress, of service: EligibleService, _ snapshot: ServiceSnapshot
  )
    -> String?
  {
    var obstacles: [String] = []
    if !service.l2Advertisements.isEmpty {
      guard let obstacle = layer2Obstacle(to: address, of: service) else { return nil }
      obstacles.append(obstacle)
    }
    if !service.bgpAdvertisements.isEmpty {
      guard let obstacle = bgpObstacle(to: address, of: service, snapshot) else { return nil }
      obstacles.append(obstacle)
    }
    return obstacles.joined(separator: "; ")
  }

  private func layer2Obstacle(to address: IPAddress, of service: EligibleService) -> String? {
    func lackOfInterface(on node: String) -> String {
      "node \"\(node)\" was elected to announce \(address), but has no working interface for it: check the node's links and spec.interfaces of the L2Advertisement"
    }
    let localNode = settings.policy.node
    let owner: String
    switch layer2[service.info.key] {
    case nil, .yielded: return nil
    case .interfacesMissing: return lackOfInterface(on: localNode)
    case .announced(let announcement):
      if announcement.missingInterfaces?.addresses.contains(address) == true {
        return lackOfInterface(on: localNode)
      }
      if layer2.duplicateDetector.isWithheld(address) { return "another host is using \(address)" }
      owner = announcement.otherOwners[address] ?? localNode
    case .withheld(let reason):
      guard let other = reason.owner else {
        return reason.isTemporary ? nil : reason.descriptor.message
      }
      owner = other
    }
    return mayHaveInterface(owner, for: address, of: service) ? nil : lackOfInterface(on: owner)
  }

  /// Returns false if a node's gossip metadata shows that it has no working interface on the network of an address.
  private func mayHaveInterface(_ node: String, for address: IPAddress, of service: EligibleService)
    -> Bool
  {
    let advertisements = service.l2Advertisements
    guard let metadata = cluster.nodes[node]?.metadata, advertisements.respondsToAddressResolution
    else { return true }
    let selection = settings.policy.interfaces(of: advertisements, node: node, cluster)
    let selected = metadata.interfaces.filter { selection.contains($0.name) }
    let attached = selected.filter { $0.links.contains { $0.subnet.contains(address) } }
    if attached.isEmpty, metadata.flags.contains(.unknownInterfaces) { return true }
    let facing = attached.isEmpty ? selected : attached
    return facing.contains {
      $0.families.subtracting($0.interruptedFamilies).contains(address.family)
    }
  }

  private func bgpObstacle(
    to address: IPAddress, of service: EligibleService, _ snapshot: ServiceSnapshot
  ) -> String? {
    func hasRouteForPeer(_ name: String, _ node: NodeState) -> Bool {
      let peers = service.peers.filter {
        $0.families.contains(address.family) && $0.selectsNode(labels: node.labels)
      }
      let policy = BGPAnnouncementPolicy(
        node: name, exemptNodes: settings.policy.exemptNodes)
      guard node.isMember, !peers.isEmpty,
        case .announce(let announcement) = policy.decide(snapshot, cluster: cluster)
      else { return false }
      return peers.flatMap { announcement.prefixes(for: $0.name) }.contains { $0.contains(address) }
    }
    // With FRR, the flag is also set while the speaker cannot read the state of the sessions.
    func areSessionsDown(_ node: NodeState) -> Bool {
      !settings.sessionsOutliveSpeaker && node.metadata?.flags.contains(.bgpSessionsDown) == true
    }
    if cluster.nodes.contains(where: { !areSessionsDown($1) && hasRouteForPeer($0, $1) }) {
      return nil
    }
    return cluster.nodes.contains { areSessionsDown($1) && hasRouteForPeer($0, $1) }
      ? "no node that advertises \(address) has an established BGP session"
      : "no node that advertises \(address) has a BGPPeer for it: check spec.peers of the BGPAdvertisement, and the nodeSelectors and the IP family of the BGPPeers"
  }
}
