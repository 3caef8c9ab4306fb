import ClusterConfiguration
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import Synchronization

/// Keeps the `RetainedAddresses` ConfigMap in sync with the allocator, and expires retentions.
///
/// An administrator releases retained addresses by removing their entry. The ConfigMap is created only when a pool that
/// sets `retainFor` has assigned an address. It is not written before it has been read.
final class RetentionReconciler: SingletonReconciler {
  /// The debounce interval, which batches changes to many Services into one write.
  private static let debounce = Duration.milliseconds(200)

  let trigger: Trigger
  private let name: NamespacedName
  private let configMaps: Informer<ConfigMap>
  private let services: ServiceReconciler
  private let client: APIClient
  /// The ConfigMap's data as of the last reconcile, or `nil` before the first reconcile.
  private let lastKnownData = Mutex<[String: String]?>(nil)

  init(
    namespace: String, configMaps: Informer<ConfigMap>, services: ServiceReconciler,
    client: APIClient, manager: Manager
  ) {
    name = NamespacedName(namespace: namespace, name: RetainedAddresses.configMapName)
    self.configMaps = configMaps
    self.services = services
    self.client = client
    trigger = manager.makeTrigger(debounce: Self.debounce)
  }

  var watches: [Watch<Void>] { [.changes(of: configMaps), services.allocationChanges.watch] }

  func reconcile() async throws -> ReconcileResult {
    guard var state = services.updateRetentions(releasing: []) else { return .done }
    // Writing would erase the stored entries if the allocator does not have them.
    guard let entries = state.entries else {
      return state.nextExpiry.map { .requeue(after: $0) } ?? .done
    }
    // The cache only decides whether to read the ConfigMap from the API server.
    let cached = configMaps.store.lookup(name).ifPresent?.data ?? [:]
    let known = lastKnownData.withLock { $0 } ?? cached
    var current = known
    if Self.configMapData(for: entries) != known || cached != known {
      // Read from the API server. The cache may not include the last write yet, and the missing entries would look as
      // if an administrator had removed them.
      let object = try await client.find(ConfigMap.self, name.name, namespace: name.namespace)
      current = object?.data ?? [:]
      let removed = known.filter { current[$0.key] == nil }
        .compactMap { RetainedAddresses(key: $0.key, value: $0.value)?.service }
      state = services.updateRetentions(releasing: removed) ?? state
      // Record the current data before writing. Otherwise, the entries of a failed write would later look as if an
      // administrator had removed them.
      lastKnownData.withLock { [current] in $0 = current }
      current = try await write(
        Self.configMapData(for: state.entries ?? entries), over: current, exists: object != nil)
    }
    lastKnownData.withLock { [current] in $0 = current }
    return state.nextExpiry.map { .requeue(after: $0) } ?? .done
  }

  /// Patches only the entries that differ, so that a concurrent removal of another entry is preserved.
  private func write(
    _ desired: [String: String], over current: [String: String], exists: Bool
  ) async throws -> [String: String] {
    guard desired != current else { return current }
    if !exists {
      // Use server-side apply, which, unlike `create`, works with an RBAC rule that is restricted by `resourceNames`.
      _ = try await client.apply(
        ConfigMap(metadata: ObjectMeta(name: name.name, namespace: name.namespace)),
        fieldManager: "metallb-controller", force: true)
    }
    var changes = desired.filter { current[$0.key] != $0.value }.mapValues(String?.some)
    for key in current.keys where desired[key] == nil { changes[key] = .some(nil) }
    _ = try await client.patch(
      ConfigMap.self, name.name, namespace: name.namespace,
      .merge(["data": try JSONValue(encoding: changes)]))
    return desired
  }

  private static func configMapData(for entries: [RetainedAddresses]) -> [String: String] {
    Dictionary(entries.map { ($0.key, $0.value) }) { first, _ in first }
  }
}
