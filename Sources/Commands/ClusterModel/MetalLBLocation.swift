/// The namespace in which MetalLB runs, regardless of the installation method.
package struct MetalLBLocation: Sendable, Hashable {
  package static let defaultNamespace = "metallb-system"
  package var namespace: String
  /// Other namespaces that contain speakers.
  package var otherNamespaces: [String] = []
  /// The error to report if the default namespace was assumed although other namespaces could not be searched.
  package var searchFailure: InspectionError?

  package init(namespace: String) { self.namespace = namespace }

}
