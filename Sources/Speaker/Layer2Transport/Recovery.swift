import Timekeeping

/// Decides when to retry failed operations, and tracks which failures have been logged.
///
/// All failed operations are retried together, with a delay that grows as long as any of them fails.
struct Recovery {
  private let backoff = Backoff(initial: .milliseconds(100), cap: .seconds(60))
  private var generator = SystemRandomNumberGenerator()
  /// The failures since the last complete success.
  private var said: Set<String> = []
  private var failedAttempts = 0
  private var hasFailed = false

  /// Records a failure. Returns whether it still needs to be logged, and when to retry.
  mutating func note(
    _ failure: String, now: ContinuousClock.Instant
  ) -> (isNews: Bool, next: ContinuousClock.Instant) {
    if !hasFailed { failedAttempts += 1 }
    hasFailed = true
    let delay = backoff.delay(afterFailures: failedAttempts, using: &generator)
    return (said.insert(failure).inserted, now + delay)
  }

  /// Starts another attempt for all operations.
  mutating func begin() { hasFailed = false }

  /// Ends the attempt.
  mutating func end() {
    guard !hasFailed else { return }
    (said, failedAttempts) = ([], 0)
  }
}
