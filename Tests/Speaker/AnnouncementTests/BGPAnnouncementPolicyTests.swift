import BGP
import ClusterConfiguration
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import Testing

@testable import Announcement

/// A test case and the BGP decision that the local node is expected to make. Each case modifies a baseline in which
/// this node announces the Service.
struct BGPScenario: CustomTestStringConvertible {
  /// A decision without the route attributes, which are tested separately.
  enum Outcome: Hashable {
    case announce([String])
    case drain(BGPWithholdReason)
    case withhold(BGPWithholdReason)
  }

  var testDescription: String
  var expected: Outcome
  var policy = BGPAnnouncementPolicy(node: "node1")
  var service: ServiceInfo? = .web
  var endpoints = UsableEndpoints(hasAny: true, nodes: ["node1", "node2"])
  var advertisements = [ConfiguredBGPAdvertisement(source: .testObject)]
  var peers: [ConfiguredPeer] = []
  var cluster = ClusterView(
    nodes: [
      "node1": NodeState(labels: ["zone": "a"]), "node2": NodeState(labels: ["zone": "a"]),
      "node3": NodeState(labels: ["zone": "b"]),
    ],
    members: ["node1", "node2", "node3"])

  init(
    _ description: String, _ expected: Outcome, change: (inout BGPScenario) -> Void = { _ in }
  ) {
    testDescription = description
    self.expected = expected
    change(&self)
  }

  private var snapshot: ServiceSnapshot {
    let pool = ConfiguredPool(
      name: "gold", source: .testObject,
      ranges: ["192.168.1.0/24", "fc00:f853:ccd:e799::/64"].compactMap { AddressRange($0) },
      bgpAdvertisements: advertisements)
    return ServiceSnapshot(
      ServiceInfo.web.key, service, endpoints: endpoints,
      configuration: ValidatedConfiguration(pools: [pool], peers: peers))
  }

  var decision: BGPDecision { policy.decide(snapshot, cluster: cluster) }

  var isAnnouncedElsewhere: Bool { policy.isAnnouncedElsewhere(snapshot, cluster: cluster) }

  var outcome: Outcome {
    switch decision {
    case .announce(let announcement): .announce(announcement.routes.map(\.prefix.description))
    case .drain(_, let reason): .drain(reason)
    case .withhold(let reason): .withhold(reason)
    }
  }
}

extension BGPScenario {
  /// Assigns an address to the second node and marks that node as down. This node gets the first address of `network`.
  fileprivate mutating func assignNodeAddresses(
    otherNode address: String, localNetwork network: String?
  ) {
    cluster.members = ["node1", "node3"]
    cluster.nodes["node2"]?.addresses = [address].compactMap { IPAddress($0) }
    guard let block = network.flatMap({ CIDRBlock($0) }) else { return }
    policy.localNetworks = [block]
    cluster.nodes["node1"]?.addresses = [block.first]
  }
}

extension ConfiguredBGPAdvertisement {
  fileprivate static func aggregationLength(_ length: Int) -> Self {
    with { $0.aggregationLength = length }
  }

  fileprivate static func with(_ change: (inout Self) -> Void) -> Self {
    var advertisement = Self(source: .testObject)
    change(&advertisement)
    return advertisement
  }

  fileprivate static func zone(_ zone: String) -> Self {
    with { $0.nodeSelectors = [LabelSelector(matchLabels: ["zone": zone])] }
  }

  fileprivate static func localPref(_ value: UInt32) -> Self {
    with { $0.attributes.localPref = value }
  }
}

@Suite struct BGPAnnouncementPolicyTests {
  private static let hostRoutes = ["192.168.1.240/32"]

