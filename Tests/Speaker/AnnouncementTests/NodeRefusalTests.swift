import Announcement
import KubernetesAPI
import Testing

@Suite struct NodeRefusalTests {
  @Test(arguments: NodeRefusal.allCases.filter { $0.row.sign != nil })
  func `A node with a disqualifying label or condition announces nothing over either protocol`(
    refusal: NodeRefusal
  ) throws {
    let sign = try #require(refusal.row.sign)
    let name = sign.name
    var node = Node(metadata: ObjectMeta(name: "node1", labels: [name: ""]), status: .init())
    node.status?.conditions = [NodeCondition(type: name, status: "True")]
    let facts = NodeFacts(node)
    let layer2 = Situation("") {
      $0.cluster.extensions = NodeRefusal.capabilities
      $0.cluster.nodes["node1"] = facts
    }
    #expect(layer2.standing?.refusals["node1"] == refusal)
    let bgp = BGPSituation("", .withhold(.node(refusal))) {
      $0.cluster.extensions = NodeRefusal.capabilities
      $0.cluster.nodes["node1"] = facts
    }
    #expect(bgp.verdict == bgp.expected)
    let isKnownToUpstream = [.networkUnavailable, .excluded].contains(refusal)
    #expect(sign.needs.isEmpty == isKnownToUpstream)
  }

  /// Tools read these codes from logs and JSON.
  @Test(
    arguments: [
      (.networkUnavailable, "networkUnavailable", "nodeNetworkUnavailable"),
      (.excluded, "excluded", "nodeLabeledExcludeBalancers"),
      (.noLocalEndpoint, "noLocalEndpoint", "noLocalEndpoints"),
      (.draining, "draining", "nodeDraining"),
      (.addressOfOtherNode, "addressOfOtherNode", "addressOfOtherNode"),
    ] as [(NodeRefusal, String, String)])
  func `The reason codes of each protocol are stable`(
    refusal: NodeRefusal, layer2: String, bgp: String
  ) {
    #expect(refusal.row.word == layer2)
    #expect("\(BGPWithholdReason.node(refusal))" == bgp)
  }
}
