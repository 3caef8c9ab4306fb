internal import AsyncHTTPClient
internal import ErrorText
internal import KubernetesAPI
internal import NIOCore
internal import NIOHTTP1
internal import NIOSSL
internal import Synchronization
internal import Timekeeping

#if canImport(Glibc)
  internal import Glibc
#else
  internal import Darwin
#endif

/// An uninterpreted answer.
struct APIResponse: Sendable {
  var code: Int
  /// `Retry-After` in seconds, the only form that API servers send.
  var retryAfter: Duration?
  var body: ByteBuffer
}

/// Connections with the same certificates. They close with the last reference.
///
/// Certificates could also go with each request, but the HTTP client would then encode and hash them every time.
final class ConnectionPool: Sendable {
  fileprivate let http: HTTPClient

  fileprivate init(_ options: HTTPClient.Configuration, tls: TLSConfiguration?) {
    var options = options
    options.tlsConfiguration = tls
    http = HTTPClient(eventLoopGroup: RequestThread.shared.loop, configuration: options)
  }

  deinit { _ = http.shutdown() }
}

/// Sends requests over HTTPS. One connection carries one request at a time (HTTP/1.1 is chosen on
/// purpose): a broken connection then stalls a single request, and a watch cannot block others.
final class Transport: Sendable {
  /// The largest size of an answer. A page of 500 of the largest objects stays below.
  static let bodyLimit = 512 * 1024 * 1024

  let server: String
  let credentials: CredentialProvider
  let time: TimeSource
  private let userAgent: String
  private let hostHeader: String?
  private let options: HTTPClient.Configuration
  /// The connections of the latest credentials.
  private let latest = Mutex<(tlsGeneration: Int, pool: ConnectionPool)?>(nil)

  init(configuration: ClientConfiguration, userAgent: String, time: TimeSource) {
    self.userAgent = userAgent
    self.time = time
    credentials = CredentialProvider(configuration: configuration, time: time)
    var options = HTTPClient.Configuration(
      redirectConfiguration: .disallow,
      timeout: .init(connect: .seconds(10)),
      connectionPool: .init(idleTimeout: .seconds(60)))
    options.connectionPool.concurrentHTTP1ConnectionsPerHostSoftLimit = 64
    // The caller retries failed connections, as it knows the time-out.
    options.connectionPool.retryConnectionEstablishment = false
    options.httpVersion = .http1Only
    // Spans of traces, which nothing collects, cost as much as writing a request.
    options.tracing.tracer = nil
    options.http1_1ConnectionDebugInitializer = { channel in
      Self.detectDeadPeer(channel).flatMapThrowing { try RequestHeadHolder.add(to: channel) }
    }
    if let name = configuration.tls.serverName,
      let address = ServerAddress(parsing: configuration.server)
    {
      // TLS requests and verifies this name; the connection goes to the server's host.
      options.dnsOverride = [name: address.host]
      server = address.url(host: name)
      hostHeader = address.authority
    } else {
      server = configuration.server
      hostHeader = nil
    }
    self.options = options
  }

  /// Turns on TCP keepalive, so that the kernel detects a dead connection within half a minute and its watch ends.
  private static func detectDeadPeer(_ channel: any Channel) -> EventLoopFuture<Void> {
    #if canImport(Darwin)
      let idleTime = TCP_KEEPALIVE
    #else
      let idleTime = TCP_KEEPIDLE
    #endif
    let options: [(NIOBSDSocket.Option, Int)] = [
      (.init(rawValue: idleTime), 15), (.init(rawValue: TCP_KEEPINTVL), 5),
      (.init(rawValue: TCP_KEEPCNT), 3),
    ]
    let settings = options.map { channel.setOption(.tcpOption($0), value: $1) }
    return .andAllSucceed(
      settings + [channel.setOption(.socketOption(.so_keepalive), value: 1)], on: channel.eventLoop)
  }

  /// Sends one request and collects the answer, whatever its code. Throws `KubernetesError`
  /// (credentials, connection, malformedResponse) or `CancellationError`.
  func send(_ request: APIRequest, until alarm: Alarm) async throws -> APIResponse {
    let (headers, pool) = try await prepare(request, until: alarm)
    defer { withExtendedLifetime(pool) {} }
    do {
      // The interface with futures needs no further task, timer or stream for a request.
      let message = try HTTPClient.Request(
        url: server + request.target, method: HTTPMethod(rawValue: request.method.rawValue),
        headers: headers, body: request.body.map { .byteBuffer(ByteBuffer(bytes: $0)) })
      guard !Task.isCancelled, !alarm.hasRung else { throw CancellationError() }
      let task = pool.http.execute(
        request: message,
        delegate: ResponseAccumulator(request: message, maxBodySize: Self.bodyLimit))
      let response = try await alarm.wait {
        try await task.get()
      } interrupt: {
        task.cancel()
      }
      return APIResponse(
        code: Int(response.status.code), retryAfter: response.headers.retryAfter,
        body: response.body ?? ByteBuffer())
    } catch let error as ResponseAccumulator.ResponseTooBigError {
      throw KubernetesError(
        .malformedResponse, request: request.summary,
        detail: "the response is larger than \(Self.bodyLimit) bytes", cause: error)
    } catch {
      throw try Self.connectionError(error, request)
    }
  }

