/// The namespace in which MetalLB runs, regardless of the installation method.
package struct MetalLBLocation: Sendable, Hashable {
  package static let defaultNamespace = "metallb-system"
  package var namespace: String
  /// Other namespaces that contain speakers.
  package var otherNamespaces: [String] = []
  /// Whether the namespace was specified by the user or found in the cluster. False if the default was assumed.
  package var isKnown = true

  package init(namespace: String) { self.namespace = namespace }

}
