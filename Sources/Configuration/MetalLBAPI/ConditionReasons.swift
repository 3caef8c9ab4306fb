package import KubernetesAPI

/// The fixed set of reasons for the conditions of a MetalLB resource. A condition that reports no problem uses its own
/// type as the reason.
package enum MetalLBReason: String, Sendable, Hashable, CaseIterable {
  /// Pods are not running yet, or are no longer running.
  case resourcesNotReady = "MetalLBResourcesNotReady"
  /// An API request failed and will be retried.
  case failedToSync = "FailedToSyncMetalLBResources"
  /// The speakers' node selector matches no node.
  case noNodeSelected = "NoNodeSelected"
  /// The API server rejects the Pods of a workload.
  case podsRejected = "PodsRejected"
  /// Installed CRDs lack fields that this version uses, so the API server drops them.
  case outdatedCRDs = "OutdatedCRDs"
  /// The operator cannot list or decode objects that it needs, so it leaves what depends on them unchanged.
  case unreadableInput = "UnreadableInput"
  /// The workloads cannot be rendered because the spec is invalid.
  case invalidSpec = "InvalidSpec"
  case incorrectName = "IncorrectMetalLBResourceName"
  case incorrectNamespace = "IncorrectMetalLBResourceNamespace"
  /// The operator's environment is inconsistent, or conflicts with the resource.
  case invalidEnvironment = "InvalidOperatorEnvironment"
  /// The Cluster Network Operator cannot run frr-k8s yet.
  case waitingForNetworkOperator = "WaitingForClusterNetworkOperator"
  /// The CRDs of the Prometheus Operator are not installed.
  case monitorsUnavailable = "MonitorsUnavailable"
  /// No node can pull the new speaker image, so the speakers keep running the old image.
  case imageUnavailable = "ImageUnavailable"
  /// Replacing the workloads of another installation would lose some of their settings.
  case takeoverBlocked = "TakeoverBlocked"
  /// Running Pods use a ServiceAccount that has been deleted.
  case serviceAccountMissing = "ServiceAccountMissing"
  /// Another client keeps reverting the operator's changes to an object.
  case conflictingWriter = "ConflictingWriter"
  /// An object that belongs to another application has the name of an object that the operator needs to create.
  case nameConflict = "NameConflict"
  /// The rollout has finished on all ready nodes, but some nodes are not ready.
  case nodesNotReady = "NodesNotReady"
  /// A rollout has made no progress for ten minutes.
  case progressDeadlineExceeded = "ProgressDeadlineExceeded"
  /// The `failedNodePods` option is set but cannot be enabled.
  case nodeFailureUnavailable = "NodeFailureUnavailable"
  case kubernetesTooOld = "KubernetesVersionUnsupported"
  /// FRR rejects the speakers' configuration, so routers receive no updates.
  case rejectedByFRR = "RejectedByFRR"
  case supported = "Supported"
  /// The platform is supported but needs extra setup, described in the condition's message.
  case supportedWithAdvice = "SupportedWithAdvice"
  case cloudUnsupported = "CloudUnsupported"
  case cloudUnknown = "CloudUnknown"
  case otherMetalLBPresent = "OtherMetalLBPresent"
  case ipFailoverPresent = "IPFailoverPresent"
  case serviceLBPresent = "ServiceLBPresent"
  case microShiftLoadBalancerPresent = "MicroShiftLoadBalancerPresent"
  /// Another controller keeps overwriting the status of Services.
  case statusOverwritten = "StatusOverwritten"
  case strictARPRequired = "StrictARPRequired"
  /// The speakers or the controller run without their priority class, and may be starved of CPU on a busy node.
  case priorityClassRejected = "PriorityClassRejected"
  /// Admission rejects the speakers' NET_ADMIN capability, which only the default failover settings need.
  case netAdminRejected = "NetAdminRejected"
  /// Admission rejects the speakers' NET_BIND_SERVICE capability, which only incoming BGP connections need.
  case netBindServiceRejected = "NetBindServiceRejected"
  /// Some nodes have no host rules despite `icmpReplies`, or the speakers lack NET_ADMIN despite `connections: Handover`.
  case hostRulesOff = "HostRulesOff"
  /// A field of the MetalLB resource has no effect, typically because it belongs to another BGP backend.
  case ignoredField = "IgnoredField"
  /// A memory limit in the MetalLB resource is below the smallest one that was tested.
  case lowMemoryLimit = "LowMemoryLimit"
  /// A field of the MetalLB resource has an enum value that only a later version supports.
  case unknownValue = "UnknownValue"

  /// Whether a `PlatformSupported` condition with this reason reports no problem, even if it has a message.
  package var isInformational: Bool {
    [.supported, .supportedWithAdvice, .netAdminRejected, .netBindServiceRejected].contains(self)
  }
}

/// A reason for the conditions of a configuration resource. The conditions can also have a `FieldError` reason.
package enum ReadinessReason: String, Sendable, Hashable, CaseIterable {
  case accepted = "Accepted"
  /// The `config` ConfigMap was written by a user, not by the operator.
  case configMapNotOwned = "ConfigMapNotOwned"
  case incorrectNamespace = "IncorrectAddressPoolNamespace"
  case noMetalLBResource = "NoMetalLBResource"
  /// The controller has another image than the operator, or the operator does not manage it.
  case otherController = "OtherController"
}

extension MetalLB {
  /// The condition types of the MetalLB resource. The operator writes them in this order.
  package enum ConditionType: String, Sendable, CaseIterable {
    case available = "Available"
    case upgradeable = "Upgradeable"
    case progressing = "Progressing"
    case degraded = "Degraded"
    /// `Reconciling` and `Stalled` follow the kstatus conventions, which Helm and Flux use to wait for a resource.
    case reconciling = "Reconciling"
    case stalled = "Stalled"
    case platformSupported = "PlatformSupported"
  }

  /// Returns the condition of the given type, or nil if the operator has not written it.
  package func condition(_ type: ConditionType) -> Condition? {
    status?.conditions?.first { $0.type == type.rawValue }
  }
}

extension Condition {
  /// The condition's reason as a `MetalLBReason`, or nil if this version does not recognize it.
  package var metalLBReason: MetalLBReason? { MetalLBReason(rawValue: reason) }
}
