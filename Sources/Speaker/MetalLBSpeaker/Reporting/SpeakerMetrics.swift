import Announcement
import CoreMetrics
import KubernetesAPI
import Metrics
import NetworkAddresses

/// The speaker's metrics, which have the same names as upstream's.
struct SpeakerMetrics: Sendable {
  /// The labels by which Services are counted.
  struct ServiceLabels: Hashable {
    var state: ServiceAnnouncementState
    /// The pool of unannounced Services. It lets alerts exclude the pools that other software announces.
    var pool: String?
  }

  /// Counts the reconciliations of Services, the configuration and the cluster view.
  let reconcileCounter: Counter
  /// Counts the configuration reconciliations that skipped some objects.
  private let reconcileErrorCounter: Counter
  private let configurationLoaded: Gauge
  private let configurationStale: Gauge
  private let factory: any MetricsFactory
  private let node: String

  init(factory: any MetricsFactory, node: String) {
    self.factory = factory
    self.node = node
    reconcileCounter = Counter(label: "metallb_k8s_client_updates_total", factory: factory)
    configurationLoaded = Gauge(label: "metallb_k8s_client_config_loaded_bool", factory: factory)
    configurationStale = Gauge(label: "metallb_k8s_client_config_stale_bool", factory: factory)
    reconcileErrorCounter = Counter(
      label: "metallb_k8s_client_update_errors_total", factory: factory)
    // Record initial values, so that these series are exported from startup.
    reconcileCounter.increment(by: 0)
    reconcileErrorCounter.increment(by: 0)
    configurationLoaded.record(0)
    configurationStale.record(0)
    for state in ServiceAnnouncementState.allCases {
      recordServiceCount(0, for: ServiceLabels(state: state))
    }
  }

  /// Records that a configuration has been applied.
  ///
  /// - Parameter isStale: Whether the applied configuration lacks the latest version of at least one object.
  func recordConfiguration(isStale: Bool) {
    configurationLoaded.record(1)
    self.configurationStale.record(isStale ? 1 : 0)
    if isStale { reconcileErrorCounter.increment() }
  }

  /// Records a cluster-wide number of LoadBalancer Services. The series of a pool exists only while it is not zero.
  func recordServiceCount(_ count: Int, for labels: ServiceLabels) {
    var dimensions = [("state", labels.state.rawValue)]
    if let pool = labels.pool { dimensions.append(("pool", pool)) }
    let gauge = Gauge(label: "metallb_speaker_services", dimensions: dimensions, factory: factory)
    if count == 0, labels.pool != nil { gauge.destroy() } else { gauge.record(count) }
  }

  /// Records the number of pairs of a peer and an IP family whose routes cannot be sent.
  func recordUnsentFamilies(_ count: Int) {
    Gauge(label: "metallb_bgp_unsent_families", factory: factory).record(count)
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
