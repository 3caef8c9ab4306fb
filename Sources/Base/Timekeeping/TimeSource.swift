#if canImport(Glibc)
  internal import Glibc
#else
  internal import Darwin
#endif

/// The injectable clocks for code that performs I/O: a monotonic clock for deadlines and sleeping, and the wall clock
/// for timestamps in objects. Tests pass a clock that they advance manually.
package struct TimeSource: Sendable {
  /// Calls an action at a deadline, and never before it returns. Returns a closure that cancels the call.
  package typealias Timer =
    @Sendable (ContinuousClock.Instant, @escaping @Sendable () -> Void) -> @Sendable () -> Void

  package let schedule: Timer
  private let readNow: @Sendable () -> ContinuousClock.Instant
  private let readWallClock: @Sendable () -> Duration
  private let sleepUntil: @Sendable (ContinuousClock.Instant) async throws -> Void
  /// The shared scheduler for timeouts, or nil when a test supplies a manual clock.
  private var deadlineScheduler: DeadlineScheduler?

  /// - Parameter timeSinceEpoch: A closure that returns the wall-clock time since the Unix epoch.
  package init<C: Clock>(
    clock: C, timeSinceEpoch: @escaping @Sendable () -> Duration = Self.systemTime
  ) where C.Instant == ContinuousClock.Instant {
    readNow = { clock.now }
    readWallClock = timeSinceEpoch
    sleepUntil = { try await clock.sleep(until: $0, tolerance: nil) }
    schedule = { deadline, action in
      let task = Task.detached {
        if (try? await clock.sleep(until: deadline, tolerance: nil)) != nil { action() }
      }
      return { task.cancel() }
    }
  }

  /// Creates the system's clocks with the given timer.
  package init(timer: @escaping Timer) {
    readNow = { .now }
    readWallClock = Self.systemTime
    sleepUntil = { try await ContinuousClock().sleep(until: $0) }
    schedule = timer
    deadlineScheduler = DeadlineScheduler(timer: timer)
  }

  /// The system's clocks.
  package static let system = TimeSource(timer: TimeSource(clock: ContinuousClock()).schedule)

  package var now: ContinuousClock.Instant { readNow() }
  /// The wall-clock time since the Unix epoch.
  package var timeSinceEpoch: Duration { readWallClock() }

  /// Sleeps until the deadline. Throws `CancellationError` if the task is canceled.
  package func sleep(until deadline: ContinuousClock.Instant) async throws {
    try await sleepUntil(deadline)
  }

  package func sleep(for duration: Duration) async throws {
    try await sleepUntil(now.advanced(by: duration))
  }

  /// Runs `body` with a timeout. If `duration` elapses, cancels `body` and returns `nil`.
  package func withTimeout<Value: Sendable>(
    _ duration: Duration, _ body: @escaping @Sendable () async throws -> Value
  ) async throws -> Value? {
    try await withAlarm(after: duration) { try await $0.run(body) }
  }

  /// Runs `body` in the calling task and passes it an alarm. The alarm interrupts any `Alarm.run` call in progress.
  /// Returns `nil` if `body` throws after the alarm has fired.
  package func withAlarm<Value>(
    after duration: Duration, _ body: (Alarm) async throws -> Value
  ) async throws -> Value? {
    let alarm = Alarm(deadline: now.advanced(by: duration))
    do {
      guard let deadlineScheduler else {
        async let _ = fireAtDeadline(alarm)
        return try await body(alarm)
      }
      let id = deadlineScheduler.add(alarm.deadline) { alarm.fire() }
      defer { deadlineScheduler.remove(id) }
      return try await body(alarm)
    } catch {
      guard alarm.hasFired, !Task.isCancelled else { throw error }
      return nil
    }
  }

  private func fireAtDeadline(_ alarm: Alarm) async throws {
    try await sleep(until: alarm.deadline)
    alarm.fire()
  }

  /// Returns the system's wall-clock time since the Unix epoch.
  @Sendable package static func systemTime() -> Duration {
    var time = timespec()
    clock_gettime(CLOCK_REALTIME, &time)
    return .seconds(time.tv_sec) + .nanoseconds(time.tv_nsec)
  }
}
