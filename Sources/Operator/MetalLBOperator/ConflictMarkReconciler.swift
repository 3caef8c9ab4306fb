import ClusterConfiguration
import ConfigurationWatch
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import MetalLBAPI
import Timekeeping

/// Keeps the `LostConflictMark` of each configuration resource in line with the resource's status.
///
/// This is the operator's task, so that the controller needs no permission to modify the configuration.
struct ConflictMarkReconciler: SingletonReconciler {
  let namespace: String
  let addressPools: Informer<AddressPool>
  let customResources: CustomResourceInformers
  let client: APIClient
  let time: TimeSource
  let trigger: Trigger

  var watches: [Watch<Void>] {
    [.changes(of: addressPools).isolated, customResources.watchIncludingStatus.isolated]
  }

  func waitUntilReady() { trigger.schedule() }

  func reconcile() async throws -> ReconcileResult {
    var sources = ConfigurationSources()
    customResources.populate(&sources)
    let kinds: [[any ConfigurationResource]] = [
      addressPools.store.list().partial.filter { $0.metadata.namespace == namespace },
      sources.ipAddressPools,
      sources.l2Advertisements, sources.bgpAdvertisements, sources.knownPeers, sources.communities,
    ]
    var delays: [Duration] = []
    let objects = Array(kinds.joined())
    let informers = customResources.informers + [addressPools]
    let failures = informers.flatMap(\.readFailures)
    for object in objects {
      // A winner that cannot be read is not gone, so its name stays in the mark.
      let hasUnreadableWinner = object.metadata.conflictWinners.contains { winner in
        failures.contains { hides($0, winner) }
      }
      guard !hasUnreadableWinner else { continue }
      if let delay = try await updateMark(of: object, among: objects) { delays.append(delay) }
    }
    return delays.min().map { .requeue(after: $0) } ?? .done
  }

  /// Returns whether a failure may concern the object that a mark names as `KIND/NAME`.
  private func hides(_ failure: ReadFailure, _ winner: String) -> Bool {
    let prefix = "\(failure.kind.kind)/"
    guard case .undecodable(let object) = failure else { return winner.hasPrefix(prefix) }
    return object.key.namespace == namespace && winner == prefix + object.key.name
  }

  /// Returns the time after which the object must be checked again, if any.
  private func updateMark<R: ConfigurationResource>(
    of object: R, among objects: [any ConfigurationResource]
  ) async throws -> Duration? {
    let value: JSONValue
    switch LostConflictMark.step(for: object, among: objects, now: time.wallClock) {
    case .keep: return nil
    case .recheck(let delay): return delay
    case .set(let winners): value = .string(winners)
    case .remove: value = .null
    }
    let metadata: JSONValue = [
      "resourceVersion": .string(object.metadata.resourceVersion ?? ""),
      "annotations": .object([LostConflictMark.annotation: value]),
    ]
    do {
      _ = try await client.patch(
        R.resource, object.metadata.name, namespace: namespace, .merge(["metadata": metadata]))
    } catch let error as KubernetesError where error.isNotFound || error.isConflict {
      // The object has changed, which triggers another reconcile.
    }
    return nil
  }
}
