import ClusterConfiguration
import KubernetesAPI
import Layer2
import Membership
import NetworkAddresses
import Testing

@testable import Announcement

/// Tests node 1, which is second in the election order for an address whose leader is node 3.
@Suite struct Layer2OwnershipTests {
  private let start = ContinuousClock.now
  private let serviceKey = NamespacedName(namespace: "default", name: "web")
  private let address = IPAddress("192.168.1.240") ?? .v4(.unspecified)
  private let otherAddress = IPAddress("192.168.1.241") ?? .v4(.unspecified)
  private let ipv6Address = IPAddress("fd98::1") ?? .v4(.unspecified)
  private let peerMACAddress = MACAddress("02:00:00:00:00:03") ?? .zero

  private func ownership() -> Layer2Ownership {
    Layer2Ownership(policy: Layer2Policy(node: "node1"))
  }

  /// Reconciles the Service with the given members and returns the change.
  private func reconcile(
    _ ownership: inout Layer2Ownership, members: Set<String>, after time: Duration,
    service: ServiceInfo? = nil, advertisement: ConfiguredL2Advertisement = .everywhere,
    interfaces: LocalInterfaces = LocalInterfaces(["eth0": .usable([.ipv4])]),
    partitionedNodes: Set<String> = ["node3"], pendingAddresses: Set<IPAddress> = []
  ) -> Layer2Ownership.Change? {
    let nodes = ["node1", "node2", "node3"].map {
      ($0, NodeState(labels: ["zone": $0 == "node1" ? "a" : "b"]))
    }
    var cluster = ClusterView(nodes: Dictionary(uniqueKeysWithValues: nodes), members: members)
    for node in partitionedNodes.subtracting(members) { cluster.nodes[node]?.isPartitioned = true }
    ownership.resetElections(cluster)
    var snapshot = ServiceSnapshot(
      service?.key ?? serviceKey, service ?? ServiceInfo(key: serviceKey, addresses: [address]),
      endpoints: UsableEndpoints(hasAny: true, nodes: []),
      configuration: ValidatedConfiguration(pools: [
        ConfiguredPool(
          name: "gold", source: .testObject,
          ranges: ["192.168.1.0/24", "fd98::/64"].compactMap { AddressRange($0) },
          l2Advertisements: [advertisement])
      ]))
    snapshot.pendingAddresses = pendingAddresses
    return ownership.reconcile(
      snapshot, cluster: cluster, interfaces: interfaces, now: start + time)
  }

  @discardableResult
  private func receiveClaim(
    _ ownership: inout Layer2Ownership, after time: Duration
  ) -> Layer2Ownership.Reaction {
    ownership.handle(
      .claimed(
        AddressClaim(
          address: address, macAddress: peerMACAddress, interface: "eth0", peer: "node3",
          stage: .announcing)), now: start + time)
  }

  @Test func `Yields to a partitioned node while it answers on the link`() throws {
    var ownership = ownership()
    let alone = try #require(reconcile(&ownership, members: ["node1"], after: .zero))
    #expect(alone.commands == [.announce(address, .all, .init())])
    receiveClaim(&ownership, after: .seconds(1))
    let yielded = try #require(reconcile(&ownership, members: ["node1"], after: .seconds(1)))
    #expect(yielded.commands == [.watch(address, .all)])
    let afterTimeout = try #require(reconcile(&ownership, members: ["node1"], after: .seconds(5)))
    #expect(afterTimeout.commands == [.announce(address, .all, .init())])
  }

