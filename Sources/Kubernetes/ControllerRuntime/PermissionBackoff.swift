import KubernetesAPI
package import Logging
internal import Synchronization
package import Timekeeping

/// Pauses an optional kind of request while RBAC denies it, and retries it slowly.
///
/// A denial can last, as with upstream's RBAC rules, so it is logged only once. It can also be temporary, for example
/// while an API server starts, so the requests are always retried. The pause doubles from 1 s to 30 s.
///
/// A 403 response from a quota or an admission policy concerns a single object. It is thrown like any other error.
package final class PermissionBackoff: Sendable {
  private static let maximumPause = Duration.seconds(30)

  private struct Pause {
    var length: Duration
    var end: ContinuousClock.Instant
  }

  private let warning: String
  private let time: TimeSource
  private let logger: Logger
  private let lastPause = Mutex<Pause?>(nil)

  /// - Parameter warning: The message to log at the first of a series of denials.
  package init(warning: String, time: TimeSource, logger: Logger) {
    self.warning = warning
    self.time = time
    self.logger = logger
  }

  /// Whether requests are paused, and have been denied for so long that a temporary cause is unlikely.
  package var isDeniedPersistently: Bool {
    lastPause.withLock { $0?.length == Self.maximumPause && time.now < $0?.end ?? time.now }
  }

  /// Runs `reconcile` unless requests are paused. During a pause, and if RBAC denies a request, returns a result that
  /// requeues the key for the end of the pause.
  package func run(
    _ reconcile: () async throws -> ReconcileResult
  ) async throws -> ReconcileResult {
    if let end = lastPause.withLock({ $0?.end }), time.now < end {
      return .requeue(after: end - time.now)
    }
    do {
      return try await reconcile()
    } catch let error as KubernetesError where error.isRBACDenied {
      let now = time.now
      let (end, isFirst) = lastPause.withLock { last in
        // Several requests can be in flight when a pause begins.
        if let last, now < last.end { return (last.end, false) }
        let previous = last.flatMap { now - $0.end < Self.maximumPause ? $0.length : nil }
        let length = previous.map { min($0 * 2, Self.maximumPause) } ?? .seconds(1)
        last = Pause(length: length, end: now + length)
        return (now + length, previous == nil)
      }
      if isFirst { logger.warning("\(warning)", metadata: ["error": "\(error)"]) }
      return .requeue(after: end - now)
    }
  }
}
