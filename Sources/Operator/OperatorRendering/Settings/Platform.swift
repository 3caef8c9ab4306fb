internal import KubernetesAPI

/// The kind of cluster. Platforms differ in three ways: the user that a Pod runs as, access to host networking, and the
/// issuer of serving certificates.
package enum Platform: String, Sendable, Hashable, CaseIterable {
  case kubernetes
  case openshift

  /// Detects OpenShift by the API of its security context constraints, which assign the user of a Pod. Other clusters
  /// can have the `Route` API, so that API proves nothing.
  package init(apiGroups: some Sequence<String>) {
    self = apiGroups.contains(SecurityContextConstraints.resource.group) ? .openshift : .kubernetes
  }
}