  static let scenarios = [
    BGPScenario("announces", .announce(hostRoutes)),
    BGPScenario("every selected node announces", .announce(hostRoutes)) {
      $0.policy.node = "node3"
    },
    BGPScenario("Service is deleted", .withhold(.ineligible(.serviceDeleted))) { $0.service = nil },
    BGPScenario("pool is not advertised", .withhold(.notOwner)) { $0.advertisements = [] },
    BGPScenario("no advertisement selects this node", .withhold(.notOwner)) {
      $0.advertisements = [.zone("b")]
    },
    BGPScenario("this node is unknown", .withhold(.notOwner)) { $0.cluster.nodes["node1"] = nil },
    BGPScenario("no advertisement selects the service", .withhold(.noMatchingAdvertisement)) {
      $0.advertisements = [
        .with { $0.serviceSelectors = [LabelSelector(matchLabels: ["app": "db"])] }
      ]
    },
    BGPScenario("conflicting localPref values", .withhold(.conflictingAdvertisements)) {
      $0.advertisements = [.localPref(1), .localPref(2)]
    },
    BGPScenario("localPref differs by prefix", .announce(hostRoutes + ["192.168.1.0/24"])) {
      $0.advertisements = [
        .localPref(1),
        .with {
          $0.attributes.localPref = 2
          $0.aggregationLength = 24
        },
      ]
    },
    BGPScenario("an aggregate", .announce(["192.168.1.192/26"])) {
      $0.advertisements = [.aggregationLength(26)]
    },
    BGPScenario("an aggregate, with policy Local", .announce(hostRoutes)) {
      $0.service?.hasLocalTrafficPolicy = true
      $0.advertisements = [.aggregationLength(26)]
    },
    BGPScenario("Local, aggregate and host routes", .announce(hostRoutes + ["192.168.1.192/26"])) {
      $0.service?.hasLocalTrafficPolicy = true
      $0.advertisements = [ConfiguredBGPAdvertisement(source: .testObject), .aggregationLength(26)]
    },
    BGPScenario("Local, an aggregate, host routes for one peer", .announce(hostRoutes + hostRoutes))
    {
      $0.service?.hasLocalTrafficPolicy = true
      $0.advertisements = [.with { $0.peers = ["a"] }, .aggregationLength(26)]
    },
    BGPScenario("an aggregate that covers an on-link node", .announce(hostRoutes)) {
      $0.assignNodeAddresses(otherNode: "192.168.1.200", localNetwork: "192.168.1.0/24")
      $0.advertisements = [.aggregationLength(26)]
    },
    BGPScenario("host routes and an aggregate that covers a node", .announce(hostRoutes)) {
      $0.assignNodeAddresses(otherNode: "192.168.1.200", localNetwork: "192.168.1.0/24")
      $0.advertisements = [ConfiguredBGPAdvertisement(source: .testObject), .aggregationLength(26)]
    },
    BGPScenario("an aggregate that covers no node", .announce(["192.168.1.192/26"])) {
      $0.assignNodeAddresses(otherNode: "192.168.1.100", localNetwork: "192.168.1.0/24")
      $0.advertisements = [.aggregationLength(26)]
    },
    BGPScenario("an aggregate as long as the link's prefix", .announce(["192.168.1.0/24"])) {
      $0.assignNodeAddresses(otherNode: "192.168.1.200", localNetwork: "192.168.1.0/24")
      $0.advertisements = [.aggregationLength(24)]
    },
    BGPScenario("an aggregate that covers many subnets", .announce(["192.168.0.0/16"])) {
      $0.assignNodeAddresses(otherNode: "192.168.1.200", localNetwork: "192.168.1.0/24")
      $0.advertisements = [.aggregationLength(16)]
    },
    BGPScenario("an aggregate within another node's subnet", .announce(hostRoutes)) {
      $0.assignNodeAddresses(otherNode: "192.168.1.200", localNetwork: "192.168.9.0/24")
      $0.advertisements = [.aggregationLength(26)]
    },
    BGPScenario("an aggregate of remote subnets", .announce(["192.168.0.0/20"])) {
      $0.assignNodeAddresses(otherNode: "192.168.1.200", localNetwork: "192.168.9.0/24")
      $0.advertisements = [.aggregationLength(20)]
    },
    BGPScenario("nodes with /32 addresses", .announce(["192.168.1.192/26"])) {
      $0.assignNodeAddresses(otherNode: "192.168.1.200", localNetwork: "192.168.9.1/32")
      $0.advertisements = [.aggregationLength(26)]
    },
    BGPScenario("unknown local subnets", .announce(hostRoutes)) {
      $0.assignNodeAddresses(otherNode: "192.168.1.200", localNetwork: nil)
      $0.advertisements = [.aggregationLength(26)]
    },
    BGPScenario("localPref differs by peer", .announce(hostRoutes + hostRoutes)) {
      $0.advertisements = [
        .with {
          $0.attributes.localPref = 1
          $0.peers = ["a"]
        },
        .with {
          $0.attributes.localPref = 2
          $0.peers = ["b"]
        },
      ]
    },
    BGPScenario("a conflict overrides the node's state", .withhold(.conflictingAdvertisements)) {
      $0.advertisements = [.localPref(1), .localPref(2)]
      $0.cluster.nodes["node1"]?.isNetworkUnavailable = true
    },
    BGPScenario("network of the node is unavailable", .withhold(.node(.networkUnavailable))) {
      $0.cluster.nodes["node1"]?.isNetworkUnavailable = true
    },
    BGPScenario("node is excluded", .withhold(.node(.excluded))) {
      $0.cluster.nodes["node1"]?.labels[NodeState.exclusionLabel] = ""
    },
    BGPScenario("another node has the address", .drain(.node(.addressOfOtherNode))) {
      $0.cluster.nodeAddresses = .of("node2", "192.168.1.240")
    },
    BGPScenario("the node that has the address has lost its network", .announce(hostRoutes)) {
      $0.cluster.nodeAddresses = .of("node2", "192.168.1.240")
      $0.cluster.nodes["node2"]?.isNetworkUnavailable = true
      $0.cluster.nodes["node2"]?.metadata = SpeakerMetadata()
      $0.cluster.failingNodes = ["node2"]
    },
    BGPScenario("this node has the address", .announce(hostRoutes)) {
      $0.cluster.nodeAddresses = .of("node1", "192.168.1.240")
    },
    BGPScenario("the exclusion is ignored", .announce(hostRoutes)) {
      $0.cluster.nodes["node1"]?.labels[NodeState.exclusionLabel] = ""
      $0.policy.exemptNodes = .allNodes
    },
    BGPScenario("an excluded control plane node is exempt", .announce(hostRoutes)) {
      $0.cluster.nodes["node1"]?.labels[NodeState.exclusionLabel] = ""
      $0.cluster.nodes["node1"]?.labels["node-role.kubernetes.io/control-plane"] = ""
      $0.policy.exemptNodes = .controlPlane
    },
    BGPScenario("an excluded worker is not exempt", .withhold(.node(.excluded))) {
      $0.cluster.nodes["node1"]?.labels[NodeState.exclusionLabel] = ""
      $0.policy.exemptNodes = .controlPlane
    },
    BGPScenario("local, and the endpoints are elsewhere", .withhold(.node(.noLocalEndpoint))) {
      $0.service?.hasLocalTrafficPolicy = true
      $0.endpoints = UsableEndpoints(hasAny: true, nodes: ["node2"])
    },
    BGPScenario("local, without any endpoint", .withhold(.node(.noLocalEndpoint))) {
      $0.service?.hasLocalTrafficPolicy = true
      $0.endpoints = .none
    },
    BGPScenario("local, with an endpoint here", .announce(hostRoutes)) {
      $0.service?.hasLocalTrafficPolicy = true
    },
    BGPScenario("endpoints are elsewhere", .announce(hostRoutes)) {
      $0.endpoints = UsableEndpoints(hasAny: true, nodes: ["node2"])
    },
    BGPScenario("no endpoint", .withhold(.noEndpoints)) { $0.endpoints = .none },
    BGPScenario("no speaker is known to be alive", .announce(hostRoutes)) {
      $0.cluster.members = []
    },
    BGPScenario("node fails the probes", .drain(.node(.notServing))) {
      $0.cluster.failingNodes = ["node1"]
    },
    BGPScenario("all nodes with an endpoint fail the probes", .announce(hostRoutes)) {
      $0.service?.hasLocalTrafficPolicy = true
      $0.cluster.failingNodes = ["node1", "node2"]
    },
    BGPScenario("node is drained, and the others fail the probes", .announce(hostRoutes)) {
      $0.cluster.defaultDrainOn = [.cordoned]
      $0.cluster.nodes["node1"]?.drainTriggers = [.cordoned]
      $0.cluster.failingNodes = ["node2", "node3"]
    },
    BGPScenario("node is drained", .drain(.node(.draining))) {
      $0.cluster.defaultDrainOn = [.cordoned]
      $0.cluster.nodes["node1"]?.drainTriggers = [.cordoned]
    },
    BGPScenario("node is drained, and drainOn is empty", .announce(hostRoutes)) {
      $0.cluster.nodes["node1"]?.drainTriggers = [.cordoned]
    },
    BGPScenario("all nodes are drained", .announce(hostRoutes)) {
      $0.cluster.defaultDrainOn = [.cordoned]
      for name in ["node1", "node2", "node3"] {
        $0.cluster.nodes[name]?.drainTriggers = [.cordoned]
      }
    },
    BGPScenario("node is drained, and no other speaker is alive", .announce(hostRoutes)) {
      $0.cluster.defaultDrainOn = [.cordoned]
      $0.cluster.nodes["node1"]?.drainTriggers = [.cordoned]
      $0.cluster.members = ["node1"]
    },
    BGPScenario("node is drained, and has the only local endpoint", .announce(hostRoutes)) {
      $0.cluster.defaultDrainOn = [.cordoned]
      $0.cluster.nodes["node1"]?.drainTriggers = [.cordoned]
      $0.service?.hasLocalTrafficPolicy = true
      $0.endpoints = UsableEndpoints(hasAny: true, nodes: ["node1"])
    },
  ]

