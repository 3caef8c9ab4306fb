/// Exponential backoff with jitter. Delays grow from `initial` by `factor` up to `cap`, and each delay is shortened by
/// a random amount, so that clients that failed together do not retry together.
///
/// The policy is stateless: the caller counts its failures and supplies the random number generator.
package struct Backoff: Sendable, Hashable {
  /// The delay after the first failure, before jitter.
  package var initial: Duration
  /// The multiplier applied to the delay after each failure. Values below 1 count as 1.
  package var factor: Double
  /// The maximum delay.
  package var cap: Duration
  /// The largest fraction of a delay that jitter can subtract, from 0 to 1.
  package var jitter: Double

  package init(initial: Duration, factor: Double = 2, cap: Duration, jitter: Double = 0.1) {
    self.initial = initial
    self.factor = factor
    self.cap = cap
    self.jitter = jitter
  }

  /// Returns the delay after the given number of consecutive failures, or zero if there were none.
  package func delay(
    afterFailures failures: Int, using generator: inout some RandomNumberGenerator
  ) -> Duration {
    guard failures > 0 else { return .zero }
    let jitterFraction = min(max(jitter, 0), 1)
    let full = baseDelay(afterFailures: failures)
    guard jitterFraction > 0 else { return full }
    // The multiplication uses `Double`, and rounding must not push the result above the cap.
    return min(full, full * Double.random(in: (1 - jitterFraction)...1, using: &generator))
  }

  /// The delay without jitter.
  private func baseDelay(afterFailures failures: Int) -> Duration {
    guard initial > .zero else { return .zero }
    guard factor > 1 else { return min(initial, cap) }
    var delay = initial
    for _ in 1..<failures {
      // Stop before the product overflows `Duration`.
      guard delay < cap, delay < cap / factor else { return cap }
      delay = delay * factor
    }
    return min(delay, cap)
  }
}
