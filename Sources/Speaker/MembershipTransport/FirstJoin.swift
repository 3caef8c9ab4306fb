import Membership

/// Tracks whether the initial attempt to join the cluster has finished.
///
/// A member that has just started has no information about other members, and must not assume that it is alone. It
/// therefore waits until every peer has responded or failed. After the first response it waits only briefly, because
/// that peer's table contains the others. An overall timeout limits the wait.
struct FirstJoin {
  /// The timeout after the first response, and the overall timeout.
  struct Timeouts {
    var afterFirstAnswer: Duration
    var total: Duration
  }

  enum Step: Hashable {
    case wait
    /// Call ``timeIsOver()`` after this delay.
    case waitAtMost(Duration)
    case settled
  }

  private enum State {
    case waitingForPeers
    case joining(missing: Set<MemberAddress>, hasAnswer: Bool)
    case settled
  }

  private let timeouts: Timeouts
  private var state = State.waitingForPeers

  init(timeouts: Timeouts) {
    self.timeouts = timeouts
  }

  var isSettled: Bool {
    if case .settled = state { true } else { false }
  }

  /// Starts waiting for the initial set of peers. Later calls have no effect.
  mutating func begin(_ peers: Set<MemberAddress>) -> Step {
    guard case .waitingForPeers = state else { return .wait }
    guard !peers.isEmpty else { return settle() }
    state = .joining(missing: peers, hasAnswer: false)
    return .waitAtMost(timeouts.total)
  }

  mutating func answered(_ peer: MemberAddress) -> Step {
    guard case .joining(var missing, let hadAnswer) = state else { return .wait }
    missing.remove(peer)
    guard !missing.isEmpty else { return settle() }
    state = .joining(missing: missing, hasAnswer: true)
    return hadAnswer ? .wait : .waitAtMost(timeouts.afterFirstAnswer)
  }

  mutating func failed(_ peer: MemberAddress) -> Step {
    guard case .joining(var missing, let hasAnswer) = state else { return .wait }
    missing.remove(peer)
    guard !missing.isEmpty else { return settle() }
    state = .joining(missing: missing, hasAnswer: hasAnswer)
    return .wait
  }

  mutating func timeIsOver() -> Step {
    guard case .joining = state else { return .wait }
    return settle()
  }

  private mutating func settle() -> Step {
    state = .settled
    return .settled
  }
}
