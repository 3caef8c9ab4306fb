import ClusterConfiguration
import IPAllocation
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import SeededRandomness
import Testing

@testable import ServiceAssignment

/// Simulates random histories of a small cluster in which Services are created, changed and deleted, pools change with
/// and without a grace period, the controller restarts, etcd is restored and writes fail. No write may create a duplicate
/// address, and the other invariants must hold whenever the cluster has converged.
struct ServiceConvergenceModelTests {
  @Test(arguments: ModelSeeds.batches)
  func `The invariants hold after any sequence of events`(batch: Int) {
    for seed in ModelSeeds.seeds(ofBatch: batch) {
      if let failure = Self.firstFailure(seed: seed) {
        Issue.record("seed \(seed): \(failure)")
        return
      }
    }
  }

  private static func firstFailure(seed: UInt64) -> String? {
    var model = ClusterModel(seed: seed)
    for step in 0..<25 {
      let before = model
      model.performRandomAction()
      guard model.settle() else { return "step \(step): no end of changes" }
      let violations =
        model.harmfulChoices(since: before) + model.violations()
        + model.rankViolations(recreating: ClusterModel.serviceNames[step % 12])
      guard violations.isEmpty else { return "step \(step): \(violations)" }
    }
    return nil
  }
}

/// A controller and an API server. Services are reconciled in random order, and some writes fail.
struct ClusterModel {
  var random: SeededGenerator
  /// The Services as stored in the API server.
  var services: [String: Service] = [:]
  var pools: [IPAddressPool] = []
  var convergence = ClockedConvergence()
  /// The controller's clock, or `nil` if there are no grace periods.
  var now: Timestamp? { didSet { convergence.now = now } }
  var queue: Set<String> = []
  var lastCreationTime: Int64 = 0
  var lastVersion = 1
  /// The violations that cannot be seen in the converged cluster, such as a write of a duplicate address.
  var earlierViolations: [String] = []
  /// The addresses of the Services that the current step does not affect, keyed by Service name. They must not change.
  var unaffectedAddresses: [String: [String]] = [:]
  /// The Services that have ever had a claim on each address.
  var claimants: [IPAddress: Set<String>] = [:]
  /// The addresses that have been in a status since the pools last changed or etcd was restored.
  var recentAddresses: Set<String> = []

  static let serviceNames = (0..<12).map { "s\($0)" }
  static let poolChoices = [
    pool("a", ["10.0.0.0-10.0.0.2"]), pool("a", ["10.0.0.1-10.0.0.3", "fd00::/127"]),
    pool("a", ["10.0.0.0-10.0.0.2"], allocation: .init(namespaces: ["other"])),
    pool("a", ["10.0.4.0-10.0.4.2", "fd00::/127"]),
    pool("b", ["10.0.1.0/31", "fd00:1::1"]),
    pool("b", ["10.0.1.1", "10.0.0.9"], autoAssign: false),
    pool("c", ["fd00:2::/126"], allocation: .init(priority: 1, namespaces: ["default"])),
    pool("c", ["10.0.2.0/30"], avoidBuggyIPs: true),
    pool(
      "d", ["10.0.3.0/31", "fd00:3::/127"],
      allocation: .init(serviceSelectors: [
        LabelSelector(matchLabels: ["tier": "d"])
      ])),
  ]

  init(seed: UInt64) {
    random = SeededGenerator(seed: seed)
    changePools()
    restart()
  }

  mutating func randomBool(percentTrue percent: Int) -> Bool {
    Int.random(in: 0..<100, using: &random) < percent
  }

  mutating func nextVersion() -> String {
    lastVersion += 1
    return "\(lastVersion)"
  }

  // MARK: Random events

  mutating func performRandomAction() {
    unaffectedAddresses = services.mapValues(\.ingressIPs).filter { !$0.value.isEmpty }
    switch Int.random(in: 0..<100, using: &random) {
    case 0..<35: createService()
    case 35..<50: deleteService()
    case 50..<70: changeService()
    case 70..<75: relist(restoring: false)
    case 75..<80:
      relist(restoring: true)
      recentAddresses = []
    case 80..<85:
      changePools()
      reconfigure()
      unaffectedAddresses = [:]
    case 85..<95: renumber()
    default: restart()
    }
  }

