/// The event recorded on a Service when `nodeFailure: Fast` removes the Pods of a dead node from its endpoints.
package enum NodeFailureEvent {
  package static let reason = EventReason.nodeFailure.rawValue

  /// - Parameter pods: The names of the removed Pods. Must not be empty.
  package static func message(node: String, pods: [String]) -> String {
    let names = pods.sorted().prefix(5).joined(separator: ", ")
    let more = pods.count > 5 ? " and \(pods.count - 5) more" : ""
    return "node \(node) has failed: new connections are no longer sent to \(names)\(more)"
  }
}
