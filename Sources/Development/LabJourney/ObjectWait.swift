internal import ControllerRuntime
internal import KubernetesAPI
internal import KubernetesClient
internal import Logging

/// The reason why a scenario stopped early.
package enum ScenarioError: Error, Sendable, CustomStringConvertible {
  /// A wait timed out. `what` completes the phrase "waiting for", and `last` describes the last observed state.
  case timedOut(what: String, after: Duration, last: String)
  /// A step had an unexpected result.
  case failed(String)

  package var description: String {
    switch self {
    case .timedOut(let what, let limit, let last):
      "timed out after \(limit.secondsText) waiting for \(what)\(last.isEmpty ? "" : "; \(last)")"
    case .failed(let what): what
    }
  }
}

extension APIClient {
  /// Waits until an object satisfies `predicate`, and returns the object and the time at which it was observed. `predicate`
  /// receives nil while the object does not exist.
  func wait<R: KubernetesResource>(
    for type: R.Type = R.self, _ name: String, namespace: String? = nil,
    until what: String, limit: Duration = .stepTimeout,
    _ predicate: @escaping @Sendable (R?) -> Bool
  ) async throws -> (object: R?, at: ContinuousClock.Instant) {
    let informer = Informer(
      client: self, type, namespace: namespace, fieldSelector: "metadata.name=\(name)",
      logger: Logger(label: "wait", factory: { _ in SwiftLogNoOpLogHandler() }))
    let (states, yield) = AsyncStream.makeStream(
      of: (R?, ContinuousClock.Instant).self, bufferingPolicy: .unbounded)
    informer.onChange { yield.yield(($0.new, .now)) }
    return try await withThrowingTaskGroup(of: (R?, ContinuousClock.Instant)?.self) { group in
      group.addTask {
        try await informer.run()
        return nil
      }
      group.addTask {
        try await informer.waitForSync()
        if informer.store.count == 0 { yield.yield((nil, .now)) }
        for await (object, observedAt) in states where predicate(object) {
          return (object, observedAt)
        }
        throw CancellationError()
      }
      group.addTask {
        try await Task.sleep(for: limit)
        throw ScenarioError.timedOut(
          what: "\(R.resource.kind) \(name) to \(what)", after: limit,
          last: informer.store.count == 0 ? "the object does not exist" : "")
      }
      defer { group.cancelAll() }
      while let result = try await group.next() {
        if let (object, observedAt) = result { return (object, observedAt) }
      }
      throw CancellationError()
    }
  }
}

extension Duration {
  /// The timeout for a step, which allows for a heavily loaded machine. Steps return as soon as they are done.
  static let stepTimeout = Duration.seconds(300)

  /// Seconds as a number.
  package var inSeconds: Double {
    let (seconds, attoseconds) = components
    return Double(seconds) + Double(attoseconds) / 1e18
  }

  /// `0.07 s`, `12.30 s`
  package var secondsText: String {
    let hundredths = Int((inSeconds * 100).rounded())
    let rest = hundredths % 100
    return "\(hundredths / 100).\(rest < 10 ? "0" : "")\(rest) s"
  }

  /// `0.8 ms`
  package var millisecondsText: String {
    let tenths = Int((inSeconds * 10_000).rounded())
    return "\(tenths / 10).\(tenths % 10) ms"
  }
}
