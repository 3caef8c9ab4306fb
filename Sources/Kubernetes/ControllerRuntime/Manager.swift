package import KubernetesClient
package import Logging
package import ServiceLifecycle
internal import Synchronization
package import Timekeeping

/// Runs the reconcilers of a process, and the leader election, informers and other services that they depend on.
///
/// ```
/// Informer ─▶ Watch ─▶ WorkQueue ─▶ workers, with retries ─▶ Reconciler
/// ```
///
/// Services and reconcilers start in the order in which they were added and stop in reverse order, so add
/// dependencies first. The Lease is released last. A reconciler starts once the caches of its watches have synced, this
/// process is the leader, and ``Reconciler/waitUntilReady()`` has returned. It pauses while the leader must not write.
package final class Manager: Service {
  /// How long to wait for optional sources after all required sources have synced.
  package static let optionalSyncTimeout = Duration.seconds(5)

  /// The time source for all queues and timers.
  package let time: TimeSource
  package let logger: Logger
  private let elector: LeaderElector?
  private let serialLock: AsyncLock?
  private let onReconcile: @Sendable (_ name: String, _ succeeded: Bool) -> Void
  private let services = Mutex<[any Service]>([])
  /// One latch per reconciler. Each latch opens when that reconciler's caches have synced.
  private let syncLatches = Mutex<[Latch]>([])

  /// Creates a manager without services or reconcilers.
  ///
  /// - Parameters:
  ///   - elector: The election that this process must win before it reconciles, or `nil` to reconcile unconditionally.
  ///     The manager runs the elector.
  ///   - isSerial: Whether the reconcilers share objects and caches. If so, only one reconcile runs at a time, and none
  ///     runs before the caches of all reconcilers have synced.
  ///   - onReconcile: Called after each reconcile with the name of the reconciler, for metrics.
  package init(
    elector: LeaderElector? = nil, isSerial: Bool = false, time: TimeSource = .system,
    logger: Logger,
    onReconcile: @escaping @Sendable (_ name: String, _ succeeded: Bool) -> Void = { _, _ in }
  ) {
    self.elector = elector
    serialLock = isSerial ? AsyncLock() : nil
    self.time = time
    self.logger = logger
    self.onReconcile = onReconcile
  }

  /// Whether the caches of all reconcilers have synced.
  package var hasSynced: Bool { syncLatches.withLock { $0 }.allSatisfy(\.isOpen) }

  /// Returns a client whose writes fail unless this process is the leader.
  package func guardingWrites(of client: APIClient) -> APIClient {
    guard let elector else { return client }
    return client.guardingWrites { try elector.checkLeadership() }
  }

  /// Creates the queue of a ``Reconciler``.
  ///
  /// - Parameter maximumDelay: The upper limit of the backoff after errors.
  package func makeQueue<Key>(maximumDelay: Duration = .seconds(30)) -> WorkQueue<Key> {
    WorkQueue(maximumDelay: maximumDelay, time: time)
  }

  /// Creates the trigger of a ``SingletonReconciler``.
  ///
  /// - Parameters:
  ///   - maximumDelay: The upper limit of the backoff after errors.
  ///   - debounce: The delay between the first request and the reconcile. Requests during the delay are coalesced.
  package func makeTrigger(
    maximumDelay: Duration = .seconds(30), debounce: Duration = .zero
  ) -> Trigger {
    Trigger(queue: makeQueue(maximumDelay: maximumDelay), debounce: debounce)
  }

  /// Adds long-running services, such as informers. Call this before ``run()``.
  package func add(services added: [any Service]) {
    services.withLock { $0 += added }
  }

  /// Adds long-running services that start only when this process becomes the leader. Call this before ``run()``.
  package func add(leaderServices added: [any Service]) {
    guard let elector else { return add(services: added) }
    add(services: [LeaderServices(elector: elector, services: added, logger: logger)])
  }

  /// Adds a reconciler and subscribes to its watches. Call this before ``run()``.
  ///
  /// - Parameters:
  ///   - name: The value of the `controller` key in log messages.
  ///   - watchdog: Watches each reconcile. Pass it only for an essential reconciler whose waits all have short timeouts.
  package func add(_ reconciler: some Reconciler, name: String, watchdog: Watchdog? = nil) {
    add(services: [makeController(for: reconciler, name: name, watchdog: watchdog)])
  }

  /// Adds reconcilers that stop at the same time, so that a shutdown waits only once for their requests.
  package func add(_ reconcilers: [any Reconciler], name: String) {
    let controllers = reconcilers.map { makeController(for: $0, name: name, watchdog: nil) }
    add(services: [ConcurrentServices(services: controllers)])
  }

  private func makeController(for reconciler: some Reconciler, name: String, watchdog: Watchdog?)
    -> any Service
  {
    let (queue, watches, synced) = (reconciler.queue, reconciler.watches, Latch())
    for watch in watches { watch.subscribe { queue.add($0) } }
    syncLatches.withLock { $0.append(synced) }
    return Controller(
      name: name, queue: queue, concurrency: reconciler.concurrency, logger: logger,
      waitUntilReady: { [weak self, elector, time] in
        for watch in watches where watch.requirement == .required { try await watch.waitForSync() }
        if watches.contains(where: { $0.requirement != .required }) {
          _ = try await time.withTimeout(Manager.optionalSyncTimeout) {
            for watch in watches where watch.requirement != .required {
              try await watch.waitForSync()
            }
          }
        }
        synced.open()
        for latch in self?.sharedSyncLatches ?? [] { try await latch.wait() }
        try await elector?.waitForLeadership()
        for watch in watches where watch.requirement == .isolated { try await watch.waitForSync() }
        try await reconciler.waitUntilReady()
      },
      reconcile: { [elector, serialLock, onReconcile] key in
        try await elector?.waitUntilWritable()
        let lockLatch = try await serialLock?.lock()
        var succeeded = false
        defer {
          onReconcile(name, succeeded)
          lockLatch?.open()
        }
        func reconcile() async throws -> ReconcileResult {
          guard reconciler.isLongRunning(key) else { return try await reconciler.reconcile(key) }
          return try await withTaskExecutorPreference(globalConcurrentExecutor) {
            // A new preference takes effect only at the next suspension.
            await Task.yield()
            return try await reconciler.reconcile(key)
          }
        }
        let result =
          if let watchdog { try await watchdog.watch(reconcile) } else { try await reconcile() }
        succeeded = true
        return result
      })
  }

  /// Adds a reconciler with a single target and subscribes to its watches. Call this before ``run()``.
  /// The parameters are the same as for a ``Reconciler``.
  package func add(_ reconciler: some SingletonReconciler, name: String, watchdog: Watchdog? = nil)
  {
    add(SingletonAdapter(base: reconciler), name: name, watchdog: watchdog)
  }

  /// The sync latches of all reconcilers if the manager is serial, or an empty array otherwise.
  private var sharedSyncLatches: [Latch] { serialLock == nil ? [] : syncLatches.withLock { $0 } }

  /// Runs all services and reconcilers until graceful shutdown or cancellation. Call this only once.
  ///
  /// - Throws: `LeaderElectionError`, or the first error thrown by a service.
  package func run() async throws {
    var all = services.withLock { exchange(&$0, with: []) }
    if let elector { all.insert(elector, at: 0) }
    try await ServiceGroup(running: all, logger: logger).run()
  }

  /// Runs a manager until graceful shutdown or cancellation. Whenever the Lease is lost, the manager is discarded with
  /// all its state, and a new manager rejoins the election.
  package static func runRejoiningElection(_ makeManager: () -> Manager) async throws {
    var isRejoining = false
    while true {
      let manager = makeManager()
      if exchange(&isRejoining, with: true) { manager.elector?.recordLeaseAccess() }
      do {
        return try await manager.run()
      } catch LeaderElectionError.lost(let lease) {
        manager.logger.warning(
          "lost leadership; rejoining the leader election", metadata: ["lease": "\(lease)"])
      }
    }
  }
}

