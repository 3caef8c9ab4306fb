import ClusterConfiguration
import ControllerRuntime
import CoreMetrics
import IPAllocation
import KubernetesAPI
import KubernetesClient
import Logging
import MetalLBAPI
import NetworkAddresses
import ServiceAssignment
import Synchronization
import Timekeeping

/// A key in the Service work queue.
enum ServiceKeyOrWaiters: Hashable, Sendable, CustomStringConvertible {
  case service(NamespacedName)
  /// Capacity became available, so retry the waiting Services.
  case waiters
  /// The quarantine of an address is over.
  case endOfQuarantine(IPAddress)
  /// Records of status writes may have expired.
  case contention

  var description: String {
    switch self {
    case .service(let name): "\(name)"
    case .waiters: "waiting services"
    case .endOfQuarantine(let address): "quarantine of \(address)"
    case .contention: "contested services"
    }
  }
}

/// Drives ``ServiceConvergence``: reads Services from the store, writes each decision in one request, and records
/// events. Workers run concurrently, but each Service is handled by one worker at a time.
final class ServiceReconciler: Sendable {
  typealias Queue = WorkQueue<ServiceKeyOrWaiters>

  /// The number of concurrent status writes.
  static let writers = 16
  /// The debounce interval between a release and retrying the waiting Services.
  private static let waiterDelay = Duration.milliseconds(5)
  /// The interval at which resolved conflicts with other writers are removed.
  private static let contentionInterval = Duration.seconds(15)
  /// How long an address that another host uses is quarantined. If the host still uses it afterward, the speaker
  /// detects the conflict again for the next Service that gets it.
  static let quarantine = Duration.seconds(600)
  /// The delay before a retry after a conflict, if no event comes earlier.
  private static let conflictDelay = Duration.milliseconds(100)
  /// The queue priority of user changes, which are handled before the backlog from a restart or a new configuration.
  private static let changePriority = 1

  let queue: Queue
  private let services: Store<Service>
  /// MetalLB's namespace.
  private let namespace: String
  private let client: APIClient
  private let recorder: EventRecorder
  private let metrics: ControllerMetrics
  private let time: TimeSource
  private let logger: Logger
  /// Called whenever addresses may have been assigned or released.
  private let onAllocationChange: @Sendable () -> Void
  private let reporter: AllocationReporter
  private let state: Mutex<State>

  private struct State {
    var convergence: ServiceConvergence
    var writes = PendingWrites<NamespacedName, Service>()
    var newAddresses = NewAddresses()
    var contention = StatusContention()
    /// The pools with BGP advertisements. Their addresses are advertised to routers immediately, without probing for
    /// conflicts.
    var routedPools: Set<String> = []

    /// Returns the latest known version of the Service: the stored version, or our own newer write.
    func present(_ stored: Service) -> Service {
      writes.written(stored.namespacedName, after: stored.metadata) ?? stored
    }
  }

  init(
    services: Store<Service>, namespace: String, client: APIClient, recorder: EventRecorder,
    loadBalancerClass: String, metrics: ControllerMetrics, reporter: AllocationReporter,
    time: TimeSource, logger: Logger,
    onAllocationChange: @escaping @Sendable () -> Void
  ) {
    self.services = services
    self.namespace = namespace
    self.client = client
    self.recorder = recorder
    self.metrics = metrics
    self.time = time
    self.logger = logger
    self.onAllocationChange = onAllocationChange
    self.reporter = reporter
    queue = Queue(time: time)
    state = Mutex(
      State(convergence: ServiceConvergence(loadBalancerClass: loadBalancerClass)))
  }

  /// Applies a configuration: adopts the addresses of all Services, then queues each Service, the oldest first.
  func configure(_ assessment: ConfigurationAssessment) {
    let losses = state.withLock { state in
      let pools = assessment.configuration.pools
      state.routedPools = Set(pools.filter { !$0.bgpAdvertisements.isEmpty }.map(\.name))
      state.convergence.now = time.wall
      let losses = state.convergence.configure(assessment)
      state.convergence.adopt(services.snapshot.values.map { state.present($0) })
      return losses
    }
    if !losses.isEmpty {
      logger.info(
        "Services are losing their addresses because of a pool change",
        metadata: ["count": "\(losses.count)"])
    }
    // Read the Services only after the configuration is applied, because changes before the first configuration are not
    // queued.
    let order = services.snapshot.values.map {
      (created: $0.metadata.creationTimestamp?.microseconds ?? .max, name: $0.namespacedName)
    }.sorted { $0 < $1 }
    for (_, name) in order { queue.add(.service(name)) }
    onAllocationChange()
  }

