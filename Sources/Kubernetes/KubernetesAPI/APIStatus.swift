/// `metav1.Status`, which describes why an API request failed.
package struct APIStatus: Codable, Sendable, Hashable {
  package var message: String?
  /// A value from the API's fixed set of reasons, such as `NotFound`, `Conflict`, `AlreadyExists`, `Invalid` or
  /// `Expired`.
  package var reason: String?
  package var details: Details?
  package var code: Int?

  package struct Details: Codable, Sendable, Hashable {
    /// The name of the object that the error is about.
    package var name: String?
    package var causes: [Cause]?
    package var retryAfterSeconds: Int?
  }

  package struct Cause: Codable, Sendable, Hashable {
    package var reason: String?
    package var message: String?
    package var field: String?
  }

  package init(
    message: String? = nil, reason: String? = nil, details: Details? = nil, code: Int? = nil
  ) {
    self.message = message
    self.reason = reason
    self.details = details
    self.code = code
  }
}

/// `metav1.Condition`.
package struct Condition: Codable, Sendable, Hashable {
  package var type: String
  package var status: ConditionStatus
  package var observedGeneration: Int64?
  package var lastTransitionTime: Timestamp
  package var reason: String
  package var message: String

  package init(
    type: String, status: ConditionStatus, observedGeneration: Int64? = nil,
    lastTransitionTime: Timestamp,
    reason: String, message: String = ""
  ) {
    self.type = type
    self.status = status
    self.observedGeneration = observedGeneration
    self.lastTransitionTime = lastTransitionTime
    self.reason = reason
    self.message = message
  }

  /// Accepts a null `lastTransitionTime`. The schema requires the field, but the API server does not enforce that for
  /// Services.
  package init(from decoder: any Decoder) throws {
    let container = try decoder.container(keyedBy: CodingKeys.self)
    type = try container.decode(String.self, forKey: .type)
    status = try container.decode(ConditionStatus.self, forKey: .status)
    observedGeneration = try container.decodeIfPresent(Int64.self, forKey: .observedGeneration)
    lastTransitionTime =
      try container.decodeIfPresent(Timestamp.self, forKey: .lastTransitionTime)
      ?? Self.empty.lastTransitionTime
    reason = try container.decode(String.self, forKey: .reason)
    message = try container.decode(String.self, forKey: .message)
  }
}
