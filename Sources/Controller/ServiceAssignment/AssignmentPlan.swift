package import ClusterConfiguration
import IPAllocation
package import KubernetesAPI
import NetworkAddresses

/// A dry run that shows how a configuration change would affect the addresses of Services.
///
/// The controller's logic runs twice on copies of the Services: first with the current configuration until it
/// converges, and then with the new one. The difference is the effect of the change.
package struct AssignmentPlan: Sendable, Hashable {
  package struct Change: Sendable, Hashable {
    package enum Kind: String, Sendable, Hashable, CaseIterable {
      /// The Service would lose its address.
      case loses = "Loses"
      case changes = "Changes"
      /// The Service would keep its address, but no node would announce it.
      case notAnnounced = "NotAnnounced"
      /// The Service would keep its address, but it is unknown whether the announcement would keep working.
      case notVerified = "NotVerified"
      /// The Service would keep its address, which would be announced with another protocol, interface or peer.
      case newlyAnnounced = "NewlyAnnounced"
      /// The Service is pending and would get an address.
      case gains = "Gains"

      package var isDisruptive: Bool {
        switch self {
        case .loses, .changes, .notAnnounced: true
        case .notVerified, .newlyAnnounced, .gains: false
        }
      }
    }

    package var service: NamespacedName
    package var kind: Kind
    package var before: [String]
    package var after: [String]
    /// The pools that contain the Service's addresses before the change.
    package var poolsBefore: [String]
    package var poolsAfter: [String]
    /// The reason for the change, or an empty string if there is none.
    package var reason: String
  }

  /// The changes, sorted by kind (most disruptive first) and then by Service name.
  package private(set) var changes: [Change] = []
  /// The reason why each edited load balancer that has no address would not get one.
  package private(set) var pendingReasons: [NamespacedName: String] = [:]

  /// Computes the effects of changing the configuration from `before` to `after`.
  ///
  /// - Parameters:
  ///   - services: All Services in the cluster.
  ///   - transient: A configuration that is in effect in between, for less than the grace period.
  ///   - loadBalancerClass: The class that the controller handles, or empty for Services without a class.
  ///   - newLoadBalancerClass: The class that the controller would handle after the change, or `nil` if the class does
  ///     not change.
  ///   - areSpeakersDisabled: Whether other software announces the addresses, so that no announcement can be lost.
  ///   - edited: The Services that are created or updated along with the configuration.
  ///   - deleted: The Services that are deleted along with it.
  package init(
    services: [Service], before: ConfigurationAssessment, transient: ConfigurationAssessment? = nil,
    after: ConfigurationAssessment,
    loadBalancerClass: String = "", newLoadBalancerClass: String? = nil,
    areSpeakersDisabled: Bool = false, edited: [Service] = [], deleted: Set<NamespacedName> = []
  ) {
    var simulation = AssignmentSimulation(services, loadBalancerClass: loadBalancerClass)
    simulation.runToConvergence(before)
    let old = simulation.services
    let newClass = newLoadBalancerClass ?? loadBalancerClass
    if newClass != loadBalancerClass {
      let settled = services.map { old[$0.namespacedName] ?? $0 }
      simulation = AssignmentSimulation(settled, loadBalancerClass: newClass)
      let reason =
        newClass.isEmpty
        ? "only Services without a loadBalancerClass"
        : "only Services with loadBalancerClass \(newClass)"
      changes = old.values.filter { simulation.services[$0.namespacedName] == nil }.compactMap {
        Change(
          $0, $0, reason: "\(reason) would be handled", before: before.configuration, after: nil)
      }
    }
    for service in simulation.update(edited, deleting: deleted) {
      let reason = deleted.contains(service.namespacedName) ? "be deleted" : "not be handled"
      let change = Change(
        service, Service(metadata: service.metadata), reason: "the Service would \(reason)",
        before: before.configuration, after: nil)
      if let change { changes.append(change) }
    }
    let incoming = simulation.services
    if let transient { simulation.runToConvergence(transient, isTransient: true) }
    simulation.runToConvergence(after)
    for (name, service) in simulation.services {
      guard let previous = old[name] ?? incoming[name],
        let change = Change(
          previous, service, reason: simulation.changeReasons[name] ?? "",
          before: before.configuration, after: after.configuration)
      else { continue }
      changes.append(change)
    }
    for name in edited.map(\.namespacedName) where old[name]?.ingressIPs.isEmpty != false {
      guard let service = simulation.services[name], service.spec?.type == .loadBalancer,
        service.ingressIPs.isEmpty
      else { continue }
      pendingReasons[name] = simulation.changeReasons[name] ?? "no pool exists"
    }
    for service in services
    where !service.hasClass(loadBalancerClass) && !service.hasClass(newClass) {
      let wasAnnounced = before.configuration.announcesOtherClassService(service)
      guard wasAnnounced, !after.configuration.announcesOtherClassService(service),
        let change = Change(
          service, service, reason: "no pool would announce it for its load balancer class",
          before: before.configuration, after: nil)
      else { continue }
      changes.append(change)
    }
    if areSpeakersDisabled { changes.removeAll { $0.kind == .notAnnounced } }
    sortChanges()
  }

  /// Computes the effects of taking over Services whose addresses were assigned by another controller, such as
  /// upstream's.
  package init(
    takingOver services: [Service], by assessment: ConfigurationAssessment,
    loadBalancerClass: String = ""
  ) {
    var simulation = AssignmentSimulation(services, loadBalancerClass: loadBalancerClass)
    let before = simulation.services
    simulation.runToConvergence(assessment)
    let configuration = assessment.configuration
    changes = simulation.services.compactMap { name, service in
      Change(
        before[name] ?? service, service, reason: simulation.changeReasons[name] ?? "",
        before: configuration, after: configuration)
    }
    sortChanges()
  }

  /// Adds the Services that keep their addresses but whose announcement changes, unless the plan already lists them.
  ///
  /// - Parameter describe: Returns the change and its reason, or `nil` if there is none.
  package mutating func addAnnouncementChanges(
    of services: [Service], before: ValidatedConfiguration, after: ValidatedConfiguration,
    describe: (Service) -> (Change.Kind, String)?
  ) {
    let listed = Set(changes.map(\.service))
    for service in services where !listed.contains(service.namespacedName) {
      guard let (kind, reason) = describe(service) else { continue }
      let addresses = service.ingressIPs
      changes.append(
        Change(
          service: service.namespacedName, kind: kind, before: addresses,
          after: addresses,
          poolsBefore: before.poolNames(of: addresses), poolsAfter: after.poolNames(of: addresses),
          reason: reason))
    }
    sortChanges()
  }

  /// Returns `false` if a change certainly disrupts no Service, which is much cheaper to determine than a plan. That is
  /// the case if no pool loses anything, and no Service that has an address could take another.
  package static func mayDisrupt(
    _ services: [Service], before: ConfigurationAssessment, after: ConfigurationAssessment
  ) -> Bool {
    let old = before.configuration
    let keepsPools = old.pools.allSatisfy {
      after.configuration.pool(named: $0.name)?.extends($0) == true
    }
    guard keepsPools, !old.pools.isEmpty, !before.mayBeMissingAddresses else { return true }
    return services.contains { service in
      guard service.spec?.type == .loadBalancer else { return false }
      let intent = ServiceIntent(service)
      guard case .success(let families) = intent.families else { return true }
      let mayGainAddress =
        families.prefersDualStack || !intent.externalAddresses.isEmpty
        || intent.allocatorRequest(families).addressesPerFamily > 1
      let namesUnknownPool = intent.requestedPool.map { old.pool(named: $0) == nil } ?? false
      let addresses = service.ingressIPs
      return mayGainAddress || namesUnknownPool || old.pools(of: addresses).count < addresses.count
    }
  }

  private mutating func sortChanges() {
    let order = Change.Kind.allCases
    changes.sort {
      (order.firstIndex(of: $0.kind) ?? 0, $0.service)
        < (order.firstIndex(of: $1.kind) ?? 0, $1.service)
    }
  }

  /// Whether any Service would lose its address, change its address or no longer be announced.
  package var isDisruptive: Bool { changes.contains { $0.kind.isDisruptive } }

  /// Returns one line per disrupted Service, up to `limit`, and a summary. No line names a Service, because any Pod can
  /// send a request to a webhook.
  package func warnings(limit: Int = 10) -> [String] {
    let lines = changes.filter { $0.kind.isDisruptive }.map { "a Service \($0.effect)" }
    guard !lines.isEmpty else { return [] }
    let services = lines.count == 1 ? "this Service" : "all \(lines.count) Services"
    return lines.prefix(limit) + ["to see \(services) and the reasons, run 'metallb plan'"]
  }
}

