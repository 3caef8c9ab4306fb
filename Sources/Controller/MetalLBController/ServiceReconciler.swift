import ClusterConfiguration
import CompactCollections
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

/// Assigns addresses to Services by running `ServiceConvergence`. It reads Services from the store, writes each
/// decision, and records events. Workers run concurrently, but each Service is handled by one worker at a time.
final class ServiceReconciler: Reconciler {
  /// A key in the Service work queue.
  enum Key: Hashable, Sendable, CustomStringConvertible {
    case service(NamespacedName)
    /// Retries the pending Services after addresses become available.
    case pendingServices
    /// An address's quarantine has expired.
    case quarantineExpiry(IPAddress)
    /// The periodic check that discards expired records from the `StatusContentionTracker`.
    case contention
    /// Checks that the cached pools are current, so that grace periods can end.
    case configurationCheck

    var description: String {
      switch self {
      case .service(let name): "\(name)"
      case .pendingServices: "waiting services"
      case .quarantineExpiry(let address): "quarantine of \(address)"
      case .contention: "contested services"
      case .configurationCheck: "configuration check"
      }
    }
  }

  /// The number of concurrent status writes.
  private static let maximumConcurrentWrites = 16
  /// The delay between releasing an address and retrying the pending Services.
  private static let pendingRetryDelay = Duration.milliseconds(5)
  /// The interval between checks for whether another client is still overwriting Service statuses.
  private static let contentionCheckInterval = Duration.seconds(15)
  /// The delay before a conflicting write is retried, unless a watch event triggers the retry sooner.
  private static let conflictRetryDelay = Duration.milliseconds(100)
  /// The delay before rejected annotations are written again.
  private static let annotationRetryDelay = Duration.seconds(30)
  /// The delay before the cached pools are checked again if they were not current.
  private static let configurationCheckInterval = Duration.seconds(1)
  /// The delay before the cached pools are checked. It lets one check serve all Services of a pool.
  private static let configurationCheckDelay = Duration.milliseconds(200)
  /// The queue priority of user changes, which are handled before the backlog caused by a restart or a configuration
  /// change.
  static let userChangePriority = 1

  let queue: WorkQueue<Key>
  let concurrency = ReconcileConcurrency(
    workers: maximumConcurrentWrites, executor: EventLoopTaskExecutor.shared)
  /// Sends an event whenever addresses may have been assigned or released.
  let allocationChanges = EventSource<Void>()
  let services: Store<Service>
  let stateReconciler: ConfigurationStateReconciler
  let client: APIClient
  let recorder: EventRecorder
  let time: TimeSource
  let logger: Logger
  let state: Mutex<State>
  let informers: ControllerInformers
  private let configurationReconciler: ConfigurationReconciler
  private let metrics: ControllerMetrics

  struct State {
    var convergence: ServiceConvergence
    var pendingWrites = PendingWrites<NamespacedName, Service>()
    var recentAssignments = RecentAssignments()
    var contentionTracker = StatusContentionTracker()
    /// Whether ``Key/contention`` is scheduled.
    var isContentionCheckScheduled = false
    /// The quarantined addresses listed in the ConfigurationState's status.
    var reportedQuarantines: Set<IPAddress> = []
    /// The pools with BGP advertisements. Their addresses are advertised to routers immediately, without probing for
    /// conflicts.
    var bgpPoolNames: Set<String> = []
    /// The Services that are left alone until the informer's readability changes.
    var unreadableServices: Set<NamespacedName> = []
    /// The Services that have changed or were due for a decision since the watch was lost, or `nil` while it runs.
    var servicesAwaitingList: Set<NamespacedName>?
    var retentionRecord = RetentionRecordState.unread

    /// Returns whether the new addresses of a Service must not be written, because they may be retained for another one.
    func awaitsRetentions(_ key: ServiceKey) -> Bool {
      retentionRecord == .awaited && convergence.mayTakeRetainedAddresses(key)
    }

    /// Returns the cached Service, or the result of the controller's last write if that is newer.
    func latestVersion(of stored: Service) -> Service {
      pendingWrites.lastWrite(of: stored.namespacedName, newerThan: stored.metadata) ?? stored
    }
  }

  init(
    _ options: ControllerOptions, informers: ControllerInformers,
    configuration: ConfigurationReconciler,
    stateReconciler: ConfigurationStateReconciler, client: APIClient, recorder: EventRecorder,
    metrics: ControllerMetrics, manager: Manager
  ) {
    self.informers = informers
    services = informers.services.store
    self.configurationReconciler = configuration
    self.stateReconciler = stateReconciler
    self.client = client
    self.recorder = recorder
    self.metrics = metrics
    (queue, time, logger) = (manager.makeQueue(), manager.time, manager.logger)
    state = Mutex(
      State(convergence: ServiceConvergence(loadBalancerClass: options.loadBalancerClass)))
    // There is a backlog if more Services are queued than there are writers.
    let isBusy = { @Sendable [queue] in queue.count > Self.maximumConcurrentWrites }
    recorder.deferEvents { _ in isBusy() }
    informers.services.skipOwnWrites(
      lastWrite: { [weak self] name in self?.state.withLock { $0.pendingWrites.lastWrite(of: name) }
      },
      hasBacklog: isBusy)
  }

