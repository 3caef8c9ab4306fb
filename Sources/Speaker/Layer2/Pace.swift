/// A rate limiter for frames that allows a burst and then one frame per interval, so that switches drop none.
struct Pace: Sendable {
  private let burst: Int
  private let interval: Duration
  /// The time by which the frames sent so far would have been sent at the steady rate. It is in the future during a
  /// burst.
  private var time: ContinuousClock.Instant?

  init(burst: Int, interval: Duration) {
    self.burst = max(1, burst)
    self.interval = interval
  }

  /// The time from which the next frame is allowed; nil before the first.
  var opens: ContinuousClock.Instant? {
    time.map { $0 - interval * (burst - 1) }
  }

  func allows(at now: ContinuousClock.Instant) -> Bool {
    opens.map { $0 <= now } ?? true
  }

  mutating func spend(at now: ContinuousClock.Instant) {
    time = max(time ?? now, now) + interval
  }
}