  /// Queues a changed Service. Nothing is queued before the first configuration, which queues all Services.
  func noteChange(_ change: Change<Service>) {
    let isNews = state.withLock { state in
      guard state.convergence.isConfigured else { return false }
      return state.writes.observe(change.key, change.new)
    }
    if isNews { queue.add(.service(change.key), priority: Self.changePriority) }
  }

  /// Our last write of the Service, until the informer has delivered it.
  func written(_ name: NamespacedName) -> Service? { state.withLock { $0.writes.written(name) } }

  /// Whether there is a backlog: more Services are queued than there are writers.
  var isBusy: Bool { queue.count > Self.writers }

  /// Updates the cluster's own addresses, which are assigned only on request.
  func setOccupied(_ occupied: OccupiedAddresses) {
    let (holders, hasCapacity) = state.withLock { state in
      (state.convergence.setOccupied(occupied), state.convergence.hasNewsForWaiters)
    }
    for holder in holders { queue.add(.service(holder.namespacedName)) }
    if hasCapacity { queue.add(.waiters) }
    onAllocationChange()
  }

  /// Handles a speaker's status report. If another host uses an address that was never announced, the Service is
  /// assigned a different address if possible. An address that has been announced stays with its Service.
  func noteStatus(_ status: ServiceL2Status?) {
    guard let status, let service = status.announcedService else { return }
    let (key, now) = (ServiceKey(service), time.now)
    let conflicts = (status.status?.extensions?.conflicts ?? []).filter { !$0.announced }
    if conflicts.isEmpty, status.status?.extensions?.announced != false {
      state.withLock { state in
        let held = state.convergence.allocator.assignment(of: key)?.addresses ?? []
        state.newAddresses.noteAnnouncement(
          of: key, held, isCertain: status.status?.extensions?.addresses == nil, now: now)
      }
    }
    for conflict in conflicts {
      guard let address = IPAddress(conflict.address) else { continue }
      let losers = state.withLock { state -> [ServiceKey] in
        guard let stored = services[service],
          state.convergence.allocator.services(on: address).contains(key),
          !state.routedPools.contains(state.convergence.allocator.pool(of: address) ?? ""),
          state.convergence.hasAlternative(to: address, for: state.present(stored)),
          state.newAddresses.exchange(address, of: key, now: now)
        else { return [] }
        return state.convergence.quarantine(address)
      }
      guard !losers.isEmpty else { continue }
      logger.warning(
        "an assigned address is in use by another host; quarantining the address",
        metadata: [
          "service": "\(service)", "ip": "\(address)", "mac": "\(conflict.hardwareAddress)",
        ])
      for loser in losers {
        queue.add(.service(loser.namespacedName), priority: Self.changePriority)
      }
      queue.add(.endOfQuarantine(address), after: Self.quarantine)
      reporter.beginQuarantine(of: address, usedBy: conflict.hardwareAddress, for: Self.quarantine)
    }
  }

  /// Ends the retentions of these Services and those that have expired.
  /// - Returns: The entries to store and the time until the next expiry, or `nil` before the first configuration.
  func updateRetentions(
    releasing released: [NamespacedName]
  ) -> (entries: [RetainedAddresses], nextExpiry: Duration?)? {
    var hasChanged = false
    defer { if hasChanged { queue.add(.waiters) } }
    return state.withLock { state in
      guard state.convergence.isConfigured else { return nil }
      let before = state.convergence.allocator.availability
      state.convergence.now = time.wall
      for service in released { state.convergence.endRetention(of: service) }
      let nextExpiry = state.convergence.expireRetentions()
      hasChanged = state.convergence.allocator.availability != before
      return (state.convergence.retainedAddresses, nextExpiry)
    }
  }

  func counters(ofPools names: some Sequence<String>) -> [String: PoolCounters] {
    state.withLock { state in
      var counters: [String: PoolCounters] = [:]
      for name in names { counters[name] = state.convergence.allocator.counters(ofPool: name) }
      return counters
    }
  }

