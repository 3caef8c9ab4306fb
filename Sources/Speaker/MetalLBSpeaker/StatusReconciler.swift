import Announcement
import ControllerRuntime
import KubernetesClient
import Logging
import Timekeeping

/// Performs the API writes for every ``NodeStatusWriter`` in this speaker.
struct StatusReconciler: Reconciler {
  /// A type-erased ``NodeStatusWriter/WorkItem`` and the function that performs it.
  struct Key: Hashable, Sendable, CustomStringConvertible {
    let work: any Hashable & Sendable
    let perform: @Sendable () async throws -> ReconcileResult

    var description: String { "\(work)" }
    static func == (left: Key, right: Key) -> Bool {
      func isEqual<Work: Equatable>(_ work: Work) -> Bool { work == right.work as? Work }
      return isEqual(left.work)
    }
    func hash(into hasher: inout Hasher) { work.hash(into: &hasher) }
  }

  /// The number of concurrent API writes in each of a ``NodeStatusWriter``'s two queues.
  static let workersPerPriority = 4

  let queue: WorkQueue<Key>
  /// Each of the three status kinds has two priorities, and each priority gets `workersPerPriority` workers, so slow writes of one
  /// kind never delay another kind. One extra worker handles the timers, which do not block.
  let concurrency = ReconcileConcurrency(
    workers: 3 * 2 * workersPerPriority + 1, executor: EventLoopTaskExecutor.shared)
  let client: APIClient
  /// The Pod that owns this node's status objects.
  let pod: CurrentPod
  let core: SpeakerCore
  let time: TimeSource
  let logger: Logger

  func makeWriter<Object>(for cache: NodeStatusCache<Object>) -> NodeStatusWriter<Object> {
    NodeStatusWriter(cache, reconciler: self)
  }

  func reconcile(_ key: Key) async throws -> ReconcileResult { try await key.perform() }
}
