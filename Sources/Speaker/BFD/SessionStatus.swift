/// The packet and event counters of a session since it was created.
package struct SessionCounters: Hashable, Sendable {
  package var controlPacketsReceived = 0
  package var controlPacketsSent = 0
  package var echoPacketsReceived = 0
  package var echoPacketsSent = 0
  package var upEvents = 0
  package var downEvents = 0
  /// Packets of the peer that were dropped.
  package var dropped = 0

  package init() {}
}

/// The state of a session at one moment.
package struct SessionStatus: Hashable, Sendable {
  package var key: SessionKey
  /// The kind of the session, which may have been adopted from the peer.
  package var kind: SessionKind
  package var state: BFDSessionState
  package var stateChangedAt: ContinuousClock.Instant
  /// The reason why the session last went down, or `none` while it is up.
  package var diagnostic: Diagnostic
  /// Nil while the peer is unknown.
  package var detectionTime: Duration?
  package var counters: SessionCounters
  /// The last dropped packet of the peer.
  package var lastDrop: Drop?
  /// A human-readable reason why this end cannot send or listen.
  package var socketError: String?
  /// The UDP port that the session needs, if another process on this host is using it.
  package var conflictingPort: UInt16?

  package struct Drop: Hashable, Sendable {
    package var reason: DropReason
    /// The TTL or hop limit of the packet.
    package var timeToLive: Int32
  }
}
