import ErrorText
import Logging
import ServiceLifecycle
import Synchronization
import Timekeeping

/// Runs a server and restarts it if it fails.
struct ServerSupervisor: Sendable {
  private static let backoff = Backoff(initial: .milliseconds(100), cap: .seconds(5))

  /// The name used in log messages.
  let name: String
  /// Whether errors that occur before the server first listens, such as a port being in use, are thrown instead of
  /// retried. This is for servers that the kubelet probes, without which the Pod cannot run.
  let isRequired: Bool
  let logger: Logger
  /// Called with the reason when the server becomes unavailable, and when the reason changes.
  var onFailure: @Sendable (String) -> Void = { _ in }

  /// Runs until graceful shutdown or cancellation.
  ///
  /// - Parameter serve: Runs the server until it stops, and calls `didListen` once it is listening.
  func run(
    _ serve: (_ didListen: @escaping @Sendable () -> Void) async throws -> Void
  ) async throws {
    var generator = SystemRandomNumberGenerator()
    var hasListened = false
    var failures = 0
    var loggedReason: String?
    while true {
      let listened = Mutex(false)
      var reason = "the server stopped unexpectedly"
      do {
        try await serve { listened.withLock { $0 = true } }
      } catch {
        let isStarting = !hasListened && !listened.withLock { $0 }
        if isRequired, isStarting { throw error }
        reason = error.plainText
      }
      if Task.isCancelled || Task.isShuttingDownGracefully { return }
      hasListened = true
      failures = listened.withLock { $0 } ? 1 : failures + 1
      if failures == 1 || reason != loggedReason {
        loggedReason = reason
        onFailure(reason)
        logger.warning(
          "a server is unavailable; retrying periodically",
          metadata: ["server": "\(name)", "reason": "\(reason)"])
      }
      let delay = Self.backoff.delay(afterFailures: failures, using: &generator)
      try? await cancelWhenGracefulShutdown { try await Task.sleep(for: delay) }
      if Task.isCancelled || Task.isShuttingDownGracefully { return }
    }
  }
}
