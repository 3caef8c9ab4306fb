import ManualTime
import Testing
import Timekeeping

@Suite struct TimeLimitTests {
  private struct TestError: Error {}

  /// Covers both code paths: the system clock shares one timer among all timeouts, whereas other clocks do not.
  @Test func `A body that finishes in time returns its value or throws its error`() async throws {
    for time in [TimeSource.system, TimeSource(clock: ManualClock())] {
      #expect(try await time.withTimeout(.seconds(60)) { 7 } == 7)
      await #expect(throws: TestError.self) {
        try await time.withTimeout(.seconds(60)) { throw TestError() }
      }
    }
  }

  @Test func `Bodies that time out are canceled without affecting the others`() async throws {
    let values = try await withThrowingTaskGroup(of: Int?.self) { group in
      for index in 0..<200 {
        group.addTask {
          // Every other task has a short timeout and a body that runs until it is canceled.
          try await TimeSource.system.withTimeout(
            .milliseconds(index % 2 == 0 ? 60_000 : 10 + index)
          ) {
            try await Task.sleep(for: index % 2 == 0 ? .milliseconds(300) : .seconds(600))
            return index
          }
        }
      }
      return try await group.reduce(into: []) { $0.append($1) }
    }
    #expect(values.compactMap(\.self).sorted() == Array(stride(from: 0, to: 200, by: 2)))
  }

  @Test func `One alarm limits all steps, including those that start after it fires`() async throws
  {
    let clock = ManualClock()
    let result: Void? = try await TimeSource(clock: clock).withAlarm(after: .seconds(5)) { alarm in
      #expect(try await alarm.run { 7 } == 7)
      await clock.waitForSleepers()
      clock.advance(by: .seconds(5))
      try? await alarm.run { try await Latch().wait() }
      #expect(alarm.hasFired)
      try await alarm.run { try await Latch().wait() }
    }
    #expect(result == nil)
  }

  @Test func `Canceling the caller cancels the body and is not reported as a timeout`() async throws
  {
    let task = Task {
      try await TimeSource.system.withTimeout(.seconds(60)) {
        try await Task.sleep(for: .seconds(600))
      }
    }
    task.cancel()
    await #expect(throws: CancellationError.self) { try await task.value }
  }
}
