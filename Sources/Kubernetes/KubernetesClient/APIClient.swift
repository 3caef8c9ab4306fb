internal import AsyncHTTPClient
internal import ErrorText
package import KubernetesAPI
internal import NIOCore
internal import NIOHTTP1
package import Timekeeping

/// A client for one Kubernetes API server.
///
/// This is a value type. Copies share connections and credentials but have their own settings, so leader election
/// can use `client.withTimeout(.seconds(4))` while other callers keep the 30 s default. Connections close when the
/// last copy is released.
///
/// Requests are built as ``APIRequest`` values and return typed objects or `JSONValue`s. Every method throws
/// `KubernetesError`, or `CancellationError` if its task is canceled. An attended client throws ``SignInError`` if its
/// exec plugin fails.
///
/// If the timeout allows, the client waits for `Retry-After` and repeats the request: after a 429 response for every
/// verb, because the server has executed nothing, and after a 503 response only if the request is idempotent.
/// After a 401, it renews the credentials and retries once. It also retries a read if the server closes the
/// connection, because load balancers can close idle connections at any time (RFC 9112 §9.3.1).
///
/// Protobuf request bodies and exec and port-forward streams are not supported.
package struct APIClient: Sendable {
  /// How requests are assigned to connections. In both modes, a watch notices a dead connection within 30 seconds.
  package enum ConnectionMode: Sendable {
    /// Each request in progress has its own HTTP/1.1 connection. This takes the least CPU time for thousands of
    /// requests, and a large response is not buffered ahead of its reader.
    case dedicated
    /// All requests share one HTTP/2 connection, unless the server supports only HTTP/1.1. This puts the least load on
    /// the API server if many processes mostly wait for watch events.
    case shared
  }

  /// The maximum number of attempts for a request whose responses have `Retry-After`, as in client-go.
  static let maximumAttempts = 11
  /// The maximum number of attempts for a read whose connection is closed.
  static let maximumConnectionAttempts = 4

  let transport: Transport
  /// The configured namespace, from the kubeconfig context or the Pod.
  package let namespace: String
  /// The timeout for a request, including all retries. For a watch, it covers only the response head.
  package private(set) var requestTimeout: Duration
  private(set) var connectionMode = ConnectionMode.dedicated
  private var writeCheck: (@Sendable () throws -> Void)?

  /// Creates a client.
  ///
  /// - Parameter userAgent: The name of the binary. The API server derives the default field manager from it.
  package init(
    configuration: ClientConfiguration, userAgent: String = "metallb", time: TimeSource = .eventLoop
  ) {
    transport = Transport(configuration: configuration, userAgent: userAgent, time: time)
    namespace = configuration.namespace
    requestTimeout = configuration.requestTimeout ?? .seconds(30)
  }

  /// The request timeout that the user specified, which callers prefer to their own defaults.
  package var specifiedTimeout: Duration? { transport.configuration.requestTimeout }

  /// The total time spent waiting for an exec plugin. A deadline that spans several requests should exclude it.
  package var timeSpentSigningIn: Duration { transport.credentials.timeSpentSigningIn }

  /// Loads the credentials now instead of during the first request. There is no timeout, because an exec plugin may
  /// wait for the user.
  package func signIn() async throws { _ = try await transport.credentials.credentials() }

  /// An error message for readiness checks if the API server has been rejecting this client's credentials
  /// continuously for 30 seconds. Otherwise, `nil`.
  package var authenticationFailure: String? {
    guard transport.hasAuthenticationFailed else { return nil }
    return """
      the API server rejects this Pod's token (401 Unauthorized); check that the Pod's \
      ServiceAccount exists, and then delete the Pod
      """
  }

  /// Returns a copy of the client with a different request timeout.
  package func withTimeout(_ timeout: Duration) -> APIClient {
    var copy = self
    copy.requestTimeout = timeout
    return copy
  }

  /// Returns a copy of the client with a different connection mode. The default is ``ConnectionMode/dedicated``.
  package func withConnections(_ mode: ConnectionMode) -> APIClient {
    var copy = self
    copy.connectionMode = mode
    return copy
  }

  /// Returns a copy of the client that calls `check` before every write, including retries. If `check` throws, the
  /// request fails with a `writeRefused` error that wraps the cause. A leader uses this to enforce its lease deadline.
  package func guardingWrites(
    _ check: @escaping @Sendable () throws -> Void
  ) -> APIClient {
    var copy = self
    copy.writeCheck = check
    return copy
  }

  /// Sends a request as is and parses the response. Throws if the status code is not 2xx.
  @discardableResult
  package func send(_ request: APIRequest, isIdempotent: Bool? = nil) async throws -> JSONValue {
    try await perform(request, isIdempotent: isIdempotent) { try $0.value() }
  }

  /// Sends a request and converts the response with `read`. Errors from `read` become `malformedResponse` errors.
  func perform<Value>(
    _ request: APIRequest, isIdempotent: Bool? = nil, _ read: (EncodedObject) throws -> Value
  ) async throws -> Value {
    let response = try await sendWithTimeout(request, isIdempotent: isIdempotent)
    do {
      return try read(EncodedObject(parsing: Array(buffer: response.body)))
    } catch {
      throw KubernetesError(
        .malformedResponse, request: request.summary, code: response.code,
        detail: "malformed response: \(error.plainText)", cause: error)
    }
  }

  /// Returns the body of an endpoint that may not serve JSON, such as `/healthz` or `/metrics`.
  package func getText(_ path: String) async throws -> String {
    let response = try await sendWithTimeout(
      APIRequest(.get, path, accept: "*/*"), isIdempotent: nil)
    return String(buffer: response.body)
  }

  /// Gets a JSON document, such as `/version` or a discovery document.
  package func getJSON(_ path: String) async throws -> JSONValue {
    try await send(APIRequest(.get, path))
  }

  private func sendWithTimeout(
    _ request: APIRequest, isIdempotent: Bool?
  ) async throws -> APIResponse {
    let isIdempotent = isIdempotent ?? request.method.isIdempotent
    return try await withRequestTimeout(request) {
      try await sendWithRetries(request, isIdempotent: isIdempotent, until: $0)
    }
  }

  /// Runs `body` with a time limit of ``requestTimeout``. `body` receives an alarm that fires at the deadline. Throws
  /// a `timeout` error if the alarm aborts the request.
  func withRequestTimeout<Value>(
    _ request: APIRequest, _ body: (Alarm) async throws -> Value
  ) async throws -> Value {
    guard transport.configuration.isAttended else { return try await withAlarm(request, body) }
    // Renew credentials before the timeout starts, because the user may have to sign in again.
    try await signIn()
    do {
      return try await withAlarm(request, body)
    } catch let error as KubernetesError where error.failure == .unauthorized {
      try await transport.credentials.signInAfterRejection()
      return try await withAlarm(request, body)
    }
  }

  private func withAlarm<Value>(
    _ request: APIRequest, _ body: (Alarm) async throws -> Value
  ) async throws -> Value {
    Watchdog.recordProgress()
    var connecting: StillConnectingError?
    let response = try await transport.time.withAlarm(after: requestTimeout) { alarm -> Value in
      do {
        return try await body(alarm)
      } catch let error as KubernetesError {
        connecting = error.cause as? StillConnectingError
        throw error
      }
    }
    if let response { return response }
    var detail = "no response within \(requestTimeout)"
    // A command prints the destination and the stalled step itself.
    if let connecting, !transport.configuration.isAttended {
      detail += " while connecting to \(connecting.destination)"
    }
    throw KubernetesError(.timeout, request: request.summary, detail: detail)
  }

  private func sendWithRetries(
    _ request: APIRequest, isIdempotent: Bool, until alarm: Alarm
  ) async throws -> APIResponse {
    // An attended client renews its credentials in `withRequestTimeout`.
    var mayRenew = !transport.configuration.isAttended
    var attempts = 0
    while true {
      attempts += 1
      try checkWriteAllowed(request)
      let response: APIResponse
      do {
        response = try await transport.send(request, mode: connectionMode, until: alarm)
      } catch let error as KubernetesError
        where error.isConnectionClosed && request.method == .get
        && attempts < Self.maximumConnectionAttempts
      {
        continue
      }
      if 200..<300 ~= response.code { return response }
      if response.code == 401, mayRenew {
        mayRenew = false
        transport.credentials.invalidate()
        continue
      }
      guard response.code == 429 || (response.code == 503 && isIdempotent),
        attempts < Self.maximumAttempts,
        let wait = response.retryAfter, transport.time.now.advanced(by: wait) < alarm.deadline
      else { throw Self.error(from: response, request: request) }
      // While its watch cache is initializing, the server requests a one-second delay, but the cache is usually ready
      // within milliseconds. Retry sooner twice, and then wait for the full delay.
      let usesShortDelay =
        attempts <= 2 && Self.error(from: response, request: request).isWatchCacheInitializing
      try await transport.time.sleep(
        for: usesShortDelay ? min(wait, .milliseconds(50 * attempts)) : wait)
    }
  }

  private func checkWriteAllowed(_ request: APIRequest) throws {
    guard let writeCheck, request.method != .get else { return }
    do {
      try writeCheck()
    } catch {
      throw KubernetesError(
        .writeRefused, request: request.summary, detail: error.plainText, cause: error)
    }
  }

  /// Returns the error for an unsuccessful response. The body is a `Status` unless the response came from a proxy.
  static func error(from response: APIResponse, request: APIRequest) -> KubernetesError {
    let body = try? EncodedObject(parsing: Array(buffer: response.body))
    var status = try? body?.status()
    if case .json(let text) = body, text["kind"]?.stringValue != "Status" { status = nil }
    var error = KubernetesError(
      status, code: response.code, retryAfter: response.retryAfter, request: request.summary)
    if status == nil {
      error.reasonPhrase = HTTPResponseStatus(statusCode: response.code).reasonPhrase
      error.detail = response.gatewayMessage ?? ""
    }
    return error
  }
}
