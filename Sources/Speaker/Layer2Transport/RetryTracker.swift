import Timekeeping

/// Decides when to retry failed operations, and tracks which failures have been logged.
///
/// All failed operations are retried together. The backoff increases until all of them succeed.
struct RetryTracker {
  private let backoff = Backoff(initial: .milliseconds(100), cap: .seconds(60))
  private var generator = SystemRandomNumberGenerator()
  /// The failures that have been logged since the last fully successful attempt.
  private var loggedFailures: Set<String> = []
  private var failedAttempts = 0
  private var hasCurrentAttemptFailed = false

  /// Records a failure. Returns whether it still needs to be logged, and when to retry.
  mutating func recordFailure(
    _ failure: String, now: ContinuousClock.Instant
  ) -> (isNew: Bool, next: ContinuousClock.Instant) {
    if !hasCurrentAttemptFailed { failedAttempts += 1 }
    hasCurrentAttemptFailed = true
    let delay = backoff.delay(afterFailures: failedAttempts, using: &generator)
    return (loggedFailures.insert(failure).inserted, now + delay)
  }

  /// Marks the start of an attempt to retry all operations.
  mutating func beginAttempt() { hasCurrentAttemptFailed = false }

  /// Ends the attempt, and resets the backoff if no operation failed.
  mutating func endAttempt() {
    guard !hasCurrentAttemptFailed else { return }
    (loggedFailures, failedAttempts) = ([], 0)
  }
}
