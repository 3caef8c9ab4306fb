import BGPMessages

/// Opening and closing connections.
extension Peer {
  // MARK: Connecting

  /// Initiates a connection, unless one already exists or is being opened.
  mutating func connect(_ context: inout BGPEventContext) {
    guard isRunning, connections.isEmpty else { return }
    let id = nextConnectionID()
    connections.append(Connection(id, isOutgoing: true, .connecting, nil, now: context.now))
    context.append(.connect(id, settings))
    context.setTimer(.connectRetry(self.id), after: Timeouts.connect)
  }

  /// Restarts the connection attempt immediately, after a change that may allow it to succeed.
  mutating func connectImmediately(_ context: inout BGPEventContext) {
    guard connections.allSatisfy({ $0.state == .connecting }) else { return }
    while !connections.isEmpty { removeConnection(at: 0, sending: nil, &context) }
    connect(&context)
  }

  private mutating func nextConnectionID() -> ConnectionID {
    lastConnectionNumber += 1
    return ConnectionID(peer: id, number: lastConnectionNumber)
  }

  mutating func connectRetryTimerFired(_ context: inout BGPEventContext) {
    if let index = connections.firstIndex(where: { $0.state == .connecting }) {
      removeConnection(at: index, sending: nil, &context)
      if connections.isEmpty { recordFailedAttempt(.notConnected(.timedOut), &context) }
    }
    connect(&context)
  }

  /// Handles the completion of the TCP handshake on an outgoing connection.
  mutating func handleConnected(
    _ connection: ConnectionID, _ addresses: ConnectionAddresses, _ context: inout BGPEventContext
  ) {
    // The state machine may have abandoned the attempt in the meantime.
    guard let index = index(of: connection) else { return context.append(.close(connection)) }
    guard connections[index].state == .connecting else { return }
    context.cancelTimer(.connectRetry(id))
    connections[index].addresses = addresses
    sendOpen(on: index, &context)
  }

  /// Handles an incoming connection. Returns nil to reject it.
  mutating func accept(_ addresses: ConnectionAddresses, _ context: inout BGPEventContext)
    -> ConnectionID?
  {
    guard isRunning else { return nil }
    // A peer that connects again has abandoned its previous attempt.
    if let old = connections.firstIndex(where: { !$0.isOutgoing && !$0.isEstablished }) {
      removeConnection(at: old, sending: nil, &context)
    }
    let id = nextConnectionID()
    let isOnlyConnection = connections.isEmpty
    connections.append(
      Connection(id, isOutgoing: false, .openDelayed, addresses, now: context.now))
    if isOnlyConnection {
      context.cancelTimer(.connectRetry(self.id))
      sendOpen(on: connections.count - 1, &context)
    } else {
      context.setTimer(.openDelay(id), after: Timeouts.openDelay)
      // Test the existing session with a KEEPALIVE. If the peer has lost the session, it responds with a RST, which
      // closes the session immediately.
      if let establishedIndex { sendKeepalive(on: establishedIndex, &context) }
    }
    return id
  }

  mutating func sendOpen(on index: Int, _ context: inout BGPEventContext) {
    let isOverIPv6 = connections[index].addresses?.isOverIPv6 == true
    var bytes: [UInt8] = []
    settings.openMessage(isRestarting: isRestarting, isOverIPv6: isOverIPv6).encode(into: &bytes)
    status.counters.sent.opens += 1
    send(bytes, on: index, &context)
    connections[index].state = .openSent
    connections[index].lastReceiveTime = context.now
    context.setTimer(.hold(connections[index].id), after: Timeouts.open)
  }

  // MARK: Closing

  /// Handles a connection that closed or failed.
  mutating func handleClosed(
    _ connection: ConnectionID, _ error: SessionFailure.ConnectionError?,
    _ context: inout BGPEventContext
  ) {
    guard let index = index(of: connection) else { return }
    let failure: SessionFailure =
      switch connections[index].state {
      case .connecting: .notConnected(error ?? .refused)
      case .openDelayed, .openSent: .rejected
      case .openConfirm, .established: .connectionLost
      }
    closeConnection(at: index, reason: failure, sending: nil, isAlreadyClosed: true, &context)
  }

  /// Closes a connection and sends the reason to the peer.
  mutating func closeConnection(
    at index: Int, reason failure: SessionFailure, _ context: inout BGPEventContext
  ) {
    closeConnection(at: index, reason: failure, sending: failure.notification, &context)
  }

