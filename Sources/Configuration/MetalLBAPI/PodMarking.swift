package import KubernetesAPI

/// The forms in which the controller marks the Pods of a failed node as not ready. The raw value is the value of
/// ``ExtensionVariable/failedNodePods``.
package enum PodMarking: String, Sendable, Hashable, CaseIterable {
  /// Covers only the Pods behind MetalLB's own Services with the policy `Cluster`. The operator chooses this form if
  /// `failedNodePods` is unset, and the data plane of most nodes needs it.
  case automatic = "Automatic"
  /// Covers the Pods of all Services.
  case allServices = "MarkNotReady"

  /// The reason why the operator leaves a form off that the cluster needs or that the user has asked for.
  package enum Obstacle: String, Sendable, Hashable, CaseIterable {
    case tooFewSpeakers = "TooFewSpeakers"
    case noAdmissionPolicies = "NoAdmissionPolicies"
    case rejected = "Rejected"
    case quota = "Quota"
    case upstreamController = "UpstreamController"

    /// The annotation on the controller's Deployment that holds the raw value.
    package static let annotation = "metallb.io/marking-inactive"

    /// The cause, as a clause that follows "because".
    package var cause: String {
      switch self {
      case .tooFewSpeakers: "fewer than three speakers cannot form a majority"
      case .noAdmissionPolicies:
        "only Kubernetes 1.30 or later can restrict the controller's updates of Pods"
      case .rejected:
        "the operator cannot create the admission policy or the ClusterRoleBinding metallb-node-failure"
      case .quota: "a ResourceQuota has too little room for a second controller"
      case .upstreamController: "the upstream controller image cannot mark Pods as not ready"
      }
    }

    package var remedy: String {
      switch self {
      case .tooFewSpeakers: "run a speaker on a third node"
      case .noAdmissionPolicies: "upgrade Kubernetes"
      case .rejected:
        "restore the operator's permissions, and exempt these objects from admission rules"
      case .quota: "leave room for two more Pods in MetalLB's namespace"
      case .upstreamController: "use this project's controller image"
      }
    }
  }

  /// The smallest number of speakers whose majority survives the failure of one node.
  package static let minimumSpeakerCount = 3
  /// The Pod annotation that opts out of both forms.
  package static let keepReadyAnnotation = "metallb.io/keep-ready"

  /// Returns the form that a controller Deployment runs, or nil if it marks no Pods.
  package init?(controller deployment: Deployment) {
    let variables = deployment.spec?.template.spec.container(of: .controller)?.env ?? []
    self.init(rawValue: variables.last { $0.name == ExtensionVariable.failedNodePods }?.value ?? "")
  }

  /// Returns whether the Pod may be marked.
  ///
  /// The readiness of a Pod often decides which one is a database's primary, so only interchangeable replicas are marked.
  /// A Deployment can run a database too, so the automatic form also spares every Pod that can store data.
  package func covers(_ pod: Pod) -> Bool {
    let isReplica = pod.metadata.ownerReferences.contains {
      $0.controller == true && $0.apiVersion == "apps/v1"
        && ["ReplicaSet", "DaemonSet"].contains($0.kind)
    }
    let hasOptedOut =
      pod.metadata.annotations[Self.keepReadyAnnotation, default: "false"] != "false"
    let storesData = pod.spec?.volumes?.contains(where: \.mayBePersistent) == true
    return isReplica && !hasOptedOut && (self == .allServices || !storesData)
  }
}
