import BGPMessages
import NetworkAddresses

/// Handling messages and timers on a connection.
///
/// In this table, `5/1` means that the connection is closed with a NOTIFICATION of that code and subcode.
///
/// | | OPEN | KEEPALIVE | UPDATE, ROUTE-REFRESH | NOTIFICATION | hold timer |
/// |---|---|---|---|---|---|
/// | OpenSent | → OpenConfirm | 5/1 | 5/1 | close | 4/0 |
/// | OpenConfirm | 5/2 | → Established | 5/2 | close | 4/0 |
/// | Established | 5/3 | stay | stay | close | 4/0 |
extension Peer {
  mutating func receive(
    _ bytes: [UInt8], on connection: ConnectionID, _ table: RouteTable,
    _ context: inout BGPEventContext
  ) {
    guard let index = index(of: connection), connections[index].state != .connecting else { return }
    connections[index].lastReceiveTime = context.now
    connections[index].stream.append(bytes)
    // Look up the index each time, because handling a message may close the connection.
    while let index = self.index(of: connection) {
      do throws(NotificationMessage) {
        let format = connections[index].format
        guard let raw = try connections[index].stream.next(format) else { return }
        receive(try BGPMessage(decoding: raw), on: index, table, &context)
      } catch {
        closeConnection(at: index, reason: .invalidMessage(error), &context)
      }
    }
  }

  private mutating func receive(
    _ message: BGPMessage, on index: Int, _ table: RouteTable, _ context: inout BGPEventContext
  ) {
    status.counters.received.record(message)
    if case .notification(let notification) = message {
      return closeConnection(at: index, reason: .notification(notification), &context)
    }
    switch (connections[index].state, message) {
    case (.connecting, _): break
    case (.openDelayed, .open(let open)), (.openSent, .open(let open)):
      handleOpen(open, on: index, &context)
    case (.openDelayed, _), (.openSent, _):
      rejectUnexpectedMessage(in: .openSent, on: index, &context)
    case (.openConfirm(let negotiated), .keepalive):
      establishSession(at: index, negotiated, table, &context)
    case (.openConfirm, _): rejectUnexpectedMessage(in: .openConfirm, on: index, &context)
    case (.established, .keepalive), (.established, .update): break
    case (.established, .routeRefresh(let request)):
      guard request.subtype == 0, let family = request.family.unicastFamily else { return }
      rib.markForResend(family, in: table)
    case (.established, _): rejectUnexpectedMessage(in: .established, on: index, &context)
    }
  }

  /// Closes the connection because a message is not allowed in the current state (RFC 6608).
  private mutating func rejectUnexpectedMessage(
    in state: NotificationMessage.FSMErrorSubcode, on index: Int, _ context: inout BGPEventContext
  ) {
    closeConnection(at: index, reason: .invalidMessage(.unexpectedMessage(in: state)), &context)
  }

  // MARK: OPEN

  private mutating func handleOpen(
    _ open: OpenMessage, on index: Int, _ context: inout BGPEventContext
  ) {
    let connection = connections[index]
    let negotiated: NegotiatedParameters
    do {
      negotiated = try settings.negotiate(
        with: open, isOverIPv6: connection.addresses?.isOverIPv6 == true)
    } catch {
      return closeConnection(at: index, reason: error, &context)
    }
    resolveCollision(of: connection, negotiated, &context)
    guard let index = self.index(of: connection.id) else { return }
    if connection.state == .openDelayed {
      context.cancelTimer(.openDelay(connection.id))
      sendOpen(on: index, &context)
    }
    connections[index].state = .openConfirm(negotiated)
    sendKeepalive(on: index, &context)
    if negotiated.holdTime > .zero {
      context.setTimer(.hold(connection.id), after: negotiated.holdTime)
      setKeepaliveTimer(connection.id, negotiated, &context)
    } else {
      context.cancelTimer(.hold(connection.id))
    }
  }

  /// Closes one of two connections that have both received an OPEN (RFC 4271 §6.8; RFC 6286 §2.3 for equal
  /// identifiers). This speaker closes the losing connection even when the peer is supposed to, because some peers
  /// leave it open.
  private mutating func resolveCollision(
    of connection: Connection, _ negotiated: NegotiatedParameters, _ context: inout BGPEventContext
  ) {
    for other in connections where other.id != connection.id {
      switch other.state {
      case .connecting, .openDelayed, .openSent: break
      case .openConfirm:
        let own = (settings.identifier.rawValue, settings.localAS.rawValue)
        let keepsOutgoingConnection =
          own > (negotiated.peerIdentifier.rawValue, negotiated.peerAS.rawValue)
        let loser = keepsOutgoingConnection == connection.isOutgoing ? other : connection
        closeCollidingConnection(loser.id, &context)
      case .established(let session):
        // RFC 4724 §5: a new connection from the peer means that the peer has lost the session. The exception is a
        // connection opened before the session was established. That is a collision, and the session stays up
        // (RFC 4271 §6.8).
        if session.peerCapabilities.contains(where: \.isGracefulRestart),
          !connection.collides(with: other), let index = index(of: other.id)
        {
          closeConnection(at: index, reason: .replacedByPeer, &context)
        } else {
          closeCollidingConnection(connection.id, &context)
        }
      }
    }
  }

