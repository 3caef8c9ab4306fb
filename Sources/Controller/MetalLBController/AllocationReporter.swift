import ConfigurationWatch
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import Logging
import MetalLBAPI
import NetworkAddresses
import Synchronization
import Timekeeping

/// Publishes quarantined addresses and contested Services in the status of `ConfigurationState/controller`, where users
/// and the operator can read them.
final class AllocationReporter: Sendable {
  typealias Quarantine = ConfigurationState.Quarantine
  typealias ContestedService = ConfigurationState.ContestedService

  /// The maximum number of contested Services in the status. Another load balancer usually affects all Services.
  private static let contestedLimit = 10

  let queue: WorkQueue<SingleKey>
  private static let key = SingleKey("allocation status")
  private let name: NamespacedName
  private let states: Store<ConfigurationState>
  private let client: APIClient
  private let time: TimeSource
  private let logger: Logger
  private let state = Mutex(State())

  private struct State {
    var quarantines: [IPAddress: Quarantine] = [:]
    var contested: [NamespacedName: ContestedService] = [:]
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
  func beginQuarantine(
    of address: IPAddress, usedBy hardwareAddress: String, for duration: Duration
  ) {
    let end = time.wall.advanced(by: duration)
    let quarantine = Quarantine(
      address: "\(address)", hardwareAddress: hardwareAddress,
      until: Timestamp(seconds: end.microseconds / 1_000_000))
    state.withLock { $0.quarantines[address] = quarantine }
    schedule()
  }

  func endQuarantine(of address: IPAddress) {
    state.withLock { $0.quarantines[address] = nil }
    schedule()
  }

  func addContested(_ name: NamespacedName, _ service: ContestedService) {
    state.withLock { $0.contested[name] = service }
    schedule()
  }

  func retainContested(where isContested: (NamespacedName) -> Bool) {
    state.withLock { state in state.contested = state.contested.filter { isContested($0.key) } }
    schedule()
  }

  /// Updates the status if it changed. If the object is missing, ``ConfigurationStateWriter`` creates it, which
  /// triggers another reconcile.
  func reconcile() async throws -> ReconcileResult {
    let current = state.withLock { $0 }
    let quarantines = current.quarantines.sorted { $0.key < $1.key }.map(\.value)
    let contested = current.contested.sorted { $0.key < $1.key }.prefix(Self.contestedLimit).map(
      \.value)
    guard !current.isForbidden, let object = states[name],
      quarantines != object.status?.extensions?.quarantined ?? []
        || contested != object.contestedServices
    else { return .done }
    // Use a merge patch: with upstream's schema the server just drops the unknown field, whereas server-side apply
    // would reject the whole status.
    let extensions: JSONValue =
      quarantines.isEmpty && contested.isEmpty
      ? .null
      : [
        "quarantined": quarantines.isEmpty ? .null : try JSONValue(encoding: quarantines),
        "contestedServices": contested.isEmpty ? .null : try JSONValue(encoding: contested),
      ]
    do {
      _ = try await client.patch(
        ConfigurationState.self, name.name, namespace: name.namespace,
        .merge(["status": ["extensions": extensions]]), subresource: "status")
    } catch let error as KubernetesError where error.isNotFound {
      return .done
    } catch let error as KubernetesError where error.isForbidden {
      state.withLock { $0.isForbidden = true }
      logger.warning(
        "not permitted to record quarantined addresses and contested Services; they are only logged",
        metadata: ["error": "\(error)"])
    }
    return .done
  }
}
