import ClusterConfiguration
import IPAllocation
import KubernetesAPI
import NetworkAddresses
@testable import ServiceAssignment
import Testing

@testable import MetalLBAPI

private let gold = pool("gold", ["203.0.113.1-203.0.113.4"])
private let silver = pool("silver", ["198.51.100.1-198.51.100.4"])

/// Returns a Service as a backup tool restores it: with its annotations, but without a status.
private func restoredService(
  _ name: String, _ address: String, pool: String = "gold", created: Int64 = 0
)
  -> Service
{
  service(
    name, created: created, pool: pool,
    annotations: ["metallb.io/last-addresses": "default/\(name)=\(address)"])
}

private func requestingService(_ name: String, _ address: String, namespace: String = "default")
  -> Service
{
  service(name, created: 9, annotations: ["metallb.io/loadBalancerIPs": address]) {
    $0.metadata.namespace = namespace
  }
}

extension ClockedConvergence {
  /// Converges the Service and returns its addresses.
  fileprivate mutating func settledAddresses(of service: Service) -> [String] {
    settle(service).service.ingressIPs
  }

  fileprivate mutating func delete(_ name: String) {
    forget(ServiceKey(namespace: "default", name: name))
  }
}

@Suite struct LastAddressesTests {
  @Test func `The annotation is written with the status and restores the addresses in order`() {
    let both = pool("gold", ["203.0.113.0/29", "2001:db8::/125"])
    var first = ClockedConvergence(both)
    var exported = first.settle(dualStackService(addresses: ["2001:db8::5", "203.0.113.3"])).service
    #expect(
      exported.metadata.annotations["metallb.io/last-addresses"]
        == "default/web=2001:db8::5,203.0.113.3")
    exported.status = nil
    var second = ClockedConvergence(both)
    #expect(second.settledAddresses(of: exported) == ["2001:db8::5", "203.0.113.3"])
  }

  @Test(arguments: [
    "default/other=203.0.113.3",  // copied from another Service
    "default/web=203.0.113.4",  // in use
    "default/web=198.51.100.1",  // pool without autoAssign
    "default/web=192.0.2.1",  // pool of another namespace
    "default/web=10.0.0.1",  // no pool
  ])
  func `The annotation cannot be used to bypass the allocation rules`(text: String) {
    var convergence = ClockedConvergence(
      gold, pool("manual", ["198.51.100.1"], autoAssign: false),
      pool("team", ["192.0.2.1"], allocation: .init(namespaces: ["team"])))
    _ = convergence.settle(requestingService("holder", "203.0.113.4"))
    let (decision, result) = convergence.settle(
      service(annotations: ["metallb.io/last-addresses": text]))
    #expect(result.ingressIPs == ["203.0.113.1"] && decision.reasons == [.ipAllocated])
  }

  @Test(arguments: ["203.0.113.3", "=", "default/web=", "default/web=gold", "web=203.0.113.3"])
  func `A malformed annotation is ignored with an event`(text: String) {
    var convergence = ClockedConvergence(gold)
    let (decision, result) = convergence.settle(
      service(annotations: ["metallb.io/last-addresses": text]))
    #expect(result.ingressIPs == ["203.0.113.1"])
    #expect(decision.reasons == [.ipAllocated, .invalidAnnotation])
  }

  @Test(arguments: [false, true])
  func `Requested addresses are allocated first, then previous ones, then the rest`(isWaiting: Bool)
  {
    let services = [
      service("automatic", created: 1), restoredService("displaced", "203.0.113.1", created: 2),
      restoredService("previous", "203.0.113.2", created: 3),
      requestingService("explicit", "203.0.113.1"),
    ]
    var convergence = ClockedConvergence(gold)
    if isWaiting {
      for index in 0..<4 { _ = convergence.settle(service("old\(index)")) }
      for service in services { _ = convergence.settle(service) }
      for index in 0..<4 { convergence.delete("old\(index)") }
      _ = convergence.base.retryPending()
    } else {
      convergence.adopt(services)
    }
    let assigned = services.flatMap { convergence.settledAddresses(of: $0) }
    #expect(assigned == ["203.0.113.3", "203.0.113.4", "203.0.113.2", "203.0.113.1"])
  }

  @Test func `An explicit request has priority even if another load balancer left a status`() {
    let migrated = service("migrated", created: 9, addresses: ["10.0.0.7"]) {
      $0.spec?.loadBalancerIP = "203.0.113.1"
    }
    var convergence = ClockedConvergence(gold)
    convergence.adopt([service(), migrated])
    #expect(convergence.settledAddresses(of: service()) == ["203.0.113.2"])
    #expect(convergence.settledAddresses(of: migrated) == ["203.0.113.1"])
  }

  @Test func `Services keep their addresses while pools are deleted and restored one at a time`() {
    var convergence = ClockedConvergence(gold, silver)
    convergence.now = Timestamp(seconds: 100)
    let web = convergence.settle(service(addresses: ["198.51.100.3"])).service
    for pools in [[], [gold], [gold, silver]] {
      convergence.configure(pools)
      convergence.adopt([web])
      #expect(convergence.settle(web).decision.update == nil)
    }
  }

  @Test func `A Service loses its address 30 seconds after the last pool is deleted`() {
    var convergence = ClockedConvergence(gold)
    convergence.now = Timestamp(seconds: 100)
    let web = convergence.settle(service(addresses: ["203.0.113.3"], pool: "gold")).service
    convergence.configure([])
    #expect(convergence.settle(web).decision.retryAfter == .seconds(30))
    convergence.now = Timestamp(seconds: 130)
    let unconfirmed = convergence.settle(web).decision
    #expect(unconfirmed.needsConfigurationCheck && unconfirmed.update == nil)
    #expect(
      convergence.base.confirmConfiguration(at: Timestamp(seconds: 130)).map(\.name) == ["web"])
    let released = convergence.settle(web).service
    #expect(released.ingressIPs == [])
    #expect(convergence.settle(released).decision.retryAfter == nil)
    convergence.configure([gold])
    #expect(convergence.settledAddresses(of: released) == ["203.0.113.3"])
  }

  @Test(arguments: [20, 60, 3600] as [Int64], [false, true])
  func `Every address returns if the pools are restored one at a time after any delay`(
    delay: Int64, restartsController: Bool
  ) {
    let bronze = pool("bronze", ["192.0.2.1-192.0.2.4"])
    let addresses = ["192.0.2.2", "198.51.100.3", "203.0.113.1"]
    var convergence = ClockedConvergence(gold, silver, bronze)
    var services = addresses.enumerated().map {
      convergence.settle(service("s\($0.offset)", addresses: [$0.element])).service
    }
    func setPools(_ pools: [IPAddressPool], at seconds: Int64) {
      convergence.now = Timestamp(seconds: seconds)
      convergence.configure(pools)
      _ = convergence.base.confirmConfiguration(at: Timestamp(seconds: seconds))
      convergence.adopt(services)
      services = services.map { convergence.settle($0).service }
    }
    setPools([gold], at: 0)
    setPools([], at: 1)
    setPools([], at: delay)
    #expect(services.flatMap(\.ingressIPs) == (delay < 30 ? addresses : []))
    if restartsController { convergence = ClockedConvergence(gold) }
    services.append(service("newcomer"))
    setPools([], at: delay)
    setPools([gold], at: delay + 1)
    setPools([gold, silver], at: delay + 10)
    setPools([gold, silver, bronze], at: delay + 19)
    // Two addresses are set aside for the Services that still have a status, in case their pools do not return.
    let newcomerAddress = delay < 30 ? "203.0.113.4" : "203.0.113.2"
    #expect(services.flatMap(\.ingressIPs) == addresses + [newcomerAddress])
  }

  @Test(arguments: ["203.0.113.0/29", "2001:db8::/125"], [false, true])
  func `A PreferDualStack Service that loses one family moves to a pool with both`(
    remainingRange: String, isRestored: Bool
  ) {
    var convergence = ClockedConvergence(pool("gold", ["203.0.113.0/29", "2001:db8::/125"]))
    var web = convergence.settle(dualStackService()).service
    let pools = [
      pool("gold", [remainingRange]), pool("silver", ["198.51.100.1/32", "2001:db8:1::1/128"]),
    ]
    if isRestored {
      convergence.delete("web")
      web.status = nil
    }
    convergence.configure(pools)
    convergence.adopt([web])
    #expect(convergence.settledAddresses(of: web) == ["198.51.100.1", "2001:db8:1::1"])
  }

  @Test func `A Service that still has its status does not prolong the wait for a restore`() {
    var convergence = ClockedConvergence(gold)
    convergence.now = Timestamp(seconds: 100)
    let web = convergence.settle(service()).service
    convergence.configure([])
    _ = convergence.settle(web)
    convergence.configure([silver])
    convergence.now = Timestamp(seconds: 105)
    _ = convergence.settle(web)
    #expect(convergence.lastRestoreActivity == Timestamp(seconds: 100))
  }

  @Test func `A restored Service waits only briefly for a missing pool`() {
    var convergence = ClockedConvergence(gold)
    let web = restoredService("web", "198.51.100.3", pool: "silver")
    convergence.now = Timestamp(seconds: 100)
    let decision = convergence.settle(web).decision
    #expect(
      decision.outcome == .failed(.waitingForPool("silver")) && decision.retryAfter == .seconds(10))
    convergence.now = Timestamp(seconds: 110)
    #expect(convergence.settledAddresses(of: web) == ["203.0.113.1"])
  }

  /// The newcomer takes the first address of each family in `newcomer`.
  @Test(arguments: [["10.96.0.1"], ["fd96::1"], ["10.96.0.1", "fd96::1"]], [false, true])
  func `A Service that is created before a restore displaces only one Service`(
    newcomer: [String], isControllerRunning: Bool
  ) {
    let both = pool("gold", ["203.0.113.0/27", "2001:db8::/123"])
    var original = ClockedConvergence(both)
    let backup = (0..<30).map { original.settle(dualStackService("s\($0)")).service }
    var restored = backup
    for index in restored.indices { restored[index].status = nil }
    var convergence = ClockedConvergence(both)
    let first = convergence.settle(service("new", clusterIPs: newcomer)).service
    convergence.now = Timestamp(seconds: 0)
    if !isControllerRunning { convergence.adopt([first] + restored) }
    // The restore takes longer than the quiet period, and the displaced Service is retried throughout.
    for index in restored.indices {
      convergence.now = Timestamp(seconds: Int64(index))
      for retried in [index, 0] {
        restored[retried] = convergence.settle(restored[retried]).service
      }
    }
    convergence.now = Timestamp(seconds: 40)
    restored = restored.map { convergence.settle($0).service }
    #expect(restored.allSatisfy { $0.ingressIPs.count == 2 })
    #expect(zip(backup, restored).count { $0.ingressIPs != $1.ingressIPs } == 1)
  }

  enum RestoreOrder: CaseIterable { case servicesLast, poolsLast, controllerLast }

  /// Both kinds of Service can have fewer addresses than they ask for.
  @Test(arguments: [false, true], RestoreOrder.allCases)
  func `A restored Service that lacked an address does not take that of another one`(
    hasAddressCount: Bool, order: RestoreOrder
  ) {
    let previous = hasAddressCount ? "203.0.113.3" : "2001:db8::3"
    var partial =
      hasAddressCount
      ? service(addresses: [previous], pool: "gold", annotations: ["metallb.io/addresses": "2"])
      : dualStackService(addresses: [previous], pool: "gold")
    partial.status = nil
    var later = restoredService("later", "203.0.113.1", created: 1)
    let both = pool("gold", ["203.0.113.1-203.0.113.3", "2001:db8::3"])
    var convergence = ClockedConvergence(both)
    convergence.now = Timestamp(seconds: 100)
    switch order {
    case .servicesLast: break
    case .controllerLast: convergence.adopt([partial, later])
    case .poolsLast:
      convergence.configure([])
      partial = convergence.settle(partial).service
      convergence.configure([both])
      convergence.adopt([partial])
    }
    partial = convergence.settle(partial).service
    convergence.now = Timestamp(seconds: 105)
    later = convergence.settle(later).service
    convergence.now = Timestamp(seconds: 115)
    #expect(later.ingressIPs == ["203.0.113.1"])
    #expect(convergence.settledAddresses(of: partial) == [previous, "203.0.113.2"])
  }

  @Test func `A pool that replaces another one also serves requests for the old name`() {
    var convergence = ClockedConvergence(gold)
    let web = convergence.settle(service(annotations: ["metallb.io/address-pool": "gold"])).service
    let renamed = poolWithExtensions(pool("public", gold.spec.addresses), .init(replaces: ["gold"]))
    for pools in [[gold, renamed], [renamed]] {
      convergence.configure(pools)
      let result = convergence.settle(web).service
      #expect(result.ingressIPs == web.ingressIPs && result.allocatedFromPool == "public")
    }
  }

  @Test func `A request for a replaced pool uses all of its replacements`() {
    var convergence = ClockedConvergence(
      pool("spare", ["198.51.100.0/28"]),
      poolWithExtensions(pool("x", ["203.0.113.1/32"]), .init(replaces: ["main"])),
      poolWithExtensions(pool("y", ["203.0.113.2/32"]), .init(replaces: ["main"])))
    let services = ["a", "b", "c"].map {
      service($0, annotations: ["metallb.io/address-pool": "main"])
    }
    let addresses = services.map { convergence.settledAddresses(of: $0) }
    #expect(addresses == [["203.0.113.1"], ["203.0.113.2"], []])
    convergence.delete("b")
    let retried = convergence.base.retryPending()
    #expect(retried.map(\.name) == ["c"])
    #expect(convergence.settledAddresses(of: services[2]) == ["203.0.113.2"])
  }
}

