internal import Synchronization

/// Schedules the reconciliations of a ``SingletonReconciler``. Requests that arrive before a reconciliation starts are
/// coalesced.
package final class Trigger: Sendable {
  /// The only key in the queue.
  struct Key: Hashable {}

  let queue: WorkQueue<Key>
  private let debounce: Duration
  /// Whether a debounced reconciliation is pending. Further requests then skip the queue and its lock.
  private let isPending = Atomic(false)

  init(queue: WorkQueue<Key>, debounce: Duration) {
    self.queue = queue
    self.debounce = debounce
  }

  /// Schedules a reconciliation after `delay`. If `delay` is zero, the debounce interval is used instead. This never
  /// postpones a reconciliation that is already scheduled.
  package func schedule(after delay: Duration = .zero) {
    guard delay <= .zero, debounce > .zero else { return queue.add(Key(), after: delay) }
    if !isPending.exchange(true, ordering: .acquiringAndReleasing) {
      queue.add(Key(), after: debounce)
    }
  }

  /// Marks the start of a reconciliation, so that the next request schedules another.
  func rearm() { _ = isPending.exchange(false, ordering: .acquiringAndReleasing) }
}
