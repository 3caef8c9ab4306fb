import ClusterConfiguration
import KubernetesAPI
import MetalLBAPI

/// Counts the established sessions of each BGPPeer, for the `SESSIONS` column of `kubectl get`.
///
/// Only the sessions that speakers report are counted. Upstream's speakers and frr-k8s report none here.
struct SessionSummary {
  /// The reasons of the condition.
  enum Reason: String, CaseIterable {
    case allEstablished = "AllEstablished"
    case sessionsDown = "SessionsDown"
  }

  private var reports: [(node: Node, sessions: [BGPSessionState.Status])] = []

  /// Reads the reports of the speakers whose Node exists.
  init(speakerStates: [ConfigurationState], nodes: [Node]) {
    let nodesByName = Dictionary(nodes.map { ($0.metadata.name, $0) }) { first, _ in first }
    for state in speakerStates where !state.isReleased {
      guard let node = state.speakerNode.flatMap({ nodesByName[$0] }) else { continue }
      reports.append((node, state.bgpSessions))
    }
  }

  /// Updates the condition in a peer's status, or removes it if no speaker reports a session. The condition stays the
  /// same while the counts do.
  ///
  /// - Parameter peer: The peer, or nil if it is not part of the configuration.
  func record(_ peer: ConfiguredPeer?, in status: inout ConfigurationStatus, now: Timestamp) {
    let previous = status.conditions?.first { $0.type == BGPPeer.sessionsCondition }
    status.conditions?.removeAll { $0.type == BGPPeer.sessionsCondition }
    guard let peer else { return }
    let (established, total) = counts(of: peer)
    guard total > 0 else { return }
    let isComplete = established == total
    let reason: Reason = isComplete ? .allEstablished : .sessionsDown
    var condition = Condition(
      type: BGPPeer.sessionsCondition, status: ConditionStatus(isComplete), lastTransitionTime: now,
      reason: reason.rawValue, message: "\(established)/\(total)")
    if let previous, previous.status == condition.status {
      condition.lastTransitionTime = previous.lastTransitionTime
    }
    status.conditions = (status.conditions ?? []) + [condition]
  }

  private func counts(of peer: ConfiguredPeer) -> (established: Int, total: Int) {
    var established = 0
    var total = 0
    // Peers that select different nodes can have the same address or interface.
    for (node, sessions) in reports where peer.selectsNode(labels: node.metadata.labels) {
      guard let session = sessions.first(where: peer.isDescribed) else { continue }
      total += 1
      // The report of a failed node outlives its sessions.
      if session.bgpStatus == .established, !node.isReportedUnready { established += 1 }
    }
    return (established, total)
  }
}

extension Node {
  /// Whether the Node has a `Ready` condition that is false or unknown.
  var isReportedUnready: Bool {
    status?.conditions?.contains { $0.type == "Ready" && $0.status != "True" } == true
  }
}
