package import AsyncHTTPClient

/// An HTTP client for one server, which verifies certificates as kubectl does. Its connections close when it is released.
package final class VerifyingHTTPClient: Sendable {
  private let client: HTTPClient
  private let verifier: ServerVerifier?

  package init(for server: ConnectionProbe?, options: HTTPClient.Configuration) {
    var options = options
    // Leave connection retries to the caller, which enforces the request timeout.
    options.connectionPool.retryConnectionEstablishment = false
    verifier = ServerVerifier(for: server, in: &options)
    client = HTTPClient(eventLoopGroup: EventLoopTaskExecutor.shared.loop, configuration: options)
  }

  deinit { _ = client.shutdown() }

  /// Calls `request` to send one request. It is called again if a connection was rejected before it was used.
  package func send<Response>(_ request: (HTTPClient) async throws -> Response) async throws
    -> Response
  {
    guard let verifier else { return try await request(client) }
    return try await verifier.completingChain { try await request(client) }
  }
}
