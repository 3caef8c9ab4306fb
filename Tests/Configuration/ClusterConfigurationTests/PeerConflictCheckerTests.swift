import KubernetesAPI
import MetalLBAPI
import Testing

@testable import ClusterConfiguration

/// Tests the detection of peers that cannot coexist on one node.
struct PeerConflictCheckerTests {
  struct ConflictCase: Sendable, CustomTestStringConvertible {
    var testDescription: String
    /// The field that is reported as invalid with the FRR backend, or nil if the peers do not conflict.
    var invalidFieldWithFRR: String?
    var invalidFieldWithNative: String?
    /// The labels of a node that only the newer peer selects, and on which it therefore still applies.
    var unsharedNodeLabels: [String: String]?
    var nodes: [[String: String]]?
    var olderPeer: BGPPeer
    var newerPeer: BGPPeer

    init(
      _ description: String, invalidFieldWithFRR: String? = nil,
      invalidFieldWithNative: String? = nil,
      unsharedNodeLabels: [String: String]? = nil, nodes: [[String: String]]? = [[:]],
      _ olderPeer: (inout BGPPeer.Spec) -> Void, _ newerPeer: (inout BGPPeer.Spec) -> Void
    ) {
      testDescription = description
      (self.invalidFieldWithFRR, self.invalidFieldWithNative, self.unsharedNodeLabels, self.nodes) =
        (invalidFieldWithFRR, invalidFieldWithNative, unsharedNodeLabels, nodes)
      self.olderPeer = peer("a", created: 1, olderPeer)
      self.newerPeer = peer("b", created: 2, newerPeer)
    }

    init(
      _ description: String, both: String?, unsharedNodeLabels: [String: String]? = nil,
      nodes: [[String: String]]? = [[:]], _ olderPeer: (inout BGPPeer.Spec) -> Void,
      _ newerPeer: (inout BGPPeer.Spec) -> Void
    ) {
      self.init(
        description, invalidFieldWithFRR: both, invalidFieldWithNative: both,
        unsharedNodeLabels: unsharedNodeLabels, nodes: nodes, olderPeer, newerPeer)
    }

    /// Creates a case whose older peer has the default settings and selects all nodes.
    init(
      _ description: String, both: String?, nodes: [[String: String]]? = [[:]],
      _ newerPeer: (inout BGPPeer.Spec) -> Void
    ) {
      self.init(description, both: both, nodes: nodes, { _ in }, newerPeer)
    }
  }

  static let rack1Selectors = [LabelSelector(matchLabels: ["rack": "1"])]
  static let rack2Selectors = [LabelSelector(matchLabels: ["rack": "2"])]
  static let row2Selectors = [LabelSelector(matchLabels: ["row": "2"])]

