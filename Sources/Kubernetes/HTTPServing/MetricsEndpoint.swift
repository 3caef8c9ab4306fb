import ErrorText
import HTTPTypes
import HummingbirdCore
import HummingbirdTLS
package import Logging
import NIOSSL
import PrometheusMetrics
import ServiceLifecycle

/// Serves metrics in the Prometheus text format on `/metrics`.
///
/// It uses plain HTTP, or HTTPS with a self-signed or mounted certificate. Access can be restricted to clients that the
/// API server authorizes.
package struct MetricsEndpoint: Service {
  /// Whether metrics are served over plain HTTP or HTTPS.
  package enum Security: Sendable {
    case plain
    /// HTTPS. The certificate is reloaded for each connection, so certificate rotation does not require a restart.
    case tls(CertificateSource, ServerTLSOptions)
  }

  private let address: ListenAddress
  private let security: Security
  private let path: String
  private let renderMetrics: @Sendable () async throws -> String
  private let authorizer: MetricsAuthorizer?
  private let logger: Logger
  private let onListening: @Sendable (Int) async -> Void
  var limits = ConnectionLimits.monitoring
  /// Called with the reason when the endpoint closes or cannot open.
  package var onFailure: @Sendable (String) -> Void = { _ in }
  /// An optional liveness endpoint that requires no authentication. `check` returns the failure reason, or `nil` if
  /// the process is healthy.
  package var liveness: (path: String, check: @Sendable () async throws -> String?)?

  /// Creates an endpoint that serves the text returned by `renderMetrics`.
  ///
  /// - Parameters:
  ///   - path: The URL path of the metrics.
  ///   - authorizer: Authorizes clients. Pass `nil` to allow all clients.
  ///   - onListening: Called with the bound port once the socket is open, which is useful with port 0.
  ///   - renderMetrics: Renders the metrics for each request.
  package init(
    address: ListenAddress, security: Security, path: String = "/metrics",
    authorizer: MetricsAuthorizer?, logger: Logger,
    onListening: @escaping @Sendable (Int) async -> Void = { _ in },
    renderMetrics: @escaping @Sendable () async throws -> String
  ) {
    self.address = address
    self.security = security
    self.path = path
    self.renderMetrics = renderMetrics
    self.authorizer = authorizer
    self.logger = logger
    self.onListening = onListening
  }

  /// Serves until shutdown. The endpoint stays closed until its port is free and its certificate can be loaded.
  ///
  /// - Throws: ``ListenError`` or ``CertificateError`` if an endpoint with a ``liveness`` check cannot start.
  package func run() async throws {
    let connections = HTTPServerBuilder.http1(limits: limits) {
      switch security {
      case .plain: nil
      case .tls(let source, let options):
        try tlsConfiguration(source: source, options: options, logger: logger)
      }
    }
    var server = RequestServer(
      address: address, serverBuilder: connections, limits: limits, logger: logger,
      onListening: onListening, respond: { request, _ in await respond(to: request) })
    server.onFailure = onFailure
    try await server.runSupervised(name: "metrics", isRequired: liveness != nil)
  }

  private func respond(to request: Request) async -> Response {
    if let liveness, request.uri.path == liveness.path {
      return await livenessResponse(liveness.check)
    }
    guard request.uri.path == path else { return .text(.notFound, "not found") }
    guard request.method == .get else { return .text(.methodNotAllowed, "method not allowed") }
    guard let authorizer else { return await metricsResponse() }
    switch await authorizer.decide(authorization: request.headers[.authorization]) {
    case .allowed: return await metricsResponse()
    case .unauthenticated: return .text(.unauthorized, "Unauthorized")
    case .denied: return .text(.forbidden, "Forbidden")
    case .failed(let error):
      logger.warning(
        "cannot query the API server to authorize a metrics request",
        error: error)
      return .text(.internalServerError, "Authorization failed")
    }
  }

  private func livenessResponse(_ check: @Sendable () async throws -> String?) async -> Response {
    do {
      guard let failure = try await check() else { return .text(.ok, "ok") }
      return .text(.notFound, failure)
    } catch {
      return .text(.internalServerError, error.plainText)
    }
  }

  private func metricsResponse() async -> Response {
    do {
      return .text(.ok, try await renderMetrics(), type: PrometheusRegistry.contentType)
    } catch {
      logger.warning("cannot render the metrics", error: error)
      return .text(.internalServerError, error.plainText)
    }
  }
}
