import Membership

/// Tracks whether the initial attempt to join the cluster has finished.
///
/// A member that has just started has no information about other members, and must not assume that it is alone. It
/// therefore waits until every peer has responded or failed. After the first response it waits only briefly, because
/// the response lists all other members. An overall timeout limits the wait.
struct InitialJoin {
  /// The timeout after the first response. A running peer responds within a few round trips.
  private static let timeoutAfterFirstResponse = Duration.milliseconds(500)
  private static let totalTimeout = Duration.seconds(3)

  enum NextStep: Hashable {
    case wait
    /// Call ``timedOut()`` after this delay.
    case waitAtMost(Duration)
    case complete
  }

  private enum State {
    case waitingForPeers
    case joining(missing: Set<MemberAddress>, hasResponse: Bool)
    case complete
  }

  private var state = State.waitingForPeers

  var isComplete: Bool {
    if case .complete = state { true } else { false }
  }

  /// Starts waiting for the initial set of peers. Later calls have no effect.
  mutating func begin(_ peers: Set<MemberAddress>) -> NextStep {
    guard case .waitingForPeers = state else { return .wait }
    guard !peers.isEmpty else { return finish() }
    state = .joining(missing: peers, hasResponse: false)
    return .waitAtMost(Self.totalTimeout)
  }

  mutating func peerResponded(_ peer: MemberAddress) -> NextStep {
    guard case .joining(var missing, let hadResponse) = state else { return .wait }
    missing.remove(peer)
    guard !missing.isEmpty else { return finish() }
    state = .joining(missing: missing, hasResponse: true)
    return hadResponse ? .wait : .waitAtMost(Self.timeoutAfterFirstResponse)
  }

  mutating func peerFailed(_ peer: MemberAddress) -> NextStep {
    guard case .joining(var missing, let hasResponse) = state else { return .wait }
    missing.remove(peer)
    guard !missing.isEmpty else { return finish() }
    state = .joining(missing: missing, hasResponse: hasResponse)
    return .wait
  }

  mutating func timedOut() -> NextStep {
    guard case .joining = state else { return .wait }
    return finish()
  }

  private mutating func finish() -> NextStep {
    state = .complete
    return .complete
  }
}
