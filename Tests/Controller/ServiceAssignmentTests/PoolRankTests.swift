import ClusterConfiguration
import IPAllocation
import KubernetesAPI
import NetworkAddresses
import Testing

@testable import MetalLBAPI
@testable import ServiceAssignment

/// Tests that the memory of an address decides only among the pools that a new Service could get.
@Suite struct PoolRankTests {
  private static let (publicRange, privateRange) = (["203.0.113.0/30"], ["192.0.2.0/30"])
  private static let open = pool("public", publicRange)
  private static let previous = "203.0.113.2"
  private static let label = ["exposure": "internal"]

  /// The reason why a new Service would get the pool `private`.
  enum Change: CaseIterable {
    case label, reservedNamespace, priority, autoAssign

    var pools: [IPAddressPool] {
      let reserved = pool(
        "private", privateRange, allocation: .init(priority: 1, namespaces: ["default"]))
      switch self {
      case .label:
        let selector = LabelSelector(matchLabels: PoolRankTests.label)
        return [
          open, pool("private", privateRange, allocation: .init(serviceSelectors: [selector])),
        ]
      case .reservedNamespace: return [open, reserved]
      case .priority:
        return [
          pool("public", publicRange, allocation: .init(priority: 2, namespaces: ["default"])),
          reserved,
        ]
      case .autoAssign:
        return [pool("public", publicRange, autoAssign: false), pool("private", privateRange)]
      }
    }
  }

  private var convergence = ClockedConvergence()
  private let web = ServiceKey(namespace: "default", name: "web")
  private let recreated = service(created: 1, labels: label) { $0.metadata.uid = "new" }

  /// Starts a controller, and returns the Service `web`, which has the previous address.
  private mutating func start(_ pools: [IPAddressPool]) -> Service {
    convergence.configure(pools)
    return convergence.settle(service(addresses: [Self.previous], pool: "public")).service
  }

  private mutating func restart(_ pools: [IPAddressPool], includesAllServices: Bool = false) {
    let record = convergence.record(includesAllServices: includesAllServices)
    convergence = ClockedConvergence()
    convergence.configure(pools, record: record)
  }

  private mutating func create(_ name: String) -> [String] {
    convergence.settle(service(name)).service.ingressIPs
  }

  private mutating func delete(_ name: String, at seconds: Int64 = 0) {
    convergence.now = Timestamp(seconds: seconds)
    convergence.forget(ServiceKey(namespace: "default", name: name))
  }

  enum Recreation: CaseIterable {
    case deletion, restartAfterDeletion, deletionWhileStopped, unseenDeletion, relist, typeChange
  }

  @Test(arguments: Change.allCases, Recreation.allCases)
  mutating func `A recreated Service gets the pool of a new one`(change: Change, way: Recreation) {
    var (old, new) = (start(change.pools), recreated)
    switch way {
    case .deletion: convergence.forget(web)
    case .restartAfterDeletion:
      convergence.forget(web)
      restart(change.pools)
    case .deletionWhileStopped:
      restart(change.pools, includesAllServices: true)
      convergence.adopt([new])
    case .unseenDeletion: break
    case .relist: convergence.readopt([new])
    case .typeChange:
      old.spec?.type = "ClusterIP"
      old.status = nil
      new = convergence.settle(old).service
      new.spec?.type = "LoadBalancer"
      new.metadata.labels = Self.label
    }
    #expect(convergence.settle(new).service.allocatedFromPool == "private")
  }

  @Test(arguments: [Change.label, .reservedNamespace, .priority])
  mutating func `A recreated Service returns if the better pool is full`(change: Change) {
    _ = start(change.pools)
    for index in 0..<4 { _ = convergence.settle(service("s\(index)", labels: Self.label)) }
    convergence.forget(web)
    #expect(convergence.settle(recreated).service.ingressIPs == [Self.previous])
  }

  @Test(arguments: [false, true])
  mutating func `Names and advertisements do not outrank the memory`(isDeletionSeen: Bool) {
    var sources = ConfigurationSources(ipAddressPools: [Self.open, pool("a", Self.privateRange)])
    sources.l2Advertisements = [
      L2Advertisement(metadata: ObjectMeta(name: "a", namespace: testNamespace), spec: .init())
    ]
    sources.l2Advertisements[0].spec?.ipAddressPools = ["a"]
    _ = start([Self.open])
    var assembler = ConfigurationAssembler()
    _ = convergence.configure(assembler.assemble(sources))
    if isDeletionSeen { convergence.forget(web) }
    #expect(convergence.settle(recreated).service.ingressIPs == [Self.previous])
  }

  // MARK: Other Services

  @Test(arguments: [nil, 0, 5] as [Int?], [false, true])
  mutating func
    `A newcomer takes the oldest release once no pool of the rank has an unused address`(
      priority: Int?, hasSharingKey: Bool
    )
  {
    let allocation = priority.map {
      IPAddressPool.ServiceAllocation(priority: $0, namespaces: ["default"])
    }
    let peers = (1...4).map { pool("p\($0)", ["10.0.\($0).1/32"], allocation: allocation) }
    convergence.configure(peers + [pool("worse", Self.privateRange, autoAssign: priority != nil)])
    for name in ["a", "b", "c"] { _ = create(name) }
    for (time, name) in ["b", "c", "a"].enumerated() { delete(name, at: Int64(time)) }
    let addresses = ["w", "x", "y", "z"].flatMap { name in
      let annotations = hasSharingKey ? ["metallb.io/allow-shared-ip": name] : [:]
      return convergence.settle(service(name, annotations: annotations)).service.ingressIPs
    }
    #expect(addresses == [4, 2, 3, 1].map { "10.0.\($0).1" })
  }

