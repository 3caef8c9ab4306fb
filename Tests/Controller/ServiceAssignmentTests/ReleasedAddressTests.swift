import ClusterConfiguration
import IPAllocation
import KubernetesAPI
import NetworkAddresses
import Testing

@testable import MetalLBAPI
@testable import ServiceAssignment

/// Tests that an address belongs to a name, without any setting.
@Suite struct ReleasedAddressTests {
  private static let gold = pool("gold", ["203.0.113.1-203.0.113.4", "2001:db8::1-2001:db8::4"])
  private static let manual = pool(
    "manual", ["198.51.100.0/29", "2001:db8:1::/125"], autoAssign: false)
  private static let first = ["203.0.113.1", "2001:db8::1"]
  private var convergence = ClockedConvergence(gold, manual)

  private mutating func create(_ name: String, in namespace: String = "default") -> [String] {
    var service = dualStackService(name)
    service.metadata.namespace = namespace
    return convergence.settle(service).service.ingressIPs
  }

  private mutating func delete(_ name: String, at microseconds: Int64 = 0) {
    convergence.now = Timestamp(microseconds: microseconds)
    convergence.forget(ServiceKey(namespace: "default", name: name))
  }

  private mutating func restart(with record: [String: String], adopting services: [Service] = []) {
    let now = convergence.now
    convergence = ClockedConvergence()
    convergence.now = now
    convergence.configure([Self.gold, Self.manual], record: record)
    convergence.adopt(services)
  }

  private mutating func restartWithRecord() {
    let record = convergence.record()
    restart(with: record)
  }

  enum Way: CaseIterable {
    case deletion, type, loadBalancerClass, requestedPool, requestedAddresses, lostResponse
    case unknownPool, invalidClusterIPs, narrowedPool, deletedPools
  }

  @Test(arguments: Way.allCases, [false, true])
  mutating func `Released addresses are used last, and return to the same name`(
    way: Way, restarts: Bool
  ) {
    var web = convergence.settle(dualStackService()).service
    switch way {
    case .deletion: delete("web")
    case .type:
      web.spec?.type = "ClusterIP"
      web.status = nil
    case .loadBalancerClass: web.spec?.loadBalancerClass = "example.com/other"
    case .requestedPool, .lostResponse:
      web.metadata.annotations["metallb.io/address-pool"] = "manual"
    case .requestedAddresses:
      web.metadata.annotations["metallb.io/loadBalancerIPs"] = "198.51.100.1,2001:db8:1::1"
    case .unknownPool: web.metadata.annotations["metallb.io/address-pool"] = "absent"
    case .invalidClusterIPs:
      web.spec?.clusterIPs = []
      web.spec?.clusterIP = nil
    case .narrowedPool: convergence.configure([pool("gold", ["192.0.2.0/29"], autoAssign: false)])
    case .deletedPools:
      convergence.configure([])
      delete("web")
    }
    if way == .lostResponse {
      web = convergence.converge(web).update ?? web
      web.metadata.resourceVersion = "2"
    }
    if way != .deletion, way != .deletedPools { web = convergence.settle(web).service }
    convergence.configure([Self.gold, Self.manual])
    if restarts { restartWithRecord() }
    #expect(convergence.allocator.counters(ofPool: "gold")?.ipv4.available == 4)
    #expect(create("web", in: "team") == ["203.0.113.2", "2001:db8::2"])
    delete("web", at: 1)
    #expect(create("web") == Self.first)
  }

  @Test mutating func `The address of a dropped family returns when the family is added again`() {
    var web = convergence.settle(dualStackService()).service
    let spec = web.spec
    web.spec?.clusterIPs = ["10.96.0.1"]
    web.spec?.ipFamilyPolicy = "SingleStack"
    web = convergence.settle(web).service
    #expect(create("other") == ["203.0.113.2", "2001:db8::2"])
    web.spec = spec
    #expect(convergence.settle(web).service.ingressIPs == Self.first)
  }

