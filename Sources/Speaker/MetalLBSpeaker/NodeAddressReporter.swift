import ConfigurationWatch
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import Logging
import MetalLBAPI
import NetworkAddresses
import ServiceLifecycle
import Synchronization

/// Writes the addresses that are configured on this node to the speaker's `ConfigurationState`, so that the controller
/// does not assign them automatically.
///
/// Addresses outside all pools are included, because the controller allocates from a new pool immediately.
final class NodeAddressReporter: ServiceLifecycle.Service {
  /// The maximum number of addresses that the CRD accepts.
  private static let limit = 1024
  private static let key = SingleKey("node addresses")

  private let name: NamespacedName
  private let states: Informer<ConfigurationState>
  private let client: APIClient
  private let logger: Logger
  private let queue: WorkQueue<SingleKey>
  /// Nil until the addresses have been read.
  private let addresses = Mutex<[String]?>(nil)

  init(_ context: AdvertiserContext) {
    name = context.options.stateName
    states = context.informers.states
    client = context.client
    logger = context.logger
    queue = WorkQueue(time: context.time)
    // The object may be created later.
    states.enqueue(into: queue) { _ in Self.key }
  }

  func report(_ configured: Set<IPAddress>) {
    addresses.withLock { $0 = configured.sorted().prefix(Self.limit).map(\.description) }
    queue.add(Self.key)
  }

  func run() async throws {
    try await Controller(
      name: "nodeAddresses", queue: queue, logger: logger,
      ready: { [states] in try await states.waitForSync() },
      reconcile: { [self] _ in try await reconcile() }
    ).run()
  }

  private func reconcile() async throws -> ReconcileResult {
    guard let addresses = addresses.withLock({ $0 }), let state = states.store[name],
      addresses != state.status?.extensions?.nodeAddresses
    else { return .done }
    do {
      try await client.patchStateExtension("nodeAddresses", to: .strings(addresses), of: name)
    } catch let error as KubernetesError where error.isNotFound || error.isForbidden {
      // ``ConfigurationStateWriter`` recreates the object and logs a missing permission.
    }
    return .done
  }
}
