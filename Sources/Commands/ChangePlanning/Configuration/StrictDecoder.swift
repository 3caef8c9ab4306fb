import CodingErrorText
package import KubernetesAPI

/// An object in a user's file that the API server would reject.
package struct InvalidObjectError: Error, Hashable, CustomStringConvertible {
  var kind: String
  var name: String
  var reason: String

  package var description: String { "\(kind) \(name): \(reason)" }
}

/// Decodes the objects in a user's file, in which an unknown field is an error. Stored objects are decoded leniently,
/// because a later version may have written them.
package struct StrictDecoder<Object: KubernetesResource> {
  private let fields: KnownFields

  package init() throws { fields = try KnownFields(of: Object.resource) }

  package func decode(_ object: JSONValue) throws(InvalidObjectError) -> Object {
    func invalid(_ reason: String) -> InvalidObjectError {
      let name = object[path: ["metadata", "name"]]?.stringValue ?? ""
      return InvalidObjectError(kind: Object.resource.kind, name: name, reason: reason)
    }
    if let problem = fields.problem(in: object) { throw invalid(problem) }
    do {
      return try object.decode(Object.self)
    } catch {
      throw invalid(error.codingText)
    }
  }
}