  @Test func `Does not yield to a node that is seen on the link but not proven alive`() throws {
    var ownership = ownership()
    _ = reconcile(&ownership, members: ["node1"], after: .zero)
    for second in 1...60 {
      let reaction = receiveClaim(&ownership, after: .seconds(second))
      // The split brain is reported only once.
      #expect((reaction.event != nil) == (second == 3))
      let change = try #require(
        reconcile(&ownership, members: ["node1"], after: .seconds(second), partitionedNodes: []))
      #expect(change.outcome.announcement != nil && change.commands.isEmpty)
    }
  }

  @Test func `Takes over immediately from a member that leaves just after its latest reply`() throws
  {
    var ownership = ownership()
    _ = reconcile(&ownership, members: ["node1"], after: .zero)
    receiveClaim(&ownership, after: .seconds(1))
    let joined = try #require(
      reconcile(&ownership, members: ["node1", "node3"], after: .seconds(1)))
    #expect(joined.outcome == .withheld(.ownedByOtherNode("node3")))
    receiveClaim(&ownership, after: .seconds(2))
    let left = try #require(
      reconcile(&ownership, members: ["node1"], after: .seconds(2), partitionedNodes: []))
    #expect(left.commands == [.announce(address, .all, .init())])
    // The node still answers, so it was only partitioned.
    receiveClaim(&ownership, after: .seconds(3))
    let back = try #require(reconcile(&ownership, members: ["node1"], after: .seconds(3)))
    #expect(back.commands == [.watch(address, .all)])
  }

  /// A claim event may arrive late and refer to an earlier period in which the next owner had the address.
  @Test func `Lets the responder decide whether the next owner has announced the address`() throws {
    var ownership = ownership()
    let members: Set = ["node1", "node3"]
    for round in 0..<2 {
      let time = Duration.milliseconds(round * 500)
      _ = reconcile(&ownership, members: members, after: time, advertisement: .on(zone: "a"))
      receiveClaim(&ownership, after: time)
      let moved = try #require(
        reconcile(&ownership, members: members, after: time, advertisement: .on(zone: "b")))
      #expect(moved.commands == [.transfer(address, within: OwnershipTiming.transferTimeout)])
      #expect(receiveClaim(&ownership, after: time).commands.isEmpty)
    }
  }

  @Test func `Finishes leaving only after all its addresses are transferred to new owners`() throws
  {
    var ownership = ownership()
    _ = reconcile(&ownership, members: ["node1"], after: .zero)
    // The transfer of an address that this node owned earlier completes.
    _ = ownership.handle(.transferred(otherAddress, to: peerMACAddress), now: start)
    #expect(!ownership.isTransferComplete)
    let commands = ownership.beginShutdown(within: .seconds(2))
    #expect(commands == [.transfer(address, within: .seconds(2))])
    #expect(!ownership.isTransferComplete)
    _ = ownership.handle(.transferred(address, to: peerMACAddress), now: start + .seconds(1))
    #expect(ownership.isTransferComplete)
    #expect(reconcile(&ownership, members: ["node1"], after: .seconds(1)) == nil)
  }

  @Test
  func `Transfers an address when the node is no longer selected and another node is the leader`()
    throws
  {
    var ownership = ownership()
    _ = reconcile(&ownership, members: ["node1", "node2"], after: .zero)
    let moved = try #require(
      reconcile(
        &ownership, members: ["node1", "node2"], after: .seconds(1), advertisement: .on(zone: "b")))
    #expect(moved.outcome == .withheld(.noMatchingAdvertisement(leader: "node2")))
    #expect(moved.commands == [.transfer(address, within: OwnershipTiming.transferTimeout)])
    _ = reconcile(&ownership, members: ["node1", "node2"], after: .seconds(2))
    let withdrawn = try #require(
      reconcile(
        &ownership, members: ["node1", "node2"], after: .seconds(3), advertisement: .on(zone: "c")))
    #expect(withdrawn.commands == [.withdraw(address)])
  }

  // MARK: Changes to existing announcements

  @Test func `Changed interfaces are applied and merged for a shared address`()
    throws
  {
    var ownership = ownership()
    _ = reconcile(&ownership, members: ["node1"], after: .zero)
    var advertisement = ConfiguredL2Advertisement.everywhere
    advertisement.interfaces = ["eth0"]
    let edited = try #require(
      reconcile(&ownership, members: ["node1"], after: .seconds(1), advertisement: advertisement))
    #expect(
      edited.commands == [.announce(address, .named(["eth0"]), .init())])
    #expect(edited.addresses == [address])
    // A second Service shares the address, and the first is then reconciled with the new interfaces.
    advertisement.interfaces = ["eth0", "eth1"]
    let second = ServiceInfo(
      key: NamespacedName(namespace: "default", name: "zweb"), addresses: [address])
    let joined = try #require(
      reconcile(
        &ownership, members: ["node1"], after: .seconds(2), service: second,
        advertisement: advertisement))
    #expect(
      joined.commands == [.announce(address, .named(["eth0", "eth1"]), .init())])
    let same = try #require(
      reconcile(&ownership, members: ["node1"], after: .seconds(3), advertisement: advertisement))
    #expect(same.commands.isEmpty)
  }

  @Test func `An announced address is not probed when a second Service starts sharing it`() throws {
    var ownership = ownership()
    ownership.updateAddresses(from: nil, to: [address], now: start)
    _ = try #require(reconcile(&ownership, members: ["node1"], after: .zero))
    ownership.updateAddresses(from: [], to: [address], now: start)
    var advertisement = ConfiguredL2Advertisement.everywhere
    advertisement.interfaces = ["eth0"]
    let edited = try #require(
      reconcile(&ownership, members: ["node1"], after: .seconds(1), advertisement: advertisement))
    #expect(
      edited.commands == [.announce(address, .named(["eth0"]), .init())])
    #expect(edited.addresses == [address])
  }

  @Test(arguments: [true, false], [true, false])
  func `A new address is probed once during the wait for kube-proxy`(isNew: Bool, detects: Bool) {
    var (ownership, advertisement) = (ownership(), ConfiguredL2Advertisement.everywhere)
    advertisement.detectsDuplicateAddresses = detects
    ownership.updateAddresses(from: isNew ? [] : nil, to: [address], now: start)
    let commands = [[address], [address], []].map { (pending: Set) in
      reconcile(
        &ownership, members: ["node1"], after: .zero, advertisement: advertisement,
        pendingAddresses: pending)?.commands
    }
    let probes = isNew && detects
    #expect(commands[0] == (probes ? [.probeEarly(address, .all)] : []) && commands[1] == [])
    #expect(commands[2] == [.announce(address, .all, .init(probesFirst: probes))])
  }

  @Test func `Disabling duplicate detection announces a probed address immediately`() throws {
    var ownership = ownership()
    ownership.updateAddresses(from: [], to: [address], now: start)
    let probing = try #require(reconcile(&ownership, members: ["node1"], after: .zero))
    #expect(probing.commands == [.announce(address, .all, .init(probesFirst: true))])
    #expect(probing.addresses.isEmpty)
    // An unrelated edit does not stop the probing.
    var advertisement = ConfiguredL2Advertisement.everywhere
    advertisement.interfaces = ["eth0"]
    let narrowed = try #require(
      reconcile(&ownership, members: ["node1"], after: .zero, advertisement: advertisement))
    #expect(
      narrowed.commands
        == [.announce(address, .named(["eth0"]), .init(probesFirst: true))])
    advertisement.detectsDuplicateAddresses = false
    let edited = try #require(
      reconcile(&ownership, members: ["node1"], after: .zero, advertisement: advertisement))
    #expect(
      edited.commands
        == [.announce(address, .named(["eth0"]), .init(probesFirst: false))])
    let reaction = ownership.handle(.announcedAfterProbing(address), now: start)
    #expect(reaction.services == [serviceKey])
    let announced = try #require(
      reconcile(&ownership, members: ["node1"], after: .zero, advertisement: advertisement))
    #expect(announced.addresses == [address])
  }

  // MARK: Interfaces

  @Test(
    arguments: [
      ([:], []),
      (
        ["eth0": .unusable(.hasMaster, master: "br0")],
        [.unusable("eth0", .hasMaster, master: "br0")]
      ),
      (
        ["eth0": .unusable(.hasMaster, master: "bond0"), "eth1": .unusable(.isDown, master: nil)],
        [.unusable("eth0", .hasMaster, master: "bond0"), .unusable("eth1", .isDown, master: nil)]
      ),
      (["tun0": .usable([.ipv6])], [.lacksFamily("tun0", .ipv4)]),
    ] as [([String: LocalInterfaces.FamilySupport], [InterfaceProblem])])
  func `Does not report an announcement when no interface is usable`(
    supportByName: [String: LocalInterfaces.FamilySupport], problems: [InterfaceProblem]
  ) throws {
    var ownership = ownership()
    let change = try #require(
      reconcile(
        &ownership, members: ["node1"], after: .zero, interfaces: LocalInterfaces(supportByName)))
    guard case .interfacesMissing(let missingInterfaces) = change.outcome else {
      Issue.record("\(change.outcome)")
      return
    }
    #expect(missingInterfaces.problems == problems)
    #expect(missingInterfaces.addresses == [address])
    #expect(change.commands.isEmpty && change.addresses.isEmpty)
    let eligible = try #require(reconcile(&ownership, members: ["node1"], after: .zero))
    #expect(eligible.commands == [.announce(address, .all, .init())])
    let lost = try #require(
      reconcile(
        &ownership, members: ["node1"], after: .zero, interfaces: LocalInterfaces(supportByName)))
    #expect(lost.commands == [.withdraw(address)])
  }

  @Test func `Announces the addresses of supported families and reports the others`()
    throws
  {
    var ownership = ownership()
    let service = ServiceInfo(key: serviceKey, addresses: [address, ipv6Address])
    let change = try #require(
      reconcile(&ownership, members: ["node1"], after: .zero, service: service))
    #expect(change.commands == [.announce(address, .all, .init())])
    #expect(change.addresses == [address])
    let missingInterfaces = try #require(change.outcome.announcement?.missingInterfaces)
    #expect(missingInterfaces.addresses == [ipv6Address])
    #expect(missingInterfaces.problems == [.lacksFamily("eth0", .ipv6)])
    // The interface gains IPv6 support.
    let both = try #require(
      reconcile(
        &ownership, members: ["node1"], after: .zero, service: service,
        interfaces: LocalInterfaces(["eth0": .usable([.ipv4, .ipv6])])))
    #expect(both.commands == [.announce(ipv6Address, .all, .init())])
    #expect(both.addresses == [address, ipv6Address])
  }

  @Test(
    arguments: [
      (["eth8", "eth9"], [.missing("eth8"), .missing("eth9")]),
      (["eth9"], [.missing("eth9")]),
      (["port", "eth9"], [.missing("eth9"), .unusable("port", .hasMaster, master: "br0")]),
      (
        ["port", "noarp"],
        [
          .unusable("noarp", .hasNoAddressResolution, master: nil),
          .unusable("port", .hasMaster, master: "br0"),
        ]
      ),
      (["tun0"], [.lacksFamily("tun0", .ipv4)]),
    ] as [([String], [InterfaceProblem])])
  func `Reports why each listed interface is not used`(
    names: [String], problems: [InterfaceProblem]
  )
    throws
  {
    var ownership = ownership()
    let change = try #require(
      reconcile(
        &ownership, members: ["node1"], after: .zero, advertisement: .on(interfaces: names),
        interfaces: LocalInterfaces([
          "eth0": .usable([.ipv4, .ipv6]), "port": .unusable(.hasMaster, master: "br0"),
          "noarp": .unusable(.hasNoAddressResolution, master: nil), "tun0": .usable([.ipv6]),
        ])))
    guard case .interfacesMissing(let missingInterfaces) = change.outcome else {
      Issue.record("\(change.outcome)")
      return
    }
    #expect(missingInterfaces.problems == problems)
  }
}
