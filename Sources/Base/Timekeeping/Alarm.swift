internal import Synchronization

/// The time limit of several steps that one task takes; see ``TimeSource/withAlarm(after:_:)``.
package final class Alarm: Sendable {
  private struct State {
    var hasRung = false
    var interrupt: (@Sendable () -> Void)?
  }

  package let deadline: ContinuousClock.Instant
  private let state = Mutex(State())

  init(deadline: ContinuousClock.Instant) { self.deadline = deadline }

  package var hasRung: Bool { state.withLock(\.hasRung) }

  /// Waits for one step. `interrupt` has to end it, and is called when the time is up or the task is cancelled.
  package func wait<Value>(
    for step: () async throws -> Value, interrupt: @escaping @Sendable () -> Void
  ) async rethrows -> Value {
    let hasRung = state.withLock { state in
      state.interrupt = interrupt
      return state.hasRung
    }
    if hasRung { interrupt() }
    return try await withTaskCancellationHandler(operation: step, onCancel: interrupt)
  }

  /// Runs one step in a task of its own, which is cancelled when the time is up.
  package func limit<Value: Sendable>(
    _ step: @escaping @Sendable () async throws -> Value
  ) async throws -> Value {
    let task = Task { try await step() }
    return try await wait {
      try await task.value
    } interrupt: {
      task.cancel()
    }
  }

  func ring() {
    let interrupt = state.withLock { state in
      state.hasRung = true
      return state.interrupt
    }
    interrupt?()
  }
}