extension AssignmentPlan.Change {
  /// Compares a Service before and after a configuration change. Returns `nil` if there is no effect to report.
  ///
  /// - Parameter after: The new configuration, or `nil` if the controller would no longer handle the Service.
  fileprivate init?(
    _ old: Service, _ new: Service, reason: String, before: ValidatedConfiguration,
    after: ValidatedConfiguration?
  ) {
    service = old.namespacedName
    self.before = old.ingressIPs
    self.after = new.ingressIPs
    self.reason = reason
    poolsBefore = before.poolNames(of: self.before)
    poolsAfter = after?.poolNames(of: self.after) ?? []
    switch (self.before.isEmpty, self.after.isEmpty) {
    case (true, true): return nil
    case (true, false): kind = .gains
    case (false, true): kind = .loses
    case (false, false) where self.before != self.after: kind = .changes
    case (false, false):
      guard before.hasAdvertisement(for: self.before),
        after?.hasAdvertisement(for: self.after) != true
      else { return nil }
      kind = .notAnnounced
      guard after != nil else { return }
      self.reason =
        poolsAfter.isEmpty ? "no pool would contain it" : "no advertisement would select its pool"
    }
  }
}

extension AssignmentPlan.Change: CustomStringConvertible {
  /// A sentence such as `Service default/a would change its address from 10.0.0.1 to 10.1.0.1: …`.
  package var description: String {
    "Service \(service) \(effect)\(reason.isEmpty ? "" : ": \(reason)")"
  }

