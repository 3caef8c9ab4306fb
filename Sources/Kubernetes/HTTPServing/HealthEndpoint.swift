import HTTPTypes
import HummingbirdCore
package import Logging
import NIOCore
import ServiceLifecycle
package import Timekeeping

/// Serves the kubelet's probes over plain HTTP. `/healthz` returns "ok" unless the control loop is stuck. `/readyz`
/// returns "ok" if all checks pass, and otherwise 503 with a list of the failing checks.
///
/// The endpoint depends only on its socket, so it responds within milliseconds of startup, long before the process is
/// ready.
package struct HealthEndpoint: Service {
  private static let stuckMessage =
    "the control loop has made no progress for \(Watchdog.timeout.components.seconds) s"

  private let address: ListenAddress
  private let readiness: Readiness
  private let watchdog: Watchdog
  private let logger: Logger
  private let onListening: @Sendable (Int) async -> Void
  var limits = ConnectionLimits.monitoring

  /// - Parameter onListening: Called with the bound port once the socket is open, which is useful with port 0.
  package init(
    address: ListenAddress, readiness: Readiness, watchdog: Watchdog = Watchdog(), logger: Logger,
    onListening: @escaping @Sendable (Int) async -> Void = { _ in }
  ) {
    self.address = address
    self.readiness = readiness
    self.watchdog = watchdog
    self.logger = logger
    self.onListening = onListening
  }

  /// Serves, and runs the watchdog, until shutdown. Throws if it cannot listen at startup.
  package func run() async throws {
    async let _ = watchdog.run { logger.error("\(Self.stuckMessage); failing the liveness probe") }
    let server = RequestServer(
      address: address, serverBuilder: .http1(limits: limits), limits: limits, logger: logger,
      onListening: onListening, respond: { request, _ in respond(to: request) })
    try await server.runSupervised(name: "health", isRequired: true)
  }

  private func respond(to request: Request) -> Response {
    guard request.method == .get || request.method == .head else {
      return .text(.methodNotAllowed, "method not allowed")
    }
    switch request.uri.path {
    case "/healthz":
      return watchdog.isStuck ? .text(.serviceUnavailable, Self.stuckMessage) : .text(.ok, "ok")
    case "/readyz":
      let failing = readiness.failingChecks
      guard !failing.isEmpty else { return .text(.ok, "ok") }
      let lines = failing.map { "\($0.check): \($0.detail)" }
      return .text(.serviceUnavailable, lines.joined(separator: "\n"))
    default:
      return .text(.notFound, "not found")
    }
  }
}
