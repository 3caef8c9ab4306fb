import ControllerRuntime
import HTTPServing
import HTTPTypes
import HummingbirdCore
import HummingbirdHTTP2
import HummingbirdTLS
import KubernetesAPI
import Logging
import NIOCore
import ServiceLifecycle
import Timekeeping

/// Serves admission and conversion reviews over HTTPS.
///
/// ```
///  API server ── POST /validate-… ──▶ WebhookEndpoint ──▶ WebhookHandler (the rules)
///        ▲                                   ▲ certificate, at each handshake
///        └─ caBundle ─ CertificateReconciler ┘
/// ```
///
/// A body that is not a review gets an HTTP error, which the API server treats as a failed call. An object that does
/// not match its schema is denied in the review response. Body sizes are limited both per request and in total. HTTP/2
/// is opt-in, because a single connection can carry many requests.
struct WebhookEndpoint: ServiceLifecycle.Service {
  let address: ListenAddress
  /// The certificate source. It is read for each new connection, so a renewal does not restart the server or close
  /// connections.
  let certificateSource: CertificateSource
  let tlsOptions: ServerTLSOptions
  /// Whether clients may negotiate HTTP/2.
  var usesHTTP2 = false
  /// The handlers, keyed by URL path.
  let handlers: [String: WebhookHandler]
  /// How long to keep serving after a graceful shutdown begins. API servers take a moment to detect that this Pod
  /// is no longer an endpoint of the Service.
  var shutdownDelay = Duration.zero
  var time = TimeSource.system
  let logger: Logger
  /// Waits until the first certificate is available, so that the server can start listening.
  let waitUntilReady: @Sendable () async throws -> Void
  /// Called with the bound port once the socket is open.
  let onListening: @Sendable (Int) async -> Void
  private let bodyBudget = BodyBudget(bytes: 192 << 20)

  /// The connection limits. They are high because an API server opens one connection per concurrent request and keeps
  /// idle connections open.
  private static let limits = ConnectionLimits(
    total: 1000, perClient: 500, idleTimeout: .seconds(120))
  /// The timeout for reading a request body.
  private static let bodyReadTimeout = Duration.seconds(10)

  /// Serves until cancellation or graceful shutdown. A graceful shutdown lets in-flight requests finish.
  func run() async throws {
    do {
      try await cancelWhenGracefulShutdown { try await waitUntilReady() }
    } catch is CancellationError {
      return
    }
    let server = RequestServer(
      address: address, serverBuilder: try makeServerBuilder(), limits: Self.limits, logger: logger,
      onListening: onListening, respond: { request, _ in await respond(to: request) })
    try await server.runSupervised(name: "webhooks", isRequired: false) {
      try await serve(ServiceGroup(running: [$0], logger: logger))
    }
  }

  private func makeServerBuilder() throws -> HTTPServerBuilder {
    let tls = try tlsConfiguration(source: certificateSource, options: tlsOptions, logger: logger)
    let http1 = HTTP1Channel.Configuration(idleTimeout: TimeAmount(Self.limits.idleTimeout))
    return HTTPServerBuilder { [usesHTTP2] responder in
      guard usesHTTP2 else {
        return RetainingChildChannel(
          try TLSChannel(
            HTTP1Channel(responder: responder, configuration: http1), tlsConfiguration: tls))
      }
      return RetainingChildChannel(
        try HTTP2UpgradeChannel(
          tlsConfiguration: tls,
          configuration: .init(idleTimeout: Self.limits.idleTimeout, streamConfiguration: http1),
          responder: responder))
    }
  }

  /// Runs the server. When the process begins a graceful shutdown, the server keeps running for `shutdownDelay`.
  private func serve(_ server: ServiceGroup) async throws {
    // Use a detached task, canceled below, because a child task would see the shutdown immediately.
    let serving = Task.detached { try await server.run() }
    try await withTaskCancellationHandler {
      try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask { try await serving.value }
        group.addTask {
          try await gracefulShutdown()
          try? await time.sleep(for: shutdownDelay)
          await server.triggerGracefulShutdown()
          try await serving.value
        }
        try await group.next()
        group.cancelAll()
      }
    } onCancel: {
      serving.cancel()
    }
  }

  private func respond(to request: Request) async -> Response {
    guard let handler = handlers[request.uri.path] else { return .text(.notFound, "not found") }
    guard request.method == .post else { return .text(.methodNotAllowed, "method not allowed") }
    let type = request.headers[.contentType]?.split(separator: ";").first ?? ""
    guard type.lowercased() == "application/json" else {
      return .text(.unsupportedMediaType, "expected application/json")
    }
    let body: Body
    do throws(BodyReadError) {
      body = try await self.readBody(of: request, limit: handler.maximumBodySize)
    } catch {
      return error.response
    }
    do throws(ReviewError) {
      let review = try await handler.respond(to: body.bytes.readableBytesView)
      return Response(
        status: .ok, headers: [.contentType: "application/json"],
        body: ResponseBody(byteBuffer: ByteBuffer(bytes: review.jsonBytes)))
    } catch {
      logger.warning(
        "received an invalid review request",
        metadata: ["path": "\(request.uri.path)", "error": "\(error)"])
      return .text(.badRequest, "\(error)")
    }
  }

  // MARK: Bodies

  private enum BodyReadError: Error {
    case tooLarge
    case budgetExhausted
    case timedOut
    case incomplete

    var response: Response {
      switch self {
      case .tooLarge: .text(.contentTooLarge, "the request body is too large")
      case .budgetExhausted: .text(.serviceUnavailable, "too many requests are in progress")
      case .timedOut: .text(.requestTimeout, "timed out reading the request body")
      case .incomplete: .text(.badRequest, "the request body is incomplete")
      }
    }
  }

  private struct Body: Sendable {
    var bytes = ByteBuffer()
    let reservation: BodyBudget.Reservation
  }

  private func readBody(of request: Request, limit: Int) async throws(BodyReadError) -> Body {
    if let length = request.headers[.contentLength].flatMap({ Int($0) }), length > limit {
      throw .tooLarge
    }
    let body: Body?
    do {
      body = try await time.withTimeout(Self.bodyReadTimeout) {
        try await collectBody(of: request, limit: limit)
      }
    } catch {
      throw error as? BodyReadError ?? .incomplete
    }
    guard let body else { throw .timedOut }
    return body
  }

  /// - Throws: `BodyReadError`, or another error if the connection closes or the timeout cancels the task.
  private func collectBody(of request: Request, limit: Int) async throws -> Body {
    var body = Body(reservation: BodyBudget.Reservation(bodyBudget))
    for try await part in request.body {
      let size = part.readableBytes
      guard body.bytes.readableBytes + size <= limit else { throw BodyReadError.tooLarge }
      guard body.reservation.reserve(size) else { throw BodyReadError.budgetExhausted }
      body.bytes.writeImmutableBuffer(part)
    }
    return body
  }
}
