import BGP
import Logging

/// Logs session events, using the messages and event names that appear in the MetalLB documentation.
struct BGPLog {
  private let logger: Logger

  init(logger: Logger) {
    self.logger = logger
  }

  func note(_ report: PeerReport) {
    var facts: Logger.Metadata = [Key.peer: "\(report.peer)"]
    switch report.event {
    case .established(let agreement):
      facts[Key.event] = "sessionUp"
      if let agreement {
        facts[Key.asNumber] = "\(agreement.peerAS)"
        facts[Key.holdTime] = "\(agreement.holdTime)"
      }
      logger.info("BGP session established", metadata: facts)
    case .lost(let failure):
      facts[Key.event] = "sessionDown"
      facts[Key.reason] = "\(failure)"
      logger.warning("BGP session down", metadata: facts)
    case .failed(let failure):
      facts[Key.event] = "sessionFailed"
      facts[Key.reason] = "\(failure)"
      logger.warning("failed to establish the BGP session; retrying", metadata: facts)
    case .noNextHop(let family):
      facts[Key.event] = "noNextHop"
      facts[Key.family] = "\(family)"
      logger.warning(
        "cannot advertise routes: this node has no next-hop address in their IP family",
        metadata: facts)
    case .synchronized: logger.debug("BGP peer is up to date", metadata: facts)
    // ``cannotListen(on:_:)`` logs it once for all peers.
    case .cannotAccept: break
    }
  }

  /// Logs a failure to listen.
  ///
  /// - Parameter device: The VRF, or nil for the default VRF.
  func cannotListen(on device: String?, _ reason: String) {
    var facts: Logger.Metadata = [Key.reason: "\(reason)"]
    facts[Key.vrf] = device.map { "\($0)" }
    logger.warning(
      "cannot listen for BGP connections; this speaker will only initiate connections",
      metadata: facts)
  }

  func note(_ message: Logger.Message, _ error: (any Error)? = nil) {
    logger.warning(message, metadata: error.map { [Key.reason: "\($0)"] } ?? [:])
  }

  enum Key {
    static let asNumber = "peerASN"
    static let event = "event"
    static let family = "family"
    static let holdTime = "holdTime"
    static let peer = "peer"
    static let reason = "reason"
    static let vrf = "vrf"
  }
}
