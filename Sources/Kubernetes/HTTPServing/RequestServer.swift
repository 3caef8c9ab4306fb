package import HTTPTypes
package import HummingbirdCore
package import Logging
package import NIOCore
import NIOPosix
import ServiceLifecycle

/// An HTTP server that listens on one socket and passes each request to a closure.
package struct RequestServer: ServiceLifecycle.Service {
  /// Returns the response to a request from the given remote address.
  package typealias Responder = @Sendable (Request, SocketAddress?) async -> Response

  /// The one thread that all servers of the process share. It only moves bytes, because responders run as tasks.
  private static let eventLoopGroup = MultiThreadedEventLoopGroup(numberOfThreads: 1)

  private let address: ListenAddress
  private let serverBuilder: HTTPServerBuilder
  private let limits: ConnectionLimits
  private let logger: Logger
  private var onListening: @Sendable (Int) async -> Void
  /// Called with the reason when a supervised server becomes unavailable.
  var onFailure: @Sendable (String) -> Void = { _ in }
  private let respond: Responder

  /// Creates a server.
  ///
  /// - Parameters:
  ///   - serverBuilder: Sets up the protocols of each connection: TLS, HTTP/1.1 or HTTP/2.
  ///   - onListening: Called with the bound port once the socket is open.
  package init(
    address: ListenAddress, serverBuilder: HTTPServerBuilder, limits: ConnectionLimits,
    logger: Logger, onListening: @escaping @Sendable (Int) async -> Void = { _ in },
    respond: @escaping Responder
  ) {
    self.address = address
    self.serverBuilder = serverBuilder
    self.limits = limits
    self.logger = logger
    self.onListening = onListening
    self.respond = respond
  }

  /// Serves until graceful shutdown or cancellation, or until the listening socket fails.
  /// - Throws: ``ListenError`` when the socket cannot be opened.
  package func run() async throws {
    let (respond, limits, logger, onListening) = (respond, limits, logger, onListening)
    let server = try serverBuilder.buildServer(
      configuration: ServerConfiguration(
        address: .hostname(address.usableHost, port: address.port)),
      eventLoopGroup: Self.eventLoopGroup, logger: logger
    ) { request, writer, channel in
      var response = await respond(request, channel.remoteAddress)
      response.headers[.date] = .httpDate()
      do {
        try await writer.write(response: response.head, body: response.body)
      } catch {
        throw ResponseWriteError(cause: error)
      }
    } onServerRunning: { channel in
      await ConnectionLimitHandler.install(on: channel, limits, logger: logger)
      await onListening(channel.localAddress?.port ?? 0)
    }
    try await address.mappingBindErrors { try await server.run() }
  }

  /// Serves until graceful shutdown or cancellation, and restarts the server whenever its listening socket fails.
  ///
  /// - Parameters:
  ///   - name: The name used in log messages.
  ///   - isRequired: Whether to throw if the server cannot start. Otherwise, starting is retried.
  ///   - serve: Runs the server until it stops. Called again for each restart.
  package func runSupervised(
    name: String, isRequired: Bool,
    _ serve: (RequestServer) async throws -> Void = { try await $0.run() }
  ) async throws {
    let supervisor = ServerSupervisor(
      name: name, isRequired: isRequired, logger: logger, onFailure: onFailure)
    try await supervisor.run { didListen in
      var server = self
      server.onListening = { port in
        didListen()
        await onListening(port)
      }
      try await serve(server)
    }
  }
}

/// A failure to send a response. This type wraps the underlying error, because HummingbirdCore sends a second
/// response if it catches an unwrapped parser error.
private struct ResponseWriteError: Error {
  var cause: any Error
}

extension Response {
  package static func text(
    _ status: HTTPResponse.Status, _ text: String, type: String = "text/plain; charset=utf-8"
  ) -> Response {
    Response(
      status: status, headers: [.contentType: type],
      body: ResponseBody(byteBuffer: ByteBuffer(string: text)))
  }
}
