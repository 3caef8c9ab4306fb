package import BGPMessages
package import NetworkAddresses

/// The reason why a session could not be established or was closed.
package enum SessionFailure: Error, Sendable, Hashable {
  /// The TCP connection failed.
  case notConnected(ConnectionError)
  /// The peer accepted the connection, then closed it without sending an OPEN or a reason. The peer may have no
  /// configuration for this node, be backing off after an error, still hold the previous session, or be waiting for BFD.
  case rejected
  /// Like ``rejected``, but the peer previously closed a session with this Cease. Either the session is still
  /// administratively shut down on the peer, or the peer has lost its configuration.
  case rejectedAfterCease(NotificationMessage)
  /// The peer accepted the connection but sent no OPEN.
  case noOpen
  /// The peer sent its OPEN but then stopped responding. A peer with TTL security may drop all packets after the first
  /// few.
  case noResponse
  /// The connection was closed without a NOTIFICATION.
  case connectionLost
  /// The peer closed the session with this NOTIFICATION.
  case notification(NotificationMessage)
  /// This speaker received an invalid message and closed the session with this NOTIFICATION.
  case invalidMessage(NotificationMessage)
  /// The peer's AS does not match the configuration.
  case unexpectedAS(ASNumber)
  /// The peer is in our AS and has our BGP identifier.
  case duplicateRouterID(IPv4Address)
  case holdTimerExpired
  /// The peer stopped reading from the connection (RFC 9687).
  case sendHoldTimerExpired
  case bfdDown
  /// The peer restarted and opened a new connection, which replaces this session.
  case replacedByPeer
  /// The local settings changed.
  case settingsChanged
  /// This speaker closed the session deliberately.
  case localShutdown
  /// FRR runs the session and reported this reason.
  case reportedByFRR(String)

  /// The reason why a connection could not be opened.
  package enum ConnectionError: Error, Sendable, Hashable {
    case refused
    /// The attempt timed out. If either side uses a password, a missing or mismatched password is a common cause.
    case timedOut
    case unreachable
    /// No router has sent a router advertisement on this link.
    case noNeighbor
    /// The node does not have the source address.
    case noSourceAddress(IPAddress)
    /// The node does not have this interface or VRF.
    case noDevice(String)
    /// Any other system error, with its description.
    case system(String)
  }
}
