import GoldenFiles
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import Testing

@testable import ClusterModel
@testable import Diagnosis
@testable import Reports

/// Tests that `metallb explain` does not report a Service as working when some evidence contradicts that.
@Suite struct InconclusiveResultTests {
  struct Scenario: CustomTestStringConvertible {
    var testDescription: String
    var expectedCause: FindingReason
    var cluster = ShopCluster()
    /// The speakers' probes. By default, another node connects to the Service.
    var probes = ExplainCase.makeProbeReport(connection: .open)
    /// The outcome for each port, starting at 80, of the connections from this machine.
    var localConnectionOutcomes: [ProbeReport.ConnectionAttempt.Outcome] = [.timedOut]
    var sourceAddress: String? = "10.9.0.7"
    /// Whether the announcing nodes traced the connections, and saw none from this machine.
    var isTraced = true

    func explain() throws -> ServiceExplanation {
      let address = try #require(IPAddress("192.0.2.8"))
      var probes = probes
      probes.connectionAttempts = localConnectionOutcomes.enumerated().map { index, outcome in
        .init(
          address: address, port: 80 + index, outcome: outcome,
          source: sourceAddress.flatMap { IPAddress($0) })
      }
      probes.isTraceComplete = isTraced
      return cluster.explain(probes)
    }
  }

  private static let bgpCluster = ShopCluster {
    $0.configureBGP()
    $0.sessions = $0.nodes.map { ShopCluster.session(.established, on: $0.metadata.name) }
  }

  private static func probeReport(
    adding node: String, _ change: (inout SpeakerResponse) -> Void
  ) -> ProbeReport {
    var (probes, response) = (
      ExplainCase.makeProbeReport(connection: .open), SpeakerResponse(id: "1")
    )
    change(&response)
    probes.responses[node] = response
    return probes
  }

  static let scenarios = [
    Scenario(
      testDescription: "the pool is the unedited sample", expectedCause: .documentationAddress,
      cluster: ShopCluster { $0.assignNodeAddresses("10.1.0") }),
    Scenario(
      testDescription: "the pool is outside the nodes' subnet",
      expectedCause: .unreachableFromLocalHost,
      probes: probeReport(adding: "worker-2") {
        let link = SpeakerResponse.Link(
          name: "eth0", macAddress: "02:00:5e:00:00:02", networks: ["10.1.0.0/24"])
        $0.state = .init(outcome: "announced", reason: nil, links: [link], members: 3)
      }),
    Scenario(
      testDescription: "the source ranges exclude this machine",
      expectedCause: .outsideSourceRanges,
      cluster: ShopCluster { $0.service.spec?.loadBalancerSourceRanges = [" 10.1.0.0/24"] }),
    Scenario(
      testDescription: "this machine has no route", expectedCause: .unreachableFromLocalHost,
      localConnectionOutcomes: [.unreachable("network is unreachable")], sourceAddress: nil),
    Scenario(
      testDescription: "only the nodes can connect", expectedCause: .unreachableFromLocalHost),
    Scenario(
      testDescription: "only one of two ports responds", expectedCause: .unreachableFromLocalHost,
      localConnectionOutcomes: [.open(after: .zero), .timedOut], isTraced: false),
    Scenario(
      testDescription: "only one of two nodes can connect", expectedCause: .noReply,
      probes: probeReport(adding: "worker-1") {
        $0.neighbors =
          ExplainCase.makeProbeReport(connection: .timedOut).responses["worker-3"]?.neighbors
        $0.connection = [.init(address: "192.0.2.8", port: 80, outcome: .timedOut)]
      }, localConnectionOutcomes: [.open(after: .zero)]),
    Scenario(
      testDescription: "the router accepts no routes", expectedCause: .routeNotAccepted,
      cluster: bgpCluster,
      probes: ProbeReport(queryFailure: .noSpeaker),
      localConnectionOutcomes: [.unreachable("no route to host")]),
    Scenario(
      testDescription: "this machine is the router and has no route",
      expectedCause: .routeNotAccepted,
      cluster: bgpCluster, probes: ProbeReport(queryFailure: .noSpeaker),
      localConnectionOutcomes: [.unreachable("network is unreachable")], sourceAddress: nil),
    Scenario(
      testDescription: "a routed pool is on the clients' subnet", expectedCause: .routeNotAccepted,
      cluster: bgpCluster, probes: ProbeReport(queryFailure: .noSpeaker),
      sourceAddress: "192.0.2.100"),
    Scenario(
      testDescription: "a routed Service refuses connections, and no speaker traces them",
      expectedCause: .unreachableFromLocalHost,
      cluster: bgpCluster,
      probes: ProbeReport(queryFailure: .noSpeaker), localConnectionOutcomes: [.refused],
      isTraced: false),
    Scenario(
      testDescription: "kube-proxy ignores a routed Service", expectedCause: .otherProxy,
      cluster: ShopCluster {
        $0 = bgpCluster
        $0.service.metadata.labels["service.kubernetes.io/service-proxy-name"] = "other"
      }, probes: ProbeReport(queryFailure: .noSpeaker)),
  ]

  @Test(arguments: scenarios)
  func `Contradicting evidence makes the result inconclusive and names the cause`(
    scenario: Scenario
  ) throws {
    let explanation = try scenario.explain()
    #expect(explanation.result == .unclear, "\(explanation.text().description)")
    #expect(
      explanation.cause?.reason == scenario.expectedCause, "\(explanation.text().description)")
    #expect(explanation.checks.flatMap(\.advice).fixes.isEmpty)
  }

  @Test func `The output for each scenario matches the golden file`() throws {
    let sections = try Self.scenarios.map {
      "# \($0.testDescription)\n\(try $0.explain().text().description)"
    }
    try expectGolden(sections.joined(separator: "\n"), "explain-inconclusive.txt")
  }

  @Test func `A connection from a node does not verify the announcement`() throws {
    var scenario = Scenario(
      testDescription: "", expectedCause: .insideCluster, cluster: Self.bgpCluster,
      probes: ProbeReport(queryFailure: .noSpeaker), localConnectionOutcomes: [.open(after: .zero)])
    scenario.cluster.assignNodeAddresses("10.1.0")
    #expect(try scenario.explain().result == .works)
    scenario.sourceAddress = "10.1.0.2"
    let explanation = try scenario.explain()
    #expect(explanation.result == .unclear)
    #expect(explanation.checks.contains { $0.reason == scenario.expectedCause })
  }

  @Test func `A Service handled by another proxy is reported as working`() {
    let cluster = ShopCluster {
      $0.service.metadata.labels["service.kubernetes.io/service-proxy-name"] = "other"
    }
    #expect(cluster.explain(ExplainCase.makeProbeReport(connection: .open)).result == .works)
  }
}
