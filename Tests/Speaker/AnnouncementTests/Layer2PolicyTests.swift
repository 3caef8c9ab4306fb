import ClusterConfiguration
import KubernetesAPI
import Layer2
import NetworkAddresses
import Testing

@testable import Announcement

/// A test case and the layer 2 decision that the local node is expected to make. Each case modifies a baseline in which
/// this node announces the Service.
struct Layer2Scenario: CustomTestStringConvertible {
  var testDescription: String
  var expected: Layer2Decision
  var policy = Layer2Policy(node: "node3")
  var loadBalancerClass: String?
  var service: ServiceInfo? = .web
  var endpoints = UsableEndpoints(hasAny: true, nodes: ["node1"])
  var advertisements = [ConfiguredL2Advertisement.everywhere]
  var cluster = ClusterView(
    nodes: [
      "node1": NodeState(labels: ["zone": "a"]), "node2": NodeState(labels: ["zone": "a"]),
      "node3": NodeState(labels: ["zone": "b"]),
    ],
    members: ["node1", "node2", "node3"], extensions: .ranking)

  init(
    _ description: String, _ expected: Layer2Decision = .withhold(.noCandidate),
    change: (inout Layer2Scenario) -> Void = { _ in }
  ) {
    testDescription = description
    self.expected = expected
    change(&self)
  }

  var decision: Layer2Decision {
    policy.decide(snapshot, cluster: cluster)
  }

  private var snapshot: ServiceSnapshot {
    ServiceSnapshot(
      ServiceInfo.web.key, service, endpoints: endpoints, configuration: configuration,
      loadBalancerClass: loadBalancerClass)
  }

  /// The eligibility of each node, or nil if the Service itself is ineligible.
  var eligibility: Layer2Eligibility? {
    try? policy.eligibility(of: snapshot, cluster: cluster)
  }

  private var configuration: ValidatedConfiguration {
    ValidatedConfiguration(pools: [
      ConfiguredPool(
        name: "gold", source: .testObject,
        ranges: ["192.168.1.0/24", "fc00:f853:ccd:e799::/64"]
          .compactMap { AddressRange($0) }, l2Advertisements: advertisements),
      ConfiguredPool(
        name: "other", source: .testObject, ranges: ["10.0.0.0/24"].compactMap { AddressRange($0) },
        l2Advertisements: advertisements),
    ])
  }

  static func announced(
    _ addresses: [String] = ["192.168.1.240"], on interfaces: NameSelection = .all,
    ignoring entries: [String] = []
  ) -> Layer2Decision {
    .announce(
      Layer2Announcement(
        pool: "gold", addresses: addresses.compactMap { IPAddress($0) },
        settings: AnnouncementSettings(interfaces: interfaces), ignoredEntries: entries))
  }
}

extension Node {
  static func node(_ name: String, _ address: String) -> Node {
    var status = Status()
    status.addresses = [
      NodeAddress(type: "Hostname", address: name),
      NodeAddress(type: "InternalIP", address: address),
    ]
    return Node(metadata: ObjectMeta(name: name), status: status)
  }
}

extension NodeAddresses {
  static func of(_ node: String, _ address: String) -> NodeAddresses {
    NodeAddresses([Node.node(node, address)])
  }
}

extension ConfigurationObject {
  static let testObject = ConfigurationObject(
    reference: ObjectReference(apiVersion: "v1", kind: "Test", name: "test"))
}

extension ConfiguredL2Advertisement {
  static let everywhere = ConfiguredL2Advertisement(source: .testObject)

  static func on(
    zone: String? = nil, interfaces: [String] = [], services: LabelSelector? = nil,
    preferring preferred: [(Int, zone: String)] = []
  ) -> ConfiguredL2Advertisement {
    let selector = { (zone: String) in LabelSelector(matchLabels: ["zone": zone]) }
    return ConfiguredL2Advertisement(
      source: .testObject, nodeSelectors: zone.map { [selector($0)] } ?? [], interfaces: interfaces,
      serviceSelectors: services.map { [$0] } ?? [],
      preferredNodes: preferred.map { PreferredNodes(weight: $0.0, selector: selector($0.zone)) })
  }
}

extension [String: Set<AddressFamily>] {
  static let eth0: Self = ["eth0": .both]
}

extension Set<AddressFamily> {
  static let both: Self = [.ipv4, .ipv6]
}

extension ServiceInfo {
  static let web = ServiceInfo(
    key: NamespacedName(namespace: "ns", name: "web"), labels: ["app": "web"],
    addresses: [IPAddress("192.168.1.240")].compactMap(\.self))
}

