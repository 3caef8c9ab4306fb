package import KubernetesAPI

/// The failure of a request to the API server. Its text names the request and the server's message, and never holds
/// credentials, headers or bodies.
package struct KubernetesError: Error, Sendable {
  /// The class of the failure, which alone decides the next step.
  package enum Failure: Sendable, Hashable {
    /// 400 and other 4xx answers that have no case of their own.
    case badRequest
    /// 401: credentials are missing, expired or wrong.
    case unauthorized
    case forbidden
    case notFound
    /// 405
    case methodNotAllowed
    /// 409 with reason `AlreadyExists`.
    case alreadyExists
    /// 409: another client changed the object, or owns a field that is applied.
    case conflict
    /// 410: the resource version or continue token has expired.
    case gone
    /// 422: the object is not valid; the status names the fields.
    case invalid
    case tooManyRequests
    /// 5xx
    case serverError
    /// No answer before the time-out of the request.
    case timeout
    /// No connection, or it broke: refused, reset, TLS, name resolution.
    case connection
    /// An answer that is not JSON, too large, or does not have the expected schema.
    case malformedResponse
    /// There are no credentials: file unreadable, exec plug-in failed.
    case credentials
    /// The client refused the request before sending it.
    case invalidRequest
    /// The write was refused by a check on this side, see ``APIClient/guardingWrites(_:)``.
    case writeRefused
  }

  package var failure: Failure
  /// `GET /api/v1/nodes`
  package var request: String
  /// HTTP status code, when the server answered.
  package var code: Int?
  package var status: APIStatus?
  /// The server's wish for the next attempt.
  package var retryAfter: Duration?
  /// The client's own text, without a status.
  package var detail: String
  package var cause: (any Error)?

  package init(
    _ failure: Failure, request: String = "", code: Int? = nil, status: APIStatus? = nil,
    retryAfter: Duration? = nil, detail: String = "", cause: (any Error)? = nil
  ) {
    self.failure = failure
    self.request = request
    self.code = code
    self.status = status
    self.retryAfter = retryAfter
    self.detail = detail
    self.cause = cause
  }

  /// The error that a `Status` stands for, also in the `ERROR` event of a watch.
  ///
  /// - Parameters:
  ///   - code: the HTTP status code; `nil` takes the one in the status.
  ///   - retryAfter: the header's value; `nil` takes the one in the status.
  package init(
    _ status: APIStatus?, code: Int? = nil, retryAfter: Duration? = nil, request: String
  ) {
    let code = code ?? status?.code
    self.init(
      Failure(code: code ?? 0, reason: status?.reason), request: request, code: code,
      status: status,
      retryAfter: retryAfter ?? status?.details?.retryAfterSeconds.map { .seconds($0) })
  }

  package var isNotFound: Bool { failure == .notFound }
  package var isConflict: Bool { failure == .conflict }
  package var isAlreadyExists: Bool { failure == .alreadyExists }
  package var isForbidden: Bool { failure == .forbidden }
  /// Whether the user lacks a right. Webhooks and quotas answer 403 as well, and no role changes that.
  package var isMissingRight: Bool {
    let others = ["denied the request", "denied request", "exceeded quota", "is being terminated"]
    return isForbidden && !others.contains { message.contains($0) }
  }
  package var isUnauthorized: Bool { failure == .unauthorized }
  package var isGone: Bool { failure == .gone }
  package var isInvalid: Bool { failure == .invalid }
  package var isTimeout: Bool { failure == .timeout }

  /// Whether the same request may succeed later without a change.
  package var isTransient: Bool {
    switch failure {
    case .tooManyRequests, .serverError, .timeout, .connection, .unauthorized, .credentials: true
    case .badRequest, .forbidden, .notFound, .methodNotAllowed, .alreadyExists, .conflict, .gone,
      .invalid, .malformedResponse, .invalidRequest, .writeRefused:
      false
    }
  }

  /// True when every other request would fail in the same way: without a connection, or without valid credentials.
  package var concernsAllRequests: Bool {
    switch failure {
    case .connection, .credentials, .unauthorized: true
    case .badRequest, .forbidden, .notFound, .methodNotAllowed, .alreadyExists, .conflict, .gone,
      .invalid, .tooManyRequests, .serverError, .timeout, .malformedResponse, .invalidRequest,
      .writeRefused:
      false
    }
  }

  /// The server's message, or ours.
  package var message: String { status?.message ?? detail }
}

/// Equality ignores the causes of errors.
extension KubernetesError: Hashable {
  private var facts: [AnyHashable?] { [failure, request, code, status, retryAfter, detail] }

  package static func == (left: KubernetesError, right: KubernetesError) -> Bool {
    left.facts == right.facts
  }

  package func hash(into hasher: inout Hasher) { hasher.combine(facts) }
}

extension KubernetesError: CustomStringConvertible {
  package var description: String {
    var text = request.isEmpty ? "" : "\(request): "
    if let code { text += "\(code) " }
    if let reason = status?.reason, !reason.isEmpty { text += "\(reason): " }
    return text + (message.isEmpty ? "\(failure)" : message)
  }
}

extension KubernetesError.Failure {
  /// The class of an HTTP status code, refined by the reason of the status that came with it.
  init(code: Int, reason: String?) {
    self =
      switch code {
      case 401: .unauthorized
      case 403: .forbidden
      case 404: .notFound
      case 405: .methodNotAllowed
      case 409: reason == "AlreadyExists" ? .alreadyExists : .conflict
      case 410: .gone
      case 422: .invalid
      case 429: .tooManyRequests
      case 500...: reason == "Expired" ? .gone : .serverError
      default: reason == "Expired" ? .gone : .badRequest
      }
  }
}

extension Error {
  /// The error as `KubernetesError`, if it is one.
  package var asKubernetesError: KubernetesError? { self as? KubernetesError }
}

extension KubernetesError {
  /// Servers since 1.31 refuse lists and watches until their cache of the kind is complete. Only the text distinguishes this from
  /// an overloaded server.
  package var isCacheFilling: Bool {
    failure == .tooManyRequests && message.contains("storage is (re)initializing")
  }
}
