/// Rate-limits the peer queries that claims by unknown hosts trigger on an interface.
///
/// Each query sends frames for every peer, and an attacker can forge any number of hosts. The interval therefore grows
/// to at most 30 s after several consecutive queries, and is reset after a minute without an unknown host.
struct InquiryPace: Sendable {
  static let interval = Duration.milliseconds(500)
  private static let longest = Duration.seconds(30)
  private static let rest = Duration.seconds(60)
  /// The number of queries at the shortest interval, since several interfaces and nodes may appear at the same time.
  private static let burst = 8

  private var last: ContinuousClock.Instant?
  private var count = 0

  /// Returns the time of the next query, and whether this call scheduled it.
  mutating func next(now: ContinuousClock.Instant) -> (due: ContinuousClock.Instant, isNew: Bool) {
    guard let last else {
      self.last = now
      return (now, true)
    }
    if last > now { return (last, false) }
    count = now - last >= Self.rest ? 0 : count + 1
    let interval = min(Self.longest, Self.interval * (1 << min(6, max(0, count - Self.burst))))
    let due = max(now, last + interval)
    self.last = due
    return (due, true)
  }
}
