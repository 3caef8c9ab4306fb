import ClusterConfiguration
import Testing

@testable import Announcement

/// Tests Services whose address is also the address of a node, such as a floating IP in the Node's status.
struct NodeAddressFailoverTests {
  static let nodes = ["node1", "node2", "node3"]

  /// Returns the nodes that announce the address with each protocol.
  private func announcers(holder: String, members: [String]) -> (layer2: [String], bgp: [String]) {
    func prepare(_ cluster: inout ClusterView) {
      cluster.members = Set(members)
      cluster.extensions = .supported
      cluster.nodeAddresses = .of(holder, "192.168.1.240")
    }
    let layer2 = members.filter { node in
      var scenario = Layer2Scenario(node) { $0.policy.node = node }
      prepare(&scenario.cluster)
      return if case .announce = scenario.decision { true } else { false }
    }
    let bgp = members.filter { node in
      var scenario = BGPScenario(node, .announce([])) { $0.policy.node = node }
      prepare(&scenario.cluster)
      return if case .announce = scenario.decision { true } else { false }
    }
    return (layer2, bgp)
  }

  @Test(arguments: nodes)
  func `A node's own address fails over when that node dies`(holder: String) {
    let before = announcers(holder: holder, members: Self.nodes)
    #expect(before.layer2 == [holder] && before.bgp == [holder])

    let survivors = Self.nodes.filter { $0 != holder }
    let after = announcers(holder: holder, members: survivors)
    #expect(after.layer2.count == 1 && after.bgp == survivors)
  }
}
