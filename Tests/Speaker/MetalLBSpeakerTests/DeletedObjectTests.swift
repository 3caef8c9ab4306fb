import BGP
import ClusterConfiguration
import KubernetesAPI
import Layer2
import MetalLBAPI
import NetworkAddresses
import Testing

@testable import Announcement
@testable import Layer2Transport
@testable import MetalLBSpeaker

/// Creates and deletes objects with unique names and addresses, and checks that no collection grows. The collections
/// are found by reflection, so the test also covers those that are added later.
@Suite struct DeletedObjectTests {
  enum Kind: CaseIterable {
    case service, balancedService, claimedAddress, endpoint, pool, interface, peer
    case nodeBeforeSpeaker, nodeAfterSpeaker
  }

  private var speaker = SpeakerStateMachine(.init(policy: Layer2Policy(node: "a")))
  private var advertisedPeersSchedule = AdvertisedPeersSchedule()
  private var sessionHistory = BGPSessionHistory()
  private var retryTracker = RetryTracker()
  private var now = ContinuousClock.now

  @Test(arguments: Kind.allCases)
  mutating func `No collection grows with the number of deleted objects`(kind: Kind) throws {
    try setPool("pool", isBalanced: kind == .balancedService)
    setInterfaces(["eth0"])
    setNodes(["a", "b"])
    send(.statusAccess(true), .speakerPods(["a": true, "b": true]))
    send(.members(["b": GossipMember(.alive, metadata: speaker.encodedMetadata)]))
    setService(0)
    send(.start)
    let before = Self.elementCounts(in: self)

    let objectCount = 80
    for number in 1...objectCount {
      try createAndDelete(kind, number)
      wait(.seconds(3600))
    }
    let grown = Self.elementCounts(in: self).filter {
      $0.value - before[$0.key, default: 0] > objectCount / 4
    }
    #expect(grown == [:])
  }

  private mutating func createAndDelete(_ kind: Kind, _ number: Int) throws {
    let name = "object\(number)"
    switch kind {
    case .service, .balancedService:
      let key = setService(number)
      wait(.seconds(1))
      #expect(speaker.isAnnounced(key))
      let status = ServiceL2Status.makeStandbyStatus(
        for: key, node: "a", terms: [Self.address(number): 1])
      send(.statuses(key, [ServiceL2Status(metadata: ObjectMeta(), status: status)], writer: "a"))
      send(.service(key, nil, .none), .statuses(key, [], writer: nil))
    case .claimedAddress:
      let key = setService(number)
      claim(Self.address(number))
      send(.service(key, nil, .none))
      claim(Self.address(number))
    case .endpoint: setService(0, localEndpointNodes: ["a", name])
    case .pool: try setPool(name)
    case .interface:
      setInterfaces(["eth0", name])
      retryTracker.beginAttempt()
      _ = retryTracker.recordFailure(name, now: now)
      retryTracker.endAttempt()
    case .peer:
      let status = PeerStatus(name: name, port: 179, state: .established, stateChangedAt: now)
      _ = sessionHistory.transitionTime(for: status, now: now, wallTime: Timestamp(microseconds: 0))
      sessionHistory.removePeers(except: [])
    case .nodeBeforeSpeaker, .nodeAfterSpeaker:
      let metadata = speaker.encodedMetadata
      setNodes(["a", "b", name])
      send(.speakerPods([name: true]), .members([name: GossipMember(.alive, metadata: metadata)]))
      if kind == .nodeBeforeSpeaker { setNodes(["a", "b"]) }
      send(.members([name: GossipMember(.dead, metadata: metadata)]))
      send(.speakerPods([name: nil]), .members([name: nil]))
      setNodes(["a", "b"])
    }
  }

  /// Returns the size of each collection in a value, by the path of its property. For the collections within a
  /// collection, it returns the largest size.
  private static func elementCounts(in value: Any, path: String = "") -> [String: Int] {
    let mirror = Mirror(reflecting: value)
    var counts = value is any Collection ? [path: mirror.children.count] : [:]
    for (label, child) in mirror.children {
      counts.merge(elementCounts(in: child, path: "\(path).\(label ?? "*")"), uniquingKeysWith: max)
    }
    return counts
  }

  // MARK: Inputs

  private static func address(_ number: Int) -> IPAddress {
    .v4(IPv4Address(rawValue: 0x0a00_0001 + UInt32(number)))
  }

  private mutating func send(_ inputs: SpeakerStateMachine.Input...) {
    for input in inputs {
      for case .setRoutes(let service, _) in speaker.handle(input, now: now) {
        advertisedPeersSchedule.recordChange(of: service, now: now)
        _ = advertisedPeersSchedule.scheduleFullCheck(now: now)
      }
    }
  }

  private mutating func wait(_ duration: Duration) {
    now += duration
    send(.timer, .proxyStatus(nil, wallTime: .zero))
    _ = advertisedPeersSchedule.takeDueServices(now: now)
  }

  private mutating func setPool(_ name: String, isBalanced: Bool = false) throws {
    let source = ConfigurationObject(
      reference: ObjectReference(apiVersion: "metallb.io/v1beta1", kind: "Test", name: name))
    var advertisement = ConfiguredL2Advertisement(source: source)
    advertisement.isBalanced = isBalanced
    let pool = ConfiguredPool(
      name: name, source: source, ranges: [try #require(AddressRange("10.0.0.0/24"))],
      l2Advertisements: [advertisement],
      bgpAdvertisements: [ConfiguredBGPAdvertisement(source: source)])
    send(.configuration(ValidatedConfiguration(pools: [pool])))
  }

  private mutating func setInterfaces(_ names: [String]) {
    var interfaces = LocalInterfaces(
      Dictionary(uniqueKeysWithValues: names.map { ($0, .usable([.ipv4])) }))
    interfaces.published = names.map {
      SpeakerMetadata.Interface(name: $0, macAddress: .broadcast, families: [.ipv4], links: [])
    }
    send(.interfaces(interfaces))
  }

  private mutating func setNodes(_ names: [String]) {
    var status = Node.Status()
    status.conditions = [NodeCondition(type: "Ready", status: "True")]
    send(.nodes(names.map { Node(metadata: ObjectMeta(name: $0), status: status) }))
  }

  @discardableResult
  private mutating func setService(_ number: Int, localEndpointNodes: Set<String>? = nil)
    -> NamespacedName
  {
    let key = NamespacedName(namespace: "tenant\(number)", name: "web")
    let info = ServiceInfo(
      key: key, addresses: [Self.address(number)], hasLocalTrafficPolicy: localEndpointNodes != nil)
    send(.service(key, info, UsableEndpoints(hasAny: true, nodes: localEndpointNodes ?? ["a"])))
    send(.proxyStatus(nil, wallTime: .zero))
    return key
  }

  /// Reports claims by another node and by a host outside the cluster.
  private mutating func claim(_ address: IPAddress) {
    for peer in ["b", nil] {
      let claim = AddressClaim(
        address: address, macAddress: .broadcast, interface: "eth0", peer: peer, stage: .announcing)
      send(.address(.claimed(claim)))
    }
  }
}
