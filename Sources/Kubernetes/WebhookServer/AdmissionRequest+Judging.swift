import ErrorText
package import KubernetesAPI

extension AdmissionRequest {
  /// Decodes and validates the object. It skips deletions, objects that are being deleted, and updates that change
  /// neither the specification nor relevant labels. So finalizers can still be removed from an object that is older than
  /// the rules.
  ///
  /// - Parameter labelsCount: whether other objects select this kind by labels.
  package func judged<R: KubernetesResource>(
    _ type: R.Type, labelsCount: Bool = true, by judge: (R) async -> AdmissionResponse
  ) async -> AdmissionResponse {
    guard let object else { return .allowed() }
    if let oldObject, changesNothing(object, oldObject, labelsCount) { return .allowed() }
    let decoded: R
    do {
      decoded = try object.decode(R.self)
    } catch {
      let reason = error.plainText
      return .undecodable("cannot decode \(kind): \(reason)")
    }
    guard decoded.metadata.deletionTimestamp == nil else { return .allowed() }
    return await judge(decoded)
  }

  private func changesNothing(_ new: JSONValue, _ old: JSONValue, _ labelsCount: Bool) -> Bool {
    let labels = ["metadata", "labels"]
    return new["spec"] == old["spec"] && (!labelsCount || new[path: labels] == old[path: labels])
  }
}
