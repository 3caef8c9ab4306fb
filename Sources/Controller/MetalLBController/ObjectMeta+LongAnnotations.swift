import KubernetesAPI
import MetalLBAPI
import ServiceAssignment

/// Keeps long third-party annotations out of the Service cache. A Service status update replaces all annotations, and
/// third-party annotations can total 256 KB. Instead of keeping long annotations in memory, the controller rereads them
/// before each write. A patch would avoid this, but upstream's RBAC rules do not allow patches.
extension ObjectMeta {
  /// The limit in bytes for all third-party annotations combined. The annotation that `kubectl apply` adds to a typical
  /// Service fits within it.
  private static let maximumAnnotationBytes = 2048
  /// A placeholder for the dropped annotations. The key is deliberately invalid, so the API server rejects a write if
  /// the annotations were not restored first.
  private static let droppedAnnotationsKey = "(dropped)"

  var hasDroppedAnnotations: Bool { annotations[Self.droppedAnnotationsKey] != nil }

  /// Drops third-party annotations if they exceed the size limit.
  mutating func dropLongAnnotations() {
    let size = annotations.reduce(0) { size, entry in
      ServiceAnnotation.hasMetalLBPrefix(entry.key)
        ? size : size + entry.key.utf8.count + entry.value.utf8.count
    }
    guard size > Self.maximumAnnotationBytes else { return }
    annotations = annotations.filter {
      ServiceAnnotation.hasMetalLBPrefix($0.key) || Self.isMeantForMetalLB($0.key)
    }
    annotations[Self.droppedAnnotationsKey] = ""
  }

  /// Restores third-party annotations from a complete copy of the object.
  mutating func restoreAnnotations(from complete: ObjectMeta) {
    annotations[Self.droppedAnnotationsKey] = nil
    for (key, value) in complete.annotations where !ServiceAnnotation.hasMetalLBPrefix(key) {
      annotations[key] = value
    }
  }
}