  @Test(arguments: scenarios) func `Makes the expected decision`(scenario: BGPScenario) {
    #expect(scenario.outcome == scenario.expected)
  }

  /// The layer 2 election order for the address is node3, node1, node2.
  @Test(
    arguments: [
      (1, ["node3"]), (2, ["node3", "node1"]), (3, ["node3", "node1", "node2"]),
      (9, ["node3", "node1", "node2"]),
    ])
  func `All speakers agree that the first nodes in the layer 2 order announce`(
    count: Int, announcing: [String]
  ) {
    for node in ["node1", "node2", "node3"] {
      let scenario = BGPScenario("", .announce([])) {
        $0.policy.node = node
        $0.advertisements = [.with { $0.maxNextHops = count }]
      }
      #expect(
        scenario.outcome
          == (announcing.contains(node) ? .announce(Self.hostRoutes) : .drain(.maxNextHopsReached)))
    }
  }

  @Test(arguments: ["node1", "node2", "node3"], ["maxNextHops", "drainOn", "probes"])
  func `The only node with a peer is not replaced by nodes without one`(node: String, cause: String)
  {
    var peer = BGPPeer.Spec(myASN: 64_500, peerASN: 64_501, peerAddress: "192.0.2.1")
    peer.nodeSelectors = [LabelSelector(matchLabels: ["uplink": "yes"])]
    let sources = ConfigurationSources(bgpPeers: [
      BGPPeer(metadata: ObjectMeta(name: "router", namespace: "metallb-system"), spec: peer)
    ])
    var assembler = ConfigurationAssembler()
    let scenario = BGPScenario("", .announce([])) { scenario in
      scenario.policy.node = node
      scenario.peers = assembler.assemble(sources).configuration.peers
      scenario.cluster.nodes[node]?.labels["uplink"] = "yes"
      switch cause {
      case "maxNextHops": scenario.advertisements = [.with { $0.maxNextHops = 1 }]
      case "drainOn":
        scenario.cluster.defaultDrainOn = [.cordoned]
        scenario.cluster.nodes[node]?.drainTriggers = [.cordoned]
      default: scenario.cluster.failingNodes = [node]
      }
    }
    #expect(scenario.outcome == .announce(Self.hostRoutes))
    #expect(!scenario.isAnnouncedElsewhere)
  }

  @Test func `The next node replaces a drained node`() {
    let announcing = ["node1", "node2", "node3"].filter { node in
      let scenario = BGPScenario("", .announce([])) {
        $0.policy.node = node
        $0.cluster.nodes["node3"]?.drainTriggers = [.cordoned]
        $0.advertisements = [.with { $0.maxNextHops = 1 }]
        $0.cluster.defaultDrainOn = [.cordoned]
      }
      return scenario.outcome == .announce(Self.hostRoutes)
    }
    #expect(announcing == ["node1"])
  }

  @Test func `A route carries the attributes of its advertisement`() throws {
    let standard = try BGPCommunity("65000:1")
    let extended = try BGPExtendedCommunity("rt:65000:2")
    let scenario = BGPScenario("", .announce([])) {
      $0.service?.addresses = ["192.168.1.240", "fc00:f853:ccd:e799::1"]
        .compactMap { IPAddress($0) }
      $0.service?.hasLocalTrafficPolicy = true
      $0.advertisements = [
        .with {
          $0.communities = [standard]
          $0.extendedCommunities = [extended]
          $0.attributes.localPref = 5
          $0.attributes.med = 6
          $0.attributes.asPathPrepend = 7
          $0.attributes.linkBandwidth = .endpoints
          $0.peers = ["a", "b"]
        }
      ]
    }
    let attributes = AnnouncementAttributes(
      localPref: 5, multiExitDiscriminator: 6, asPathPrepend: 7, communities: [standard],
      extendedCommunities: [extended], linkBandwidth: 1)
    guard case .announce(let announcement) = scenario.decision else {
      Issue.record("\(scenario.decision)")
      return
    }
    #expect(
      announcement.routes
        == ["192.168.1.240/32", "fc00:f853:ccd:e799::1/128"].compactMap { text in
          CIDRBlock(text).map {
            RouteAnnouncement(prefix: $0, attributes: attributes, peers: .named(["a", "b"]))
          }
        })
  }

  @Test func `A suppressed aggregate is reported with its reason`() throws {
    let scenario = BGPScenario("", .announce([])) {
      $0.service?.hasLocalTrafficPolicy = true
      $0.advertisements = [.aggregationLength(26)]
    }
    guard case .announce(let announcement) = scenario.decision else {
      Issue.record("\(scenario.decision)")
      return
    }
    let aggregate = try #require(CIDRBlock("192.168.1.192/26"))
    #expect(
      announcement.suppressedAggregates
        == [
          SuppressedAggregate(prefix: aggregate, advertisement: .testObject, reason: .localPolicy)
        ])
    let text = announcement.suppressedAggregates[0].explanation
    #expect(text.contains("192.168.1.192/26"))
    #expect(text.contains("spec.aggregationLength"))
  }

  @Test
  func `Detects whether another node also announces a Service`() {
    var scenario = BGPScenario("", .announce([]))
    #expect(scenario.isAnnouncedElsewhere)
    scenario.service?.hasLocalTrafficPolicy = true
    scenario.endpoints = UsableEndpoints(hasAny: true, nodes: ["node1"])
    #expect(!scenario.isAnnouncedElsewhere)
    scenario.endpoints = UsableEndpoints(hasAny: true, nodes: ["node1", "node2"])
    #expect(scenario.isAnnouncedElsewhere)
    scenario.cluster.members = ["node1", "node3"]
    #expect(!scenario.isAnnouncedElsewhere)
  }

  @Test func `Link bandwidth is set only for Services with the Local traffic policy`() {
    let scenario = BGPScenario("", .announce([])) {
      $0.advertisements = [.with { $0.attributes.linkBandwidth = .endpoints }]
    }
    guard case .announce(let announcement) = scenario.decision else {
      Issue.record("expected an announcement, got \(scenario.decision)")
      return
    }
    #expect(announcement.routes.map(\.attributes.linkBandwidth) == [nil])
  }
}
