import ConfigurationWatch
import CoreMetrics
import FailoverForecasting
import IPAllocation
import KubernetesAPI
import Metrics
import Synchronization

/// The controller's metrics, which use the same names as upstream's.
final class ControllerMetrics: Sendable {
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
  private let forecastGauges = Mutex<[Gauge]>([])
  private let poolGauges = Mutex<[String: [Gauge]]>([:])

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
    record([])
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

  /// Replaces the forecasts. An unknown time has no series, and one without a bound is infinite.
  func record(_ forecasts: [(traffic: FailoverModel.Traffic, forecast: FailoverForecast)]) {
    forecastGauges.withLock { gauges in
      for gauge in gauges { gauge.destroy() }
      gauges = forecasts.filter { $0.forecast.limit != .unknown }.map { traffic, forecast in
        let gauge = Gauge(
          label: "metallb_failover_forecast_seconds",
          dimensions: [("traffic", traffic.rawValue), ("limit", forecast.limit.rawValue)],
          factory: factory)
        gauge.record(forecast.seconds.map(Double.init) ?? .infinity)
        return gauge
      }
    }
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
        for gauge in existing { gauge.destroy() }
        gauges[pool] = nil
      }
      for (pool, counters) in counters {
        let values = Self.poolGaugeValues(counters)
        let existing =
          gauges[pool]
          ?? values.map { name, _ in
            Gauge(
              label: "metallb_allocator_\(name)", dimensions: [("pool", pool)], factory: factory)
          }
        for (gauge, entry) in zip(existing, values) { gauge.record(entry.value) }
        gauges[pool] = existing
      }
    }
  }

  /// The values of a pool's gauges, by the end of their names.
  private static func poolGaugeValues(_ counters: PoolCounters) -> KeyValuePairs<String, Double> {
    let (ipv4, ipv6) = (counters.ipv4, counters.ipv6)
    return [
      "addresses_total": Double(ipv4.capacity) + Double(ipv6.capacity),
      "ipv4_addresses_total": Double(ipv4.capacity),
      "ipv6_addresses_total": Double(ipv6.capacity),
      "addresses_in_use_total": Double(ipv4.assigned) + Double(ipv6.assigned),
      "ipv4_addresses_in_use_total": Double(ipv4.assigned),
      "ipv6_addresses_in_use_total": Double(ipv6.assigned),
    ]
  }
}

extension MetalLBControllerService {
  /// The HELP text of every metric family. Families that also exist upstream use upstream's text.
  package static let metricHelp = [ownMetricHelp, ClientMetricHelp.texts]

  private static let ownMetricHelp = [
    "metallb_failover_forecast_seconds":
      "Longest time for which new connections would fail if a node crashed.",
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
