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
    _ bytes: [UInt8], on connection: ConnectionID, _ table: RouteTable, _ step: inout Step
  ) {
    guard let index = index(of: connection), connections[index].state != .connecting else { return }
    connections[index].lastReceived = step.now
    connections[index].stream.append(bytes)
    // Look up the index each time, because handling a message may close the connection.
    while let index = self.index(of: connection) {
      do throws(NotificationMessage) {
        let format = connections[index].format
        guard let raw = try connections[index].stream.next(format) else { return }
        if raw.type == .open { connections[index].receivedOpen = raw.encoded }
        receive(try BGPMessage(decoding: raw, format: format), on: index, table, &step)
      } catch {
        end(index, .invalidMessage(error), &step)
      }
    }
  }

  private mutating func receive(
    _ message: BGPMessage, on index: Int, _ table: RouteTable, _ step: inout Step
  ) {
    status.counters.received.count(message)
    if case .notification(let notification) = message {
      return end(index, .notification(notification), &step)
    }
    switch (connections[index].state, message) {
    case (.connecting, _): break
    case (.openDelayed, .open(let open)), (.openSent, .open(let open)):
      take(open, on: index, &step)
    case (.openDelayed, _), (.openSent, _): refuse(.openSent, on: index, &step)
    case (.openConfirm(let agreement), .keepalive):
      establish(index, agreement, table, &step)
    case (.openConfirm, _): refuse(.openConfirm, on: index, &step)
    case (.established, .keepalive): break
    case (.established, .update(let update)): count(update)
    case (.established, .routeRefresh(let request)):
      guard request.subtype == 0, let family = request.family.unicast else { return }
      rib.repeatAll(family, in: table)
    case (.established, _): refuse(.established, on: index, &step)
    }
  }

  /// Closes the connection because a message is not allowed in the current state (RFC 6608).
  private mutating func refuse(
    _ state: NotificationMessage.UnexpectedIn, on index: Int, _ step: inout Step
  ) {
    end(index, .invalidMessage(.unexpectedMessage(in: state)), &step)
  }

  private mutating func count(_ update: ReceivedUpdate) {
    let message = update.message
    let announced = message.announced.count + (message.reachable?.prefixes.count ?? 0)
    let withdrawn = message.withdrawn.count + (message.unreachable?.count ?? 0)
    status.counters.attributeErrors += update.errors.count
    status.counters.receivedAnnouncements += update.isTreatedAsWithdraw ? 0 : announced
    status.counters.receivedWithdrawals += withdrawn + (update.isTreatedAsWithdraw ? announced : 0)
  }

  // MARK: OPEN

  private mutating func take(_ open: OpenMessage, on index: Int, _ step: inout Step) {
    let connection = connections[index]
    let agreement: SessionAgreement
    do {
      agreement = try settings.agreement(
        with: open, isOverIPv6: connection.addresses?.isOverIPv6 == true)
    } catch {
      return end(index, error, &step)
    }
    resolveCollision(of: connection, agreement, &step)
    guard let index = self.index(of: connection.id) else { return }
    if connection.state == .openDelayed {
      step.cancelTimer(.openDelay(connection.id))
      sendOpen(on: index, &step)
    }
    connections[index].state = .openConfirm(agreement)
    sendKeepalive(on: index, &step)
    if agreement.holdTime > .zero {
      step.setTimer(.hold(connection.id), after: agreement.holdTime)
      setKeepaliveTimer(connection.id, agreement, &step)
    } else {
      step.cancelTimer(.hold(connection.id))
    }
  }

  /// Closes one of two connections that have both received an OPEN (RFC 4271 §6.8; RFC 6286 §2.3 for equal
  /// identifiers). This speaker closes the losing connection even if the peer is responsible for it, because some peers
  /// fail to do so.
  private mutating func resolveCollision(
    of connection: Connection, _ agreement: SessionAgreement, _ step: inout Step
  ) {
    for other in connections where other.id != connection.id {
      switch other.state {
      case .connecting, .openDelayed, .openSent: break
      case .openConfirm:
        let own = (settings.identifier.rawValue, settings.localAS.rawValue)
        let staysOutgoing = own > (agreement.peerIdentifier.rawValue, agreement.peerAS.rawValue)
        let loser = staysOutgoing == connection.isOutgoing ? other : connection
        discard(loser.id, &step)
      case .established(let session):
        // RFC 4724 §5: a peer that connects again has lost the session. However, a connection that it opened before the
        // session was established is a collision, which does not close the session (RFC 4271 §6.8).
        if session.peerCapabilities.contains(where: \.isGracefulRestart),
          !connection.collides(with: other), let index = index(of: other.id)
        {
          end(index, .replacedByPeer, &step)
        } else {
          discard(connection.id, &step)
        }
      }
    }
  }

  /// Closes a connection in favor of another one.
  private mutating func discard(_ connection: ConnectionID, _ step: inout Step) {
    guard let index = index(of: connection) else { return }
    remove(index, telling: .cease(.connectionCollision), &step)
  }

  // MARK: Established

  private mutating func establish(
    _ index: Int, _ agreement: SessionAgreement, _ table: RouteTable, _ step: inout Step
  ) {
    let connection = connections[index]
    connections[index].state = .established(agreement)
    connections[index].establishedAt = step.now
    for other in connections where other.id != connection.id { discard(other.id, &step) }
    step.setTimer(.sendHold(connection.id), after: sendHoldTime(agreement))
    reportedFailure = nil
    if let addresses = connection.addresses {
      let export = RouteExport(agreement, localAS: settings.localAS, addresses: addresses)
      status.familiesWithoutNextHop = agreement.families.subtracting(export.families)
      self.export = export
    }
    rib.markAll(in: table)
    hasNews = true
    status.agreement = agreement
    status.failingSince = nil
    status.lastNotification = nil
    status.sessionCount += 1
    report(.established(agreement), &step)
  }

  // MARK: Timers

  mutating func openDelayTimerFired(_ connection: ConnectionID, _ step: inout Step) {
    guard let index = index(of: connection), connections[index].state == .openDelayed else {
      return
    }
    guard established == nil else { return discard(connection, &step) }
    sendOpen(on: index, &step)
  }

  mutating func holdTimerFired(_ connection: ConnectionID, _ step: inout Step) {
    guard let index = index(of: connection) else { return }
    let limit: Duration
    let failure: SessionFailure
    switch connections[index].state {
    case .connecting, .openDelayed: return
    case .openSent: (limit, failure) = (Times.open, .noOpen)
    case .openConfirm(let agreement): (limit, failure) = (agreement.holdTime, .noAnswer)
    case .established(let agreement):
      let wasHeard = connections[index].lastReceived != connections[index].establishedAt
      (limit, failure) = (agreement.holdTime, wasHeard ? .holdTimerExpired : .noAnswer)
    }
    // Messages do not restart the timer, so there may be time left.
    let left = limit - (step.now - connections[index].lastReceived)
    guard left <= .zero else { return step.setTimer(.hold(connection), after: left) }
    end(index, failure, &step)
  }

  mutating func keepaliveTimerFired(_ connection: ConnectionID, _ step: inout Step) {
    guard let index = index(of: connection), let agreement = connections[index].agreement else {
      return
    }
    if !connections[index].isEstablished,
      step.now - connections[index].lastReceived >= Times.confirmation
    {
      noteAttempt(.noAnswer, &step)
    }
    // When the send queue is full, the pending data serves as a KEEPALIVE.
    if connections[index].unsentBytes < Self.window { sendKeepalive(on: index, &step) }
    setKeepaliveTimer(connection, agreement, &step)
  }

  private func setKeepaliveTimer(
    _ connection: ConnectionID, _ agreement: SessionAgreement, _ step: inout Step
  ) {
    guard let interval = settings.keepaliveInterval(for: agreement.holdTime) else { return }
    step.setTimer(.keepalive(connection), after: interval)
  }

  private func sendHoldTime(_ agreement: SessionAgreement) -> Duration {
    max(Times.sendHold, agreement.holdTime * 2)
  }

  mutating func sendHoldTimerFired(_ connection: ConnectionID, _ step: inout Step) {
    guard let index = index(of: connection), let agreement = connections[index].agreement else {
      return
    }
    let limit = sendHoldTime(agreement)
    guard connections[index].unsentBytes > 0 else {
      return step.setTimer(.sendHold(connection), after: limit)
    }
    let left = limit - (step.now - connections[index].lastSent)
    guard left <= .zero else { return step.setTimer(.sendHold(connection), after: left) }
    end(index, .sendHoldTimerExpired, &step)
  }
}

extension MessageCounters.Direction {
  fileprivate mutating func count(_ message: BGPMessage) {
    switch message {
    case .open: opens += 1
    case .update: updates += 1
    case .notification: notifications += 1
    case .keepalive: keepalives += 1
    case .routeRefresh: routeRefreshes += 1
    }
  }
}
