import ClusterConfiguration
package import MetalLBAPI
import NetworkAddresses

extension NodeState {
  /// The addresses that receive forwarded packets, or nil unless connection handover is active on the node.
  var handoverLinks: [LinkAddress]? {
    isMember && metadata?.handover?.addresses != nil ? metadata?.handover?.allLinks : nil
  }
}

extension ClusterView {
  /// Returns the reason why moving the Service to another node could break TCP connections, or nil if a move is
  /// safe. The result is the same on all speakers, and for all Services that share an address.
  package func handoverLimitation(of service: EligibleService) -> HandoverLimitation? {
    let candidates = members.filter { name in
      nodes[name].map { service.protocols(onNodeWith: $0.labels) != [] } ?? false
    }
    let links = candidates.compactMap { nodes[$0]?.handoverLinks }
    guard links.count == candidates.count else { return .inactiveOnOtherNodes }
    for address in service.electionAddresses {
      let subnets = Set(links.map { $0.link(for: address)?.subnet })
      guard subnets.count <= 1, !subnets.contains(nil) else { return .differentSubnets }
    }
    let isVerified = candidates.compactMap { nodes[$0]?.metadata?.handover }.allSatisfy { status in
      status.unverifiedLinks.isDisjoint(
        with: service.electionAddresses.compactMap { status.allLinks.link(for: $0) })
    }
    return isVerified ? nil : .unverifiedPath
  }
}

extension ServiceSnapshot {
  /// Removes the nodes that have only terminating endpoints of a Service with `externalTrafficPolicy: Local`, so that
  /// its traffic moves before the Pods exit. Their open connections are handed over. With BGP, these nodes keep a less
  /// preferred route.
  ///
  /// Does nothing unless handover covers the Service's addresses and, for layer 2 and for BGP, a node with a ready
  /// endpoint can take over. UDP and SCTP flows move too, because they are about to lose their Pod anyway.
  package mutating func drainTerminatingEndpoints(
    cluster: ClusterView, exemptNodes: ExemptNodes = .noNodes
  ) {
    let terminating = endpoints.terminatingNodes
    guard cluster.extensions.contains(.connectionHandover), !terminating.isEmpty,
      let service = try? eligibility.get(), service.info.hasLocalTrafficPolicy,
      // The Services that share an address must move together.
      service.sharingRanks == nil, cluster.holder(of: service) == nil,
      cluster.handoverLimitation(of: service) == nil,
      service.fitsInHandoverChain(nodeCount: endpoints.nodes.count)
    else { return }
    let ready = endpoints.nodes.subtracting(terminating)
    let successors = ready.compactMap { cluster.nodes[$0] }.filter {
      $0.speaker == .running && $0.unservedTraffic.isEmpty
        && $0.rejections(exemptNodes: exemptNodes).isEmpty
    }
    let offered = Set(successors.flatMap { service.protocols(onNodeWith: $0.labels) })
    let needed = terminating.flatMap {
      service.protocols(onNodeWith: cluster.nodes[$0]?.labels ?? [:])
    }
    var remaining = endpoints
    remaining.nodes = ready
    guard !offered.isEmpty, offered.isSuperset(of: needed),
      // The candidates do not depend on the policy's node.
      Layer2Policy(node: "").allCandidatesCanReplace(
        terminating, PlacementConstraints(service, remaining, cluster), cluster: cluster)
    else { return }
    endpointsBeforeDrain = endpoints
    endpoints = remaining
  }
}

extension EligibleService {
  fileprivate enum AnnouncementProtocol { case layer2, bgp }

  /// Returns whether a chain has room for all nodes that may advertise the Service with BGP, plus one draining node.
  ///
  /// - Parameter nodeCount: The number of nodes that could advertise the Service without `maxNextHops`.
  fileprivate func fitsInHandoverChain(nodeCount: Int) -> Bool {
    let nextHops = bgpAdvertisements.reduce(0) { $0 + ($1.maxNextHops ?? nodeCount) }
    return min(nextHops, nodeCount) < HandoverStatus.chainLimit
  }

  /// Returns the protocols for which an advertisement selects both the Service and a node.
  fileprivate func protocols(onNodeWith labels: [String: String]) -> [AnnouncementProtocol] {
    let isLayer2 = pool.l2Advertisements.contains {
      $0.selectsService(labels: info.labels) && $0.selectsNode(labels: labels)
    }
    let isBGP = pool.bgpAdvertisements.contains {
      $0.selectsService(labels: info.labels) && $0.selectsNode(labels: labels)
    }
    return (isLayer2 ? [.layer2] : []) + (isBGP ? [.bgp] : [])
  }
}
