import ClusterConfiguration
import NetworkAddresses

/// Why a node may not announce a Service, in the order in which ``Layer2Rules`` checks the reasons. Some count for BGP, too.
///
/// For a new reason, add a case with its ``row``. If a condition or label of the Node is the reason, give the row a ``ReasonRow/Sign``
/// with a capability bit of its own (``ReasonRow/Sign/needs``). Both protocols, `explain` and `status` then follow it. A reason that
/// depends on the Service or on other nodes also needs a check in the rules.
package enum NodeRefusal: Sendable, Hashable, CaseIterable {
  /// It has no speaker, or none that is alive.
  case noSpeaker
  /// No advertisement of the Service selects the node.
  case notSelected
  case networkUnavailable
  /// A label keeps it out of external load balancing.
  case excluded
  /// `externalTrafficPolicy: Local`, and the node has no ready endpoint.
  case noLocalEndpoint
  /// It has none of the interfaces of the advertisements, and other nodes have one.
  case noInterface
  /// It can answer for some of the addresses only, and other nodes for all.
  case someFamiliesOnly
  /// It is being drained, and other nodes can announce the Service.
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
    case .someFamiliesOnly:
      ReasonRow(
        "someFamiliesOnly", "the node cannot announce all of the Service's IP families", .repairNode
      )
    case .draining:
      ReasonRow("draining", bgp: "nodeDraining", "the node is being drained", .endDrain)
    case .addressOfOtherNode:
      ReasonRow("addressOfOtherNode", "the address belongs to another node", .editPool)
    }
  }

  /// The reasons with a sign.
  static let signs = allCases.compactMap { refusal in refusal.row.sign.map { (refusal, $0) } }
  package static let capabilities = signs.reduce(into: SpeakerMetadata.Capabilities()) {
    $0.formUnion($1.1.needs)
  }
}

extension ClusterView {
  /// The reasons of a Node itself to announce nothing, by any protocol.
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
  /// By node.
  package var refusals: [String: NodeRefusal] = [:]
}

extension Layer2Rules {
  /// The standing of every node of the cluster, by the rules of ``decide(_:cluster:witnessed:)``.
  ///
  /// - Throws: the reason why no node may announce. A Service without ready endpoints still gets an answer.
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
    let holders = cluster.owners(of: service.addresses)
    if !holders.isEmpty {
      for other in candidates where holders != [other.node] {
        refusals?[other.node] = .addressOfOtherNode
      }
      candidates.removeAll { holders != [$0.node] }
    }
    return Layer2Standing(
      order: Layer2Election.order(of: service.first, among: candidates), refusals: refusals ?? [:])
  }
}