@Suite struct RetentionTests {
  private let retainingPool = poolWithExtensions(gold, .init(retainFor: "1h"))

  /// Returns a `ClockedConvergence` in which `a` (203.0.113.1) and then `b` (203.0.113.2) have been deleted.
  private func makeConvergenceWithDeletedServices() -> ClockedConvergence {
    var convergence = ClockedConvergence(retainingPool)
    for name in ["a", "b"] { _ = convergence.settle(service(name)) }
    for (name, time) in [("a", Int64(100)), ("b", 200)] {
      convergence.now = Timestamp(seconds: time)
      convergence.delete(name)
    }
    return convergence
  }

  @Test func `A retained address cannot be taken through another Service's annotation`() {
    var convergence = makeConvergenceWithDeletedServices()
    let other = service(
      "other", annotations: ["metallb.io/last-addresses": "default/other=203.0.113.1"])
    #expect(convergence.settledAddresses(of: other) == ["203.0.113.3"])
    #expect(convergence.settledAddresses(of: service("b")) == ["203.0.113.2"])
    #expect(
      convergence.retainedAddresses.filter { $0.retainedSince != nil }.map(\.key) == ["default.a"])
  }

  @Test func `Only a request from the same namespace overrides a retention`() {
    var convergence = makeConvergenceWithDeletedServices()
    let owner = ServiceKey(namespace: "default", name: "b")
    #expect(
      convergence.settle(requestingService("x", "203.0.113.2", namespace: "team")).decision.outcome
        == .failed(.allocation(.retained(ip("203.0.113.2"), for: owner))))
    let (decision, result) = convergence.settle(requestingService("y", "203.0.113.2"))
    #expect(result.ingressIPs == ["203.0.113.2"])
    #expect(decision.reasons == [.ipAllocated, .retentionOverridden])
  }

  @Test func `An exhausted pool reassigns the address that has been retained longest`() {
    var convergence = makeConvergenceWithDeletedServices()
    for name in ["c", "d"] {
      #expect(convergence.settle(service(name)).decision.reasons == [.ipAllocated])
    }
    let (decision, result) = convergence.settle(service("e"))
    #expect(result.ingressIPs == ["203.0.113.1"])
    #expect(decision.reasons == [.ipAllocated, .retentionOverridden])
    #expect(convergence.settledAddresses(of: service("b")) == ["203.0.113.2"])
  }

  @Test(arguments: ["Services", "external IPs", "retentions"])
  func `A tenant that fills the pool does not get another namespace's retained address`(
    filler: String
  ) {
    var convergence = makeConvergenceWithDeletedServices()
    func tenant(_ name: String) -> Service { service(name) { $0.metadata.namespace = "team" } }
    for (name, address) in [("c", "203.0.113.3"), ("d", "203.0.113.4")] {
      var filling = tenant(name)
      if filler == "external IPs" {
        filling.spec?.type = "ClusterIP"
        filling.spec?.externalIPs = [address]
      }
      _ = convergence.settle(filling)
      if filler == "retentions" { convergence.forget(ServiceKey(filling.namespacedName)) }
    }
    let decisions = ["e", "f", "g"].map { convergence.settle(tenant($0)).decision }
    let assigned = decisions.flatMap { $0.update?.ingressIPs ?? [] }
    #expect(assigned == (filler == "retentions" ? ["203.0.113.3", "203.0.113.4"] : []))
    if filler != "external IPs" {
      let owner = ServiceKey(namespace: "default", name: "a")
      #expect(
        decisions[2].outcome == .failed(.allocation(.retained(ip("203.0.113.1"), for: owner))))
    }
    #expect(convergence.settledAddresses(of: service("a")) == ["203.0.113.1"])
  }

  @Test func `A retention ends when it expires or retainFor is removed from the pool`() {
    var convergence = makeConvergenceWithDeletedServices()
    convergence.now = Timestamp(seconds: 3_700)
    #expect(convergence.expireRetentions() == .seconds(100))
    let requests = ["203.0.113.1", "203.0.113.2"].map {
      requestingService("c", $0, namespace: "team")
    }
    #expect(requests.map { convergence.settledAddresses(of: $0) } == [["203.0.113.1"], []])
    convergence.configure([gold])
    #expect(convergence.settledAddresses(of: requests[1]) == ["203.0.113.2"])
  }

  @Test func `Addresses are retained if the pool is deleted before its Services`() {
    var convergence = ClockedConvergence(retainingPool)
    let services = ["a", "b"].map { convergence.settle(service($0)).service }
    convergence.configure([])
    for service in services { _ = convergence.settle(service) }
    for name in ["a", "b"] { convergence.delete(name) }
    convergence.configure([retainingPool])
    #expect(convergence.settledAddresses(of: service("b")) == ["203.0.113.2"])
    #expect(convergence.settledAddresses(of: service("a")) == ["203.0.113.1"])
  }

  @Test func `A deleted pool without retainFor retains no address`() {
    var convergence = ClockedConvergence(gold)
    _ = convergence.settle(service("a"))
    convergence.configure([silver])
    convergence.delete("a")
    convergence.configure([gold])
    let request = requestingService("b", "203.0.113.1", namespace: "team")
    #expect(convergence.settledAddresses(of: request) == ["203.0.113.1"])
  }

  @Test func `Services that shared an address both get it back`() {
    var convergence = ClockedConvergence(retainingPool)
    _ = convergence.settle(service("first"))
    let pair = [53, 54].map {
      service("dns\($0)", annotations: ["metallb.io/allow-shared-ip": "dns"], port: $0)
    }
    for service in pair { _ = convergence.settle(service) }
    for name in ["dns53", "dns54"] { convergence.delete(name) }
    #expect(convergence.settledAddresses(of: service("other")) == ["203.0.113.3"])
    for service in pair {
      let (decision, result) = convergence.settle(service)
      #expect(result.ingressIPs == ["203.0.113.2"] && decision.reasons == [.ipAllocated])
    }
  }

  @Test func `ConfigMap entries round-trip, and malformed entries are skipped`() {
    let entries = makeConvergenceWithDeletedServices().retainedAddresses.sorted { $0.key < $1.key }
    var data = Dictionary(uniqueKeysWithValues: entries.map { ($0.key, $0.value) })
    #expect(data["default.a"] == "203.0.113.1 1970-01-01T00:01:40Z")
    data.merge(["web": "203.0.113.3", "default.c": "", "default.d": "203.0.113.4 never"]) { $1 }
    #expect(RetainedAddresses.entries(of: ConfigMap(metadata: ObjectMeta(), data: data)) == entries)
  }
}