  func reconcile(_ key: ServiceKeyOrWaiters) async throws -> ReconcileResult {
    if key != .contention { metrics.updates.increment() }
    let quarantined = state.withLock { $0.convergence.allocator.quarantined }
    defer {
      // A quarantine also ends when a Service requests the address.
      for address in quarantined.subtracting(
        state.withLock { $0.convergence.allocator.quarantined })
      {
        reporter.endQuarantine(of: address)
      }
      if state.withLock({ $0.convergence.hasNewsForWaiters }) {
        queue.add(.waiters, after: Self.waiterDelay)
      }
      onAllocationChange()
    }
    switch key {
    case .waiters:
      for served in state.withLock({ $0.convergence.serveWaiters() }) {
        queue.add(.service(served.namespacedName), priority: Self.changePriority)
      }
      return .done
    case .endOfQuarantine(let address):
      state.withLock { $0.convergence.endQuarantine(of: address) }
      return .done
    case .contention:
      let now = time.now
      let (contention, hasRecords) = state.withLock { state in
        let hasRecords = state.contention.removeExpired(now: now)
        return (state.contention, hasRecords)
      }
      reporter.retainContested {
        services[$0].map { contention.isContested($0, now: now) } ?? false
      }
      return hasRecords ? .requeue(after: Self.contentionInterval) : .done
    case .service(let name):
      do {
        return try await reconcile(name)
      } catch {
        metrics.updateErrors.increment()
        throw error
      }
    }
  }

  /// Releases automatically assigned addresses that turn out to be configured on a node, unless the Service has been
  /// announced. This happens when the controller assigns an address before the node's speaker has started.
  private func releaseNodeAddresses(of name: NamespacedName) async {
    let key = ServiceKey(name)
    let addresses = state.withLock { state -> [IPAddress] in
      guard let stored = services[name] else { return [] }
      return state.convergence.unrequestedNodeAddresses(of: stored)
        .filter { state.newAddresses.isNew($0, of: key, now: time.now) }
    }
    guard !addresses.isEmpty else { return }
    // Layer 2 announcements are already recorded in `newAddresses`. If the request fails, the addresses are kept.
    let selector =
      "\(StatusLabel.serviceNamespace)=\(name.namespace),\(StatusLabel.serviceName)=\(name.name)"
    let advertised = try? await client.list(
      ServiceBGPStatus.self, namespace: namespace, options: ListOptions(labelSelector: selector))
    guard let advertised else { return }
    guard advertised.items.isEmpty else {
      return state.withLock {
        $0.newAddresses.noteAnnouncement(of: key, addresses, isCertain: true, now: time.now)
      }
    }
    for address in addresses {
      let isReleased = state.withLock { state in
        state.convergence.allocator.services(on: address) == [key]
          && state.newAddresses.exchange(address, of: key, now: time.now)
          && !state.convergence.quarantine(address).isEmpty
      }
      guard isReleased else { continue }
      logger.warning(
        "an assigned address is configured on a node; releasing the address",
        metadata: ["service": "\(name)", "ip": "\(address)"])
      queue.add(.endOfQuarantine(address), after: Self.quarantine)
    }
  }

  private func reconcile(_ name: NamespacedName) async throws -> ReconcileResult {
    await releaseNodeAddresses(of: name)
    let decided = state.withLock { state -> (Service, ServiceDecision)? in
      state.convergence.now = time.wall
      guard let stored = services[name] else {
        state.convergence.forget(ServiceKey(name))
        state.writes.fail(name)
        return nil
      }
      let service = state.present(stored)
      let decision = state.convergence.converge(service)
      if decision.update != nil, case .assigned(let assignment) = decision.outcome {
        let key = ServiceKey(name)
        let old = Set(service.ingressIPs)
        let new = assignment.addresses.filter { address in
          !old.contains("\(address)") && state.convergence.allocator.services(on: address) == [key]
        }
        state.newAddresses.give(new, to: key, now: time.now)
      }
      return (service, decision)
    }
    guard let (service, decision) = decided else { return .done }
    for evicted in decision.evicted {
      queue.add(.service(evicted.namespacedName), priority: Self.changePriority)
    }
    if let update = decision.update {
      let advice = state.withLock { $0.contention.advice(for: service, now: time.now) }
      if advice.isNewConflict { await reportConflict(on: service, with: update) }
      // The claim stays in place, so the Service keeps its address while the write is postponed.
      guard advice.delay == .zero else { return .requeue(after: advice.delay) }
      guard try await write(update, name) else {
        return .requeue(after: Self.conflictDelay)
      }
    }
    state.withLock { $0.convergence.confirm(ServiceKey(name)) }
    report(decision, on: service)
    return decision.retryAfter.map { .requeue(after: $0) } ?? .done
  }

