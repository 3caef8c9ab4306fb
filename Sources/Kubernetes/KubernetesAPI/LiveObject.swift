/// An object of any kind as the API server stores it, with all its fields including `managedFields`.
package struct LiveObject: KubernetesResource {
  /// A placeholder. The informer that holds the object specifies the actual kind.
  package static let resource = ResourceKind(version: "v1", kind: "Object", plural: "objects")

  package var metadata: ObjectMeta
  package let value: JSONValue

  package init(_ value: JSONValue) throws {
    self.value = value
    metadata = try (value["metadata"] ?? .object([:])).decode(ObjectMeta.self)
  }

  package init(from decoder: any Decoder) throws { try self.init(JSONValue(from: decoder)) }

  package func encode(to encoder: any Encoder) throws { try value.encode(to: encoder) }
}
