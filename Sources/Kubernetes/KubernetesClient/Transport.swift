internal import AsyncHTTPClient
internal import ErrorText
internal import KubernetesAPI
internal import NIOCore
internal import NIOHTTP1
internal import NIOHTTP2
internal import NIOHTTPCompression
internal import NIOSSL
internal import Synchronization
internal import Timekeeping

#if canImport(Glibc)
  internal import Glibc
#else
  internal import Darwin
#endif

/// A raw HTTP response.
struct APIResponse: Sendable {
  var code: Int
  /// The `Retry-After` delay. Only a number of seconds is supported, because API servers never send a date.
  var retryAfter: Duration?
  var body: ByteBuffer

  /// A short explanation in the body, such as `no healthy upstream`. The rejection of a request could quote its
  /// credentials, so the only client error that counts is an HTTP request to an HTTPS port.
  var gatewayMessage: String? {
    guard body.readableBytes <= 200 else { return nil }
    let text = trimmedText(Array(buffer: body))
    let isPlainLine = text == text.printable && text.first?.isLetter == true
    let isWrongScheme = code == 400 && text.contains("HTTPS")
    return isPlainLine && (code >= 500 || isWrongScheme) ? text : nil
  }
}

/// A pool of connections that share a TLS configuration. The connections close when the pool is released.
///
/// The TLS configuration is set per pool, because the HTTP client would otherwise encode and hash the certificates for
/// every request.
final class ConnectionPool: Sendable {
  fileprivate final class History: Sendable {
    let hasConnected = Atomic(false)
  }

  fileprivate let history = History()
  fileprivate let client: VerifyingHTTPClient
  fileprivate let tls: TLSConfiguration?

  fileprivate init(
    _ options: HTTPClient.Configuration, tls: TLSConfiguration?, server: ConnectionProbe?
  ) {
    self.tls = tls
    var options = options
    options.tlsConfiguration = tls
    options.http1_1ConnectionDebugInitializer = { [history] channel in
      history.hasConnected.store(true, ordering: .relaxed)
      return Transport.enableKeepalive(channel)
        .flatMapThrowing { try RequestHeadCoalescer.add(to: channel) }
    }
    options.http2ConnectionDebugInitializer = { [history] channel in
      history.hasConnected.store(true, ordering: .relaxed)
      return channel.eventLoop.makeCompletedFuture { try ConnectionHealthCheck.add(to: channel) }
    }
    client = VerifyingHTTPClient(for: server, options: options)
  }
}

/// Sends requests over HTTPS, with one connection pool for each ``APIClient/ConnectionMode``.
final class Transport: Sendable {
  /// The maximum response size in bytes. It is large enough for a list page of 500 very large objects.
  static let maximumBodySize = 512 * 1024 * 1024
  /// The maximum size of a compressed response after decompression, in bytes. Informers read larger lists uncompressed.
  static let maximumDecompressedSize = 64 * 1024 * 1024
  /// The number of HTTP/1 connections that a pool opens at most.
  static let maximumConnections = 64

  let configuration: ClientConfiguration
  let serverURL: String
  let credentials: CredentialProvider
  let time: TimeSource
  private let authenticationState = Mutex(AuthenticationState())
  /// Probing a timeout delays the retry, and the server may already be overloaded.
  private let stallProbes = Mutex(RateLimiter(burst: 1, interval: .seconds(60)))
  private let userAgent: String
  private let hostHeader: String?
  private let httpClientConfiguration: HTTPClient.Configuration
  /// The connection pools for the most recent credentials.
  let currentPools =
    Mutex<[APIClient.ConnectionMode: (tlsGeneration: Int, pool: ConnectionPool)]>([:])

  init(configuration: ClientConfiguration, userAgent: String, time: TimeSource) {
    self.configuration = configuration
    self.userAgent = userAgent
    self.time = time
    credentials = CredentialProvider(configuration: configuration, time: time)
    var options = HTTPClient.Configuration(
      redirectConfiguration: .disallow,
      timeout: .init(connect: .seconds(10)),
      connectionPool: .init(idleTimeout: .seconds(60)))
    options.connectionPool.concurrentHTTP1ConnectionsPerHostSoftLimit = Self.maximumConnections
    // A command has no fallback to an uncompressed response.
    let limit = configuration.isAttended ? Self.maximumBodySize : Self.maximumDecompressedSize
    options.decompression = .enabled(limit: .size(limit))
    // Disable tracing. Spans are never collected, and creating a span costs as much as writing a request.
    options.tracing.tracer = nil
    options.proxy = configuration.proxy?.settings
    if let address = ServerAddress(parsing: configuration.server),
      let name = configuration.tls.serverName
    {
      // Use this name for SNI, but connect to the server's host.
      options.dnsOverride = [name: address.host]
      serverURL = address.url(host: name)
      hostHeader = address.authority
    } else {
      serverURL = configuration.server
      hostHeader = nil
    }
    self.httpClientConfiguration = options
  }