  /// Writes status and annotations in one request. Returns false after a conflict.
  private func write(_ update: Service, _ name: NamespacedName) async throws -> Bool {
    state.withLock { $0.writes.begin(name) }
    // Changes that the store received during the request were not queued.
    var hasNews = false
    defer { if hasNews { queue.add(.service(name), priority: Self.changePriority) } }
    do {
      var write = update.statusWrite
      if write.metadata.hasDroppedAnnotations {
        // If the version read here differs from that of the update, the write fails with a conflict.
        let complete = try await client.get(Service.self, name.name, namespace: name.namespace)
        write.metadata.restoreAnnotations(from: complete.metadata)
      }
      let answer = try await client.updateStatus(write)
      var stored = Service(metadata: answer.metadata, spec: update.spec, status: answer.status)
      stored.metadata.dropLongAnnotations()
      hasNews = state.withLock { state in
        state.contention.recordWrite(of: stored, now: time.now)
        return state.writes.finish(name, written: stored)
      }
      queue.add(.contention, after: Self.contentionInterval)
      return true
    } catch {
      hasNews = state.withLock { $0.writes.fail(name) }
      guard let refusal = error as? KubernetesError, refusal.isConflict || refusal.isNotFound else {
        throw error
      }
      logger.debug(
        "the Service was modified or deleted during the update", metadata: ["service": "\(name)"])
      return false
    }
  }

  /// Reports that another client keeps overwriting the status, and names that client if possible.
  private func reportConflict(on service: Service, with update: Service) async {
    let name = service.namespacedName
    let reason = ServiceEvent.Reason.statusOverwritten.rawValue
    guard service.ingressIPs != update.ingressIPs else {
      let keys = [ServiceAnnotation.allocatedFromPool, .lastAddresses].map(\.key).joined(
        separator: " and ")
      return recorder.record(
        .warning, reason: reason,
        "another client keeps overwriting the annotations \(keys); the address is not affected; configure the tool that manages this Service to ignore them",
        on: service)
    }
    let stored = try? await client.get(Service.resource, name.name, namespace: name.namespace)
    let manager = stored.flatMap(StatusContention.statusManager(of:))
    let conflict = ConfigurationState.ContestedService(service: "\(name)", manager: manager)
    logger.warning(
      "another controller keeps overwriting the status of a Service",
      metadata: ["service": "\(name)", "manager": "\(manager ?? "unknown")"])
    recorder.record(
      .warning, reason: reason,
      ConfigurationState.ContestedService.message(for: [conflict]), on: service)
    reporter.addContested(name, conflict)
  }

  private func report(_ decision: ServiceDecision, on service: Service) {
    for event in decision.events {
      recorder.record(
        event.reason.isWarning ? .warning : .normal, reason: event.reason.rawValue, event.message,
        on: service)
    }
    var name: Logger.MetadataValue { .string(service.namespacedName.description) }
    switch decision.outcome {
    case .ignored: break
    case .released where decision.update == nil: break
    case .released:
      logger.info("address released", metadata: ["service": name])
    case .assigned where decision.update == nil: break
    case .assigned(let assignment):
      logger.info(
        "address assigned",
        metadata: [
          "service": name, "ip": .list(assignment.addresses), "pool": .string(assignment.pool),
        ])
    case .kept(let addresses):
      logger.warning(
        "the Service's address is not in any valid pool; keeping the address as long as any pool is invalid",
        metadata: ["service": name, "ip": .list(addresses)])
    case .failed(let failure):
      guard !decision.events.isEmpty else { break }
      logger.warning(
        "failed to allocate an address", metadata: ["service": name, "reason": "\(failure)"])
    }
  }
}

extension Service {
  /// The Service reduced to what a status write needs. The server keeps its own spec and creation timestamp.
  fileprivate var statusWrite: Service {
    // Keep the type: the server defaults `ipMode` only for `LoadBalancer`, and rejects an address without `ipMode`.
    var write = Service(metadata: metadata, spec: Spec(type: spec?.type), status: status)
    write.metadata.creationTimestamp = nil
    return write
  }
}

extension Logger.MetadataValue {
  fileprivate static func list(_ addresses: [IPAddress]) -> Self {
    .array(addresses.map { .string($0.description) })
  }
}
