import ClusterConfiguration
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import Logging
import ServiceAssignment
import Synchronization
import Timekeeping

/// Keeps the `RetainedAddresses` ConfigMap in sync with the allocator, and expires its entries.
///
/// An administrator releases addresses by removing their entry, and restores a backup by adding entries. The ConfigMap is
/// not written before it has been read. A new Service causes a write only if its pool sets `retainFor`, or if it has a
/// sharing key and takes an address that another namespace has released.
final class RetentionReconciler: SingletonReconciler {
  /// The debounce interval, which batches changes to many Services into one write.
  private static let debounce = Duration.milliseconds(200)
  /// How long the last write can delay the shutdown.
  private static let shutdownTimeout = Duration.seconds(2)

  let trigger: Trigger
  private let name: NamespacedName
  private let configMaps: Informer<ConfigMap>
  private let services: ServiceReconciler
  private let client: APIClient
  /// The ConfigMap's data as of the last reconcile, or `nil` before the first reconcile.
  private let lastKnownData = Mutex<[String: String]?>(nil)
  /// The entries that this process has added, and that the informer has not delivered yet.
  private let unseenWrites = Mutex<Set<RetainedAddresses>>([])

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

  var watches: [Watch<Void>] {
    [
      .handling(configMaps) { [weak self] in self?.handleChange($0) }, .changes(of: configMaps),
      services.allocationChanges.watch,
    ]
  }

  /// Applies added entries immediately, because a restore can create their pools and Services next.
  private func handleChange(_ change: Change<ConfigMap>) {
    let old = change.old?.data ?? [:]
    let changed = (change.new?.data ?? [:]).filter { old[$0.key] != $0.value }
    let kept = Set(RetainedAddresses.entries(in: old.filter { changed[$0.key] != nil }))
    let added = RetainedAddresses.entries(in: changed).filter { !kept.contains($0) }
    services.addRetentions(unseenWrites.withLock { own in added.filter { own.remove($0) == nil } })
  }

  func reconcile() async throws -> ReconcileResult {
    try await synchronize(includesAllServices: false).map { .requeue(after: $0) } ?? .done
  }

  /// Records all Services, so that the next controller knows the addresses of those that are deleted before it starts.
  /// Call this after the reconcilers have stopped.
  func recordAllServices() async {
    do {
      _ = try await services.time.withTimeout(Self.shutdownTimeout) { [self] in
        _ = try await synchronize(includesAllServices: true)
      }
    } catch {
      services.logger.info(
        "cannot record the addresses of Services before shutting down",
        metadata: ["error": "\(error)"])
    }
  }

  /// Updates the ConfigMap, and returns the time until the next entry expires.
  private func synchronize(includesAllServices: Bool) async throws -> Duration? {
    var state = services.updateRetentions(releasing: [], includesAllServices: includesAllServices)
    // Writing would erase the stored entries if the allocator does not have them.
    guard let entries = state?.entries else { return state?.nextExpiry }
    // The cache only decides whether to read the ConfigMap from the API server.
    let cached = configMaps.store.lookup(name).ifPresent?.data ?? [:]
    let known = lastKnownData.withLock { $0 } ?? cached
    var current = known
    if cached != known || needsWrite(entries, over: known) {
      // Read from the API server. The cache may not include the last write yet, and the missing entries would look as
      // if an administrator had removed them.
      let object = try await client.find(ConfigMap.self, name.name, namespace: name.namespace)
      current = object?.data ?? [:]
      state = services.updateRetentions(
        releasing: RetainedAddresses.entries(in: known.filter { current[$0.key] == nil }),
        includesAllServices: includesAllServices)
      // Record the current data before writing. Otherwise, the entries of a failed write would later look as if an
      // administrator had removed them.
      lastKnownData.withLock { [current] in $0 = current }
      if let entries = state?.entries, needsWrite(entries, over: current) {
        current = try await write(entries, over: current, exists: object != nil)
      }
    }
    lastKnownData.withLock { [current] in $0 = current }
    return state?.nextExpiry
  }

  private func needsWrite(_ entries: [RetainedAddresses], over data: [String: String]) -> Bool {
    let stored = Set(RetainedAddresses.entries(in: data))
    let now = services.time.wallClock
    guard stored.isSuperset(of: entries) else { return true }
    let forgotten = stored.subtracting(entries)
    return !services.state.withLock { state in
      forgotten.allSatisfy { state.convergence.mayKeepForgotten($0, at: now) }
    }
  }

  /// Patches only the entries that differ, so that a concurrent removal of another entry is preserved.
  private func write(
    _ entries: [RetainedAddresses], over current: [String: String], exists: Bool
  ) async throws -> [String: String] {
    let desired = RetainedAddresses.data(for: entries)
    let added = Set(entries).subtracting(RetainedAddresses.entries(in: current))
    if !exists {
      // Use server-side apply, which, unlike `create`, works with an RBAC rule that is restricted by `resourceNames`.
      _ = try await client.apply(
        ConfigMap(metadata: ObjectMeta(name: name.name, namespace: name.namespace)),
        fieldManager: "metallb-controller", force: true)
    }
    var changes = desired.filter { current[$0.key] != $0.value }.mapValues(String?.some)
    for key in current.keys where desired[key] == nil { changes[key] = .some(nil) }
    unseenWrites.withLock { $0.formUnion(added) }
    do {
      _ = try await client.patch(
        ConfigMap.self, name.name, namespace: name.namespace,
        .merge(["data": try JSONValue(encoding: changes)]))
    } catch {
      unseenWrites.withLock { $0.subtract(added) }
      throw error
    }
    return desired
  }
}
