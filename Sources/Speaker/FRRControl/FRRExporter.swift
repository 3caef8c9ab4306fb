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
    FRRDaemons.missingNames(in: try await shell.run("show daemons"))
  }

  static func renderMetrics(_ sessions: FRRSessions) -> String {
    let registry = PrometheusRegistry.withHelpTexts()
    for session in sessions.bgp {
      let labels = [("peer", session.peer), ("vrf", session.vrf)]
      Gauge(label: "metallb_bgp_session_up", dimensions: labels, factory: registry)
        .record(session.isUp ? 1 : 0)
      Gauge(label: "metallb_bgp_announced_prefixes_total", dimensions: labels, factory: registry)
        .record(session.announcedPrefixCount)
      for (name, value) in session.messageCounters {
        Counter(label: "metallb_bgp_\(name)", dimensions: labels, factory: registry)
          .increment(by: value)
      }
    }
    for session in sessions.bfd {
      let labels = [("peer", session.peer), ("vrf", session.vrf)]
      Gauge(label: "metallb_bfd_session_up", dimensions: labels, factory: registry)
        .record(session.isUp ? 1 : 0)
      for (name, value) in session.counters {
        Counter(label: "metallb_bfd_\(name)", dimensions: labels, factory: registry)
          .increment(by: value)
      }
    }
    return registry.render()
  }
}
