/// A token bucket that allows a burst of events, and then one event per interval.
///
/// It uses the generic cell rate algorithm, so it needs no timer. The caller passes in the current time.
package struct RateLimiter: Sendable {
  private let interval: Duration
  /// The burst tolerance: how much earlier an event may occur than the steady rate would allow.
  private let tolerance: Duration
  /// When the bucket will be full again, or nil before the first event.
  private var refillTime: ContinuousClock.Instant?

  /// - Parameters:
  ///   - burst: The number of events that may happen back to back. Values below 1 count as 1.
  ///   - interval: The time between events after the burst.
  package init(burst: Int, interval: Duration) {
    self.interval = interval
    tolerance = interval * (max(1, burst) - 1)
  }

  /// The earliest time at which the next event is allowed, or nil before the first event.
  package var nextAllowedTime: ContinuousClock.Instant? { refillTime.map { $0 - tolerance } }

  /// Returns whether an event is allowed, without recording it.
  package func allows(at now: ContinuousClock.Instant) -> Bool {
    nextAllowedTime.map { $0 <= now } ?? true
  }

  /// Records an event, even if it exceeds the limit.
  package mutating func record(at now: ContinuousClock.Instant) {
    refillTime = max(refillTime ?? now, now) + interval
  }

  /// Records an event and returns `true` if the rate limit allows it. Otherwise, returns `false`.
  package mutating func tryAcquire(at now: ContinuousClock.Instant) -> Bool {
    guard allows(at: now) else { return false }
    record(at: now)
    return true
  }
}

/// A rate limiter that allows an initial burst and then doubles the minimum interval after each event. It resets
/// after an idle period.
package struct BackoffLimiter: Sendable {
  /// A limiter for reverting another writer's changes to an API object. It keeps the two writers from overwriting each
  /// other in a tight loop.
  package static let repairs = BackoffLimiter(
    burstSize: 5, burstInterval: .zero, backoffRange: .seconds(1) ... .seconds(60),
    resetAfter: .seconds(300))

  private let burstSize: Int
  private let burstInterval: Duration
  private let backoffRange: ClosedRange<Duration>
  private let resetAfter: Duration
  private var eventCount = 0
  /// The time of the latest event.
  package private(set) var lastEventTime: ContinuousClock.Instant?

  /// - Parameters:
  ///   - burstSize: The number of events before the backoff starts.
  ///   - burstInterval: The minimum interval between events during the burst.
  ///   - backoffRange: The initial and maximum intervals after the burst.
  ///   - resetAfter: How long the limiter must be idle before it allows a new burst.
  package init(
    burstSize: Int, burstInterval: Duration, backoffRange: ClosedRange<Duration>,
    resetAfter: Duration
  ) {
    self.burstSize = burstSize
    self.burstInterval = burstInterval
    self.backoffRange = backoffRange
    self.resetAfter = resetAfter
  }

  /// Returns the delay before the next event, or zero if it may happen now.
  package func delay(at now: ContinuousClock.Instant) -> Duration {
    guard let lastEventTime, now - lastEventTime < resetAfter else { return .zero }
    let interval =
      eventCount < burstSize
      ? burstInterval
      : min(
        backoffRange.upperBound, backoffRange.lowerBound * (1 << min(30, eventCount - burstSize)))
    return max(.zero, lastEventTime + interval - now)
  }

  /// Records an event.
  package mutating func record(at now: ContinuousClock.Instant) {
    if let lastEventTime, now - lastEventTime >= resetAfter { eventCount = 0 }
    eventCount += 1
    lastEventTime = now
  }
}
