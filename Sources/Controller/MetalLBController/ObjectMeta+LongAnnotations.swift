import KubernetesAPI
import MetalLBAPI

/// A status write of a Service replaces all its annotations, and those of other programs may have 256 KB. Long ones are read again
/// before each write instead of staying in memory. A patch would not need them, but upstream's RBAC rules allow none.
extension ObjectMeta {
  /// In bytes, for all annotations of other programs together. What `kubectl apply` adds to a usual Service stays below.
  private static let annotationLimit = 2048
  /// Stands for the dropped annotations. It is no valid key, so the server refuses a write that would lose them.
  private static let droppedMark = "(dropped)"

  var hasDroppedAnnotations: Bool { annotations[Self.droppedMark] != nil }

  /// Drops the annotations of other programs if they are long.
  mutating func dropLongAnnotations() {
    let size = annotations.reduce(0) { size, entry in
      ServiceAnnotation.mayBeOurs(entry.key)
        ? size : size + entry.key.utf8.count + entry.value.utf8.count
    }
    guard size > Self.annotationLimit else { return }
    dropForeignAnnotations()
    annotations[Self.droppedMark] = ""
  }

  /// Takes the annotations of other programs from a complete copy of the object.
  mutating func restoreAnnotations(from complete: ObjectMeta) {
    annotations[Self.droppedMark] = nil
    for (key, value) in complete.annotations where !ServiceAnnotation.mayBeOurs(key) {
      annotations[key] = value
    }
  }
}