  /// Sends a GET request and returns head and body as they arrive. The caller holds the pool while it reads.
  func start(
    _ request: APIRequest, until alarm: Alarm
  ) async throws -> (HTTPClientResponse, ConnectionPool) {
    let (headers, pool) = try await prepare(request, until: alarm)
    var message = HTTPClientRequest(url: server + request.target)
    message.headers = headers
    do {
      return try await alarm.limit { [message] in
        (try await pool.http.execute(message, deadline: .distantFuture), pool)
      }
    } catch {
      throw try Self.connectionError(error, request)
    }
  }

  private func prepare(
    _ request: APIRequest, until alarm: Alarm
  ) async throws -> (HTTPHeaders, ConnectionPool) {
    let current: RequestCredentials
    do {
      if let valid = credentials.valid {
        current = valid
      } else {
        current = try await alarm.limit { [credentials] in try await credentials.credentials() }
      }
    } catch var error as KubernetesError {
      error.request = request.summary
      throw error
    }
    var headers: HTTPHeaders = ["Accept": request.accept, "User-Agent": userAgent]
    if let hostHeader { headers.add(name: "Host", value: hostHeader) }
    if let type = request.contentType { headers.add(name: "Content-Type", value: type) }
    if let token = current.token {
      headers.add(name: "Authorization", value: "Bearer \(token.text)")
    }
    return (headers, pool(for: current))
  }

  private func pool(for credentials: RequestCredentials) -> ConnectionPool {
    latest.withLock { latest in
      if let latest, latest.tlsGeneration == credentials.tlsGeneration {
        return latest.pool
      }
      let pool = ConnectionPool(options, tls: credentials.tls)
      latest = (credentials.tlsGeneration, pool)
      return pool
    }
  }

  /// Wraps an error below HTTP; that of a cancelled task stays a `CancellationError`.
  static func connectionError(
    _ error: any Error, _ request: APIRequest
  ) throws -> KubernetesError {
    if error is CancellationError || Task.isCancelled { throw CancellationError() }
    if let error = error as? HTTPClientError, error == .connectTimeout {
      return KubernetesError(
        .connection, request: request.summary, detail: "could not connect within 10s", cause: error)
    }
    return KubernetesError(
      .connection, request: request.summary, detail: error.plainText, cause: error)
  }
}

extension KubernetesError {
  /// Whether the other side closed or reset a connection that was open.
  var isClosedConnection: Bool {
    guard failure == .connection else { return false }
    return switch cause {
    case let error as HTTPClientError: error == .remoteConnectionClosed
    case let error as IOError: [ECONNRESET, EPIPE].contains(error.errnoCode)
    case NIOSSLError.uncleanShutdown?, ChannelError.ioOnClosedChannel?: true
    default: false
    }
  }
}

extension HTTPHeaders {
  var retryAfter: Duration? {
    first(name: "Retry-After").flatMap { Int64($0) }.map { .seconds(Swift.max(0, $0)) }
  }
}

/// The parts of a server URL.
struct ServerAddress: Hashable {
  var scheme: String
  var host: String
  var port: String?
  var path: String

  init?(parsing url: String) {
    guard let colon = url.firstIndex(of: ":"), url[colon...].hasPrefix("://") else { return nil }
    scheme = String(url[..<colon])
    let rest = url[colon...].dropFirst(3)
    let slash = rest.firstIndex(of: "/") ?? rest.endIndex
    path = String(rest[slash...])
    let authority = rest[..<slash]
    let hostEnd: Substring.Index
    if authority.hasPrefix("["), let bracket = authority.firstIndex(of: "]") {
      host = String(authority[authority.index(after: authority.startIndex)..<bracket])
      hostEnd = authority.index(after: bracket)
    } else {
      hostEnd = authority.lastIndex(of: ":") ?? authority.endIndex
      host = String(authority[..<hostEnd])
    }
    guard !host.isEmpty else { return nil }
    let after = authority[hostEnd...]
    port = after.hasPrefix(":") ? String(after.dropFirst()) : nil
  }

  /// `host:port` as it stands in the URL.
  var authority: String {
    let name = host.contains(":") ? "[\(host)]" : host
    return port.map { "\(name):\($0)" } ?? name
  }

  func url(host: String) -> String {
    let name = host.contains(":") ? "[\(host)]" : host
    return "\(scheme)://\(port.map { "\(name):\($0)" } ?? name)\(path)"
  }
}
