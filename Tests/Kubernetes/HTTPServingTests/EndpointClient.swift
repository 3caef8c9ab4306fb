import AsyncHTTPClient
import Logging
import HTTPServing
import NIOCore
import NIOHTTP1
import NIOSSL
import ServiceLifecycle

/// The parts of an HTTP response that tests check.
struct Response: Equatable {
  var status: Int
  var body: String
  var contentType: String?
}

/// A client for a service that listens on loopback.
struct EndpointClient {
  let client: HTTPClient
  let baseURL: String

  /// Sends a GET request on a new connection, so that each request performs a new handshake. The connection is closed
  /// afterward unless `keepsConnection` is set.
  func get(
    _ path: String, authorization: String? = nil, keepsConnection: Bool = false,
    tls: TLSConfiguration? = nil
  ) async throws -> Response {
    var request = HTTPClientRequest(url: baseURL + path)
    request.tlsConfiguration = tls
    if !keepsConnection { request.headers.add(name: "connection", value: "close") }
    if let authorization { request.headers.add(name: "authorization", value: authorization) }
    let response = try await client.execute(request, timeout: .seconds(10))
    let bytes = try await response.body.collect(upTo: 1 << 20)
    return Response(
      status: Int(response.status.code), body: String(buffer: bytes),
      contentType: response.headers.first(name: "content-type"))
  }
}

/// Runs a service while `body` sends requests to it, then shuts it down gracefully.
func withService(
  _ make: (_ onListening: @escaping @Sendable (Int) async -> Void) -> any Service,
  tls: TLSConfiguration? = nil, _ body: (EndpointClient) async throws -> Void
) async throws {
  let (ports, continuation) = AsyncStream<Int>.makeStream()
  let service = make { continuation.yield($0) }
  let group = ServiceGroup(
    configuration: ServiceGroupConfiguration(services: [service], logger: Logger(label: "test")))
  var configuration = HTTPClient.Configuration(tlsConfiguration: tls)
  configuration.connectionPool.retryConnectionEstablishment = false
  let client = HTTPClient(configuration: configuration)
  let outcome: Result<Void, any Error>
  do {
    try await withThrowingTaskGroup(of: Void.self) { tasks in
      tasks.addTask { try await group.run() }
      for await port in ports {
        let base = "\(tls == nil ? "http" : "https")://127.0.0.1:\(port)"
        try await body(EndpointClient(client: client, baseURL: base))
        await group.triggerGracefulShutdown()
        return
      }
    }
    outcome = .success(())
  } catch {
    outcome = .failure(error)
  }
  try await client.shutdown()
  try outcome.get()
}
