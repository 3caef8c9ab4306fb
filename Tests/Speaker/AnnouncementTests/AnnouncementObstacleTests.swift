import GoldenFiles
import Announcement
import ClusterConfiguration
import KubernetesAPI
import NetworkAddresses
import Testing

/// A cluster in which no node announces a Service, with the expected explanation. Each case modifies a baseline in
/// which the Service is announced.
struct Obstacle: CustomTestStringConvertible {
  var testDescription: String
  /// What the description must contain, or nil if there is no obstacle.
  var expected: String?
  var service = ServiceFacts.web
  var endpoints = UsableEndpoints(exist: true, nodes: ["node1", "node2"])
  var layer2 = [ConfiguredL2Advertisement(source: .object)]
  var bgp: [ConfiguredBGPAdvertisement] = []
  var cluster = ClusterView(
    nodes: ["node1": NodeFacts(), "node2": NodeFacts()], members: ["node1", "node2"])

  init(_ description: String, _ expected: String?, change: (inout Obstacle) -> Void = { _ in }) {
    testDescription = description
    self.expected = expected
    change(&self)
  }

  static let excluded = NodeFacts(labels: [NodeFacts.exclusionLabel: ""])

  static let rows = [
    Obstacle("announced on layer 2", nil),
    Obstacle("not ours", nil) { $0.service.loadBalancerClass = "other" },
    Obstacle("without an address", nil) { $0.service.addresses = [] },
    Obstacle("with an address of no pool", Ineligibility.ipNotAllowed.row.sentence) {
      $0.service.addresses = ["198.51.100.1"].compactMap { IPAddress($0) }
    },
    Obstacle("no advertisement", "L2Advertisement") {
      $0.layer2 = []
    },
    Obstacle(
      "an advertisement for other Services",
      "serviceSelectors"
    ) { $0.layer2[0].serviceSelectors = [LabelSelector(matchLabels: ["app": "other"])] },
    Obstacle("no endpoint", WithholdReason.noUsableEndpoint.row.sentence) { $0.endpoints = .none },
    Obstacle(
      "a label on all nodes", NodeRefusal.excluded.row.sentence
    ) { $0.cluster.nodes = ["node1": Self.excluded, "node2": Self.excluded] },
    Obstacle(
      "a label here, no speaker there",
      NodeRefusal.noSpeaker.row.sentence
    ) {
      $0.cluster.nodes["node1"] = Self.excluded
      $0.cluster.members = ["node1"]
    },
    Obstacle("announced over BGP alone", nil) {
      $0.layer2 = []
      $0.bgp = [ConfiguredBGPAdvertisement(source: .object)]
      $0.cluster.nodes["node1"] = Self.excluded
    },
    Obstacle(
      "BGP on excluded nodes",
      NodeRefusal.excluded.row.sentence
    ) {
      $0.layer2 = []
      $0.bgp = [ConfiguredBGPAdvertisement(source: .object)]
      $0.cluster.nodes = ["node1": Self.excluded, "node2": Self.excluded]
    },
  ]
}

@Suite struct AnnouncementObstacleTests {
  @Test(arguments: Obstacle.rows) func `Explains why the Service has no announcement`(row: Obstacle)
  {
    if let expected = row.expected {
      #expect(obstacle(row)?.description.contains(expected) == true)
    } else {
      #expect(obstacle(row) == nil)
    }
  }

  @Test func `Descriptions match the golden file`() throws {
    let lines = Obstacle.rows.compactMap(obstacle).map { "\($0)\n" }
    try expectGolden(lines.joined(), "obstacles.txt")
  }

  private func obstacle(_ row: Obstacle) -> AnnouncementObstacle? {
    let pool = ConfiguredPool(
      name: "gold", source: .object,
      ranges: ["192.168.1.0/24"].compactMap { AddressRange($0) }, l2Advertisements: row.layer2,
      bgpAdvertisements: row.bgp)
    let situation = ServiceSituation(
      row.service.key, row.service, endpoints: row.endpoints,
      configuration: ValidatedConfiguration(pools: [pool]))
    var memory = ElectionMemory()
    return AnnouncementObstacle(situation, cluster: row.cluster, memory: &memory)
  }
}
