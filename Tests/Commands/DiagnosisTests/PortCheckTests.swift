import KubernetesAPI
import MetalLBAPI
import Testing

@testable import ClusterModel
@testable import Diagnosis
@testable import Reports

/// Tests that `explain` compares each port and protocol of a Service with the ports that its containers declare.
@Suite struct PortCheckTests {
  private static let protocols: [PortProtocol] = ["TCP", "UDP", "SCTP"]

  private func shop(_ ports: [Service.Port], declaring declared: [(Int, PortProtocol)])
    -> ShopCluster
  {
    var pod = ShopCluster.pod("web", in: "shop", labels: ["app": "web"])
    pod.spec?.containers?[0].ports = declared.map {
      ContainerPort(name: nil, containerPort: $0.0, protocol: $0.1)
    }
    return ShopCluster {
      $0.service.spec?.ports = ports
      $0.servicePods = [pod]
    }
  }

  private func portChecks(_ explanation: ServiceExplanation) -> [Finding] {
    explanation.checks.filter { $0.step == .ports }
  }

  @Test(arguments: protocols, protocols)
  func `A target that no container declares with the same protocol is a warning`(
    used: PortProtocol, declared: PortProtocol
  ) {
    for number in [53, 5353] {
      let explanation = shop([.init(protocol: used, port: 53)], declaring: [(number, declared)])
        .explain()
      let isMatch = used == declared && number == 53
      let checks = portChecks(explanation)
      #expect(explanation.result == .looksHealthy)
      #expect(checks.map(\.state) == (isMatch ? [] : [.warning]))
      #expect(checks.allSatisfy { $0.message.mentions("53/\(used)", "\(number)/\(declared)") })
      #expect(explanation.text().description.contains("looks correct") == isMatch)
    }
  }

  @Test func `Containers that declare no ports cause no warning`() {
    #expect(portChecks(shop([.init(protocol: "UDP", port: 53)], declaring: []).explain()) == [])
  }

  @Test func `A successful connection clears only the TCP port`() {
    let ports: [Service.Port] = [
      .init(name: "http", port: 80), .init(name: "quic", protocol: "UDP", port: 80),
    ]
    let cluster = shop(ports, declaring: [(9090, "TCP")])
    #expect(portChecks(cluster.explain()).count == 2)
    let checks = portChecks(cluster.explain(ExplainCase.makeProbeReport(connection: .open)))
    #expect(checks.map { $0.message.contains("80/UDP") } == [true])
  }

  @Test(arguments: [80, 8080])
  func `A refused connection to a port that is declared for UDP names the protocol`(number: Int) {
    let explanation = shop([.init(port: 80)], declaring: [(number, "UDP")])
      .explain(ExplainCase.makeProbeReport(connection: .refused))
    #expect(explanation.cause?.message.contains("\(number)/UDP") == true)
    #expect("\(explanation.checks.flatMap(\.advice))".contains("set protocol to UDP"))
    #expect(portChecks(explanation) == [])
  }

  @Test func `A UDP port without a target is told apart from the TCP port with its number`() {
    var cluster = shop(
      [
        .init(name: "http", port: 80),
        .init(name: "quic", protocol: "UDP", port: 80, targetPort: "quic"),
      ], declaring: [(80, "TCP")])
    cluster.slicePorts = [.init(name: "http", port: 80, protocol: "TCP")]
    #expect(
      cluster.explain().text().description.hasPrefix(
        "Service shop/web is not working on port 80/UDP: "))
  }

  @Test func `A guessed target port is a fix only if it may serve the same protocol`() {
    func isFix(_ ports: [Service.Port], declaring name: String, _ number: Int) -> Bool {
      var cluster = shop(ports, declaring: [(number, "TCP")])
      cluster.servicePods[0].spec?.containers?[0].ports?[0].name = name
      cluster.slicePorts = ports.dropFirst().map {
        .init(name: $0.name, port: number, protocol: "TCP")
      }
      let advice = portChecks(cluster.explain()).flatMap(\.advice)
      #expect(advice.first?.command?.contains("/spec/ports/0/targetPort") == true)
      return !advice.fixes.isEmpty
    }
    #expect(isFix([.init(port: 80, targetPort: "htp")], declaring: "http", 8080))
    #expect(isFix([.init(port: 443, targetPort: "https")], declaring: "websecure", 8443))
    #expect(!isFix([.init(port: 443, targetPort: "https")], declaring: "http", 8080))
    #expect(!isFix([.init(port: 443, targetPort: "proxy")], declaring: "web", 8080))
    #expect(!isFix([.init(port: 80, targetPort: "http")], declaring: "https", 8443))
    let two: [Service.Port] = [
      .init(name: "metrics", port: 9090, targetPort: "metrics"),
      .init(name: "web", port: 80, targetPort: "http"),
    ]
    #expect(!isFix(two, declaring: "http", 8080))
  }
}