  @Test mutating func `Addresses return when the address count is raised again`() {
    var web = service(annotations: ["metallb.io/addresses": "2"])
    for count in ["2", "1", "2"] {
      web.metadata.annotations["metallb.io/addresses"] = count
      web = convergence.settle(web).service
      if count == "1" { #expect(create("other").first == "203.0.113.3") }
    }
    #expect(web.ingressIPs == ["203.0.113.1", "203.0.113.2"])
  }

  @Test(arguments: [false, true])
  mutating func `A full pool assigns the oldest release first`(restarts: Bool) {
    for name in ["a", "b", "c"] { _ = create(name) }
    for (time, name) in ["b", "c", "a"].enumerated() { delete(name, at: Int64(time)) }
    if restarts { restartWithRecord() }
    let addresses = ["w", "x", "y", "z"].compactMap { create($0, in: "team").first }
    #expect(addresses == [4, 2, 3, 1].map { "203.0.113.\($0)" })
    #expect(convergence.record() == [:])
  }

  @Test
  mutating func `An explicit request gets a released address, which then belongs to the requester`()
  {
    _ = create("a")
    delete("a")
    let request = service("b", annotations: ["metallb.io/loadBalancerIPs": "203.0.113.1"])
    #expect(convergence.settle(request).decision.reasons == [.ipAllocated])
    delete("b", at: 1)
    #expect(create("a") == ["203.0.113.2", "2001:db8::1"])
  }

  @Test mutating func `An address has one release time, whichever former holders are remembered`() {
    func entry(_ name: String, host: Int, at seconds: Int64) -> RetainedAddresses {
      RetainedAddresses(
        service: NamespacedName(namespace: "team", name: name),
        addresses: [ip("203.0.113.\(host)")], retainedSince: Timestamp(seconds: seconds),
        kind: .preferred)
    }
    convergence.configure([pool("gold", ["203.0.113.1-203.0.113.2"])])
    let sharers = (1...100).map { entry("s\($0)", host: 1, at: Int64($0)) }
    convergence.restoreRetentions(sharers + [entry("other", host: 2, at: 50)])
    for entry in sharers.dropFirst() { convergence.base.forgetRetention(entry) }
    #expect(create("a") + create("b") == ["203.0.113.2", "203.0.113.1"])
  }

  @Test(
    arguments: [
      ["metallb.io/address-pool": "manual"],
      ["metallb.io/loadBalancerIPs": "198.51.100.1,2001:db8:1::1"],
    ], [false, true])
  mutating func `A Service that drops its request does not return to a pool without autoAssign`(
    request: [String: String], restarts: Bool
  ) {
    var web = convergence.settle(dualStackService(annotations: request)).service
    for key in request.keys { web.metadata.annotations[key] = nil }
    #expect(convergence.settle(web).service.allocatedFromPool == "manual")
    delete("web")
    if restarts { restartWithRecord() }
    #expect(create("web") == Self.first)
  }

  @Test mutating func `A release is forgotten after a day, also if its pool is gone`() {
    _ = create("a")
    delete("a")
    convergence.configure([])
    convergence.now = Timestamp(seconds: 86_399)
    #expect(convergence.expireRetentions() == .seconds(1))
    convergence.now = Timestamp(seconds: 86_400)
    #expect(convergence.expireRetentions() == nil)
    #expect(convergence.record() == [:])
    convergence.configure([Self.gold])
    #expect(create("b") == Self.first)
  }

  @Test
  mutating func
    `The record of a shutdown covers Services that are recreated before the next start`()
  {
    let kept = ["a", "b", "c"].map { convergence.settle(dualStackService($0)).service }[2]
    #expect(convergence.record() == [:])
    let recreated = ["new", "b", "a"].enumerated().map { service($1, created: Int64($0)) }
    let record = convergence.record(includesAllServices: true)
    restart(with: record, adopting: recreated + [kept])
    let addresses = recreated.flatMap { convergence.settle($0).service.ingressIPs }
    #expect(addresses == ["203.0.113.4", "203.0.113.2", "203.0.113.1"])
    #expect(convergence.record()["default.c"] == nil)
  }

  @Test(arguments: [false, true])
  mutating func `A recreated Service waits briefly for its pool`(poolReturns: Bool) {
    let spare = pool("spare", ["192.0.2.1/32"])
    _ = create("a")
    delete("a")
    convergence.configure([spare])
    #expect(create("a") == [])
    convergence.now = Timestamp(seconds: poolReturns ? 9 : 10)
    if poolReturns { convergence.configure([spare, Self.gold]) }
    #expect(create("a") == (poolReturns ? Self.first : ["192.0.2.1"]))
  }

  @Test mutating func `A Service cannot make its record grow without limit`() {
    convergence.configure([pool("gold", ["10.0.0.0/24"])])
    var web = service()
    for host in 0..<100 {
      web.spec?.loadBalancerIP = "10.0.0.\(host)"
      web = convergence.settle(web).service
    }
    #expect(convergence.base.limitRetentions().count == 16)
  }

  @Test func `A record with only retentions opens whole, and is stored unchanged`() {
    let record = [
      "default.a": "203.0.113.2,2001:db8::2 2027-01-05T10:00:00Z", "default.web": "203.0.113.1",
    ]
    var convergence = ClockedConvergence()
    convergence.now = Timestamp("2027-01-07T10:00:00Z")
    convergence.configure([poolWithExtensions(Self.gold, .init(retainFor: "72h"))], record: record)
    convergence.adopt([service(addresses: ["203.0.113.1"])])
    #expect(convergence.record() == record)
    #expect(convergence.expireRetentions() == .seconds(86_400))
  }

  @Test mutating func `A plan predicts the address that the controller assigns`() {
    _ = create("a")
    delete("a")
    let web = service(addresses: ["192.0.2.1"], pool: "old")
    var before = AssignmentPlanTests.assessment(of: [Self.gold, pool("old", ["192.0.2.1"])])
    before.retainedAddresses = convergence.base.limitRetentions()
    let after = AssignmentPlanTests.assessment(of: [Self.gold])
    let plan = AssignmentPlan(services: [web], before: before, after: after)
    #expect(plan.changes.map(\.after) == [["203.0.113.2"]])
    convergence.now = nil
    #expect(convergence.settle(web).service.ingressIPs == ["203.0.113.2"])
  }
}
