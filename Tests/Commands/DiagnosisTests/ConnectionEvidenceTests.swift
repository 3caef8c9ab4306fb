import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import Testing

@testable import ClusterModel
@testable import Diagnosis
@testable import Reports

/// Tests how `metallb explain` weighs the connections from this machine against the speakers' probes.
@Suite struct ConnectionEvidenceTests {
  enum Failure: CaseIterable {
    case timeout, refusal, noARPReply, twoResponders, otherHost, forwarding, endpoint, proxyPod,
      noOwner
  }

  private var cluster = ShopCluster {
    $0.assignNodeAddresses("192.0.2")
    $0.pools[0].spec.addresses = ["192.0.2.8/29"]
  }
  private var probes = ExplainCase.makeProbeReport(connection: .open)

  init() {
    probes.responses["worker-2"] = SpeakerResponse(id: "1")
    probes.responses["worker-2"]?.path = .init(findings: [], arrivals: ["192.0.2.8"])
  }

  private mutating func connect(
    _ outcome: ProbeReport.ConnectionAttempt.Outcome = .open(after: .zero),
    to address: String = "192.0.2.8",
    port: Int = 80, from source: String = "10.9.0.7"
  ) throws {
    let address = try #require(IPAddress(address))
    probes.connectionAttempts.append(
      .init(address: address, port: port, outcome: outcome, source: IPAddress(source)))
  }

  private mutating func add(_ failure: Failure) {
    probes.responses["worker-3"]?.connection?[0].outcome =
      failure == .refusal ? .refused : .timedOut
    switch failure {
    case .timeout, .refusal: break
    case .noARPReply: probes.responses["worker-3"]?.neighbors?[0].from = nil
    case .twoResponders, .otherHost:
      probes.responses["worker-3"]?.neighbors?.append(
        .init(
          address: "192.0.2.8", interface: "eth0", from: "02:00:5e:00:00:01",
          node: failure == .otherHost ? nil : "worker-1"))
    case .forwarding:
      probes.responses["worker-2"]?.path?.findings = [
        .init(.forwarding, .noReply, "lost", address: "192.0.2.8")
      ]
    case .endpoint:
      probes.responses["worker-2"]?.path?.findings = [
        .init(.pods, .endpointUnreachable, "lost", address: "192.0.2.8", port: 80)
      ]
    case .proxyPod: cluster.ownerNodePods = [ShopCluster.pod("kube-proxy", isReady: false)]
    case .noOwner: cluster.layer2Owners = []
    }
  }

  private var explanation: ServiceExplanation { cluster.explain(probes) }

  @Test(arguments: Failure.allCases)
  mutating func `A connection from outside outranks a failure, which is still reported`(
    failure: Failure
  ) throws {
    add(failure)
    try connect(from: "192.0.2.1")
    #expect(explanation.result == .broken, "\(explanation.text().description)")
    let reason = explanation.cause?.reason
    probes.connectionAttempts = []
    try connect()
    let affectsOnlyNodes = [.timeout, .refusal, .forwarding].contains(failure)
    #expect(
      explanation.result == (affectsOnlyNodes ? .works : .unclear),
      "\(explanation.text().description)")
    #expect(explanation.checks.contains { $0.state == .warning && $0.reason == reason })
  }

  @Test(arguments: Failure.allCases, [("192.0.2.8", 81), ("2001:db8::8", 80)])
  mutating func `A connection to another port or family outranks nothing`(
    failure: Failure, target: (String, Int)
  ) throws {
    add(failure)
    try connect(.timedOut)
    try connect(to: target.0, port: target.1)
    #expect(explanation.result == .broken, "\(explanation.text().description)")
  }

  @Test(arguments: [(.timeout, .unclear), (.otherHost, .broken)] as [(Failure, InspectionResult)])
  mutating func `A connection that no node saw does not prove that the Service works`(
    failure: Failure, result: InspectionResult
  ) throws {
    add(failure)
    try connect()
    probes.responses["worker-2"]?.path?.arrivals = []
    #expect(explanation.result == result, "\(explanation.text().description)")
  }

  @Test(arguments: [("UDP", 80), ("SCTP", 81), ("TCP", 81)])
  mutating func `A Service with an untested port is not reported as working`(
    name: String, port: Int
  ) throws {
    cluster.service.spec?.ports?.append(.init(protocol: .init(rawValue: name), port: port))
    try connect()
    #expect(explanation.result == .looksHealthy, "\(explanation.text().description)")
    #expect(explanation.text().description.prefix { $0 != "\n" }.contains("port \(port)"))
  }

  @Test mutating func `A Service with an untested family is not reported as working`() {
    cluster.pools = [ShopCluster.pool("gold", ["192.0.2.8/32", "2001:db8::8/128"])]
    cluster.service = ShopCluster.service("web", ["192.0.2.8", "2001:db8::8"]) {
      $0.spec?.clusterIPs = ["10.96.0.1", "fd00::1"]
      $0.spec?.ipFamilyPolicy = "RequireDualStack"
    }
    #expect(explanation.result == .looksHealthy, "\(explanation.text().description)")
    #expect(explanation.text().description.contains("port 80 of 2001:db8::8"))
  }

  @Test(arguments: DataPlane.allCases)
  mutating func `Source ranges explain a failure only where they are enforced`(dataPlane: DataPlane)
    throws
  {
    probes.responses["worker-2"]?.dataPlane = dataPlane
    #expect(explanation.checks.allSatisfy { $0.state == .ok }, "\(explanation.text().description)")
    cluster.service.spec?.loadBalancerSourceRanges = ["10.1.0.0/24"]
    try connect(.timedOut)
    let reasons = explanation.checks.map(\.reason)
    #expect(reasons.contains(.sourceRangesIgnored) == dataPlane.isOVN)
    #expect(reasons.contains(.outsideSourceRanges) != dataPlane.isOVN)
  }
}
