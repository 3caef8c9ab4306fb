package import KubernetesAPI
package import KubernetesClient

extension APIClient {
  /// Deletes all objects of a kind in a namespace, or those that match a label selector.
  package func deleteCollection<R: KubernetesResource>(
    _ type: R.Type, namespace: String, labelSelector: String? = nil, gracePeriodSeconds: Int? = nil
  ) async throws {
    var request = APIRequest(.delete, R.resource.path(namespace: namespace))
    request.addQueryItem("labelSelector", labelSelector)
    request.addQueryItem("gracePeriodSeconds", gracePeriodSeconds.map { String($0) })
    try await send(request)
  }
}