  /// Changes Services, and then passes a new list to the controller. With `isRestore`, the list shows the state before
  /// these changes. Otherwise, the controller has missed the last of them.
  mutating func relist(restoring isRestore: Bool) {
    let snapshot = (services: services, addresses: unaffectedAddresses)
    var known = services
    for _ in 0..<4 {
      if !settle() { earlierViolations.append("no end of changes before the list") }
      known = services
      if randomBool(percentTrue: 30) { deleteService() }
      if randomBool(percentTrue: 50) { createService() } else { changeService() }
    }
    if isRestore {
      // These claims are never written.
      for service in queue.sorted().compactMap({ services[$0] }) {
        _ = convergence.converge(service)
      }
      recordClaims()
      known = services
      (services, unaffectedAddresses) = snapshot
    }
    var outdated: [Service] = []
    for name in Self.serviceNames {
      let key = ServiceKey(namespace: "default", name: name)
      guard let service = services[name] else {
        convergence.forget(key)
        continue
      }
      if service != known[name] || !convergence.base.isSettled(key) { outdated.append(service) }
    }
    convergence.readopt(outdated)
    queue.formUnion(outdated.map(\.metadata.name))
  }

  /// Changes the pools with a grace period, during which Services are created, the controller restarts, or the change
  /// is reverted. Waiting and new Services must not cost a working Service its address.
  mutating func renumber() {
    let oldPools = pools
    let working = services.filter { !$0.value.ingressIPs.isEmpty }
    repeat { changePools() } while pools.isEmpty
    let losers = predictedLosers(among: working.values, from: oldPools)
    if !losers.isSuperset(of: predictedLosers(among: services.values, from: oldPools)) {
      earlierViolations.append("the plan gives a waiting Service precedence")
    }
    now = Timestamp(seconds: 1000)
    reconfigure()
    for _ in 0..<3 {
      if !settle() { earlierViolations.append("no end of changes in the grace period") }
      if randomBool(percentTrue: 20) { restart() }
      let unused = Self.serviceNames.filter { services[$0] == nil }
      if randomBool(percentTrue: 40), let name = unused.first { createService(named: name) }
    }
    unaffectedAddresses = unaffectedAddresses.filter { services[$0.key]?.ingressIPs == $0.value }
    let isReverted = !oldPools.isEmpty && randomBool(percentTrue: 25)
    if isReverted {
      pools = oldPools
      reconfigure()
    } else {
      unaffectedAddresses = [:]
    }
    endGracePeriod()
    for name in working.keys where services[name]?.ingressIPs == [] && !isReverted {
      if !losers.contains(name) { earlierViolations.append("\(name) lost to a waiting Service") }
    }
  }

  /// Returns the names of the Services that `metallb plan` expects to become pending with the current pools.
  func predictedLosers(among services: some Sequence<Service>, from oldPools: [IPAddressPool])
    -> Set<String>
  {
    let plan = AssignmentPlanTests.plan(oldPools, pools, services: Array(services))
    return Set(plan.changes.filter { $0.kind == .loses }.map(\.service.name))
  }

  /// Advances the clock until no Service waits for a restore or for the end of a grace period, and then removes it.
  mutating func endGracePeriod() {
    for seconds: Int64 in [1000, 2000, 3000] {
      let time = Timestamp(seconds: seconds)
      now = time
      queue.formUnion(convergence.base.confirmConfiguration(at: time).map(\.name))
      if !settle() { earlierViolations.append("no end of changes after the grace period") }
    }
    now = nil
    _ = convergence.base.confirmConfiguration(at: Timestamp(seconds: 0))
  }

  mutating func createService(named name: String? = nil) {
    lastCreationTime += 1
    let name = name ?? Self.serviceNames.randomElement(using: &random) ?? ""
    unaffectedAddresses[name] = nil
    var service = ServiceAssignmentTests.service(name, created: lastCreationTime)
    service.metadata.uid = "uid-\(lastCreationTime)"
    randomize(&service)
    services[name] = service
    queue.insert(name)
  }

