package import KubernetesAPI
package import KubernetesClient
internal import Synchronization

/// The Pod that this process runs in. The Pod owns the process's status objects, so they are garbage collected when the
/// Pod is deleted.
package final class CurrentPod: Sendable {
  private let client: APIClient
  private let namespace: String
  private let name: String
  private let cachedReferences = Mutex<References?>(nil)

  private struct References {
    var pod: OwnerReference
    var controller: OwnerReference?
  }

  /// - Parameter name: The Pod name, or an empty string if it is unknown.
  package init(_ name: String, namespace: String, client: APIClient) {
    self.name = name
    self.namespace = namespace
    self.client = client
  }

  /// Returns an owner reference to the Pod, or `nil` if its name is unknown or it does not exist. The Pod is cached
  /// after the first successful read.
  package func reference() async throws -> OwnerReference? { try await loadReferences()?.pod }

  /// Returns the Pod's controller, such as a DaemonSet, or `nil` if it has none or the Pod is unknown.
  package func controller() async throws -> OwnerReference? {
    try await loadReferences()?.controller
  }

  private func loadReferences() async throws -> References? {
    if let known = cachedReferences.withLock({ $0 }) { return known }
    guard !name.isEmpty, let pod = try await client.find(Pod.self, name, namespace: namespace)
    else { return nil }
    let found = References(
      pod: pod.ownerReference(controller: false, blockOwnerDeletion: false),
      controller: pod.metadata.ownerReferences.first { $0.controller == true })
    cachedReferences.withLock { $0 = found }
    return found
  }
}
