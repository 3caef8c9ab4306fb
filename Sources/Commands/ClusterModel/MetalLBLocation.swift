package import KubernetesAPI

/// The namespace in which MetalLB runs, regardless of the installation method.
package struct MetalLBLocation: Sendable, Hashable {
  package static let defaultNamespace = "metallb-system"
  package var namespace: String
  /// The other ``registeredNamespaces`` that contain workloads of MetalLB.
  package var otherNamespaces: [String] = []
  /// The namespaces that MetalLB's cluster-scoped objects refer to. Only an administrator can write these objects.
  package var registeredNamespaces: Set<String> = []
  /// The ServiceAccounts that are bound to MetalLB's ClusterRoles.
  package var boundAccounts: Set<NamespacedName> = []
  /// The reason why ``registeredNamespaces`` may be incomplete, or nil if it is complete.
  package var searchFailure: String?
  /// The error for commands that cannot work with a guess, if nothing that the user may read confirms ``namespace``.
  package var doubt: InspectionError?

  package init(namespace: String) { self.namespace = namespace }
}
