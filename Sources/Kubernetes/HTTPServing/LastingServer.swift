import ErrorText
package import Logging
import ServiceLifecycle
import Synchronization
import Timekeeping

/// Runs a server, and restarts it after its listening socket was lost. An error before it has listened for the first time
/// is thrown, such as a port in use.
package struct LastingServer: Sendable {
  private static let backoff = Backoff(initial: .milliseconds(100), cap: .seconds(30))

  private let name: String
  private let logger: Logger

  /// - Parameter name: for the log.
  package init(name: String, logger: Logger) {
    self.name = name
    self.logger = logger
  }

  /// Returns after graceful shutdown or cancellation.
  ///
  /// - Parameter serve: runs one server to its end, and calls `listens` once it listens.
  package func run(
    _ serve: (_ listens: @escaping @Sendable () -> Void) async throws -> Void
  ) async throws {
    var generator = SystemRandomNumberGenerator()
    var hasWorked = false
    var failures = 0
    while true {
      let listened = Mutex(false)
      var reason = "the server stopped unexpectedly"
      do {
        try await serve { listened.withLock { $0 = true } }
      } catch {
        guard hasWorked || listened.withLock({ $0 }) else { throw error }
        reason = error.plainText
      }
      if Task.isCancelled || Task.isShuttingDownGracefully { return }
      hasWorked = true
      failures = listened.withLock { $0 } ? 1 : failures + 1
      if failures == 1 {
        logger.warning(
          "restarting a failed server",
          metadata: ["server": "\(name)", "reason": "\(reason)"])
      }
      let delay = Self.backoff.delay(afterFailures: failures, using: &generator)
      try? await cancelWhenGracefulShutdown { try await Task.sleep(for: delay) }
      if Task.isCancelled || Task.isShuttingDownGracefully { return }
    }
  }
}
