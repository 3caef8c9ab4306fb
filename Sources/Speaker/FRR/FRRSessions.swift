internal import KubernetesAPI
package import MetalLBAPI
import NetworkAddresses

/// The bgpd and bfdd sessions, parsed from the JSON output of `vtysh`.
package struct FRRSessions: Sendable, Hashable {
  package struct BGPSession: Sendable, Hashable {
    package var vrf: String
    /// The neighbor as it appears in the configuration: an address or an interface.
    package var neighbor: String
    /// The neighbor's address, once it is known.
    package var address: String?
    package var state: BGPSessionState.BGPStatus
    /// The time when the session was established, in seconds since the Unix epoch.
    package var establishedAt: Int64?
    /// The reason why the session is down or was last reset.
    package var lastResetReason: String?
    var usesBFD: Bool
    package var isUp: Bool { state == .established }
    /// The number of prefixes advertised to the peer, across all families.
    package var announcedPrefixCount: Int64
    /// The message counters, keyed by metric name without the `metallb_bgp_` prefix.
    package var messageCounters: [String: Int64]
  }

  package struct BFDSession: Sendable, Hashable {
    package var peer: String
    package var vrf: String
    var interface: String?
    package var isUp: Bool
    /// The packet and event counters, keyed by metric name without the `metallb_bfd_` prefix.
    package var counters: [String: Int64]
  }

  package var bgp: [BGPSession]
  package var bfd: [BFDSession]

  package static let bgpCommand = "show bgp vrf all neighbors json"
  package static let bfdCommand = "show bfd peers json"
  package static let bfdCountersCommand = "show bfd peers counters json"

  /// Parses the output of ``bgpCommand``, ``bfdCommand`` and ``bfdCountersCommand``. Empty output means that there are
  /// no sessions.
  package init(bgp: String, bfd: String, bfdCounters: String) throws {
    self.bgp = try Self.parseJSON(bgp).map(Self.bgpSessions) ?? []
    let counters = try Self.parseJSON(bfdCounters)?.arrayValue ?? []
    self.bfd = (try Self.parseJSON(bfd)?.arrayValue ?? []).map { peer in
      Self.bfdSession(
        peer,
        counters: counters.first { entry in
          ["peer", "vrf", "interface"].allSatisfy { (key: String) in entry[key] == peer[key] }
        })
    }
  }

  /// Returns the BGP sessions with their `peer` label: `ADDRESS:PORT`, or the interface of an unnumbered neighbor.
  ///
  /// - Parameter configuration: FRR's configuration. The session itself has a port only while it is connected.
  package func labeledBGPSessions(configuration: String) -> [(peer: String, session: BGPSession)] {
    var ports: [[String]: String] = [:]
    var vrf = "default"
    for line in configuration.split(separator: "\n") {
      let words = line.words
      if words.first == "router" { vrf = words.drop { $0 != "vrf" }.dropFirst().first ?? "default" }
      if words.count == 4, words[0] == "neighbor", words[2] == "port" {
        ports[[vrf, words[1]]] = words[3]
      }
    }
    return bgp.map { session in
      let name = session.neighbor
      let port = ports[[session.vrf, name]] ?? "179"
      return (IPAddress(name) == nil ? name : "\(name):\(port)", session)
    }
  }

  /// The BFD sessions, with the interface as the `peer` of an unnumbered neighbor. If bfdd has no session for a neighbor
  /// that uses BFD, the result has one that is down.
  package var configuredBFDSessions: [BFDSession] {
    let neighbors = Set(bgp.filter(\.usesBFD).map { [$0.vrf, $0.neighbor] })
    var sessions = bfd
    for (index, session) in bfd.enumerated() where !neighbors.contains([session.vrf, session.peer])
    {
      guard let interface = session.interface, neighbors.contains([session.vrf, interface]) else {
        continue
      }
      sessions[index].peer = interface
    }
    let missing = neighbors.subtracting(sessions.map { [$0.vrf, $0.peer] })
    let counters = Self.bfdCounterNames.mapValues { _ in Int64(0) }
    return sessions
      + missing.map { BFDSession(peer: $0[1], vrf: $0[0], isUp: false, counters: counters) }
  }

  private static func parseJSON(_ text: String) throws -> JSONValue? {
    text.allSatisfy(\.isWhitespace) ? nil : try JSONValue(parsing: text)
  }

  /// Extracts the sessions from a document that has one object per VRF. Within a VRF, each member with a `bgpState`
  /// field is a neighbor.
  private static func bgpSessions(_ document: JSONValue) -> [BGPSession] {
    (document.objectValue ?? [:]).flatMap { vrf, members in
      (members.objectValue ?? [:]).compactMap { name, neighbor in
        neighbor["bgpState"]?.stringValue.map { bgpSession(name, vrf: vrf, state: $0, neighbor) }
      }
    }
  }

  private static func bgpSession(
    _ name: String, vrf: String, state: String, _ neighbor: JSONValue
  ) -> BGPSession {
    let families = neighbor["addressFamilyInfo"]?.objectValue ?? [:]
    let statistics = neighbor["messageStats"]
    let address = neighbor["hostForeign"]?.stringValue
    return BGPSession(
      vrf: vrf, neighbor: name,
      address: address.flatMap { IPAddress($0) == nil ? nil : $0 }, state: .init(rawValue: state),
      establishedAt: neighbor["bgpTimerUpEstablishedEpoch"]?.integerValue,
      lastResetReason: lastResetReason(of: neighbor), usesBFD: neighbor["peerBfdInfo"] != nil,
      announcedPrefixCount: families.reduce(0) { sum, family in
        sum + (family.value["sentPrefixCounter"]?.integerValue ?? 0)
      },
      messageCounters: bgpCounterNames.mapValues { statistics?[$0]?.integerValue ?? 0 })
  }

  private static func lastResetReason(of neighbor: JSONValue) -> String? {
    guard let reset = neighbor["lastResetDueTo"]?.stringValue, !reset.isEmpty else { return nil }
    let notification = neighbor["lastNotificationReason"]?.stringValue
    return notification.map { "\(reset): \($0)" } ?? reset
  }

  /// Maps metric names to FRR's counter names.
  private static let bgpCounterNames = [
    "opens_sent": "opensSent", "opens_received": "opensRecv",
    "notifications_sent": "notificationsSent", "updates_total": "updatesSent",
    "updates_total_received": "updatesRecv", "keepalives_sent": "keepalivesSent",
    "keepalives_received": "keepalivesRecv", "route_refresh_sent": "routeRefreshSent",
    "total_sent": "totalSent", "total_received": "totalRecv",
  ]

  private static func bfdSession(_ peer: JSONValue, counters: JSONValue?) -> BFDSession {
    BFDSession(
      peer: peer["peer"]?.stringValue ?? "", vrf: peer["vrf"]?.stringValue ?? "default",
      interface: peer["interface"]?.stringValue, isUp: peer["status"] == "up",
      counters: bfdCounterNames.mapValues { counters?[$0]?.integerValue ?? 0 })
  }

  private static let bfdCounterNames = [
    "control_packet_input": "control-packet-input",
    "control_packet_output": "control-packet-output",
    "echo_packet_input": "echo-packet-input", "echo_packet_output": "echo-packet-output",
    "session_up_events": "session-up", "session_down_events": "session-down",
    "zebra_notifications": "zebra-notifications",
  ]
}
