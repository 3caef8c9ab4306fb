package import KubernetesAPI

/// The API group of MetalLB's custom resources.
package let metalLBGroup = "metallb.io"

/// `metallb.io/v1beta1 MetalLB`: the desired state of a MetalLB installation. The operator reconciles only the object
/// named `metallb` in its own namespace.
package struct MetalLB: KubernetesResource {
  package static let resource = ResourceKind(
    group: metalLBGroup, version: "v1beta1", kind: "MetalLB", plural: "metallbs")
  /// The required name of the resource.
  package static let singletonName = "metallb"

  package var metadata: ObjectMeta
  package var spec: Spec?
  package var status: Status?

  package struct Spec: Codable, Sendable, Hashable {
    /// Ignored. This field has never had an effect.
    package var image: String?
    /// Selects the nodes that run speakers.
    package var nodeSelector: [String: String]?
    package var speakerTolerations: [Toleration]?
    /// `all`, `debug`, `info`, `warn`, `error` or `none`; absent or empty means `info`.
    package var logLevel: String?
    package var controllerNodeSelector: [String: String]?
    package var controllerTolerations: [Toleration]?
    package var controllerConfig: ComponentConfig?
    package var speakerConfig: ComponentConfig?
    package var loadBalancerClass: String?
    /// `native`, `frr`, `frr-k8s`, `frr-k8s-external`, or empty for the default.
    package var bgpBackend: String?
    /// A duration in Go's format. If it is omitted or 0, gratuitous ARP is not repeated.
    package var speakerGratuitousARPInterval: String?
    package var frrk8sConfig: FRRK8sConfig?
    package var extensions: Extensions?

    package init() {}
  }

  /// Fields that upstream does not have.
  package struct Extensions: Codable, Sendable, Hashable {
    /// A `core/v1 ResourceRequirements` for each sidecar and init container of the FRR-based backends, and for the
    /// status cleaner of frr-k8s.
    package var sidecarResources: JSONValue?
    package var failover: Failover?
    /// `Normal` (the default) or `Realtime`, which gives BFD priority over all ordinary processes on a node. Requires
    /// the `native` backend.
    package var bfdScheduling: BFDScheduling?
    /// `Disabled` (the default) or `Enabled`, which makes announced addresses reply to ping and reject connections to
    /// closed ports.
    package var icmpReplies: FeatureState?
    /// Whether speakers announce from nodes that are labeled as excluded from external load balancers. Falls back to
    /// the operator's `IGNORE_EXCLUDE_LB` environment variable.
    package var exclusionLabelPolicy: ExclusionLabelPolicy?
    /// Regular expressions for interfaces that speakers do not use in layer 2 mode, in addition to the defaults.
    package var excludedInterfaces: [String]?
    /// Whether the operator deploys speakers. The default is `Enabled`.
    package var speakers: FeatureState?
    /// Additional labels for the speaker Pods.
    package var speakerLabels: [String: String]?
    /// Additional labels for the controller Pods.
    package var controllerLabels: [String: String]?
    package var returnPaths: ReturnPaths?

    package init(
      failover: Failover? = nil, bfdScheduling: BFDScheduling? = nil,
      icmpReplies: FeatureState? = nil, returnPaths: ReturnPaths? = nil
    ) {
      self.failover = failover
      self.bfdScheduling = bfdScheduling
      self.icmpReplies = icmpReplies
      self.returnPaths = returnPaths
    }

    /// Whether connection handover is enabled, as it is by default.
    package var hasConnectionHandover: Bool { failover?.connections != .reset }
    /// Whether the user has asked for connection handover. Only then is inactive handover a problem.
    package var requestsConnectionHandover: Bool { failover?.connections == .handover }
    package var hasReturnPaths: Bool { returnPaths?.mode == .enabled }

    /// Whether an enabled feature cannot do without nftables rules. Connection handover can stay inactive instead.
    package var requiresNftables: Bool { icmpReplies == .enabled || hasReturnPaths }
  }

  /// The settings for moving traffic away from a node.
  package struct Failover: Codable, Sendable, Hashable {
    /// The speed of failure detection: `Standard` (the default), `Fast` or `GossipOnly`. No other field affects it.
    package var detection: Detection?
    /// `Enabled` (the default) or `Disabled`: whether speakers probe Services through a node while they postpone a
    /// move to or from that node.
    package var serviceProbes: FeatureState?
    /// `Keep`, or `MarkNotReady`, which removes a node's Pods from their Services as soon as the node is declared dead.
    /// If omitted, the operator decides; see ``PodMarking/automatic``.
    package var failedNodePods: FailedNodePodPolicy?
    /// `Handover` (the default) keeps TCP connections open when their traffic moves to another node, and keeps new
    /// connections away from the Pods of a failed node. `Reset` does neither.
    package var connections: ConnectionPolicy?
    /// The states in which a node transfers its traffic to other nodes: `Cordoned`, `OutOfService`, or a Node
    /// condition such as `DrainInProgress`.
    package var drainOn: [String]?

    package init(
      detection: Detection? = nil, serviceProbes: FeatureState? = nil,
      failedNodePods: FailedNodePodPolicy? = nil, connections: ConnectionPolicy? = nil,
      drainOn: [String]? = nil
    ) {
      self.detection = detection
      self.serviceProbes = serviceProbes
      self.failedNodePods = failedNodePods
      self.connections = connections
      self.drainOn = drainOn
    }
  }

  /// The settings of return paths. The speaker provides the defaults of the kernel resources.
  package struct ReturnPaths: Codable, Sendable, Hashable {
    /// `Disabled` (the default) or `Enabled`, which applies the `returnPath` of advertisements and peers.
    package var mode: FeatureState?
    /// The lowest of five consecutive bits of the packet mark and the conntrack mark.
    package var firstMarkBit: Int?
    /// The first of 15 consecutive routing tables.
    package var firstTable: Int?
    /// The first of two consecutive priorities of routing rules.
    package var firstRulePriority: Int?

    package init(mode: FeatureState? = nil) { self.mode = mode }
  }

  /// The speakers' policy for nodes that have the label `node.kubernetes.io/exclude-from-external-load-balancers`.
  package struct ExclusionLabelPolicy: OpenEnum {
    package static let honor: Self = "Honor"
    package static let ignore: Self = "Ignore"

    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
  }

  /// The Pod settings of one component.
  package struct ComponentConfig: Codable, Sendable, Hashable {
    package var priorityClassName: String?
    package var runtimeClassName: String?
    /// A `core/v1 Affinity` that replaces the default affinity of the Pods.
    package var affinity: JSONValue?
    /// The annotations to add to the Pod template.
    package var annotations: [String: String]?
    /// A `core/v1 ResourceRequirements` that applies only to the main container.
    package var resources: JSONValue?

    package init() {}
  }

  package struct FRRK8sConfig: Codable, Sendable, Hashable {
    package var alwaysBlock: [String]?
    package var namespace: String?
    package var secretPassthrough: Bool?

    package init() {}
  }

  package struct Status: DiscardableStatus {
    /// The generation that the conditions describe, or -1 until the operator has processed the resource.
    package var observedGeneration: Int64?
    package var conditions: [Condition]?
    /// The release that is fully rolled out. Absent while another release replaces it.
    package var extensions: Release?

    package init(conditions: [Condition]? = nil) { self.conditions = conditions }
  }

  /// A version of the operator, and the image that it deploys.
  package struct Release: Codable, Sendable, Hashable {
    package var version: String?
    /// The image of the speakers, or of the controller if the speakers are disabled.
    package var image: String?
    /// The `pod-template-hash` of the last operator that has completed a rollout.
    package var operatorRevision: String?

    package init(version: String?, image: String?) {
      self.version = version
      self.image = image
    }
  }

  package init(metadata: ObjectMeta, spec: Spec? = nil) {
    self.metadata = metadata
    self.spec = spec
  }
}
