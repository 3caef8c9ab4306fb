import KubernetesAPI
import MetalLBAPI
import Testing

@testable import ClusterConfiguration

/// Tests the detection of peers that cannot coexist on one node.
struct PeerConflictCheckerTests {
  struct Pair: Sendable, CustomTestStringConvertible {
    var testDescription: String
    /// The field that is reported as invalid with the FRR backend. `native` is the equivalent for the native backend.
    var frr: String?
    var native: String?
    /// The labels of a node that only the newer peer selects, and on which it therefore still applies.
    var rest: [String: String]?
    var nodes: [[String: String]]?
    var first: BGPPeer
    var second: BGPPeer

    init(
      _ description: String, frr: String? = nil, native: String? = nil,
      rest: [String: String]? = nil, nodes: [[String: String]]? = [[:]],
      _ first: (inout BGPPeer.Spec) -> Void, _ second: (inout BGPPeer.Spec) -> Void
    ) {
      testDescription = description
      (self.frr, self.native, self.rest, self.nodes) = (frr, native, rest, nodes)
      self.first = peer("a", created: 1, first)
      self.second = peer("b", created: 2, second)
    }

    init(
      _ description: String, both: String?, rest: [String: String]? = nil,
      nodes: [[String: String]]? = [[:]], _ first: (inout BGPPeer.Spec) -> Void,
      _ second: (inout BGPPeer.Spec) -> Void
    ) {
      self.init(
        description, frr: both, native: both, rest: rest, nodes: nodes, first, second)
    }

    /// Pairs a peer with a default peer that selects all nodes.
    init(
      _ description: String, both: String?, nodes: [[String: String]]? = [[:]],
      _ second: (inout BGPPeer.Spec) -> Void
    ) {
      self.init(description, both: both, nodes: nodes, { _ in }, second)
    }
  }

  static let rack1 = [LabelSelector(matchLabels: ["rack": "1"])]
  static let rack2 = [LabelSelector(matchLabels: ["rack": "2"])]
  static let row2 = [LabelSelector(matchLabels: ["row": "2"])]

  static let pairs: [Pair] = [
    Pair("a copy", both: "spec.peerAddress") { _ in },
    Pair("one for each family", both: "spec.peerAddress") { $0.dualStackAddressFamily = true },
    Pair("any AS", both: "spec.peerAddress") {
      $0.peerASN = nil
      $0.dynamicASN = "external"
    },
    Pair("IPv4 written as IPv6", both: "spec.peerAddress") {
      $0.peerAddress = "::ffff:192.0.2.1"
    },
    Pair("IPv6 written in two ways", both: "spec.peerAddress") {
      $0.peerAddress = "2001:db8::1"
    } _: {
      $0.peerAddress = "2001:DB8:0:0::0001"
    },
    Pair("same interface", both: "spec.interface") {
      $0.peerAddress = nil
      $0.interface = "eth0"
    } _: {
      $0.peerAddress = nil
      $0.interface = "eth0"
    },
    Pair("another port", frr: "spec.peerAddress", { _ in }, { $0.peerPort = 1179 }),
    Pair("another VRF", both: nil) { $0.vrf = "red" },
    Pair(
      "two addresses of the node", frr: "spec.peerAddress", { $0.sourceAddress = "192.0.2.8" },
      { $0.sourceAddress = "192.0.2.9" }),
    Pair("one may have the other's address", both: "spec.peerAddress") {
      $0.sourceAddress = "192.0.2.8"
    },
    Pair(
      "another router ID", frr: "spec.routerID", { $0.routerID = "192.0.2.9" },
      { $0.peerAddress = "192.0.2.2" }),
    Pair(
      "another local AS", frr: "spec.myASN", { _ in },
      {
        $0.peerAddress = "192.0.2.2"
        $0.myASN = 9
      }),
    Pair("another local AS in another VRF", both: nil) {
      $0.myASN = 9
      $0.vrf = "red"
    },
    // Nodes
    Pair("nodes that meet nowhere", both: nil, nodes: [["rack": "1"], ["rack": "2"]]) {
      $0.nodeSelectors = rack1
    } _: {
      $0.nodeSelectors = rack2
    },
    Pair("no node", both: nil, nodes: [["rack": "1"]]) { $0.nodeSelectors = rack2 },
    Pair(
      "another local AS, one of them for no node", frr: nil, nodes: [["rack": "1"]], { _ in },
      {
        $0.peerAddress = "192.0.2.2"
        $0.myASN = 9
        $0.nodeSelectors = rack2
      }),
    Pair("a node of both", both: "spec.peerAddress", nodes: [["rack": "1", "row": "2"]]) {
      $0.nodeSelectors = rack1
    } _: {
      $0.nodeSelectors = row2
    },
    Pair(
      "a node of both, and one more", both: "spec.peerAddress", rest: ["row": "2"],
      nodes: [["rack": "1", "row": "2"], ["row": "2"]]
    ) {
      $0.nodeSelectors = rack1
    } _: {
      $0.nodeSelectors = row2
    },
    Pair(
      "all nodes beside some", both: "spec.peerAddress", rest: ["rack": "2"],
      nodes: [["rack": "1"], ["rack": "2"]]
    ) {
      $0.nodeSelectors = rack1
    } _: {
      $0.nodeSelectors = nil
    },
    Pair("nodes that are not known", both: nil, nodes: nil) {
      $0.nodeSelectors = rack1
    } _: {
      $0.nodeSelectors = rack2
    },
  ]

  @Test(arguments: pairs, [ConfigurationSources.Backend.native, .frr])
  func `The newer of two peers for the same session is excluded on the nodes that both select`(
    pair: Pair, backend: ConfigurationSources.Backend
  ) throws {
    let field = backend == .frr ? pair.frr : pair.native
    let assessment = assess(
      ConfigurationSources(
        bgpPeers: [pair.second, pair.first], nodes: pair.nodes, backend: backend))
    #expect(assessment.problems.map(\.error.field) == (field.map { [$0] } ?? []))
    let peers = assessment.configuration.peers
    #expect(peers.first?.name == "a")
    if let problem = assessment.problems.first {
      #expect("\(problem)".hasPrefix("BGPPeer metallb-system/b: "))
      #expect(problem.error.message.contains("BGPPeer metallb-system/a"))
      #expect(problem.consequence == (pair.rest == nil ? .excluded : .exceptSharedNodes))
    }
    #expect(peers.count == (field == nil || pair.rest != nil ? 2 : 1))
    if let rest = pair.rest { #expect(peers.last?.selectsNode(labels: rest) == true) }
    // No node has two sessions with one router.
    guard field != nil else { return }
    for labels in pair.nodes ?? [] {
      #expect(peers.count { $0.selectsNode(labels: labels) } <= 1)
    }
  }
}
