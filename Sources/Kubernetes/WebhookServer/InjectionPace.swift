/// Limits how fast two writers can overwrite each other's changes to an object. The first few repairs are immediate,
/// and later ones back off exponentially.
package struct InjectionPace: Sendable {
  package typealias Instant = ContinuousClock.Instant

  /// The number of consecutive repairs that are not delayed.
  private static let free = 5
  private static let longest = Duration.seconds(60)
  /// The time without a repair after which the backoff resets.
  private static let peace = Duration.seconds(300)

  private var count = 0
  private var last: Instant?

  package init() {}

  /// Returns the delay before the next repair, or zero if it may happen now.
  package func delay(at now: Instant) -> Duration {
    guard let last, count >= Self.free, last.duration(to: now) < Self.peace else { return .zero }
    let pause = min(Self.longest, .seconds(1 << min(6, count - Self.free)))
    return max(.zero, pause - last.duration(to: now))
  }

  /// Records a repair.
  package mutating func repaired(at now: Instant) {
    if let last, last.duration(to: now) >= Self.peace { count = 0 }
    count += 1
    last = now
  }
}