@Suite struct Layer2PolicyTests {
  static let scenarios = [
    Layer2Scenario("this node is the leader", Layer2Scenario.announced()),
    Layer2Scenario("another node is the leader", .withhold(.ownedByOtherNode("node3"))) {
      $0.policy.node = "node1"
    },
    Layer2Scenario("Service is deleted", .withhold(.ineligible(.serviceDeleted))) {
      $0.service = nil
    },
    Layer2Scenario("not a LoadBalancer", .withhold(.ineligible(.notLoadBalancer))) {
      $0.service?.isLoadBalancer = false
    },
    Layer2Scenario("an unexpected class", .withhold(.ineligible(.otherLoadBalancerClass))) {
      $0.service?.loadBalancerClass = "other"
    },
    Layer2Scenario("a missing class", .withhold(.ineligible(.otherLoadBalancerClass))) {
      $0.loadBalancerClass = "ours"
    },
    Layer2Scenario("the classes match", Layer2Scenario.announced()) {
      $0.loadBalancerClass = "ours"
      $0.service?.loadBalancerClass = "ours"
    },
    Layer2Scenario("has no address", .withhold(.ineligible(.noIPAllocated))) {
      $0.service?.addresses = []
    },
    Layer2Scenario("no ingress entry is an IP address", .withhold(.ineligible(.invalidIP))) {
      $0.service?.addresses = []
      $0.service?.nonIPIngressEntries = ["lb.example"]
    },
    Layer2Scenario(
      "has unrelated ingress entries",
      Layer2Scenario.announced(ignoring: ["10.9.9.9", "lb.example"])
    ) {
      $0.service?.addresses = ["10.9.9.9", "192.168.1.240"].compactMap { IPAddress($0) }
      $0.service?.nonIPIngressEntries = ["lb.example"]
    },
    Layer2Scenario("address is in no pool", .withhold(.ineligible(.ipNotAllowed))) {
      $0.service?.addresses = [IPAddress("192.168.2.1")].compactMap(\.self)
    },
    Layer2Scenario("addresses are in two pools", .withhold(.ineligible(.ipNotAllowed))) {
      $0.service?.addresses = ["192.168.1.240", "10.0.0.1"].compactMap { IPAddress($0) }
    },
    Layer2Scenario("no endpoint anywhere", .withhold(.noUsableEndpoint)) { $0.endpoints = .none },
    Layer2Scenario("pool is not advertised", .withhold(.noMatchingAdvertisement(leader: nil))) {
      $0.advertisements = []
    },
    Layer2Scenario(
      "no advertisement selects the service", .withhold(.noMatchingAdvertisement(leader: nil))
    ) {
      $0.advertisements = [.on(services: LabelSelector(matchLabels: ["app": "db"]))]
    },
    Layer2Scenario(
      "no advertisement selects any node", .withhold(.noMatchingAdvertisement(leader: nil))
    ) {
      $0.advertisements = [.on(zone: "c")]
    },
    Layer2Scenario(
      "no advertisement selects this node", .withhold(.noMatchingAdvertisement(leader: "node1"))
    ) {
      $0.advertisements = [.on(zone: "a")]
    },
    Layer2Scenario(
      "this node is unknown", .withhold(.noMatchingAdvertisement(leader: "node1"))
    ) {
      $0.cluster.nodes["node3"] = nil
    },
    Layer2Scenario(
      "shared IP with a matching Service selector",
      .withhold(.sharedIPWithServiceSelector(leader: "node3"))
    ) {
      $0.service?.hasSharingAnnotation = true
      $0.advertisements = [.everywhere, .on(services: LabelSelector(matchLabels: ["app": "web"]))]
    },
    Layer2Scenario("shared IP with a selector for other Services", Layer2Scenario.announced()) {
      $0.service?.hasSharingAnnotation = true
      $0.advertisements = [.everywhere, .on(services: LabelSelector(matchLabels: ["app": "db"]))]
    },
    Layer2Scenario("an advertisement selects the service", Layer2Scenario.announced()) {
      $0.advertisements = [.on(services: LabelSelector(matchLabels: ["app": "web"]))]
    },
    Layer2Scenario(
      "the first address determines the leader",
      Layer2Scenario.announced(["192.168.1.240", "fc00:f853:ccd:e799::1"])
    ) {
      $0.service?.addresses = ["192.168.1.240", "fc00:f853:ccd:e799::1"]
        .compactMap { IPAddress($0) }
    },
    Layer2Scenario("address order changes the leader", .withhold(.ownedByOtherNode("node2"))) {
      $0.service?.addresses = ["fc00:f853:ccd:e799::1", "192.168.1.240"]
        .compactMap { IPAddress($0) }
    },
    Layer2Scenario("unselected nodes are not candidates", Layer2Scenario.announced()) {
      // Without the selectors, node2 would be the leader for this address.
      $0.service?.addresses = [IPAddress("fc00:f853:ccd:e799::1")].compactMap(\.self)
      $0.advertisements = [.on(zone: "b")]
      $0.expected = Layer2Scenario.announced(["fc00:f853:ccd:e799::1"])
    },
    Layer2Scenario("no member is alive", .withhold(.noCandidate)) { $0.cluster.members = [] },
    Layer2Scenario("only others are alive", .withhold(.ownedByOtherNode("node1"))) {
      $0.cluster.members = ["node1", "node2"]
    },
    Layer2Scenario("a member without a Node is not a candidate", Layer2Scenario.announced()) {
      $0.cluster.members = ["node3", "node9"]
    },
    Layer2Scenario("network of this node is unavailable", .withhold(.ownedByOtherNode("node1"))) {
      $0.cluster.nodes["node3"]?.isNetworkUnavailable = true
    },
    Layer2Scenario("network is unavailable, but probes succeed", Layer2Scenario.announced()) {
      $0.cluster.extensions.insert(.serviceProbes)
      $0.cluster.interfaces = $0.cluster.nodes.mapValues { _ in ["eth0": [.ipv4]] }
      $0.cluster.nodes["node3"]?.isNetworkUnavailable = true
    },
    Layer2Scenario("this node is excluded", .withhold(.ownedByOtherNode("node1"))) {
      $0.cluster.nodes["node3"]?.labels[NodeState.exclusionLabel] = ""
    },
    Layer2Scenario("the exclusion label is ignored", Layer2Scenario.announced()) {
      $0.cluster.nodes["node3"]?.labels[NodeState.exclusionLabel] = "true"
      $0.policy.exemptNodes = .allNodes
    },
    Layer2Scenario("an excluded control plane node is exempt", Layer2Scenario.announced()) {
      $0.cluster.nodes["node3"]?.labels[NodeState.exclusionLabel] = ""
      $0.cluster.nodes["node3"]?.labels["node-role.kubernetes.io/control-plane"] = ""
      $0.policy.exemptNodes = .controlPlane
    },
    Layer2Scenario("an excluded worker is not exempt", .withhold(.ownedByOtherNode("node1"))) {
      $0.cluster.nodes["node3"]?.labels[NodeState.exclusionLabel] = ""
      $0.policy.exemptNodes = .controlPlane
    },
    Layer2Scenario("local, and the endpoint is elsewhere", .withhold(.ownedByOtherNode("node1"))) {
      $0.service?.hasLocalTrafficPolicy = true
    },
    Layer2Scenario("local, and the endpoint is here", Layer2Scenario.announced()) {
      $0.service?.hasLocalTrafficPolicy = true
      $0.endpoints.nodes = ["node2", "node3"]
    },
    Layer2Scenario("local, and endpoints have no node", .withhold(.noCandidate)) {
      $0.service?.hasLocalTrafficPolicy = true
      $0.endpoints.nodes = []
    },
    Layer2Scenario("another node is preferred", .withhold(.ownedByOtherNode("node1"))) {
      $0.advertisements = [.on(preferring: [(1, zone: "a")])]
    },
    Layer2Scenario("preferences of all advertisements add up", Layer2Scenario.announced()) {
      $0.advertisements = [
        .on(preferring: [(50, zone: "a")]), .on(preferring: [(30, zone: "b")]),
        .on(preferring: [(30, zone: "b")]),
      ]
    },
    Layer2Scenario(
      "a preference for a node that is not selected does not count", Layer2Scenario.announced()
    ) {
      $0.advertisements = [.everywhere, .on(zone: "b", preferring: [(50, zone: "a")])]
    },
    Layer2Scenario("interfaces are merged", Layer2Scenario.announced(on: .named(["eth0", "eth1"])))
    {
      $0.advertisements = [.on(interfaces: ["eth0"]), .on(zone: "b", interfaces: ["eth1"])]
    },
    Layer2Scenario(
      "interfaces of other nodes do not count", Layer2Scenario.announced(on: .named(["eth0"]))
    ) {
      $0.advertisements = [.on(interfaces: ["eth0"]), .on(zone: "a")]
    },
    Layer2Scenario(
      "an advertisement without interfaces means all",
      Layer2Scenario.announced(on: .allIncluding(["eth0"]))
    ) {
      $0.advertisements = [.on(interfaces: ["eth0"]), .everywhere]
    },
    Layer2Scenario("another node has the address", .withhold(.ownedByOtherNode("node1"))) {
      $0.cluster.nodeAddresses = .of("node1", "192.168.1.240")
    },
    Layer2Scenario("this node has the address", Layer2Scenario.announced()) {
      $0.policy.node = "node1"
      $0.cluster.nodeAddresses = .of("node1", "192.168.1.240")
    },
    Layer2Scenario("a node that runs no speaker has the address", Layer2Scenario.announced()) {
      $0.cluster.members.remove("node1")
      $0.cluster.nodeAddresses = .of("node1", "192.168.1.240")
    },
    Layer2Scenario(
      "an address that several nodes report is not a node address", Layer2Scenario.announced()
    ) {
      $0.cluster.nodeAddresses = NodeAddresses(
        ["node1", "node2"].map { .node($0, "192.168.1.240") })
    },
    Layer2Scenario("this node fails the probes", .withhold(.ownedByOtherNode("node1"))) {
      $0.cluster.failingNodes = ["node3"]
    },
    Layer2Scenario("all nodes fail the probes", Layer2Scenario.announced()) {
      $0.cluster.failingNodes = ["node1", "node2", "node3"]
    },
    Layer2Scenario(
      "the only node with an interface fails the probes", Layer2Scenario.announced()
    ) {
      $0.cluster.interfaces = ["node3": .eth0]
      $0.cluster.failingNodes = ["node3"]
    },
    Layer2Scenario("this node is drained", .withhold(.ownedByOtherNode("node1"))) {
      $0.cluster.nodes["node3"]?.drainTriggers = [.cordoned, .outOfService]
      $0.cluster.defaultDrainOn = [.cordoned, .drainInProgress]
    },
    Layer2Scenario("the drain trigger is not configured", Layer2Scenario.announced()) {
      $0.cluster.nodes["node3"]?.drainTriggers = [.outOfService]
      $0.cluster.defaultDrainOn = [.cordoned, .drainInProgress]
    },
    Layer2Scenario("not all members support draining", Layer2Scenario.announced()) {
      $0.cluster.extensions = []
      $0.cluster.nodes["node3"]?.drainTriggers = [.cordoned]
      $0.cluster.defaultDrainOn = [.cordoned, .drainInProgress]
    },
    Layer2Scenario("a condition of the node drains it", .withhold(.ownedByOtherNode("node1"))) {
      $0.cluster.nodes["node3"]?.drainTriggers = [.drainInProgress]
      $0.cluster.defaultDrainOn = [.cordoned, .drainInProgress]
    },
    Layer2Scenario(
      "the leader keeps announcing if all nodes are drained", Layer2Scenario.announced()
    ) {
      for node in ["node1", "node2", "node3"] {
        $0.cluster.nodes[node]?.drainTriggers = [.cordoned]
      }
      $0.cluster.defaultDrainOn = [.cordoned, .drainInProgress]
    },
    Layer2Scenario("this node has no usable interface", .withhold(.ownedByOtherNode("node1"))) {
      $0.cluster.interfaces = ["node1": .eth0, "node2": .eth0]
    },
    Layer2Scenario("this node lacks the interfaces", .withhold(.ownedByOtherNode("node2"))) {
      $0.cluster.interfaces = ["node1": .eth0, "node2": ["eth1": .both], "node3": .eth0]
      $0.advertisements = [.on(interfaces: ["eth1", "eth2"])]
    },
    Layer2Scenario("no node has the interfaces", Layer2Scenario.announced(on: .named(["eth1"]))) {
      $0.cluster.interfaces = ["node1": .eth0, "node3": .eth0]
      $0.advertisements = [.on(interfaces: ["eth1"])]
    },
    Layer2Scenario("this node cannot serve the family", .withhold(.ownedByOtherNode("node1"))) {
      $0.cluster.interfaces = [
        "node1": .eth0, "node2": .eth0, "node3": ["eth0": [.ipv6], "eth1": [.ipv4]],
      ]
      $0.advertisements = [.on(interfaces: ["eth0"])]
    },
    Layer2Scenario("no node can serve the family", Layer2Scenario.announced()) {
      $0.cluster.interfaces = ["node1": ["eth0": [.ipv6]], "node3": ["eth0": [.ipv6]]]
    },
    Layer2Scenario("one node can serve both families", .withhold(.ownedByOtherNode("node2"))) {
      $0.cluster.interfaces = [
        "node1": ["eth0": [.ipv4]], "node2": ["eth0": [.ipv4], "eth1": [.ipv6]],
        "node3": ["eth0": [.ipv4]],
      ]
      $0.service?.addresses = ["192.168.1.240", "fc00:f853:ccd:e799::1"].compactMap {
        IPAddress($0)
      }
    },
    Layer2Scenario(
      "no node can serve both families",
      Layer2Scenario.announced(["192.168.1.240", "fc00:f853:ccd:e799::1"])
    ) {
      $0.cluster.interfaces = ["node1": [:], "node2": [:], "node3": ["eth0": [.ipv4]]]
      $0.service?.addresses = ["192.168.1.240", "fc00:f853:ccd:e799::1"].compactMap {
        IPAddress($0)
      }
    },
    Layer2Scenario("not all members report their interfaces", Layer2Scenario.announced()) {
      $0.cluster.extensions = []
      $0.cluster.interfaces = ["node1": .eth0, "node2": .eth0]
    },
  ]

