package import KubernetesAPI
package import MetalLBAPI
package import OperatorRendering

/// The requests that a ``Reconciliation`` can send. A failed request throws `KubernetesError`.
///
/// The reads are for information that the operator does not watch. A healthy installation needs none of them.
package protocol InstallationCluster {
  /// Returns an object, or `nil` if it is proven not to exist.
  func object(_ key: ObjectKey) async throws -> LiveObject?
  /// Returns the Pods in the operator's namespace that match a label selector.
  func pods(matching selector: String) async throws -> [Pod]
  func node(_ name: String) async throws -> Node?
  /// Returns the labels of each node.
  func nodeLabels() async throws -> [[String: String]]
  /// Returns all DaemonSets in the operator's namespace.
  func daemonSets() async throws -> [DaemonSet]
  /// Returns the ResourceQuotas in the operator's namespace.
  func resourceQuotas() async throws -> [JSONValue]
  func frrConfigurations(in namespace: String) async throws -> [FRRConfiguration]
  /// Returns the current owner for cluster-scoped objects.
  func clusterOwner() async throws -> OwnerReference?
  /// Creates a Pod as a dry run.
  func admit(pod: JSONValue) async throws
  /// Applies an object as a dry run.
  func admit(_ object: RenderedObject) async throws
  /// Sends a write, and records its result in `snapshot`.
  func perform(_ write: ClusterWrite, updating snapshot: inout ReconcileSnapshot) async throws
}

extension InstallationCluster {
  /// Returns the error of a Pod's dry run, or `nil` if the Pod was admitted.
  func rejection(ofPod pod: JSONValue) async throws -> KubernetesError? {
    try await rejection { try await admit(pod: pod) }
  }

  /// Returns the error of a dry run, or `nil` if it succeeded.
  func rejection(of dryRun: () async throws -> Void) async throws -> KubernetesError? {
    do {
      try await dryRun()
      return nil
    } catch let error as KubernetesError where !error.affectsAllRequests {
      return error
    }
  }
}
