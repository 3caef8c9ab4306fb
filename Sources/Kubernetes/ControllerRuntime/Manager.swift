package import Logging
package import ServiceLifecycle
internal import Synchronization
package import Timekeeping

/// Runs the reconcilers of a process, and the informers and other services that they depend on.
///
/// ```
/// Informer ─▶ Watch ─▶ WorkQueue ─▶ Controller (workers, retries) ─▶ Reconciler
/// ```
///
/// Services and reconcilers start in the order in which they were added and stop in reverse order, so add
/// dependencies first. A reconciler starts once the caches of its watches have synced, it is ready, and this process is
/// the leader.
package final class Manager: Service {
  /// The clock of all queues and timers.
  package let time: TimeSource
  package let logger: Logger
  private let elector: LeaderElector?
  private let services = Mutex<[any Service]>([])

  /// - Parameter elector: The election that this process must win before it reconciles, or `nil` to reconcile
  ///   unconditionally. Add the elector as a service, too.
  package init(elector: LeaderElector? = nil, time: TimeSource = .system, logger: Logger) {
    self.elector = elector
    self.time = time
    self.logger = logger
  }

  /// Creates the queue of a ``Reconciler``.
  ///
  /// - Parameter maximumDelay: The upper limit of the backoff after errors.
  package func makeQueue<Key>(maximumDelay: Duration = .seconds(120)) -> WorkQueue<Key> {
    WorkQueue(maximumDelay: maximumDelay, time: time)
  }

  /// Creates the trigger of a ``SingletonReconciler``.
  ///
  /// - Parameter maximumDelay: The upper limit of the backoff after errors.
  package func makeTrigger(maximumDelay: Duration = .seconds(120)) -> Trigger {
    Trigger(queue: makeQueue(maximumDelay: maximumDelay))
  }

  /// Adds long-running services, such as informers. Call this before ``run()``.
  package func add(services added: [any Service]) {
    services.withLock { $0 += added }
  }

  /// Adds a reconciler and subscribes to its watches. Call this before ``run()``.
  ///
  /// - Parameter name: The value of the `controller` key in log messages.
  package func add(_ reconciler: some Reconciler, name: String) {
    let (queue, watches) = (reconciler.queue, reconciler.watches)
    for watch in watches { watch.subscribe { queue.add($0) } }
    let controller = Controller(
      name: name, queue: queue, workers: reconciler.concurrency.workers,
      executor: reconciler.concurrency.executor, logger: logger,
      ready: { [elector] in
        for watch in watches { try await watch.waitForSync() }
        try await elector?.waitForLeadership()
        try await reconciler.waitUntilReady()
      },
      reconcile: { try await reconciler.reconcile($0) })
    add(services: [controller])
  }

  /// Adds a reconciler with a single target and subscribes to its watches. Call this before ``run()``.
  ///
  /// - Parameter name: The value of the `controller` key in log messages.
  package func add(_ reconciler: some SingletonReconciler, name: String) {
    add(SingletonAdapter(base: reconciler), name: name)
  }

  /// Runs everything that was added until graceful shutdown or cancellation. Throws the first error of a service.
  package func run() async throws {
    try await ServiceGroup(parts: services.withLock { $0 }, logger: logger).run()
  }
}

/// Presents a ``SingletonReconciler`` as a ``Reconciler`` with one key.
private struct SingletonAdapter<Base: SingletonReconciler>: Reconciler {
  let base: Base

  var queue: WorkQueue<Int> { base.trigger.queue }

  var watches: [Watch<Int>] {
    base.watches.map { watch in
      Watch(waitForSync: watch.waitForSync) { enqueue in watch.subscribe { enqueue(0) } }
    }
  }

  func waitUntilReady() async throws { try await base.waitUntilReady() }
  func reconcile(_ key: Int) async throws -> ReconcileResult { try await base.reconcile() }
}
