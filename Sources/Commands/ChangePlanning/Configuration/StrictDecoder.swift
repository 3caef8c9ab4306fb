package import KubernetesAPI

/// Decodes the objects in a user's file, in which an unknown field is an error. Stored objects are decoded leniently,
/// because a later version may have written them.
package struct StrictDecoder<Object: KubernetesResource> {
  private let fields: KnownFields

  package init() throws { fields = try KnownFields(of: Object.resource) }

  package func decode(_ object: JSONValue) throws(ConfigurationChangeError) -> Object {
    guard let problem = fields.problem(in: object) else { return try object.decodeObject() }
    let name = object.namespacedName.name
    throw .invalidSchema(kind: Object.resource.kind, name: name, reason: problem)
  }
}
