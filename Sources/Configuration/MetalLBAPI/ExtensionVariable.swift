/// The environment variables that pass `spec.extensions` of the MetalLB resource to the components.
package enum ExtensionVariable {
  /// A ``MetalLB/Detection``.
  package static let detection = "METALLB_FAILOVER_DETECTION"
  /// A ``PodMarking``.
  package static let failedNodePods = "METALLB_FAILED_NODE_PODS"
  /// The values of `failover.drainOn`, separated by commas.
  package static let drainOn = "METALLB_DRAIN_ON"

  // Each of the following variables contains a `FeatureState`.
  package static let speakers = "METALLB_SPEAKERS"
  package static let serviceProbes = "METALLB_SERVICE_PROBES"
  package static let connectionHandover = "METALLB_CONNECTION_HANDOVER"
  package static let icmpReplies = "METALLB_ICMP_REPLIES"
  package static let returnPaths = "METALLB_RETURN_PATHS"
  /// Whether control plane nodes announce despite the exclusion label, because `exclusionLabelPolicy` is unset.
  package static let controlPlaneExemption = "METALLB_CONTROL_PLANE_EXEMPTION"
}
