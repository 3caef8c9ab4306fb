import BFD
import Logging
import Metrics
import NetworkAddresses

/// An event from the BFD thread, for logs and metrics.
enum BFDEvent: Sendable {
  case transition(SessionTransition)
  case statuses([SessionStatus], dropped: [DropReason: Int])
  /// The process lacks the capability for real-time scheduling.
  case realTimeUnavailable(String)
}

/// Writes logs and metrics outside the real-time thread.
struct BFDEventRecorder {
  private let logger: Logger
  private let metricsFactory: any MetricsFactory
  private var seriesBySession: [SessionKey: SessionSeries] = [:]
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

  private mutating func updateMetrics(
    statuses: [SessionStatus], dropCounts dropped: [DropReason: Int]
  ) {
    for status in statuses {
      var series = seriesBySession[status.key] ?? SessionSeries(status.key, metricsFactory)
      series.record(status)
      seriesBySession[status.key] = series
      guard socketErrorMessages[status.key] != status.socketError else { continue }
      socketErrorMessages[status.key] = status.socketError
      if let error = status.socketError {
        logger.warning(
          "cannot use the BFD sockets",
          metadata: ["peer": "\(status.key.peer)", "error": "\(error)"])
      }
    }
    let keys = Set(statuses.map(\.key))
    for (key, old) in seriesBySession where !keys.contains(key) {
      old.destroy()
      seriesBySession[key] = nil
      socketErrorMessages[key] = nil
    }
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

/// The metric series of one session. The metric names match those of upstream's FRR mode.
private struct SessionSeries {
  private let upGauge: Gauge
  private let counters: [(Counter, (SessionCounters) -> Int)]
  private var lastCounters = SessionCounters()

  init(_ key: SessionKey, _ factory: any MetricsFactory) {
    let labels = [("peer", "\(key.peer)"), ("vrf", key.vrf ?? "default")]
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

  mutating func record(_ status: SessionStatus) {
    upGauge.record(status.state == .up ? 1 : 0)
    for (counter, value) in counters {
      let (old, new) = (value(lastCounters), value(status.counters))
      // The counters of a recreated session restart at 0.
      counter.increment(by: new >= old ? new - old : new)
    }
    lastCounters = status.counters
  }

  func destroy() {
    upGauge.destroy()
    for (counter, _) in counters { counter.destroy() }
  }
}
