#if canImport(Glibc)
  internal import Glibc
#else
  internal import Darwin
#endif

/// The clocks of a shell: a monotonic clock for deadlines and sleeping, and the wall clock for timestamps in objects.
/// Tests pass a clock that they move by hand.
package struct TimeSource: Sendable {
  private let readNow: @Sendable () -> ContinuousClock.Instant
  private let readWall: @Sendable () -> Duration
  private let sleepUntil: @Sendable (ContinuousClock.Instant) async throws -> Void
  /// Nil for the manual clocks of tests.
  private var deadlines: SharedDeadlines?

  /// - Parameter sinceEpoch: the wall clock, counted from 1970-01-01T00:00:00Z.
  package init<C: Clock>(
    clock: C, sinceEpoch: @escaping @Sendable () -> Duration = Self.systemTime
  ) where C.Instant == ContinuousClock.Instant {
    readNow = { clock.now }
    readWall = sinceEpoch
    sleepUntil = { try await clock.sleep(until: $0, tolerance: nil) }
  }

  /// The system's clocks.
  package static let system: TimeSource = {
    var time = TimeSource(clock: ContinuousClock())
    time.deadlines = SharedDeadlines()
    return time
  }()

  package var now: ContinuousClock.Instant { readNow() }
  /// The wall clock, counted from 1970-01-01T00:00:00Z.
  package var sinceEpoch: Duration { readWall() }

  /// Throws `CancellationError` when the task is cancelled.
  package func sleep(until deadline: ContinuousClock.Instant) async throws {
    try await sleepUntil(deadline)
  }

  package func sleep(for duration: Duration) async throws {
    try await sleepUntil(now.advanced(by: duration))
  }

  /// Runs `body` and cancels it once `duration` has passed; then it returns `nil`.
  ///
  /// - Parameter executor: the one that `body` prefers.
  package func limit<Value: Sendable>(
    _ duration: Duration, on executor: (any TaskExecutor)? = nil,
    _ body: @escaping @Sendable () async throws -> Value
  ) async throws -> Value? {
    if let deadlines { return try await limit(duration, by: deadlines, on: executor, body) }
    return try await withThrowingTaskGroup(of: Value?.self) { group in
      group.addTask(executorPreference: executor) { try await body() }
      group.addTask {
        try await sleep(for: duration)
        return nil
      }
      defer { group.cancelAll() }
      return try await group.next() ?? nil
    }
  }

  private func limit<Value: Sendable>(
    _ duration: Duration, by deadlines: SharedDeadlines, on executor: (any TaskExecutor)?,
    _ body: @escaping @Sendable () async throws -> Value
  ) async throws -> Value? {
    let task = Task(executorPreference: executor) { try await body() }
    let deadline = deadlines.add(now.advanced(by: duration)) { task.cancel() }
    let result = await withTaskCancellationHandler {
      await task.result
    } onCancel: {
      task.cancel()
    }
    let hasExpired = !deadlines.remove(deadline)
    if case .failure = result, hasExpired, !Task.isCancelled { return nil }
    return try result.get()
  }

  /// The system's wall clock, counted from 1970-01-01T00:00:00Z.
  @Sendable package static func systemTime() -> Duration {
    var time = timespec()
    clock_gettime(CLOCK_REALTIME, &time)
    return .seconds(time.tv_sec) + .nanoseconds(time.tv_nsec)
  }
}