  @Test func `The announcement settings are merged from all advertisements`() {
    var unchecked = ConfiguredL2Advertisement.everywhere
    unchecked.detectsDuplicateAddresses = false
    let scenario = Layer2Scenario("refreshed", Layer2Scenario.announced()) {
      $0.advertisements = [unchecked, .everywhere]
      $0.policy.refreshInterval = .seconds(30)
    }
    guard case .announce(let announcement) = scenario.decision else {
      Issue.record("not announced")
      return
    }
    #expect(announcement.settings.refreshInterval == .seconds(30))
    #expect(!announcement.settings.detectsDuplicates)
  }

  @Test(arguments: DrainTrigger.allCases, [false, true])
  func `While drainOn is rolled out, the setting of the drained node decides`(
    trigger: DrainTrigger, isPublished: Bool
  ) {
    var metadata = SpeakerMetadata()
    metadata.flags = .unknownInterfaces
    metadata.drainOn = isPublished ? [trigger] : []
    let scenario = Layer2Scenario("rollout") {
      $0.cluster.defaultDrainOn = isPublished ? [] : [trigger]
      $0.cluster.nodes["node3"]?.drainTriggers = [trigger]
      $0.cluster.nodes["node3"]?.metadata = SpeakerMetadata(decoding: metadata.encoded)
    }
    #expect(scenario.eligibility?.order.first == (isPublished ? "node1" : "node3"))
  }