  mutating func deleteService() {
    guard let name = services.keys.sorted().randomElement(using: &random) else { return }
    unaffectedAddresses[name] = nil
    services[name] = nil
    queue.insert(name)
  }

  mutating func changeService() {
    guard let name = services.keys.sorted().randomElement(using: &random),
      var service = services[name]
    else { return }
    unaffectedAddresses[name] = nil
    randomize(&service)
    services[name] = service
    queue.insert(name)
  }

  mutating func randomize(_ service: inout Service) {
    let choices = [
      ["10.96.0.1"], ["fd96::1"], ["10.96.0.1", "fd96::1"], ["fd96::1", "10.96.0.1"],
    ]
    let clusterIPs = choices.randomElement(using: &random) ?? []
    service.spec?.type = randomBool(percentTrue: 90) ? "LoadBalancer" : "ClusterIP"
    service.spec?.clusterIPs = clusterIPs
    service.spec?.ipFamilyPolicy =
      ["SingleStack", "PreferDualStack", "RequireDualStack"].randomElement(using: &random)
    service.spec?.ports = [Service.Port(port: Int.random(in: 80...81, using: &random))]
    service.spec?.externalTrafficPolicy = randomBool(percentTrue: 20) ? "Local" : "Cluster"
    service.metadata.labels = randomBool(percentTrue: 30) ? ["tier": "d"] : [:]
    var annotations = service.metadata.annotations.filter {
      $0.key.hasSuffix("from-pool") || $0.key.hasSuffix("last-addresses")
    }
    if randomBool(percentTrue: 40) {
      annotations["metallb.io/allow-shared-ip"] = randomBool(percentTrue: 70) ? "k" : "l"
    }
    if randomBool(percentTrue: 20) {
      annotations["metallb.io/address-pool"] = ["a", "b", "x"].randomElement(using: &random)
    }
    if randomBool(percentTrue: 20) {
      annotations["metallb.io/loadBalancerIPs"] =
        ["10.0.0.1", "10.0.1.1,fd00:1::1", "fd00:2::", "nonsense"].randomElement(using: &random)
    }
    service.metadata.annotations = annotations
    service.metadata.resourceVersion = nextVersion()
  }

  mutating func changePools() {
    recentAddresses = []
    var names: Set<String> = []
    pools = Self.poolChoices.shuffled(using: &random)
      .filter { _ in randomBool(percentTrue: 60) }
      .filter { names.insert($0.metadata.name).inserted }
  }

  mutating func reconfigure(record: [String: String] = [:]) {
    convergence.configure(pools, record: record)
    var full = convergence
    full.adopt(services.values)
    let unsettled = services.filter {
      !convergence.base.isSettled(ServiceKey($0.value.namespacedName))
    }
    convergence.adopt(unsettled.values)
    queue.formUnion(unsettled.keys)
    // Skipping the settled Services has the same result as a full recomputation.
    for (name, service) in services {
      let key = ServiceKey(service.namespacedName)
      #expect(full.allocator.assignment(of: key) == convergence.allocator.assignment(of: key))
      guard unsettled[name] == nil else { continue }
      let decision = full.converge(service)
      #expect(decision.update == nil && decision.events.isEmpty)
    }
  }

  mutating func restart() {
    let record = convergence.record()
    convergence = ClockedConvergence()
    convergence.now = now
    reconfigure(record: record)
  }

  // MARK: The reconcile loop

  /// Processes the queue until it is empty, with some writes failing. Returns `false` if it does not converge.
  mutating func settle() -> Bool {
    for _ in 0..<1000 {
      recordClaims()
      guard let name = queue.sorted().randomElement(using: &random) else { return true }
      queue.remove(name)
      reconcile(name)
      if convergence.shouldRetryPending {
        queue.formUnion(convergence.base.retryPending().map(\.name))
      }
    }
    return false
  }