  var watches: [Watch<Key>] {
    [
      .handling(configurationReconciler.changes) { [weak self] in self?.configure($0) },
      .handling(configurationReconciler.assessments) { [weak self] in
        self?.updateOccupiedAddresses($0.occupiedAddresses)
      },
      .handling(configurationReconciler.confirmations) { [weak self] time in
        let waiting = self?.state.withLock { $0.convergence.confirmConfiguration(at: time) }
        for service in waiting ?? [] { self?.queue.add(.service(service.namespacedName)) }
      },
      .handling(informers.services) { [weak self] in self?.handleChange($0) },
      Watch { [weak self, informers] _ in
        informers.services.onReadabilityChange { [weak self] in self?.handleServiceReadability() }
        informers.services.onListEvent { [weak self] in self?.handleListEvent($0) }
      },
      .handling(informers.layer2Statuses, waitsForSync: false) { [weak self] in
        self?.handleLayer2Status($0.new)
      },
    ]
  }

  /// Applies a configuration: adopts the addresses of the Services that it may affect, then queues them, oldest first.
  private func configure(_ assessment: ConfigurationAssessment) {
    let (lostClaims, unsettled) = state.withLock { state in
      let pools = assessment.configuration.pools
      state.bgpPoolNames = Set(pools.filter { !$0.bgpAdvertisements.isEmpty }.map(\.name))
      let lostClaims = state.convergence.configure(assessment, now: time.wallClock)
      withholdAddressesOfUndecodableServices(in: &state)
      restoreRetentions(in: &state)
      // Read the store under the lock, because `handleChange` queues no Services before the first configuration.
      let unsettled: [Service] = services.snapshot().partial.values.filter {
        !state.convergence.isSettled(ServiceKey($0.namespacedName))
      }
      state.convergence.adopt(unsettled.map { state.latestVersion(of: $0) }, now: time.wallClock)
      return (lostClaims, unsettled)
    }
    if !lostClaims.isEmpty {
      logger.info(
        "a pool change makes the addresses of Services invalid",
        metadata: ["count": "\(lostClaims.count)"])
    }
    queueOldestFirst(unsettled)
    allocationChanges.send(())
  }

  private func queueOldestFirst(_ services: [Service]) {
    let order = services.map {
      (created: $0.metadata.creationTimestamp?.microseconds ?? .max, name: $0.namespacedName)
    }.sorted { $0 < $1 }
    for (_, name) in order { queue.add(.service(name)) }
  }

  /// Suspends decisions while the watch is lost. If etcd has been restored, an address that seems free can be in use.
  private func handleListEvent(_ event: ListEvent) {
    switch event {
    case .watchLost: state.withLock { $0.servicesAwaitingList = [] }
    case .listed:
      let (awaiting, outdated) = state.withLock { readoptServices(in: &$0) }
      queueOldestFirst(outdated)
      for name in awaiting { queue.add(.service(name), priority: Self.userChangePriority) }
    }
  }

  /// Makes the allocator agree with a new list of Services.
  /// - Returns: The Services that waited for the list, and those that were adopted again. Both need a decision.
  private func readoptServices(in state: inout State) -> (Set<NamespacedName>, [Service]) {
    guard var awaiting = state.servicesAwaitingList.take(), state.convergence.isConfigured else {
      return ([], [])
    }
    awaiting.formUnion(state.pendingWrites.discardCompletedWrites().map(\.namespacedName))
    for name in awaiting { _ = serviceOrForget(name, in: &state) }
    let outdated: [Service] = services.snapshot().partial.values.filter {
      awaiting.contains($0.namespacedName)
        || !state.convergence.isSettled(ServiceKey($0.namespacedName))
    }
    state.convergence.readopt(outdated, now: time.wallClock)
    return (awaiting, outdated)
  }

  /// Queues a changed Service. Changes are ignored until the first configuration arrives, because applying that
  /// configuration queues all Services anyway.
  private func handleChange(_ change: Change<Service>) {
    let needsReconcile = state.withLock { state in
      guard state.convergence.isConfigured else { return false }
      // The API server itself clears the status when the type changes. The next decision may not see this version.
      if change.new?.spec?.type != .loadBalancer { state.contentionTracker.forget(change.key) }
      state.servicesAwaitingList?.insert(change.key)
      return state.pendingWrites.observe(change.key, change.new)
    }
    if needsReconcile { queue.add(.service(change.key), priority: Self.userChangePriority) }
  }