  @Test(arguments: scenarios)
  func `Makes the expected decision`(scenario: Layer2Scenario) {
    #expect(scenario.decision == scenario.expected)
  }

  /// The explanation shown to users must be consistent with the decision.
  @Test(arguments: scenarios)
  func `The eligibility lists the announcing node first and rejects no candidate`(
    scenario: Layer2Scenario
  ) {
    guard let eligibility = scenario.eligibility else { return }
    #expect(Set(eligibility.order).isDisjoint(with: eligibility.rejections.keys))
    #expect(
      Set(eligibility.order).union(eligibility.rejections.keys) == Set(scenario.cluster.nodes.keys)
    )
    switch scenario.decision {
    case .announce: #expect(eligibility.order.first == scenario.policy.node)
    case .withhold(.ownedByOtherNode(let leader)), .withhold(.noMatchingAdvertisement(let leader?)),
      .withhold(.sharedIPWithServiceSelector(let leader?)):
      #expect(eligibility.order.first == leader)
    case .withhold(.noCandidate),
      .withhold(.noMatchingAdvertisement(nil)),
      .withhold(.sharedIPWithServiceSelector(nil)):
      #expect(eligibility.order == [])
    case .withhold(.noUsableEndpoint): break
    case .withhold(let reason): Issue.record("\(reason) keeps all nodes from announcing")
    }
  }

  /// Cases in which node1 is ineligible, with the expected reason.
  static let rejectionScenarios: [(NodeRejection, Layer2Scenario)] = [
    (.noSpeaker, Layer2Scenario("has no speaker") { $0.cluster.members.remove("node1") }),
    (.notSelected, Layer2Scenario("is not selected") { $0.advertisements = [.on(zone: "b")] }),
    (
      .excluded,
      Layer2Scenario("is excluded") {
        $0.cluster.nodes["node1"]?.labels[NodeState.exclusionLabel] = ""
      }
    ),
    (
      .networkUnavailable,
      Layer2Scenario("has no network") {
        $0.cluster.nodes["node1"]?.isNetworkUnavailable = true
      }
    ),
    (
      .noLocalEndpoint,
      Layer2Scenario("has no endpoint") {
        $0.service?.hasLocalTrafficPolicy = true
        $0.endpoints.nodes = ["node2"]
      }
    ),
    (
      .noInterface,
      Layer2Scenario("has no interface") {
        $0.cluster.interfaces = ["node1": [:], "node2": .eth0, "node3": .eth0]
      }
    ),
    (.notServing, Layer2Scenario("fails the probes") { $0.cluster.failingNodes = ["node1"] }),
    (
      .otherNetwork,
      Layer2Scenario("is in another subnet") {
        $0.cluster.nodes["node1"]?.metadata = .init(interfaces: [
          .ethernet("192.168.2.1"), .init(name: "spare", families: [.ipv4]),
        ])
        $0.cluster.nodes["node2"]?.metadata = .init(interfaces: [.ethernet("192.168.1.2")])
        $0.cluster.members = ["node1", "node2"]
        $0.cluster.summarizeMetadata()
      }
    ),
    (
      .addressOfOtherNode,
      Layer2Scenario("would take the address of another node") {
        $0.cluster.nodeAddresses = .of("node2", "192.168.1.240")
      }
    ),
    (
      .draining,
      Layer2Scenario("is being drained") {
        $0.cluster.defaultDrainOn = [.cordoned, .drainInProgress]
        $0.cluster.nodes["node1"]?.drainTriggers = [.cordoned]
      }
    ),
  ]

  @Test(arguments: rejectionScenarios)
  func `Reports why a node may not announce`(rejection: NodeRejection, scenario: Layer2Scenario) {
    #expect(scenario.eligibility?.rejections["node1"] == rejection)
  }

  @Test(arguments: [true, false])
  func `A node stays eligible when another gets an address on their common link`(hasSubnet: Bool) {
    let scenario = Layer2Scenario("") {
      var first = SpeakerMetadata.Interface.ethernet("192.168.2.1")
      var second = SpeakerMetadata.Interface.ethernet("192.168.1.2")
      if hasSubnet {
        second.links += SpeakerMetadata.Interface.ethernet("192.168.2.2").links
      } else {
        first.links = []
      }
      $0.cluster.nodes["node1"]?.metadata = .init(interfaces: [first])
      $0.cluster.nodes["node2"]?.metadata = .init(interfaces: [second])
      $0.cluster.members = ["node1", "node2"]
      $0.cluster.summarizeMetadata()
    }
    #expect(scenario.eligibility?.order.sorted() == ["node1", "node2"])
  }

  @Test func `Exactly one node decides to announce each address`() {
    for number in 0..<200 as Range<UInt128> {
      let address = IPAddress(family: .ipv4, number: 0xc0a8_0100 + number)
      let announcing = ["node1", "node2", "node3"].filter { node in
        var scenario = Layer2Scenario("", .withhold(.noCandidate))
        scenario.policy.node = node
        scenario.service?.addresses = [address].compactMap(\.self)
        if case .announce = scenario.decision { return true }
        return false
      }
      #expect(announcing.count == 1)
    }
  }

  /// Two nodes are partitioned from each other's gossip but share a link. One of them supports only one address family.
  @Test func `Partitioned nodes with different interfaces agree on one owner`() {
    for number in 1..<100 as Range<UInt128> {
      let addresses = [
        IPAddress(family: .ipv4, number: 0xc0a8_0100 + number), IPAddress("fc00:f853:ccd:e799::1"),
      ].compactMap(\.self)
      let interfaces: [String: [String: Set<AddressFamily>]] = [
        "node1": ["eth0": [.ipv4]], "node2": .eth0,
      ]
      let announcing = ["node1", "node2"].filter { node in
        var scenario = Layer2Scenario("", .withhold(.noCandidate))
        scenario.policy.node = node
        scenario.service?.addresses = addresses
        scenario.cluster.members = [node]
        scenario.cluster.nodes[node == "node1" ? "node2" : "node1"]?.speaker = .unreachable
        scenario.cluster.interfaces = interfaces
        if case .announce = scenario.decision { return true }
        return false
      }
      #expect(announcing == ["node2"])
    }
  }
}
