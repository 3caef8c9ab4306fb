/// Tracks the timeout of a suspicion and the members that raised it. As in the Lifeguard extensions to SWIM,
/// confirmations from other members shorten the timeout.
struct Suspicion: Hashable, Sendable {
  private let requiredConfirmations: Int
  private let minimumTimeout: Duration
  private let maximumTimeout: Duration
  private var startTime: ContinuousClock.Instant
  private var accusers: Set<String>

  /// Creates a suspicion. The first accuser does not count as a confirmation.
  init(
    by accuser: String, expectedConfirmations: Int, minimumTimeout: Duration,
    maximumTimeout: Duration,
    now: ContinuousClock.Instant
  ) {
    requiredConfirmations = expectedConfirmations
    self.minimumTimeout = minimumTimeout
    self.maximumTimeout = maximumTimeout
    startTime = now
    accusers = [accuser]
  }

  private var confirmationCount: Int { accusers.count - 1 }

  /// The time at which the member is declared dead.
  var deadline: ContinuousClock.Instant {
    guard requiredConfirmations > 0 else { return startTime + minimumTimeout }
    return startTime
      + remainingSuspicionTime(
        confirmations: confirmationCount, expected: requiredConfirmations, elapsed: .zero,
        minimum: minimumTimeout,
        maximum: maximumTimeout)
  }

  /// Adds a confirmation. Returns false if there are already enough confirmations or the accuser is a duplicate.
  mutating func confirm(by accuser: String) -> Bool {
    guard confirmationCount < requiredConfirmations else { return false }
    return accusers.insert(accuser).inserted
  }

  /// Restarts the timeout and keeps the accusers.
  mutating func restart(now: ContinuousClock.Instant) {
    startTime = now
  }
}
