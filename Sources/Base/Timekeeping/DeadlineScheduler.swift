internal import Synchronization

/// Invokes callbacks at deadlines on the system's monotonic clock.
///
/// Nearly all deadlines, such as request timeouts, are removed before they expire. They therefore share one timer,
/// because a timer per request would cost more than processing the request's JSON.
final class DeadlineScheduler: Sendable {
  private struct State {
    var lastID: UInt64 = 0
    var entries: [UInt64: (deadline: ContinuousClock.Instant, expire: @Sendable () -> Void)] = [:]
    /// The earliest scheduled wake-up time, or nil if no timer is set.
    var nextWakeUpTime: ContinuousClock.Instant?
  }

  private let state = Mutex(State())
  private let timer: TimeSource.Timer

  init(timer: @escaping TimeSource.Timer) { self.timer = timer }

  /// Schedules a callback, and returns an ID that can be passed to ``remove(_:)``.
  func add(
    _ deadline: ContinuousClock.Instant, _ expire: @escaping @Sendable () -> Void
  ) -> UInt64 {
    let (id, isEarliest) = state.withLock { state in
      state.lastID += 1
      state.entries[state.lastID] = (deadline, expire)
      let isEarliest = state.nextWakeUpTime.map { deadline < $0 } ?? true
      if isEarliest { state.nextWakeUpTime = deadline }
      return (state.lastID, isEarliest)
    }
    if isEarliest { scheduleWakeUp(at: deadline) }
    return id
  }

  func remove(_ id: UInt64) { state.withLock { $0.entries[id] = nil } }

  private func scheduleWakeUp(at deadline: ContinuousClock.Instant) {
    _ = timer(deadline) { self.fireExpiredDeadlines(wakeUpTime: deadline) }
  }

  private func fireExpiredDeadlines(wakeUpTime deadline: ContinuousClock.Instant) {
    let now = ContinuousClock.now
    let (expired, next) = state.withLock { state in
      // Do nothing if this wake-up was superseded by the timer for an earlier deadline.
      guard state.nextWakeUpTime == deadline else {
        return ([@Sendable () -> Void](), nil as ContinuousClock.Instant?)
      }
      let expired = state.entries.filter { $0.value.deadline <= now }
      for id in expired.keys { state.entries[id] = nil }
      state.nextWakeUpTime = state.entries.values.map(\.deadline).min()
      return (expired.values.map(\.expire), state.nextWakeUpTime)
    }
    if let next { scheduleWakeUp(at: next) }
    for expire in expired { expire() }
  }
}
