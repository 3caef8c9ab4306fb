package import CompactCollections
package import KubernetesAPI
package import MetalLBAPI

/// The input for rendering the workloads.
package struct RenderingInput: Sendable, Hashable {
  @Indirect package var metalLB: MetalLB {
    didSet { spec = metalLB.effectiveSpec }
  }
  /// The settings to render. A component does not start with an option value of a later version.
  @Indirect private(set) var spec: MetalLB.Spec
  @Indirect package var environment: OperatorEnvironment
  package var platform: Platform
  package var backend: BGPBackend
  /// The API server ports that network policies must allow.
  package var apiServerPorts: [Int]
  /// The owner of cluster-scoped objects, or `nil` if the operator cannot read a suitable owner. The objects are
  /// garbage collected when the owner is deleted.
  package var clusterScopedOwner: OwnerReference?
  /// Whether each workload may have its default priority class and requests, keyed by name. The default is
  /// ``PriorityAdmission/admitted``.
  package var priorityAdmissions: [String: PriorityAdmission] = [:]
  /// The Linux capabilities of the speaker Pods that still use an earlier template. The SecurityContextConstraints
  /// continue to allow these capabilities.
  package var capabilitiesInUse: Set<String> = []
  /// The optional capabilities that the speakers do not get.
  package var capabilityRejections: CapabilityRejections = [:]
  /// Whether the operator may create the speakers' SecurityContextConstraints on OpenShift. If not, admission chooses among
  /// the constraints that an administrator has granted to the speakers.
  package var managesSCC = true
  /// Whether the cluster supports ``NodeFailure/policy``.
  package var supportsAdmissionPolicies = true
  /// Whether most speakers run on a data plane on which no bypass can run.
  package var needsPodMarking = false
  /// The obstacle to marking Pods that the state of the cluster shows, if any.
  package var observedPodMarkingObstacle: PodMarking.Obstacle?
  /// Whether to pull the speaker image onto the nodes before the speakers restart.
  package var prepullsSpeakerImage = false
  /// Whether another installation's controller may still be running. Upstream's controller has no leader election, so it must
  /// stop before the new controller starts.
  package var takesOverController = false
  /// Whether any L2Advertisement has a `floatingIPHook`, which network policies must allow the controller to call.
  package var hasFloatingIPHooks = false
  /// Whether control plane nodes announce despite the exclusion label, or `nil` if that is undecided because the nodes
  /// cannot be read.
  package var exemptsControlPlane: Bool? = false
  /// The number of Pods that hold up a rollout because their nodes are down, keyed by the name of the DaemonSet.
  package var stuckPodCounts: [String: Int] = [:]

  package init(
    metalLB: MetalLB, environment: OperatorEnvironment, platform: Platform,
    backend: BGPBackend = .native, apiServerPorts: [Int] = defaultAPIServerPorts,
    clusterScopedOwner: OwnerReference? = nil
  ) {
    self.metalLB = metalLB
    spec = metalLB.effectiveSpec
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

  var runsSpeakers: Bool { metalLB.runsSpeakers }

  /// The SCC that the speakers' Pods require on OpenShift, if any.
  var speakerSCC: String? { managesSCC ? ObjectName.speakerSecurityContextConstraints : nil }

  /// The capabilities that the speakers use with these settings, but can also run without.
  package var optionalCapabilities: [OptionalCapability] {
    guard runsSpeakers, !environment.images.areUpstreamImages else { return [] }
    let extensions = spec.extensions ?? .init()
    return OptionalCapability.allCases.filter {
      switch $0 {
      case .netAdmin: extensions.hasConnectionHandover && !extensions.requiresNftables
      case .netBindService: backend == .native
      }
    }
  }

  /// Whether the speakers' Pods contain FRR.
  var runsFRRInSpeaker: Bool { backend == .frr }

  /// Whether speakers also announce from nodes that are labeled as excluded from external load balancers.
  package var ignoresExclusionLabel: Bool {
    // Upstream's speakers cannot exempt only some nodes.
    exemptsControlPlane == true && environment.images.areUpstreamImages
      || spec.extensions?.exclusionLabelPolicy.map { $0 == .ignore }
        ?? environment.ignoresExclusionLabel
  }

  /// Whether the MetalLB resource or the environment specifies how to treat the exclusion label.
  package var hasExclusionLabelPolicy: Bool {
    spec.extensions?.exclusionLabelPolicy != nil || environment.ignoresExclusionLabel
  }

  var logLevel: String { spec.logLevel ?? "info" }

  /// Returns the metadata of an object in the operator's namespace.
  func metadata(_ name: String, component: String, annotations: [String: String] = [:])
    -> ObjectMeta
  {
    ObjectMeta(
      name: name, namespace: namespace, labels: ObjectLabels.object(component),
      annotations: annotations)
  }
}

extension RenderingInput {
  /// Returns the strategy that replaces one working Pod at a time. Kubernetes counts a Pod on a node that is down as
  /// unavailable, so the default limit of one would keep all other nodes from being updated.
  func updateStrategy(ofDaemonSet name: String) -> JSONValue {
    guard let stuck = stuckPodCounts[name] else { return ["type": "RollingUpdate"] }
    return [
      "type": "RollingUpdate", "rollingUpdate": ["maxUnavailable": .integer(Int64(stuck + 1))],
    ]
  }
}

extension MetalLB {
  fileprivate var effectiveSpec: Spec { spec?.withoutUnknownValues ?? Spec() }

  /// Whether the operator deploys speakers. Without speakers, MetalLB only assigns addresses.
  package var runsSpeakers: Bool { spec?.extensions?.speakers != .disabled }
}
