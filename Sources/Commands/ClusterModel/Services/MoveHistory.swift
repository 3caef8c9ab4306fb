package import KubernetesAPI
package import MetalLBAPI
import OperatorRendering

/// The sequence of nodes that announced a Service, as recorded by the speakers.
package struct MoveHistory: Sendable {
  /// One move of an address.
  package struct Entry: Sendable, Hashable {
    /// The node that took over.
    package var node: String
    package var move: SpeakerResponse.Move
  }

  /// A node failure that caused the node's Pods to be removed from the endpoints.
  package struct NodeFailure: Sendable, Hashable {
    package var time: Timestamp
    package var message: String

  }

  /// The moves in chronological order.
  package private(set) var entries: [Entry] = []
  /// The node failures in chronological order, limited to the events that the API server still retains.
  package private(set) var nodeFailures: [NodeFailure] = []
  /// The node whose speaker has the shortest history, and the start time of that history. Earlier moves may be missing.
  package private(set) var shortestHistory: (node: String, since: Timestamp)?
  /// The reason why no speaker could be queried, or nil if the queries were sent.
  package let queryFailure: ProbeReport.QueryFailure?
  /// The failed speaker queries, keyed by node name. The history omits addresses that moved to these nodes.
  package let queryFailuresByNode: [String: ProbeReport.QueryFailure]

  /// - Parameter responses: The speakers' responses, keyed by node name.
  package init(
    _ responses: [String: SpeakerResponse],
    queryFailuresByNode: [String: ProbeReport.QueryFailure] = [:],
    queryFailure: ProbeReport.QueryFailure? = nil
  ) {
    self.queryFailuresByNode = queryFailuresByNode
    self.queryFailure = queryFailure
    for (node, response) in responses {
      guard let recorded = response.moves else { continue }
      entries += recorded.moves.map { Entry(node: node, move: $0) }
      if shortestHistory.map({ $0.since < recorded.since.time }) ?? true {
        shortestHistory = (node, recorded.since.time)
      }
    }
    entries.sort { ($0.move.at.time, $0.node) < ($1.move.at.time, $1.node) }
  }

  /// Records the node failures reported in the Service's events. Duplicates are skipped, because each controller
  /// replica writes its own event for the same failure.
  package mutating func recordNodeFailures(from events: [Event]) {
    var lastTimes: [String: Timestamp] = [:]
    for event in events.sorted(by: { $0.time < $1.time })
    where event.reason == NodeFailureEvent.reason {
      let failure = NodeFailure(time: event.time, message: event.message ?? "")
      let subject = event.metadata.annotations[EventAnnotation.node] ?? failure.message
      if let last = lastTimes[subject], failure.time.duration(since: last) < .seconds(10) {
        continue
      }
      lastTimes[subject] = failure.time
      nodeFailures.append(failure)
    }
  }
}

extension ServiceL2Status.PreviousOwner {
  /// Describes a Service's last move, for example
  /// `3d ago from worker-1 because that node failed (unannounced for up to 0.74 s)`.
  package func text(now: Timestamp) -> String {
    let reason =
      switch MoveCause(rawValue: cause) {
      case .death: "because that node failed"
      case .shutdown: "because its speaker shut down"
      case .drain: "because that node was drained"
      case .configuration: "because the configuration or the endpoints changed"
      case .start: "because the new node rejoined"
      case nil: "(\(cause))"
      }
    let text = "\(now.duration(since: moveTime).ageText) ago from \(node) \(reason)"
    guard let maxDowntime, let gap = Duration(goDuration: maxDowntime),
      gap >= .milliseconds(5)
    else { return text }
    return "\(text) (unannounced for up to \(gap.gapText))"
  }
}
