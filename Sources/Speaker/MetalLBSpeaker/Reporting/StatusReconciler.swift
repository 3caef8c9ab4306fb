import Announcement
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import Logging
import MetalLBAPI
import Timekeeping

/// How long a status object exists, unless a speaker deletes it.
enum StatusLifetime {
  /// Until this speaker's Pod is deleted.
  case pod
  /// Until the node has no speaker. The replacement of a Pod does not count.
  case speaker
  /// Until the speakers are uninstalled.
  case daemonSet
}

/// This speaker's `ConfigurationState`, which owns the status objects of its Services.
struct OwnConfigurationState: Sendable {
  /// How long the first status writes wait for the object. Objects that are created without it belong to the Pod.
  private static let timeout = Duration.seconds(2)

  private let name: NamespacedName
  private let store: Store<ConfigurationState>
  /// Opens once the object exists, or its kind has turned out to be unavailable.
  private let settled = Latch()

  init(_ name: NamespacedName, informer: Informer<ConfigurationState>) {
    self.name = name
    store = informer.store
    informer.onChange { [settled] in if $0.key == name { settled.open() } }
    informer.onReadabilityChange { [settled, store] in
      if store.availability != .listed { settled.open() }
    }
  }

  /// The object, or nil if it does not exist or cannot be read.
  var object: ConfigurationState? { store.lookup(name).ifPresent }

  /// Waits for the object, but not for long. Throws `CancellationError`.
  func wait(time: TimeSource) async throws {
    guard !settled.isOpen else { return }
    _ = try await time.withTimeout(Self.timeout) { try await settled.wait() }
  }
}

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
  let pod: CurrentPod
  let ownState: OwnConfigurationState?
  let core: SpeakerCore
  let time: TimeSource
  let logger: Logger

  func makeWriter<Object>(for cache: NodeStatusCache<Object>) -> NodeStatusWriter<Object> {
    NodeStatusWriter(cache, reconciler: self)
  }

  /// Returns the owners that give a status object its lifetime, best first, or none if the Pod is unknown.
  func owners(for lifetime: StatusLifetime) async throws -> [OwnerReference] {
    guard let ownPod = try await pod.reference() else { return [] }
    let controller = try await pod.controller()
    switch lifetime {
    case .pod: return [ownPod]
    case .speaker:
      // The object of an earlier Pod that did not release it is about to be garbage-collected.
      guard let state = ownState?.object,
        state.metadata.ownerReferences.contains(where: {
          $0.uid == ownPod.uid || $0.uid == controller?.uid
        })
      else { return [ownPod] }
      return [state.ownerReference(controller: false, blockOwnerDeletion: false), ownPod]
    case .daemonSet:
      guard var controller else { return [ownPod] }
      controller.controller = nil
      controller.blockOwnerDeletion = nil
      return [controller]
    }
  }

  func reconcile(_ key: Key) async throws -> ReconcileResult { try await key.perform() }
}
