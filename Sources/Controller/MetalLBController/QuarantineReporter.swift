import ConfigurationWatch
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import Logging
import MetalLBAPI
import NetworkAddresses
import Synchronization
import Timekeeping

/// Publishes quarantined addresses in the status of `ConfigurationState/controller`, so that users can see why they are
/// not allocated.
final class QuarantineReporter: Sendable {
  typealias Quarantine = ConfigurationState.Quarantine

  let queue: WorkQueue<SingleKey>
  private static let key = SingleKey("quarantine")
  private let name: NamespacedName
  private let states: Store<ConfigurationState>
  private let client: APIClient
  private let time: TimeSource
  private let logger: Logger
  private let state = Mutex(State())

  private struct State {
    var quarantines: [IPAddress: Quarantine] = [:]
    /// Whether access to ConfigurationStates is forbidden, as in upstream installations.
    var isForbidden = false
  }

  init(
    namespace: String, states: Store<ConfigurationState>, client: APIClient, time: TimeSource,
    logger: Logger
  ) {
    name = NamespacedName(
      namespace: namespace, name: ConfigurationStateWriter.Component.controller.name)
    self.states = states
    self.client = client
    self.time = time
    self.logger = logger
    queue = WorkQueue(time: time)
  }

  func schedule() { queue.add(Self.key) }

  /// - Parameter hardwareAddress: The MAC address of the conflicting host.
  func begin(_ address: IPAddress, usedBy hardwareAddress: String, for duration: Duration) {
    let end = time.wall.advanced(by: duration)
    let quarantine = Quarantine(
      address: "\(address)", hardwareAddress: hardwareAddress,
      until: Timestamp(seconds: end.microseconds / 1_000_000))
    state.withLock { $0.quarantines[address] = quarantine }
    schedule()
  }

  func end(_ address: IPAddress) {
    state.withLock { $0.quarantines[address] = nil }
    schedule()
  }

  /// Updates the status if it changed. If the object is missing, ``ConfigurationStateWriter`` creates it, which
  /// triggers another reconcile.
  func reconcile() async throws -> ReconcileResult {
    let (quarantines, isForbidden) = state.withLock { state in
      (state.quarantines.sorted { $0.key < $1.key }.map(\.value), state.isForbidden)
    }
    guard !isForbidden, let object = states[name],
      quarantines != object.status?.extensions?.quarantined ?? []
    else { return .done }
    // Use a merge patch: with upstream's schema the server just drops the unknown field, whereas server-side apply
    // would reject the whole status.
    let extensions: JSONValue =
      quarantines.isEmpty ? .null : ["quarantined": try JSONValue(encoding: quarantines)]
    do {
      _ = try await client.patch(
        ConfigurationState.self, name.name, namespace: name.namespace,
        .merge(["status": ["extensions": extensions]]), subresource: "status")
    } catch let error as KubernetesError where error.isNotFound {
      return .done
    } catch let error as KubernetesError where error.isForbidden {
      state.withLock { $0.isForbidden = true }
      logger.warning(
        "not permitted to record quarantined addresses; they are only logged",
        metadata: ["error": "\(error)"])
    }
    return .done
  }
}
