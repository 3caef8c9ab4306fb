/// A control loop that moves the actual state toward the desired state, one key at a time.
///
/// Reconciliation is level-based: ``reconcile(_:)`` receives a key, reads the current state from stores and the API,
/// and writes the differences. It does not see which event queued the key. A key is never reconciled concurrently with
/// itself. An error is logged and the key is retried with exponential backoff.
///
/// Add a reconciler to a ``Manager`` to run it. The terms have the same meaning as in Kubernetes' controller-runtime.
package protocol Reconciler: Sendable {
  /// Identifies a unit of work, such as an object or a timer.
  associatedtype Key: Hashable & Sendable

  /// The queue of keys to reconcile. Create it with ``Manager/makeQueue(maximumDelay:)``.
  var queue: WorkQueue<Key> { get }

  /// The event sources that enqueue keys. The manager subscribes to them once, and waits for their caches to sync.
  ///
  /// Sources retain their handlers, so capture the reconciler weakly if it does not live as long as the process.
  var watches: [Watch<Key>] { get }

  /// How many keys are reconciled concurrently, and on which executor.
  var concurrency: ReconcileConcurrency { get }

  /// Returns whether a key must be reconciled on the thread pool, because it could hold up the workers' executor.
  func isLongRunning(_ key: Key) -> Bool

  /// Waits until reconciliation can start. Called once, after the caches of ``watches`` have synced.
  func waitUntilReady() async throws

  /// Moves the actual state for `key` toward the desired state.
  func reconcile(_ key: Key) async throws -> ReconcileResult
}

extension Reconciler {
  package var watches: [Watch<Key>] { [] }
  package var concurrency: ReconcileConcurrency { ReconcileConcurrency() }
  package func isLongRunning(_ key: Key) -> Bool { false }
  package func waitUntilReady() async throws {}
}

/// A control loop with a single target, which therefore needs no key. See ``Reconciler``.
package protocol SingletonReconciler: Sendable {
  /// The trigger that schedules reconciliations. Create it with ``Manager/makeTrigger(maximumDelay:debounce:)``.
  var trigger: Trigger { get }

  /// The sources that schedule a reconciliation. The manager subscribes to them once, and waits for their caches to
  /// sync.
  var watches: [Watch<Void>] { get }

  /// Waits until reconciliation can start. Called once, after the caches of ``watches`` have synced.
  func waitUntilReady() async throws

  /// Moves the target toward the desired state.
  func reconcile() async throws -> ReconcileResult
}

extension SingletonReconciler {
  package var watches: [Watch<Void>] { [] }
  package func waitUntilReady() async throws {}
}

/// The next step after a successful reconcile.
package enum ReconcileResult: Sendable, Hashable {
  case done
  /// Reconcile the key again after the given delay, even if nothing changes.
  case requeue(after: Duration)
}

/// The number of workers that a ``Reconciler`` uses, and their executor.
package struct ReconcileConcurrency: Sendable {
  /// The number of keys that are reconciled concurrently. At least 1.
  let workers: Int
  let executor: (any TaskExecutor)?

  /// - Parameter executor: The workers' preferred executor. Use `EventLoopTaskExecutor.shared` if a reconcile does little more
  ///   than send a request.
  package init(workers: Int = 1, executor: (any TaskExecutor)? = nil) {
    self.workers = max(1, workers)
    self.executor = executor
  }
}
