internal import CoreMetrics
internal import FRR
internal import PrometheusMetrics

/// Implements `frr-metrics`: exports FRR's sessions to Prometheus and checks that all required daemons are running.
///
/// Every scrape queries FRR again, so the metrics are never stale.
///
/// It must not use `vtysh`, which also connects to mgmtd. In FRR 10.3, the end of any such connection discards the
/// changes that a concurrent reload has not committed yet (https://github.com/FRRouting/frr/issues/16790).
package struct FRRExporter: Sendable {
  /// Upstream's HELP text of every metric family. The native backend exports the same families.
  package static let metricHelp = [
    "metallb_bgp_session_up": "BGP session state (1 is up, 0 is down)",
    "metallb_bgp_announced_prefixes_total":
      "Number of prefixes currently being advertised on the BGP session",
    "metallb_bgp_opens_sent": "Number of BGP open messages sent",
    "metallb_bgp_opens_received": "Number of BGP open messages received",
    "metallb_bgp_notifications_sent": "Number of BGP notification messages sent",
    "metallb_bgp_updates_total": "Number of BGP UPDATE messages sent",
    "metallb_bgp_updates_total_received": "Number of BGP UPDATE messages received",
    "metallb_bgp_keepalives_sent": "Number of BGP keepalive messages sent",
    "metallb_bgp_keepalives_received": "Number of BGP keepalive messages received",
    "metallb_bgp_route_refresh_sent": "Number of BGP route refresh messages sent",
    "metallb_bgp_total_sent": "Number of total BGP messages sent",
    "metallb_bgp_total_received": "Number of total BGP messages received",
    "metallb_bfd_session_up": "BFD session state (1 is up, 0 is down)",
    "metallb_bfd_control_packet_input": "Number of received BFD control packets",
    "metallb_bfd_control_packet_output": "Number of sent BFD control packets",
    "metallb_bfd_echo_packet_input": "Number of received BFD echo packets",
    "metallb_bfd_echo_packet_output": "Number of sent BFD echo packets",
    "metallb_bfd_session_up_events": "Number of BFD session up events",
    "metallb_bfd_session_down_events": "Number of BFD session down events",
    "metallb_bfd_zebra_notifications": "Number of BFD zebra notifications",
  ]

  private static let requiredDaemons = ["bfdd", "bgpd", "staticd", "watchfrr", "zebra"]

  private let sockets: String

  /// - Parameter sockets: The directory that contains the daemons' sockets.
  package init(sockets: String) { self.sockets = sockets }

  /// Returns the metrics in the Prometheus text format.
  ///
  /// - Throws: An error if FRR cannot be queried.
  package func renderMetrics() async throws -> String {
    let sessions = try await FRRSessions(
      bgp: query("bgpd", FRRSessions.bgpCommand), bfd: query("bfdd", FRRSessions.bfdCommand),
      bfdCounters: query("bfdd", FRRSessions.bfdCountersCommand))
    return try await Self.renderMetrics(sessions, configuration: query("bgpd", "write terminal"))
  }

  /// Returns the required daemons that do not respond, sorted by name.
  package func missingDaemons() async -> [String] {
    var missing: [String] = []
    for daemon in Self.requiredDaemons {
      let response = try? await DaemonSocket(daemon, in: sockets).run(["enable"])
      if response == nil { missing.append(daemon) }
    }
    return missing
  }

  private func query(_ daemon: String, _ command: String) async throws -> String {
    try await DaemonSocket(daemon, in: sockets).run(["enable", command])
  }

  static func renderMetrics(_ sessions: FRRSessions, configuration: String) -> String {
    let registry = PrometheusRegistry(help: [metricHelp])
    for (peer, session) in sessions.labeledBGPSessions(configuration: configuration) {
      let labels = [("peer", peer), ("vrf", session.vrf)]
      Gauge(label: "metallb_bgp_session_up", dimensions: labels, factory: registry)
        .record(session.isUp ? 1 : 0)
      Gauge(label: "metallb_bgp_announced_prefixes_total", dimensions: labels, factory: registry)
        .record(session.announcedPrefixCount)
      for (name, value) in session.messageCounters {
        Counter(label: "metallb_bgp_\(name)", dimensions: labels, factory: registry)
          .increment(by: value)
      }
    }
    for session in sessions.configuredBFDSessions {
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
