import FRR
import Testing

@testable import FRRControl

/// Tests the parsing of `vtysh` JSON output. The fixtures contain the parsed fields and only a few others.
@Suite struct FRRSessionsTests {
  private static let bgpOutput = """
    {"default": {"vrfId": 0, "vrfName": "default",
      "192.0.2.254": {"remoteAs": 64513, "bgpState": "Established", "portForeign": 1179,
        "messageStats": {"opensSent": 1, "opensRecv": 2, "notificationsSent": 3, "updatesSent": 4,
          "updatesRecv": 5, "keepalivesSent": 6, "keepalivesRecv": 7, "routeRefreshSent": 8,
          "totalSent": 9, "totalRecv": 10},
        "addressFamilyInfo": {"ipv4Unicast": {"sentPrefixCounter": 2},
          "ipv6Unicast": {"sentPrefixCounter": 3}}},
      "2001:db8::1": {"bgpState": "Active"}},
     "red": {"vrfId": 7, "eth1.100": {"bgpState": "Idle", "peerBfdInfo": {}}}}
    """
  private static let bfdOutput = """
    [{"multihop": false, "peer": "192.0.2.254", "vrf": "default", "status": "up"},
     {"peer": "192.0.2.254", "vrf": "red", "status": "down"},
     {"peer": "fe80::1", "vrf": "red", "interface": "eth1.100", "status": "up"}]
    """
  private static let bfdCountersOutput = """
    [{"peer": "192.0.2.254", "vrf": "default", "control-packet-input": 11, "session-down": 1}]
    """

  @Test func `Parses the sessions of every VRF`() throws {
    let sessions = try FRRSessions(
      bgp: Self.bgpOutput, bfd: Self.bfdOutput, bfdCounters: Self.bfdCountersOutput)
    let bgp = sessions.bgp.sorted { $0.neighbor < $1.neighbor }
    #expect(bgp.map(\.neighbor) == ["192.0.2.254", "2001:db8::1", "eth1.100"])
    #expect(bgp.map(\.vrf) == ["default", "default", "red"])
    #expect(bgp.map(\.isUp) == [true, false, false])
    #expect(bgp[0].announcedPrefixCount == 5)
    #expect(bgp[0].messageCounters["opens_received"] == 2)
    #expect(bgp[0].messageCounters["total_received"] == 10)
    #expect(sessions.bfd.map(\.isUp) == [true, false, true])
    #expect(sessions.bfd[0].counters["control_packet_input"] == 11)
    #expect(sessions.bfd[1].counters["control_packet_input"] == 0)
  }

  @Test func `Empty output yields no sessions, and invalid output throws`() throws {
    let sessions = try FRRSessions(bgp: "\n", bfd: "", bfdCounters: "[]\n")
    #expect(sessions.bgp.isEmpty && sessions.bfd.isEmpty)
    #expect(throws: (any Error).self) {
      try FRRSessions(bgp: "% BGP instance not found", bfd: "", bfdCounters: "")
    }
  }

  @Test func `The metrics use upstream's names`() throws {
    let page = FRRExporter.renderMetrics(
      try FRRSessions(
        bgp: Self.bgpOutput, bfd: Self.bfdOutput, bfdCounters: Self.bfdCountersOutput),
      configuration:
        "router bgp 1\n neighbor 192.0.2.254 port 1179\nrouter bgp 1 vrf red\n neighbor 192.0.2.254 port 7\n"
    )
    for line in [
      "# TYPE metallb_bgp_session_up gauge", "# TYPE metallb_bgp_opens_sent counter",
      #"metallb_bgp_session_up{peer="192.0.2.254:1179",vrf="default"} 1"#,
      #"metallb_bgp_announced_prefixes_total{peer="192.0.2.254:1179",vrf="default"} 5"#,
      #"metallb_bgp_updates_total{peer="192.0.2.254:1179",vrf="default"} 4"#,
      #"metallb_bfd_session_up{peer="192.0.2.254",vrf="red"} 0"#,
      #"metallb_bfd_session_up{peer="eth1.100",vrf="red"} 1"#,
      #"metallb_bfd_session_down_events{peer="192.0.2.254",vrf="default"} 1"#,
    ] {
      #expect(page.contains("\(line)\n"), "\(line)")
    }
  }
}
