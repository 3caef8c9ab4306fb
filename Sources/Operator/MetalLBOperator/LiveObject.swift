import KubernetesAPI
import OperatorRendering

/// A live object of any kind that the operator writes, with all its fields including `managedFields`. The informer that
/// holds the object determines its kind.
struct LiveObject: KubernetesResource {
  static let resource = ResourceKind(version: "v1", kind: "Object", plural: "objects")

  var metadata: ObjectMeta
  let value: JSONValue

  init(_ value: JSONValue) throws {
    self.value = value
    metadata = try (value["metadata"] ?? .object([:])).decode(ObjectMeta.self)
  }

  init(from decoder: any Decoder) throws { try self.init(JSONValue(from: decoder)) }

  func encode(to encoder: any Encoder) throws { try value.encode(to: encoder) }

  /// Whether this operator or upstream's operator created the object for a MetalLB resource.
  var isOwnedByMetalLB: Bool { metadata.ownerReferences.contains { $0.kind == "MetalLB" } }
}

/// Identifies an object by kind and name.
struct ObjectKey: Sendable, Hashable, CustomStringConvertible {
  var resource: ResourceKind
  var name: NamespacedName

  init(_ resource: ResourceKind, _ name: NamespacedName) {
    self.resource = resource
    self.name = name
  }

  /// Creates a key. The namespace is ignored if the kind is cluster-scoped.
  init(_ resource: ResourceKind, _ name: String, namespace: String = "") {
    self.init(
      resource, NamespacedName(namespace: resource.isNamespaced ? namespace : "", name: name))
  }

  init(_ object: RenderedObject) { self.init(object.resource, object.name) }

  var description: String { "\(resource.kind) \(name)" }
}
