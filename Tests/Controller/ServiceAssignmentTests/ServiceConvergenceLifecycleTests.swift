import ClusterConfiguration
import IPAllocation
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import Testing

@testable import ServiceAssignment

/// Tests behavior across multiple passes: restarts, pool changes, load balancer classes and pending Services.
struct ServiceConvergenceLifecycleTests {
  let gold = pool("gold", ["203.0.113.0/29"])

  func key(_ name: String) -> ServiceKey { ServiceKey(namespace: "default", name: name) }

  // MARK: Startup

  @Test func `At startup, existing addresses are adopted oldest first before any are allocated`() {
    var convergence = ClockedConvergence(pool("gold", ["203.0.113.0-203.0.113.1"]))
    let newer = service("a", created: 3, addresses: ["203.0.113.0"], pool: "gold")
    let old = service("b", created: 2, addresses: ["203.0.113.0"], pool: "gold")
    let waiting = service("c", created: 1)
    convergence.adopt([waiting, newer, old])
    let (decision, loser) = convergence.settle(newer)
    #expect(decision.reasons == [.clearAssignment, .ipAllocated])
    #expect(loser.ingressIPs == ["203.0.113.1"])
    #expect(
      convergence.settle(waiting).decision.outcome == .failed(.allocation(.exhausted([.ipv4]))))
    #expect(convergence.settle(old).decision.update == nil)
  }

  // MARK: Pool changes

  @Test func `Shrinking a pool reassigns only the Services that lose their address`() {
    var convergence = ClockedConvergence(gold)
    let first = convergence.settle(service("first")).service
    let second = convergence.settle(service("second")).service
    convergence.configure([pool("gold", ["203.0.113.1-203.0.113.7"])])
    #expect(convergence.settle(second).decision.update == nil)
    let (decision, moved) = convergence.settle(first)
    #expect(decision.reasons == [.clearAssignment, .ipAllocated])
    #expect(moved.ingressIPs == ["203.0.113.2"])
  }

  @Test func `Renaming a pool keeps its addresses and updates the pool annotation`() {
    var convergence = ClockedConvergence(gold)
    let web = convergence.settle(service()).service
    convergence.configure([pool("golden", ["203.0.113.0/29"])])
    let (decision, renamed) = convergence.settle(web)
    #expect(renamed.ingressIPs == web.ingressIPs)
    #expect(renamed.allocatedFromPool == "golden")
    #expect(decision.events == [])
  }

  @Test func `Disabling autoAssign does not release addresses`() {
    var convergence = ClockedConvergence(gold)
    let web = convergence.settle(service()).service
    convergence.configure([pool("gold", ["203.0.113.0/29"], autoAssign: false)])
    #expect(convergence.settle(web).decision.update == nil)
  }

  @Test func `A Service moves to another pool when its pool no longer selects it`() {
    var convergence = ClockedConvergence(gold)
    let web = convergence.settle(service()).service
    convergence.configure([
      pool("gold", ["203.0.113.0/29"], allocation: .init(namespaces: ["other"])),
      pool("silver", ["198.51.100.0/29"]),
    ])
    let (decision, moved) = convergence.settle(web)
    #expect(decision.reasons == [.clearAssignment, .ipAllocated])
    #expect(moved.allocatedFromPool == "silver")
  }

  @Test func `Enabling avoidBuggyIPs reassigns Services with excluded addresses`() {
    var convergence = ClockedConvergence(gold)
    let web = convergence.settle(service()).service
    convergence.configure([pool("gold", ["203.0.113.0/29"], avoidBuggyIPs: true)])
    #expect(convergence.settle(web).service.ingressIPs == ["203.0.113.1"])
  }

  @Test func `Removing a family from a pool releases both addresses of a dual-stack Service`() {
    var convergence = ClockedConvergence(pool("gold", ["203.0.113.0/29", "2001:db8::/125"]))
    let web = convergence.settle(dualStackService()).service
    convergence.configure([gold])
    let (decision, moved) = convergence.settle(web)
    #expect(moved.ingressIPs == ["203.0.113.0"])
    #expect(decision.reasons.contains(.clearAssignment))
  }

  @Test func `Adding a family to a pool gives a dual-stack Service its second address`() {
    var convergence = ClockedConvergence(gold)
    let web = convergence.settle(dualStackService()).service
    #expect(web.ingressIPs == ["203.0.113.0"])
    convergence.configure([pool("gold", ["203.0.113.0/29", "2001:db8::/125"])])
    #expect(convergence.settle(web).service.ingressIPs == ["203.0.113.0", "2001:db8::"])
  }

  // MARK: Invalid configuration

  @Test func `Services keep their addresses while their pool is invalid, even after a restart`() {
    var convergence = ClockedConvergence()
    var assembler = ConfigurationAssembler()
    let broken = pool("gold", ["203.0.113.0/29", "x"])
    _ = convergence.configure(
      assembler.assemble(ConfigurationSources(ipAddressPools: [broken])))
    let web = service("web", addresses: ["203.0.113.3"], pool: "gold")
    convergence.adopt([web])
    #expect(
      convergence.settle(web).decision == ServiceDecision(outcome: .kept([ip("203.0.113.3")])))
    let fresh = convergence.settle(service("fresh")).decision
    #expect(fresh.outcome == .failed(.allocation(.noEligiblePool)))

    _ = convergence.configure(assembler.assemble(ConfigurationSources(ipAddressPools: [gold])))
    convergence.adopt([web])
    #expect(convergence.settle(web).decision.update == nil)
    #expect(convergence.allocator.services(on: ip("203.0.113.3")) == [key("web")])
  }

  @Test(arguments: [["203.0.113.3", "192.0.2.7", "192.0.2.8"], ["203.0.113.3", "192.0.2.7"]])
  func `Unmanaged addresses are not claimed while a pool is invalid`(addresses: [String]) {
    var convergence = ClockedConvergence()
    var assembler = ConfigurationAssembler()
    let silver = pool("silver", ["198.51.100.0/29"])
    let web = service(
      "web", addresses: addresses, pool: "gold",
      annotations: ["metallb.io/last-addresses": "default/web=203.0.113.3"])
    // Without the invalid pool, the controller cannot determine which address it assigned, so all are kept and none is
    // added.
    _ = convergence.configure(
      assembler.assemble(
        ConfigurationSources(ipAddressPools: [silver, pool("gold", ["203.0.113.0/29", "x"])])))
    convergence.adopt([web])
    #expect(convergence.settle(web).decision == ServiceDecision(outcome: .kept([])))
    // A different invalid pool does not affect an address whose pool is known.
    _ = convergence.configure(
      assembler.assemble(
        ConfigurationSources(ipAddressPools: [gold, pool("silver", ["x"])])))
    convergence.adopt([web])
    let (decision, same) = convergence.settle(web)
    #expect(decision.update == nil)
    #expect(same.ingressIPs == addresses)
    #expect(convergence.allocator.services(on: ip("203.0.113.3")) == [key("web")])
  }

  @Test func `A Service with only unmanaged addresses and no pool annotation gets an address`() {
    var convergence = ClockedConvergence()
    var assembler = ConfigurationAssembler()
    _ = convergence.configure(
      assembler.assemble(
        ConfigurationSources(ipAddressPools: [gold, pool("silver", ["x"])])))
    let web = convergence.settle(service("web", addresses: ["192.0.2.7", "192.0.2.8"])).service
    #expect(web.ingressIPs == ["203.0.113.0", "192.0.2.7", "192.0.2.8"])
  }

  @Test func `Deleting a pool takes effect only after all invalid pools are fixed`() {
    var convergence = ClockedConvergence(gold)
    var assembler = ConfigurationAssembler()
    let web = convergence.settle(service()).service
    _ = convergence.configure(
      assembler.assemble(ConfigurationSources(ipAddressPools: [pool("silver", ["x"])])))
    #expect(convergence.settle(web).decision.update == nil)
    _ = convergence.configure(
      assembler.assemble(
        ConfigurationSources(ipAddressPools: [pool("silver", ["198.51.100.0/29"])])))
    #expect(convergence.settle(web).service.ingressIPs == ["198.51.100.0"])
  }

  // MARK: Class

  @Test(
    arguments: [
      (nil, nil, true), (nil, "x", false), ("x", nil, false), ("x", "x", true), ("x", "y", false),
      ("", nil, true), ("", "x", false),
    ] as [(String?, String?, Bool)])
  func `Only the configured class is handled`(ownClass: String?, class: String?, isHandled: Bool) {
    var convergence = ClockedConvergence(gold, loadBalancerClass: ownClass)
    let decision = convergence.converge(service { $0.spec?.loadBalancerClass = `class` })
    #expect((decision.update != nil) == isHandled)
    #expect((decision.outcome == .ignored) == !isHandled)
  }

  @Test func `A Service of another class is ignored regardless of its status`() {
    var convergence = ClockedConvergence(gold)
    let decision = convergence.converge(
      service(addresses: ["203.0.113.1"], pool: "gold") { $0.spec?.loadBalancerClass = "x" })
    #expect(decision == ServiceDecision(outcome: .ignored))
  }

  @Test func `A Service that no longer matches the class releases its address`() {
    var convergence = ClockedConvergence(gold, loadBalancerClass: "x")
    var web = convergence.settle(service { $0.spec?.loadBalancerClass = "x" }).service
    web.spec?.type = "ClusterIP"
    web.spec?.loadBalancerClass = nil
    web.status = nil
    let (decision, released) = convergence.settle(web)
    #expect(decision.outcome == .released)
    #expect(released.allocatedFromPool == nil)
    #expect(convergence.allocator.services(on: ip("203.0.113.0")) == [])
    #expect(convergence.settle(released).decision == ServiceDecision(outcome: .ignored))
  }

  // MARK: Waiting

  @Test func `A deletion frees an address for the oldest waiting Service`() {
    var convergence = ClockedConvergence(pool("gold", ["203.0.113.1"]))
    _ = convergence.settle(service("holder"))
    for (name, age) in [("young", 3), ("old", 2), ("middle", 2)] as [(String, Int64)] {
      _ = convergence.settle(service(name, created: age))
    }
    _ = convergence.base.retryPending()
    #expect(!convergence.shouldRetryPending)
    convergence.forget(key("holder"))
    #expect(convergence.shouldRetryPending)
    #expect(convergence.base.retryPending() == [key("middle")])
    #expect(!convergence.shouldRetryPending)
    let (decision, served) = convergence.settle(service("middle", created: 2))
    #expect(served.ingressIPs == ["203.0.113.1"])
    #expect(decision.reasons == [.ipAllocated])
    #expect(convergence.pendingRequests.count == 2)
  }

  @Test func `Moving a Service to another pool frees its address for a waiting Service`() {
    var convergence = ClockedConvergence(
      pool("gold", ["203.0.113.1"]), pool("silver", ["198.51.100.1"], autoAssign: false))
    var holder = convergence.settle(service("holder")).service
    _ = convergence.settle(service("waiter"))
    holder.metadata.annotations["metallb.io/address-pool"] = "silver"
    _ = convergence.settle(holder)
    #expect(convergence.shouldRetryPending)
    #expect(convergence.base.retryPending() == [key("waiter")])
  }

  @Test func `A released port goes to a Service that is waiting for it`() {
    var convergence = ClockedConvergence(pool("gold", ["203.0.113.1"]))
    let shared = ["metallb.io/allow-shared-ip": "k"]
    var holder = service("holder", annotations: shared)
    holder.spec?.ports = [Service.Port(port: 80), Service.Port(port: 81)]
    holder = convergence.settle(holder).service
    let waiter = service("waiter", annotations: shared, port: 81)
    let rejected = convergence.settle(waiter).decision
    #expect(rejected.reasons == [.allocationFailed])
    holder.spec?.ports = [Service.Port(port: 80)]
    _ = convergence.settle(holder)
    #expect(convergence.base.retryPending() == [key("waiter")])
  }

  @Test func `A Service waiting for a second family gets it when an address is freed`() {
    var convergence = ClockedConvergence(pool("gold", ["203.0.113.0/29", "2001:db8::1"]))
    _ = convergence.settle(service("holder", clusterIPs: ["fd96::2"]))
    let (first, web) = convergence.settle(dualStackService())
    #expect(web.ingressIPs == ["203.0.113.0"])
    #expect(first.reasons == [.ipAllocated, .additionalAssignFailed])
    #expect(convergence.settle(web).decision.reasons == [])
    convergence.forget(key("holder"))
    #expect(convergence.base.retryPending() == [key("web")])
    let (decision, complete) = convergence.settle(web)
    #expect(complete.ingressIPs == ["203.0.113.0", "2001:db8::1"])
    #expect(decision.reasons == [.ipAllocated])
  }

  @Test func `A Service stops waiting when it is deleted or changes its type`() {
    var convergence = ClockedConvergence(pool("gold", ["203.0.113.1"]))
    _ = convergence.settle(service("holder"))
    _ = convergence.settle(service("a"))
    _ = convergence.settle(service("b"))
    #expect(convergence.pendingRequests.count == 2)
    convergence.forget(key("a"))
    _ = convergence.settle(service("b") { $0.spec?.type = "NodePort" })
    #expect(convergence.pendingRequests.count == 0)
    convergence.forget(key("holder"))
    #expect(!convergence.shouldRetryPending)
  }

  @Suite struct Long {
    @Test func `An address requested by ten thousand Services goes to the oldest first`()
      throws
    {
      var convergence = ClockedConvergence(pool("a", ["10.0.0.0/24"]))
      let services = (0..<10_000).map { index in
        service(
          "s\(index)", created: Int64(index),
          annotations: ["metallb.io/loadBalancerIPs": "10.0.0.7"])
      }
      let first = services.map { convergence.settle($0).decision }
      #expect(first.filter { $0.update != nil }.count == 1)
      #expect(first.first?.update?.ingressIPs == ["10.0.0.7"])
      let conflict = AllocationError.held(
        try #require(IPAddress("10.0.0.7")), by: ServiceKey(namespace: "default", name: "s0"),
        .holderDoesNotShare)
      #expect(
        first.last?.events.map(\.message) == [
          "Failed to allocate IP for \"default/s9999\": \(conflict)"
        ])
      #expect(convergence.pendingRequests.count == 9999)
      // An unchanged failure is reported only once.
      #expect(services.dropFirst().allSatisfy { convergence.settle($0).decision.events.isEmpty })
      convergence.forget(ServiceKey(namespace: "default", name: "s0"))
      #expect(convergence.base.retryPending() == [ServiceKey(namespace: "default", name: "s1")])
      #expect(convergence.pendingRequests.count == 9998)
    }
  }
}

