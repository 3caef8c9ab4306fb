import ControllerRuntime
import KubernetesClient
import Logging
import ServiceLifecycle
import Synchronization
import Timekeeping

/// The workers that write the status objects of one kind.
///
/// A startup or failover queues thousands of subjects, which take the API server half a minute to write. These are
/// moved to a backlog with its own workers, so that later changes are written immediately and the backlog can yield to
/// announcements.
final class StatusWorkers<Subject: Hashable & Sendable>: Sendable {
  /// The number of workers for each of the two queues.
  private static var workers: Int { 4 }
  /// The delay for a subject that a worker of the other queue is writing.
  private static var retryDelay: Duration { .milliseconds(20) }

  private struct State {
    /// True from when the queue exceeds the backlog threshold until it is empty.
    var isDiverting = false
    var active: Set<Subject> = []
  }

  private let queue: WorkQueue<Subject>
  private let backlog: WorkQueue<Subject>
  private let changes: AnnouncementChanges
  private let state = Mutex(State())

  init(queue: WorkQueue<Subject>, changes: AnnouncementChanges, time: TimeSource) {
    self.queue = queue
    self.changes = changes
    backlog = WorkQueue(time: time)
  }

  var hasBacklog: Bool { backlog.count > 0 }

  /// Returns the controllers for both queues. The parameters are those of `Controller`. A subject is never reconciled
  /// concurrently.
  func services(
    name: String, logger: Logger, ready: @escaping @Sendable () async throws -> Void,
    reconcile: @escaping @Sendable (Subject) async throws -> ReconcileResult
  ) -> [any ServiceLifecycle.Service] {
    let reconcileAlone = { @Sendable [self] (subject: Subject) async throws -> ReconcileResult in
      guard state.withLock({ $0.active.insert(subject).inserted }) else {
        return .requeue(after: Self.retryDelay)
      }
      defer { state.withLock { _ = $0.active.remove(subject) } }
      return try await reconcile(subject)
    }
    return [
      Controller(
        name: name, queue: backlog, workers: Self.workers, executor: RequestThread.shared,
        logger: logger,
        reconcile: { [changes] subject in
          try await changes.giveWay()
          return try await reconcileAlone(subject)
        }),
      Controller(
        name: name, queue: queue, workers: Self.workers, executor: RequestThread.shared,
        logger: logger, ready: ready,
        reconcile: { [self] subject in divert(subject) ? .done : try await reconcileAlone(subject) }
      ),
    ]
  }

  /// Moves a subject to the backlog if the queue is long, and returns whether it did.
  private func divert(_ subject: Subject) -> Bool {
    let waiting = queue.count
    let isDiverting = state.withLock { state in
      state.isDiverting = waiting > (state.isDiverting ? 0 : AnnouncementChanges.backlog)
      return state.isDiverting
    }
    if isDiverting { backlog.add(subject) }
    return isDiverting
  }
}
