import ClusterConfiguration
import NetworkAddresses

/// The reason why a node may not announce a Service. ``Layer2Policy`` checks the cases in the order listed. Some
/// reasons also apply to BGP.
///
/// To add a reason, add a case and its ``descriptor``. If the reason is a Node condition or label, give the
/// descriptor a ``ReasonDescriptor/NodeMarker`` with its own capability bit. Both protocols and the `explain` and
/// `status` commands then honor the marker. A reason that depends on the Service or on other nodes also needs a
/// check in the policies.
package enum NodeRejection: Sendable, Hashable, CaseIterable {
  /// The node has no live speaker.
  case noSpeaker
  /// No advertisement of the Service selects the node.
  case notSelected
  case networkUnavailable
  /// A well-known label excludes the node from external load balancing.
  case excluded
  /// The Service has `externalTrafficPolicy: Local`, and the node has no ready endpoint.
  case noLocalEndpoint
  /// kube-proxy does not forward traffic on the node, but it does on other nodes.
  case kubeProxyFailed
  /// The node has none of the advertisements' interfaces, but other nodes do.
  case noInterface
  /// The node can answer for only some of the addresses, but other nodes can answer for all of them.
  case someFamiliesOnly
  /// The node is being drained, and other nodes can announce the Service.
  case draining
  /// One of the addresses belongs to another node. Announcing that address would make the other node unreachable.
  case addressOfOtherNode

  package var descriptor: ReasonDescriptor {
    switch self {
    case .noSpeaker:
      ReasonDescriptor("noSpeaker", "no speaker is running on the node", .repairSpeaker)
    case .notSelected:
      ReasonDescriptor(
        "notSelected", "no advertisement for the pool selects the node", .editAdvertisement)
    case .networkUnavailable:
      ReasonDescriptor(
        "networkUnavailable", bgp: "nodeNetworkUnavailable", "the node's network is unavailable",
        .repairNode, severity: .warning, nodeMarker: .init(name: "NetworkUnavailable"))
    case .excluded:
      ReasonDescriptor(
        "excluded", bgp: "nodeLabeledExcludeBalancers",
        "the node has the label \(NodeInfo.exclusionLabel)",
        .removeExclusionLabel, nodeMarker: .init(isLabel: true, name: NodeInfo.exclusionLabel))
    case .noLocalEndpoint:
      ReasonDescriptor(
        "noLocalEndpoint", bgp: "noLocalEndpoints",
        "the node has no ready endpoint and externalTrafficPolicy is Local", .useAllNodes)
    case .noInterface:
      ReasonDescriptor("noInterface", "the node has no interface to announce on", .repairNode)
    case .kubeProxyFailed:
      ReasonDescriptor(
        "kubeProxyFailed", "kube-proxy does not forward traffic on the node", .repairNode)
    case .someFamiliesOnly:
      ReasonDescriptor(
        "someFamiliesOnly", "the node cannot announce all of the Service's IP families", .repairNode
      )
    case .draining:
      ReasonDescriptor("draining", bgp: "nodeDraining", "the node is being drained", .repairNode)
    case .addressOfOtherNode:
      ReasonDescriptor("addressOfOtherNode", "the address belongs to another node", .editPool)
    }
  }

  /// The reasons that are triggered by a Node condition or label.
  static let nodeMarkers = allCases.compactMap { rejection in
    rejection.descriptor.nodeMarker.map { (rejection, $0) }
  }
  package static let nodeMarkerCapabilities = SpeakerMetadata.Capabilities(
    nodeMarkers.map(\.1.requiredCapabilities))
}

extension ClusterView {
  /// Returns the rejections that follow from a Node's conditions and labels. They apply to every protocol.
  package func rejections(of node: NodeInfo, ignoresExclusionLabel: Bool) -> [NodeRejection] {
    NodeRejection.nodeMarkers.compactMap { rejection, marker in
      guard
        marker.isLabel ? node.labels[marker.name] != nil : node.conditions.contains(marker.name),
        rejection != .excluded || !ignoresExclusionLabel,
        extensions.isSuperset(of: marker.requiredCapabilities)
      else { return nil }
      return rejection
    }
  }
}

/// The nodes that may announce a Service on layer 2, and the rejection reasons for the remaining nodes.
package struct Layer2Eligibility: Sendable, Hashable {
  /// The candidates. The first one announces, and the others follow in election order.
  package var order: [String] = []
  /// The rejection reason for each ineligible node, keyed by node name.
  package var rejections: [String: NodeRejection] = [:]
}

extension Layer2Policy {
  /// Returns the eligibility of every node, using the same rules as
  /// ``decide(_:cluster:observedOwners:owners:cachedElection:)``.
  ///
  /// - Throws: The reason why the Service itself is ineligible. A Service without ready endpoints is not an error.
  package func eligibility(
    of snapshot: ServiceSnapshot, cluster: ClusterView
  ) throws(Ineligibility) -> Layer2Eligibility {
    let service = try snapshot.eligibility.get()
    var rejections: [String: NodeRejection]? = [:]
    for name in cluster.nodes.keys where !cluster.members.contains(name) {
      rejections?[name] = .noSpeaker
    }
    var candidates = candidates(
      AddressOwners.PlacementConstraints(service, snapshot.endpoints), cluster: cluster,
      observedOwners: [],
      rejections: &rejections)
    let holders = cluster.nodeSetsHoldingAddresses(of: service)
    for other in candidates where !holders.allContain(other.node) {
      rejections?[other.node] = .addressOfOtherNode
    }
    candidates.removeAll { !holders.allContain($0.node) }
    return Layer2Eligibility(
      order: Layer2Election.order(of: service.primaryAddress, among: candidates),
      rejections: rejections ?? [:])
  }
}
