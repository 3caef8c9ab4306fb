package import KubernetesAPI

/// The form in which a list or watch delivers objects.
package enum Representation: Sendable, Hashable {
  case json
  /// Protobuf, or JSON if the server prefers that. Only an `EncodedObject` can hold it.
  case protobuf
  /// JSON with no more of each object than `metadata`, `kind` and `apiVersion`.
  case metadata

  private static let protobufOrJSON = "\(APIRequest.protobufType),application/json"

  /// The cheapest form with all contents that a type can read.
  package init<R: KubernetesResource>(of type: R.Type) {
    self = R.protobufDecoder == nil ? .json : .protobuf
  }

  /// The header `Accept` (Kubernetes API concepts, "Alternate representations of resources").
  func accept(isList: Bool) -> String {
    switch self {
    case .json: "application/json"
    case .protobuf: Self.protobufOrJSON
    case .metadata:
      "application/json;as=PartialObjectMetadata\(isList ? "List" : "");g=meta.k8s.io;v=v1"
    }
  }
}

/// The selection of a list or watch request.
package struct ListOptions: Sendable, Hashable {
  /// `app=metallb,component in (speaker)`
  package var labelSelector: String?
  /// `metadata.name=config`
  package var fieldSelector: String?
  /// Objects a page; the client follows pages and returns all of them. 0 requests a single page.
  package var limit: Int
  /// `nil` reads the newest state; `"0"` the server's cached state.
  package var resourceVersion: String?
  /// `NotOlderThan` or `Exact`; only with a version.
  package var resourceVersionMatch: String?
  package var representation: Representation

  package init(
    labelSelector: String? = nil, fieldSelector: String? = nil, limit: Int = 500,
    resourceVersion: String? = nil, resourceVersionMatch: String? = nil,
    representation: Representation = .json
  ) {
    self.labelSelector = labelSelector
    self.fieldSelector = fieldSelector
    self.limit = limit
    self.resourceVersion = resourceVersion
    self.resourceVersionMatch = resourceVersionMatch
    self.representation = representation
  }
}

/// The options of create, update, patch and apply requests.
package struct WriteOptions: Sendable, Hashable {
  /// The owner of the fields that this request sets. The server falls back on the user agent.
  package var fieldManager: String?
  /// Validate and answer as usual, and store nothing.
  package var dryRun: Bool
  /// `Ignore`, `Warn` or `Strict`.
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
    /// The object is deleted at once, its dependents afterwards.
    case background = "Background"
    /// The object stays until its dependents are gone.
    case foreground = "Foreground"
    /// Dependents stay.
    case orphan = "Orphan"
  }

  /// `nil` leaves the choice to the server.
  package var propagation: Propagation?
  package var gracePeriodSeconds: Int?
  /// Delete only this incarnation of the object; another one answers 409.
  package var uid: String?
  /// Delete only at this version; another one answers 409.
  package var resourceVersion: String?
  package var dryRun: Bool

  package init(
    propagation: Propagation? = nil, gracePeriodSeconds: Int? = nil, uid: String? = nil,
    resourceVersion: String? = nil, dryRun: Bool = false
  ) {
    self.propagation = propagation
    self.gracePeriodSeconds = gracePeriodSeconds
    self.uid = uid
    self.resourceVersion = resourceVersion
    self.dryRun = dryRun
  }

  var json: JSONValue {
    var object: JSONValue = ["kind": "DeleteOptions", "apiVersion": "v1"]
    object["propagationPolicy"] = propagation.map { .string($0.rawValue) }
    object["gracePeriodSeconds"] = gracePeriodSeconds.map { .integer(Int64($0)) }
    object[path: ["preconditions", "uid"]] = uid.map { .string($0) }
    object[path: ["preconditions", "resourceVersion"]] = resourceVersion.map { .string($0) }
    if dryRun { object["dryRun"] = ["All"] }
    return object
  }
}

/// The body of a patch request, in one of the four forms that the API takes.
package enum Patch: Sendable, Hashable {
  /// RFC 6902: an array of operations.
  case json(JSONValue)
  /// RFC 7386.
  case merge(JSONValue)
  /// Kubernetes' own merge, which knows list keys; built-in kinds only.
  case strategicMerge(JSONValue)
  /// Server-side apply; needs a field manager.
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
    case .json(let value), .merge(let value), .strategicMerge(let value): value
    case .apply(let value, _): value
    }
  }

  /// Merging or applying the same values twice has the same result; a repeated list of operations may not.
  var isIdempotent: Bool {
    switch self {
    case .json: false
    case .merge, .strategicMerge, .apply: true
    }
  }
}
