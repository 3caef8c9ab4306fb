import BGP
import CoreMetrics
import NetworkAddresses

/// The session metrics, with the names that upstream uses in native and FRR mode. Use only on the event loop.
struct BGPMetrics {
  private struct Labels: Equatable {
    static let peerNameKey = "peer_name"

    /// The value of the "peer" label: `ADDRESS:PORT` without brackets, or the interface of an unnumbered peer.
    let peer: String
    /// The value of the "peer_name" label. It is set only if several peers have the same address and port, for
    /// example in different VRFs. All other peers keep the labels that upstream MetalLB uses.
    let peerName: String?
  }

  private struct Series {
    let labels: Labels
    let gauges: [Gauge]
    let counters: [Counter]
    /// The last recorded value of each counter.
    var lastValues: [Int]
  }

  private let factory: any MetricsFactory
  private var seriesByPeer: [String: Series] = [:]

  init(factory: any MetricsFactory) {
    self.factory = factory
  }

  /// Updates the series of all peers and deletes the series of removed peers.
  ///
  /// - Parameter interfaces: The interface of each unnumbered peer, keyed by the peer's name.
  mutating func update(_ statuses: [PeerStatus], interfaces: [String: String] = [:]) {
    var namesByEndpoint: [String: [String]] = [:]
    for status in statuses {
      let address = status.address.map { "\($0):\(status.port)" }
      guard let endpoint = interfaces[status.name] ?? address else { continue }
      namesByEndpoint[endpoint, default: []].append(status.name)
    }
    var labels: [String: Labels] = [:]
    for (endpoint, names) in namesByEndpoint {
      for name in names {
        labels[name] = Labels(peer: endpoint, peerName: names.count > 1 ? name : nil)
      }
    }
    // Delete before creating, because the new series of a renamed peer has the same label as its old series.
    for (name, series) in seriesByPeer where labels[name] != series.labels {
      seriesByPeer[name] = nil
      for gauge in series.gauges { gauge.destroy() }
      for counter in series.counters { counter.destroy() }
    }
    for status in statuses {
      guard let peerLabels = labels[status.name] else { continue }
      if seriesByPeer[status.name] == nil {
        seriesByPeer[status.name] = makeSeries(status, labels: peerLabels)
      }
      record(status)
    }
  }

  private func makeSeries(_ status: PeerStatus, labels: Labels) -> Series {
    var dimensions = [("peer", labels.peer)]
    if let name = labels.peerName { dimensions.append((Labels.peerNameKey, name)) }
    let gauges = Self.gaugeValues(of: status).map { name, _ in
      Gauge(label: "metallb_bgp_\(name)", dimensions: dimensions, factory: factory)
    }
    let counters = Self.counterValues(of: status.counters).map { name, _ in
      Counter(label: "metallb_bgp_\(name)", dimensions: dimensions, factory: factory)
    }
    return Series(
      labels: labels, gauges: gauges, counters: counters,
      lastValues: Array(repeating: 0, count: counters.count))
  }

  private static func gaugeValues(of status: PeerStatus) -> [(name: String, value: Int)] {
    [
      ("session_up", status.state == .established ? 1 : 0),
      ("announced_prefixes_total", status.announcedPrefixCount),
      // As in upstream, this metric counts all prefixes that should be announced, including those already sent.
      ("pending_prefixes_total", status.announcedPrefixCount + status.pendingPrefixCount),
    ]
  }

  private static func counterValues(of counters: MessageCounters) -> [(name: String, value: Int)] {
    let (sent, received) = (counters.sent, counters.received)
    return [
      ("opens_sent", sent.opens), ("opens_received", received.opens),
      ("notifications_sent", sent.notifications), ("updates_total", sent.updates),
      ("updates_total_received", received.updates), ("keepalives_sent", sent.keepalives),
      ("keepalives_received", received.keepalives), ("route_refresh_sent", sent.routeRefreshes),
      ("total_sent", sent.total), ("total_received", received.total),
    ]
  }

  private mutating func record(_ status: PeerStatus) {
    guard let series = seriesByPeer[status.name] else { return }
    for (gauge, (_, value)) in zip(series.gauges, Self.gaugeValues(of: status)) {
      gauge.record(value)
    }
    for (index, (_, value)) in Self.counterValues(of: status.counters).enumerated() {
      series.counters[index].increment(by: value - series.lastValues[index])
      seriesByPeer[status.name]?.lastValues[index] = value
    }
  }
}
