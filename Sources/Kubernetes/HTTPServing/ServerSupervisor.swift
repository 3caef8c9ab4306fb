import ErrorText
import Logging
import ServiceLifecycle
import Synchronization
import Timekeeping

/// Runs a server and restarts it if its listening socket fails. Errors that occur before the server first listens, such
/// as a port being in use, are thrown instead.
struct ServerSupervisor: Sendable {
  private static let backoff = Backoff(initial: .milliseconds(100), cap: .seconds(30))

  /// The name used in log messages.
  let name: String
  let logger: Logger

  /// Runs until graceful shutdown or cancellation.
  ///
  /// - Parameter serve: Runs the server until it stops, and calls `didListen` once it is listening.
  func run(
    _ serve: (_ didListen: @escaping @Sendable () -> Void) async throws -> Void
  ) async throws {
    var generator = SystemRandomNumberGenerator()
    var hasListened = false
    var failures = 0
    while true {
      let listened = Mutex(false)
      var reason = "the server stopped unexpectedly"
      do {
        try await serve { listened.withLock { $0 = true } }
      } catch {
        guard hasListened || listened.withLock({ $0 }) else { throw error }
        reason = error.plainText
      }
      if Task.isCancelled || Task.isShuttingDownGracefully { return }
      hasListened = true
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
