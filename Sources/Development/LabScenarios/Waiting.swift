internal import ControllerRuntime
internal import KubernetesAPI
internal import KubernetesClient
internal import Logging
internal import NetworkAddresses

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
  /// Waits until an object satisfies `predicate`. Returns the object and the time it was observed.
  /// `predicate` receives nil while the object does not exist.
  @discardableResult
  func wait<R: KubernetesResource>(
    for type: R.Type = R.self, _ name: String, namespace: String? = nil,
    until what: String,
    _ predicate: @escaping @Sendable (R?) -> Bool
  ) async throws -> (object: R?, at: ContinuousClock.Instant) {
    let informer = Informer(
      client: self, type, namespace: namespace, fieldSelector: "metadata.name=\(name)",
      logger: Logger(label: "wait", factory: { _ in SwiftLogNoOpLogHandler() }))
    let (states, yield) = AsyncStream.makeStream(
      of: (R?, ContinuousClock.Instant).self, bufferingPolicy: .unbounded)
    informer.onChange { yield.yield(($0.new, .now)) }
    @Sendable func isAbsent() -> Bool { informer.store.keys().ifComplete == [] }
    let timeout: BackgroundTask = {
      try await Task.sleep(for: .stepTimeout)
      throw ScenarioError.timedOut(
        what: "\(R.resource.kind) \(name) to \(what)", after: .stepTimeout,
        last: isAbsent() ? "the object does not exist" : "")
    }
    return try await withBackgroundTasks([{ try await informer.run() }, timeout]) {
      try await informer.waitForSync()
      if isAbsent() { yield.yield((nil, .now)) }
      for await (object, observedAt) in states where predicate(object) {
        return (object, observedAt)
      }
      throw CancellationError()
    }
  }

  /// Waits until a Service has an address. Returns the address and the time it was observed.
  func waitForAddress(of service: Service) async throws -> (
    address: IPAddress, at: ContinuousClock.Instant
  ) {
    let (object, observedAt) = try await wait(
      for: Service.self, service.metadata.name, namespace: service.metadata.namespace,
      until: "get an address"
    ) { $0?.firstAddress != nil }
    guard let text = object?.firstAddress, let address = IPAddress(text) else {
      throw ScenarioError.failed("the Service has no address")
    }
    return (address, observedAt)
  }
}

extension Service {
  /// The first load balancer address in the status.
  var firstAddress: String? { status?.loadBalancer?.ingress?.first?.ip }
}

/// Repeats a check until it passes. Throws `ScenarioError.timedOut` if it does not pass within the step timeout.
///
/// - Parameters:
///   - what: Completes the phrase "waiting for".
///   - check: Returns `nil` if the wait is over, or else a description of the current state, which may be empty.
func poll(for what: String, every interval: Duration, _ check: () async throws -> String?)
  async throws
{
  let deadline = ContinuousClock.now + .stepTimeout
  while let state = try await check() {
    guard ContinuousClock.now < deadline else {
      throw ScenarioError.timedOut(what: what, after: .stepTimeout, last: state)
    }
    try await Task.sleep(for: interval)
  }
}

typealias BackgroundTask = @Sendable () async throws -> Void

/// Runs `tasks` in the background and cancels them when `body` returns. If a background task throws, `body` is
/// canceled and the error is rethrown.
func withBackgroundTasks<Value: Sendable>(
  _ tasks: [BackgroundTask], _ body: @escaping @Sendable () async throws -> Value
) async throws -> Value {
  try await withThrowingTaskGroup(of: Value?.self) { group in
    defer { group.cancelAll() }
    for task in tasks {
      group.addTask {
        try await task()
        return nil
      }
    }
    group.addTask { try await body() }
    for try await case let value? in group { return value }
    throw CancellationError()
  }
}

extension Duration {
  /// The timeout for a step. It is long enough for a heavily loaded machine. Steps return as soon as they are done.
  static let stepTimeout = Duration.seconds(300)

  /// The duration in fractional seconds.
  package var inSeconds: Double { self / .seconds(1) }

  /// The duration in seconds with two decimal places, such as `0.07 s` or `12.30 s`.
  package var secondsText: String {
    let hundredths = Int((inSeconds * 100).rounded())
    let rest = hundredths % 100
    return "\(hundredths / 100).\(rest < 10 ? "0" : "")\(rest) s"
  }

  /// The duration in milliseconds with one decimal place, such as `0.8 ms`.
  package var millisecondsText: String {
    let tenths = Int((inSeconds * 10_000).rounded())
    return "\(tenths / 10).\(tenths % 10) ms"
  }
}
