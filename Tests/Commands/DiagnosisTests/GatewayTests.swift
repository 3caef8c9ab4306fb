import ClusterConfiguration
import KubernetesAPI
import NetworkAddresses
import Testing

@testable import ClusterModel
@testable import Diagnosis
@testable import MetalLBAPI
@testable import Reports

@Suite struct GatewayTests {
  private static let nginxClass = "gateway.nginx.org/nginx-gateway-controller"

  private func gatewayChecks(in shop: ShopCluster, requesting addresses: String...) -> [Finding] {
    let gateway: JSONValue = [
      "spec": ["addresses": .array(addresses.map { ["value": .string($0)] })]
    ]
    return GatewayChecker(NamespacedName(namespace: "shop", name: "public"), gateway)
      .checks(of: shop.service, in: shop.snapshot, commands: CommandBuilder())
  }

  @Test func `A Gateway that requests no address must publish that of its Service`() {
    let shop = ShopCluster()
    func check(publishing addresses: String...) -> Finding? {
      let gateway: JSONValue = [
        "status": ["addresses": .array(addresses.map { ["value": .string($0)] })]
      ]
      return GatewayChecker(NamespacedName(namespace: "shop", name: "public"), gateway)
        .checks(of: shop.service, in: shop.snapshot, commands: CommandBuilder()).first
    }
    #expect(check(publishing: "192.0.2.8")?.state == .ok)
    #expect(check(publishing: "192.0.2.9")?.state == .failed)
    #expect(check()?.isInconclusive == true)
  }

  @Test func `An ignored external IP is reported with the pool setting that enables it`() {
    let shop = ShopCluster { $0.service.spec?.externalIPs = ["192.0.2.9"] }
    let explanation = shop.explain()
    #expect(explanation.result == .unclear && explanation.cause?.reason == .externalIPNotAnnounced)
    let check = gatewayChecks(in: shop, requesting: "192.0.2.9")[0]
    #expect(check.state == .failed)
    #expect(check.advice.first?.command?.contains(#""externalIPs":"Request""#) == true)
  }

  @Test func `A Service of another class works once the pool lists the class`() {
    var shop = ShopCluster { $0.service.spec?.loadBalancerClass = Self.nginxClass }
    let cause = shop.explain().cause
    #expect(cause?.reason == .otherClass)
    #expect(
      cause?.advice.fixes.first?.contains(#""announceForClasses":["\#(Self.nginxClass)"]"#) == true)
    shop.pools[0].spec.extensions = .init(announceForClasses: [Self.nginxClass])
    #expect(shop.explain().result == .looksHealthy)
    #expect(ServiceInventory([shop.service], in: shop.snapshot).rows.map(\.state) == [.announced])
    shop.otherServices = [ShopCluster.service("swift", ["192.0.2.8"])]
    #expect(shop.explain().cause?.reason == .addressHeld)
  }

  @Test func `An address requested by a Service of another class stays available`() {
    var shop = ShopCluster { $0.service = ShopCluster.service("web", []) }
    shop.service.spec?.loadBalancerIP = "192.0.2.7"
    var other = ShopCluster.service("other", [], age: .seconds(900))
    other.spec?.loadBalancerClass = Self.nginxClass
    other.spec?.loadBalancerIP = "192.0.2.7"
    shop.otherServices = [other]
    #expect(shop.explain().cause?.reason == .controllerUnresponsive)
  }

  @Test func `Gateway addresses in a second IP family or outside all pools are reported`() {
    let shop = ShopCluster {
      $0.pools = [ShopCluster.pool("gold", ["192.0.2.0/28", "2001:db8::/124"])]
      $0.service.spec?.loadBalancerIP = "192.0.2.8"
    }
    let dual = gatewayChecks(in: shop, requesting: "192.0.2.8", "2001:db8::8")
    #expect(dual.map(\.state) == [.ok, .failed])
    #expect(dual[1].advice.first?.command?.contains("192.0.2.8,2001:db8::8") == true)
    #expect(
      gatewayChecks(in: shop, requesting: "198.51.100.1").map(\.reason) == [.gatewayAddressMissing])
  }

  @Test func `A Service that keeps its address after all pools are deleted is reported`() {
    let shop = ShopCluster {
      $0.pools = []
      $0.service.metadata.annotations["metallb.io/ip-allocated-from-pool"] = "gold"
    }
    #expect(shop.explain().cause?.reason == .noPool)
  }

  @Test func `Retained addresses are shown and are not available`() throws {
    let shop = ShopCluster {
      $0.pools[0].spec.extensions = .init(retainFor: "24h")
      $0.retainedAddresses = [
        "shop.old": "192.0.2.0 \(ShopCluster.now.rfc3339)", "shop.web": "192.0.2.8",
      ]
    }
    let survey = ServiceInventory([shop.service], in: shop.snapshot)
    #expect(survey.retainedAddresses.map(\.service.name) == ["old"])
    let report = StatusReport(shop.snapshot, inventory: survey)
    let text = report.text(.pools, name: nil, namespace: nil, isWide: false).description
    #expect(text.contains("shop/old") && text.contains("Available: 192.0.2.1-"))
    #expect(report.json(.pools)[0]?["retained"]?[0]?["service"] == "shop/old")
    let address = try #require(IPAddress("192.0.2.0"))
    #expect(
      report.explanation(ofUnusedAddress: address, style: .plain, commands: CommandBuilder()).text
        .description
        .contains("shop/old"))
  }
}
