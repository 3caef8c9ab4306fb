import CoreMetrics
import Metrics

/// The metrics of the operator.
struct OperatorMetrics: Sendable {
  private let factory: any MetricsFactory
  private let leaderGauge: Gauge
  private let degradedGauge: Gauge

  init(factory: any MetricsFactory) {
    self.factory = factory
    leaderGauge = Gauge(label: "metallb_operator_leader_bool", factory: factory)
    degradedGauge = Gauge(label: "metallb_operator_degraded_bool", factory: factory)
    recordLeadership(false)
  }

  /// Records whether this process is the leader.
  func recordLeadership(_ isLeading: Bool) {
    leaderGauge.record(isLeading ? 1 : 0)
    if !isLeading { recordDegraded(false) }
  }

  /// Records the `Degraded` condition of the MetalLB resource.
  func recordDegraded(_ isDegraded: Bool) { degradedGauge.record(isDegraded ? 1 : 0) }

  /// Increments the reconcile counter, labeled by reconciler name and result.
  func recordReconcile(of name: String, succeeded: Bool) {
    let dimensions = [("reconciler", name), ("result", succeeded ? "success" : "error")]
    Counter(
      label: "metallb_operator_reconciles_total", dimensions: dimensions, factory: factory
    ).increment()
  }
}

extension Operator {
  /// The HELP text of every metric family.
  package static let metricHelp = [
    "metallb_operator_degraded_bool":
      "1 if this operator replica reports the MetalLB resource as Degraded, 0 otherwise.",
    "metallb_operator_leader_bool": "1 if this operator replica is the leader, 0 otherwise.",
    "metallb_operator_reconciles_total":
      "Number of operator reconciliations, by target and result.",
  ]
}
