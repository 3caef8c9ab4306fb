import ClusterConfiguration
import IPAllocation
import KubernetesAPI
import NetworkAddresses
import Testing

@testable import MetalLBAPI
@testable import ServiceAssignment

/// Tests that automatic allocation makes no guess that harms a Service.
@Suite struct AutomaticChoiceTests {
  private static let gold = pool("gold", ["203.0.113.1-203.0.113.4", "2001:db8::1-2001:db8::4"])
  private static let (ipv4, ipv6) = ("10.96.0.1", "fd96::1")

  private func sharer(
    port: Int, in namespace: String = "default", clusterIPs: [String] = [ipv4],
    addresses: [String] = [], requesting: String? = nil
  ) -> Service {
    service("s\(port)", clusterIPs: clusterIPs, addresses: addresses, port: port) {
      $0.metadata.namespace = namespace
      $0.metadata.annotations["metallb.io/allow-shared-ip"] = "true"
      $0.metadata.annotations["metallb.io/loadBalancerIPs"] = requesting
    }
  }

  private func addresses(of services: [Service], in convergence: inout ClockedConvergence)
    -> [[String]]
  {
    services.map { convergence.settle($0).service.ingressIPs }
  }

  private func configured(
    _ pools: [IPAddressPool], layer2: [String] = [], bgp: [String] = []
  ) -> ClockedConvergence {
    var sources = ConfigurationSources(ipAddressPools: pools)
    let metadata = ObjectMeta(name: "some", namespace: testNamespace)
    if !layer2.isEmpty {
      sources.l2Advertisements = [L2Advertisement(metadata: metadata, spec: .init())]
      sources.l2Advertisements[0].spec?.ipAddressPools = layer2
    }
    if !bgp.isEmpty {
      sources.bgpAdvertisements = [BGPAdvertisement(metadata: metadata, spec: .init())]
      sources.bgpAdvertisements[0].spec?.ipAddressPools = bgp
    }
    var (assembler, convergence) = (ConfigurationAssembler(), ClockedConvergence())
    _ = convergence.configure(assembler.assemble(sources))
    return convergence
  }

  // MARK: Sharing

