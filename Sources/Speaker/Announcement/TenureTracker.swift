/// Tracks the ``SpeakerMetadata/Tenure`` that this speaker publishes, so that a node in a restart loop does not receive
/// addresses after every restart.
package struct TenureTracker: Sendable {
  /// How long this speaker reports itself as starting. More speakers may still join during this period.
  package static let startupPeriod = Duration.seconds(10)
  /// How long a speaker counts as new after it joins. After this period, it receives addresses like any other
  /// speaker.
  package static let probationPeriod = Duration.seconds(60)

  private let startTime: ContinuousClock.Instant
  private var lastJoinTime: ContinuousClock.Instant
  /// Whether the cluster had another member at the last update.
  private var hadPeers = false
  private var wasIsolated = false

  package init(now: ContinuousClock.Instant) {
    startTime = now
    lastJoinTime = now
  }

  /// Records whether this node sees other members. A node that rejoins after a partition counts as new.
  package mutating func update(hasPeers: Bool, now: ContinuousClock.Instant) {
    if hasPeers, wasIsolated { lastJoinTime = now }
    wasIsolated = !hasPeers && (hadPeers || wasIsolated)
    hadPeers = hasPeers
  }

  package func tenure(now: ContinuousClock.Instant) -> SpeakerMetadata.Tenure {
    if now - startTime < Self.startupPeriod { return .starting }
    return now - lastJoinTime < Self.probationPeriod ? .new : .settled
  }

  /// Returns the time until the tenure changes, or nil if it is settled.
  package func timeUntilChange(now: ContinuousClock.Instant) -> Duration? {
    switch tenure(now: now) {
    case .starting: Self.startupPeriod - (now - startTime)
    case .new: Self.probationPeriod - (now - lastJoinTime)
    case .settled: nil
    }
  }
}
