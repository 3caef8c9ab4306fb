/// Tracks the tenure that this speaker publishes, so that a node in a restart loop does not receive addresses after
/// every restart.
package struct TenureClock: Sendable {
  /// The time after the start in which other speakers may still be starting, too.
  package static let start = Duration.seconds(10)
  /// The time after which a speaker receives addresses like any other.
  package static let probation = Duration.seconds(60)

  private let begin: ContinuousClock.Instant
  private var lastReturn: ContinuousClock.Instant
  /// Whether there was another member at the last call.
  private var hadCompany = false
  private var wasAlone = false

  package init(now: ContinuousClock.Instant) {
    begin = now
    lastReturn = now
  }

  /// Records whether this node sees other members. A node that rejoins after a partition counts as new.
  package mutating func note(hasCompany: Bool, now: ContinuousClock.Instant) {
    if hasCompany, wasAlone { lastReturn = now }
    wasAlone = !hasCompany && (hadCompany || wasAlone)
    hadCompany = hasCompany
  }

  package func tenure(now: ContinuousClock.Instant) -> SpeakerMetadata.Tenure {
    if now - begin < Self.start { return .starting }
    return now - lastReturn < Self.probation ? .new : .settled
  }

  /// Returns the time until the tenure changes, or nil if it is settled.
  package func timeToNext(now: ContinuousClock.Instant) -> Duration? {
    switch tenure(now: now) {
    case .starting: Self.start - (now - begin)
    case .new: Self.probation - (now - lastReturn)
    case .settled: nil
    }
  }
}
