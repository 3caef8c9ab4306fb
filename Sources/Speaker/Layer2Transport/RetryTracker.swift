import Timekeeping

/// Decides when to retry failed operations, and tracks which failures have been logged.
///
/// All failed operations are retried together. The backoff increases until all of them succeed.
struct RetryTracker {
  private let backoff = Backoff(initial: .milliseconds(100), cap: .seconds(60))
  private var generator = SystemRandomNumberGenerator()
  /// The failures that have been logged and have occurred in every attempt since.
  private var loggedFailures: Set<String> = []
  private var failedAttempts = 0
  private var currentFailures: Set<String> = []

  /// Records a failure. Returns whether it still needs to be logged, and when to retry.
  mutating func recordFailure(
    _ failure: String, now: ContinuousClock.Instant
  ) -> (isNew: Bool, next: ContinuousClock.Instant) {
    if currentFailures.isEmpty { failedAttempts += 1 }
    currentFailures.insert(failure)
    let delay = backoff.delay(afterFailures: failedAttempts, using: &generator)
    return (loggedFailures.insert(failure).inserted, now + delay)
  }

  /// Marks the start of an attempt to retry all operations.
  mutating func beginAttempt() { currentFailures = [] }

  /// Ends the attempt, and resets the backoff if no operation failed.
  mutating func endAttempt() {
    loggedFailures = currentFailures
    if currentFailures.isEmpty { failedAttempts = 0 }
  }
}
