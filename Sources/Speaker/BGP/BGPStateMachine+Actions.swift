extension BGPStateMachine {
  /// An action that the transport must perform. Actions must be performed in order.
  package enum Action: Sendable, Hashable {
    /// Initiate a connection, then call ``connected(_:_:now:)`` or ``closed(_:_:now:)``.
    case connect(ConnectionID, PeerSettings)
    /// Write the bytes, then call ``sent(_:on:now:)`` once the kernel has accepted them.
    case send([UInt8], on: ConnectionID)
    /// Close the connection (FIN) after all pending bytes are written. The transport does not report this close to the
    /// state machine.
    case close(ConnectionID)
    /// Call ``timerFired(_:now:)`` after a random delay in the range. The jitter keeps speakers from synchronizing. If
    /// the timer is already running, it is replaced.
    case setTimer(Timer, after: ClosedRange<Duration>)
    case cancelTimer(Timer)
    case report(PeerReport)
  }

  /// The state machine's timers. The first four are defined in RFC 4271 §8.1.3.
  package enum Timer: Sendable, Hashable {
    /// Starts the next connection attempt, or abandons the current attempt.
    case connectRetry(PeerID)
    case openDelay(ConnectionID)
    case hold(ConnectionID)
    case keepalive(ConnectionID)
    /// Closes the session if the peer stops reading (RFC 9687).
    case sendHold(ConnectionID)
    /// Withdraws the routes whose next hop has not returned.
    case nextHopLoss(ConnectionID)
    /// Ends the drain period, during which routers move traffic to other nodes.
    case drain
  }
}

/// The context for handling one event: the time of the event and the resulting actions.
struct BGPEventContext {
  let now: ContinuousClock.Instant
  private(set) var actions: [BGPStateMachine.Action] = []

  mutating func append(_ action: BGPStateMachine.Action) {
    actions.append(action)
  }

  mutating func setTimer(_ timer: BGPStateMachine.Timer, after delay: Duration) {
    setTimer(timer, after: delay...delay)
  }

  mutating func setTimer(_ timer: BGPStateMachine.Timer, after delay: ClosedRange<Duration>) {
    actions.append(.setTimer(timer, after: delay))
  }

  mutating func cancelTimer(_ timer: BGPStateMachine.Timer) {
    actions.append(.cancelTimer(timer))
  }
}
