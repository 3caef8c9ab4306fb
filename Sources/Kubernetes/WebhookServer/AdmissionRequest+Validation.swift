import ErrorText
package import KubernetesAPI

extension AdmissionRequest {
  /// Decodes the object and validates it with `validate`.
  ///
  /// Validation is skipped for deletions, for terminating objects, and for updates that change neither the spec nor
  /// relevant labels. This lets clients remove finalizers from an invalid object that predates the validation rules.
  ///
  /// - Parameter comparesLabels: Whether a label change also requires validation. Pass `true` if other objects select
  ///   this kind by label.
  package func validated<R: KubernetesResource>(
    _ type: R.Type, comparesLabels: Bool = true, by validate: (R) async -> AdmissionResponse
  ) async -> AdmissionResponse {
    guard let object else { return .allowed() }
    if let oldObject, isUnchanged(object, from: oldObject, comparesLabels: comparesLabels) {
      return .allowed()
    }
    let decoded: R
    do {
      decoded = try object.decode(R.self)
    } catch {
      return .undecodable("cannot decode \(kind): \(error.plainText)")
    }
    guard decoded.metadata.deletionTimestamp == nil else { return .allowed() }
    return await validate(decoded)
  }

  private func isUnchanged(_ new: JSONValue, from old: JSONValue, comparesLabels: Bool) -> Bool {
    let labels = ["metadata", "labels"]
    return new["spec"] == old["spec"] && (!comparesLabels || new[path: labels] == old[path: labels])
  }
}
