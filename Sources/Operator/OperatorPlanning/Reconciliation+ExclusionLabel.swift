import KubernetesAPI
import MetalLBAPI
import OperatorRendering

/// Determines whether control plane nodes announce despite the exclusion label, which kubeadm and Talos add to them.
///
/// The decision is made once, for the first speakers, and their DaemonSet records it. Otherwise, the first worker would
/// take all addresses away from the nodes that run the Services' Pods.
extension Reconciliation {
  /// Returns `nil` if the decision has to wait, because the nodes cannot be read. The speakers are deployed anyway.
  func exemptsControlPlane(for input: RenderingInput, runningSpeakers running: DaemonSet?)
    async throws -> Bool?
  {
    guard input.metalLB.runsSpeakers, !input.hasExclusionLabelPolicy else { return false }
    if let running, running.metadata.annotations[DaemonSet.pendingExemptionAnnotation] == nil {
      return running.exemptsControlPlane
    }
    // The speakers of upstream's chart have a DaemonSet with another name.
    if snapshot.platformInfo.otherSpeakerDaemonSet?.namespace == environment.namespace {
      return false
    }
    do {
      return NodeLabel.isExcludedControlPlane(try await cluster.nodeLabels())
    } catch let error where !(error is CancellationError) {
      requeue(after: pollInterval * 6)
      return nil
    }
  }
}
