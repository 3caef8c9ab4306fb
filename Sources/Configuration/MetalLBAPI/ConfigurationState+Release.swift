package import KubernetesAPI

extension ConfigurationState {
  /// Whether the speaker has passed the object to its DaemonSet on exit, and no replacement has adopted it yet. The
  /// object then describes no running process.
  package var isReleased: Bool {
    metadata.ownerReferences.map(\.kind) == [DaemonSet.resource.kind]
  }
}

extension DaemonSet {
  /// The annotation with which the operator marks a DaemonSet that runs upstream's speakers.
  package static let upstreamImageAnnotation = "metallb.io/upstream-image"
}
