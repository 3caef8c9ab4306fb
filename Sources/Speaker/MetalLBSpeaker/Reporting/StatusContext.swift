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

/// The dependencies that all ``NodeStatusWriter``s of this speaker share.
struct StatusContext: Sendable {
  let client: APIClient
  let pod: CurrentPod
  let ownState: OwnConfigurationState?
  let core: SpeakerCore
  let time: TimeSource
  let logger: Logger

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
}
