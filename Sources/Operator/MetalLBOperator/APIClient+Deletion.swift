import KubernetesAPI
import KubernetesClient

extension APIClient {
  /// Deletes the object with its UID as a precondition. Returns `false` if the object is already gone or has been
  /// replaced.
  func deleteIfPresent(_ object: some KubernetesResource) async throws -> Bool {
    do {
      try await delete(object)
      return true
    } catch let error as KubernetesError where error.isNotFound || error.isConflict {
      return false
    }
  }
}
