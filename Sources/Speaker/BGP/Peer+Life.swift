import BGPMessages

/// Starting, reconfiguring and stopping a peer.
extension Peer {
  mutating func start(_ step: inout Step) {
    isRunning = true
    dial(&step)
  }

  /// Changes the peer's name without affecting its connections.
  mutating func rename(to name: String, _ table: RouteTable) {
    settings.name = name
    // Report the current state again under the new name.
    reportedFailure = nil
    guard established != nil else { return }
    hasNews = true
    rib.reevaluateSelections(in: table)
  }

  /// Applies new settings. The session stays up if it is compatible with them.
  mutating func take(_ new: PeerSettings, _ step: inout Step) {
    let old = settings
    settings = new
    guard old != new, isRunning else { return }
    if let index = established {
      guard new.needsNewSession(old, connections[index].agreement) else { return }
      endForNow(index, .settingsChanged, .cease(.otherConfigurationChange), &step)
    }
    // Connections that are not yet Established were opened with the old settings.
    while !connections.isEmpty {
      remove(0, telling: .cease(.otherConfigurationChange), &step)
    }
    dial(&step)
  }

  /// Closes all connections and stops opening new ones.
  ///
  /// - Parameter comesBack: Whether this speaker is restarting, in which case the peer should retain our routes.
  mutating func stop(
    telling notification: NotificationMessage, comesBack: Bool, _ step: inout Step
  ) {
    isRunning = false
    step.cancelTimer(.connectRetry(id))
    if let index = established {
      if comesBack {
        endForNow(index, .ended, notification, &step)
      } else {
        end(index, .ended, telling: notification, &step)
      }
    }
    while !connections.isEmpty { remove(0, telling: notification, &step) }
  }

  /// Closes the session so that the peer retains our routes until the next session, if it supports graceful restart.
  /// The peer treats a close without a NOTIFICATION as a restart (RFC 4724 §4).
  private mutating func endForNow(
    _ index: Int, _ failure: SessionFailure, _ notification: NotificationMessage,
    _ step: inout Step
  ) {
    let keepsRoutes = connections[index].agreement?.keepsRoutes == true
    end(index, failure, telling: keepsRoutes ? nil : notification, &step)
  }
}

extension PeerSettings {
  /// Whether the new settings require a session reset.
  ///
  /// A changed hold time or password takes effect on the next connection. The router's password is changed at a
  /// different time, and the router resets the session then.
  fileprivate func needsNewSession(_ old: PeerSettings, _ agreement: SessionAgreement?) -> Bool {
    let new = self
    var old = old
    if let agreement, remoteAS.allows(agreement.peerAS, localAS: localAS) {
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
