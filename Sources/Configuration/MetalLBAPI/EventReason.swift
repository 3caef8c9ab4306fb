/// The reasons for Kubernetes events.
///
/// Events about address assignment, configuration validation and conditions have their own enums. The event
/// reference in `docs/` is generated from all of these enums, so add a case here instead of passing a string
/// literal to the event recorder.
package enum EventReason: String, Sendable, Hashable, CaseIterable {
  // Events recorded on a Service.
  case nodeAssigned
  case serviceWithdrawn
  case announceFailed
  case notAnnounced
  case notAggregated
  case foreignIngress
  case addressInUse
  case addressConflict
  case splitBrain
  case nodeFailure
  case floatingIPMoved
  case floatingIPFailed

  // Events recorded on a BGPPeer.
  case sessionUp
  case sessionDown
  case sessionFailed
  case noNextHop

  // Events recorded on a Node.
  case kernelAnswersARP
  case hostRulesRemoved
  case nodeNotServing

  // Events recorded on the MetalLB resource.
  case available = "Available"
  case imagePullTimedOut = "ImagePullTimedOut"
}
