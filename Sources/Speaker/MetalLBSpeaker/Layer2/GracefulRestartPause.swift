import ControllerRuntime
import Timekeeping

/// Switches graceful restart off for a while after the answers of an assisting node did not arrive.
///
/// Switches that inspect ARP drop such answers every time. A node that was overloaded for a moment looks the same, and must not
/// cost the cluster its graceful restarts for good.
struct GracefulRestartPause: Sendable {
  static let duration = Duration.seconds(600)

  /// Asks for ``end()``.
  let queue: WorkQueue<SingleKey>
  private let offer: @Sendable (Bool) -> Void

  /// - Parameter offer: tells other speakers whether this one takes part. They need the capability of every member.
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
