internal import Synchronization

/// A single deadline shared by several consecutive operations (steps) of a task; see
/// ``TimeSource/withAlarm(after:_:)``.
package final class Alarm: Sendable {
  private struct State {
    var hasFired = false
    var interruptCurrentStep: (@Sendable () -> Void)?
  }

  package let deadline: ContinuousClock.Instant
  private let state = Mutex(State())

  init(deadline: ContinuousClock.Instant) { self.deadline = deadline }

  package var hasFired: Bool { state.withLock(\.hasFired) }

  /// Runs one step in the calling task. `interrupt` is called when the deadline passes or the task is canceled, and
  /// must abort the step.
  package func wait<Value>(
    for step: () async throws -> Value, interrupt: @escaping @Sendable () -> Void
  ) async rethrows -> Value {
    let hasFired = state.withLock { state in
      state.interruptCurrentStep = interrupt
      return state.hasFired
    }
    if hasFired { interrupt() }
    return try await withTaskCancellationHandler(operation: step, onCancel: interrupt)
  }

  /// Runs one step in a separate task, which is canceled when the deadline passes.
  package func run<Value: Sendable>(
    _ step: @escaping @Sendable () async throws -> Value
  ) async throws -> Value {
    let task = Task { try await step() }
    return try await wait {
      try await task.value
    } interrupt: {
      task.cancel()
    }
  }

  func fire() {
    let interrupt = state.withLock { state in
      state.hasFired = true
      return state.interruptCurrentStep
    }
    interrupt?()
  }
}
