import Synchronization

/// The named checks that must pass before a process is ready.
///
/// Components report their state here, and ``HealthEndpoint`` serves it on `/readyz`. Every check fails until it is
/// first marked ready, so a process that has just started is never ready by accident.
package final class Readiness: Sendable {
  /// A failing check, with the reason if it is known.
  package struct Failure: Sendable, Hashable {
    package var check: String
    package var detail: String
  }

  private let failureDetailsByCheck: Mutex<[String: String]>
  private let dynamicChecks = Mutex<[String: @Sendable () -> String?]>([:])

  /// - Parameter checks: The names of all checks. Each check initially fails.
  package init(_ checks: [String]) {
    failureDetailsByCheck = Mutex(
      Dictionary(checks.map { ($0, "not ready yet") }) { first, _ in first })
  }

  package func markReady(_ check: String) {
    report(check, failure: nil)
  }

  /// Records why a check fails, or `nil` if it passes.
  package func report(_ check: String, failure: String?) {
    failureDetailsByCheck.withLock { $0[check] = failure }
  }

  /// Registers a check that is evaluated for each `/readyz` request. `failure` returns the reason why the check fails,
  /// or `nil` if it passes.
  package func register(_ check: String, failure: @escaping @Sendable () -> String?) {
    markReady(check)
    dynamicChecks.withLock { $0[check] = failure }
  }

  /// The failing checks, sorted by name. The array is empty when the process is ready.
  package var failingChecks: [Failure] {
    let results = dynamicChecks.withLock { $0 }.compactMapValues { $0() }
    return failureDetailsByCheck.withLock { $0 }
      .merging(results) { recorded, _ in recorded }
      .map { Failure(check: $0.key, detail: $0.value) }
      .sorted { $0.check < $1.check }
  }
}
