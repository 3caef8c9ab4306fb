import ClusterConfiguration
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import Testing

@testable import ServiceAssignment
@testable import IPAllocation

/// Tests the steps of a single pass, in order.
struct ServiceConvergenceTests {
  let ipv4Pool = pool("gold", ["203.0.113.0/29"])
  let dualStackPool = pool("gold", ["203.0.113.0/29", "2001:db8::/125"])

  // MARK: Type, pools and cluster IPs

  @Test func `Services are ignored until the first configuration is applied`() {
    var convergence = ClockedConvergence()
    let decision = convergence.converge(service(addresses: ["203.0.113.1"]))
    #expect(decision == ServiceDecision(outcome: .ignored))
  }

  @Test func `A Service that changes to another type releases its address`() {
    var convergence = ClockedConvergence(ipv4Pool)
    var web = convergence.settle(service()).service
    #expect(web.ingressIPs == ["203.0.113.0"])
    web.spec?.type = "ClusterIP"
    let (decision, released) = convergence.settle(web)
    #expect(decision.outcome == .released)
    #expect(released.ingressIPs == [])
    #expect(released.allocatedFromPool == nil)
    #expect(convergence.allocator.services(on: ip("203.0.113.0")) == [])
    #expect(convergence.settle(released).decision.update == nil)
  }

  @Test func `Node addresses are assigned only on request, with a warning event`() {
    var convergence = ClockedConvergence(ipv4Pool)
    let old = convergence.settle(service("old")).service
    #expect(old.ingressIPs == ["203.0.113.0"])
    var status = Node.Status()
    status.addresses = ["203.0.113.0", "203.0.113.1"].map {
      NodeAddress(type: "InternalIP", address: $0)
    }
    let occupied = OccupiedAddresses([Node(metadata: ObjectMeta(name: "worker-1"), status: status)])
    #expect(convergence.base.setOccupiedAddresses(occupied).map(\.name) == ["old"])
    let again = convergence.converge(old)
    #expect(again.reasons == [.addressOfNode] && again.update == nil)
    #expect(again.events.first?.message.contains("worker-1") == true)
    // The event is recorded only once.
    convergence.confirmDecision(for: ServiceKey(old.namespacedName))
    #expect(convergence.converge(old).events == [])
    #expect(convergence.settle(service("new")).service.ingressIPs == ["203.0.113.2"])
    let requesting = service("wish", annotations: ["metallb.io/loadBalancerIPs": "203.0.113.1"])
    let (decision, granted) = convergence.settle(requesting)
    #expect(granted.ingressIPs == ["203.0.113.1"])
    #expect(decision.reasons.contains(.addressOfNode))
  }

  @Test func `No address is released while there are no pools`() {
    var convergence = ClockedConvergence()
    convergence.configure([])
    let decision = convergence.converge(service(addresses: ["203.0.113.1"], pool: "gold"))
    #expect(decision.outcome == .failed(.noPools))
    #expect(decision.update == nil)
    #expect(decision.reasons == [.allocationFailed])
  }

