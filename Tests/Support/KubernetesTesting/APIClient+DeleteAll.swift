package import KubernetesAPI
package import KubernetesClient

extension APIClient {
  /// Deletes all objects of a kind in a namespace.
  ///
  /// Each object has its own request. On a busy machine, one request for hundreds of objects exceeds the timeout.
  package func deleteAll<R: KubernetesResource>(_ type: R.Type, namespace: String) async throws {
    // Tests also create objects that the Swift type cannot decode.
    let objects = try await list(
      R.resource, namespace: namespace, options: ListOptions(representation: .metadata))
    for name in objects.items.compactMap({ $0[path: ["metadata", "name"]]?.stringValue }) {
      do {
        try await delete(type, name, namespace: namespace)
      } catch let error as KubernetesError where error.isNotFound {
        continue
      }
    }
  }
}
