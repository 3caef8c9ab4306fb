package import KubernetesAPI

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

  /// The keys that wait to be reconciled, from ``Manager/makeQueue(maximumDelay:)``.
  var queue: WorkQueue<Key> { get }

  /// The sources of keys. The manager subscribes to them once, and waits for their caches to sync.
  var watches: [Watch<Key>] { get }

  /// How many keys are reconciled concurrently, and on which executor.
  var concurrency: ReconcileConcurrency { get }

  /// Returns when reconciliation may start. Called once, after the caches of ``watches`` have synced.
  func waitUntilReady() async throws

  /// Moves the state that the key identifies toward the desired state.
  func reconcile(_ key: Key) async throws -> ReconcileResult
}

extension Reconciler {
  package var watches: [Watch<Key>] { [] }
  package var concurrency: ReconcileConcurrency { ReconcileConcurrency() }
  package func waitUntilReady() async throws {}
}

/// A control loop with a single target, which therefore needs no key. See ``Reconciler``.
package protocol SingletonReconciler: Sendable {
  /// Schedules a reconciliation, from ``Manager/makeTrigger(maximumDelay:)``.
  var trigger: Trigger { get }

  /// The sources that schedule a reconciliation. The manager subscribes to them once, and waits for their caches to
  /// sync.
  var watches: [Watch<Void>] { get }

  /// Returns when reconciliation may start. Called once, after the caches of ``watches`` have synced.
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
  /// Reconcile the key again after this time, even without a change.
  case requeue(after: Duration)
}

/// The workers of a ``Reconciler``.
package struct ReconcileConcurrency: Sendable {
  /// The number of keys that are reconciled concurrently. At least 1.
  let workers: Int
  let executor: (any TaskExecutor)?

  /// - Parameter executor: The workers' preferred executor. Use `RequestThread.shared` if a reconcile does little more
  ///   than send a request.
  package init(workers: Int = 1, executor: (any TaskExecutor)? = nil) {
    self.workers = max(1, workers)
    self.executor = executor
  }
}

/// Schedules the reconciliations of a ``SingletonReconciler``. Requests that arrive before a reconciliation starts are
/// coalesced.
package struct Trigger: Sendable {
  let queue: WorkQueue<Int>

  /// Schedules a reconciliation after `delay`. If one is already scheduled for an earlier time, that time is kept.
  package func schedule(after delay: Duration = .zero) { queue.add(0, after: delay) }
}

/// A source of events, together with the mapping from its events to the keys of a reconciler.
package struct Watch<Key>: Sendable {
  package typealias Enqueue = @Sendable (Key) -> Void

  let subscribe: @Sendable (@escaping Enqueue) -> Void
  let waitForSync: @Sendable () async throws -> Void

  /// Watches any source of events.
  ///
  /// - Parameters:
  ///   - waitForSync: Returns once the source has delivered its initial state.
  ///   - subscribe: Registers a handler with the source. The handler calls the given function for each affected key.
  package init(
    waitForSync: @escaping @Sendable () async throws -> Void = {},
    subscribe: @escaping @Sendable (@escaping Enqueue) -> Void
  ) {
    self.subscribe = subscribe
    self.waitForSync = waitForSync
  }

  /// Watches an informer.
  ///
  /// - Parameters:
  ///   - waitsForSync: Whether the reconciler must not start before the informer's cache has synced.
  ///   - key: Returns the key that a change affects, or `nil` to ignore the change.
  package init<R: KubernetesResource>(
    _ informer: Informer<R>, waitsForSync: Bool = true,
    key: @escaping @Sendable (Change<R>) -> Key?
  ) {
    self.init(
      waitForSync: { if waitsForSync { try await informer.waitForSync() } },
      subscribe: { enqueue in
        informer.onChange { if let key = key($0) { enqueue(key) } }
      })
  }
}

extension Watch where Key == Void {
  /// Watches an informer for the changes that satisfy a predicate.
  ///
  /// - Parameter waitsForSync: Whether the reconciler must not start before the informer's cache has synced.
  package static func changes<R: KubernetesResource>(
    of informer: Informer<R>, waitsForSync: Bool = true,
    where isRelevant: @escaping @Sendable (Change<R>) -> Bool = { _ in true }
  ) -> Watch {
    Watch(informer, waitsForSync: waitsForSync) { isRelevant($0) ? () : nil }
  }
}
