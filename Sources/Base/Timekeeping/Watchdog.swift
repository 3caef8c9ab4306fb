internal import Synchronization

/// Detects a control loop that is stuck: one of its steps has begun, and has made no progress for ``timeout``.
///
/// An idle loop is not stuck. Neither is one that waits for the API server, because each request counts as progress and
/// has a shorter timeout.
///
/// The watchdog counts short sleeps instead of reading the clock, so its time passes only while the process can run. At
/// the lowest CPU limit, 1 ms in every 100 ms, one sleep ends in each period, and the timeout becomes ten times as long.
package final class Watchdog: Sendable {
  private struct State {
    /// The sum of the sleeps that have ended.
    var now = Duration.zero
    var lastStepID = 0
    /// The time of the last progress of each unfinished step.
    var progressTimes: [Int: Duration] = [:]
  }

  package static let timeout = Duration.seconds(120)
  /// The length of a sleep while no step has outlasted the previous one. Short sleeps cost more CPU time.
  private static let longSleep = Duration.seconds(10)
  private static let shortSleep = Duration.milliseconds(10)

  @TaskLocal private static var currentStep: (watchdog: Watchdog, id: Int)?

  private let time: TimeSource
  private let state = Mutex(State())

  package init(time: TimeSource = .system) { self.time = time }

  /// Whether an unfinished step has timed out. The long sleep during which it stalled does not count.
  package var isStuck: Bool { longestStall >= Self.timeout + Self.longSleep }

  private var longestStall: Duration {
    state.withLock { $0.now - ($0.progressTimes.values.min() ?? $0.now) }
  }

  /// Runs one step of the loop. Steps can run concurrently.
  package func watch<Value>(_ step: () async throws -> Value) async rethrows -> Value {
    let id = beginStep()
    defer { state.withLock { $0.progressTimes[id] = nil } }
    return try await Self.$currentStep.withValue((self, id)) { try await step() }
  }

  private func beginStep() -> Int {
    state.withLock {
      $0.lastStepID += 1
      $0.progressTimes[$0.lastStepID] = $0.now
      return $0.lastStepID
    }
  }

  /// Restarts the timeout of the unfinished step to which the calling task belongs, if any.
  package static func recordProgress() {
    guard let step = currentStep else { return }
    step.watchdog.state.withLock {
      if $0.progressTimes[step.id] != nil { $0.progressTimes[step.id] = $0.now }
    }
  }

  /// Runs until the task is canceled. Calls `onStuck` each time that ``isStuck`` becomes true.
  package func run(onStuck: () -> Void) async throws {
    while true {
      let wasStuck = isStuck
      let interval = longestStall == .zero || wasStuck ? Self.longSleep : Self.shortSleep
      try await time.sleep(for: interval)
      state.withLock { $0.now += interval }
      if isStuck, !wasStuck { onStuck() }
    }
  }
}
