import ClusterConfiguration
import IPAllocation
import KubernetesAPI
import Testing

@testable import MetalLBAPI
@testable import ServiceAssignment

/// Tests that a tenant who writes Services cannot harm the Services of others.
@Suite struct TenantIsolationTests {
  private let gold = pool("gold", ["203.0.113.0/29"])

  @Test(arguments: ["annotations", "labels", "external IPs"])
  func `Thousands of entries cause only a few events`(field: String) {
    var convergence = ClockedConvergence(gold)
    let entries = Dictionary(
      uniqueKeysWithValues: (0..<5000).map { ("metallb.io/address-pool\($0)", "") })
    let tenant = service {
      if field == "annotations" { $0.metadata.annotations = entries }
      if field == "labels" { $0.metadata.labels = entries }
      if field == "external IPs" { $0.spec?.externalIPs = (0..<5000).map { "203.0.113.\($0 % 8)" } }
    }
    #expect(convergence.settle(tenant).decision.events.count < 10)
  }

  /// The keys include `ip-configured-on-nodes`, which the controller used to trust.
  @Test(arguments: ServiceAnnotation.allCases.map(\.key) + ["metallb.io/ip-configured-on-nodes"])
  func `No annotation withholds an address after its Service is deleted`(key: String) {
    for value in ["203.0.113.0", "203.0.113.0=worker", "default/tenant=203.0.113.0", "gold", "3"] {
      var convergence = ClockedConvergence(gold)
      let tenant = convergence.settle(service("tenant", annotations: [key: value])).service
      _ = convergence.settle(tenant)
      convergence.forget(ServiceKey(tenant.namespacedName))
      #expect(convergence.allocator.counters(ofPool: "gold")?.ipv4.assigned == 0)
      #expect(convergence.allocator.excludedAddresses == [])
    }
  }

  @Test(arguments: ["port", "key", "no key", "traffic policy"], [Int64(1), 3])
  func `The Service that changed while the controller was down loses a shared address`(
    change: String, created: Int64
  ) {
    var convergence = ClockedConvergence(gold)
    let key = "metallb.io/allow-shared-ip"
    var tenant = convergence.settle(service("tenant", created: created, annotations: [key: "k"]))
      .service
    let victim = convergence.settle(
      service("victim", created: 2, annotations: [key: "k"], port: 81)
    )
    .service
    #expect(victim.ingressIPs == tenant.ingressIPs)
    switch change {
    case "port": tenant.spec?.ports = [Service.Port(port: 81)]
    case "traffic policy":
      tenant.spec?.externalTrafficPolicy = "Local"
      tenant.spec?.selector = ["a": "b"]
    default: tenant.metadata.annotations[key] = change == "key" ? "other" : nil
    }
    var restarted = ClockedConvergence(gold)
    restarted.adopt([tenant, victim])
    #expect(restarted.settle(tenant).service.ingressIPs == ["203.0.113.1"])
    #expect(restarted.settle(victim).decision.update == nil)
  }

  @Test func `A relist does not give a shared address to the Service that broke the sharing`() {
    var convergence = ClockedConvergence(gold)
    let key = "metallb.io/allow-shared-ip"
    var tenant = convergence.settle(service("tenant", annotations: [key: "k"])).service
    var victim = service("victim", created: 1, annotations: [key: "k"], port: 81)
    victim = convergence.settle(victim).service
    tenant.metadata.annotations[key] = "other"
    victim.spec?.ports = [Service.Port(port: 82)]
    convergence.readopt([tenant, victim])
    #expect(convergence.settle(tenant).service.ingressIPs == ["203.0.113.1"])
    #expect(convergence.settle(victim).service.ingressIPs == ["203.0.113.0"])
  }

  @Test func `Only a move away from an address that the Service may keep is no revocation`() {
    var convergence = ClockedConvergence(pool("gold", ["203.0.113.0/29", "fd00::/125"]))
    var tenant = convergence.settle(dualStackService()).service
    tenant.spec?.clusterIPs = ["10.96.0.1"]
    tenant.spec?.ipFamilyPolicy = "SingleStack"
    let (singleStack, stored) = convergence.settle(tenant)
    #expect(singleStack.isRevocation)
    tenant = stored
    tenant.spec?.loadBalancerIP = "203.0.113.7"
    let move = convergence.converge(tenant)
    #expect(move.update?.ingressIPs == ["203.0.113.7"] && !move.isRevocation)
  }

  @Test func `The retentions of one namespace do not displace those of another`() {
    var convergence = ClockedConvergence(
      poolWithExtensions(pool("gold", ["10.0.0.0/16"]), .init(retainFor: "1h")))
    let names = (0..<7000).map { index in
      NamespacedName(
        namespace: index == 0 ? "shop" : String(repeating: "t", count: 63),
        name: String(repeating: "s", count: 58) + "\(index)")
    }
    convergence.restoreRetentions(
      names.enumerated().map { index, name in
        RetainedAddresses(
          service: name, addresses: [ip("10.0.\(index / 256).\(index % 256)")],
          retainedSince: Timestamp(seconds: Int64(index)))
      })
    let entries = convergence.base.limitRetentions()
    #expect(entries.reduce(0) { $0 + $1.key.utf8.count + $1.value.utf8.count } < 1 << 20)
    let stored = Set(entries.map(\.service))
    #expect([0, 1, 6999].map { stored.contains(names[$0]) } == [true, false, true])
    #expect(convergence.allocator.retentions.count == entries.count)
  }

  @Test func `One namespace causes a limited number of attempts to move replacements`() {
    var convergence = ClockedConvergence(pool("gold", ["10.0.0.0/32"]))
    let working = convergence.settle(service("working")).service
    convergence.configure([pool("gold", ["10.1.0.0/32"])])
    let requests = (0..<100).map { service("tenant\($0)") { $0.spec?.loadBalancerIP = "10.1.0.0" } }
    convergence.adopt([working] + requests)
    #expect(convergence.futileRequests["default"]?.count == 16)
    #expect(convergence.settle(working).service.ingressIPs == ["10.1.0.0"])
  }
}