  var hasAuthenticationFailed: Bool { authenticationState.withLock { $0.hasFailed } }

  private func recordAuthenticationResult(_ status: HTTPResponseStatus) {
    authenticationState.withLock { $0.record(status: Int(status.code), at: time.now) }
  }

  /// Enables TCP keepalive. The kernel then detects a dead connection within 30 seconds, so a watch on that
  /// connection fails instead of hanging.
  ///
  /// The probes are frequent because a watch sends nothing else. If a NAT forgets the connection, as the node does when
  /// it briefly loses its address, events stop arriving until the server resets the connection in reply to a probe.
  fileprivate static func enableKeepalive(_ channel: any Channel) -> EventLoopFuture<Void> {
    #if canImport(Darwin)
      let idleTime = TCP_KEEPALIVE
    #else
      let idleTime = TCP_KEEPIDLE
    #endif
    let options: [(NIOBSDSocket.Option, Int)] = [
      (.init(rawValue: idleTime), 2), (.init(rawValue: TCP_KEEPINTVL), 2),
      (.init(rawValue: TCP_KEEPCNT), 13),
    ]
    let settings = options.map { channel.setOption(.tcpOption($0), value: $1) }
    return .andAllSucceed(
      settings + [channel.setOption(.socketOption(.so_keepalive), value: 1)], on: channel.eventLoop)
  }

  /// Sends a request and collects the response, regardless of its status code. Throws `KubernetesError` (`credentials`,
  /// `connection` or `malformedResponse`) or `CancellationError`.
  func send(
    _ request: APIRequest, mode: APIClient.ConnectionMode, until alarm: Alarm
  ) async throws -> APIResponse {
    let (headers, pool) = try await headersAndPool(for: request, mode: mode, until: alarm)
    defer { withExtendedLifetime(pool) {} }
    do {
      // The future-based API avoids an extra task, timer and stream per request.
      let message = try HTTPClient.Request(
        url: serverURL + request.target, method: HTTPMethod(rawValue: request.method.rawValue),
        headers: headers, body: request.body.map { .byteBuffer(ByteBuffer(bytes: $0)) })
      let response = try await pool.client.send { client in
        guard !Task.isCancelled, !alarm.hasFired else { throw CancellationError() }
        let task = client.execute(
          request: message,
          delegate: ResponseAccumulator(request: message, maxBodySize: Self.maximumBodySize))
        return try await alarm.wait {
          try await task.get()
        } interrupt: {
          task.cancel()
        }
      }
      recordAuthenticationResult(response.status)
      return APIResponse(
        code: Int(response.status.code), retryAfter: response.headers.retryAfter,
        body: response.body ?? ByteBuffer())
    } catch let error as ResponseAccumulator.ResponseTooBigError {
      throw KubernetesError(
        .malformedResponse, request: request.summary,
        detail: "the response is larger than \(Self.maximumBodySize) bytes", cause: error)
    } catch {
      throw try await handleFailure(error, of: request, in: pool, until: alarm)
    }
  }

  /// Sends a GET request and returns a streaming response. The caller must retain the pool while it reads the body.
  func startStreaming(
    _ request: APIRequest, mode: APIClient.ConnectionMode, until alarm: Alarm
  ) async throws -> (HTTPClientResponse, ConnectionPool) {
    let (headers, pool) = try await headersAndPool(for: request, mode: mode, until: alarm)
    var message = HTTPClientRequest(url: serverURL + request.target)
    message.headers = headers
    do {
      let response = try await alarm.run { [message] in
        try await pool.client.send { try await $0.execute(message, deadline: .distantFuture) }
      }
      recordAuthenticationResult(response.status)
      return (response, pool)
    } catch {
      throw try await handleFailure(error, of: request, in: pool, until: alarm)
    }
  }

