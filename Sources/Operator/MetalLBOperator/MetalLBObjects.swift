import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import MetalLBAPI

/// The MetalLB resources in all namespaces. Only one of them takes effect.
struct MetalLBObjects: Sendable {
  let informer: Informer<MetalLB>
  /// The operator's namespace.
  let namespace: String

  /// The key of the only MetalLB resource that takes effect.
  var singletonKey: NamespacedName {
    NamespacedName(namespace: namespace, name: MetalLB.singletonName)
  }

  /// The MetalLB resource that takes effect, or `nil` if it does not exist or is being deleted.
  var current: MetalLB? { self[singletonKey] }

  /// The MetalLB resource with the given name, or `nil` if it does not exist or is being deleted. Nothing should be
  /// installed for a resource that is being deleted.
  subscript(name: NamespacedName) -> MetalLB? {
    guard let object = informer.store[name], object.metadata.deletionTimestamp == nil else {
      return nil
    }
    return object
  }

  /// The reason why MetalLB resources cannot be listed, or `nil` if listing works. The operator is not ready while
  /// listing fails.
  var readinessFailure: String? {
    guard let error = informer.unavailableError else { return nil }
    return error.isNotFound
      ? "the MetalLB CRD is not installed; apply the CRDs from the installation manifest"
      : "failed to list MetalLB resources: \(error)"
  }
}
