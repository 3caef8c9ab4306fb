/// The `request` of an `apiextensions.k8s.io/v1` `ConversionReview`, which an API server sends to a conversion webhook.
package struct ConversionRequest: Sendable, Hashable {
  static let apiVersion = "apiextensions.k8s.io/v1"
  static let reviewKind = "ConversionReview"

  package var uid: String
  /// The version to convert to, such as `metallb.io/v1beta2`.
  package var desiredAPIVersion: String
  /// The complete objects to convert. They all have the same kind, but their API versions may differ.
  package var objects: [JSONValue]

  /// Parses the body of a webhook request.
  package init(review bytes: some Collection<UInt8>) throws(ReviewError) {
    let body = try ReviewBody(
      parsing: bytes, apiVersion: Self.apiVersion, kind: Self.reviewKind)
    uid = body.uid
    guard let version = body.request["desiredAPIVersion"]?.stringValue, !version.isEmpty else {
      throw .malformed(field: "request.desiredAPIVersion")
    }
    desiredAPIVersion = version
    guard let objects = body.request["objects"]?.arrayValue,
      objects.allSatisfy({ $0.objectValue != nil })
    else { throw .malformed(field: "request.objects") }
    self.objects = objects
  }
}

/// The response of a conversion webhook: all converted objects in request order, or an error message.
package enum ConversionResponse: Sendable, Hashable {
  case converted([JSONValue])
  case failed(String)

  /// Returns the `ConversionReview` to send as the response body.
  package func reviewBody(uid: String) -> JSONValue {
    let (objects, result): ([JSONValue], JSONValue) =
      switch self {
      case .converted(let objects): (objects, ["metadata": [:], "status": "Success"])
      case .failed(let message):
        ([], ["metadata": [:], "status": "Failure", "message": .string(message)])
      }
    return [
      "apiVersion": .string(ConversionRequest.apiVersion),
      "kind": .string(ConversionRequest.reviewKind),
      "response": [
        "uid": .string(uid), "convertedObjects": .array(objects), "result": result,
      ],
    ]
  }
}
