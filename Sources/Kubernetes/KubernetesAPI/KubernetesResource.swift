/// Identifies a kind in the API by its group, version, kind and plural resource name.
package struct ResourceKind: Sendable, Hashable, CustomStringConvertible {
  /// The API group, or empty for the core group.
  package var group: String
  package var version: String
  package var kind: String
  /// The lowercase resource name used in paths, such as `ipaddresspools`.
  package var plural: String
  package var isNamespaced: Bool

  package init(
    group: String = "", version: String, kind: String, plural: String, isNamespaced: Bool = true
  ) {
    self.group = group
    self.version = version
    self.kind = kind
    self.plural = plural
    self.isNamespaced = isNamespaced
  }

  /// The value of the `apiVersion` field, such as `v1` or `apps/v1`.
  package var apiVersion: String { group.isEmpty ? version : "\(group)/\(version)" }

  /// The name to use in messages, such as `deployments.apps/v1`.
  package var description: String {
    group.isEmpty ? "\(plural)/\(version)" : "\(plural).\(group)/\(version)"
  }

  /// Returns the path of the collection, such as `/apis/apps/v1/namespaces/NS/deployments`. Without a namespace, the
  /// path covers all namespaces.
  package func path(namespace: String? = nil) -> String {
    let root = group.isEmpty ? "/api/\(version)" : "/apis/\(group)/\(version)"
    guard isNamespaced, let namespace, !namespace.isEmpty else { return "\(root)/\(plural)" }
    return "\(root)/namespaces/\(namespace)/\(plural)"
  }

  /// The path of one object, or of one of its subresources (`status`, `scale`).
  package func path(namespace: String?, name: String, subresource: String? = nil) -> String {
    let object = "\(path(namespace: namespace))/\(name)"
    return subresource.map { "\(object)/\($0)" } ?? object
  }
}

/// A Kubernetes kind that has a Swift type. `apiVersion` and `kind` come from the type and are not stored. Decoding
/// drops fields that the type does not declare.
///
/// Synthesized decoders ignore default values, so a field that the schema does not require needs an optional type or a
/// custom decoder. Add each new kind to `SchemaDecodingTests`, which checks this.
package protocol KubernetesResource: Codable, Sendable, Hashable {
  typealias ProtobufDecoder = @Sendable (ProtobufMessage) throws -> Self

  static var resource: ResourceKind { get }
  /// The Protobuf decoder, or `nil` if the kind is always decoded from JSON. Most kinds have no Protobuf decoder.
  static var protobufDecoder: ProtobufDecoder? { get }
  var metadata: ObjectMeta { get set }
}

extension KubernetesResource {
  package static var protobufDecoder: ProtobufDecoder? { nil }

  package var namespacedName: NamespacedName { metadata.namespacedName }

  /// Returns the object as JSON for an API request, starting with `apiVersion` and `kind`.
  package func jsonValue() throws -> JSONValue { try JSONText(parsing: jsonBytes()).value }

  /// Returns the object as UTF-8 encoded JSON, with the same content as ``jsonValue()``.
  package func jsonBytes() throws -> [UInt8] {
    var bytes = try JSONByteEncoder.bytes(of: self)
    // Insert `apiVersion` and `kind` after the opening brace. The trailing comma is valid because every object also has
    // `metadata`.
    let head = #""apiVersion":"\#(Self.resource.apiVersion)","kind":"\#(Self.resource.kind)","#
    bytes.insert(contentsOf: Array(head.utf8), at: 1)
    return bytes
  }

  /// Returns an owner reference that points to this object.
  package func ownerReference(controller: Bool, blockOwnerDeletion: Bool) -> OwnerReference {
    OwnerReference(
      apiVersion: Self.resource.apiVersion, kind: Self.resource.kind, name: metadata.name,
      uid: metadata.uid ?? "", controller: controller ? true : nil,
      blockOwnerDeletion: blockOwnerDeletion ? true : nil)
  }
}

/// `metav1.ListMeta`.
package struct ListMeta: Codable, Sendable, Hashable {
  package var resourceVersion: String?
  /// The token for the next page. It is absent or empty on the last page.
  package var `continue`: String?
  package var remainingItemCount: Int64?
}

/// Kinds that have no Swift type.
extension ResourceKind {
  package static let customResourceDefinition = ResourceKind(
    group: "apiextensions.k8s.io", version: "v1", kind: "CustomResourceDefinition",
    plural: "customresourcedefinitions", isNamespaced: false)
  package static let validatingWebhooks = ResourceKind(
    group: "admissionregistration.k8s.io", version: "v1", kind: "ValidatingWebhookConfiguration",
    plural: "validatingwebhookconfigurations", isNamespaced: false)
}
