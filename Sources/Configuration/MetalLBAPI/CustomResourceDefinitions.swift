import CEmbeddedFiles
package import KubernetesAPI

/// The CRDs in `crds/`, which are embedded in the binary.
package enum CustomResourceDefinitions {
  package static let resource = ResourceKind(
    group: "apiextensions.k8s.io", version: "v1", kind: "CustomResourceDefinition",
    plural: "customresourcedefinitions", isNamespaced: false)

  /// One YAML document per CRD, with the plural name of its kind, sorted by that name.
  package static let yaml: [(plural: String, text: String)] = {
    var definitions: [(plural: String, text: String)] = []
    var file = embedded_crds()
    while let next = file, let name = next.pointee.name, let text = next.pointee.text {
      definitions.append((String(cString: name), String(cString: text)))
      file = next + 1
    }
    return definitions
  }()

  /// Returns the CRDs for an installation in the given namespace, which contains the Service of the BGPPeer conversion
  /// webhook.
  package static func yaml(namespace: String) -> [String] {
    yaml.map { $0.text.replacing("namespace: metallb-system\n", with: "namespace: \(namespace)\n") }
  }
}