  @Test mutating func `A dual-stack newcomer avoids a pool with one released family`() {
    convergence.configure([
      pool("a", ["10.0.1.1/32", "2001:db8:1::/126"]), pool("b", ["10.0.2.1/32"]),
      pool("c", ["10.0.3.1/32", "2001:db8:3::/126"]),
    ])
    _ = create("old")
    delete("old")
    #expect(convergence.settle(dualStackService()).service.allocatedFromPool == "c")
  }

  @Test mutating func `A newcomer prefers a released address to one that nothing announces`() {
    var sources = ConfigurationSources(ipAddressPools: [pool("a", ["10.0.1.1/32"]), Self.open])
    sources.l2Advertisements = [
      L2Advertisement(metadata: ObjectMeta(name: "a", namespace: testNamespace), spec: .init())
    ]
    sources.l2Advertisements[0].spec?.ipAddressPools = ["a"]
    var assembler = ConfigurationAssembler()
    _ = convergence.configure(assembler.assemble(sources))
    _ = create("old")
    delete("old")
    #expect(create("new") == ["10.0.1.1"])
  }

  // MARK: Explicit acts

  @Test(arguments: Change.allCases, [false, true])
  mutating func `retainFor outranks other pools, but not autoAssign`(change: Change, restarts: Bool)
  {
    let pools = change.pools.map { poolWithExtensions($0, .init(retainFor: "1h")) }
    _ = start(pools)
    convergence.forget(web)
    if restarts { restart(pools) }
    #expect(
      convergence.settle(recreated).service.ingressIPs
        == [change == .autoAssign ? "192.0.2.0" : Self.previous])
  }

  enum Restore: CaseIterable {
    case record, recordAndRestart, recordBeforePools, recordWithRetainFor, annotation
  }

  @Test(arguments: Change.allCases, Restore.allCases)
  mutating func `A restore changes no address`(change: Change, way: Restore) {
    let backup = ["default.web": Self.previous]
    var restored = recreated
    switch way {
    case .record: convergence.configure(change.pools, record: backup)
    case .recordAndRestart:
      convergence.configure(change.pools, record: backup)
      restart(change.pools, includesAllServices: true)
    case .recordBeforePools:
      convergence.configure([], record: backup)
      restart([])
      convergence.configure(change.pools)
      restart(change.pools)
    case .recordWithRetainFor:
      let pools = change.pools.map { poolWithExtensions($0, .init(retainFor: "1h")) }
      convergence.configure(pools, record: backup)
      restart(pools)
    case .annotation:
      restored.metadata.annotations = start(change.pools).metadata.annotations
      convergence = ClockedConvergence()
      convergence.configure(change.pools)
    }
    #expect(convergence.settle(restored).service.ingressIPs == [Self.previous])
  }

  @Test(arguments: Change.allCases, [nil, "private"] as [String?])
  mutating func `A restore ends with the Service's next address`(change: Change, request: String?) {
    convergence.configure(change.pools, record: ["default.web": Self.previous])
    var first = service(labels: Self.label)
    first.metadata.annotations["metallb.io/address-pool"] = request
    #expect(convergence.settle(first).service.allocatedFromPool == request ?? "public")
    convergence.forget(web)
    restart(change.pools)
    #expect(convergence.settle(recreated).service.allocatedFromPool == "private")
  }

  @Test mutating func `Clearing the status moves a Service out of a pool without autoAssign`() {
    var old = start(Change.autoAssign.pools)
    old.status = nil
    #expect(convergence.settle(old).service.allocatedFromPool == "private")
  }

  // MARK: The pool annotation in a manifest

  private static let poolKeys = ["metallb.io", "metallb.universe.tf"].map {
    "\($0)/ip-allocated-from-pool"
  }
  private static let manual = pool("private", privateRange, autoAssign: false)

  @Test(arguments: poolKeys, [false, true])
  mutating func `A Service that names a pool without autoAssign as its origin stays pending`(
    key: String, startsFull: Bool
  ) {
    convergence.configure([Self.open, Self.manual])
    for index in 0..<(startsFull ? 4 : 1) { _ = create("s\(index)") }
    var (decision, web) = convergence.settle(service { $0.metadata.annotations[key] = "private" })
    #expect(decision.reasons == [.allocationFailed])
    convergence.forget(ServiceKey(namespace: "default", name: "s0"))
    _ = convergence.base.retryPending()
    (decision, web) = convergence.settle(web)
    #expect(web.ingressIPs == [])
    guard case .failed(let failure) = decision.outcome else {
      Issue.record("unexpected outcome \(decision.outcome)")
      return
    }
    let message = failure.details(for: .administrator).message
    #expect(message.contains(key) && message.contains("metallb.io/address-pool"))
    web.metadata.annotations["metallb.io/address-pool"] = "private"
    #expect(convergence.settle(web).service.ingressIPs == ["192.0.2.0"])
  }

  @Test(
    arguments: poolKeys,
    ["automatic pool", "missing pool", "pool", "address", "last-addresses", "record", "status"])
  mutating func `Other exported Services get an address`(key: String, difference: String) {
    convergence.configure([Self.open, Self.manual])
    var web = service { $0.metadata.annotations[key] = "private" }
    switch difference {
    case "automatic pool": web.metadata.annotations[key] = "public"
    case "missing pool": web.metadata.annotations[key] = "absent"
    case "pool": web.metadata.annotations["metallb.io/address-pool"] = "public"
    case "address": web.spec?.loadBalancerIP = Self.previous
    case "last-addresses":
      web.metadata.annotations["metallb.io/last-addresses"] = "staging/web=192.0.2.1"
    case "record":
      _ = create("web")
      convergence.forget(self.web)
    default: web.status = service(addresses: [Self.previous]).status
    }
    #expect(convergence.settle(web).service.allocatedFromPool == "public")
  }
}
