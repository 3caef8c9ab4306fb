private import Synchronization

/// A client that sends requests continuously.
final class LoadGenerator: Sendable {
  private struct State {
    var counts = RequestCounts()
    var lastLossTime: ContinuousClock.Instant?
    var waiters: [(after: ContinuousClock.Instant, signal: AsyncStream<Void>.Continuation)] = []
    var hasEnded = false
  }

  private let state = Mutex(State())

  /// Sends requests until the task is canceled.
  func run(_ host: ClientHost, _ address: String) async throws {
    defer { finish() }
    while !Task.isCancelled {
      let begin = ContinuousClock.now
      let outcome = (try? await host.sendRequest(address)) ?? .failedToConnect
      if Task.isCancelled { return }
      state.withLock { state in
        state.counts.attempts += 1
        switch outcome {
        case .succeeded:
          for waiter in state.waiters where waiter.after <= begin { waiter.signal.finish() }
          state.waiters.removeAll { $0.after <= begin }
          return
        case .interrupted: state.counts.interrupted += 1
        case .failedToConnect: state.counts.failedToConnect += 1
        }
        state.lastLossTime = .now
      }
    }
  }

  private func finish() {
    state.withLock { state in
      state.hasEnded = true
      for waiter in state.waiters { waiter.signal.finish() }
    }
  }

  /// Waits for a response to a request that started after this call.
  func waitForResponse() async throws {
    let (completion, signal) = AsyncStream.makeStream(of: Void.self)
    state.withLock { state in
      if state.hasEnded { signal.finish() } else { state.waiters.append((.now, signal)) }
    }
    let timeout: BackgroundTask = {
      try await Task.sleep(for: .stepTimeout)
      throw ScenarioError.timedOut(
        what: "a response from the Service", after: .stepTimeout, last: "")
    }
    try await withBackgroundTasks([timeout]) { for await _ in completion {} }
    try Task.checkCancellation()
  }

  /// The time of the last failed request.
  var lastLossTime: ContinuousClock.Instant? { state.withLock { $0.lastLossTime } }

  /// Returns the number of requests and losses since the last call.
  func takeCounts() -> RequestCounts { state.withLock { exchange(&$0.counts, with: .init()) } }

  /// Waits for a successful request and then returns the counts, so that an outage in progress is counted in full.
  func takeCountsAfterResponse() async throws -> RequestCounts {
    try await waitForResponse()
    return takeCounts()
  }
}
