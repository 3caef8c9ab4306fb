import BGPMessages

/// Starting, reconfiguring and stopping a peer.
extension Peer {
  mutating func start(_ context: inout BGPEventContext) {
    isRunning = true
    connect(&context)
  }

  /// Changes the peer's name without affecting its connections.
  mutating func rename(to name: String, _ table: RouteTable) {
    settings.name = name
    // Report the current state again under the new name.
    lastReportedFailure = nil
    guard establishedIndex != nil else { return }
    hasUnreportedUpdates = true
    rib.reevaluateSelections(in: table)
  }

  /// Applies new settings. The session stays up if it is compatible with them.
  mutating func updateSettings(_ new: PeerSettings, _ context: inout BGPEventContext) {
    let old = settings
    settings = new
    guard old != new, isRunning else { return }
    if let index = establishedIndex {
      guard new.requiresSessionReset(from: old, connections[index].negotiatedParameters) else {
        return
      }
      closeForRestart(
        at: index, reason: .settingsChanged, fallback: .cease(.otherConfigurationChange), &context)
    }
    // Close the connections that are not yet Established, because they were opened with the old settings.
    while !connections.isEmpty {
      removeConnection(at: 0, sending: .cease(.otherConfigurationChange), &context)
    }
    connect(&context)
  }

  /// Closes all connections and stops opening new ones.
  ///
  /// - Parameter willRestart: Whether this speaker is restarting, in which case the peer should retain our routes.
  mutating func stop(
    sending notification: NotificationMessage, willRestart: Bool, _ context: inout BGPEventContext
  ) {
    isRunning = false
    context.cancelTimer(.connectRetry(id))
    if let index = establishedIndex {
      if willRestart {
        closeForRestart(at: index, reason: .localShutdown, fallback: notification, &context)
      } else {
        closeConnection(at: index, reason: .localShutdown, sending: notification, &context)
      }
    }
    while !connections.isEmpty { removeConnection(at: 0, sending: notification, &context) }
  }

  /// Closes the session for a restart.
  ///
  /// If the peer supports graceful restart, no NOTIFICATION is sent. The peer then treats the close as a restart and
  /// retains our routes until the next session (RFC 4724 §4).
  private mutating func closeForRestart(
    at index: Int, reason failure: SessionFailure, fallback notification: NotificationMessage,
    _ context: inout BGPEventContext
  ) {
    let retainsRoutes = connections[index].negotiatedParameters?.retainsRoutes == true
    closeConnection(
      at: index, reason: failure, sending: retainsRoutes ? nil : notification, &context)
  }
}

extension PeerSettings {
  /// Returns whether the new settings require a session reset.
  ///
  /// A new hold time or password takes effect on the next connection. Both ends cannot change the password at the
  /// same moment, so an immediate reset could leave the session down. The router resets the session when its own
  /// password changes.
  fileprivate func requiresSessionReset(from old: PeerSettings, _ negotiated: NegotiatedParameters?)
    -> Bool
  {
    let new = self
    var old = old
    if let negotiated, remoteAS.allows(negotiated.peerAS, localAS: localAS) {
      old.remoteAS = new.remoteAS
    }
    if new.connection.password != nil, old.connection.password != nil {
      old.connection.password = new.connection.password
    }
    if new.restartTime != nil, old.restartTime != nil { old.restartTime = new.restartTime }
    (old.holdTime, old.keepaliveInterval) = (new.holdTime, new.keepaliveInterval)
    old.connectRetryTime = new.connectRetryTime
    old.acceptsConnections = new.acceptsConnections
    return new != old
  }
}
