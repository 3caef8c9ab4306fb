import ClusterConfiguration
import IPAllocation
import KubernetesAPI
import Testing

@testable import MetalLBAPI
@testable import ServiceAssignment

/// Tests the assignment of addresses from pools with `localSharing`.
struct LocalSharingTests {
  private let address = "203.0.113.1"

  private func sharedPool(_ state: FeatureState?, _ range: String = "203.0.113.1/32")
    -> IPAddressPool
  {
    var pool = pool("public", [range])
    pool.spec.extensions = .init(localSharing: state)
    return pool
  }

  private func local(_ name: String, created age: Int64 = 0, port: Int, key: String = "key")
    -> Service
  {
    service(name, created: age, annotations: ["metallb.io/allow-shared-ip": key], port: port) {
      $0.spec?.externalTrafficPolicy = .local
      $0.spec?.selector = ["app": name]
    }
  }

  @Test(arguments: ["203.0.113.1/32", "203.0.113.1-203.0.113.9"])
  func `Local Services with different selectors share an address`(range: String) {
    var convergence = ClockedConvergence(sharedPool(.enabled, range))
    #expect(convergence.settle(local("web", port: 443)).service.ingressIPs == [address])
    #expect(convergence.settle(local("mail", port: 25)).service.ingressIPs == [address])
  }

  @Test func `A change of the sharing terms is detected regardless of the condition's message`() {
    var convergence = ClockedConvergence(sharedPool(.enabled))
    var web = convergence.settle(local("web", port: 443)).service
    web.status?.conditions?[0].message = "other text"
    #expect(!ServiceStatusView.hasChangedSharing(web))
    web.metadata.annotations["metallb.io/allow-shared-ip"] = "other"
    #expect(ServiceStatusView.hasChangedSharing(web))
  }

  @Test func `The other conditions for sharing still apply`() {
    var convergence = ClockedConvergence(sharedPool(.enabled))
    _ = convergence.settle(local("web", port: 443))
    var cluster = local("cluster", port: 22)
    cluster.spec?.externalTrafficPolicy = .cluster
    for other in [local("port", port: 443), local("key", port: 25, key: "other"), cluster] {
      #expect(convergence.settle(other).service.ingressIPs == [], "\(other.metadata.name)")
    }
  }

  @Test func `Without the setting, the event names it, and enabling it assigns the address`() {
    var convergence = ClockedConvergence(sharedPool(nil))
    _ = convergence.settle(local("web", port: 443))
    let (decision, mail) = convergence.settle(local("mail", port: 25))
    #expect(mail.ingressIPs == [])
    #expect(decision.events.contains { $0.message.contains("localSharing") })
    convergence.configure([sharedPool(.enabled)])
    #expect(convergence.settle(mail).service.ingressIPs == [address])
  }

  @Test(arguments: ["web", "mail"])
  func `Turning the setting off leaves the address to the oldest Service`(oldest: String) {
    var convergence = ClockedConvergence(sharedPool(.enabled))
    let services = [("web", 443), ("mail", 25)].map { name, port in
      convergence.settle(local(name, created: name == oldest ? 1 : 2, port: port)).service
    }
    var assembler = ConfigurationAssembler()
    let plan = AssignmentPlan(
      services: services,
      before: assembler.assemble(ConfigurationSources(ipAddressPools: [sharedPool(.enabled)])),
      after: assembler.assemble(ConfigurationSources(ipAddressPools: [sharedPool(.disabled)])))
    #expect(plan.changes.map(\.kind) == [.loses] && plan.changes.first?.service.name != oldest)

    convergence.configure([sharedPool(.disabled)])
    convergence.adopt(services)
    for service in services {
      let expected = service.metadata.name == oldest ? [address] : []
      #expect(convergence.settle(service).service.ingressIPs == expected)
    }
  }

  @Test func `A restart keeps the shared address, and the last holder releases it`() {
    var convergence = ClockedConvergence(sharedPool(.enabled))
    let services = [local("web", port: 443), local("mail", port: 25)].map {
      convergence.settle($0).service
    }
    convergence = ClockedConvergence(sharedPool(.enabled))
    convergence.adopt(services)
    for service in services { #expect(convergence.settle(service).decision.update == nil) }
    for service in services { convergence.forget(ServiceKey(service.namespacedName)) }
    #expect(convergence.settle(service("alone")).service.ingressIPs == [address])
  }
}
