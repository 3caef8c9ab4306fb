import ClusterConfiguration
import ConfigurationWatch
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import MetalLBAPI
import NetworkAddresses
import Synchronization
import Timekeeping

/// Maintains `ConfigurationState/controller` for users and the operator. It shows whether the configuration is
/// valid, and lists quarantined addresses and contested Services. A Service is contested if another client keeps
/// overwriting its status.
final class ConfigurationStateReconciler: Reconciler {
  /// The independently written parts of the ConfigurationState.
  enum Key: Hashable {
    /// The object itself, including the validation result and the conditions.
    case assessment
    /// The quarantined addresses and contested Services in `status.extensions`.
    case allocation
  }

  typealias Quarantine = ConfigurationState.Quarantine
  typealias ContestedService = ConfigurationState.ContestedService

  /// The maximum number of contested Services listed in the status. A limit is needed because a competing load balancer
  /// usually overwrites all Services.
  private static let maximumContestedServices = 10

  let queue: WorkQueue<Key>
  let concurrency = ReconcileConcurrency(workers: 2)
  private let name: NamespacedName
  private let configurationStates: Informer<ConfigurationState>
  private let configuration: ConfigurationReconciler
  private let writer: ConfigurationStateWriter
  private let client: APIClient
  private let time: TimeSource
  private let permission: PermissionBackoff
  private let state = Mutex(State())

  private struct State {
    var quarantines: [IPAddress: Quarantine] = [:]
    var contestedServices: [NamespacedName: ContestedService] = [:]
  }

  init(
    _ options: ControllerOptions, configurationStates: Informer<ConfigurationState>,
    configuration: ConfigurationReconciler, metricsEndpoint: MetricsEndpointState,
    client: APIClient, manager: Manager
  ) {
    name = NamespacedName(
      namespace: options.namespace, name: ConfigurationStateWriter.Component.controller.name)
    self.configurationStates = configurationStates
    self.configuration = configuration
    self.client = client
    (queue, time) = (manager.makeQueue(), manager.time)
    permission = PermissionBackoff(
      warning:
        "not permitted to record quarantined addresses and contested Services; they are only logged",
      time: manager.time, logger: manager.logger)
    let pod = CurrentPod(options.podName, namespace: options.namespace, client: client)
    writer = ConfigurationStateWriter(
      .controller, namespace: options.namespace, states: configurationStates.store,
      metricsEndpoint: metricsEndpoint, client: client,
      time: time, logger: manager.logger, owner: { try await pod.reference() })
  }

  var watches: [Watch<Key>] {
    [
      Watch(configurationStates) { _ in .assessment },
      Watch(configurationStates) { _ in .allocation },
      Watch<Void>.readability(of: [configurationStates]).compactMap { _ in .assessment },
      writer.assessmentUpdates.watch.compactMap { _ in .assessment },
      configuration.assessments.watch.compactMap { [writer] assessment in
        writer.report(assessment)
        return .assessment
      },
    ]
  }

  func reconcile(_ key: Key) async throws -> ReconcileResult {
    switch key {
    case .assessment: try await writer.reconcile()
    case .allocation: try await permission.run { try await writeAllocationStatus() }
    }
  }

  /// Lists an address as quarantined in the status. `macAddress` identifies the conflicting host.
  func beginQuarantine(
    of address: IPAddress, usedBy macAddress: String, for duration: Duration
  ) {
    let end = time.wallClock.advanced(by: duration)
    let quarantine = Quarantine(
      address: "\(address)", macAddress: macAddress,
      until: Timestamp(seconds: end.microseconds / 1_000_000))
    state.withLock { $0.quarantines[address] = quarantine }
    queue.add(.allocation)
  }

  func endQuarantine(of address: IPAddress) {
    state.withLock { $0.quarantines[address] = nil }
    queue.add(.allocation)
  }

  func addContestedService(_ name: NamespacedName, _ service: ContestedService) {
    state.withLock { $0.contestedServices[name] = service }
    queue.add(.allocation)
  }

  func keepContestedServices(where isContested: (NamespacedName) -> Bool) {
    state.withLock { state in
      state.contestedServices = state.contestedServices.filter { isContested($0.key) }
    }
    queue.add(.allocation)
  }

  /// Updates the status if it changed. If the object is missing, `ConfigurationStateWriter` creates it, which
  /// triggers another reconcile.
  private func writeAllocationStatus() async throws -> ReconcileResult {
    let current = state.withLock { $0 }
    let quarantines = current.quarantines.sorted { $0.key < $1.key }.map(\.value)
    let contested = current.contestedServices.sorted { $0.key < $1.key }
      .prefix(Self.maximumContestedServices).map(\.value)
    guard let object = configurationStates.store.lookup(name).ifPresent,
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
    } catch let error as KubernetesError where error.isObjectNotFound {
      return .done
    }
    return .done
  }
}
