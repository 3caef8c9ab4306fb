/// The result of reading the objects of one kind.
package enum ReadResult<Value: Sendable>: Sendable {
  case found(Value)
  /// Some objects could not be decoded, and the value contains only the others.
  case partial(Value, reason: String)
  /// The kind is confirmed to be missing, as in older or upstream installations.
  case notServed
  /// The user is not allowed to read the kind.
  case forbidden
  /// The request timed out or failed.
  case failed(reason: String)

  /// The complete value, or nil if the kind is not served or any object could not be read.
  package var value: Value? { if case .found(let value) = self { value } else { nil } }
  /// The value, even if some objects are missing from it.
  package var partialValue: Value? {
    switch self {
    case .found(let value), .partial(let value, _): value
    case .notServed, .forbidden, .failed: nil
    }
  }
  /// The reason why objects may be missing, or nil if none is.
  package var failure: ReadFailureReason? {
    switch self {
    case .found, .notServed: nil
    case .forbidden: .forbidden
    case .partial(_, let reason), .failed(let reason): .failed(reason: reason)
    }
  }
  package var isUnreadable: Bool { failure != nil }
  /// Whether the request succeeded, but some objects could not be decoded.
  package var isPartial: Bool { if case .partial = self { true } else { false } }
}

extension ReadResult where Value: RangeReplaceableCollection {
  /// The objects that could be read. Check ``failure`` before drawing a conclusion from a missing object.
  package var items: Value { partialValue ?? Value() }

  func filter(_ isIncluded: (Value.Element) -> Bool) -> ReadResult {
    switch self {
    case .found(let value): .found(value.filter(isIncluded))
    case .partial(let value, let reason): .partial(value.filter(isIncluded), reason: reason)
    case .notServed, .forbidden, .failed: self
    }
  }
}

/// The reason why objects could not be read, as shown in messages.
package enum ReadFailureReason: Sendable, Hashable {
  case forbidden
  case failed(reason: String)

  package var text: String {
    switch self {
    case .forbidden: "permission denied"
    case .failed(let reason): reason
    }
  }

  /// Returns the message for objects that could not be read, such as `cannot read nodes: permission denied`.
  package func message(_ objects: String) -> String { "cannot read \(objects): \(text)" }
}

/// The read and query failures to list at the end of a command's output.
package struct ReadIssues: Sendable, Hashable {
  /// The forbidden kinds, for example `nodes` or `ipaddresspools in metallb-system`.
  package var forbiddenResources: Set<String> = []
  /// Descriptions of failed API requests and speaker queries, including the reason for each failure.
  package var failedRequests: Set<String> = []
  /// A message for each object that could not be decoded, with its kind, its name and the field.
  package var undecodableObjects: Set<String> = []
  /// The namespace where RBAC denied a speaker query, or nil if no query was denied.
  package var forbiddenQueryNamespace: String?
  /// The reason why the webhooks could not be tested with a dry run, or nil if they were tested or are not registered.
  package var webhookProbeFailure: ReadFailureReason?
  /// The namespaces of other MetalLB installations.
  package var otherInstallations: [String] = []
  /// The user's name, for the suggested role binding. Nil if no request was forbidden or the server does not report
  /// the name.
  package var user: String?

  package init() {}
}

/// An error such as a missing object or an unreachable server. The command exits with a one-line message.
package struct InspectionError: Error, Hashable, CustomStringConvertible {
  package var description: String

  package init(_ description: String) { self.description = description }
}
