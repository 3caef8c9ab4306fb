import ClusterConfiguration
import KubernetesAPI
import Layer2
import Membership
import NetworkAddresses
import Testing

@testable import Announcement

/// Tests the speakers of three nodes with Services that share some of their addresses.
@Suite struct SharingGroupTests {
  /// The addresses of each Service, oldest first. Digits stand for IPv4 addresses, and letters for IPv6 addresses.
  static let layouts = [
    ["1a", "a1"], ["a", "1a"], ["1a", "a"], ["1", "1a"], ["1a", "2a"],
    ["1", "a1", "2a", "b2", "b"],
  ]

  private static let nodes = ["a", "b", "c"]
  private var speakers: [String: SpeakerStateMachine] = [:]
  private var services: [ServiceInfo] = []
  private var now = ContinuousClock.now

  private mutating func start(isBalanced: Bool = false, hasUpstreamSpeaker: Bool = false) {
    var advertisement = ConfiguredL2Advertisement.everywhere
    advertisement.isBalanced = isBalanced
    var pool = ConfiguredPool(
      name: "public", source: .testObject,
      ranges: ["10.0.0.0/16", "2001:db8::/64"].compactMap { AddressRange($0) },
      l2Advertisements: [advertisement])
    pool.extensions.allowsLocalSharing = true
    var members: [String: GossipMember?] = [:]
    if hasUpstreamSpeaker { members["upstream"] = GossipMember(.alive) }
    for node in Self.nodes {
      // Node c can announce only IPv4, so it is a candidate only for some of the Services.
      let families: Set<AddressFamily> = node == "c" ? [.ipv4] : [.ipv4, .ipv6]
      var interfaces = LocalInterfaces(["eth0": .usable(families)])
      interfaces.published = [.init(name: "eth0", families: families)]
      speakers[node] = SpeakerStateMachine(.init(policy: Layer2Policy(node: node)))
      _ = speakers[node]?.handle(.interfaces(interfaces), now: now)
      let metadata = SpeakerMetadata(interfaces: interfaces.published)
      members[node] = GossipMember(.alive, metadata: metadata.encoded)
    }
    send(.configuration(ValidatedConfiguration(pools: [pool])))
    send(.nodes(members.keys.map { .ready($0) }))
    send(.members(members))
    send(.start)
  }

  private mutating func send(_ input: SpeakerStateMachine.Input) {
    for node in Self.nodes {
      for case .readProxyStatus in speakers[node]?.handle(input, now: now) ?? [] {
        _ = speakers[node]?.handle(.proxyStatus(nil, wallTime: .zero), now: now)
      }
    }
  }

  /// Lets all timers expire, and exchanges the records of the owners.
  private mutating func settle() {
    for _ in 0..<4 {
      now += .seconds(6)
      send(.timer)
      for key in services.map(\.key) {
        let records = speakers.map {
          AddressOwners.Record(node: $0.key, terms: $0.value.layer2.owners.terms(of: key))
        }
        for node in Self.nodes where speakers[node]?.layer2.setRecords(records, for: key) == true {
          speakers[node]?.dirtyServices.insert(key)
        }
      }
    }
  }

  /// Adds a Service to each of eight independent copies of a layout.
  ///
  /// - Parameter node: The node of the only Pod of a `Local` Service.
  private mutating func add(_ symbols: String, localTo node: String? = nil) {
    for copy in 1...8 {
      let addresses = symbols.compactMap {
        IPAddress($0.isNumber ? "10.0.\(copy).\($0)" : "2001:db8::\(copy):\($0)")
      }
      var info = ServiceInfo(
        key: NamespacedName(namespace: "shop", name: "\(symbols)-\(copy)"), addresses: addresses,
        hasLocalTrafficPolicy: node != nil, hasSharingAnnotation: true)
      info.creationTimestamp = Timestamp(seconds: Int64(services.count))
      services.append(info)
      send(.service(info.key, info, UsableEndpoints(hasAny: true, nodes: [node ?? "a"])))
    }
    settle()
  }

  private func owners(of address: IPAddress) -> [String] {
    Self.nodes.filter { speakers[$0]?.layer2.announcedAddresses.contains(address) == true }
  }

  private var ownerCounts: Set<Int> {
    Set(services.flatMap(\.addresses).map { owners(of: $0).count })
  }

  @Test(arguments: layouts, [false, true])
  mutating func `One node answers for each address`(layout: [String], isBalanced: Bool) {
    start(isBalanced: isBalanced)
    for symbols in layout { add(symbols) }
    #expect(ownerCounts == [1])
    for symbols in layout.dropLast() {
      let deleted = services.filter { $0.key.name.hasPrefix("\(symbols)-") }
      services.removeAll(where: deleted.contains)
      for info in deleted { send(.service(info.key, nil, .none)) }
      settle()
      #expect(ownerCounts == [1])
    }
    #expect(speakers.values.allSatisfy { $0.sharingGroups.isEmpty })
  }

  @Test(arguments: layouts, [false, true])
  mutating func `Local Services on different nodes are ranked as one group`(
    layout: [String], isBalanced: Bool
  ) {
    start(isBalanced: isBalanced)
    for (index, symbols) in layout.enumerated() { add(symbols, localTo: index == 0 ? "a" : "b") }
    // Node a has the oldest Service, which decides a tie.
    let best = layout.count == 2 ? "a" : "b"
    #expect(Set(services.flatMap(\.addresses).flatMap(owners)) == [best])
    for info in services.prefix(8) { send(.service(info.key, nil, .none)) }
    services.removeFirst(8)
    settle()
    #expect(Set(services.flatMap(\.addresses).map(owners)) == [["b"]])
    #expect(speakers.values.allSatisfy { $0.sharingRanks.isEmpty })
  }

  @Test mutating func `A Service that joins a group moves no address`() {
    start()
    add("a")
    let addresses = services.flatMap(\.addresses)
    let before = addresses.map(owners)
    add("1a")
    #expect(addresses.map(owners) == before)
  }

  @Test mutating func `With an upstream speaker, each Service is elected by its own first address`()
  {
    start(hasUpstreamSpeaker: true)
    for symbols in ["1a", "a1"] { add(symbols) }
    let candidates = (Self.nodes + ["upstream"]).map { Layer2Election.Candidate(node: $0) }
    for info in services {
      let outcome = speakers["a"]?.layer2[info.key]
      let leader = outcome?.announcement == nil ? outcome?.otherOwners.first : "a"
      #expect(leader == Layer2Election.leader(of: info.addresses[0], among: candidates))
    }
  }
}