  /// Updates the addresses that the cluster itself uses. They are assigned only if a Service requests them.
  private func updateOccupiedAddresses(_ occupied: OccupiedAddresses) {
    let (holders, hasCapacity) = state.withLock { state in
      (state.convergence.setOccupiedAddresses(occupied), state.convergence.shouldRetryPending)
    }
    for holder in holders { queue.add(.service(holder.namespacedName)) }
    if hasCapacity { queue.add(.pendingServices) }
    allocationChanges.send(())
  }

  /// Adds the entries that another client has written to the retention ConfigMap, as when a backup is restored.
  func addRetentions(_ entries: [RetainedAddresses]) {
    state.withLock { state in
      // Otherwise, the whole ConfigMap is yet to be read.
      guard state.retentionRecord == .restored else { return }
      state.convergence.restoreRetentions(entries, now: time.wallClock)
    }
  }

  /// Forgets the given entries and those that have expired.
  /// - Parameter includesAllServices: Whether to return entries for all existing Services too.
  /// - Returns: The entries to store and the time until the next expiry, or `nil` before the first configuration.
  ///   The entries are `nil` until the stored ones have been read.
  func updateRetentions(
    releasing released: [RetainedAddresses], includesAllServices: Bool = false
  ) -> (entries: [RetainedAddresses]?, nextExpiry: Duration?)? {
    var hasChanged = false
    defer { if hasChanged { queue.add(.pendingServices) } }
    return state.withLock { state in
      guard state.convergence.isConfigured else { return nil }
      let before = state.convergence.allocator.availabilityGeneration
      restoreRetentions(in: &state)
      let unreadable = state.unreadableServices
      for service in unreadable {
        state.convergence.renewRetention(of: service, now: time.wallClock)
      }
      for entry in released { state.convergence.forgetRetention(entry) }
      let nextExpiry = state.convergence.expireRetentions(now: time.wallClock)
      var entries = state.convergence.limitRetentions(includesAllServices: includesAllServices)
      hasChanged = state.convergence.allocator.availabilityGeneration != before
      guard state.retentionRecord == .restored else { return (nil, nextExpiry) }
      // A Service has no claim while it or its pool is unreadable, but it has not been deleted.
      let mayBeMissingPools = state.convergence.mayBeMissingPools
      func exists(_ service: NamespacedName) -> Bool {
        unreadable.contains(service)
          || mayBeMissingPools && services.lookup(service).ifPresent?.ingressIPs.isEmpty == false
      }
      entries.removeAll { $0.kind == .restored && exists($0.service) }
      for (index, entry) in entries.enumerated()
      where entry.kind == .retained && exists(entry.service) {
        entries[index].retainedSince = nil
      }
      return (entries, nextExpiry)
    }
  }

  func counters(ofPools names: some Sequence<String>) -> [String: PoolCounters] {
    state.withLock { state in
      var counters: [String: PoolCounters] = [:]
      for name in names { counters[name] = state.convergence.allocator.counters(ofPool: name) }
      return counters
    }
  }

  func reconcile(_ key: Key) async throws -> ReconcileResult {
    if key != .contention { metrics.reconcileCounter.increment() }
    defer { propagateAllocationChanges() }
    switch key {
    case .pendingServices:
      for allocated in state.withLock({ $0.convergence.retryPending() }) {
        queue.add(.service(allocated.namespacedName), priority: Self.userChangePriority)
      }
      return .done
    case .quarantineExpiry(let address):
      state.withLock { $0.convergence.endQuarantine(of: address) }
      return .done
    case .contention:
      let now = time.now
      let (contention, hasRecords) = state.withLock { state in
        state.isContentionCheckScheduled = state.contentionTracker.removeExpired(now: now)
        return (state.contentionTracker, state.isContentionCheckScheduled)
      }
      stateReconciler.keepContestedServices {
        services.lookup($0).ifPresent.map { contention.isContested($0, now: now) } ?? false
      }
      return hasRecords ? .requeue(after: Self.contentionCheckInterval) : .done
    case .configurationCheck:
      return try await configurationReconciler.confirmPools()
        ? .done : .requeue(after: Self.configurationCheckInterval)
    case .service(let name):
      do {
        return try await reconcile(name)
      } catch {
        metrics.reconcileErrorCounter.increment()
        throw error
      }
    }
  }