  private func headersAndPool(
    for request: APIRequest, mode: APIClient.ConnectionMode, until alarm: Alarm
  ) async throws -> (HTTPHeaders, ConnectionPool) {
    let current: RequestCredentials
    do {
      if let valid = credentials.cachedCredentials {
        current = valid
      } else {
        current = try await alarm.run { [credentials] in try await credentials.credentials() }
      }
    } catch var error as KubernetesError {
      error.request = request.summary
      throw error
    }
    var headers: HTTPHeaders = ["Accept": request.accept, "User-Agent": userAgent]
    headers.add(contentsOf: configuration.impersonationHeaders)
    // Like kubectl, a command may be far away from the cluster.
    let acceptsGzip =
      (request.acceptsGzip || configuration.isAttended) && configuration.allowsCompression
    // Without this header, the HTTP client would offer compression for every request.
    headers.add(name: "Accept-Encoding", value: acceptsGzip ? "gzip" : "identity")
    if let hostHeader { headers.add(name: "Host", value: hostHeader) }
    if let type = request.contentType { headers.add(name: "Content-Type", value: type) }
    if let token = current.token {
      headers.add(name: "Authorization", value: "\(current.scheme) \(token.text)")
    }
    return (headers, pool(for: current, mode: mode))
  }

  private func pool(
    for credentials: RequestCredentials, mode: APIClient.ConnectionMode
  ) -> ConnectionPool {
    currentPools.withLock { pools in
      if let latest = pools[mode], latest.tlsGeneration == credentials.tlsGeneration {
        return latest.pool
      }
      var options = httpClientConfiguration
      options.httpVersion = mode == .shared ? .automatic : .http1Only
      let pool = ConnectionPool(
        options, tls: credentials.tls, server: ConnectionProbe(configuration))
      pools[mode] = (credentials.tlsGeneration, pool)
      return pool
    }
  }

  /// Makes later requests use new connections. After a timeout, the pool's idle connections may be dead too, because a
  /// proxy can keep connections open after its backend has gone. Requests in flight are not affected.
  private func stopUsing(_ pool: ConnectionPool) {
    currentPools.withLock { pools in pools = pools.filter { $0.value.pool !== pool } }
  }

  /// Returns the error for a request that got no response.
  private func handleFailure(
    _ error: any Error, of request: APIRequest, in pool: ConnectionPool, until alarm: Alarm
  ) async throws -> KubernetesError {
    if alarm.hasFired { stopUsing(pool) }
    var failure = try Self.connectionError(error, request)
    guard let probe = ConnectionProbe(configuration) else { return failure }
    let destination = probe.authority + (configuration.proxy.map { " (through proxy \($0))" } ?? "")
    if alarm.hasFired {
      let hasConnected = pool.history.hasConnected.load(ordering: .relaxed)
      if !hasConnected { failure.cause = StillConnectingError(destination: destination) }
      return failure
    }
    // Finish well before the deadline, at which a timeout would replace the error.
    let limit = (alarm.deadline - time.now) / 2
    if error as? HTTPClientError != .connectTimeout {
      failure.detail = await probe.describe(error, tls: pool.tls, within: limit)
    } else if configuration.isAttended || stallProbes.withLock({ $0.tryAcquire(at: time.now) }) {
      failure.detail = await probe.describeStall(within: limit) ?? failure.detail
    }
    try Task.checkCancellation()
    // A command prints the destination itself.
    if !configuration.isAttended { failure.detail = "\(destination): \(failure.detail)" }
    return failure
  }

  /// Wraps a transport-level error. Throws `CancellationError` instead if the calling task was canceled.
  ///
  /// The HTTP client also throws `CancellationError` when a timeout interrupts a request. That error is wrapped,
  /// because callers treat `CancellationError` as a shutdown.
  static func connectionError(
    _ error: any Error, _ request: APIRequest
  ) throws -> KubernetesError {
    try Task.checkCancellation()
    return KubernetesError(
      .connection, request: request.summary, detail: error.plainText, cause: error)
  }
}

/// The cause of a request that reached its deadline before a connection was established.
struct StillConnectingError: Error {
  var destination: String
}

extension KubernetesError {
  /// Whether the peer closed or reset an established connection.
  var isConnectionClosed: Bool {
    guard failure == .connection else { return false }
    return switch cause {
    case let error as HTTPClientError: error == .remoteConnectionClosed
    case let error as IOError: [ECONNRESET, EPIPE].contains(error.errnoCode)
    case let error as NIOHTTP2Errors.StreamClosed:
      [.cancel, .refusedStream].contains(error.errorCode)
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

  /// The `host:port` part of the URL.
  var authority: String {
    let name = host.contains(":") ? "[\(host)]" : host
    return port.map { "\(name):\($0)" } ?? name
  }

  func url(host: String) -> String {
    var address = self
    address.host = host
    return "\(scheme)://\(address.authority)\(path)"
  }
}
