/// The `request` of an `admission.k8s.io/v1` `AdmissionReview`, which an API server sends to an admission webhook. Only
/// the fields that we use are declared.
package struct AdmissionRequest: Sendable, Hashable {
  package enum Operation: String, Sendable, Hashable, CaseIterable {
    case create = "CREATE"
    case update = "UPDATE"
    case delete = "DELETE"
    case connect = "CONNECT"
  }

  static let apiVersion = "admission.k8s.io/v1"
  static let reviewKind = "AdmissionReview"

  package var uid: String
  package var operation: Operation
  /// The API version and kind of ``object`` and ``oldObject``.
  package var apiVersion: String
  package var kind: String
  /// The object's name, or empty if the server has yet to generate it.
  package var name: String
  /// The object's namespace, or empty for a cluster-scoped object.
  package var namespace: String
  /// The new object, or `nil` for a DELETE request.
  package var object: JSONValue?
  /// The existing object, or `nil` for a CREATE request.
  package var oldObject: JSONValue?

  package init(
    uid: String, operation: Operation, apiVersion: String, kind: String, name: String,
    namespace: String, object: JSONValue? = nil, oldObject: JSONValue? = nil
  ) {
    self.uid = uid
    self.operation = operation
    self.apiVersion = apiVersion
    self.kind = kind
    self.name = name
    self.namespace = namespace
    self.object = object
    self.oldObject = oldObject
  }

  /// Parses the body of a webhook request.
  package init(review bytes: some Collection<UInt8>) throws(ReviewError) {
    let body = try ReviewBody(
      parsing: bytes, apiVersion: Self.apiVersion, kind: Self.reviewKind)
    let request = body.request
    guard let operation = request["operation"]?.stringValue.flatMap(Operation.init(rawValue:))
    else { throw .malformed(field: "request.operation") }
    guard let kind = request["kind"], let name = kind["kind"]?.stringValue,
      let version = kind["version"]?.stringValue
    else { throw .malformed(field: "request.kind") }
    let group = kind["group"]?.stringValue ?? ""
    func object(_ field: String) throws(ReviewError) -> JSONValue? {
      guard let value = request[field], !value.isNull else { return nil }
      guard value.objectValue != nil else { throw .malformed(field: "request.\(field)") }
      return value
    }
    self.init(
      uid: body.uid, operation: operation,
      apiVersion: group.isEmpty ? version : "\(group)/\(version)",
      kind: name, name: request["name"]?.stringValue ?? "",
      namespace: request["namespace"]?.stringValue ?? "", object: try object("object"),
      oldObject: try object("oldObject"))
    let needed: [(String, JSONValue?)] =
      switch operation {
      case .create: [("object", self.object)]
      case .update: [("object", self.object), ("oldObject", oldObject)]
      case .delete: [("oldObject", oldObject)]
      case .connect: []
      }
    if let missing = needed.first(where: { $0.1 == nil }) {
      throw .malformed(field: "request.\(missing.0)")
    }
  }
}

/// The response of an admission webhook.
package struct AdmissionResponse: Sendable, Hashable {
  package struct Rejection: Sendable, Hashable {
    /// The message shown to the user after `admission webhook "…" denied the request:`.
    package var message: String
    /// The HTTP status code of the rejection.
    package var code: Int
    /// A `metav1.Status` reason, such as `Forbidden` or `BadRequest`.
    package var reason: String
  }

  /// The reason for denying the request, or `nil` if it is allowed.
  package var rejection: Rejection?
  /// Warnings for the user, which are shown even if the request is denied. The API server truncates long warnings.
  package var warnings: [String] = []

  /// The maximum length of a warning, in characters. The API server may truncate longer warnings.
  static let maximumWarningLength = 256

  package static func allowed(warnings: [String] = []) -> AdmissionResponse {
    AdmissionResponse(warnings: warnings)
  }

  /// Denies a request whose object violates a validation rule.
  package static func denied(_ message: String, warnings: [String] = []) -> AdmissionResponse {
    AdmissionResponse(
      rejection: Rejection(message: message, code: 403, reason: "Forbidden"), warnings: warnings)
  }

  /// Denies a request whose object does not match the schema of its kind.
  package static func undecodable(_ message: String) -> AdmissionResponse {
    AdmissionResponse(rejection: Rejection(message: message, code: 400, reason: "BadRequest"))
  }

  /// Denies a request because of an internal error in the webhook.
  package static func failed(_ message: String) -> AdmissionResponse {
    AdmissionResponse(rejection: Rejection(message: message, code: 500, reason: "InternalError"))
  }

  /// Returns the `AdmissionReview` to send as the response body.
  package func reviewBody(uid: String) -> JSONValue {
    var response: JSONObject = ["uid": .string(uid), "allowed": .bool(rejection == nil)]
    if let rejection {
      response["status"] = [
        "metadata": .object([:]), "status": "Failure", "message": .string(rejection.message),
        "reason": .string(rejection.reason), "code": .integer(Int64(rejection.code)),
      ]
    }
    if !warnings.isEmpty {
      response["warnings"] = .strings(warnings.map { $0.truncated(to: Self.maximumWarningLength) })
    }
    return [
      "apiVersion": .string(AdmissionRequest.apiVersion),
      "kind": .string(AdmissionRequest.reviewKind), "response": .object(response),
    ]
  }
}

extension String {
  /// Returns the string, truncated with an ellipsis if it is longer than `limit` characters.
  package func truncated(to limit: Int) -> String {
    count <= limit ? self : "\(prefix(limit - 1))…"
  }
}
