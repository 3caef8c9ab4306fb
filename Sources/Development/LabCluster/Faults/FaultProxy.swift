internal import AsyncHTTPClient
internal import HTTPTypes
internal import HummingbirdCore
internal import KubernetesAPI
internal import Logging
internal import NIOCore
internal import NIOHTTP1
internal import NIOPosix
internal import NIOSSL
internal import ServiceLifecycle
private import Synchronization

/// A loopback proxy that lets tests inject faults into requests to API servers.
///
/// The proxy handles TLS to the servers, so clients connect over plain HTTP and authenticate with a token. Each route
/// forwards to one API server, and has its own path prefix on the shared port and its own faults. The proxy runs until
/// the process exits.
package final class FaultProxy: Sendable {
  /// A route to one API server.
  package final class Route: Sendable {
    /// The URL that clients use for the API server: `http://127.0.0.1:PORT/NAME`.
    package let url: String
    fileprivate let serverURL: String
    fileprivate let faults = FaultInjector()
    fileprivate let watchChannels = Mutex<[ObjectIdentifier: any Channel]>([:])

    fileprivate init(url: String, serverURL: String) {
      self.url = url
      self.serverURL = serverURL
    }

    /// Activates a fault.
    package func inject(_ fault: Fault) -> InjectedFault {
      InjectedFault(id: faults.inject(fault), faults: faults)
    }

    /// Closes the connections of all open watches.
    package func closeWatches() {
      for watch in watchChannels.withLock({ Array($0.values) }) { watch.close(promise: nil) }
    }
  }

  private static let maximumBodySize = 16 << 20
  private static let startTask = Task { try await start() }

  private let port: Int
  private let httpClient: HTTPClient
  private let routes = Mutex<[String: Route]>([:])

  private init(port: Int) {
    self.port = port
    var tls = TLSConfiguration.makeClientConfiguration()
    // Skip certificate verification, because the proxy connects only to servers that a test has specified.
    tls.certificateVerification = .none
    var configuration = HTTPClient.Configuration(
      tlsConfiguration: tls, redirectConfiguration: .disallow)
    configuration.httpVersion = .http1Only
    configuration.connectionPool.concurrentHTTP1ConnectionsPerHostSoftLimit = 256
    httpClient = HTTPClient(
      eventLoopGroup: MultiThreadedEventLoopGroup.singleton, configuration: configuration)
  }

  /// Opens a route to the API server at a URL. The first call starts the proxy.
  package static func openRoute(to server: String) async throws -> Route {
    let proxy = try await startTask.value
    return proxy.routes.withLock { routes in
      let name = "\(routes.count)"
      let route = Route(url: "http://127.0.0.1:\(proxy.port)/\(name)", serverURL: server)
      routes[name] = route
      return route
    }
  }

  private static func start() async throws -> FaultProxy {
    let (proxies, running) = AsyncThrowingStream<FaultProxy, any Error>.makeStream()
    let current = Mutex<FaultProxy?>(nil)
    let server = try HTTPServerBuilder.http1().buildServer(
      configuration: ServerConfiguration(address: .hostname("127.0.0.1", port: 0)),
      eventLoopGroup: MultiThreadedEventLoopGroup.singleton,
      logger: Logger(label: "fault-proxy") { _ in SwiftLogNoOpLogHandler() },
      responder: { request, writer, channel in
        guard let proxy = current.withLock(\.self) else { throw CancellationError() }
        try await proxy.respond(to: request, on: channel, writer)
      },
      onServerRunning: { channel in
        let proxy = FaultProxy(port: channel.localAddress?.port ?? 0)
        current.withLock { $0 = proxy }
        running.yield(proxy)
      })
    Task {
      do { try await server.run() } catch { running.finish(throwing: error) }
    }
    for try await proxy in proxies { return proxy }
    throw CancellationError()
  }

  // MARK: Requests

  /// Handles a request. Throwing an error closes the connection.
  @concurrent
  private func respond(
    to request: Request, on channel: any Channel, _ writer: consuming ResponseWriter
  ) async throws {
    let parts = (request.head.path ?? "").split(separator: "/", maxSplits: 1)
    guard parts.count == 2, let route = routes.withLock({ $0[String(parts[0])] }) else {
      throw ConnectionAborted()
    }
    let authorization = request.headers[.authorization]?.split(separator: " ") ?? []
    let attributes = RequestAttributes(
      method: request.method.rawValue, target: String(parts[1]),
      token: authorization.last.map(String.init))
    let outcome = route.faults.outcome(for: attributes)
    if outcome.delay > .zero { try await Task.sleep(for: outcome.delay) }
    var limit = Int.max
    switch outcome.responseEffect {
    case .reset(afterProcessing: false): throw ConnectionAborted()
    case .conflict: return try await writer.write(Self.statusObject(code: 409), code: 409)
    case .status(let code, let seconds):
      return try await writer.write(Self.statusObject(code: code), code: code, retryAfter: seconds)
    case .gone where attributes.verb != "watch":
      return try await writer.write(Self.statusObject(code: 410), code: 410)
    case .gone:
      return try await writer.write(
        ["type": "ERROR", "object": Self.statusObject(code: 410)], code: 200)
    case .closeWatch(let events): limit = events
    case .reset(afterProcessing: true), .latency, nil: break
    }

    var forwarded = HTTPClientRequest(url: "\(route.serverURL)/\(parts[1])")
    forwarded.method = HTTPMethod(rawValue: request.method.rawValue)
    for field in request.headers where !Self.hopByHopFields.contains(field.name) {
      forwarded.headers.add(name: field.name.rawName, value: field.value)
    }
    if attributes.verb != "watch" {
      let body = try await request.body.collect(upTo: Self.maximumBodySize)
      if body.readableBytes > 0 { forwarded.body = .bytes(body) }
    }
    let upstreamResponse = try await httpClient.execute(forwarded, deadline: .distantFuture)
    if outcome.responseDelay > .zero { try await Task.sleep(for: outcome.responseDelay) }
    if outcome.responseEffect == .reset(afterProcessing: true) { throw ConnectionAborted() }

    var head = HTTPResponse(status: .init(code: Int(upstreamResponse.status.code)))
    for (name, value) in upstreamResponse.headers {
      guard let name = HTTPField.Name(name), !Self.hopByHopFields.contains(name) else { continue }
      head.headerFields.append(HTTPField(name: name, value: value))
    }
    // Hummingbird closes the connection when a watch ends. Without this header, the client would reuse the connection
    // for its next request.
    if attributes.verb == "watch" { head.headerFields[.connection] = "close" }
    var output = try await writer.writeHead(head)
    guard attributes.verb == "watch" else {
      for try await chunk in upstreamResponse.body { try await output.write(chunk) }
      return try await output.finish(nil)
    }
    route.watchChannels.withLock { $0[ObjectIdentifier(channel)] = channel }
    defer { _ = route.watchChannels.withLock { $0.removeValue(forKey: ObjectIdentifier(channel)) } }
    // Cancel the upstream watch when the client disconnects.
    let body = upstreamResponse.body
    let isProtobuf = head.headerFields[.contentType]?.contains("protobuf") == true
    try await request.body.consumeWithCancellationOnInboundClose { [output] _ in
      var (output, left, received) = (output, limit, ByteBuffer())
      guard left > 0 else { throw ConnectionAborted() }
      for try await var chunk in body {
        received.writeBuffer(&chunk)
        while let event = received.readWatchEvent(isProtobuf: isProtobuf) {
          try await output.write(event)
          left -= 1
          guard left > 0 else { throw ConnectionAborted() }
        }
        received.discardReadBytes()
      }
    }
    try await output.finish(nil)
  }

  /// The hop-by-hop header fields, which are not forwarded.
  private static let hopByHopFields: Set<HTTPField.Name> = [
    .connection, .contentLength, .transferEncoding,
  ]

  /// Returns a `Status` object like the one that the API server would send.
  private static func statusObject(code: Int) -> JSONValue {
    let (reason, message) =
      switch code {
      case 401: ("Unauthorized", "Unauthorized")
      case 403: ("Forbidden", #"forbidden: User "test" cannot access this resource"#)
      case 404: ("NotFound", "the server could not find the requested resource")
      case 409:
        (
          "Conflict",
          "the object has been modified; please apply your changes to the latest version and try again"
        )
      case 410: ("Expired", "too old resource version")
      case 429: ("TooManyRequests", "Too many requests, please try again later.")
      case 503: ("ServiceUnavailable", "the server is currently unable to handle the request")
      case 504: ("Timeout", "Timeout: request did not complete within the allotted timeout")
      default: ("InternalError", "Internal error occurred: injected fault")
      }
    return [
      "kind": "Status", "apiVersion": "v1", "metadata": .object([:]), "status": "Failure",
      "message": .string(message), "reason": .string(reason), "code": .integer(Int64(code)),
    ]
  }
}

/// An active fault.
package struct InjectedFault: Sendable {
  fileprivate let id: Int
  fileprivate let faults: FaultInjector

  /// The counters so far, while the fault is active.
  package var counts: FaultCounts { faults.counts(id) }

  /// Deactivates the fault and returns its counters.
  @discardableResult
  package func remove() -> FaultCounts { faults.remove(id) }
}

/// An error that closes the connection without sending anything more.
private struct ConnectionAborted: Error {}

extension ByteBuffer {
  /// Reads one complete event with its framing: a line of JSON, or a four-byte length followed by a Protobuf message.
  fileprivate mutating func readWatchEvent(isProtobuf: Bool) -> ByteBuffer? {
    let length =
      isProtobuf
      ? getInteger(at: readerIndex, as: UInt32.self).map { 4 + Int($0) }
      : readableBytesView.firstIndex(of: UInt8(ascii: "\n")).map { $0 - readerIndex + 1 }
    return length.flatMap { readSlice(length: $0) }
  }
}

extension ResponseWriter {
  @concurrent
  fileprivate consuming func write(_ body: JSONValue, code: Int, retryAfter: Int? = nil)
    async throws
  {
    var head = HTTPResponse(
      status: .init(code: code), headerFields: [.contentType: "application/json"])
    if let retryAfter { head.headerFields[.retryAfter] = "\(retryAfter)" }
    try await write(
      response: head, body: ResponseBody(byteBuffer: ByteBuffer(string: body.jsonText + "\n")))
  }
}
