import CEmbeddedFiles
package import KubernetesAPI

/// The CRDs in `crds/`, which are embedded in the binary.
package enum CustomResourceDefinitions {
  package static let resource = ResourceKind.customResourceDefinition

  /// The plural name and YAML document of each CRD, sorted by plural name. The copies are not cached, to save memory.
  package static var yaml: [(plural: String, text: String)] {
    var definitions: [(plural: String, text: String)] = []
    var file = embedded_crds()
    while let next = file, let name = next.pointee.name, let text = next.pointee.text {
      definitions.append((String(cString: name), String(cString: text)))
      file = next + 1
    }
    return definitions
  }

  /// Returns the CRDs to package with an installation. The BGPPeer conversion webhook points to a Service in
  /// `namespace`.
  ///
  /// The ``frrK8s`` CRDs are not included, so that removing the installation does not delete them.
  package static func packaged(namespace: String) -> [(plural: String, text: String)] {
    yaml.filter { !isFRRK8s($0.text) }.map {
      (
        $0.plural,
        $0.text.replacing("namespace: metallb-system\n", with: "namespace: \(namespace)\n")
      )
    }
  }

  /// The frr-k8s CRDs. A separate frr-k8s installation may own them. The operator creates any that are missing.
  package static var frrK8s: [(plural: String, text: String)] { yaml.filter { isFRRK8s($0.text) } }

  private static func isFRRK8s(_ text: String) -> Bool {
    text.contains("\n  group: \(frrK8sGroup)\n")
  }
}
