import KubernetesAPI
package import KubernetesClient
package import MetalLBAPI

extension APIClient {
  /// Replaces the status of a configuration resource, and returns the stored object.
  ///
  /// - Throws: `KubernetesError`, also if a client manages a BGPPeer as v1beta1 and the conversion webhook is down.
  package func updateConfigurationStatus<R: ConfigurationResource>(
    _ object: R, options: WriteOptions = WriteOptions()
  ) async throws -> R {
    if R.resource == BGPPeer.resource { try await checkConversion(ofPeer: object.namespacedName) }
    return try await updateStatus(object, options: options)
  }

  /// Without the conversion webhook, the API server would accept an update, but discard the peer's `managedFields`.
  /// Server-side apply would then no longer remove the fields that a user deletes from the manifest.
  private func checkConversion(ofPeer key: NamespacedName) async throws {
    var oldKind = BGPPeer.resource
    oldKind.version = "v1beta1"
    let live = try await get(BGPPeer.resource, key.name, namespace: key.namespace)
    let managers = live[path: ["metadata", "managedFields"]]?.arrayValue ?? []
    guard managers.contains(where: { $0["apiVersion"]?.stringValue == oldKind.apiVersion }) else {
      return
    }
    _ = try await get(oldKind, key.name, namespace: key.namespace)
  }
}
