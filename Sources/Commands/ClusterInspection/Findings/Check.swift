import IPAllocation
import KubernetesAPI

/// The state of one link of the chain from a Service to its clients.
package enum CheckState: String, Sendable, Hashable, CaseIterable {
  case ok, warning, failed, unknown
  /// Not checked, because an earlier link failed.
  case notLookedAt = "-"
}

/// One finding about one link.
package struct Check: Sendable, Hashable {
  /// The links of the chain. Their names stand in the text and in JSON.
  package enum Link: String, Sendable, Hashable {
    case serviceClass = "class"
    case status, address, endpoints, ports, advertised, nodes, owner, moved, interface
    case dataPlane = "data plane"
    case traffic
    case flows = "UDP"
    case answer, connection
    case fromHere = "from here"
    case ping
    case peer, router
  }

  package var link: Link
  /// The BGPPeer that the line is about.
  package var peer: String?
  package var state: CheckState
  /// Nil if nothing is wrong.
  package var reason: FindingReason?
  package var message: String
  /// Lines below, such as one for each pool.
  package var details: [Detail] = []
  /// The steps that repair it. Each is a complete command or a sentence.
  package var fix: [String] = []
  /// The consequence for the Service, as in `no node is announcing 192.0.2.3`.
  package var headline: String?
  /// The name in JSON output: `address`, `owner`, or the name of a BGP peer.
  package var name: String { peer ?? link.rawValue }
  package var isSession: Bool { peer != nil }

  /// The name in text output. JSON output uses ``name``.
  var label: String { link == .answer ? "ARP/NDP" : name }

  package struct Detail: Sendable, Hashable {
    package var subject: String
    package var text: String

    package init(_ subject: String, _ text: String) {
      self.subject = subject
      self.text = text
    }
  }

  package init(_ link: Link, _ state: CheckState, _ message: String, details: [Detail] = []) {
    self.link = link
    self.state = state
    self.message = message
    self.details = details
  }

  package init(
    _ link: Link, _ state: CheckState, _ reason: FindingReason, _ message: String,
    details: [Detail] = [], fix: [String] = [], headline: String? = nil
  ) {
    self.link = link
    self.state = state
    self.reason = reason
    self.message = message
    self.details = details
    self.fix = fix
    self.headline = headline
  }
}

extension Check: ReportRow {
  static let fields: [ReportField<Self>] = [
    .init(key: "check") { .text($0.name) },
    .init(key: "state") { .text($0.state.rawValue) },
    .init(key: "reason") { .text($0.reason?.rawValue) },
    .init(key: "message") { .text($0.message) },
    .init(key: "fix") { .list($0.fix) },
    .init(key: "details") {
      .object(JSONObject($0.details.map { ($0.subject, .string($0.text)) }))
    },
  ]
}

/// The reasons in JSON output. New ones may be added; existing ones are never renamed.
package enum FindingReason: String, Sendable, Hashable, CaseIterable {
  // The class of a Service
  case notLoadBalancer = "NotLoadBalancer"
  case otherClass = "OtherClass"
  case foreignAddress = "ForeignAddress"
  // Its address
  case noPool = "NoPool"
  case noPoolFits = "NoPoolFits"
  case poolsFull = "PoolsFull"
  case addressHeld = "AddressHeld"
  case addressNotInPool = "AddressNotInPool"
  case unknownPool = "UnknownPool"
  case familyMismatch = "FamilyMismatch"
  case invalidRequest = "InvalidRequest"
  case controllerSilent = "ControllerSilent"
  case quarantined = "Quarantined"
  // The endpoints
  case noPodSelected = "NoPodSelected"
  case noneReady = "NoneReady"
  /// No endpoint has a port of the Service.
  case noTargetPort = "NoTargetPort"
  /// Clients outside the cluster reach only some of the Pods.
  case unevenTraffic = "UnevenTraffic"
  // The announcement
  case notAdvertised = "NotAdvertised"
  case otherServicesOnly = "OtherServicesOnly"
  case sharedWithSelector = "SharedWithSelector"
  case advertisementRefused = "AdvertisementRefused"
  case noNode = "NoNode"
  case noOwner = "NoOwner"
  case twoOwners = "TwoOwners"
  case otherOwner = "OtherOwner"
  case interfaceMissing = "InterfaceMissing"
  case outsideSubnet = "OutsideSubnet"
  case proxyNotReady = "ProxyNotReady"
  /// A node still tracks a UDP flow from before kube-proxy had rules, and does not translate it.
  case untranslatedFlow = "UntranslatedFlow"
  case strictARPMissing = "StrictARPMissing"
  // Tests on the network
  case silent = "Silent"
  case otherHost = "OtherHost"
  case severalAnswers = "SeveralAnswers"
  case nobodyToAsk = "NobodyToAsk"
  case mayNotAsk = "MayNotAsk"
  /// The speaker got too many questions recently, or did not answer in time.
  case speakerSilent = "SpeakerSilent"
  case refused = "Refused"
  case noReply = "NoReply"
  case notFromHere = "NotFromHere"
  case onlyTCP = "OnlyTCP"
  /// The address does not behave like a host, although `hostRules` are enabled.
  case withoutHostRules = "WithoutHostRules"
  // BGP
  case noPeer = "NoPeer"
  case sessionDown = "SessionDown"
  case sessionUnknown = "SessionUnknown"
  case familyNotCarried = "FamilyNotCarried"
  case onlyTheRouterKnows = "OnlyTheRouterKnows"
  // The installation
  case notInstalled = "NotInstalled"
  case partNotReady = "PartNotReady"
  case nodesWithoutSpeaker = "NodesWithoutSpeaker"
  case objectRefused = "ObjectRefused"
  /// Valid, but most likely a mistake.
  case likelyMistake = "LikelyMistake"
  /// The API server refuses changes of objects, because their webhook does not answer.
  case webhookUnserved = "WebhookUnserved"
  /// Configuration changes do not reach the routers.
  case refusedByFRR = "RefusedByFRR"
  case speakersApart = "SpeakersApart"
  case unevenShare = "UnevenShare"
  case platform = "Platform"
  case poolNearlyFull = "PoolNearlyFull"
  case unreadable = "Unreadable"

  /// The word of the controller's rules.
  init(_ word: RefusalWord) {
    switch word {
    case .noPool: self = .noPool
    case .noPoolFits: self = .noPoolFits
    case .poolsFull: self = .poolsFull
    case .addressHeld: self = .addressHeld
    case .addressNotInPool: self = .addressNotInPool
    case .unknownPool: self = .unknownPool
    case .familyMismatch: self = .familyMismatch
    case .invalidRequest: self = .invalidRequest
    case .controllerSilent: self = .controllerSilent
    }
  }
}

/// The result of all checks. It determines the exit status.
package enum InspectionResult: String, Sendable, Hashable, CaseIterable {
  /// Nothing failed, and tests on the network succeeded.
  case works
  /// Nothing failed, but nothing was tested on the network.
  case looksRight = "looks right"
  /// A test was requested but not possible, or too little is readable.
  case unclear
  /// Some check failed.
  case broken

  package var exitStatus: Int32 {
    switch self {
    case .works, .looksRight: 0
    case .unclear: 1
    case .broken: 2
    }
  }
}
