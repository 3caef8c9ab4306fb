import BGPMessages

/// Identifies a peer in calls between the state machine and its transport.
package struct PeerID: Sendable, Hashable {
  let number: UInt32
}

/// Identifies a TCP connection in calls between the state machine and its transport.
package struct ConnectionID: Sendable, Hashable {
  package let peer: PeerID
  let number: UInt32
}

/// One TCP connection to a peer. A peer can briefly have several, because both sides may initiate a connection.
struct Connection: Sendable {
  /// The state of a connection. A connection never returns to an earlier state.
  enum State: Sendable, Hashable {
    /// This speaker is initiating the connection.
    case connecting
    /// Connected, but waiting for the peer's OPEN because another connection exists (RFC 4271 §8.2.1.1, DelayOpen).
    case openDelayed
    case openSent
    /// The peer's OPEN has been accepted, but its KEEPALIVE has not arrived yet.
    case openConfirm(NegotiatedParameters)
    case established(NegotiatedParameters)
  }

  let id: ConnectionID
  let isOutgoing: Bool
  var state: State
  /// The time when the connection was initiated or accepted.
  let createdAt: ContinuousClock.Instant
  /// The time when the connection reached the Established state.
  var establishedAt: ContinuousClock.Instant?
  var addresses: ConnectionAddresses?
  /// The current addresses, while a next hop that has just disappeared is still being advertised.
  var pendingAddresses: ConnectionAddresses?
  var stream = MessageStream()
  var lastReceiveTime: ContinuousClock.Instant
  /// The number of bytes that the kernel has not accepted yet.
  var unsentByteCount = 0
  /// The time when the kernel last accepted bytes, or when the send queue was last empty.
  var lastSendTime: ContinuousClock.Instant

  init(
    _ id: ConnectionID, isOutgoing: Bool, _ state: State, _ addresses: ConnectionAddresses?,
    now: ContinuousClock.Instant
  ) {
    self.id = id
    self.isOutgoing = isOutgoing
    self.state = state
    createdAt = now
    self.addresses = addresses
    lastReceiveTime = now
    lastSendTime = now
  }

  /// The negotiated parameters, available once the peer's OPEN has been accepted.
  var negotiatedParameters: NegotiatedParameters? {
    switch state {
    case .connecting, .openDelayed, .openSent: nil
    case .openConfirm(let negotiated), .established(let negotiated): negotiated
    }
  }

  /// Returns whether this connection was opened before or shortly after `session` was established. The margin
  /// allows for a SYN from the peer that was still in flight.
  func collides(with session: Connection) -> Bool {
    guard let start = session.establishedAt else { return true }
    return createdAt < start + Peer.Timeouts.collisionWindow
  }

  var isEstablished: Bool { if case .established = state { true } else { false } }

  /// The message format. Extended messages are not allowed until they have been negotiated.
  var format: MessageFormat { negotiatedParameters?.format ?? MessageFormat() }

  /// The peer's session state, assuming that this is its only connection.
  var sessionState: SessionState {
    switch state {
    case .connecting: .connect
    case .openDelayed: isOutgoing ? .connect : .active
    case .openSent: .openSent
    case .openConfirm: .openConfirm
    case .established: .established
    }
  }
}
