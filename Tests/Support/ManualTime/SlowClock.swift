/// A clock that runs at one fifth of real time. It uses the instants of `ContinuousClock`, so that it can replace that
/// clock.
///
/// Use this clock when the code under test needs its timers to run, but has a short timeout that must not expire on a
/// busy machine.
package struct SlowClock: Clock {
  package typealias Instant = ContinuousClock.Instant
  package typealias Duration = Swift.Duration

  private static let slowdown = 5

  private let start = ContinuousClock.now

  package init() {}

  package var now: Instant { start + (ContinuousClock.now - start) / Self.slowdown }
  package var minimumResolution: Duration { ContinuousClock().minimumResolution }

  package func sleep(until deadline: Instant, tolerance: Duration?) async throws {
    try await ContinuousClock().sleep(
      until: start + (deadline - start) * Self.slowdown, tolerance: tolerance)
  }
}
