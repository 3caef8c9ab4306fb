package import KubernetesAPI

/// An object that the input of a plan applies or deletes.
package struct PlanTarget: Sendable, CustomStringConvertible {
  package let kind: ResourceKind
  package let name: NamespacedName
  /// The object to apply, with its namespace set, or nil for a deletion.
  package private(set) var manifest: JSONValue?

  init(kind: ResourceKind, name: NamespacedName, manifest: JSONValue?) {
    self.kind = kind
    self.name = name
    self.manifest = manifest
    guard manifest != .none else { return }
    self.manifest?[path: ["metadata", "namespace"]] =
      kind.isNamespaced ? JSONValue.string(name.namespace) : JSONValue?.none
  }

  /// The kind and the name, such as `Service shop/web`.
  package var description: String { "\(kind.kind) \(name)" }
}

/// An argument of `--delete`: `KIND/NAME` as `kubectl get -o name` prints it, or `KIND/NAMESPACE/NAME`.
package struct DeletionArgument: Sendable, Hashable {
  /// The kind, the plural or a short name, in lowercase.
  package let resource: String
  /// The API group after the resource name, with an optional version. A value of `nil` matches any group.
  private let qualifier: String?
  /// The name, whose namespace is empty if the argument has none.
  package let name: NamespacedName

  package init?(_ text: some StringProtocol) {
    let parts = String(text).split(separator: "/", omittingEmptySubsequences: false)
    guard (2...3).contains(parts.count), !parts.contains("") else { return nil }
    let type = parts[0].lowercased()
    resource = String(type.prefix { $0 != "." })
    qualifier = resource == type ? nil : String(type.dropFirst(resource.count + 1))
    name = NamespacedName(
      namespace: parts.count == 3 ? String(parts[1]) : "", name: String(parts[parts.count - 1]))
  }

  /// Returns whether the argument can name a kind of an API group and version.
  package func allows(group: String, version: String) -> Bool {
    qualifier.map { $0 == group || $0 == "\(version).\(group)" } ?? true
  }

  /// Returns whether the argument names a kind.
  package func names(_ kind: ResourceKind, shortNames: [String] = []) -> Bool {
    allows(group: kind.group, version: kind.version)
      && ([kind.kind.lowercased(), kind.plural] + shortNames).contains(resource)
  }
}
