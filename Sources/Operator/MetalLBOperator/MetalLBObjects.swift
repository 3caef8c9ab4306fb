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

  /// The MetalLB resource that takes effect, even if it is being deleted. It is unknown if its current version cannot be
  /// decoded, so that the operator behaves the same before and after a restart.
  var singleton: Presence<MetalLB> {
    let undecodable = informer.store.undecodableObjects.first { $0.key == singletonKey }
    return undecodable.map { .unknown(.undecodable($0)) } ?? informer.store.lookup(singletonKey)
  }

  /// Returns the metadata of the MetalLB resource that takes effect, or `nil` if the resource does not exist or is being
  /// deleted. The spec does not have to be decodable.
  func activeMetadata() throws -> ObjectMeta? {
    let singleton = singleton
    let metadata = try singleton.objectOrStandIn?.metadata ?? singleton.get()?.metadata
    return metadata?.deletionTimestamp == nil ? metadata : nil
  }

  /// The reason why MetalLB resources cannot be listed, or `nil` if listing works. The operator is not ready while
  /// listing fails.
  var readinessFailure: String? {
    switch informer.store.availability {
    case .listed, .notListed: nil
    case .notInstalled:
      "the MetalLB CRD is not installed; apply the CRDs from the installation manifest"
    case .rejected(let error): "failed to list MetalLB resources: \(error)"
    }
  }
}
