import ControllerRuntime
import Timekeeping

/// Temporarily disables graceful restart after the replies of an assisting node failed to arrive.
///
/// Switches that inspect ARP always drop such replies. A briefly overloaded node has the same symptom, however, and
/// must not disable graceful restart permanently.
struct GracefulRestartPause: Sendable {
  static let duration = Duration.seconds(600)

  /// The queue that triggers ``end()``.
  let queue: WorkQueue<SingleKey>
  private let offer: @Sendable (Bool) -> Void

  /// - Parameter offer: Publishes whether this speaker supports graceful restart. The feature is active only if every
  ///   member supports it.
  init(time: TimeSource, offer: @escaping @Sendable (Bool) -> Void) {
    queue = WorkQueue(time: time)
    self.offer = offer
  }

  func begin() {
    offer(false)
    queue.add(SingleKey("graceful restart"), after: Self.duration)
  }

  func end() -> ReconcileResult {
    offer(true)
    return .done
  }
}
