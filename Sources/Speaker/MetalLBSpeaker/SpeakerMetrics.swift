import Announcement
import CoreMetrics
import KubernetesAPI
import Metrics
import NetworkAddresses

/// The speaker's metrics, which have the same names as upstream's.
struct SpeakerMetrics: Sendable {
  /// Counts the reconciliations of Services, the configuration and the cluster view.
  let reconcileCounter: Counter
  /// Counts the configuration reconciliations that skipped some objects.
  private let reconcileErrorCounter: Counter
  private let configurationLoaded: Gauge
  private let configurationStale: Gauge
  private let factory: any MetricsFactory
  private let node: String
  /// The number of Services in each state.
  private let serviceGauges: [(state: ServiceAnnouncementState, gauge: Gauge)]

  init(factory: any MetricsFactory, node: String) {
    self.factory = factory
    self.node = node
    reconcileCounter = Counter(label: "metallb_k8s_client_updates_total", factory: factory)
    configurationLoaded = Gauge(label: "metallb_k8s_client_config_loaded_bool", factory: factory)
    configurationStale = Gauge(label: "metallb_k8s_client_config_stale_bool", factory: factory)
    reconcileErrorCounter = Counter(
      label: "metallb_k8s_client_update_errors_total", factory: factory)
    serviceGauges = ServiceAnnouncementState.allCases.map { state in
      let gauge = Gauge(
        label: "metallb_speaker_services", dimensions: [("state", state.rawValue)],
        factory: factory)
      gauge.record(0)
      return (state, gauge)
    }
    // Record initial values, so that these series are exported from startup.
    reconcileCounter.increment(by: 0)
    reconcileErrorCounter.increment(by: 0)
    configurationLoaded.record(0)
    configurationStale.record(0)
  }

  /// Records that a configuration has been applied.
  ///
  /// - Parameter isStale: Whether the applied configuration lacks the latest version of at least one object.
  func recordConfiguration(isStale: Bool) {
    configurationLoaded.record(1)
    self.configurationStale.record(isStale ? 1 : 0)
    if isStale { reconcileErrorCounter.increment() }
  }

  /// Records the cluster-wide number of LoadBalancer Services in each state.
  func recordServiceCounts(_ counts: [ServiceAnnouncementState: Int]) {
    for (state, gauge) in serviceGauges { gauge.record(counts[state, default: 0]) }
  }

  /// Updates a Service's `metallb_speaker_announced` series for one protocol to match its new addresses.
  func updateAnnouncedGauges(
    _ service: NamespacedName, protocolName: String, from old: [IPAddress], to new: [IPAddress]
  ) {
    // The factory returns the existing series if there is one with these dimensions.
    func gauge(_ address: IPAddress) -> Gauge {
      Gauge(
        label: "metallb_speaker_announced",
        dimensions: [
          ("service", "\(service)"), ("protocol", protocolName), ("node", node),
          ("ip", "\(address)"),
        ], factory: factory)
    }
    for address in old where !new.contains(address) { gauge(address).destroy() }
    for address in new where !old.contains(address) { gauge(address).record(1) }
  }
}
