import Announcement
import ClusterConfiguration
import GoldenFiles
import KubernetesAPI
import NetworkAddresses
import Testing

/// A test case with a Service, its cluster, and the expected reason why no node announces the Service. Each case
/// modifies a baseline in which the Service is announced.
struct ReasonCase: CustomTestStringConvertible {
  var testDescription: String
  /// The text that the description must contain, or nil if no reason is expected.
  var expectedMessage: String?
  var service = ServiceInfo.web
  var endpoints = UsableEndpoints(hasAny: true, nodes: ["node1", "node2"])
  var l2Advertisements = [ConfiguredL2Advertisement(source: .testObject)]
  var bgpAdvertisements: [ConfiguredBGPAdvertisement] = []
  var cluster = ClusterView(
    nodes: ["node1": NodeState(), "node2": NodeState()], members: ["node1", "node2"])

  init(
    _ description: String, _ expectedMessage: String?, change: (inout ReasonCase) -> Void = { _ in }
  ) {
    testDescription = description
    self.expectedMessage = expectedMessage
    change(&self)
  }

  static var excludedNode: NodeState {
    var node = NodeState(labels: [NodeState.exclusionLabel: ""])
    node.speaker = .running
    return node
  }

  static let rows = [
    ReasonCase("announced on layer 2", nil),
    ReasonCase("another class", nil) { $0.service.loadBalancerClass = "other" },
    ReasonCase("without an address", nil) { $0.service.addresses = [] },
    ReasonCase("address outside all pools", Ineligibility.ipNotAllowed.descriptor.message) {
      $0.service.addresses = ["198.51.100.1"].compactMap { IPAddress($0) }
    },
    ReasonCase("no advertisement", "L2Advertisement") {
      $0.l2Advertisements = []
    },
    ReasonCase(
      "an advertisement for other Services",
      "serviceSelectors"
    ) { $0.l2Advertisements[0].serviceSelectors = [LabelSelector(matchLabels: ["app": "other"])] },
    ReasonCase("no endpoint", Layer2WithholdReason.noUsableEndpoint.descriptor.message) {
      $0.endpoints = .none
    },
    ReasonCase(
      "all nodes are excluded", NodeRejection.excluded.descriptor.message
    ) { $0.cluster.nodes = ["node1": Self.excludedNode, "node2": Self.excludedNode] },
    ReasonCase(
      "one node is excluded, the other has no speaker",
      NodeRejection.noSpeaker.descriptor.message
    ) {
      $0.cluster.nodes["node1"] = Self.excludedNode
      $0.cluster.members = ["node1"]
    },
    ReasonCase("announced over BGP alone", nil) {
      $0.l2Advertisements = []
      $0.bgpAdvertisements = [ConfiguredBGPAdvertisement(source: .testObject)]
      $0.cluster.nodes["node1"] = Self.excludedNode
    },
    ReasonCase(
      "BGP on excluded nodes",
      NodeRejection.excluded.descriptor.message
    ) {
      $0.l2Advertisements = []
      $0.bgpAdvertisements = [ConfiguredBGPAdvertisement(source: .testObject)]
      $0.cluster.nodes = ["node1": Self.excludedNode, "node2": Self.excludedNode]
    },
  ]
}

@Suite struct UnannouncedReasonTests {
  @Test(arguments: ReasonCase.rows) func `Explains why the Service has no announcement`(
    row: ReasonCase
  ) {
    if let expected = row.expectedMessage {
      #expect(unannouncedReason(row)?.description.contains(expected) == true)
    } else {
      #expect(unannouncedReason(row) == nil)
    }
  }

  @Test func `Descriptions match the golden file`() throws {
    let lines = ReasonCase.rows.compactMap(unannouncedReason).map { "\($0)\n" }
    try expectGolden(lines.joined(), "obstacles.txt")
  }

  private func unannouncedReason(_ row: ReasonCase) -> UnannouncedReason? {
    let pool = ConfiguredPool(
      name: "gold", source: .testObject,
      ranges: ["192.168.1.0/24"].compactMap { AddressRange($0) },
      l2Advertisements: row.l2Advertisements,
      bgpAdvertisements: row.bgpAdvertisements)
    let snapshot = ServiceSnapshot(
      row.service.key, row.service, endpoints: row.endpoints,
      configuration: ValidatedConfiguration(pools: [pool]))
    var cache = ElectionCache()
    return UnannouncedReason(snapshot, cluster: row.cluster, cache: &cache)
  }
}
