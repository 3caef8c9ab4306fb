package import KubernetesAPI
package import KubernetesClient
internal import Synchronization

/// The Pod that this process runs in. The Pod owns the process's status objects, so they are garbage collected when the
/// Pod is deleted.
package final class CurrentPod: Sendable {
  private let client: APIClient
  private let namespace: String
  private let name: String
  private let cachedPod = Mutex<Pod?>(nil)

  /// - Parameter name: The Pod name, or an empty string if it is unknown.
  package init(_ name: String, namespace: String, client: APIClient) {
    self.name = name
    self.namespace = namespace
    self.client = client
  }

  /// Returns an owner reference to the Pod, or `nil` if its name is unknown or it does not exist. The Pod is cached
  /// after the first successful read.
  package func reference() async throws -> OwnerReference? {
    try await load()?.ownerReference(controller: false, blockOwnerDeletion: false)
  }

  /// Returns the Pod's controller, such as a DaemonSet, or `nil` if it has none or the Pod is unknown.
  package func controller() async throws -> OwnerReference? {
    try await load()?.metadata.ownerReferences.first { $0.controller == true }
  }

  private func load() async throws -> Pod? {
    if let known = cachedPod.withLock({ $0 }) { return known }
    guard !name.isEmpty, let pod = try await client.find(Pod.self, name, namespace: namespace)
    else { return nil }
    cachedPod.withLock { $0 = Pod(metadata: pod.metadata) }
    return pod
  }
}
