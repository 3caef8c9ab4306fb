/// An error from parsing a webhook request body as an `AdmissionReview` or `ConversionReview`.
package enum ReviewError: Error, Hashable, Sendable {
  case notJSON(JSONParsingError)
  /// The review has an unexpected `apiVersion` or `kind`.
  case wrongKind(expected: String, actual: String)
  /// A field, such as `request.uid`, is missing or has the wrong type.
  case malformed(field: String)
}

extension ReviewError: CustomStringConvertible {
  package var description: String {
    switch self {
    case .notJSON(let error): "the request body is not valid JSON: \(error)"
    case .wrongKind(let expected, let actual): "expected \(expected), got \(actual)"
    case .malformed(let field): "\(field) is missing or malformed"
    }
  }
}

/// The `request` field of an `AdmissionReview` or `ConversionReview`, and its UID.
struct ReviewBody {
  var request: JSONValue
  var uid: String

  init(
    parsing bytes: some Collection<UInt8>, apiVersion: String, kind: String
  ) throws(ReviewError) {
    let review: JSONValue
    do throws(JSONParsingError) {
      review = try JSONValue(parsing: bytes)
    } catch {
      throw .notJSON(error)
    }
    let version = review["apiVersion"]?.stringValue ?? ""
    let actual = review["kind"]?.stringValue ?? ""
    guard version == apiVersion, actual == kind else {
      throw .wrongKind(expected: "\(apiVersion) \(kind)", actual: "\(version) \(actual)")
    }
    guard let request = review["request"], request.objectValue != nil else {
      throw .malformed(field: "request")
    }
    guard let uid = request["uid"]?.stringValue, !uid.isEmpty else {
      throw .malformed(field: "request.uid")
    }
    self.request = request
    self.uid = uid
  }
}