  fileprivate var effect: String {
    let (old, new) = (before.joined(separator: ", "), after.joined(separator: ", "))
    return switch kind {
    case .loses: "would lose its address \(old)"
    case .changes: "would change its address from \(old) to \(new)"
    case .notAnnounced: "would keep its address \(old), but no node would announce it"
    case .notVerified, .newlyAnnounced: "would keep its address \(old)"
    case .gains: "would be assigned the address \(new)"
    }
  }
}

/// Runs the controller's logic on copies of Services.
private struct AssignmentSimulation {
  private(set) var services: [NamespacedName: Service]
  /// For each Service, the most recent reason for releasing an address or failing to allocate one.
  private(set) var changeReasons: [NamespacedName: String] = [:]
  private var convergence: ServiceConvergence
  private var now: Timestamp?
  /// The Services of other load balancer classes. Their addresses must not be allocated to other Services.
  private var otherClassServices: [Service]
  /// The Services that need a new decision because they have changed themselves.
  private var editedNames: Set<NamespacedName> = []

  init(_ services: [Service], loadBalancerClass: String) {
    var convergence = ServiceConvergence(loadBalancerClass: loadBalancerClass)
    convergence.namesAllServices = true
    let managed = services.filter { convergence.isManaged($0) }
    self.services = Dictionary(managed.map { ($0.namespacedName, $0) }) { first, _ in first }
    otherClassServices = services.filter { !convergence.isManaged($0) }
    self.convergence = convergence
  }

