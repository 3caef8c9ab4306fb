import Announcement
import KubernetesAPI
import Testing

@Suite struct NodeRejectionTests {
  @Test(arguments: NodeRejection.allCases.filter { $0.nodeMarker != nil })
  func `A node with a disqualifying label or condition announces nothing over either protocol`(
    rejection: NodeRejection
  ) throws {
    let name = try #require(rejection.nodeMarker)
    var node = Node(metadata: ObjectMeta(name: "node1", labels: [name: ""]), status: .init())
    node.status?.conditions = [NodeCondition(type: name, status: "True")]
    var info = NodeState(node)
    info.speaker = .running
    let layer2 = Layer2Scenario("") {
      $0.cluster.nodes["node1"] = info
    }
    #expect(layer2.eligibility?.rejections["node1"] == rejection)
    let bgp = BGPScenario("", .withhold(.node(rejection))) {
      $0.cluster.nodes["node1"] = info
    }
    #expect(bgp.outcome == bgp.expected)
  }

  /// The reason codes must not change, because tools read them from logs and JSON output.
  @Test(
    arguments: [
      (.networkUnavailable, "networkUnavailable", "nodeNetworkUnavailable"),
      (.excluded, "excluded", "nodeLabeledExcludeBalancers"),
      (.noLocalEndpoint, "noLocalEndpoint", "noLocalEndpoints"),
      (.draining, "draining", "nodeDraining"),
      (.addressOfOtherNode, "addressOfOtherNode", "addressOfOtherNode"),
    ] as [(NodeRejection, String, String)])
  func `The reason codes of each protocol are stable`(
    rejection: NodeRejection, layer2: String, bgp: String
  ) {
    #expect(rejection.descriptor.code == layer2)
    #expect("\(BGPWithholdReason.node(rejection))" == bgp)
  }
}
