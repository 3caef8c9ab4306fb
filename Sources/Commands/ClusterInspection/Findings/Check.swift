import IPAllocation
import KubernetesAPI

/// The outcome of one check on the path from a Service to its clients.
package enum CheckState: String, Sendable, Hashable, CaseIterable {
  case ok, warning, failed, unknown
  /// Not checked, because an earlier check failed.
  case skipped

  /// The name in text output.
  var label: String { self == .skipped ? "-" : rawValue }
}

/// The result of one check on the path from a Service to its clients.
package struct Check: Sendable, Hashable {
  /// The steps of the diagnosis. The raw values appear in JSON output.
  package enum Step: String, Sendable, Hashable, CaseIterable {
    case installation, gateway, serviceClass, annotations, status, address, pool
    case endpoints, ports, advertised, speaker, nodes, owner, moved
    case interface, dataPlane, traffic, flows, neighborResolution, forwarding, pods, reply
    case connection, localConnection, handover, ping, peer, router
  }

  /// The names in text output that differ from the raw values.
  private static let stepLabels: [Step: String] = [
    .serviceClass: "class", .dataPlane: "data plane", .flows: "UDP", .neighborResolution: "ARP/NDP",
    .localConnection: "from here",
  ]

  package var step: Step
  /// The name of the BGPPeer that the check applies to.
  package var peer: String?
  package var state: CheckState
  /// The machine-readable reason for the finding, or nil if nothing is wrong.
  package var reason: FindingReason?
  package var message: String
  /// Additional lines shown below the message, for example one per pool.
  package var details: [Detail] = []
  package var advice: [Advice] = []
  /// The consequence for the Service, as in `no node is announcing 192.0.2.3`. A warning with a headline makes the
  /// result inconclusive.
  package var headline: String?
  /// Whether the check suggests, but does not prove, that the Service is broken.
  package var isInconclusive: Bool { state == .warning && headline != nil }
  var affectsResult: Bool { state == .failed || isInconclusive }
  /// The name in text output, such as `address` or the name of a BGP peer.
  package var label: String { peer ?? Self.stepLabels[step] ?? step.rawValue }

  package struct Detail: Sendable, Hashable {
    package var subject: String
    package var text: String

    package init(_ subject: String, _ text: String) {
      self.subject = subject
      self.text = text
    }
  }

  package init(_ step: Step, _ state: CheckState, _ message: String, details: [Detail] = []) {
    self.init(step, state, nil, message, details: details)
  }

  package init(
    _ step: Step, _ state: CheckState, _ reason: FindingReason?, _ message: String,
    details: [Detail] = [], advice: [Advice] = [], headline: String? = nil
  ) {
    self.step = step
    self.state = state
    self.reason = reason
    self.message = message
    self.details = details
    self.advice = advice
    self.headline = headline
  }
}

extension Check: ReportRow {
  static let fields: [ReportField<Self>] = [
    .init(key: "check") { .text($0.step.rawValue) },
    .init(key: "peer") { .text($0.peer) },
    .init(key: "state") { .text($0.state.rawValue) },
    .init(key: "reason") { .text($0.reason?.rawValue) },
    .init(key: "message") { .text($0.message) },
    .init(key: "fixes") { .list($0.advice.fixes) },
    .init(key: "nextSteps") { $0.advice.nextStepsJSON },
    .init(key: "details") {
      .object(JSONObject($0.details.map { ($0.subject, .string($0.text)) }))
    },
  ]
}

