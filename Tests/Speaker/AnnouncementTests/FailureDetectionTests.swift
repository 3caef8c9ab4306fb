import Announcement
import ClusterConfiguration
import KubernetesAPI
import NetworkAddresses
import Testing

/// Tests the speaker of node `a`, while connection handover is active on node `b`.
@Suite struct FailureDetectionTests {
  private var speaker = SpeakerStateMachine(.init(policy: Layer2Policy(node: "a")))
  private var now = ContinuousClock.now
  private var detection: FailureDetection?

  private static func status(_ address: String) -> HandoverStatus {
    HandoverStatus(
      links: SpeakerMetadata.Interface.ethernet(address).links, addresses: AddressBitmap([]))
  }

  /// Handles an input, and lets a second pass.
  private mutating func send(_ input: SpeakerStateMachine.Input) {
    var effects = speaker.handle(input, now: now)
    now += .seconds(1)
    effects += speaker.handle(.timer, now: now)
    for case .setFailureDetection(let new) in effects { detection = new }
  }

  @Test mutating func `Nodes rejoin quickly only while handover is active`() throws {
    let pool = ConfiguredPool(
      name: "pool", source: .testObject, ranges: [try #require(AddressRange("192.168.1.0/24"))],
      l2Advertisements: [.everywhere])
    var other = SpeakerMetadata()
    other.handover = Self.status("192.168.1.2")
    let service = ServiceInfo(key: ServiceInfo.web.key, addresses: [ServiceInfo.web.addresses[0]])
    send(.configuration(ValidatedConfiguration(pools: [pool])))
    send(.nodes([.ready("a"), .ready("b")]))
    send(.members(["b": GossipMember(.alive, metadata: other.encoded)]))
    send(.service(service.key, service, .none))
    send(.start)
    #expect(detection?.rejoinsFast == false)

    send(.handoverStatus(Self.status("192.168.1.1")))
    #expect(detection?.rejoinsFast == true)
    send(.handoverStatus(nil))
    #expect(detection?.rejoinsFast == false)

    var unverified = Self.status("192.168.1.1")
    unverified.unverifiedLinks = Set(unverified.allLinks)
    send(.handoverStatus(unverified))
    #expect(detection?.rejoinsFast == false)
  }

  @Test(arguments: [false, true])
  mutating func `A speaker that stops without the deletion of its Pod withdraws its status`(
    isPodDeleted: Bool
  ) {
    send(.nodes([.ready("a"), .ready("b")]))
    send(.start)
    send(.handoverStatus(Self.status("192.168.1.1")))
    send(.workload(SpeakerWorkload(isPodDeleted: isPodDeleted, isPodOutdated: false)))
    let status = SpeakerMetadata(decoding: speaker.encodedMetadata)?.handover
    #expect(status == (isPodDeleted ? Self.status("192.168.1.1") : nil))
  }

  /// `eth0` and `eth1` are on the network of the Node's address, and `eth2` is on another network.
  @Test(arguments: [
    (["eth0", "eth1"], true), (["eth0", "eth1", "eth2"], true), (["eth0"], false),
    (["eth2"], false),
  ])
  mutating func `The link counts as lost while no interface on the Node's network has a carrier`(
    unplugged: [String], isLost: Bool
  ) {
    func interfaces(without unplugged: [String]) -> SpeakerStateMachine.Input {
      let addresses = ["eth0": "192.168.1.1", "eth1": "192.168.1.11", "eth2": "192.168.2.1"]
      var interfaces = LocalInterfaces(addresses.mapValues { _ in .usable([.ipv4]) })
      for (name, address) in addresses {
        var interface = SpeakerMetadata.Interface.ethernet(address)
        interface.name = name
        interface.families = unplugged.contains(name) ? [] : [.ipv4]
        interfaces.published.append(interface)
      }
      return .interfaces(interfaces)
    }
    var node = Node.ready("a")
    node.status?.addresses = [NodeAddress(type: .internalIP, address: "192.168.1.1")]
    send(.nodes([node, .ready("b")]))
    send(.members(["b": GossipMember(.alive, metadata: SpeakerMetadata().encoded)]))
    #expect(detection?.hasLostLink == false)
    send(interfaces(without: []))
    send(.start)

    send(interfaces(without: unplugged))
    #expect(detection?.hasLostLink == isLost)
    send(interfaces(without: []))
    #expect(detection?.hasLostLink == false)
  }
}
