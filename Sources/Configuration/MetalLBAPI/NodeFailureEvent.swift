/// The event recorded on a Service when the controller removes a dead node's Pods from the Service's endpoints.
package enum NodeFailureEvent {
  package static let reason = EventReason.nodeFailure.rawValue
  /// The reason for marking a Pod and the ways to opt out, for the event and for the Pod's condition.
  package static let explanation = """
    MetalLB marked the node's Pods as not ready, because most speakers have lost the node; to opt out, annotate a Pod with \
    \(PodMarking.keepReadyAnnotation)=true, or set spec.extensions.failover.failedNodePods to Keep in the MetalLB resource
    """

  /// Returns the event message, which names the failed node and up to five of its Pods.
  ///
  /// - Parameter pods: The names of the removed Pods. Must not be empty.
  package static func message(node: String, pods: [String]) -> String {
    let names = pods.sorted().prefix(5).joined(separator: ", ")
    let more = pods.count > 5 ? " and \(pods.count - 5) more" : ""
    return
      "node \(node) has failed: new connections are no longer sent to \(names)\(more); \(explanation)"
  }
}
