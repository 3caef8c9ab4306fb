import Announcement
import KubernetesAPI
package import MetalLBAPI

/// Whether a node can still do what its status objects report. Those objects outlive a failed node or speaker.
package enum NodeLiveness: Sendable, Hashable {
  /// No failure is known. A speaker that is merely unready may still work.
  case up
  /// The speaker is not running. FRR keeps its sessions and routes without the speaker.
  case speakerStopped(keepsRoutes: Bool)
  /// The Node is not ready, and no speaker has reported whether it is alive. Possibly, only its kubelet has failed.
  case unconfirmed
  /// The Node was deleted, or it has left the gossip cluster and either is not ready or does not respond.
  case down

  func canAnnounce(_ announcementProtocol: AnnouncementProtocol) -> Bool {
    switch self {
    case .up: true
    case .speakerStopped(let keepsRoutes): keepsRoutes && announcementProtocol == .bgp
    case .unconfirmed, .down: false
    }
  }
}

/// The health of all nodes.
package struct NodeLivenessTable: Sendable {
  fileprivate var known: [String: NodeLiveness] = [:]
  fileprivate var others: NodeLiveness

  /// The health of a node. A node that does not exist is down, unless the Nodes cannot be read.
  package subscript(node: String) -> NodeLiveness { known[node, default: others] }

  /// Whether a speaker's view of the nodes would add information.
  package var hasUnconfirmedNodes: Bool { known.values.contains(.unconfirmed) }
}

extension ClusterSnapshot {
  /// The health of all nodes, according to the Nodes, the speaker Pods and ``reportedNodes``.
  package var nodeHealth: NodeLivenessTable {
    let live = liveSpeakerNodes
    var table = NodeLivenessTable(others: nodes == nil ? .up : .down)
    guard let nodes else {
      for name in (speakers ?? []).compactMap(\.daemonNode) {
        table.known[name] = speakerHealth(on: name)
      }
      return table
    }
    for node in nodes {
      let name = node.metadata.name
      // During a surge, an older Pod can be live while the newest one is starting.
      table.known[name] =
        if live.contains(name) {
          .up
        } else if lostNodes.contains(name) {
          .down
        } else if node.isReady {
          speakerHealth(on: name)
        } else {
          health(ofUnreadyNode: name)
        }
    }
    return table
  }

  /// The nodes that look healthy to Kubernetes, but that the speakers have lost, other than through a restart.
  ///
  /// Kubernetes takes about 50 seconds to notice a dead node. If only gossip has failed, the node still has its routes.
  package var suspectedNodes: Set<String> {
    guard let reportedNodes else { return [] }
    return liveSpeakerNodes.subtracting(reportedNodes.map(\.name)).subtracting(
      restartingSpeakerNodes)
  }

  /// Returns the ready nodes that the responding speakers miss, although the kubelet last reported a working speaker.
  package func missingSpeakerNodes(in responses: [String: SpeakerResponse]) -> Set<String> {
    let readyNodes = knownNodes.filter(\.isReady).map(\.metadata.name)
    let restarting = restartingSpeakerNodes
    return Set(responses.values.flatMap(\.missingNodes)).intersection(readyNodes).filter { node in
      guard let pod = speaker(on: node), pod.metadata.deletionTimestamp == nil else { return false }
      guard !pod.isReady else { return !restarting.contains(node) }
      // The controller may change the conditions of a failed node's Pods, but not their containers.
      return pod.status?.containerStatuses?.allSatisfy(\.ready) == true
    }
  }

  /// Adopts the view of the nodes that has the most members, because a partitioned speaker sees only some of them.
  ///
  /// - Parameter responses: The speakers' responses, keyed by node name. If none has a view, nothing changes.
  package mutating func updateNodes(from responses: [String: SpeakerResponse]) {
    let views = responses.sorted { $0.key < $1.key }.compactMap(\.value.nodes)
    if let largest = views.max(by: { $0.count < $1.count }) { reportedNodes = largest }
  }

  private func health(ofUnreadyNode name: String) -> NodeLiveness {
    guard let reportedNodes else { return .unconfirmed }
    guard let member = reportedNodes.first(where: { $0.name == name }) else { return .down }
    return switch NodeState.Speaker(rawValue: member.speaker) {
    case .running, .starting: .up
    case .absent: .down
    case .restarting, .unreachable, nil: .unconfirmed
    }
  }

  private func speakerHealth(on node: String) -> NodeLiveness {
    guard let pod = speaker(on: node) else {
      let expectsPod = canReadPods && components?[.speaker] != nil
      return expectsPod ? .speakerStopped(keepsRoutes: false) : .up
    }
    let name = pod.spec?.container(of: .speaker)?.name
    let container = pod.status?.containerStatuses?.first { $0.name == name }
    guard container?.state?["running"] == nil else { return .up }
    // The status objects on the node of a pending Pod are those of its predecessor.
    if pod.status?.phase == "Pending" { return .speakerStopped(keepsRoutes: false) }
    guard container?.state != nil else { return .up }
    return .speakerStopped(keepsRoutes: pod.spec?.bgpType?.hasPrefix("frr") == true)
  }
}
