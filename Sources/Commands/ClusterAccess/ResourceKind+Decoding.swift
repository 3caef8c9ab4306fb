import ErrorText
package import KubernetesAPI

extension ResourceKind {
  /// Converts an object of this kind that was read as JSON.
  ///
  /// - Throws: A `KubernetesError` that names the object and the field.
  package func decoding<Value>(_ object: JSONValue, with convert: (JSONValue) throws -> Value)
    throws
    -> Value
  {
    do {
      return try convert(object)
    } catch {
      throw KubernetesError(
        .malformedResponse,
        detail: "cannot decode \(kind) \(object.namespacedName): \(error.plainText)", cause: error)
    }
  }
}
