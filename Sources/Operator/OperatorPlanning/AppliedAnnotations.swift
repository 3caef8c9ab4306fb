package import KubernetesAPI
package import OperatorRendering

/// The annotations that record what the operator applied to an object.
///
/// Mutating admission can change any field of an object, so the stored object does not show what was applied.
/// Admission runs after the API server has updated `managedFields`, and does not change the owner of a field. An
/// object is therefore up to date if the last applied content matches the desired content and no other client has
/// taken over a field since.
package enum AppliedAnnotations {
  package static let hashAnnotation = "metallb.io/applied-hash"

  /// Returns the object with the annotations added.
  package static func annotated(_ object: RenderedObject) -> JSONValue {
    var value = object.value
    value[path: ["metadata", "annotations", hashAnnotation]] = .string(hash(of: object))
    if let image = image(of: object) {
      value[path: ["metadata", "annotations", AppliedImage.annotation]] = .string(image)
    }
    return value
  }

  /// Returns whether the live object is the result of applying `object`, ignoring any changes made by mutating
  /// admission.
  ///
  /// - Parameter wasApplied: Whether `object` is the content that this process last applied. This is used as a fallback
  ///   if an admission policy removes the annotations.
  static func isCurrent(_ live: LiveObject, desired object: RenderedObject, wasApplied: Bool)
    -> Bool
  {
    let manager = FieldManager.renderedObjects
    // An admission policy may remove the annotations. After a restart, only the stored values then avoid a write.
    if AppliedState.isCurrent(live.value, desired: object.value, manager: manager) { return true }
    let applied = annotated(object)
    let hash = applied[path: ["metadata", "annotations", hashAnnotation]]?.stringValue
    guard live.metadata.annotations[hashAnnotation].map({ $0 == hash }) ?? wasApplied else {
      return false
    }
    // Replace the stored values with the applied values, so that only field ownership is compared.
    var unmutated = applied
    let path = ["metadata", "managedFields"]
    unmutated[path: path] = live.value[path: path]
    return AppliedState.isCurrent(unmutated, desired: applied, manager: manager)
  }

  /// Returns the image of a DaemonSet's main container, or `nil` for other kinds.
  static func image(of object: RenderedObject) -> String? {
    guard object.resource == DaemonSet.resource else { return nil }
    return object.value[path: ["spec", "template", "spec", "containers"]]?[0]?["image"]?.stringValue
  }

  private static func hash(of object: RenderedObject) -> String {
    String(object.value.withSortedKeys.jsonBytes.stableHash, radix: 16)
  }
}

extension LiveObject {
  /// Returns whether applying `rendered` to this object is unnecessary.
  ///
  /// - Parameter lastApplied: The content that this process last applied to the object.
  package func matches(_ rendered: RenderedObject, lastApplied: RenderedObject?) -> Bool {
    !ManagedFields(value).hasLegacyManager
      && AppliedAnnotations.isCurrent(self, desired: rendered, wasApplied: lastApplied == rendered)
  }
}
