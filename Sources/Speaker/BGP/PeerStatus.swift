package import BGPMessages
package import NetworkAddresses

/// A snapshot of a peer's state, for status objects, metrics and display.
package struct PeerStatus: Sendable, Hashable {
  package var name: String
  /// The address of the peer, or nil if an unnumbered peer has not been discovered yet.
  package var address: IPAddress?
  package var port: UInt16
  package var state: SessionState
  /// The time when the peer entered the current state.
  package var stateChangedAt: ContinuousClock.Instant
  /// The negotiated parameters, while the session is Established.
  package var negotiated: NegotiatedParameters?
  /// The number of prefixes advertised to the peer.
  package var announcedPrefixCount = 0
  /// The number of prefixes whose announcement or withdrawal has not been written yet.
  package var pendingPrefixCount = 0
  /// Negotiated families whose routes cannot be advertised because this node has no next hop for them.
  package var familiesWithoutNextHop: Set<AddressFamily> = []
  /// The subset of ``familiesWithoutNextHop`` for which routes are actually being withheld.
  package var withheldFamilies: Set<AddressFamily> = []
  package var counters = MessageCounters()
  /// The most recent failure, which explains why there is no session or why the previous session ended.
  package var lastFailure: SessionFailure?
  /// The last NOTIFICATION received since a session was last established. Cleared once the peer's BGP process has
  /// exited.
  package var lastNotification: NotificationMessage?
  /// Whether the last session or attempt failed with ``SessionFailure/noResponse``. Some peers reject connections for a
  /// while afterward.
  package var wasUnresponsive = false
  /// The time when the current run of failures began, or nil while the session is up.
  package var failingSince: ContinuousClock.Instant?
  /// Whether BFD reports the path to the peer as up. Nil unless FRR runs the session and reports a BFD state.
  package var isPathUp: Bool?
  /// The reason why the peer cannot connect even though ``PeerSettings/acceptsConnections`` allows it. Nil if the peer
  /// can connect, or if incoming connections are disabled.
  package var listenError: ListenFailure?
  /// The number of sessions established since the peer was added.
  package var sessionCount = 0
  /// Whether ``counters`` and ``sessionCount`` are maintained. False if FRR runs the session.
  package var hasCounters = true

  package init(
    name: String, port: UInt16, state: SessionState, stateChangedAt: ContinuousClock.Instant
  ) {
    self.name = name
    self.port = port
    self.state = state
    self.stateChangedAt = stateChangedAt
  }

  /// The failure that is most useful to show. It may be an earlier NOTIFICATION, because some peers send the reason
  /// once and then close later connections silently.
  package var mostRelevantFailure: SessionFailure? {
    guard lastFailure == .rejected || lastFailure == .connectionLost, let lastNotification else {
      return lastFailure == .rejected && wasUnresponsive ? .noResponse : lastFailure
    }
    // A plain Cease does not explain later rejections unless it includes a shutdown communication (RFC 9003).
    return lastFailure == .rejected && lastNotification.isCeaseWithoutReason
      ? .rejectedAfterCease(lastNotification) : .notification(lastNotification)
  }
}

extension NotificationMessage {
  /// Whether this is a Cease that neither reports an exceeded prefix limit nor includes a shutdown communication.
  fileprivate var isCeaseWithoutReason: Bool {
    code == 6 && cease != .maximumPrefixes && (shutdownCommunication ?? "").isEmpty
  }
}

/// Counts of messages since the peer was added.
package struct MessageCounters: Sendable, Hashable {
  package struct CountsByType: Sendable, Hashable {
    package var opens = 0
    package var updates = 0
    package var notifications = 0
    package var keepalives = 0
    package var routeRefreshes = 0

    package var total: Int { opens + updates + notifications + keepalives + routeRefreshes }
  }

  package var sent = CountsByType()
  package var received = CountsByType()
}

/// An event that concerns one peer.
package struct PeerReport: Sendable, Hashable {
  package enum Event: Sendable, Hashable {
    /// A session was established. The negotiated parameters are nil if another process runs the session.
    case established(NegotiatedParameters?)
    /// An Established session went down.
    case lost(SessionFailure)
    /// A connection attempt failed for a different reason than the previous attempt.
    case failed(SessionFailure)
    /// The routes of a family are withheld because this node has no next hop for that family.
    case noNextHop(AddressFamily)
    /// All pending announcements and withdrawals have been sent to the peer.
    case synchronized
    /// ``PeerStatus/listenError`` was set, changed or cleared. This speaker initiates connections in any case.
    case listenErrorChanged
  }

  package var peer: String
  package var event: Event

  package init(peer: String, event: Event) {
    self.peer = peer
    self.event = event
  }
}

/// A change in the path to a peer, as reported by BFD. Administratively disabling a BFD session is not a path change.
package enum PathChange: Sendable, Hashable {
  case up
  case down
  /// The peer's BFD session restarted, but the path still works. Some routers do this when the BGP session is
  /// established.
  case restarted
}

/// Specifies how the speaker closes its sessions when it shuts down.
package enum BGPShutdownMode: Sendable, Hashable {
  /// The process is about to restart. Peers that support graceful restart retain the routes in the meantime.
  case restart
  /// The node is being taken out of service. Routes are first advertised with a lower preference and then withdrawn.
  case drain
  /// The routes are withdrawn immediately.
  case withdraw
}