  @Test(arguments: [[], [""]])
  func `The address is released if the Service has no cluster IP`(clusterIPs: [String]) {
    var convergence = ClockedConvergence(ipv4Pool)
    let decision = convergence.converge(
      service(clusterIPs: clusterIPs, addresses: ["203.0.113.1"], pool: "gold"))
    #expect(decision.outcome == .failed(.families(.noClusterIP)))
    #expect(decision.update?.ingressIPs == [])
    #expect(
      convergence.allocator.assignment(of: ServiceKey(namespace: "default", name: "web")) == nil)
  }

  @Test func `RequireDualStack in a single-stack cluster fails with an event`() {
    var convergence = ClockedConvergence(dualStackPool)
    let web = service(addresses: ["203.0.113.1"], pool: "gold") {
      $0.spec?.ipFamilyPolicy = "RequireDualStack"
    }
    let decision = convergence.converge(web)
    #expect(decision.outcome == .failed(.families(.notDualStack)))
    #expect(decision.reasons == [.notEnoughClusterIPs])
    #expect(decision.events.first?.reason.rawValue == "not enough clusterips")
    #expect(decision.update?.ingressIPs == [])
  }

  // MARK: Reading the status

  @Test func `A Service whose status was cleared gets its address back`() {
    var convergence = ClockedConvergence(ipv4Pool)
    _ = convergence.settle(service("other"))
    let web = convergence.settle(service("web")).service
    #expect(web.ingressIPs == ["203.0.113.1"])
    convergence.forget(ServiceKey(namespace: "default", name: "other"))
    let decision = convergence.converge(service("web"))
    #expect(decision.update?.ingressIPs == ["203.0.113.1"])
  }

  @Test func `A claim is kept until it has been written to the status`() {
    var convergence = ClockedConvergence(ipv4Pool)
    _ = convergence.settle(service("other"))
    #expect(convergence.converge(service("web")).update?.ingressIPs == ["203.0.113.1"])
    convergence.forget(ServiceKey(namespace: "default", name: "other"))
    let again = convergence.converge(service("web"))
    #expect(again.update?.ingressIPs == ["203.0.113.1"])
    #expect(again.reasons == [.ipAllocated])
  }

  @Test(
    arguments: [
      ["203.0.113.3", "203.0.113.2"], ["203.0.113.3", "2001:db8::1", "203.0.113.2"],
    ])
  func `If the status has several addresses of one family, the first is kept`(addresses: [String]) {
    var convergence = ClockedConvergence(dualStackPool)
    let (decision, web) = convergence.settle(service(addresses: addresses))
    #expect(decision.reasons == [])
    #expect(web.ingressIPs == ["203.0.113.3"])
  }

  @Test func `An invalid address in the status is replaced`() {
    var convergence = ClockedConvergence(dualStackPool)
    let (decision, web) = convergence.settle(service(addresses: ["nonsense"], pool: "gold"))
    #expect(decision.reasons == [.noLBIPsIPFamily, .ipAllocated])
    #expect(web.ingressIPs == ["203.0.113.0"])
  }

  @Test(arguments: [["None"], ["10.96.0.1", "10.96.0.2"], ["10.96.0.1", "fd96::1", "10.96.0.2"]])
  func `Invalid cluster IPs leave the status unchanged`(clusterIPs: [String]) {
    var convergence = ClockedConvergence(ipv4Pool)
    let decision = convergence.converge(
      service(clusterIPs: clusterIPs, addresses: ["203.0.113.1"], pool: "gold"))
    #expect(decision.outcome == .failed(.families(.invalidClusterIPs(clusterIPs))))
    #expect(decision.reasons == [.noClusterIPsIPFamily])
    #expect(decision.update == nil)
  }

  @Test func `An address of the wrong family is replaced without a ClearAssignment event`() {
    var convergence = ClockedConvergence(dualStackPool)
    let (decision, web) = convergence.settle(
      service(clusterIPs: ["fd96::1"], addresses: ["203.0.113.1"], pool: "gold"))
    #expect(web.ingressIPs == ["2001:db8::"])
    #expect(decision.reasons == [.ipAllocated])
    #expect(convergence.allocator.services(on: ip("203.0.113.1")) == [])
  }

  @Test func `A PreferDualStack Service keeps its address if only one family is available`() {
    var convergence = ClockedConvergence(ipv4Pool)
    let (decision, web) = convergence.settle(
      dualStackService(addresses: ["203.0.113.3"], pool: "gold"))
    #expect(web.ingressIPs == ["203.0.113.3"])
    #expect(decision.reasons == [.additionalAssignFailed])
  }

  @Test func `A Service that requires two families gets a second address`() {
    var convergence = ClockedConvergence(dualStackPool)
    let web = convergence.settle(
      dualStackService(policy: "RequireDualStack", addresses: ["203.0.113.3"], pool: "gold")
    ).service
    #expect(web.ingressIPs == ["203.0.113.3", "2001:db8::"])
    // Here the Service's pool has no IPv6 addresses, so the Service moves to another pool.
    var elsewhere = ClockedConvergence(ipv4Pool, pool("silver", ["198.51.100.1", "2001:db8::1"]))
    let moved = elsewhere.settle(
      dualStackService(policy: "RequireDualStack", addresses: ["203.0.113.3"], pool: "gold")
    ).service
    #expect(moved.ingressIPs == ["198.51.100.1", "2001:db8::1"])
    #expect(elsewhere.allocator.services(on: ip("203.0.113.3")) == [])
  }

  @Test func `A Service that changes to single-stack keeps the address of the remaining family`() {
    var convergence = ClockedConvergence(dualStackPool)
    let pair = dualStackService(addresses: ["203.0.113.3", "2001:db8::2"], pool: "gold")
    convergence.adopt([pair])
    var web = pair
    web.spec?.ipFamilyPolicy = "SingleStack"
    web.spec?.clusterIPs = ["fd96::1"]
    let (decision, single) = convergence.settle(web)
    #expect(single.ingressIPs == ["2001:db8::2"])
    #expect(decision.reasons == [])
    #expect(convergence.allocator.services(on: ip("203.0.113.3")) == [])
    // The remaining address is also kept if the address request is invalid.
    var restarted = ClockedConvergence(dualStackPool)
    restarted.adopt([pair])
    web.metadata.annotations["metallb.io/loadBalancerIPs"] = "nonsense"
    let (rejection, kept) = restarted.settle(web)
    #expect(kept.ingressIPs == ["2001:db8::2"])
    #expect(rejection.reasons == [.loadBalancerFailed])
  }

  @Test(arguments: ["198.51.100.9", "198.51.100.9,2001:db8:1::9"])
  func `A request outside all pools fails and reports the address`(addresses: String) throws {
    var convergence = ClockedConvergence(dualStackPool)
    let requesting = ["metallb.io/loadBalancerIPs": addresses]
    let web =
      addresses.contains(",")
      ? dualStackService(annotations: requesting) : service(annotations: requesting)
    let (decision, rejected) = convergence.settle(web)
    #expect(decision.reasons == [.allocationFailed])
    let cause = AllocationError.notInAnyPool(try #require(IPAddress("198.51.100.9")))
    #expect(decision.events.first?.message.contains("\(cause)") == true)
    #expect(rejected.ingressIPs == [])
    #expect(convergence.allocator.counters(ofPool: "gold")?.ipv4.assigned == 0)
  }

  // MARK: Keeping current addresses

  @Test func `An existing address is adopted unchanged`() {
    var convergence = ClockedConvergence(ipv4Pool)
    let decision = convergence.converge(service(addresses: ["203.0.113.5"], pool: "gold"))
    #expect(decision.outcome == .assigned(.init(pool: "gold", addresses: [ip("203.0.113.5")])))
    #expect(decision.update == nil)
    #expect(decision.events == [])
  }

  @Test func `The order of dual-stack addresses is never changed`() {
    var convergence = ClockedConvergence(dualStackPool)
    let web = dualStackService(
      addresses: ["2001:db8::1", "203.0.113.1"], pool: "gold",
      annotations: ["metallb.io/loadBalancerIPs": "203.0.113.1,2001:db8::1"])
    #expect(convergence.converge(web).update == nil)
  }

  @Test func `An address that is no longer in any pool is replaced`() throws {
    var convergence = ClockedConvergence(ipv4Pool)
    let (decision, web) = convergence.settle(service(addresses: ["198.51.100.1"], pool: "old"))
    #expect(decision.reasons == [.clearAssignment, .ipAllocated])
    let cause = AllocationError.notInAnyPool(try #require(IPAddress("198.51.100.1")))
    #expect(decision.events.first?.message.hasPrefix("current IP [\"198.51.100.1\"]") == true)
    #expect(decision.events.first?.message.hasSuffix("\(cause)") == true)
    #expect(web.ingressIPs == ["203.0.113.0"])
    #expect(web.allocatedFromPool == "gold")
  }

  @Test func `When a change breaks address sharing, the changed Service loses the address`() {
    var convergence = ClockedConvergence(ipv4Pool)
    let key = ["metallb.io/allow-shared-ip": "k"]
    var old = convergence.settle(service("old", created: 1, annotations: key, port: 80)).service
    let newer = convergence.settle(
      service("young", created: 2, annotations: key, port: 81)
    ).service
    #expect(newer.ingressIPs == old.ingressIPs)
    old.spec?.ports = [Service.Port(port: 81)]
    let decision = convergence.converge(old)
    #expect(decision.reasons == [.clearAssignment, .ipAllocated])
    #expect(decision.update?.ingressIPs == ["203.0.113.1"])
    #expect(decision.evictedServices == [])
    #expect(convergence.converge(newer).update == nil)
  }

  @Test func `When two Services have the same address, the older one keeps it`() {
    var convergence = ClockedConvergence(ipv4Pool)
    let newer = convergence.settle(service("young", created: 2)).service
    let old = convergence.converge(
      service("old", created: 1, addresses: newer.ingressIPs, pool: "gold"))
    #expect(old.update == nil)
    #expect(old.evictedServices == [ServiceKey(namespace: "default", name: "young")])
    let (decision, healed) = convergence.settle(newer)
    #expect(decision.reasons == [.clearAssignment, .ipAllocated])
    #expect(healed.ingressIPs == ["203.0.113.1"])
  }

  @Test func `A changed Service loses its shared address even if the first write fails`() {
    var convergence = ClockedConvergence(pool("gold", ["203.0.113.1"]))
    let key = ["metallb.io/allow-shared-ip": "k"]
    var old = convergence.settle(service("old", created: 1, annotations: key, port: 80)).service
    let newer = convergence.settle(
      service("young", created: 2, annotations: key, port: 81)
    ).service
    old.metadata.annotations["metallb.io/allow-shared-ip"] = nil
    #expect(convergence.converge(old).update?.ingressIPs == [])
    // Simulate a failed write by converging again without confirming.
    let again = convergence.converge(old)
    #expect(again.update?.ingressIPs == [])
    #expect(again.evictedServices == [])
    #expect(convergence.converge(newer).update == nil)
  }

  @Test func `A younger Service never takes an address from an older one`() {
    var convergence = ClockedConvergence(ipv4Pool)
    let old = convergence.settle(service("old", created: 1)).service
    let (decision, newer) = convergence.settle(
      service("young", created: 2, addresses: old.ingressIPs, pool: "gold"))
    #expect(newer.ingressIPs == ["203.0.113.1"])
    #expect(decision.evictedServices == [])
  }

  // MARK: Requested pool, requested addresses and second family

  @Test func `Requesting a different pool moves the Service`() {
    var convergence = ClockedConvergence(ipv4Pool, pool("silver", ["198.51.100.0/29"]))
    let (decision, web) = convergence.settle(
      service(
        addresses: ["203.0.113.1"], pool: "gold",
        annotations: ["metallb.io/address-pool": "silver"]))
    #expect(web.ingressIPs == ["198.51.100.0"])
    #expect(web.allocatedFromPool == "silver")
    #expect(decision.reasons == [.ipAllocated])
  }

  @Test func `An invalid address request keeps the current address`() {
    var convergence = ClockedConvergence(ipv4Pool)
    let decision = convergence.converge(
      service(
        addresses: ["203.0.113.1"], pool: "gold",
        annotations: ["metallb.io/loadBalancerIPs": "203.0.113.x"]))
    #expect(decision.outcome == .failed(.request(.invalidAddress("203.0.113.x"))))
    #expect(decision.reasons == [.loadBalancerFailed])
    #expect(decision.update == nil)
    #expect(convergence.allocator.services(on: ip("203.0.113.1")).count == 1)
  }

  @Test func `Requesting a different address moves the Service`() {
    var convergence = ClockedConvergence(ipv4Pool)
    let web = convergence.settle(
      service(addresses: ["203.0.113.1"], pool: "gold") { $0.spec?.loadBalancerIP = "203.0.113.6" }
    ).service
    #expect(web.ingressIPs == ["203.0.113.6"])
  }

  @Test func `An address of the second family is appended from the same pool`() {
    var convergence = ClockedConvergence(dualStackPool)
    let (decision, web) = convergence.settle(
      dualStackService(addresses: ["203.0.113.3"], pool: "gold"))
    #expect(web.ingressIPs == ["203.0.113.3", "2001:db8::"])
    #expect(decision.reasons == [.ipAllocated])
    #expect(convergence.converge(web).update == nil)
  }

  @Test func `PreferDualStack in a single-stack cluster does not flap`() {
    var convergence = ClockedConvergence(dualStackPool)
    var web = service { $0.spec?.ipFamilyPolicy = "PreferDualStack" }
    web = convergence.settle(web).service
    #expect(web.ingressIPs == ["203.0.113.0"])
    for _ in 1...3 { #expect(convergence.settle(web).decision.update == nil) }
  }

  @Test func `A Service that requests only its current address gets no second one`() {
    var convergence = ClockedConvergence(dualStackPool)
    let web = dualStackService(
      addresses: ["203.0.113.3"], pool: "gold",
      annotations: ["metallb.io/loadBalancerIPs": "203.0.113.3"])
    for _ in 1...3 { #expect(convergence.settle(web).decision.update == nil) }
  }

  // MARK: Allocation

  @Test func `New dual-stack addresses list IPv4 first`() {
    var convergence = ClockedConvergence(dualStackPool)
    var web = dualStackService()
    web.spec?.ipFamilies = ["IPv6", "IPv4"]
    #expect(convergence.converge(web).update?.ingressIPs == ["203.0.113.0", "2001:db8::"])
  }

  @Test func `A Service that cannot get an address waits, and the reason is reported once`() {
    var convergence = ClockedConvergence(pool("gold", ["203.0.113.1-203.0.113.2"]))
    _ = convergence.settle(service("first"))
    _ = convergence.settle(service("other"))
    let decision = convergence.settle(service("second")).decision
    #expect(decision.outcome == .failed(.allocation(.exhausted([.ipv4]))))
    #expect(decision.update == nil)
    #expect(
      decision.events == [
        ServiceEvent(
          .allocationFailed,
          "Failed to allocate IP for \"default/second\": \(AllocationError.exhausted([.ipv4]))"
        )
      ])
    #expect(convergence.settle(service("second")).decision.events == [])
    let changed = service("second", annotations: ["metallb.io/address-pool": "none"])
    #expect(convergence.settle(changed).decision.reasons == [.allocationFailed])
  }

  @Test func `A failure event is repeated until the decision is confirmed`() {
    var convergence = ClockedConvergence(pool("gold", ["203.0.113.1"]))
    _ = convergence.settle(service("first"))
    #expect(convergence.converge(service("second")).reasons == [.allocationFailed])
    #expect(convergence.converge(service("second")).reasons == [.allocationFailed])
  }

  @Test func `Every port, label and annotation reaches the allocator`() {
    let web = service(
      annotations: [
        "metallb.universe.tf/allow-shared-ip": "k", "metallb.io/address-pool": "",
        "metallb.universe.tf/address-pool": "hidden",
      ], labels: ["app": "web"]
    ) {
      $0.spec?.ports = [
        Service.Port(port: 53), Service.Port(protocol: "UDP", port: 53),
        Service.Port(protocol: "SCTP", port: 9),
      ]
      $0.spec?.externalTrafficPolicy = "Local"
      $0.spec?.selector = ["b": "2", "a": "1"]
    }
    #expect(
      ServiceIntent(web).allocatorRequest(.single(.ipv4))
        == ServiceRequest(
          service: ServiceKey(namespace: "default", name: "web"), labels: ["app": "web"],
          ports: [ServicePort(.tcp, 53), ServicePort(.udp, 53), ServicePort(.sctp, 9)],
          sharing: SharingIdentity(key: "k", backendKey: "a=1,b=2"), families: .single(.ipv4)))
  }

  // MARK: Status and annotations

  @Test func `The pool annotation of an old controller is removed without a warning`() {
    var convergence = ClockedConvergence(ipv4Pool)
    let current = convergence.settle(service(annotations: [:])).service
    var old = current
    old.metadata.annotations["metallb.universe.tf/ip-allocated-from-pool"] = "former"
    let (decision, web) = convergence.settle(old)
    #expect(web == current && decision.events == [])
  }

  @Test func `Deprecated annotations are reported only when the Service is updated`() {
    var convergence = ClockedConvergence(ipv4Pool)
    let (decision, web) = convergence.settle(
      service(annotations: [
        "metallb.universe.tf/address-pool": "gold", "metallb.universe.tf/allow-shared-ip": "k",
      ]))
    #expect(decision.reasons == [.ipAllocated, .deprecatedAnnotation, .deprecatedAnnotation])
    #expect(convergence.settle(web).decision.events == [])
  }

  @Test func `Ingress entries from other controllers are kept and listed last`() {
    var convergence = ClockedConvergence(ipv4Pool)
    var web = service()
    web.status = Service.Status(
      loadBalancer: .init(ingress: [
        Service.LoadBalancerIngress(hostname: "lb.example.com"),
        Service.LoadBalancerIngress(ip: "192.0.2.7"),
      ]))
    let first = convergence.settle(web)
    web = first.service
    #expect(web.ingressIPs == ["203.0.113.0", "192.0.2.7"])
    #expect(web.status?.loadBalancer?.ingress?.compactMap(\.hostname) == ["lb.example.com"])
    #expect(first.decision.reasons == [.ipAllocated, .foreignIngress])
    #expect(
      first.decision.events.last?.message.contains("\"lb.example.com\", \"192.0.2.7\"") == true)
    let second = convergence.settle(web).decision
    #expect(second.update == nil)
    #expect(second.events == [])
    web.spec?.type = "ClusterIP"
    let released = convergence.settle(web).service
    #expect(released.ingressIPs == ["192.0.2.7"])
    #expect(released.status?.loadBalancer?.ingress?.count == 2)
  }

  /// Simulates an upgrade from MetalLB before 0.13.9, which wrote no pool annotation, during which the pool is
  /// replaced.
  @Test(arguments: [["198.51.100.0"], ["198.51.100.0", "2001:db8:9::1"]])
  func `An unannotated address from a deleted pool is replaced`(addresses: [String]) {
    var convergence = ClockedConvergence(ipv4Pool)
    let first = convergence.settle(service(addresses: addresses))
    #expect(first.service.ingressIPs == ["203.0.113.0"])
    #expect(first.decision.reasons == [.ipAllocated, .clearAssignment])
    #expect(convergence.settle(first.service).decision.update == nil)
  }

  @Test func `An unannotated address is kept until a replacement is available`() {
    var convergence = ClockedConvergence(pool("gold", ["203.0.113.0/29"], autoAssign: false))
    let old = service(addresses: ["198.51.100.0"])
    let first = convergence.settle(old)
    #expect(first.decision.reasons == [.allocationFailed])
    #expect(first.decision.update == nil)
    convergence.configure([ipv4Pool])
    #expect(convergence.settle(old).service.ingressIPs == ["203.0.113.0"])
  }

  @Test(arguments: [
    service(addresses: ["192.0.2.7"]) {
      $0.metadata.finalizers = ["service.kubernetes.io/load-balancer-cleanup"]
    }, service(addresses: ["192.0.2.7", "192.0.2.8"]),
  ])
  func `Addresses assigned by another load balancer are kept`(web: Service) {
    var convergence = ClockedConvergence(ipv4Pool)
    let first = convergence.settle(web)
    #expect(first.service.ingressIPs == ["203.0.113.0"] + web.ingressIPs)
    #expect(first.decision.reasons == [.ipAllocated, .foreignIngress])
  }

  @Test func `Fields that the API server adds to ingress entries are preserved`() {
    var convergence = ClockedConvergence(ipv4Pool)
    let web = service(addresses: ["203.0.113.1"], pool: "gold") {
      $0.status?.loadBalancer?.ingress?[0].ipMode = "VIP"
    }
    #expect(convergence.settle(web).decision.update == nil)
  }

  @Test func `A missing pool annotation is written`() {
    var convergence = ClockedConvergence(ipv4Pool)
    let web = convergence.settle(service(addresses: ["203.0.113.1"])).service
    #expect(web.allocatedFromPool == "gold")
  }

  @Test(arguments: [
    ("metallb.universe.tf/pool-name", "metallb.io/address-pool"),
    ("metallb.io/loadBalancerIP", "metallb.io/loadBalancerIPs"),
    ("metallb.io/sharing-key", "metallb.io/allow-shared-ip"),
    ("metallb.io/adopt", nil), ("metallb.io/description", nil),
    ("metallb.io/ship-date", nil),
    ("metallb.io/adress-pool", "metallb.io/address-pool"),
    ("metallb.io/allow-shraed-ip", "metallb.io/allow-shared-ip"),
  ])
  func `An unrecognized annotation is reported once`(key: String, suggestion: String?) {
    var convergence = ClockedConvergence(ipv4Pool)
    let web = service(annotations: [key: key.hasSuffix("IP") ? "203.0.113.0" : "gold"])
    let (decision, written) = convergence.settle(web)
    #expect(decision.reasons == [.ipAllocated, .unknownAnnotation])
    let keys = decision.events.last?.message.split(separator: " ").filter { $0.contains("/") }
    #expect(keys?.map(String.init) == [key, suggestion].compactMap(\.self))
    #expect(convergence.settle(written).decision.reasons == [])
    // The warning is also reported for a Service that needs no update.
    var changed = written
    changed.metadata.labels["metallb.io/address-pool"] = "gold"
    let later = convergence.settle(changed).decision
    #expect(later.reasons == [.unknownAnnotation])
    #expect(later.events.last?.message.hasPrefix("label metallb.io/address-pool ") == true)
    #expect(later.events.last?.message.contains("annotation metallb.io/address-pool") == true)
  }

  // MARK: Several addresses

  private static let addressCountAnnotation = "metallb.io/addresses"

  @Test func `A Service gets and keeps the number of addresses that it requests`() {
    var convergence = ClockedConvergence(ipv4Pool)
    var web = convergence.settle(service(annotations: [Self.addressCountAnnotation: "3"])).service
    #expect(web.ingressIPs == ["203.0.113.0", "203.0.113.1", "203.0.113.2"])
    #expect(convergence.settle(web).decision.update == nil)
    // The addresses survive a restart.
    var next = ClockedConvergence(ipv4Pool)
    next.adopt([web])
    #expect(next.settle(service("other")).service.ingressIPs == ["203.0.113.3"])
    #expect(next.settle(web).decision.update == nil)
    // When the count is reduced, the first addresses are kept.
    web.metadata.annotations[Self.addressCountAnnotation] = "2"
    web = next.settle(web).service
    #expect(web.ingressIPs == ["203.0.113.0", "203.0.113.1"])
    web.metadata.annotations[Self.addressCountAnnotation] = nil
    #expect(next.settle(web).service.ingressIPs == ["203.0.113.0"])
  }

  @Test func `The address count applies to each family`() {
    var convergence = ClockedConvergence(dualStackPool)
    let web = service(
      clusterIPs: ["10.96.0.1", "fd00::1"], annotations: [Self.addressCountAnnotation: "2"]
    ) {
      $0.spec?.ipFamilyPolicy = "RequireDualStack"
    }
    #expect(
      convergence.settle(web).service.ingressIPs
        == ["203.0.113.0", "2001:db8::", "203.0.113.1", "2001:db8::1"])
  }

  @Test func `A Service gets the available addresses first and the rest when they are freed`() {
    var convergence = ClockedConvergence(pool("gold", ["203.0.113.0/31"]))
    let competitor = convergence.settle(service("rival")).service
    let (decision, web) = convergence.settle(
      service(annotations: [Self.addressCountAnnotation: "2"]))
    #expect(web.ingressIPs == ["203.0.113.1"])
    #expect(decision.reasons.contains(.additionalAssignFailed))
    convergence.forget(ServiceKey(competitor.namespacedName))
    #expect(convergence.base.retryPending() == [ServiceKey(web.namespacedName)])
    #expect(convergence.settle(web).service.ingressIPs == ["203.0.113.1", "203.0.113.0"])
  }

  @Test(arguments: [
    ["metallb.io/addresses": "many"], ["metallb.io/addresses": "17"],
    ["metallb.io/addresses": "2", "metallb.io/allow-shared-ip": "key"],
    ["metallb.io/addresses": "2", "metallb.io/loadBalancerIPs": "203.0.113.5"],
  ])
  func `An invalid count is reported and releases no addresses`(annotations: [String: String]) {
    var convergence = ClockedConvergence(ipv4Pool)
    var web = convergence.settle(service(annotations: [Self.addressCountAnnotation: "2"])).service
    web.metadata.annotations.merge(annotations) { $1 }
    let (decision, after) = convergence.settle(web)
    #expect(decision.reasons == [.loadBalancerFailed])
    #expect(after.ingressIPs == ["203.0.113.0", "203.0.113.1"])
  }
}
