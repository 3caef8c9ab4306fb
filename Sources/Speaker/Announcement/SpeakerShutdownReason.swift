package import KubernetesAPI

/// The reason why a speaker is being stopped, which determines whether it is expected to return.
///
/// | Node | Speaker Pod | Result |
/// |---|---|---|
/// | is shutting down | any | `nodeShutdown` |
/// | matches a `DrainTrigger`, such as cordoned | has the DaemonSet's current revision | `nodeDrain` |
/// | matches a `DrainTrigger` | has an older revision and is replaced by an update | `restart` |
/// | any other state | any | `restart` |
///
/// A node that is being drained keeps announcing the Services that no other node announces, because it may return
/// sooner than expected.
package enum SpeakerShutdownReason: Sendable, Hashable {
  case restart
  case nodeDrain
  /// The host is about to power off, so it stops announcing even the Services that no other node announces.
  case nodeShutdown

  /// Classifies the shutdown of a speaker.
  ///
  /// - Parameters:
  ///   - node: The speaker's Node, or nil if it does not exist.
  ///   - isReplaced: Whether the speaker is being stopped by an update.
  package init(node: NodeState?, isReplaced: Bool) {
    if node?.isShuttingDown == true {
      self = .nodeShutdown
    } else {
      self = node?.drainTriggers.isEmpty != false || isReplaced ? .restart : .nodeDrain
    }
  }
}

extension Pod {
  private static let revisionLabel = "controller-revision-hash"
  private static let templateGenerationLabel = "pod-template-generation"
  private static let templateGenerationAnnotation = "deprecated.daemonset.template.generation"

  /// Whether the Pod is being replaced by an update of its DaemonSet.
  ///
  /// - Parameters:
  ///   - daemonSet: The DaemonSet, or nil if it could not be read.
  ///   - others: The Pods of the same DaemonSet.
  package func isBeingReplaced(by daemonSet: DaemonSet?, among others: [Pod]) -> Bool {
    let labels = metadata.labels
    guard let daemonSet,
      let template = daemonSet.metadata.annotations[Self.templateGenerationAnnotation]
    else {
      // An update always deletes the Pod. If the Pod is not being deleted, the host or the container is stopping.
      return metadata.deletionTimestamp != nil
    }
    if labels[Self.templateGenerationLabel] == template { return false }
    // After a rollback, Pods of the old revision are current again.
    let isCurrent = others.contains {
      $0.metadata.labels[Self.templateGenerationLabel] == template
        && $0.metadata.labels[Self.revisionLabel] == labels[Self.revisionLabel]
    }
    let status = daemonSet.status
    let isDone =
      status?.observedGeneration == daemonSet.metadata.generation
      && status?.updatedNumberScheduled == status?.desiredNumberScheduled
    return !isCurrent && !isDone
  }
}