  /// Runs after a reconcile to report lifted quarantines, schedule a retry of pending Services and notify other
  /// reconcilers.
  private func propagateAllocationChanges() {
    let (ended, hasCapacity) = state.withLock { state in
      // A quarantine also ends when a Service requests the address.
      let ended = state.reportedQuarantines.subtracting(
        state.convergence.allocator.quarantinedAddresses)
      state.reportedQuarantines.subtract(ended)
      return (ended, state.convergence.shouldRetryPending)
    }
    for address in ended { stateReconciler.endQuarantine(of: address) }
    if hasCapacity { queue.add(.pendingServices, after: Self.pendingRetryDelay) }
    allocationChanges.send(())
  }

  private func reconcile(_ name: NamespacedName) async throws -> ReconcileResult {
    var isWaiting: Bool? = false
    defer { if let isWaiting { metrics.record(name, isWaiting: isWaiting) } }
    guard let (service, decision) = state.withLock({ decide(name, in: &$0) }) else {
      isWaiting = state.withLock {
        $0.servicesAwaitingList == nil ? $0.awaitsRetentions(ServiceKey(name)) : nil
      }
      return .done
    }
    let needsAddress = decision.outcome != .ignored && decision.outcome != .released
    isWaiting = needsAddress && service.ingressIPs.isEmpty
    if decision.needsConfigurationCheck {
      queue.add(
        .configurationCheck, after: Self.configurationCheckDelay, priority: Self.userChangePriority)
    }
    for evicted in decision.evictedServices {
      queue.add(.service(evicted.namespacedName), priority: Self.userChangePriority)
    }
    var retryAfter = decision.retryAfter
    var isComplete = true
    if let update = decision.update {
      let writeDecision = state.withLock {
        $0.contentionTracker.decideWrite(of: update, over: service, now: time.now)
      }
      if writeDecision.isNewConflict { await reportStatusContention(on: service, with: update) }
      // The address stays allocated to the Service while the write is postponed.
      guard writeDecision.delay == .zero else { return .requeue(after: writeDecision.delay) }
      switch try await write(update, over: service, for: decision) {
      case .written: break
      case .outdated: return .requeue(after: Self.conflictRetryDelay)
      case .annotationsRejected:
        isComplete = false
        retryAfter = retryAfter ?? Self.annotationRetryDelay
        let retryTime = time.now + Self.annotationRetryDelay
        state.withLock { $0.contentionTracker.postponeAnnotations(of: update, until: retryTime) }
      }
      isWaiting = needsAddress && update.ingressIPs.isEmpty
    }
    state.withLock {
      $0.convergence.confirmDecision(
        for: ServiceKey(name), isComplete: isComplete, now: time.wallClock)
    }
    report(decision, on: service)
    return retryAfter.map { .requeue(after: $0) } ?? .done
  }

  /// Decides which addresses a Service gets. Returns the latest version of the Service along with the decision, or
  /// `nil` if the Service was deleted or has to wait for something that cannot be read.
  private func decide(_ name: NamespacedName, in state: inout State) -> (Service, ServiceDecision)?
  {
    let key = ServiceKey(name)
    guard state.servicesAwaitingList == nil else {
      state.servicesAwaitingList?.insert(name)
      return nil
    }
    guard let service = serviceOrForget(name, in: &state) else { return nil }
    let decision = state.convergence.converge(service, now: time.wallClock)
    if state.awaitsRetentions(key) {
      reportWaitForRetentions(on: service)
      return nil
    }
    if decision.update != nil, case .assigned(let assignment) = decision.outcome {
      let old = Set(service.ingressIPs)
      let new = assignment.addresses.filter { address in
        !old.contains("\(address)") && state.convergence.allocator.services(on: address) == [key]
      }
      state.recentAssignments.recordAssignment(new, to: key, now: time.now)
    }
    return (service, decision)
  }

  /// Returns the latest version of a Service, or `nil` if it is unreadable or deleted. Forgets a deleted Service.
  private func serviceOrForget(_ name: NamespacedName, in state: inout State) -> Service? {
    let key = ServiceKey(name)
    let presence = services.lookup(name)
    if state.awaitsRetentions(key), presence.ifPresent?.spec?.type != .loadBalancer {
      state.convergence.withdrawClaim(of: key)
    }
    switch presence {
    case .present(let service):
      return state.unreadableServices.contains(name) ? nil : state.latestVersion(of: service)
    case .absent:
      state.convergence.forget(key, now: time.wallClock)
      state.pendingWrites.recordFailedWrite(of: name)
      return nil
    case .unknown:
      state.unreadableServices.insert(name)
      return nil
    }
  }

  func scheduleContentionCheck() {
    let isScheduled = state.withLock { exchange(&$0.isContentionCheckScheduled, with: true) }
    if !isScheduled { queue.add(.contention, after: Self.contentionCheckInterval) }
  }
}