/// Starts a group of services when this process becomes the leader.
private struct LeaderServices: Service {
  let elector: LeaderElector
  let services: [any Service]
  let logger: Logger

  func run() async throws {
    do {
      try await cancelWhenGracefulShutdown { try await elector.waitForLeadership() }
    } catch is CancellationError {
      return
    }
    try await ServiceGroup(running: services, logger: logger).run()
  }
}

/// Runs services as one, so that all of them receive a graceful shutdown at the same time.
private struct ConcurrentServices: Service {
  let services: [any Service]

  func run() async throws {
    try await withThrowingDiscardingTaskGroup { group in
      for service in services { group.addTask { try await service.run() } }
    }
  }
}

/// A first-in, first-out lock that can be held across suspension points.
private final class AsyncLock: Sendable {
  private let lastHolderLatch = Mutex<Latch?>(nil)

  /// Acquires the lock, waiting in FIFO order. Open the returned latch to unlock.
  func lock() async throws -> Latch {
    let lockLatch = Latch()
    try await lastHolderLatch.withLock { exchange(&$0, with: lockLatch) }?.wait()
    return lockLatch
  }
}

/// Presents a ``SingletonReconciler`` as a ``Reconciler`` with one key.
private struct SingletonAdapter<Base: SingletonReconciler>: Reconciler {
  let base: Base

  var queue: WorkQueue<Trigger.Key> { base.trigger.queue }

  var watches: [Watch<Trigger.Key>] {
    base.watches.map { [trigger = base.trigger] watch in
      watch.compactMap { _ -> Trigger.Key? in
        trigger.schedule()
        return nil
      }
    }
  }

  func waitUntilReady() async throws { try await base.waitUntilReady() }

  func reconcile(_ key: Trigger.Key) async throws -> ReconcileResult {
    base.trigger.rearm()
    return try await base.reconcile()
  }
}
