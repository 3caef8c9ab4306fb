import ClusterConfiguration
import KubernetesAPI
import Layer2
import MetalLBAPI
import NetworkAddresses
import Testing

@testable import Announcement

/// Tests which changes of other nodes and of the pools make the speaker of node `a` reconcile all Services.
@Suite struct IrrelevantChangeTests {
  private var speaker = SpeakerStateMachine(.init(policy: Layer2Policy(node: "a")))
  private var now = ContinuousClock.now
  private var node = Self.node("b")
  private var nodesWithoutSpeaker: [Node] = []
  private var metadata = SpeakerMetadata(interfaces: [.ethernet("10.0.0.2")])

  private static func node(_ name: String) -> Node { .ready(name, labels: ["rack": "1"]) }

  init() throws {
    var advertisement = ConfiguredL2Advertisement.everywhere
    advertisement.nodeSelectors = [LabelSelector(matchLabels: ["rack": "1"])]
    let pool = ConfiguredPool(
      name: "public", source: .testObject, ranges: [try #require(AddressRange("10.0.0.128/25"))],
      l2Advertisements: [advertisement], bgpAdvertisements: [])
    var interfaces = LocalInterfaces(["eth0": .usable([.ipv4])])
    interfaces.published = [.ethernet("10.0.0.1")]
    send(.configuration(ValidatedConfiguration(pools: [pool])), .interfaces(interfaces))
    publish()
    for host in 128..<148 {
      let key = NamespacedName(namespace: "default", name: "web-\(host)")
      let info = ServiceInfo(key: key, addresses: [try #require(IPAddress("10.0.0.\(host)"))])
      send(.service(key, info, UsableEndpoints(hasAny: true, nodes: ["a", "b"])))
    }
    send(.start)
    for _ in 0..<20 { publish() }
  }

  @discardableResult
  private mutating func send(_ inputs: SpeakerStateMachine.Input...) -> [SpeakerStateMachine.Effect]
  {
    inputs.flatMap { speaker.handle($0, now: now) }
  }

  /// Lets a second pass, and sends the current state of the other nodes.
  @discardableResult
  private mutating func publish(pools: [ConfiguredPool]? = nil) -> (
    passes: Int, changedServices: Int
  ) {
    now += .seconds(1)
    let configuration = ValidatedConfiguration(pools: pools ?? speaker.configuration.pools)
    let effects = send(
      .timer, .configuration(configuration), .nodes([Self.node("a"), node] + nodesWithoutSpeaker),
      .members(["b": GossipMember(.alive, metadata: metadata.encoded)]))
    return (
      effects.count { if case .nodesChanged(true) = $0 { true } else { false } },
      effects.count { if case .layer2Changed = $0 { true } else { false } }
    )
  }

  enum Change: CaseIterable {
    case unselectedLabel, annotation, condition, startedFlag, takeover, reportOfUnknownNode,
      reportOfHealthyNode
  }

  @Test(arguments: Change.allCases)
  mutating func `A change that cannot move an address reconciles no Service`(change: Change) {
    switch change {
    case .unselectedLabel: node.metadata.labels["team"] = "blue"
    case .annotation: node.metadata.annotations["owner"] = "blue"
    case .condition:
      node.status?.conditions?.append(NodeCondition(type: "DiskPressure", status: "True"))
    case .startedFlag: metadata.flags.insert(.recentlyStarted)
    case .takeover: metadata.latestTakeover = .init(address: .v4(.unspecified), term: 2)
    case .reportOfUnknownNode: metadata.reports = [SpeakerMetadata.hash(ofNode: "c"): [.all]]
    case .reportOfHealthyNode: metadata.reports = [SpeakerMetadata.hash(ofNode: "a"): [.all]]
    }
    #expect(publish() == (0, 0))
  }

  private mutating func addNodeWithoutSpeaker(address: String) {
    var node = Self.node("c")
    node.status?.addresses = [NodeAddress(type: .internalIP, address: address)]
    nodesWithoutSpeaker = [node]
  }

  @Test(arguments: [true, false])
  mutating func `A Node without a speaker reconciles no Service`(usesGossip: Bool) {
    send(.speakerPods(["a": true, "b": true]))
    if !usesGossip { send(.members(nil)) }
    addNodeWithoutSpeaker(address: "10.0.0.3")
    let changes: [(inout [Node]) -> Void] = [
      { _ in }, { $0[0].metadata.labels["rack"] = "2" }, { $0[0].status?.conditions = [] },
      { $0[0].status?.addresses = [] }, { $0 = [] },
    ]
    for change in changes {
      change(&nodesWithoutSpeaker)
      let effects = send(.nodes([Self.node("a"), node] + nodesWithoutSpeaker))
      var passes: [Bool] = []
      for case .nodesChanged(let isFullPass) in effects { passes.append(isFullPass) }
      #expect(passes == [false])
    }
  }

  @Test mutating func `A Node that may have a speaker Pod becomes a peer on the link`() {
    addNodeWithoutSpeaker(address: "10.0.0.3")
    let effects = send(.nodes([Self.node("a"), node] + nodesWithoutSpeaker))
    var names: [String] = []
    for case .setPeers(let peers) in effects { names += peers.addresses.values }
    #expect(names == ["c"])
  }

  @Test(arguments: [
    ("10.0.0.128", 32, 1), ("10.0.0.200", 32, 0), ("10.0.0.200", 25, 1), ("10.0.0.3", 25, 0),
  ])
  mutating func `The address of a Node matters only within an announced prefix`(
    address: String, aggregationLength: Int, passes: Int
  ) {
    var pools = speaker.configuration.pools
    pools[0].bgpAdvertisements = [.init(source: .testObject, aggregationLength: aggregationLength)]
    publish(pools: pools)
    addNodeWithoutSpeaker(address: address)
    #expect(publish().passes == passes)
    nodesWithoutSpeaker = []
    #expect(publish().passes == passes)
  }

  enum PoolChange: CaseIterable {
    case unusedAddress, unusedPool, assignment, usedAddress, name, advertisement, localSharing
  }

  @Test(arguments: PoolChange.allCases)
  mutating func `Only a pool change that affects a Service costs a pass`(change: PoolChange) throws
  {
    let original = speaker.configuration.pools
    let unused = try #require(AddressRange("10.0.1.1/32"))
    var pools = original
    switch change {
    case .unusedAddress: pools[0].ranges.append(unused)
    case .unusedPool:
      pools += original
      pools[1].name = "other"
      pools[1].ranges = [unused]
    case .assignment:
      pools[0].autoAssign.toggle()
      pools[0].avoidBuggyIPs.toggle()
      pools[0].extensions.retainFor = .seconds(60)
    case .usedAddress: pools[0].ranges = [unused]
    case .name: pools[0].name = "other"
    case .advertisement: pools[0].l2Advertisements = []
    case .localSharing: pools[0].extensions.allowsLocalSharing = true
    }
    let passes = [.unusedAddress, .unusedPool, .assignment].contains(change) ? 0 : 1
    #expect(publish(pools: pools).passes == passes)
    #expect(publish(pools: original).passes == passes)
  }

  @Test mutating func `A pool that returns follows the labels that changed in its absence`() {
    let pools = speaker.configuration.pools
    let services = speaker.serviceNames.compactMap { speaker.snapshot(of: $0).info }
    for info in services { send(.service(info.key, nil, .none)) }
    publish(pools: [])
    node.metadata.labels["rack"] = "2"
    publish()
    publish(pools: pools)
    for info in services {
      send(.service(info.key, info, UsableEndpoints(hasAny: true, nodes: ["a", "b"])))
      #expect(speaker.layer2[info.key] != .withheld(.ownedByOtherNode("b")))
    }
  }

  @Test mutating func `A change of a selected label moves the node's addresses`() {
    node.metadata.labels["rack"] = "2"
    let work = publish()
    #expect(work.passes == 1 && work.changedServices > 0)
  }

  @Test mutating func `Interfaces that change every second cost one pass each and move nothing`() {
    for second in 1...60 {
      metadata.interfaces = [.ethernet("10.0.0.2"), .ethernet("10.1.\(second).2", name: "eth1")]
      #expect(publish() == (1, 0))
    }
  }
}
