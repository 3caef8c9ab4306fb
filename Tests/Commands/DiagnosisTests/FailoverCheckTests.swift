import FailoverForecasting
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import Testing

@testable import ClusterModel
@testable import Diagnosis
@testable import Reports

/// Tests what the commands report about the next crash of a node, and about a current one.
@Suite struct FailoverCheckTests {
  private static let ovn = FailoverReport(
    dataPlane: .ovnSharedGateway, bypass: .noKubeProxy, detectionSeconds: 4)

  private func routed(holdTime: Int = 90, dead: [String] = []) -> ShopCluster {
    ShopCluster { shop in
      var report = ShopCluster.kubeProxyReport
      report.routers = [.init(peer: "router-a", detectionSeconds: holdTime)]
      shop.configureBGP()
      shop.reportFailover(report, deadNodes: dead)
      shop.sessions = shop.nodes.map { ShopCluster.session(.established, on: $0.metadata.name) }
      shop.bgpStatuses = shop.nodes.map {
        ServiceBGPStatus(
          metadata: ObjectMeta(name: $0.metadata.name),
          status: .init(
            node: $0.metadata.name, serviceName: "web", serviceNamespace: "shop",
            peers: ["router-a"]))
      }
    }
  }

  @Test func `The forecast follows the Service, and never changes the result`() throws {
    func forecast(
      _ report: FailoverReport = ShopCluster.kubeProxyReport,
      _ change: (inout ShopCluster) -> Void = { _ in }
    ) throws -> String {
      var shop = ShopCluster(change)
      let result = shop.explain().result
      shop.reportFailover(report)
      let explanation = shop.explain()
      let lines = explanation.checks.filter { $0.step == .failover }
      #expect(
        explanation.result == result && lines.count == 1
          && lines.allSatisfy { [.ok, .skipped].contains($0.state) })
      let json = try #require(explanation.json["failover"])
      return "\(json["seconds"]?.jsonText ?? "-") \(json["limit"]?.stringValue ?? "")"
    }
    #expect(try forecast() == "5 detection")
    #expect(try forecast(FailoverReport()) == "- unknown")
    #expect(try forecast { $0.service.spec?.sessionAffinity = "ClientIP" } == "60 endpoints")
    #expect(try forecast { $0.endpoints[1].1 = "worker-1" } == "- singleNode")
    #expect(
      try forecast { $0.nodes[0].metadata.labels[NodeLabel.controlPlane] = "" } == "5 detection")
    #expect(try forecast(Self.ovn) == "60 endpoints")
    #expect(
      try forecast(Self.ovn) { $0.service.spec?.externalTrafficPolicy = .local } == "5 detection")
    #expect(
      try forecast(Self.ovn) { $0.nodes[0].metadata.labels[NodeLabel.controlPlane] = "" }
        == "- singleNode")
    #expect(
      routed().explain().failover?.text.hasPrefix("up to 91 s, because peer router-a has no BFD")
        == true)
  }

  @Test(arguments: ["web", "other"])
  func `A UDP port of another Service counts if it selects the same Pods`(app: String) {
    var (objects, other) = (ShopCluster().serviceObjects, ShopCluster.service("dns", []))
    objects.pods = [Pod(metadata: ObjectMeta(name: "web-1", labels: ["app": "web"]))]
    other.spec?.selector = ["app": app]
    other.spec?.ports = [.init(name: "dns", protocol: .udp, port: 53)]
    objects.namespaceServices = [objects.service, other]
    #expect(objects.hasPodBehindDatagramPort == (app == "web"))
  }

  @Test func `Status has one line for each kind of traffic`() {
    var shop = routed()
    shop.l2Advertisements = [ShopCluster.l2Advertisement("gold")]
    let report = StatusReport(shop.snapshot, inventory: ServiceInventory([], in: shop.snapshot))
    let lines = report.text(commands: CommandBuilder()).description.split(separator: "\n").filter {
      $0.hasPrefix("Failover")
    }
    #expect(
      lines.map { $0.prefix { $0 != "," } } == [
        "Failover in layer 2 mode: up to 5 s", "Failover with BGP: up to 91 s",
        "Failover inside the cluster: up to 60 s",
      ])
    #expect(report.json(nil)["failover"]?.arrayValue?.map { $0["seconds"] } == [5, 91, 60])
  }

  @Test func `During a crash, explain names the node, and whether connections avoid it`() throws {
    func check(_ report: FailoverReport, _ change: (inout ShopCluster) -> Void = { _ in }) throws
      -> Finding
    {
      var shop = ShopCluster { $0.reportFailover(report, deadNodes: ["worker-1"]) }
      change(&shop)
      return try #require(shop.explain().checks.first { $0.step == .endpoints })
    }
    let avoided = [
      try check(ShopCluster.kubeProxyReport), try check(Self.ovn) { $0.endpoints[0].2 = false },
      try check(Self.ovn) { $0.service.spec?.externalTrafficPolicy = .local },
    ]
    for check in avoided {
      #expect(check.reason == .nodeFailed && !check.affectsResult)
      #expect(
        check.message
          == "node worker-1 has failed; new connections avoid its Pods, and go to those on worker-2"
      )
    }
    let used = try check(Self.ovn)
    #expect(used.state == .failed && used.message.contains("some connections go to its Pods"))
    #expect(
      try check(ShopCluster.kubeProxyReport) { $0.endpoints.removeLast() }.message.contains(
        "no other node has a ready Pod"))
    // One of two other speakers is no majority.
    #expect(
      try check(Self.ovn) { $0.configurationStates[1].status?.extensions?.deadNodes = nil }.state
        == .ok)
  }

  @Test
  func
    `With BGP, a failed connection is blamed on the failed node's route until the hold time has passed`()
    throws
  {
    var probes = ProbeReport(connectionAttempts: [
      .init(
        address: try #require(IPAddress("192.0.2.8")), port: 80, outcome: .timedOut,
        source: IPAddress("198.51.100.1"))
    ])
    probes.isTraceComplete = true
    var shop = routed(dead: ["worker-3"])
    #expect(shop.explain(probes).cause?.reason == .nodeFailed)
    #expect(!shop.explain(probes).text().description.contains("policy"))
    shop.nodes[2].status?.conditions?[0].status = "Unknown"
    shop.nodes[2].status?.conditions?[0].lastTransitionTime = ShopCluster.now.advanced(
      by: .seconds(-100))
    #expect(!shop.explain(probes).checks.contains { $0.reason == .nodeFailed })
  }
}
