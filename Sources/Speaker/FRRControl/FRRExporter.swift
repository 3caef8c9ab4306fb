internal import CoreMetrics
internal import FRR
internal import PrometheusMetrics

/// Implements `frr-metrics`: exports FRR's sessions to Prometheus and checks that all required daemons are running.
///
/// Every scrape queries FRR again, so the metrics are never stale.
package struct FRRExporter: Sendable {
  private let shell: VTYShell

  package init(shell: VTYShell) { self.shell = shell }

  /// Returns the metrics in the Prometheus text format.
  ///
  /// - Throws: An error if FRR cannot be queried.
  package func renderMetrics() async throws -> String {
    let sessions = try await FRRSessions(
      bgp: shell.run(FRRSessions.bgpCommand), bfd: shell.run(FRRSessions.bfdCommand),
      bfdCounters: shell.run(FRRSessions.bfdCountersCommand))
    return Self.renderMetrics(sessions)
  }

  /// Returns the required daemons that are not running.
  package func missingDaemons() async throws -> Set<String> {
    FRRDaemons.missing(in: try await shell.run("show daemons"))
  }

  static func renderMetrics(_ sessions: FRRSessions) -> String {
    let registry = PrometheusRegistry.withHelpTexts()
    for session in sessions.bgp {
      let labels = [("peer", session.peer), ("vrf", session.vrf)]
      recordGauge("metallb_bgp_session_up", labels, session.isUp ? 1 : 0, registry)
      recordGauge(
        "metallb_bgp_announced_prefixes_total", labels, session.announcedPrefixes, registry)
      for (name, value) in session.messages {
        recordCounter("metallb_bgp_\(name)", labels, value, registry)
      }
    }
    for session in sessions.bfd {
      let labels = [("peer", session.peer), ("vrf", session.vrf)]
      recordGauge("metallb_bfd_session_up", labels, session.isUp ? 1 : 0, registry)
      for (name, value) in session.counters {
        recordCounter("metallb_bfd_\(name)", labels, value, registry)
      }
    }
    return registry.render()
  }

  private static func recordGauge(
    _ name: String, _ labels: [(String, String)], _ value: Int64, _ registry: PrometheusRegistry
  ) {
    Gauge(label: name, dimensions: labels, factory: registry).record(value)
  }

  private static func recordCounter(
    _ name: String, _ labels: [(String, String)], _ value: Int64, _ registry: PrometheusRegistry
  ) {
    Counter(label: name, dimensions: labels, factory: registry).increment(by: value)
  }
}
