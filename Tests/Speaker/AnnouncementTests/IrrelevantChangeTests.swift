import ClusterConfiguration
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import Testing

@testable import Announcement

/// Tests which changes of node `b` make the speaker of node `a` reconcile all Services.
@Suite struct IrrelevantChangeTests {
  private var speaker = SpeakerStateMachine(.init(policy: Layer2Policy(node: "a")))
  private var now = ContinuousClock.now
  private var node = Self.node("b")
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

  /// Lets a second pass, and sends the current state of node `b`.
  @discardableResult
  private mutating func publish() -> (passes: Int, changedServices: Int) {
    now += .seconds(1)
    let effects = send(
      .timer, .nodes([Self.node("a"), node]),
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
