import AsyncHTTPClient
import KubernetesAPI
import KubernetesClient
import Logging
import HTTPServing
import NIOCore
import NIOHTTP1
import NIOSSL
import ServiceLifecycle

@testable import WebhookServer

let noOpLogger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }

/// A client that calls a webhook server on loopback as an API server would.
struct WebhookClient: Sendable {
  let client: HTTPClient
  let port: Int
  let group: ServiceGroup

  struct Response: Sendable, Equatable {
    var status: Int
    var body: String
    var version = HTTPVersion.http1_1
    var json: JSONValue? { try? JSONValue(parsing: body) }
  }

  func post(
    _ path: String, _ body: HTTPClientRequest.Body?, type: String = "application/json",
    method: HTTPMethod = .POST
  ) async throws -> Response {
    var request = HTTPClientRequest(url: "https://localhost:\(port)\(path)")
    request.method = method
    request.headers.add(name: "content-type", value: type)
    request.body = body
    let response = try await client.execute(request, timeout: .seconds(30))
    let bytes = try await response.body.collect(upTo: 1 << 20)
    return Response(
      status: Int(response.status.code), body: String(buffer: bytes),
      version: response.version)
  }

  func post(_ path: String, json: JSONValue) async throws -> Response {
    try await post(path, .bytes(json.jsonBytes))
  }
}

func makeCertificates(at now: Timestamp = .now) throws -> WebhookCertificates {
  let plan = try CertificatePlanner(dnsNames: ["localhost"]).plan(for: nil, served: nil, now: now)
  guard case .write(let certificates, _) = plan else { throw UnusableCertificateError("none") }
  return certificates
}

extension TLSConfiguration {
  static func trusting(_ bundle: String) throws -> TLSConfiguration {
    var configuration = TLSConfiguration.makeClientConfiguration()
    configuration.trustRoots = .certificates(
      try NIOSSLCertificate.fromPEMBytes(Array(bundle.utf8)))
    return configuration
  }
}

/// Runs an endpoint while `body` sends requests to it.
func withWebhooks(
  _ handlers: [String: WebhookHandler], served: ServedCertificate, trusting bundle: String,
  usesHTTP2: Bool = false, shutdownDelay: Duration = .zero,
  _ body: (WebhookClient) async throws -> Void
) async throws {
  let (ports, continuation) = AsyncStream<Int>.makeStream()
  let endpoint = WebhookEndpoint(
    address: .loopback(port: 0), certificateSource: served.source, tlsOptions: ServerTLSOptions(),
    usesHTTP2: usesHTTP2, handlers: handlers, shutdownDelay: shutdownDelay, logger: noOpLogger,
    waitUntilReady: { try await served.waitUntilAvailable() },
    onListening: { continuation.yield($0) })
  let group = ServiceGroup(services: [endpoint], logger: noOpLogger)
  var configuration = HTTPClient.Configuration(tlsConfiguration: try .trusting(bundle))
  configuration.connectionPool.retryConnectionEstablishment = false
  configuration.dnsOverride = ["localhost": "127.0.0.1"]
  let client = HTTPClient(eventLoopGroupProvider: .singleton, configuration: configuration)
  let outcome: Result<Void, any Error>
  do {
    try await withThrowingTaskGroup(of: Void.self) { tasks in
      tasks.addTask { try await group.run() }
      for await port in ports {
        try await body(WebhookClient(client: client, port: port, group: group))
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
