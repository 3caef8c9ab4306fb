package import KubernetesAPI

/// An object for server-side apply, containing only the fields that the applier should own.
package struct RenderedObject: Sendable, Hashable {
  package let resource: ResourceKind
  package private(set) var value: JSONValue

  package init(resource: ResourceKind, value: JSONValue) {
    self.resource = resource
    self.value = value
  }

  /// Creates an object of a kind that has no Swift type.
  ///
  /// - Parameter members: The fields that follow `apiVersion` and `kind`.
  init(_ resource: ResourceKind, _ members: KeyValuePairs<String, JSONValue>) {
    var value: JSONValue = [
      "apiVersion": .string(resource.apiVersion), "kind": .string(resource.kind),
    ]
    for (name, member) in members { value[name] = member }
    self.init(resource: resource, value: value)
  }

  package init(_ object: some KubernetesResource) throws {
    resource = type(of: object).resource
    value = try object.jsonValue()
  }

  /// The object's namespace and name. The namespace is empty for cluster-scoped objects.
  package var name: NamespacedName { value.namespacedName }

  package mutating func setLabel(_ key: String, _ text: String) {
    value[path: ["metadata", "labels", key]] = .string(text)
  }

  package mutating func setOwner(_ owner: OwnerReference) throws {
    value[path: ["metadata", "ownerReferences"]] = .array([try JSONValue(encoding: owner)])
  }
}

extension RenderedObject: CustomStringConvertible {
  /// The kind and name, such as `Deployment metallb-system/controller`.
  package var description: String { "\(resource.kind) \(name)" }
}

extension JSONValue {
  /// The value with the members of all objects sorted by key. Sorting makes the output deterministic, because Swift's
  /// dictionary order differs between processes.
  package var withSortedKeys: JSONValue {
    if let items = arrayValue { return .array(items.map(\.withSortedKeys)) }
    guard let members = objectValue else { return self }
    var object = JSONObject(members.map { ($0.key, $0.value.withSortedKeys) })
    object.sort()
    return .object(object)
  }
}
