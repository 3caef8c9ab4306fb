import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import MetalLBAPI
import Synchronization
import Timekeeping

/// Deletes the `ConfigurationState` of a speaker whose replacement does not start.
///
/// A speaker that is being replaced releases the object to its DaemonSet. The object owns the node's Service statuses,
/// so Kubernetes deletes them with it.
final class ReleasedStateReconciler: Reconciler {
  /// How long a replacement may take. Layer 2 addresses stay on the node for the same time.
  static let adoptionTimeout = Duration.seconds(30)

  let queue: WorkQueue<NamespacedName>
  private let speakerStates: Informer<ConfigurationState>
  private let client: APIClient
  private let time: TimeSource
  /// When to delete each released object.
  private let deadlines = Mutex<[NamespacedName: ContinuousClock.Instant]>([:])

  init(speakerStates: Informer<ConfigurationState>, client: APIClient, manager: Manager) {
    self.speakerStates = speakerStates
    self.client = client
    queue = manager.makeQueue()
    time = manager.time
  }

  var watches: [Watch<NamespacedName>] {
    [
      Watch(speakerStates, waitsForSync: false) { [self] change in
        let isReleased = change.new?.isReleased == true
        let deadline = time.now + Self.adoptionTimeout
        deadlines.withLock { $0[change.key] = isReleased ? $0[change.key] ?? deadline : nil }
        return isReleased ? change.key : nil
      }
    ]
  }

  func reconcile(_ name: NamespacedName) async throws -> ReconcileResult {
    guard let deadline = deadlines.withLock({ $0[name] }) else { return .done }
    let remaining = deadline - time.now
    guard remaining <= .zero else { return .requeue(after: remaining) }
    // The cache is outdated while the kind cannot be watched.
    let state = try await client.find(ConfigurationState.self, name.name, namespace: name.namespace)
    if let state, state.isReleased { try await client.delete(state) }
    return .done
  }
}
