import Announcement
import ClusterConfiguration
import KubernetesAPI
import NetworkAddresses
import Testing

@testable import ChangePlanning
@testable import ClusterModel
@testable import Diagnosis
@testable import MetalLBAPI

/// Tests `explain` and `plan` for `shop/web`, which has Pods on worker-1 and worker-2 and shares its address with an older
/// Service.
@Suite struct LocalSharingTests {
  private static func local(_ name: String, age: Duration) -> Service {
    ShopCluster.service(name, ["192.0.2.8"], age: age) {
      $0.metadata.annotations["metallb.io/allow-shared-ip"] = "public"
      $0.spec?.externalTrafficPolicy = .local
    }
  }

  private let mail = local("mail", age: .seconds(900))

  private func makeShop(usesBGP: Bool) -> ShopCluster {
    ShopCluster {
      $0.service = Self.local("web", age: .seconds(240))
      $0.pools[0].spec.extensions = .init(localSharing: .enabled)
      $0.layer2Owners = nil
      if usesBGP { $0.configureBGP() }
    }
  }

  private func rank(_ shop: ShopCluster, mailOn nodes: Set<String>) -> (
    ClusterSnapshot, [NamespacedName: UsableEndpoints]
  ) {
    let endpoints = [
      mail.namespacedName: UsableEndpoints(hasAny: true, nodes: nodes),
      shop.service.namespacedName: UsableEndpoints(hasAny: true, nodes: ["worker-1", "worker-2"]),
    ]
    var cluster = shop.snapshot
    cluster.rankSharedAddresses(of: [shop.service, mail], endpoints: endpoints)
    return (cluster, endpoints)
  }

  @Test(arguments: [false, true])
  func `A Service that the announcing node cannot serve is explained with Pod affinity`(
    usesBGP: Bool
  ) throws {
    let shop = makeShop(usesBGP: usesBGP)
    let (cluster, _) = rank(shop, mailOn: ["worker-3"])
    let explanation = ServiceExplanation(shop.serviceObjects, in: cluster, probeReport: .none)
    let failure = try #require(explanation.checks.first { $0.state == .failed })
    #expect(failure.reason == .noNode)
    #expect(failure.advice == [.nextStep(NodeRejection.podAffinityAdvice)])
  }

  @Test(arguments: [false, true])
  func `A drain plan shows which Services the next node can serve`(usesBGP: Bool) {
    let shop = makeShop(usesBGP: usesBGP)
    let (cluster, endpoints) = rank(shop, mailOn: ["worker-1", "worker-3"])
    let plan = DrainPlan(
      "worker-1", services: [shop.service, mail], endpoints: endpoints, in: cluster)
    #expect(plan.rows.map(\.service.name) == ["mail", "web"])
    #expect(plan.rows.map(\.nextNodes) == [["worker-3"], []])
    #expect(plan.isDisruptive)
  }

  @Test func `A plan ranks the nodes over all Services of a sharing group`() throws {
    var shop = makeShop(usesBGP: false)
    shop.pools[0].spec.addresses.append("2001:db8::/120")
    var (older, web) = (mail, shop.service)
    older.status?.loadBalancer?.ingress = [.init(ip: "192.0.2.8"), .init(ip: "2001:db8::8")]
    web.status?.loadBalancer?.ingress = [.init(ip: "2001:db8::8")]
    let (_, endpoints) = rank(shop, mailOn: ["worker-3"])
    let state = ClusterState(shop.snapshot, services: [older, web], endpoints: endpoints)
    let cluster = state.side(with: state.cluster.assessment).cluster
    let (first, second) = try (
      cluster.snapshot(of: older, endpoints: endpoints[older.namespacedName]).eligibility.get(),
      cluster.snapshot(of: web, endpoints: endpoints[web.namespacedName]).eligibility.get()
    )
    #expect(first.primaryAddress == second.primaryAddress)
    #expect(first.sharingRanks != nil && first.sharingRanks == second.sharingRanks)
  }

  @Test func `plan and explain report an upstream speaker`() throws {
    var shop = makeShop(usesBGP: false)
    shop.upstreamNodes = ["worker-1"]
    let reason = "node worker-1 runs an upstream"
    #expect(shop.explain().checks.contains { $0.state == .warning && $0.message.contains(reason) })

    let change = ConfigurationChange.put([
      "apiVersion": "metallb.io/v1beta1", "kind": "IPAddressPool", "metadata": ["name": "gold"],
      "spec": ["addresses": ["192.0.2.0/28"], "extensions": ["localSharing": "Enabled"]],
    ])
    var state = ClusterState(ShopCluster().snapshot, services: [])
    #expect(try PlanReport([change], to: state).problems == [])
    state.cluster.speakerIdentities = shop.snapshot.speakerIdentities
    let report = try PlanReport([change], to: state)
    #expect(report.problems.count == 1 && report.problems[0].contains(reason))
  }
}
