/// The reason why a node does not announce a Service. Some reasons also apply to BGP.
///
/// The cases up to ``noLocalEndpoint`` make a node ineligible. The others apply only if they do not apply to some other
/// eligible node.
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
  /// The node's speaker has started without some of the Service's configuration, which other speakers have.
  case incompleteConfiguration
  /// The node has none of the advertisements' interfaces, but other nodes do.
  case noInterface
  /// The node is not attached to the subnet of the Service's address, but other nodes are.
  case otherNetwork
  /// The node has just returned or has no reachable speaker, and has not passed its probes.
  case notServing
  /// The node's speaker has just started, and other speakers are probing the node.
  case starting
  /// The node can answer for only some of the addresses, but other nodes can answer for all of them.
  case someFamiliesOnly
  /// The node is being drained, and other nodes can announce the Service.
  case draining
  /// One of the addresses belongs to another node. That node can announce the Service.
  case addressOfOtherNode
  /// The address is shared with other `Local` Services, and another node ranks higher. See ``SharingRanks``.
  case sharedAddressElsewhere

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
        .repairNode, severity: .warning)
    case .excluded:
      ReasonDescriptor(
        "excluded", bgp: "nodeLabeledExcludeBalancers",
        "the node has the label \(NodeState.exclusionLabel)",
        .removeExclusionLabel)
    case .noLocalEndpoint:
      ReasonDescriptor(
        "noLocalEndpoint", bgp: "noLocalEndpoints",
        "the node has no ready endpoint and externalTrafficPolicy is Local", .useAllNodes)
    case .incompleteConfiguration:
      ReasonDescriptor(
        "incompleteConfiguration",
        "the node's speaker started while configuration for the address was invalid or unreadable",
        .repairSpeaker)
    case .noInterface:
      ReasonDescriptor("noInterface", "the node has no interface to announce on", .repairNode)
    case .otherNetwork:
      ReasonDescriptor(
        "otherNetwork", "the node has no interface in the subnet of the address", .repairNode)
    case .notServing:
      ReasonDescriptor(
        "notServing", "probes have not shown that Services respond through the node", .repairNode)
    case .starting: ReasonDescriptor("starting", "the node's speaker has just started")
    case .someFamiliesOnly:
      ReasonDescriptor(
        "someFamiliesOnly", "the node cannot announce all of the Service's IP families", .repairNode
      )
    case .draining:
      ReasonDescriptor("draining", bgp: "nodeDraining", "the node is being drained", .repairNode)
    case .addressOfOtherNode:
      ReasonDescriptor("addressOfOtherNode", "the address belongs to another node", .editPool)
    case .sharedAddressElsewhere:
      ReasonDescriptor(
        "sharedAddressElsewhere",
        "another node has ready Pods for more or older Services that share the address")
    }
  }

  /// The fix for a Service that is unannounced because of ``sharedAddressElsewhere``.
  package static let podAffinityAdvice =
    "use Pod affinity to run the Pods of all Services that share the address on the same nodes"

  /// The name of the Node condition or label that causes the rejection, if any.
  package var nodeMarker: String? {
    [
      Self.networkUnavailable: NodeState.networkUnavailableCondition,
      .excluded: NodeState.exclusionLabel,
    ][self]
  }
}

extension NodeState {
  /// Returns the rejections that follow from the Node's conditions and labels. They apply to every protocol.
  package func rejections(exemptNodes: ExemptNodes) -> [NodeRejection] {
    (hasLostNetwork ? [.networkUnavailable] : [])
      + (exemptNodes.excludesNode(labels: labels) ? [.excluded] : [])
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
  /// ``decide(_:cluster:owners:cachedElection:)``.
  ///
  /// - Throws: The reason why the Service itself is ineligible. A Service without ready endpoints is not an error.
  package func eligibility(
    of snapshot: ServiceSnapshot, cluster: ClusterView
  ) throws(Ineligibility) -> Layer2Eligibility {
    let service = try snapshot.eligibility.get()
    var rejections: [String: NodeRejection]? = [:]
    let candidates = candidates(
      PlacementConstraints(service, snapshot.endpoints, cluster), cluster: cluster,
      rejections: &rejections)
    return Layer2Eligibility(
      order: Layer2Election.order(of: service.primaryAddress, among: candidates),
      rejections: rejections ?? [:])
  }

  /// Returns whether the remaining candidates have the interfaces and the subnet that are needed to replace a node.
  ///
  /// - Parameter cluster: A view in which the node is not a member.
  package func canReplace(_ node: String, for snapshot: ServiceSnapshot, cluster: ClusterView)
    -> Bool
  {
    guard let service = try? snapshot.eligibility.get() else { return false }
    return allCandidatesCanReplace(
      [node], PlacementConstraints(service, snapshot.endpoints, cluster), cluster: cluster)
  }
}
