package import BGP
package import ClusterConfiguration
import MetalLBAPI
import NetworkAddresses

/// Tracks a speaker's BGP sessions in FRR, and derives events by comparing successive status reports.
package struct FRRSessionTracker: Sendable {
  /// The delay before reporting that a session has failed to come up.
  package static let failureReportDelay = Duration.seconds(10)

  fileprivate struct Entry {
    var status: PeerStatus
    var establishedAt: Int64?
    /// The last reported failure.
    var reportedFailure: SessionFailure?
  }

  /// The tracked sessions, keyed by VRF and neighbor so that the key does not change when a peer is renamed.
  private var entries: [[String]: Entry] = [:]

  package init() {}

  /// The peers that are configured in FRR, sorted by name.
  package var peers: [PeerStatus] {
    entries.values.map(\.status).sorted { $0.name < $1.name }
  }

  /// Records the latest session states.
  ///
  /// - Parameter timeSinceEpoch: The wall-clock time at `now`, measured from the Unix epoch.
  /// - Returns: The events since the last call.
  package mutating func update(
    _ sessions: [FRRSessionState], of peers: [ConfiguredPeer], now: ContinuousClock.Instant,
    timeSinceEpoch: Duration
  ) -> [PeerReport] {
    let known = Dictionary(sessions.map { ([$0.vrf, $0.neighbor], $0) }) { first, _ in first }
    var updated: [[String]: Entry] = [:]
    var reports: [PeerReport] = []
    for peer in peers {
      let key = [peer.vrf, peer.frrName]
      guard let session = known[key] else { continue }
      let before = entries[key]
      var entry = Entry(session, of: peer, before: before, now: now, timeSinceEpoch: timeSinceEpoch)
      if let event = entry.event(since: before, now: now) {
        reports.append(PeerReport(peer: peer.name, event: event))
      }
      updated[key] = entry
    }
    entries = updated
    return reports
  }
}

extension FRRSessionTracker.Entry {
  fileprivate init(
    _ session: FRRSessionState, of peer: ConfiguredPeer, before: Self?,
    now: ContinuousClock.Instant, timeSinceEpoch: Duration
  ) {
    let state = SessionState(rawValue: session.state.rawValue) ?? .idle
    // Ignore a time that is not plausible, so that calculations with it cannot overflow.
    establishedAt = session.establishedAt.flatMap { 0..<1 << 40 ~= $0 ? $0 : nil }
    let age = establishedAt.map { max(.zero, timeSinceEpoch - .seconds($0)) } ?? .zero
    // FRR derives this time from the session's uptime, so it can be off by a second.
    if let known = before?.establishedAt, let new = establishedAt, abs(known - new) <= 2 {
      establishedAt = known
    }
    let isSame = before?.status.state == state && before?.establishedAt == establishedAt
    status = PeerStatus(
      name: peer.name, port: peer.port, state: state,
      // Keep the previous timestamp while the state is unchanged, so that the value shown to users does not drift.
      stateChangedAt: isSame ? before?.status.stateChangedAt ?? now : now - age)
    status.hasCounters = false
    if case .address(let address) = peer.endpoint { status.address = address }
    status.isPathUp = session.isPathUp
    status.lastFailure = session.lastReset.map { FRROutput.failure(forReset: $0) }
    // Even after the session is up, FRR keeps reporting why it initially could not connect.
    if state == .established, case .notConnected = status.lastFailure { status.lastFailure = nil }
    if state != .established {
      status.failingSince = before?.status.failingSince ?? now
    }
    reportedFailure = before?.reportedFailure
  }

  /// Returns the event for the change since the last report. A session that is already up in the first report yields
  /// only `synchronized`.
  fileprivate mutating func event(
    since before: Self?, now: ContinuousClock.Instant
  ) -> PeerReport.Event? {
    let failure = status.lastFailure ?? .connectionLost
    guard let failingSince = status.failingSince else {
      reportedFailure = nil
      guard let before else { return .synchronized }
      let isSame =
        before.status.state == .established && before.establishedAt == establishedAt
      // BFD comes up some time after the BGP session. There is no BFD event, so report the change as `synchronized`.
      let isNewPath = before.status.isPathUp != status.isPathUp
      return isSame ? isNewPath ? .synchronized : nil : .established(nil)
    }
    if before?.status.state == .established {
      reportedFailure = failure
      return .lost(failure)
    }
    guard reportedFailure != failure, now - failingSince >= FRRSessionTracker.failureReportDelay
    else {
      return before.map { $0.status.isPathUp != status.isPathUp } == true ? .synchronized : nil
    }
    reportedFailure = failure
    return .failed(failure)
  }
}

extension ConfiguredPeer {
  /// Whether FRR announces a route to the peer.
  package func isAdvertisedByFRR(_ route: RouteAnnouncement) -> Bool {
    route.peers.contains(name) && families.contains(route.prefix.family)
  }
}
