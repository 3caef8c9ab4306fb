package import KubernetesAPI
package import MetalLBAPI

/// The input for rendering the workloads.
package struct RenderingInput: Sendable, Hashable {
  package var metalLB: MetalLB
  package var environment: OperatorEnvironment
  package var platform: Platform
  package var backend: BGPBackend
  /// The API server ports that network policies must allow.
  package var apiServerPorts: [Int]
  /// The owner of cluster-scoped objects, or `nil` if the operator cannot read a suitable owner. The objects are
  /// garbage collected when the owner is deleted.
  package var clusterScopedOwner: OwnerReference?
  /// Whether each workload may have its default priority class and CPU request, keyed by name. The default is
  /// ``PriorityAdmission/admitted``.
  package var priorityAdmissions: [String: PriorityAdmission] = [:]
  /// The Linux capabilities of the speaker Pods that still use an earlier template. The SecurityContextConstraints
  /// continue to allow these capabilities.
  package var capabilitiesInUse: Set<String> = []
  /// Whether the cluster supports ``NodeFailure/policy``.
  package var supportsAdmissionPolicies = true
  /// Whether to pull the speaker image onto the nodes before the speakers restart.
  package var prepullsSpeakerImage = false
  /// The `floatingIPHook` ports that network policies must allow.
  package var floatingIPPorts: [Int] = []

  package init(
    metalLB: MetalLB, environment: OperatorEnvironment, platform: Platform,
    backend: BGPBackend = .native, apiServerPorts: [Int] = defaultAPIServerPorts,
    clusterScopedOwner: OwnerReference? = nil
  ) {
    self.metalLB = metalLB
    self.environment = environment
    self.platform = platform
    self.backend = backend
    self.apiServerPorts = apiServerPorts
    self.clusterScopedOwner = clusterScopedOwner
  }

  /// The usual API server ports: the `kubernetes` Service's port and its target port. Network policies may be
  /// evaluated against either one, depending on the network plugin.
  package static let defaultAPIServerPorts = [443, 6443]

  var namespace: String { environment.namespace }
  var spec: MetalLB.Spec { metalLB.spec ?? MetalLB.Spec() }

  /// Whether the speakers' Pods contain FRR.
  var runsFRRInSpeaker: Bool { backend == .frr }

  /// Whether speakers also announce from nodes that are labeled as excluded from external load balancers.
  package var ignoresExclusionLabel: Bool {
    spec.extensions?.exclusionLabelPolicy.map { $0 == .ignore } ?? environment.ignoresExclusionLabel
  }

  var logLevel: String { spec.logLevel.flatMap { $0.isEmpty ? nil : $0 } ?? "info" }

  /// Returns the metadata of an object in the operator's namespace.
  func metadata(_ name: String, component: String, annotations: [String: String] = [:])
    -> ObjectMeta
  {
    ObjectMeta(
      name: name, namespace: namespace, labels: ObjectLabels.object(component),
      annotations: annotations)
  }
}