struct ServiceIntentTests {
  struct Row: Sendable, CustomTestStringConvertible {
    var field: String?
    var annotation: String?
    var expected: Result<[IPAddress], ServiceIntent.RequestError>
    var testDescription: String { "\(field ?? "-") \(annotation ?? "-")" }
  }

  @Test(
    arguments: [
      Row(field: nil, annotation: nil, expected: .success([])),
      Row(field: "", annotation: "", expected: .success([])),
      Row(field: "203.0.113.1", annotation: nil, expected: .success([ip("203.0.113.1")])),
      Row(
        field: nil, annotation: " 203.0.113.1 ,2001:db8::1",
        expected: .success([ip("203.0.113.1"), ip("2001:db8::1")])),
      Row(
        field: "203.0.113.1", annotation: "203.0.113.1",
        expected: .failure(.bothFieldAndAnnotation)),
      Row(
        field: nil, annotation: "203.0.113.1,\r\n\u{a0}2001:db8::1\n",
        expected: .success([ip("203.0.113.1"), ip("2001:db8::1")])),
      Row(field: nil, annotation: "::ffff:203.0.113.1", expected: .success([ip("203.0.113.1")])),
      Row(field: "::ffff:203.0.113.1", annotation: nil, expected: .success([ip("203.0.113.1")])),
      Row(field: "x", annotation: nil, expected: .failure(.invalidAddress("x"))),
      Row(field: nil, annotation: "203.0.113.1,", expected: .failure(.invalidAddress(""))),
      Row(
        field: nil, annotation: "203.0.113.1,203.0.113.2",
        expected: .failure(.sameFamily(ip("203.0.113.1"), ip("203.0.113.2")))),
      Row(field: nil, annotation: "a,b,c", expected: .failure(.tooManyAddresses(["a", "b", "c"]))),
    ])
  func `A requested address is read from the spec field or the annotation`(row: Row) {
    var annotations: [String: String] = [:]
    annotations["metallb.io/loadBalancerIPs"] = row.annotation
    let intent = ServiceIntent(
      service(annotations: annotations) { $0.spec?.loadBalancerIP = row.field })
    #expect(intent.requestedAddresses == row.expected)
  }
}
