package import KubernetesAPI

/// The structural schema of one version of a CRD, which determines the fields that the API server keeps.
package struct CRDSchema: Sendable {
  package let resource: ResourceKind
  private let root: JSONValue

  /// Returns the schemas of a CustomResourceDefinition, starting with the storage version.
  package static func all(in definition: JSONValue) -> [CRDSchema] {
    func text(_ path: String...) -> String { definition[path: ["spec"] + path]?.stringValue ?? "" }
    func isStored(_ version: JSONValue) -> Bool { version["storage"]?.boolValue == true }
    let versions = definition[path: ["spec", "versions"]]?.arrayValue ?? []
    return versions.sorted { isStored($0) && !isStored($1) }.map { version in
      CRDSchema(
        resource: ResourceKind(
          group: text("group"), version: version["name"]?.stringValue ?? "",
          kind: text("names", "kind"), plural: text("names", "plural"),
          isNamespaced: text("scope") == "Namespaced"),
        root: version[path: ["schema", "openAPIV3Schema"]] ?? [:])
    }
  }

  /// Returns the paths of the fields that the API server would prune from an object, such as `spec.peers[].weight`.
  package func prunedFields(of object: JSONValue) -> Set<String> {
    var content = object.objectValue ?? [:]
    for name in ["apiVersion", "kind", "metadata"] { content[name] = .none }
    return Set(Self.prunedFields(of: .object(content), schema: root, path: ""))
  }

  /// Returns whether this schema is for the same version as `other`, and keeps every field that `other` declares.
  package func covers(_ other: CRDSchema) -> Bool {
    resource.version == other.resource.version
      && prunedFields(of: Self.sample(of: other.root)).isEmpty
  }

  private static func prunedFields(of value: JSONValue, schema: JSONValue, path: String) -> [String]
  {
    if let elements = value.arrayValue, let items = schema["items"] {
      return elements.flatMap { prunedFields(of: $0, schema: items, path: "\(path)[]") }
    }
    let keepsUnknownFields = schema["x-kubernetes-preserve-unknown-fields"]?.boolValue == true
    var paths: [String] = []
    for (name, member) in value.objectValue ?? [:] {
      let memberPath = path.isEmpty ? name : "\(path).\(name)"
      if let declared = schema[path: ["properties", name]] ?? schema["additionalProperties"] {
        paths += prunedFields(of: member, schema: declared, path: memberPath)
      } else if !keepsUnknownFields {
        paths.append(memberPath)
      }
    }
    return paths
  }

  /// Returns a value that has every field that a schema declares.
  private static func sample(of schema: JSONValue) -> JSONValue {
    if let items = schema["items"] { return .array([sample(of: items)]) }
    if let values = schema["additionalProperties"] { return ["key": sample(of: values)] }
    let properties = schema["properties"]?.objectValue ?? [:]
    return .object(JSONObject(properties.map { ($0.key, sample(of: $0.value)) }))
  }
}