  private mutating func reconcile(_ name: String) {
    let key = ServiceKey(namespace: "default", name: name)
    guard let service = services[name] else { return convergence.forget(key) }
    let decision = convergence.converge(service)
    queue.formUnion(decision.evictedServices.map(\.name))
    if var update = decision.update {
      // A write is rejected, or is applied although the controller sees an error.
      let (isRejected, isResponseLost) = (randomBool(percentTrue: 15), randomBool(percentTrue: 10))
      if !isRejected {
        for address in update.ingressIPs where !service.ingressIPs.contains(address) {
          let others = services.values.filter {
            $0.spec?.type == "LoadBalancer" && $0.ingressIPs.contains(address)
          }
          for other in others where !Self.canShare([update, other]) {
            earlierViolations.append("\(name) got \(address) of \(other.metadata.name)")
          }
        }
        update.metadata.resourceVersion = nextVersion()
        services[name] = update
      }
      if isRejected || isResponseLost {
        queue.insert(name)
        return
      }
    }
    convergence.confirmDecision(for: key)
  }

  // MARK: Invariants

  mutating func violations() -> [String] {
    var violations = earlierViolations
    var holders: [String: [Service]] = [:]
    for (name, service) in services {
      let key = ServiceKey(namespace: "default", name: name)
      let addresses = service.ingressIPs
      let claim = convergence.allocator.assignment(of: key)
      // While no pool exists, a LoadBalancer Service keeps its status without a claim.
      if pools.isEmpty, service.spec?.type == "LoadBalancer", claim == nil { continue }
      if claim?.addresses.map(\.description) ?? [] != addresses {
        violations.append("\(name) shows \(addresses) and holds \(claim?.addresses ?? [])")
      }
      if service.allocatedFromPool != claim?.pool { violations.append("\(name) has a wrong mark") }
      if service.spec?.type != "LoadBalancer", !addresses.isEmpty {
        violations.append("\(name) is no load balancer and has \(addresses)")
      }
      for address in addresses {
        holders[address, default: []].append(service)
        if convergence.allocator.pool(of: ip(address)) == nil {
          violations.append("\(address) of \(name) is in no pool")
        }
      }
      guard let serviceRequest = request(of: service) else { continue }
      if addresses.isEmpty, (try? convergence.allocator.checkCanAllocate(serviceRequest)) != nil {
        violations.append("\(name) could have an address")
      }
      if addresses.count == 1, serviceRequest.families.prefersDualStack,
        serviceRequest.requestedAddresses.isEmpty
      {
        var trial = convergence.allocator
        if (try? trial.addSecondFamily(serviceRequest)) != nil {
          violations.append("\(name) could have a second address")
        }
      }
    }
    for (address, services) in holders where services.count > 1 {
      if !Self.canShare(services) {
        violations.append("\(address) is held by \(services.map(\.metadata.name))")
      }
    }
    for (name, before) in unaffectedAddresses {
      let after = services[name]?.ingressIPs ?? []
      if Array(after.prefix(before.count)) != before {
        violations.append("\(name) had \(before) and has \(after) without cause")
      }
    }
    // Another pass changes nothing, and reports a changed failure reason at most once.
    for (name, service) in services {
      for isSecond in [false, true] {
        let decision = convergence.converge(service)
        convergence.confirmDecision(for: ServiceKey(namespace: "default", name: name))
        if decision.update != nil || isSecond && !decision.events.isEmpty {
          violations.append("\(name) is not at rest: \(decision.outcome)")
        }
      }
    }
    return violations
  }

  private func request(of service: Service) -> ServiceRequest? {
    let intent = ServiceIntent(service)
    guard service.spec?.type == "LoadBalancer", !pools.isEmpty,
      case .success(let families) = intent.families,
      case .success(let addresses) = intent.requestedAddresses
    else { return nil }
    return intent.allocatorRequest(families, addresses: addresses)
  }

  private static func canShare(_ services: [Service]) -> Bool {
    let requests = services.map { ServiceIntent($0).allocatorRequest(.single(.ipv4)) }
    let ports = requests.flatMap(\.ports)
    return Set(requests.map(\.sharing)).count == 1 && requests.allSatisfy { $0.sharing != nil }
      && Set(ports).count == ports.count
  }
}
