import BGPMessages

/// Opening and closing connections.
extension Peer {
  // MARK: Connecting

  /// Initiates a connection, unless one already exists or is being opened.
  mutating func dial(_ step: inout Step) {
    guard isRunning, connections.isEmpty else { return }
    let id = nextConnectionID()
    connections.append(Connection(id, isOutgoing: true, .connecting, nil, now: step.now))
    step.act(.connect(id, settings))
    step.setTimer(.connectRetry(self.id), after: Times.connecting)
  }

  /// Restarts the connection attempt immediately, after a change that may allow it to succeed.
  mutating func dialAtOnce(_ step: inout Step) {
    guard connections.allSatisfy({ $0.state == .connecting }) else { return }
    while !connections.isEmpty { remove(0, telling: nil, &step) }
    dial(&step)
  }

  private mutating func nextConnectionID() -> ConnectionID {
    lastConnectionNumber += 1
    return ConnectionID(peer: id, number: lastConnectionNumber)
  }

  mutating func retryTimerFired(_ step: inout Step) {
    if let index = connections.firstIndex(where: { $0.state == .connecting }) {
      remove(index, telling: nil, &step)
      if connections.isEmpty { noteAttempt(.notConnected(.timedOut), &step) }
    }
    dial(&step)
  }

  /// Handles an outgoing connection that was established.
  mutating func connected(
    _ connection: ConnectionID, _ addresses: ConnectionAddresses, _ step: inout Step
  ) {
    // The engine may have abandoned the attempt in the meantime.
    guard let index = index(of: connection) else { return step.act(.close(connection)) }
    guard connections[index].state == .connecting else { return }
    step.cancelTimer(.connectRetry(id))
    connections[index].addresses = addresses
    sendOpen(on: index, &step)
  }

  /// Handles an incoming connection. Returns nil to reject it.
  mutating func accept(_ addresses: ConnectionAddresses, _ step: inout Step) -> ConnectionID? {
    guard isRunning else { return nil }
    // A peer that connects again has abandoned its previous attempt.
    if let old = connections.firstIndex(where: { !$0.isOutgoing && !$0.isEstablished }) {
      remove(old, telling: nil, &step)
    }
    let id = nextConnectionID()
    let isAlone = connections.isEmpty
    connections.append(
      Connection(id, isOutgoing: false, .openDelayed, addresses, now: step.now))
    if isAlone {
      step.cancelTimer(.connectRetry(self.id))
      sendOpen(on: connections.count - 1, &step)
    } else {
      step.setTimer(.openDelay(id), after: Times.openDelay)
      // If the peer has lost the session, it responds with a RST, which closes the session immediately.
      if let established { sendKeepalive(on: established, &step) }
    }
    return id
  }

  mutating func sendOpen(on index: Int, _ step: inout Step) {
    let isOverIPv6 = connections[index].addresses?.isOverIPv6 == true
    var bytes: [UInt8] = []
    settings.open(isRestarting: isRestarting, isOverIPv6: isOverIPv6).encode(into: &bytes)
    connections[index].sentOpen = bytes
    status.counters.sent.opens += 1
    send(bytes, on: index, &step)
    connections[index].state = .openSent
    connections[index].lastReceived = step.now
    step.setTimer(.hold(connections[index].id), after: Times.open)
  }

  // MARK: Closing

  /// Handles a connection that closed or failed.
  mutating func closed(
    _ connection: ConnectionID, _ error: SessionFailure.ConnectionError?, _ step: inout Step
  ) {
    guard let index = index(of: connection) else { return }
    let failure: SessionFailure =
      switch connections[index].state {
      case .connecting: .notConnected(error ?? .refused)
      case .openDelayed, .openSent: .rejected
      case .openConfirm, .established: .connectionLost
      }
    end(index, failure, telling: nil, isGone: true, &step)
  }

  /// Closes a connection and sends the reason to the peer.
  mutating func end(_ index: Int, _ failure: SessionFailure, _ step: inout Step) {
    end(index, failure, telling: failure.notification, &step)
  }

