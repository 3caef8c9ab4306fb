package import KubernetesAPI

/// The response format of a list or watch request.
package enum Representation: Sendable, Hashable {
  case json
  /// Protobuf. The server may fall back to JSON, so read the response as an `EncodedObject`.
  case protobuf
  /// JSON that contains only the `metadata`, `kind` and `apiVersion` of each object.
  case metadata

  private static let protobufOrJSON = "\(APIRequest.protobufContentType),application/json"

  /// Selects Protobuf if the type has a Protobuf decoder, and JSON otherwise.
  package init<R: KubernetesResource>(of type: R.Type) {
    self = R.protobufDecoder == nil ? .json : .protobuf
  }

  /// Returns the `Accept` header value (Kubernetes API concepts, "Alternate representations of resources").
  func acceptHeader(isList: Bool) -> String {
    switch self {
    case .json: "application/json"
    case .protobuf: Self.protobufOrJSON
    case .metadata:
      "application/json;as=PartialObjectMetadata\(isList ? "List" : "");g=meta.k8s.io;v=v1"
    }
  }
}

/// The selectors and pagination options of a list request.
package struct ListOptions: Sendable, Hashable {
  /// A label selector, such as `app=metallb,component in (speaker)`.
  package var labelSelector: String?
  /// A field selector, such as `metadata.name=config`.
  package var fieldSelector: String?
  /// The number of objects per page, or 0 to disable pagination. The client fetches every page and returns all objects.
  package var limit: Int
  package var representation: Representation
  /// Whether the server may compress pages with gzip, which saves bandwidth but costs CPU time on both sides.
  package var acceptsGzip = false
  /// The oldest acceptable resource version, or `nil` for a consistent read.
  ///
  /// With a version, the API server responds from its watch cache. ``limit`` is then ignored, because older API servers
  /// read every paginated list from etcd.
  package var minimumResourceVersion: String?

  package init(
    labelSelector: String? = nil, fieldSelector: String? = nil, limit: Int = 500,
    representation: Representation = .json
  ) {
    self.labelSelector = labelSelector
    self.fieldSelector = fieldSelector
    self.limit = limit
    self.representation = representation
  }
}

/// The options of create, update, patch and apply requests.
package struct WriteOptions: Sendable, Hashable {
  /// The owner of the fields that this request sets. By default, the server derives it from the user agent.
  package var fieldManager: String?
  /// Whether the server validates the request and responds without persisting anything.
  package var dryRun: Bool
  /// The server's policy for unknown and duplicate fields: `Ignore`, `Warn` or `Strict`.
  package var fieldValidation: String?

  package init(
    fieldManager: String? = nil, dryRun: Bool = false, fieldValidation: String? = nil
  ) {
    self.fieldManager = fieldManager
    self.dryRun = dryRun
    self.fieldValidation = fieldValidation
  }
}

/// `metav1.DeleteOptions`.
package struct DeleteOptions: Sendable, Hashable {
  package enum Propagation: String, Sendable, Hashable {
    /// The object is deleted immediately, and its dependents are deleted afterward.
    case background = "Background"
    /// The object stays until its dependents are gone.
    case foreground = "Foreground"
  }

  /// The propagation policy for dependents, or `nil` for the server's default.
  package var propagation: Propagation?
  package var gracePeriodSeconds: Int?
  /// The UID that the object must have. If the UID does not match, the request fails with 409.
  package var uid: String?

  package init(
    propagation: Propagation? = nil, gracePeriodSeconds: Int? = nil, uid: String? = nil
  ) {
    self.propagation = propagation
    self.gracePeriodSeconds = gracePeriodSeconds
    self.uid = uid
  }

  var json: JSONValue {
    var object: JSONValue = ["kind": "DeleteOptions", "apiVersion": "v1"]
    object["propagationPolicy"] = propagation.map { .string($0.rawValue) }
    object["gracePeriodSeconds"] = gracePeriodSeconds.map { .integer(Int64($0)) }
    object[path: ["preconditions", "uid"]] = uid.map { .string($0) }
    return object
  }
}

/// The body of a patch request, in one of the four formats that the API accepts.
package enum Patch: Sendable, Hashable {
  /// A JSON Patch (RFC 6902): an array of operations.
  case json(JSONValue)
  /// A JSON Merge Patch (RFC 7386).
  case merge(JSONValue)
  /// A strategic merge patch, which merges lists by key. Only built-in kinds support it.
  case strategicMerge(JSONValue)
  /// A server-side apply patch, which requires a field manager.
  case apply(JSONValue, force: Bool)

  var contentType: String {
    switch self {
    case .json: "application/json-patch+json"
    case .merge: "application/merge-patch+json"
    case .strategicMerge: "application/strategic-merge-patch+json"
    case .apply: "application/apply-patch+yaml"
    }
  }

  var body: JSONValue {
    switch self {
    case .json(let value), .merge(let value), .strategicMerge(let value), .apply(let value, _):
      value
    }
  }

  /// Whether the patch is safe to repeat. Merge and apply patches are idempotent, but a JSON Patch may not be.
  var isIdempotent: Bool {
    switch self {
    case .json: false
    case .merge, .strategicMerge, .apply: true
    }
  }
}