  static let conflictCases: [ConflictCase] = [
    ConflictCase("a copy", both: "spec.peerAddress") { _ in },
    ConflictCase("one for each family", both: "spec.peerAddress") {
      $0.dualStackAddressFamily = true
    },
    ConflictCase("any AS", both: "spec.peerAddress") {
      $0.peerASN = nil
      $0.dynamicASN = "external"
    },
    ConflictCase("IPv4 written as IPv6", both: "spec.peerAddress") {
      $0.peerAddress = "::ffff:192.0.2.1"
    },
    ConflictCase("IPv6 written in two ways", both: "spec.peerAddress") {
      $0.peerAddress = "2001:db8::1"
    } _: {
      $0.peerAddress = "2001:DB8:0:0::0001"
    },
    ConflictCase("same interface", both: "spec.interface") {
      $0.peerAddress = nil
      $0.interface = "eth0"
    } _: {
      $0.peerAddress = nil
      $0.interface = "eth0"
    },
    ConflictCase(
      "another port", invalidFieldWithFRR: "spec.peerAddress", { _ in }, { $0.peerPort = 1179 }),
    ConflictCase("another VRF", both: nil) { $0.vrf = "red" },
    ConflictCase(
      "different source addresses", invalidFieldWithFRR: "spec.peerAddress",
      { $0.sourceAddress = "192.0.2.8" },
      { $0.sourceAddress = "192.0.2.9" }),
    ConflictCase("only one source address", both: "spec.peerAddress") {
      $0.sourceAddress = "192.0.2.8"
    },
    ConflictCase(
      "another router ID", invalidFieldWithFRR: "spec.routerID", { $0.routerID = "192.0.2.9" },
      { $0.peerAddress = "192.0.2.2" }),
    ConflictCase(
      "another local AS", invalidFieldWithFRR: "spec.myASN", { _ in },
      {
        $0.peerAddress = "192.0.2.2"
        $0.myASN = 9
      }),
    ConflictCase("another local AS in another VRF", both: nil) {
      $0.myASN = 9
      $0.vrf = "red"
    },
    // Nodes
    ConflictCase("disjoint node sets", both: nil, nodes: [["rack": "1"], ["rack": "2"]]) {
      $0.nodeSelectors = rack1Selectors
    } _: {
      $0.nodeSelectors = rack2Selectors
    },
    ConflictCase("no node", both: nil, nodes: [["rack": "1"]]) {
      $0.nodeSelectors = rack2Selectors
    },
    ConflictCase(
      "another local AS, one peer without nodes", invalidFieldWithFRR: nil, nodes: [["rack": "1"]],
      { _ in },
      {
        $0.peerAddress = "192.0.2.2"
        $0.myASN = 9
        $0.nodeSelectors = rack2Selectors
      }),
    ConflictCase("a shared node", both: "spec.peerAddress", nodes: [["rack": "1", "row": "2"]]) {
      $0.nodeSelectors = rack1Selectors
    } _: {
      $0.nodeSelectors = row2Selectors
    },
    ConflictCase(
      "a shared and an unshared node", both: "spec.peerAddress", unsharedNodeLabels: ["row": "2"],
      nodes: [["rack": "1", "row": "2"], ["row": "2"]]
    ) {
      $0.nodeSelectors = rack1Selectors
    } _: {
      $0.nodeSelectors = row2Selectors
    },
    ConflictCase(
      "all nodes and a subset", both: "spec.peerAddress", unsharedNodeLabels: ["rack": "2"],
      nodes: [["rack": "1"], ["rack": "2"]]
    ) {
      $0.nodeSelectors = rack1Selectors
    } _: {
      $0.nodeSelectors = nil
    },
    ConflictCase("unknown nodes", both: nil, nodes: nil) {
      $0.nodeSelectors = rack1Selectors
    } _: {
      $0.nodeSelectors = rack2Selectors
    },
  ]

  @Test(arguments: conflictCases, [ConfigurationSources.Backend.native, .frr])
  func `The newer of two peers for the same session is excluded on the nodes that both select`(
    pair: ConflictCase, backend: ConfigurationSources.Backend
  ) throws {
    let field = backend == .frr ? pair.invalidFieldWithFRR : pair.invalidFieldWithNative
    let assessment = assess(
      ConfigurationSources(
        bgpPeers: [pair.newerPeer, pair.olderPeer], nodes: pair.nodes, backend: backend))
    #expect(assessment.problems.map(\.error.field) == (field.map { [$0] } ?? []))
    let peers = assessment.configuration.peers
    #expect(peers.first?.name == "a")
    if let problem = assessment.problems.first {
      #expect("\(problem)".hasPrefix("BGPPeer metallb-system/b: "))
      #expect(problem.error.message.contains("BGPPeer metallb-system/a"))
      #expect(
        problem.consequence == (pair.unsharedNodeLabels == nil ? .excluded : .exceptSharedNodes))
    }
    #expect(peers.count == (field == nil || pair.unsharedNodeLabels != nil ? 2 : 1))
    if let rest = pair.unsharedNodeLabels { #expect(peers.last?.selectsNode(labels: rest) == true) }
    // No node has two sessions with one router.
    guard field != nil else { return }
    for labels in pair.nodes ?? [] {
      #expect(peers.count { $0.selectsNode(labels: labels) } <= 1)
    }
  }
}
