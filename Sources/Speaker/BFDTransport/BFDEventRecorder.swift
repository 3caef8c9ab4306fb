import BFD
import Logging
import Metrics
import NetworkAddresses

/// The labels of a peer's BFD metrics.
package struct BFDMetricLabels: Hashable, Sendable {
  let peer: String
  let vrf: String

  /// - Parameters:
  ///   - peer: The peer's address, or the interface of an unnumbered peer.
  ///   - vrf: The VRF, or nil for the default VRF.
  package init(peer: String, vrf: String?) {
    self.peer = peer
    self.vrf = vrf ?? "default"
  }
}

/// An event for logs and metrics.
enum BFDEvent: Sendable {
  case transition(SessionTransition)
  case statuses([SessionStatus], dropped: [DropReason: Int])
  case unnumberedPeers(Set<BFDMetricLabels>)
  /// The process lacks the capability for real-time scheduling.
  case realTimeUnavailable(String)
}

/// Writes logs and metrics outside the real-time thread.
struct BFDEventRecorder {
  private let logger: Logger
  private let metricsFactory: any MetricsFactory
  private var seriesByPeer: [BFDMetricLabels: PeerSeries] = [:]
  private var statusesByPeer: [BFDMetricLabels: [SessionStatus]] = [:]
  private var unnumberedPeers: Set<BFDMetricLabels> = []
  private var socketErrorMessages: [SessionKey: String] = [:]
  private var lastDropCounts: [DropReason: Int] = [:]

  init(logger: Logger, metricsFactory: any MetricsFactory) {
    self.logger = logger
    self.metricsFactory = metricsFactory
  }

  mutating func handle(_ event: BFDEvent) {
    switch event {
    case .transition(let transition): log(transition)
    case .statuses(let statuses, let dropped):
      updateMetrics(statuses: statuses, dropCounts: dropped)
    case .unnumberedPeers(let peers):
      unnumberedPeers = peers
      updateSeries()
    case .realTimeUnavailable(let error):
      logger.warning(
        "BFD is running without real-time priority", metadata: ["error": "\(error)"])
    }
  }

  private func log(_ transition: SessionTransition) {
    switch transition.event {
    case .up:
      logger.info("BFD session is up", metadata: ["peer": "\(transition.key.peer)"])
    case .down(let reason):
      logger.warning(
        "BFD session is down",
        metadata: ["peer": "\(transition.key.peer)", "reason": "\(reason.rawValue)"])
    }
  }

  private mutating func updateSeries() {
    let peers = unnumberedPeers.union(statusesByPeer.keys)
    for peer in Set(seriesByPeer.keys).subtracting(peers) {
      seriesByPeer.removeValue(forKey: peer)?.destroy()
    }
    for peer in peers {
      var series = seriesByPeer[peer] ?? PeerSeries(peer, metricsFactory)
      series.record(statusesByPeer[peer] ?? [])
      seriesByPeer[peer] = series
    }
  }

  private mutating func updateMetrics(
    statuses: [SessionStatus], dropCounts dropped: [DropReason: Int]
  ) {
    statusesByPeer = Dictionary(grouping: statuses) {
      BFDMetricLabels(peer: $0.key.interface ?? "\($0.key.peer)", vrf: $0.key.vrf)
    }
    updateSeries()
    for status in statuses {
      guard socketErrorMessages[status.key] != status.socketError else { continue }
      socketErrorMessages[status.key] = status.socketError
      if let error = status.socketError {
        logger.warning(
          "cannot use the BFD sockets",
          metadata: ["peer": "\(status.key.peer)", "error": "\(error)"])
      }
    }
    let keys = Set(statuses.map(\.key))
    socketErrorMessages = socketErrorMessages.filter { keys.contains($0.key) }
    for (reason, count) in dropped {
      let delta = count - (self.lastDropCounts.updateValue(count, forKey: reason) ?? 0)
      guard delta > 0 else { continue }
      Counter(
        label: "metallb_bfd_packets_dropped_total", dimensions: [("reason", reason.rawValue)],
        factory: metricsFactory
      ).increment(by: delta)
    }
  }
}

/// The metric series of one peer. The metric names match those of upstream's FRR mode.
private struct PeerSeries {
  private let upGauge: Gauge
  private let counters: [(Counter, (SessionCounters) -> Int)]
  private var lastCounters: [SessionKey: SessionCounters] = [:]

  init(_ peer: BFDMetricLabels, _ factory: any MetricsFactory) {
    let labels = [("peer", peer.peer), ("vrf", peer.vrf)]
    func counter(_ name: String) -> Counter {
      Counter(label: "metallb_bfd_\(name)", dimensions: labels, factory: factory)
    }
    upGauge = Gauge(label: "metallb_bfd_session_up", dimensions: labels, factory: factory)
    counters = [
      (counter("control_packet_input"), { $0.controlPacketsReceived }),
      (counter("control_packet_output"), { $0.controlPacketsSent }),
      (counter("echo_packet_input"), { $0.echoPacketsReceived }),
      (counter("echo_packet_output"), { $0.echoPacketsSent }),
      (counter("session_up_events"), { $0.upEvents }),
      (counter("session_down_events"), { $0.downEvents }),
      // In FRR, bfdd notifies zebra. Here, the speaker's BGP implementation receives these events.
      (counter("zebra_notifications"), { $0.upEvents + $0.downEvents }),
    ]
  }

  /// Records the peer's sessions. There is one for each source address, and none while the peer's address is unknown.
  mutating func record(_ statuses: [SessionStatus]) {
    let isUp = !statuses.isEmpty && statuses.allSatisfy { $0.state == .up }
    upGauge.record(isUp ? 1 : 0)
    for status in statuses {
      for (counter, value) in counters {
        let old = lastCounters[status.key].map(value) ?? 0
        let new = value(status.counters)
        // The counters of a recreated session restart at 0.
        counter.increment(by: new >= old ? new - old : new)
      }
    }
    lastCounters = Dictionary(statuses.map { ($0.key, $0.counters) }) { first, _ in first }
  }

  func destroy() {
    upGauge.destroy()
    for (counter, _) in counters { counter.destroy() }
  }
}
