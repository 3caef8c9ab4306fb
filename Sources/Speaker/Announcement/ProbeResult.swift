/// The result of a TCP or HTTP probe.
package enum ProbeResult: Sendable, Hashable {
  /// The connection was accepted. For an HTTP probe, a response with any status arrived.
  case success
  case refused
  /// The kernel accepted the connection, but no process responded to the HTTP request.
  case stalled
  /// The connection attempt timed out, or the destination was reported as unreachable.
  case timedOut
  /// This node could not send the probe, so the state of the destination is unknown.
  case notSent

  /// The time to wait for a connection.
  package static let connectTimeout = Duration.milliseconds(500)
  /// The timeout for an HTTP response. Gossip also takes at least 0.8 seconds to suspect a node, so a node can hang
  /// for up to 3 seconds without losing its addresses.
  package static let responseTimeout = Duration.milliseconds(2500)
}
