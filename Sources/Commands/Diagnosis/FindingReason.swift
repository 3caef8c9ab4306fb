import IPAllocation

/// The machine-readable reason for a finding, as shown in JSON output. Values may be added, but are never renamed.
package enum FindingReason: String, Sendable, Hashable, CaseIterable {
  // Service type and load balancer class
  case notLoadBalancer = "NotLoadBalancer"
  case otherClass = "OtherClass"
  case foreignAddress = "ForeignAddress"
  /// Another controller keeps overwriting the Service's status.
  case statusOverwritten = "StatusOverwritten"
  /// A Gateway's address is missing from the Gateway's Service.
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
  /// A node with endpoints or routes of the Service has failed.
  case nodeFailed = "NodeFailed"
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
  case inactiveOption = "InactiveOption"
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
