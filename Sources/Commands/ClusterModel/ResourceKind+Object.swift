package import KubernetesAPI

extension ResourceKind {
  /// Returns the manifest of an object of this kind.
  package func object(_ name: String, in namespace: String?, spec: JSONValue?) -> JSONValue {
    var object: JSONValue = ["apiVersion": .string(apiVersion), "kind": .string(kind)]
    object["metadata"] = ["name": .string(name)]
    if let namespace { object[path: ["metadata", "namespace"]] = .string(namespace) }
    object["spec"] = spec
    return object
  }
}