  @Test func `Namespaces share an address only on request or if the pool is full`() {
    var convergence = ClockedConvergence(pool("gold", ["203.0.113.1-203.0.113.2"]))
    let services = [
      sharer(port: 1, in: "a"), sharer(port: 2, in: "b"), sharer(port: 3, in: "b"),
      sharer(port: 4, in: "c", requesting: "203.0.113.2"), sharer(port: 5, in: "d"),
    ]
    #expect(
      addresses(of: services, in: &convergence) == [1, 2, 2, 2, 1].map { ["203.0.113.\($0)"] })
  }

  @Test(arguments: [[0], [1], [0, 1], [1, 0]])
  func `Existing sharers in two namespaces stay, also when they are recreated`(recreated: [Int]) {
    var convergence = ClockedConvergence(Self.gold)
    func services(_ addresses: [String]) -> [Service] {
      [
        sharer(port: 1, in: "a", addresses: addresses),
        sharer(port: 2, in: "b", addresses: addresses),
      ]
    }
    let shared = ["203.0.113.3"]
    #expect(addresses(of: services(shared), in: &convergence) == [shared, shared])
    let new = recreated.map { services([])[$0] }
    for service in new { convergence.forget(ServiceKey(service.namespacedName)) }
    #expect(addresses(of: new, in: &convergence).allSatisfy { $0 == shared })
  }

  @Test(arguments: ["a", "b"])
  func `A new Service does not share an address that another namespace has released`(
    namespace: String
  ) {
    var convergence = ClockedConvergence(Self.gold)
    let shared = ["203.0.113.1"]
    let leaving = sharer(port: 2, in: namespace, addresses: shared)
    _ = addresses(of: [sharer(port: 1, in: "a", addresses: shared), leaving], in: &convergence)
    convergence.forget(ServiceKey(leaving.namespacedName))
    var new = sharer(port: 2, in: "a")
    new.metadata.name = "new"
    let other = ["203.0.113.2"]
    #expect(
      addresses(of: [new, sharer(port: 2, in: namespace)], in: &convergence)
        == (namespace == "a" ? [shared, other] : [other, shared]))
  }

  @Test(arguments: ["a", "b"], [false, true])
  func `A superseded release is erased only if it could cause sharing across namespaces`(
    namespace: String, shares: Bool
  ) throws {
    var convergence = ClockedConvergence(pool("gold", ["203.0.113.1/32"]))
    let first = convergence.settle(sharer(port: 1, in: "a")).service
    convergence.forget(ServiceKey(first.namespacedName))
    let stored = convergence.base.limitRetentions()
    let entry = try #require(stored.first)
    var second = sharer(port: 2, in: namespace)
    if !shares { second.metadata.annotations = [:] }
    #expect(addresses(of: [second], in: &convergence) == [first.ingressIPs])
    #expect(convergence.record() == [:])
    let isKept = convergence.base.mayKeepForgotten(entry, at: Timestamp(seconds: 1))
    #expect(isKept == (namespace == "a" || !shares))
  }

  private static let familyOrders = [[ipv4], [ipv6], [ipv4, ipv6], [ipv6, ipv4]]

  @Test(arguments: familyOrders, familyOrders)
  func `Services that share an address list the same address first`(
    first: [String], second: [String]
  ) {
    for isRequested in [false, true] {
      var convergence = ClockedConvergence(Self.gold)
      let request = second.map { $0 == Self.ipv4 ? "203.0.113.1" : "2001:db8::1" }
      let services = [
        sharer(port: 1, clusterIPs: first),
        sharer(
          port: 2, clusterIPs: second,
          requesting: isRequested ? request.joined(separator: ",") : nil),
      ]
      let result = addresses(of: services, in: &convergence)
      #expect(result.map(\.count) == [first.count, second.count])
      if first.count == 2 { #expect(result[0] == ["203.0.113.1", "2001:db8::1"]) }
      if Set(first) == Set(second) { #expect(result[0] == result[1]) }
      // An existing order is never changed, so this request leaves the election to the speakers.
      if isRequested, first.count == 2, second == [Self.ipv6] { continue }
      #expect(Set(result[0]).isDisjoint(with: result[1]) || result[0].first == result[1].first)
    }
  }

  @Test func `An existing order is kept, also for a recreated Service and for a new sharer`() {
    var convergence = ClockedConvergence(Self.gold)
    let (order, both) = (["2001:db8::2", "203.0.113.2"], [Self.ipv4, Self.ipv6])
    #expect(
      addresses(of: [sharer(port: 1, clusterIPs: both, addresses: order)], in: &convergence) == [
        order
      ])
    convergence.forget(ServiceKey(namespace: "default", name: "s1"))
    let services = [
      sharer(port: 1, clusterIPs: both),
      sharer(port: 2, clusterIPs: both, requesting: "203.0.113.2,2001:db8::2"),
    ]
    #expect(addresses(of: services, in: &convergence) == [order, order])
  }

  @Test(arguments: [false, true])
  func `Any Services share an address if only BGP announces it or the pool is full`(isFull: Bool) {
    var convergence =
      isFull
      ? configured([pool("gold", ["203.0.113.1/32", "2001:db8::1/128"])], layer2: ["gold"])
      : configured([Self.gold], bgp: ["gold"])
    let services = [
      sharer(port: 1, clusterIPs: [Self.ipv4, Self.ipv6]), sharer(port: 2, clusterIPs: [Self.ipv6]),
    ]
    #expect(addresses(of: services, in: &convergence).last == ["2001:db8::1"])
  }

  // MARK: Pools

  @Test(arguments: [nil, 0, 10] as [Int?], [false, true])
  func `An unadvertised pool comes last among pools of equal priority`(priority: Int?, isBGP: Bool)
  {
    let allocation = priority.map {
      IPAddressPool.ServiceAllocation(priority: $0, namespaces: ["default"])
    }
    let pools = [
      pool("a-new", ["198.51.100.0/29", "2001:db8::/125"], allocation: allocation),
      pool("old", ["203.0.113.0/31"], allocation: allocation),
    ]
    var convergence = configured(pools, layer2: isBGP ? [] : ["old"], bgp: isBGP ? ["old"] : [])
    let services = [service("a"), dualStackService("b"), service("c")]
    #expect(
      services.map { convergence.settle($0).service.allocatedFromPool } == ["old", "old", "a-new"])
  }

  @Test func `Priority outranks advertisements`() {
    let pinned = pool("pinned", ["198.51.100.0/29"], allocation: .init(namespaces: ["default"]))
    var convergence = configured([pinned, Self.gold], layer2: ["gold"])
    #expect(convergence.settle(service()).service.allocatedFromPool == "pinned")
  }

  @Test(arguments: ["renumbered", "deleted", "invalid", "replaced"])
  func `Only a Service's own pool matters while another pool is invalid`(change: String) {
    let spare = pool("spare", ["198.51.100.1/32"])
    var convergence = ClockedConvergence(Self.gold, spare)
    let web = convergence.settle(service()).service
    var broken = pool(change == "invalid" ? "gold" : "broken", ["nonsense"])
    if change == "replaced" { broken.spec.extensions = .init(replaces: ["gold"]) }
    convergence.configure([
      broken, change == "renumbered" ? pool("gold", spare.spec.addresses) : spare,
    ])
    convergence.adopt([web])
    let isKept = change == "invalid" || change == "replaced"
    #expect(
      convergence.settle(web).service.ingressIPs == (isKept ? web.ingressIPs : ["198.51.100.1"]))
  }

  // MARK: Misspelled annotations

  private static let pools = [gold, pool("private", ["10.0.0.0/29"], autoAssign: false)]

  @Test(arguments: [
    ("metallb.io/adress-pool", "private", false), ("metallb.io/adress-pool", "absent", false),
    ("metallb.io/adress-pool", "gold", true), ("metalb.io/address-pool", "private", false),
    ("metallb.universe.tf/pool-name", "private", false),
    ("metallb.io/loadBalancerIP", "10.0.0.1", false), ("metallb.io/ip", "nonsense", false),
    ("metallb.io/loadBalancerIP", "203.0.113.2", true), ("metallb.io/sharing-key", "true", false),
    ("metallb.io/sharing-key", "other", true), ("metallb.io/description", "private", true),
  ])
  func `A misspelled request leaves a new Service pending if it would change the address`(
    key: String, value: String, isAssigned: Bool
  ) {
    var convergence = configured(Self.pools)
    _ = convergence.settle(sharer(port: 1))
    let web = service(annotations: [key: value])
    convergence.adopt([web])
    let (decision, result) = convergence.settle(web)
    #expect(result.ingressIPs == (isAssigned ? ["203.0.113.2"] : []))
    #expect(
      decision.reasons == [isAssigned ? .ipAllocated : .allocationFailed, .unknownAnnotation])
    let retried = convergence.base.retryPending()
    #expect(retried == [])
    let existing = service("existing", addresses: ["203.0.113.4"], annotations: [key: value])
    #expect(convergence.settle(existing).service.ingressIPs == ["203.0.113.4"])
  }

  @Test func `Only a label with the exact name of an annotation counts as a request`() {
    var convergence = configured(Self.pools)
    let services = ["address-pool", "pool"].map {
      service($0, labels: ["metallb.io/\($0)": "private"])
    }
    #expect(addresses(of: services, in: &convergence) == [[], ["203.0.113.1"]])
  }

  // MARK: Names in events

  @Test(
    arguments: [
      "held", "retained", "lingering", "external", "external IP", "revoked", "second family",
    ],
    ["default", "team"])
  func `An event names another Service only within its namespace`(cause: String, namespace: String)
  {
    let pair = pool("gold", ["203.0.113.1/32", "2001:db8::1/128"])
    var convergence = ClockedConvergence(poolWithExtensions(pair, .init(retainFor: "1h")))
    var payments = service("payments") { $0.metadata.namespace = namespace }
    var web = service(created: 1, annotations: ["metallb.io/loadBalancerIPs": "203.0.113.1"])
    if cause == "external" {
      payments.spec?.type = "ClusterIP"
      payments.spec?.externalIPs = ["203.0.113.1"]
    }
    payments = convergence.settle(payments).service
    switch cause {
    case "retained": convergence.forget(ServiceKey(payments.namespacedName))
    case "lingering":
      payments.spec?.loadBalancerIP = "192.0.2.1"
      _ = convergence.converge(payments)
    case "external IP":
      web = service(clusterIPs: [Self.ipv6]) { $0.spec?.externalIPs = ["203.0.113.1"] }
    case "revoked": web = service(created: 1, addresses: ["203.0.113.1"])
    case "second family": web = dualStackService()
    default: break
    }
    var command = convergence
    command.base.namesAllServices = true
    #expect(command.converge(web).events.contains { $0.message.contains("payments") })
    let isNamed = convergence.converge(web).events.contains { $0.message.contains("payments") }
    #expect(isNamed == (namespace == "default"))
  }
}
