internal import AsyncHTTPClient
internal import ErrorText
package import KubernetesAPI
internal import NIOCore
package import Timekeeping

/// A client of one Kubernetes API server.
///
/// A value: copies share connections and credentials, and differ in their settings, so that leader election can use
/// `client.timeout(.seconds(4))` while other callers have 30 s. Connections close with the last copy.
///
/// Requests are built as values (``APIRequest``), sent by the transport, and answered with typed objects
/// or `JSONValue`s. Every method throws `KubernetesError`, or `CancellationError` when its task is
/// cancelled. Idempotent requests that were answered 429 or 503 with `Retry-After` are sent again as
/// long as that fits their timeout; a 401 renews the credentials and repeats once. A read is also repeated when the server closes
/// its connection, as load balancers do with idle ones at any moment (RFC 9112, 9.3.1).
///
/// Left out: HTTP/2, request bodies in Protobuf, proxies, exec and port-forward streams.
package struct APIClient: Sendable {
  /// The largest number of attempts for one request.
  static let attemptLimit = 4

  let transport: Transport
  /// The namespace of the configuration: the context's, or the Pod's own.
  package let namespace: String
  /// The time-out for one request with all its repetitions. For watches, it applies only to the head of the answer.
  package private(set) var requestTimeout: Duration = .seconds(30)
  private var writeCheck: (@Sendable () throws -> Void)?

  /// - Parameter userAgent: the name of the program, from which the API server derives the field manager of plain
  ///   writes.
  package init(
    configuration: ClientConfiguration, userAgent: String = "metallb", time: TimeSource = .system
  ) {
    transport = Transport(configuration: configuration, userAgent: userAgent, time: time)
    namespace = configuration.namespace
  }

  /// The same client with another timeout.
  package func timeout(_ timeout: Duration) -> APIClient {
    var copy = self
    copy.requestTimeout = timeout
    return copy
  }

  /// The same client with a check before every write, including each repetition. An error of `check` becomes the cause
  /// of a `KubernetesError` of class `writeRefused`. A leader passes the check of its deadline here.
  package func guardingWrites(
    _ check: @escaping @Sendable () throws -> Void
  ) -> APIClient {
    var copy = self
    copy.writeCheck = check
    return copy
  }

  /// Sends a request unchanged and parses the answer; a code other than 2xx is thrown.
  @discardableResult
  package func send(_ request: APIRequest, isIdempotent: Bool? = nil) async throws -> JSONValue {
    try await answer(to: request, isIdempotent: isIdempotent) { try $0.value() }
  }

  /// The same with the answer converted by `read`, whose errors become those of a malformed answer.
  func answer<Value>(
    to request: APIRequest, isIdempotent: Bool? = nil, _ read: (EncodedObject) throws -> Value
  ) async throws -> Value {
    let response = try await exchange(request, isIdempotent: isIdempotent)
    do {
      return try read(EncodedObject(parsing: Array(buffer: response.body)))
    } catch {
      throw KubernetesError(
        .malformedResponse, request: request.summary, code: response.code,
        detail: "malformed response: \(error.plainText)", cause: error)
    }
  }

  /// The text of an answer that need not be JSON: `/healthz`, `/metrics`.
  package func text(_ path: String) async throws -> String {
    let response = try await exchange(APIRequest(.get, path, accept: "*/*"), isIdempotent: nil)
    return String(buffer: response.body)
  }

  /// Discovery and version documents: `client.json("/version")`.
  package func json(_ path: String, accept: String = "application/json") async throws -> JSONValue {
    try await send(APIRequest(.get, path, accept: accept))
  }

  private func exchange(
    _ request: APIRequest, isIdempotent: Bool?
  ) async throws -> APIResponse {
    let isIdempotent = isIdempotent ?? request.method.isIdempotent
    let response = try await transport.time.withAlarm(after: requestTimeout) {
      try await attempt(request, isIdempotent: isIdempotent, until: $0)
    }
    guard let response else {
      throw KubernetesError(
        .timeout, request: request.summary, detail: "no response within \(requestTimeout)")
    }
    return response
  }

  private func attempt(
    _ request: APIRequest, isIdempotent: Bool, until alarm: Alarm
  ) async throws -> APIResponse {
    var hasRenewed = false
    var attempts = 0
    while true {
      attempts += 1
      try checkWrite(request)
      let response: APIResponse
      do {
        response = try await transport.send(request, until: alarm)
      } catch let error as KubernetesError
        where error.isClosedConnection && request.method == .get && attempts < Self.attemptLimit
      {
        continue
      }
      if 200..<300 ~= response.code { return response }
      if response.code == 401, !hasRenewed {
        hasRenewed = true
        transport.credentials.invalidate()
        continue
      }
      guard isIdempotent, attempts < Self.attemptLimit,
        response.code == 429 || response.code == 503,
        let wait = response.retryAfter, transport.time.now.advanced(by: wait) < alarm.deadline
      else { throw Self.error(response, request) }
      // A cache fills within milliseconds, although the server asks for a second. Only the last attempt waits that long.
      let isBrief = attempts < Self.attemptLimit - 1 && Self.error(response, request).isCacheFilling
      try await transport.time.sleep(for: isBrief ? min(wait, .milliseconds(50 * attempts)) : wait)
    }
  }

  private func checkWrite(_ request: APIRequest) throws {
    guard let writeCheck, request.method != .get else { return }
    do {
      try writeCheck()
    } catch {
      throw KubernetesError(
        .writeRefused, request: request.summary, detail: error.plainText, cause: error)
    }
  }

  /// The error of an answer that is no success. Its body is a `Status`, unless a proxy answered.
  static func error(_ response: APIResponse, _ request: APIRequest) -> KubernetesError {
    let body = try? EncodedObject(parsing: Array(buffer: response.body))
    var status = try? body?.status()
    if case .json(let text) = body, text["kind"]?.stringValue != "Status" { status = nil }
    return KubernetesError(
      status, code: response.code, retryAfter: response.retryAfter, request: request.summary)
  }
}
