import ClusterConfiguration
import ControllerRuntime
import IPAllocation
import KubernetesAPI
import KubernetesClient
import MetalLBAPI

/// Publishes address counts in the status of every IPAddressPool and in the metrics. The reconciler is level-triggered
/// and writes changed counts at most once every 500 ms.
final class PoolStatusReconciler: SingletonReconciler {
  let trigger: Trigger
  private let pools: Informer<IPAddressPool>
  private let configuration: ConfigurationReconciler
  private let services: ServiceReconciler
  private let client: APIClient
  private let metrics: ControllerMetrics
  private let permission: PermissionBackoff

  init(
    pools: Informer<IPAddressPool>, configuration: ConfigurationReconciler,
    services: ServiceReconciler, client: APIClient, metrics: ControllerMetrics, manager: Manager
  ) {
    self.pools = pools
    self.configuration = configuration
    self.services = services
    self.client = client
    self.metrics = metrics
    permission = PermissionBackoff(
      warning: "not permitted to update pool status; address counts are available only as metrics",
      time: manager.time, logger: manager.logger)
    trigger = manager.makeTrigger(debounce: .milliseconds(500))
  }

  var watches: [Watch<Void>] { [.changes(of: pools), services.allocationChanges.watch] }

  func reconcile() async throws -> ReconcileResult {
    guard let configuration = configuration.currentAssessment?.configuration else { return .done }
    let counters = services.counters(ofPools: configuration.pools.map(\.name))
    metrics.record(counters)
    return try await permission.run {
      try await write(counters, to: configuration.pools)
      return .done
    }
  }

  private func write(_ counters: [String: PoolCounters], to pools: [ConfiguredPool]) async throws {
    var failure: (any Error)?
    for pool in pools where pool.source.reference.kind == IPAddressPool.resource.kind {
      guard let counters = counters[pool.name] else { continue }
      do {
        try await write(counters, to: pool)
      } catch {
        failure = failure ?? error
      }
    }
    if let failure { throw failure }
  }

  private func write(_ counters: PoolCounters, to pool: ConfiguredPool) async throws {
    let name = NamespacedName(
      namespace: pool.source.reference.namespace ?? "", name: pool.name)
    let status = IPAddressPool.Status(
      assignedIPv4: counters.ipv4.assigned, assignedIPv6: counters.ipv6.assigned,
      availableIPv4: counters.ipv4.available, availableIPv6: counters.ipv6.available)
    guard var object = pools.store[name], object.status != status else { return }
    object.status = status
    do {
      _ = try await client.updateStatus(object)
    } catch let error as KubernetesError where error.isNotFound {
      return  // The pool has been deleted.
    } catch let error as KubernetesError where error.isConflict {
      // Retry once the store has the newer version.
      trigger.schedule()
    }
  }
}