/// The machine-readable reason for a finding, as shown in JSON output. Values may be added, but are never renamed.
package enum FindingReason: String, Sendable, Hashable, CaseIterable {
  // Service type and load balancer class
  case notLoadBalancer = "NotLoadBalancer"
  case otherClass = "OtherClass"
  case foreignAddress = "ForeignAddress"
  /// Another controller keeps overwriting the Service's status.
  case statusOverwritten = "StatusOverwritten"
  /// An address requested by a Gateway is missing from the Gateway's Service.
  case gatewayAddressMissing = "GatewayAddressMissing"
  /// An address in `spec.externalIPs` is not announced.
  case externalIPNotAnnounced = "ExternalIPNotAnnounced"
  // Address assignment
  case unknownAnnotation = "UnknownAnnotation"
  case noPool = "NoPool"
  case noPoolFits = "NoPoolFits"
  case poolsFull = "PoolsFull"
  case addressHeld = "AddressHeld"
  case addressNotInPool = "AddressNotInPool"
  case unknownPool = "UnknownPool"
  case familyMismatch = "FamilyMismatch"
  case invalidRequest = "InvalidRequest"
  case controllerUnresponsive = "ControllerUnresponsive"
  case quarantined = "Quarantined"
  // Endpoints
  case noPodSelected = "NoPodSelected"
  case noReadyEndpoints = "NoReadyEndpoints"
  /// With `externalTrafficPolicy: Local`, an endpoint without a `nodeName` receives no external traffic.
  case endpointWithoutNode = "EndpointWithoutNode"
  /// The Service has a port that no endpoint exposes.
  case noTargetPort = "NoTargetPort"
  /// External traffic reaches only some of the Service's Pods.
  case unevenTraffic = "UnevenTraffic"
  // Announcement
  case notAdvertised = "NotAdvertised"
  /// MetalLB does not announce the address, but other software does or is expected to.
  case announcedExternally = "AnnouncedExternally"
  case otherServicesOnly = "OtherServicesOnly"
  case sharedWithSelector = "SharedWithSelector"
  case advertisementRejected = "AdvertisementRejected"
  case noNode = "NoNode"
  case noOwner = "NoOwner"
  case multipleOwners = "MultipleOwners"
  /// Services have the same address although they may not share it.
  case duplicateAddress = "DuplicateAddress"
  case otherOwner = "OtherOwner"
  case interfaceMissing = "InterfaceMissing"
  case outsideSubnet = "OutsideSubnet"
  case proxyNotReady = "ProxyNotReady"
  /// The label `service.kubernetes.io/service-proxy-name` makes kube-proxy ignore the Service.
  case otherProxy = "OtherProxy"
  /// The address is reserved for documentation, so the pool is probably an unedited example.
  case documentationAddress = "DocumentationAddress"
  /// A node still has a conntrack entry for a UDP flow that predates kube-proxy's rules, so the flow is not translated.
  case untranslatedFlow = "UntranslatedFlow"
  case sourceRangesIgnored = "SourceRangesIgnored"
  case strictARPMissing = "StrictARPMissing"
  // Network probes
  case noNeighborReply = "NoNeighborReply"
  case otherHost = "OtherHost"
  case multipleResponders = "MultipleResponders"
  case noSpeakerToQuery = "NoSpeakerToQuery"
  case queryForbidden = "QueryForbidden"
  /// The speaker has received too many queries recently, or did not respond in time.
  case speakerUnresponsive = "SpeakerUnresponsive"
  case connectionRefused = "ConnectionRefused"
  case noReply = "NoReply"
  case unreachableFromLocalHost = "UnreachableFromLocalHost"
  /// `loadBalancerSourceRanges` does not include the machine that runs the command.
  case outsideSourceRanges = "OutsideSourceRanges"
  /// The command runs on a node or in a Pod, so its connections bypass ARP, NDP and BGP.
  case insideCluster = "InsideCluster"
  case notProbed = "NotProbed"
  /// The handshake succeeded, but the next packet was not acknowledged.
  case stalledAfterHandshake = "StalledAfterHandshake"
  // The speakers' findings (`SpeakerResponse.Finding.Cause`)
  case forwardingDisabled = "ForwardingDisabled"
  case reversePathFilter = "ReversePathFilter"
  case interfaceWithoutAddress = "InterfaceWithoutAddress"
  case notTranslated = "NotTranslated"
  case firewallDrops = "FirewallDrops"
  case firewallRejects = "FirewallRejects"
  case endpointUnreachable = "EndpointUnreachable"
  case familyNotServed = "FamilyNotServed"
  case returnPath = "ReturnPath"
  /// `icmpReplies` is enabled, but the rules are inactive on some nodes or for this address.
  case withoutHostRules = "WithoutHostRules"
  /// Connection handover is enabled, but does not cover all connections of the Service.
  case handoverLimited = "HandoverLimited"
  /// Connection handover may forward a packet through more nodes than is recommended.
  case longHandoverChain = "LongHandoverChain"
  // BGP
  case noPeer = "NoPeer"
  case sessionDown = "SessionDown"
  case sessionUnknown = "SessionUnknown"
  case familyNotCarried = "FamilyNotCarried"
  /// The route is advertised, but connections fail.
  case routeNotAccepted = "RouteNotAccepted"
  /// The session is established or was shut down deliberately, but it needs attention.
  case sessionImpaired = "SessionImpaired"
  case routeUnverified = "RouteUnverified"
  // Installation
  case notInstalled = "NotInstalled"
  case imageNotPulled = "ImageNotPulled"
  case componentNotReady = "ComponentNotReady"
  /// A Pod is starting or stopping, as it does during an update.
  case componentUpdating = "ComponentUpdating"
  /// A Pod is ready, but one of its containers has recently restarted.
  case componentRestarted = "ComponentRestarted"
  case metricsUnavailable = "MetricsUnavailable"
  /// Cluster-scoped objects refer to an installation in another namespace.
  case conflictingInstallation = "ConflictingInstallation"
  /// An object of the installation was deleted or overwritten.
  case incompleteInstallation = "IncompleteInstallation"
  case operatorMissing = "OperatorMissing"
  /// A Pod's token is invalid because its ServiceAccount was recreated.
  case serviceAccountRecreated = "ServiceAccountRecreated"
  /// The MetalLB resource is `Degraded` or `Stalled`.
  case degraded = "Degraded"
  case nodesWithoutSpeaker = "NodesWithoutSpeaker"
  case objectRejected = "ObjectRejected"
  /// The configuration is valid, but is most likely a mistake.
  case likelyMistake = "LikelyMistake"
  /// The API server rejects changes to objects because their webhook does not respond.
  case webhookUnavailable = "WebhookUnavailable"
  /// The API server cannot call a webhook server that has ready Pods.
  case webhookUnreachable = "WebhookUnreachable"
  /// FRR rejected the configuration, so changes do not reach the routers.
  case rejectedByFRR = "RejectedByFRR"
  case speakersPartitioned = "SpeakersPartitioned"
  case unevenShare = "UnevenShare"
  case platform = "Platform"
  case poolNearlyFull = "PoolNearlyFull"
  case unreadable = "Unreadable"

  /// Converts the controller's reason for leaving a Service pending.
  init(_ reason: PendingReason) {
    switch reason {
    case .noPool: self = .noPool
    case .noPoolFits: self = .noPoolFits
    case .poolsFull: self = .poolsFull
    case .addressHeld: self = .addressHeld
    case .addressNotInPool: self = .addressNotInPool
    case .unknownPool: self = .unknownPool
    case .familyMismatch: self = .familyMismatch
    case .invalidRequest: self = .invalidRequest
    case .controllerUnresponsive: self = .controllerUnresponsive
    }
  }
}

/// The overall verdict across all checks. It determines the exit status.
package enum InspectionResult: String, Sendable, Hashable, CaseIterable {
  /// No check failed. For a Service, a connection to every port of every address succeeded.
  case works
  /// No check failed, but the network was not probed, or only some ports were.
  case looksHealthy
  /// The probes contradict each other or could not be run, or too few objects are readable.
  case unclear
  /// At least one check failed.
  case broken

  package var exitStatus: ExitStatus {
    switch self {
    case .works, .looksHealthy: .success
    case .unclear: .error
    case .broken: .problemFound
    }
  }
}
