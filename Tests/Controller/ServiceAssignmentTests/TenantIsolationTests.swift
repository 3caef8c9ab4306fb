import IPAllocation
import KubernetesAPI
import MetalLBAPI
import Testing

@testable import ServiceAssignment

/// Tests that a tenant who writes Services cannot harm the Services of others.
@Suite struct TenantIsolationTests {
  private let gold = pool("gold", ["203.0.113.0/29"])

  @Test(arguments: ["annotations", "labels", "external IPs"])
  func `Thousands of entries cause only a few events`(field: String) {
    var convergence = ServiceConvergence(gold)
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
      var convergence = ServiceConvergence(gold)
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
    var convergence = ServiceConvergence(gold)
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
    var restarted = ServiceConvergence(gold)
    restarted.adopt([tenant, victim])
    #expect(restarted.settle(tenant).service.ingressIPs == ["203.0.113.1"])
    #expect(restarted.settle(victim).decision.update == nil)
  }
}