  /// Closes a connection, records the failure, and schedules a retry if no connection remains.
  ///
  /// - Parameters:
  ///   - notification: The NOTIFICATION to send, or nil to close without one.
  ///   - isGone: Whether the connection is already closed.
  mutating func end(
    _ index: Int, _ failure: SessionFailure, telling notification: NotificationMessage?,
    isGone: Bool = false, _ step: inout Step
  ) {
    let wasEstablished = connections[index].isEstablished
    remove(index, telling: notification, isGone: isGone, &step)
    if wasEstablished {
      lose(failure, &step)
    } else if connections.isEmpty {
      noteAttempt(failure, &step)
    }
    if connections.isEmpty { retryLater(after: failure, &step) }
  }

  /// Removes a connection without recording a failure in the peer's status.
  mutating func remove(
    _ index: Int, telling notification: NotificationMessage?, isGone: Bool = false,
    _ step: inout Step
  ) {
    if let notification, connections[index].state != .connecting {
      var bytes: [UInt8] = []
      notification.encode(into: &bytes)
      status.counters.sent.notifications += 1
      send(bytes, on: index, &step)
    }
    let connection = connections.remove(at: index)
    if !isGone { step.act(.close(connection.id)) }
    switch connection.state {
    case .connecting: step.cancelTimer(.connectRetry(id))
    case .openDelayed: step.cancelTimer(.openDelay(connection.id))
    case .openSent: step.cancelTimer(.hold(connection.id))
    case .openConfirm, .established:
      step.cancelTimer(.hold(connection.id))
      step.cancelTimer(.keepalive(connection.id))
      step.cancelTimer(.sendHold(connection.id))
    }
  }

  /// Handles the loss of an Established session.
  private mutating func lose(_ failure: SessionFailure, _ step: inout Step) {
    rib = AdjRIBOut()
    export = nil
    hasSentEndOfRIB = false
    status.agreement = nil
    status.familiesWithoutNextHop = []
    status.withheldFamilies = []
    noteFailure(failure, &step)
    report(.lost(failure), &step)
  }

  /// Records a failed attempt, and reports it unless it repeats the last reported failure.
  mutating func noteAttempt(_ failure: SessionFailure, _ step: inout Step) {
    noteFailure(failure, &step)
    guard reportedFailure != failure else { return }
    reportedFailure = failure
    report(.failed(failure), &step)
  }

  private mutating func noteFailure(_ failure: SessionFailure, _ step: inout Step) {
    status.lastFailure = failure
    status.failingSince = status.failingSince ?? step.now
    if case .notification(let message) = failure { status.lastNotification = message }
    if failure != .rejected { status.wasUnheard = failure == .noAnswer }
    // The process that sent the last NOTIFICATION has exited, so that reason no longer applies.
    if failure == .notConnected(.refused) { status.lastNotification = nil }
  }

  private mutating func retryLater(after failure: SessionFailure, _ step: inout Step) {
    guard isRunning else { return }
    let delay: ClosedRange<Duration>
    if let wished = settings.connectRetryTime {
      // RFC 4271 §10
      delay = wished * 3 / 4...wished
    } else {
      delay = failure.needsPeople ? Times.retryAfterRefusal : Times.retry
    }
    step.setTimer(.connectRetry(id), after: delay)
  }
}

extension SessionFailure {
  /// Whether the failure persists until a user changes the configuration.
  fileprivate var needsPeople: Bool {
    switch self {
    case .notification(let message): message.code == 2 || message.cease == .maximumPrefixes
    case .invalidMessage, .unexpectedAS, .sameIdentifier: true
    case .notConnected, .rejected, .rejectedSince, .noOpen, .noAnswer, .connectionLost,
      .holdTimerExpired, .sendHoldTimerExpired, .bfdDown, .replacedByPeer, .settingsChanged, .ended,
      .reported:
      false
    }
  }
}