@Suite struct ExternalAddressTests {
  private let externalIPPool = poolWithExtensions(gold, .init(externalIPs: "Request"))

  private func serviceWithExternalIP(_ address: String, type: ServiceType = .loadBalancer)
    -> Service
  {
    service("gateway") {
      $0.spec?.type = type
      $0.spec?.externalIPs = [address]
    }
  }

  private func serviceOfOtherClass(address: String) -> Service {
    service("gateway", addresses: [address]) { $0.spec?.loadBalancerClass = "example.com/other" }
  }

  @Test(arguments: [false, true])
  func `An externally used address is skipped, and the error names its Service`(isInStatus: Bool) {
    var convergence = ClockedConvergence(gold)
    let user =
      isInStatus
      ? serviceOfOtherClass(address: "203.0.113.1")
      : serviceWithExternalIP("203.0.113.1", type: "ClusterIP")
    #expect(convergence.settle(user).decision.update == nil)
    #expect(convergence.settledAddresses(of: service()) == ["203.0.113.2"])
    #expect(
      convergence.settle(requestingService("x", "203.0.113.1")).decision.outcome
        == .failed(
          .allocation(.usedExternally(ip("203.0.113.1"), by: ServiceKey(user.namespacedName)))))
    convergence.delete("gateway")
    let served = convergence.base.retryPending()
    #expect(served.map(\.name) == ["x"])
  }

  @Test func `External IPs neither revoke an address nor block a pool of another namespace`() {
    var convergence = ClockedConvergence(
      gold, pool("team", ["192.0.2.1"], allocation: .init(namespaces: ["team"])))
    let web = convergence.settle(service()).service
    var tenant = serviceWithExternalIP("203.0.113.1", type: "ClusterIP")
    tenant.spec?.externalIPs?.append("192.0.2.1")
    convergence.adopt([tenant, web])
    #expect(convergence.settle(web).decision.update == nil)
    #expect(
      convergence.settledAddresses(of: service("app") { $0.metadata.namespace = "team" }) == [
        "192.0.2.1"
      ])
  }

  @Test(arguments: [false, true])
  func `External IPs do not take the address of a Service whose status was cleared`(
    isRequested: Bool
  ) {
    var convergence = ClockedConvergence(gold)
    var web = convergence.settle(isRequested ? requestingService("web", "203.0.113.1") : service())
      .service
    _ = convergence.settle(serviceWithExternalIP("203.0.113.1", type: "ClusterIP"))
    web.status = nil
    #expect(convergence.settledAddresses(of: web) == ["203.0.113.1"])
  }

  @Test func `A Service's own external IP is withheld only from other Services`() {
    var convergence = ClockedConvergence(pool("gold", ["203.0.113.1"]))
    let gateway = serviceWithExternalIP("203.0.113.1")
    convergence.adopt([gateway])
    #expect(convergence.settledAddresses(of: service()) == [])
    #expect(convergence.settledAddresses(of: gateway) == ["203.0.113.1"])
  }

  @Test func `A long list of external IPs causes only a few events`() {
    var convergence = ClockedConvergence(externalIPPool)
    let tenant = service { $0.spec?.externalIPs = (1...200).map { "192.0.2.\($0)" } }
    #expect(convergence.settle(tenant).decision.events.count < 10)
  }

  @Test func `External IPs count as a request only if the pool allows it`() {
    var convergence = ClockedConvergence(gold)
    let (decision, existing) = convergence.settle(serviceWithExternalIP("203.0.113.3"))
    #expect(existing.ingressIPs == ["203.0.113.1"])
    #expect(decision.reasons == [.ipAllocated, .addressNotAnnounced])
    convergence.configure([externalIPPool])
    #expect(convergence.settledAddresses(of: existing) == ["203.0.113.1"])
    convergence.delete("gateway")
    let (next, recreated) = convergence.settle(serviceWithExternalIP("203.0.113.3"))
    #expect(recreated.ingressIPs == ["203.0.113.3"] && next.reasons == [.ipAllocated])
  }

  @Test(arguments: ["PreferDualStack" as IPFamilyPolicy, "RequireDualStack"])
  func `A dual-stack Service with one external IP also gets the other family`(
    policy: IPFamilyPolicy
  ) {
    var convergence = ClockedConvergence(
      poolWithExtensions(
        pool("gold", ["203.0.113.0/29", "2001:db8::/125"]), .init(externalIPs: "Request")))
    var gateway = dualStackService(policy: policy)
    gateway.spec?.externalIPs = ["203.0.113.3"]
    #expect(convergence.settledAddresses(of: gateway) == ["203.0.113.3", "2001:db8::"])
  }

  @Test func `A Service of merged Gateways has exactly its external IPs, also after a restart`() {
    var convergence = ClockedConvergence(externalIPPool)
    var gateway = serviceWithExternalIP("203.0.113.3")
    for hosts in [[3, 2], [3, 2, 4], [2, 4], [4]] {
      let addresses = hosts.map { "203.0.113.\($0)" }
      gateway.spec?.externalIPs = addresses
      gateway = convergence.settle(gateway).service
      #expect(gateway.ingressIPs == addresses)
      var restarted = ClockedConvergence(externalIPPool)
      restarted.adopt([gateway])
      let decision = restarted.converge(gateway)
      #expect(decision.update == nil && decision.events == [])
    }
  }

  @Test func `A Service gets at most 16 of its external IPs of one family`() {
    var convergence = ClockedConvergence(
      poolWithExtensions(pool("gold", ["203.0.113.0/27"]), .init(externalIPs: "Request")))
    var gateway = serviceWithExternalIP("203.0.113.1")
    gateway.spec?.externalIPs = (1...20).map { "203.0.113.\($0)" }
    #expect(convergence.settledAddresses(of: gateway).count == 16)
  }

  @Test func `An address outside all pools is reported once`() {
    var convergence = ClockedConvergence(
      poolWithExtensions(
        gold, .init(externalIPs: "Request", announceForClasses: ["example.com/other"])))
    for gateway in [serviceWithExternalIP("192.0.2.9"), serviceOfOtherClass(address: "192.0.2.9")] {
      let (decision, result) = convergence.settle(gateway)
      #expect(
        decision.events.contains {
          $0.reason == .addressNotAnnounced && $0.message.contains("192.0.2.9")
        })
      #expect(convergence.settle(result).decision.events == [])
      convergence.delete("gateway")
    }
  }
}