  /// Closes the connection that lost a collision, sending a Cease.
  private mutating func closeCollidingConnection(
    _ connection: ConnectionID, _ context: inout BGPEventContext
  ) {
    guard let index = index(of: connection) else { return }
    removeConnection(at: index, sending: .cease(.connectionCollision), &context)
  }

  // MARK: Established

  private mutating func establishSession(
    at index: Int, _ negotiated: NegotiatedParameters, _ table: RouteTable,
    _ context: inout BGPEventContext
  ) {
    let connection = connections[index]
    connections[index].state = .established(negotiated)
    connections[index].establishedAt = context.now
    for other in connections where other.id != connection.id {
      closeCollidingConnection(other.id, &context)
    }
    context.setTimer(.sendHold(connection.id), after: sendHoldTime(negotiated))
    lastReportedFailure = nil
    if let addresses = connection.addresses {
      let export = RouteExport(negotiated, localAS: settings.localAS, addresses: addresses)
      status.familiesWithoutNextHop = negotiated.families.subtracting(export.families)
      self.export = export
    }
    rib.markAllDirty(in: table)
    hasUnreportedUpdates = true
    status.negotiated = negotiated
    status.failingSince = nil
    status.lastNotification = nil
    status.sessionCount += 1
    report(.established(negotiated), &context)
  }

  // MARK: Timers

  mutating func openDelayTimerFired(_ connection: ConnectionID, _ context: inout BGPEventContext) {
    guard let index = index(of: connection), connections[index].state == .openDelayed else {
      return
    }
    guard establishedIndex == nil else { return closeCollidingConnection(connection, &context) }
    sendOpen(on: index, &context)
  }

  mutating func holdTimerFired(_ connection: ConnectionID, _ context: inout BGPEventContext) {
    guard let index = index(of: connection) else { return }
    let limit: Duration
    let failure: SessionFailure
    switch connections[index].state {
    case .connecting, .openDelayed: return
    case .openSent: (limit, failure) = (Timeouts.open, .noOpen)
    case .openConfirm(let negotiated): (limit, failure) = (negotiated.holdTime, .noResponse)
    case .established(let negotiated):
      let hasReceivedMessage =
        connections[index].lastReceiveTime != connections[index].establishedAt
      (limit, failure) = (negotiated.holdTime, hasReceivedMessage ? .holdTimerExpired : .noResponse)
    }
    // Received messages update `lastReceiveTime` without restarting the timer, so the hold time may not have expired
    // yet.
    let remaining = limit - (context.now - connections[index].lastReceiveTime)
    guard remaining <= .zero else { return context.setTimer(.hold(connection), after: remaining) }
    closeConnection(at: index, reason: failure, &context)
  }

  mutating func keepaliveTimerFired(_ connection: ConnectionID, _ context: inout BGPEventContext) {
    guard let index = index(of: connection),
      let negotiated = connections[index].negotiatedParameters
    else {
      return
    }
    if !connections[index].isEstablished,
      context.now - connections[index].lastReceiveTime >= Timeouts.openConfirm
    {
      recordFailedAttempt(.noResponse, &context)
    }
    // When the send queue is full, the pending data serves as a KEEPALIVE.
    if connections[index].unsentByteCount < Self.maximumUnsentBytes {
      sendKeepalive(on: index, &context)
    }
    setKeepaliveTimer(connection, negotiated, &context)
  }

  private func setKeepaliveTimer(
    _ connection: ConnectionID, _ negotiated: NegotiatedParameters, _ context: inout BGPEventContext
  ) {
    guard let interval = settings.keepaliveInterval(for: negotiated.holdTime) else { return }
    context.setTimer(.keepalive(connection), after: interval)
  }

  private func sendHoldTime(_ negotiated: NegotiatedParameters) -> Duration {
    max(Timeouts.sendHold, negotiated.holdTime * 2)
  }

  mutating func sendHoldTimerFired(_ connection: ConnectionID, _ context: inout BGPEventContext) {
    guard let index = index(of: connection),
      let negotiated = connections[index].negotiatedParameters
    else {
      return
    }
    let limit = sendHoldTime(negotiated)
    guard connections[index].unsentByteCount > 0 else {
      return context.setTimer(.sendHold(connection), after: limit)
    }
    let remaining = limit - (context.now - connections[index].lastSendTime)
    guard remaining <= .zero else {
      return context.setTimer(.sendHold(connection), after: remaining)
    }
    closeConnection(at: index, reason: .sendHoldTimerExpired, &context)
  }
}

extension MessageCounters.CountsByType {
  fileprivate mutating func record(_ message: BGPMessage) {
    switch message {
    case .open: opens += 1
    case .update: updates += 1
    case .notification: notifications += 1
    case .keepalive: keepalives += 1
    case .routeRefresh: routeRefreshes += 1
    }
  }
}
