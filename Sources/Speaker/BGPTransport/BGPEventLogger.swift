import BGP
import Logging

/// Logs session events, using the messages and event names that appear in the MetalLB documentation.
struct BGPEventLogger {
  let logger: Logger

  func record(_ report: PeerReport) {
    var metadata: Logger.Metadata = [Key.peer: "\(report.peer)"]
    switch report.event {
    case .established(let negotiated):
      metadata[Key.event] = "sessionUp"
      if let negotiated {
        metadata[Key.asNumber] = "\(negotiated.peerAS)"
        metadata[Key.holdTime] = "\(negotiated.holdTime)"
      }
      logger.info("BGP session established", metadata: metadata)
    case .lost(let failure):
      metadata[Key.event] = "sessionDown"
      metadata[Key.reason] = "\(failure)"
      logger.warning("BGP session down", metadata: metadata)
    case .failed(let failure):
      metadata[Key.event] = "sessionFailed"
      metadata[Key.reason] = "\(failure)"
      logger.warning("failed to establish the BGP session; retrying", metadata: metadata)
    case .noNextHop(let family):
      metadata[Key.event] = "noNextHop"
      metadata[Key.family] = "\(family)"
      logger.warning(
        "cannot advertise routes: this node has no next-hop address in their IP family",
        metadata: metadata)
    case .synchronized: logger.debug("BGP peer is up to date", metadata: metadata)
    // ``recordListenFailure(on:reason:)`` logs this failure once for all peers.
    case .listenErrorChanged: break
    }
  }

  /// Logs a failure to listen.
  ///
  /// - Parameter device: The VRF, or nil for the default VRF.
  func recordListenFailure(on device: String?, reason: ListenFailure) {
    var metadata: Logger.Metadata = [Key.reason: "\(reason)"]
    metadata[Key.vrf] = device.map { "\($0)" }
    logger.warning(
      "cannot listen for BGP connections; this speaker will only initiate connections",
      metadata: metadata)
  }

  func warn(_ message: Logger.Message, error: (any Error)? = nil) {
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
