import ClusterConfiguration
import NetworkAddresses

/// The reason why a node may not announce a Service, in the order in which ``Layer2Rules`` checks them. Some reasons
/// also apply to BGP.
///
/// To add a reason, add a case and its ``row``. If the reason is a Node condition or label, give the row a
/// ``ReasonRow/Sign`` with its own capability bit (``ReasonRow/Sign/needs``). Both protocols and the `explain` and
/// `status` commands then honor it. A reason that depends on the Service or on other nodes also needs a check in the
/// rules.
package enum NodeRefusal: Sendable, Hashable, CaseIterable {
  /// The node has no live speaker.
  case noSpeaker
  /// No advertisement of the Service selects the node.
  case notSelected
  case networkUnavailable
  /// A label excludes the node from external load balancing.
  case excluded
  /// `externalTrafficPolicy: Local`, and the node has no ready endpoint.
  case noLocalEndpoint
  /// kube-proxy does not forward traffic on the node, but it does on other nodes.
  case notServing
  /// The node has none of the advertisements' interfaces, but other nodes do.
  case noInterface
  /// The node can answer for only some of the addresses, but other nodes can answer for all of them.
  case someFamiliesOnly
  /// The node is being drained, and other nodes can announce the Service.
  case draining
  /// One of the addresses belongs to another node. An announcement would cut that node off.
  case addressOfOtherNode

  package var row: ReasonRow {
    switch self {
    case .noSpeaker: ReasonRow("noSpeaker", "no speaker is running on the node", .repairSpeaker)
    case .notSelected:
      ReasonRow("notSelected", "no advertisement for the pool selects the node", .editAdvertisement)
    case .networkUnavailable:
      ReasonRow(
        "networkUnavailable", bgp: "nodeNetworkUnavailable", "the node's network is unavailable",
        .repairNode, weight: .fault, sign: .init(name: "NetworkUnavailable"))
    case .excluded:
      ReasonRow(
        "excluded", bgp: "nodeLabeledExcludeBalancers",
        "the node has the label \(NodeFacts.exclusionLabel)",
        .removeExclusionLabel, sign: .init(isLabel: true, name: NodeFacts.exclusionLabel))
    case .noLocalEndpoint:
      ReasonRow(
        "noLocalEndpoint", bgp: "noLocalEndpoints",
        "the node has no ready endpoint and externalTrafficPolicy is Local", .useAllNodes)
    case .noInterface:
      ReasonRow("noInterface", "the node has no interface to announce on", .repairNode)
    case .notServing:
      ReasonRow("kubeProxyFailed", "kube-proxy does not forward traffic on the node", .repairNode)
    case .someFamiliesOnly:
      ReasonRow(
        "someFamiliesOnly", "the node cannot announce all of the Service's IP families", .repairNode
      )
    case .draining:
      ReasonRow("draining", bgp: "nodeDraining", "the node is being drained", .repairNode)
    case .addressOfOtherNode:
      ReasonRow("addressOfOtherNode", "the address belongs to another node", .editPool)
    }
  }

  /// The reasons that are triggered by a Node condition or label.
  static let signs = allCases.compactMap { refusal in refusal.row.sign.map { (refusal, $0) } }
  package static let capabilities = signs.reduce(into: SpeakerMetadata.Capabilities()) {
    $0.formUnion($1.1.needs)
  }
}

extension ClusterView {
  /// Returns the reasons, taken from a Node's conditions and labels, why it must not announce over any protocol.
  package func refusals(of node: NodeFacts, ignoresExclusionLabel: Bool) -> [NodeRefusal] {
    NodeRefusal.signs.compactMap { refusal, sign in
      guard sign.isLabel ? node.labels[sign.name] != nil : node.conditions.contains(sign.name),
        refusal != .excluded || !ignoresExclusionLabel, extensions.isSuperset(of: sign.needs)
      else { return nil }
      return refusal
    }
  }
}

/// Which nodes may announce a Service on layer 2, and why the others may not.
package struct Layer2Standing: Sendable, Hashable {
  /// The candidates. The first one announces, the others follow in the order of the election.
  package var order: [String] = []
  /// The reason why each other node is ineligible, keyed by node name.
  package var refusals: [String: NodeRefusal] = [:]
}

extension Layer2Rules {
  /// Returns the eligibility of every node, using the same rules as ``decide(_:cluster:witnessed:)``.
  ///
  /// - Throws: The reason why the Service itself is ineligible. A Service without ready endpoints is not an error.
  package func standing(
    of situation: ServiceSituation, cluster: ClusterView
  ) throws(Ineligibility) -> Layer2Standing {
    let service = try situation.eligibility.get()
    var refusals: [String: NodeRefusal]? = [:]
    for name in cluster.nodes.keys where !cluster.members.contains(name) {
      refusals?[name] = .noSpeaker
    }
    var candidates = candidates(
      AddressOwners.Demand(service, situation.endpoints), cluster: cluster, witnessed: [],
      refusals: &refusals)
    let holders = cluster.holders(of: service)
    if !holders.isEmpty {
      for other in candidates where !holders.permit(other.node) {
        refusals?[other.node] = .addressOfOtherNode
      }
      candidates.removeAll { !holders.permit($0.node) }
    }
    return Layer2Standing(
      order: Layer2Election.order(of: service.first, among: candidates), refusals: refusals ?? [:])
  }
}