  /// Closes a connection, records the failure, and schedules a retry if no connection remains.
  ///
  /// - Parameters:
  ///   - notification: The NOTIFICATION to send, or nil to close without one.
  ///   - isAlreadyClosed: Whether the transport has already closed the connection, so that no close action is needed.
  mutating func closeConnection(
    at index: Int, reason failure: SessionFailure, sending notification: NotificationMessage?,
    isAlreadyClosed: Bool = false, _ context: inout BGPEventContext
  ) {
    let wasEstablished = connections[index].isEstablished
    removeConnection(at: index, sending: notification, isAlreadyClosed: isAlreadyClosed, &context)
    if wasEstablished {
      handleSessionLoss(failure, &context)
    } else if connections.isEmpty {
      recordFailedAttempt(failure, &context)
    }
    if connections.isEmpty { scheduleRetry(after: failure, &context) }
  }

  /// Removes a connection without recording a failure in the peer's status.
  mutating func removeConnection(
    at index: Int, sending notification: NotificationMessage?, isAlreadyClosed: Bool = false,
    _ context: inout BGPEventContext
  ) {
    if let notification, connections[index].state != .connecting {
      var bytes: [UInt8] = []
      notification.encode(into: &bytes)
      status.counters.sent.notifications += 1
      send(bytes, on: index, &context)
    }
    let connection = connections.remove(at: index)
    if !isAlreadyClosed { context.append(.close(connection.id)) }
    switch connection.state {
    case .connecting: context.cancelTimer(.connectRetry(id))
    case .openDelayed: context.cancelTimer(.openDelay(connection.id))
    case .openSent: context.cancelTimer(.hold(connection.id))
    case .openConfirm, .established:
      context.cancelTimer(.hold(connection.id))
      context.cancelTimer(.keepalive(connection.id))
      context.cancelTimer(.sendHold(connection.id))
    }
  }

  /// Handles the loss of an Established session.
  private mutating func handleSessionLoss(
    _ failure: SessionFailure, _ context: inout BGPEventContext
  ) {
    rib = AdjRIBOut()
    export = nil
    hasSentEndOfRIB = false
    status.negotiated = nil
    status.familiesWithoutNextHop = []
    status.withheldFamilies = []
    recordFailure(failure, &context)
    report(.lost(failure), &context)
  }

  /// Records a failed attempt, and reports it unless it repeats the last reported failure.
  mutating func recordFailedAttempt(_ failure: SessionFailure, _ context: inout BGPEventContext) {
    recordFailure(failure, &context)
    guard lastReportedFailure != failure else { return }
    lastReportedFailure = failure
    report(.failed(failure), &context)
  }

  private mutating func recordFailure(_ failure: SessionFailure, _ context: inout BGPEventContext) {
    status.lastFailure = failure
    status.failingSince = status.failingSince ?? context.now
    if case .notification(let message) = failure { status.lastNotification = message }
    if failure != .rejected { status.wasUnresponsive = failure == .noResponse }
    // A refused connection means that the peer's BGP process has exited, so its last NOTIFICATION is obsolete.
    if failure == .notConnected(.refused) { status.lastNotification = nil }
  }

  private mutating func scheduleRetry(
    after failure: SessionFailure, _ context: inout BGPEventContext
  ) {
    guard isRunning else { return }
    let delay: ClosedRange<Duration>
    if let configured = settings.connectRetryTime {
      // Apply the jitter from RFC 4271 §10.
      delay = configured * 3 / 4...configured
    } else {
      delay =
        failure.requiresUserAction
        ? Timeouts.connectRetryAfterConfigurationError : Timeouts.connectRetry
    }
    context.setTimer(.connectRetry(id), after: delay)
  }
}

extension SessionFailure {
  /// Whether the failure persists until a user changes the configuration.
  fileprivate var requiresUserAction: Bool {
    switch self {
    case .notification(let message): message.code == 2 || message.cease == .maximumPrefixes
    case .invalidMessage, .unexpectedAS, .duplicateRouterID: true
    case .notConnected, .rejected, .rejectedAfterCease, .noOpen, .noResponse, .connectionLost,
      .holdTimerExpired, .sendHoldTimerExpired, .bfdDown, .replacedByPeer, .settingsChanged,
      .localShutdown,
      .reportedByFRR:
      false
    }
  }
}
