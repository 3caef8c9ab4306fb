/// The packet and event counters of a session since it was created.
package struct SessionCounters: Hashable, Sendable {
  package var controlPacketsReceived = 0
  package var controlPacketsSent = 0
  package var echoPacketsReceived = 0
  package var echoPacketsSent = 0
  package var upEvents = 0
  package var downEvents = 0
  /// The number of packets from the peer that were dropped.
  package var packetsDropped = 0

  package init() {}
}

/// A snapshot of a session's state.
package struct SessionStatus: Hashable, Sendable {
  package var key: SessionKey
  /// Whether the session is single-hop or multihop. The kind may have been adopted from the peer.
  package var kind: SessionKind
  package var state: BFDSessionState
  package var stateChangedAt: ContinuousClock.Instant
  /// The reason why the session last went down, or `none` while it is up.
  package var diagnostic: Diagnostic
  /// The negotiated detection time, or nil while the peer is unknown.
  package var detectionTime: Duration?
  /// How long the peer takes to detect a failure of this end, or nil unless the session is up.
  package var remoteDetectionTime: Duration?
  package var counters: SessionCounters
  /// The most recently dropped packet from the peer.
  package var lastDrop: DroppedPacket?
  /// A human-readable reason why this end cannot send or listen.
  package var socketError: String?
  /// The UDP port that the session cannot bind because another process on this host is using it.
  package var conflictingPort: UInt16?

  package struct DroppedPacket: Hashable, Sendable {
    package var reason: DropReason
    /// The TTL or hop limit of the packet.
    package var timeToLive: Int32
  }
}
