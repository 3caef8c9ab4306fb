import ErrorText
package import KubernetesAPI

/// The handler for one webhook path.
package enum WebhookHandler: Sendable {
  /// Validates an operation on an object.
  case admission(@Sendable (AdmissionRequest) async -> AdmissionResponse)
  /// Converts an object to another version of its kind. An error fails the whole request with the error's message.
  case conversion(@Sendable (_ object: JSONValue, _ apiVersion: String) throws -> JSONValue)

  /// The maximum body size in bytes. An admission review contains two copies of an object, each limited to 3 MiB by the
  /// API server. A conversion review contains a whole list.
  var maximumBodySize: Int {
    switch self {
    case .admission: 8 << 20
    case .conversion: 16 << 20
    }
  }

  /// Handles a request body and returns the response body.
  func respond(to body: some Collection<UInt8>) async throws(ReviewError) -> JSONValue {
    switch self {
    case .admission(let validate):
      let request = try AdmissionRequest(review: body)
      return await validate(request).reviewBody(uid: request.uid)
    case .conversion(let convert):
      let request = try ConversionRequest(review: body)
      return Self.convert(request, using: convert).reviewBody(uid: request.uid)
    }
  }

  private static func convert(
    _ request: ConversionRequest, using convert: (JSONValue, String) throws -> JSONValue
  ) -> ConversionResponse {
    var converted: [JSONValue] = []
    converted.reserveCapacity(request.objects.count)
    for object in request.objects {
      do {
        converted.append(try convert(object, request.desiredAPIVersion))
      } catch {
        let kind = object["kind"]?.stringValue ?? "object"
        return .failed("\(kind) \(object.namespacedName): \(error.plainText)")
      }
    }
    return .converted(converted)
  }
}
