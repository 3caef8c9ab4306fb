import BGP
import NetworkAddresses
import PrometheusMetrics
import Testing

@testable import BGPTransport

struct BGPMetricsTests {
  private func status(
    _ name: String, _ address: String, _ state: SessionState = .established
  ) -> PeerStatus {
    var status = PeerStatus(name: name, port: 179, state: state, stateChangedAt: .now)
    status.address = IPAddress(address)
    return status
  }

  @Test func `A peer's metrics use upstream's names and exist while the peer is configured`() {
    let registry = PrometheusRegistry()
    var metrics = BGPMetrics(factory: registry)
    func lines(_ name: String) -> [Substring] {
      registry.render().split(separator: "\n").filter { $0.hasPrefix("metallb_bgp_\(name)") }
    }
    var first = status("a", "192.0.2.1")
    (first.announcedPrefixCount, first.pendingPrefixCount) = (3, 2)
    first.counters.sent.updates = 4
    metrics.update([first, status("b", "2001:db8::1", .active)])
    #expect(
      lines("session_up").sorted() == [
        #"metallb_bgp_session_up{peer="192.0.2.1:179"} 1"#,
        #"metallb_bgp_session_up{peer="2001:db8::1:179"} 0"#,
      ])
    #expect(
      lines("pending").contains(#"metallb_bgp_pending_prefixes_total{peer="192.0.2.1:179"} 5"#))
    first.counters.sent.updates = 6
    metrics.update([first])
    #expect(lines("updates_total{") == [#"metallb_bgp_updates_total{peer="192.0.2.1:179"} 6"#])
    // The peer's address changes.
    metrics.update([status("a", "192.0.2.2")])
    #expect(lines("session_up") == [#"metallb_bgp_session_up{peer="192.0.2.2:179"} 1"#])
    metrics.update([])
    #expect(lines("").isEmpty)
  }

  @Test func `An unnumbered peer has one series, whichever address it has`() {
    let registry = PrometheusRegistry()
    var metrics = BGPMetrics(factory: registry)
    for address in ["", "fe80::1", "fe80::2", ""] {
      metrics.update([status("a", address, .active)], interfaces: ["a": "eth1"])
      let lines = registry.render().split(separator: "\n")
      #expect(
        lines.filter { $0.hasPrefix("metallb_bgp_session_up") }
          == [#"metallb_bgp_session_up{peer="eth1"} 0"#])
    }
  }

  @Test func `A peer keeps its metrics when it takes the name of a removed peer`() {
    let registry = PrometheusRegistry()
    var metrics = BGPMetrics(factory: registry)
    let addresses = ["192.0.2.1", "192.0.2.2", "192.0.2.3"]
    for remaining in [addresses[...], addresses.dropFirst()] {
      metrics.update(remaining.enumerated().map { status("peer\($0.offset)", $0.element) })
      let lines = registry.render().split(separator: "\n").map(String.init)
      #expect(
        lines.filter { $0.hasPrefix("metallb_bgp_session_up") }.sorted()
          == remaining.map { "metallb_bgp_session_up{peer=\"\($0):179\"} 1" })
    }
  }

  @Test func `Peers with the same address and port have separate series`() {
    let registry = PrometheusRegistry()
    var metrics = BGPMetrics(factory: registry)
    func lines() -> [Substring] {
      registry.render().split(separator: "\n").filter { $0.hasPrefix("metallb_bgp_session_up") }
        .sorted()
    }
    let (red, other) = (status("red", "192.0.2.1"), status("other", "192.0.2.2"))
    metrics.update([red, other, status("blue", "192.0.2.1", .active)])
    #expect(
      lines() == [
        #"metallb_bgp_session_up{peer="192.0.2.1:179",peer_name="blue"} 0"#,
        #"metallb_bgp_session_up{peer="192.0.2.1:179",peer_name="red"} 1"#,
        #"metallb_bgp_session_up{peer="192.0.2.2:179"} 1"#,
      ])
    metrics.update([red])
    #expect(lines() == [#"metallb_bgp_session_up{peer="192.0.2.1:179"} 1"#])
  }
}