  /// Creates, replaces and deletes Services. A replaced Service keeps its status.
  ///
  /// - Returns: The Services that are no longer handled, as they were before.
  mutating func update(_ edited: [Service], deleting deleted: Set<NamespacedName>) -> [Service] {
    editedNames = Set(edited.map(\.namespacedName))
    let unmanaged = edited.filter { !convergence.isManaged($0) }
    let replaced = editedNames.union(deleted)
    otherClassServices.removeAll { replaced.contains($0.namespacedName) }
    otherClassServices += unmanaged
    for var service in edited where convergence.isManaged(service) {
      service.status = services[service.namespacedName]?.status
      services[service.namespacedName] = service
    }
    return deleted.union(unmanaged.map(\.namespacedName)).sorted().compactMap { name in
      convergence.forget(ServiceKey(name), now: now)
      return services.removeValue(forKey: name)
    }
  }

  /// Applies the configuration and reconciles the Services until nothing changes.
  ///
  /// - Parameter isTransient: Whether the clock is stopped, so that no grace period ends.
  mutating func runToConvergence(_ assessment: ConfigurationAssessment, isTransient: Bool = false) {
    now = isTransient ? Timestamp(seconds: 0) : nil
    changeReasons = [:]
    _ = convergence.configure(assessment, now: now)
    let unsettled = services.values.filter {
      editedNames.contains($0.namespacedName)
        || !convergence.isSettled(ServiceKey($0.namespacedName))
    }
    convergence.adopt(unsettled + otherClassServices, now: now)
    let order = unsettled.map { convergence.creationOrder(of: $0) }.sorted()
    var queue = order.map(\.key.namespacedName)
    // Every round except the last assigns an address to at least one Service. The iteration limit prevents an infinite
    // loop if the rules never converge.
    for _ in 0...services.count {
      while !queue.isEmpty { queue = queue.flatMap { converge($0) } }
      guard convergence.shouldRetryPending else { return }
      queue = convergence.retryPending().map(\.namespacedName)
    }
  }

  /// Reconciles one Service and returns the Services whose addresses it took.
  private mutating func converge(_ name: NamespacedName) -> [NamespacedName] {
    guard let service = services[name] else { return [] }
    let decision = convergence.converge(service, now: now)
    if let update = decision.update { services[name] = update }
    convergence.confirmDecision(for: ServiceKey(name), now: now)
    for event in decision.events where event.reason == .clearAssignment {
      changeReasons[name] = event.message
    }
    if case .failed(let failure) = decision.outcome {
      changeReasons[name] = [changeReasons[name], "\(failure)"].compactMap(\.self).joined(
        separator: "; ")
    }
    return decision.evictedServices.map(\.namespacedName)
  }
}

extension ConfiguredPool {
  fileprivate var isAdvertised: Bool { advertising != .unadvertised }

  /// Returns whether the pool offers all addresses of `old` on the same terms.
  fileprivate func extends(_ old: ConfiguredPool) -> Bool {
    let pool = allocationPool
    let oldPool = old.allocationPool
    let blocks = Set(pool.blocks)
    let keepsAddresses = oldPool.blocks.allSatisfy { block in
      blocks.contains(block) || blocks.contains { $0.contains(block) }
    }
    return keepsAddresses && pool.admitsSameServices(as: oldPool)
      && avoidBuggyIPs == old.avoidBuggyIPs
      && extensions == old.extensions && formerNames == old.formerNames
      && isAdvertised == old.isAdvertised
  }
}

extension ValidatedConfiguration {
  /// Returns the unique names of the pools that contain the addresses.
  fileprivate func poolNames(of addresses: [String]) -> [String] {
    var names: [String] = []
    for pool in pools(of: addresses) where !names.contains(pool.name) { names.append(pool.name) }
    return names
  }

  fileprivate func hasAdvertisement(for addresses: [String]) -> Bool {
    pools(of: addresses).contains(where: \.isAdvertised)
  }

  fileprivate func pools(of addresses: [String]) -> [ConfiguredPool] {
    addresses.compactMap { IPAddress($0) }.compactMap { pool(containing: $0) }
  }
}
