internal import Synchronization
internal import Timekeeping

/// A queue of keys that need to be reconciled.
///
/// Adding never blocks or fails. A key that is queued or being processed is not queued twice (see `WorkQueueCore` for
/// the rules). Create a queue with ``Manager/makeQueue(maximumDelay:)``.
package final class WorkQueue<Key: Hashable & Sendable>: Sendable {
  private struct State {
    var core: WorkQueueCore<Key>
    var isShutDown = false
    var nextWaiterID: UInt64 = 0
    /// The workers waiting for a key, in order of arrival.
    var waiters: [(id: UInt64, continuation: CheckedContinuation<Key?, Never>)] = []
    /// The timer for the next delayed key.
    var timer: (due: ContinuousClock.Instant, cancel: @Sendable () -> Void)?
  }

  private let state: Mutex<State>
  let time: TimeSource

  /// Creates an empty queue.
  ///
  /// - Parameters:
  ///   - baseDelay: The delay after a key's first failure. Each further failure doubles it.
  ///   - maximumDelay: The upper limit of the delay.
  init(
    baseDelay: Duration = .milliseconds(5), maximumDelay: Duration = .seconds(120),
    time: TimeSource = .system
  ) {
    self.time = time
    state = Mutex(State(core: WorkQueueCore(baseDelay: baseDelay, maximumDelay: maximumDelay)))
  }

  /// Adds a key. Keys are dequeued highest priority first, and in FIFO order within a priority.
  package func add(_ key: Key, priority: Int = 0) {
    update { $0.add(key, priority: priority) }
  }

  /// Adds the key once `delay` has passed. If the key is already scheduled for an earlier time, that time is kept.
  package func add(_ key: Key, after delay: Duration, priority: Int = 0) {
    if delay <= .zero { return add(key, priority: priority) }
    let due = time.now.advanced(by: delay)
    update { $0.add(key, due: due, priority: priority) }
  }

  /// Adds the key after its backoff delay, which doubles with each call until `forget(_:)`. Returns the delay.
  @discardableResult
  func addRateLimited(_ key: Key, atLeast minimum: Duration = .zero) -> Duration {
    let now = time.now
    var delay = Duration.zero
    update { core in
      delay = max(core.recordFailure(of: key), minimum)
      core.add(key, due: now.advanced(by: delay), priority: 0)
    }
    return delay
  }

  /// Resets the backoff of a key after a success.
  func forget(_ key: Key) { state.withLock { $0.core.forget(key) } }

  /// Returns how many times the key has failed since the last call to `forget(_:)`.
  func failureCount(for key: Key) -> Int {
    state.withLock { $0.core.failureCount(for: key) }
  }

  /// Removes and returns the keys that are waiting to be processed, in order, and resets their backoff.
  package func removeAll() -> [Key] {
    state.withLock { state in
      var keys: [Key] = []
      while let key = state.core.next() {
        state.core.forget(key)
        state.core.done(key)
        keys.append(key)
      }
      return keys
    }
  }

  /// The number of keys waiting to be processed, excluding delayed keys.
  package var count: Int { state.withLock { $0.core.queuedCount } }

  /// Whether nothing is queued, delayed or being processed.
  var isIdle: Bool {
    state.withLock {
      $0.core.queuedCount == 0 && $0.core.delayedCount == 0 && $0.core.processingCount == 0
    }
  }

  var isShutDown: Bool { state.withLock { $0.isShutDown } }

  /// Waits for the next key. Returns `nil` once the queue is shut down or the task is canceled. Call `done(_:)` for
  /// every returned key.
  package func next() async -> Key? {
    if !Task.isCancelled, let key = state.withLock({ $0.isShutDown ? nil : $0.core.next() }) {
      return key
    }
    let id = state.withLock { state in
      state.nextWaiterID += 1
      return state.nextWaiterID
    }
    return await withTaskCancellationHandler {
      await withCheckedContinuation { continuation in
        let result: Key?? = state.withLock { state in
          if state.isShutDown || Task.isCancelled { return .some(nil) }
          if let key = state.core.next() { return .some(key) }
          state.waiters.append((id, continuation))
          return .none
        }
        if let result { continuation.resume(returning: result) }
      }
    } onCancel: {
      let waiter = state.withLock { state in
        state.waiters.firstIndex { $0.id == id }.map { state.waiters.remove(at: $0).continuation }
      }
      waiter?.resume(returning: nil)
    }
  }

  /// Marks a key as processed, whether or not it succeeded. If the key was added in the meantime, it is requeued.
  func done(_ key: Key) { update { $0.done(key) } }

  /// Wakes all waiting workers with `nil`. Queued keys are not removed.
  func shutDown() {
    let waiters = state.withLock { state in
      state.isShutDown = true
      defer { state.waiters = [] }
      return state.waiters
    }
    for waiter in waiters { waiter.continuation.resume(returning: nil) }
    update { _ in }
  }

  /// Applies a mutation to the `WorkQueueCore`, queues delayed keys that are due, and passes ready keys to waiting
  /// workers.
  private func update(_ body: (inout WorkQueueCore<Key>) -> Void) {
    let hasWaiters = state.withLock { state in
      body(&state.core)
      let due = state.core.delayedCount == 0 ? nil : state.core.advance(to: time.now)
      let next = state.isShutDown ? nil : due
      if next != state.timer?.due {
        state.timer?.cancel()
        state.timer = next.map { ($0, time.schedule($0) { [weak self] in self?.handleTimer() }) }
      }
      return state.core.queuedCount > 0 && !state.waiters.isEmpty
    }
    if hasWaiters { dispatchToWaiters() }
  }

  private func handleTimer() {
    state.withLock { $0.timer.take() }?.cancel()
    update { _ in }
  }

  private func dispatchToWaiters() {
    var deliveries: [(CheckedContinuation<Key?, Never>, Key)] = []
    state.withLock { state in
      while !state.waiters.isEmpty, let key = state.core.next() {
        deliveries.append((state.waiters.removeFirst().continuation, key))
      }
    }
    for (continuation, key) in deliveries { continuation.resume(returning: key) }
  }
}
