import ConfigurationWatch
import CoreMetrics
import IPAllocation
import KubernetesAPI
import Metrics
import Synchronization

/// The controller's metrics, which use the same names as upstream's.
final class ControllerMetrics: Sendable {
  private static let prefix = "metallb_allocator"

  /// The number of reconciles that were started.
  let reconcileCounter: Counter
  /// The number of reconciles that failed.
  let reconcileErrorCounter: Counter
  let deadNodePodCounter: Counter
  private let configLoadedGauge: Gauge
  private let configStaleGauge: Gauge
  private let waitingGauge: Gauge
  private let waitingServices = Mutex<Set<NamespacedName>>([])
  private let factory: any MetricsFactory
  private let poolGauges = Mutex<[String: PoolGauges]>([:])

  init(factory: any MetricsFactory) {
    self.factory = factory
    reconcileCounter = Counter(label: "metallb_k8s_client_updates_total", factory: factory)
    reconcileErrorCounter = Counter(
      label: "metallb_k8s_client_update_errors_total", factory: factory)
    deadNodePodCounter = Counter(label: "metallb_node_failure_pods_total", factory: factory)
    configLoadedGauge = Gauge(label: "metallb_k8s_client_config_loaded_bool", factory: factory)
    configStaleGauge = Gauge(label: "metallb_k8s_client_config_stale_bool", factory: factory)
    waitingGauge = Gauge(label: "metallb_allocator_services_waiting", factory: factory)
    resetLeaderGauges()
  }

  /// Resets the gauges that only the leader updates, so that a former leader does not cause or hide an alert.
  func resetLeaderGauges() {
    configLoadedGauge.record(0)
    configStaleGauge.record(0)
    waitingServices.withLock { $0 = [] }
    waitingGauge.record(0)
    record([:])
  }

  /// Records whether a Service needs an address and has none in its status.
  func record(_ service: NamespacedName, isWaiting: Bool) {
    waitingServices.withLock { services in
      if isWaiting { services.insert(service) } else { services.remove(service) }
      waitingGauge.record(services.count)
    }
  }

  /// Records that a configuration is loaded. `isStale` is `true` if the latest version of at least one object could not
  /// be applied.
  func recordConfiguration(isStale: Bool) {
    configLoadedGauge.record(1)
    self.configStaleGauge.record(isStale ? 1 : 0)
  }

  /// Counts a call to a floating IP hook endpoint.
  func countFloatingIPCall(_ response: FloatingIPResponse) {
    let result =
      switch response {
      case .accepted: "accepted"
      case .outdated: "outdated"
      case .failed: "failed"
      }
    Counter(
      label: "metallb_floating_ip_calls_total", dimensions: [("result", result)], factory: factory
    ).increment()
  }

  /// Updates the gauges of all pools, and removes the gauges of deleted pools.
  func record(_ counters: [String: PoolCounters]) {
    poolGauges.withLock { gauges in
      for (pool, existing) in gauges where counters[pool] == nil {
        existing.destroy()
        gauges[pool] = nil
      }
      for (pool, counters) in counters {
        let existing = gauges[pool] ?? PoolGauges(pool: pool, factory: factory)
        existing.record(counters)
        gauges[pool] = existing
      }
    }
  }

  /// The per-pool gauges, which are created when a pool first appears.
  private struct PoolGauges {
    var total: Gauge
    var totalIPv4: Gauge
    var totalIPv6: Gauge
    var inUse: Gauge
    var inUseIPv4: Gauge
    var inUseIPv6: Gauge

    init(pool: String, factory: any MetricsFactory) {
      func gauge(_ name: String) -> Gauge {
        Gauge(label: "\(prefix)_\(name)", dimensions: [("pool", pool)], factory: factory)
      }
      total = gauge("addresses_total")
      totalIPv4 = gauge("ipv4_addresses_total")
      totalIPv6 = gauge("ipv6_addresses_total")
      inUse = gauge("addresses_in_use_total")
      inUseIPv4 = gauge("ipv4_addresses_in_use_total")
      inUseIPv6 = gauge("ipv6_addresses_in_use_total")
    }

    func record(_ counters: PoolCounters) {
      let (ipv4, ipv6) = (counters.ipv4, counters.ipv6)
      total.record(Double(ipv4.capacity) + Double(ipv6.capacity))
      totalIPv4.record(ipv4.capacity)
      totalIPv6.record(ipv6.capacity)
      inUse.record(Double(ipv4.assigned) + Double(ipv6.assigned))
      inUseIPv4.record(ipv4.assigned)
      inUseIPv6.record(ipv6.assigned)
    }

    func destroy() {
      for gauge in [total, totalIPv4, totalIPv6, inUse, inUseIPv4, inUseIPv6] { gauge.destroy() }
    }
  }
}

extension MetalLBControllerService {
  /// The HELP text of every metric family. Families that also exist upstream use upstream's text.
  package static let metricHelp = [ownMetricHelp, ClientMetricHelp.texts]

  private static let ownMetricHelp = [
    "metallb_floating_ip_calls_total": "Number of calls to floating IP hooks, by result.",
    "metallb_node_failure_pods_total":
      "Number of Pods on failed nodes that the controller has marked as not ready.",
    "metallb_allocator_services_waiting": "Number of LoadBalancer Services that have no address",
    "metallb_allocator_addresses_total": "Number of usable IP addresses, per pool",
    "metallb_allocator_ipv4_addresses_total": "Number of usable IPv4 addresses, per pool",
    "metallb_allocator_ipv6_addresses_total": "Number of usable IPv6 addresses, per pool",
    "metallb_allocator_addresses_in_use_total": "Number of IP addresses in use, per pool",
    "metallb_allocator_ipv4_addresses_in_use_total": "Number of IPv4 addresses in use, per pool",
    "metallb_allocator_ipv6_addresses_in_use_total": "Number of IPv6 addresses in use, per pool",
  ]
}
