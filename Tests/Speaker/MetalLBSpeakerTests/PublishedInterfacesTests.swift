import Announcement
import KubernetesAPI
import Layer2
import Layer2Transport
import NetworkAddresses
import Testing

@testable import MetalLBSpeaker

/// Tests which interfaces a speaker publishes through gossip, and when.
@Suite struct PublishedInterfacesTests {
  private let start = ContinuousClock.now

  private func makeMachine() -> SpeakerStateMachine {
    SpeakerStateMachine(.init(policy: Layer2Policy(node: "node1")))
  }

  /// Everything that a node observes about itself and publishes.
  enum Fault: CaseIterable {
    case noCarrier, noAddress, noLinkLocalAddress, down, removed, noBGPSession
  }

  private func input(_ names: [String], fault: Fault? = nil) throws -> SpeakerStateMachine.Input {
    var kernel = KernelAddresses()
    if fault != .noAddress {
      kernel.primaryAddresses["eth0"] = [try #require(IPAddress("192.0.2.1")): 24]
    }
    let statuses = (fault == .removed ? [] : names).map { name in
      let interface = ResponderInterface(
        index: 1, name: name, macAddress: .zero, hasCarrier: fault != .noCarrier,
        linkLocalAddress: fault == .noLinkLocalAddress ? nil : IPv6Address("fe80::1"))
      return InterfaceStatus(
        index: 1, name: name, usability: fault == .down ? .unusable(.isDown) : .usable(interface))
    }
    return .interfaces(LocalInterfaces(statuses, kernel: kernel))
  }

  @Test(arguments: Fault.allCases)
  func `A fault ranks a node only after it has outlasted a short outage, and until it ends`(
    fault: Fault
  ) throws {
    var machine = makeMachine(peerLacks: [])
    var now = start
    /// Keeps the node in a state for some time, and returns the metadata at the end.
    func metadata(after milliseconds: Int, with fault: Fault?) throws -> SpeakerMetadata {
      _ = machine.handle(try input(["eth0"], fault: fault), now: now)
      _ = machine.handle(.bgpSessionsDown(fault == .noBGPSession), now: now)
      now += .milliseconds(milliseconds)
      _ = machine.handle(.timer, now: now)
      var metadata = try #require(SpeakerMetadata(decoding: machine.encodedMetadata))
      for index in metadata.interfaces.indices {
        metadata.interfaces[index].interruptedFamilies = []
      }
      return metadata
    }
    _ = machine.handle(.start, now: now)
    let healthy = try metadata(after: 20_000, with: nil)
    for state in [fault, nil, fault] { #expect(try metadata(after: 3000, with: state) == healthy) }
    #expect(try metadata(after: 500, with: fault) != healthy)
    #expect(try metadata(after: 0, with: nil) == healthy)
  }

  /// Returns a machine that has not started, and whose only peer has an interruption.
  private func makeMachine(peerLacks families: Set<AddressFamily>) -> SpeakerStateMachine {
    var machine = makeMachine()
    var peer = SpeakerMetadata(interfaces: [.init(name: "eth0", families: [.ipv4, .ipv6])])
    peer.interfaces[0].interruptedFamilies = families
    _ = machine.handle(.nodes([Node(metadata: ObjectMeta(name: "node2"))]), now: start)
    _ = machine.handle(
      .members(["node2": GossipMember(.alive, metadata: peer.encoded)]), now: start)
    return machine
  }

  private func families(of machine: SpeakerStateMachine) -> Set<AddressFamily>? {
    SpeakerMetadata(decoding: machine.encodedMetadata)?.interfaces.first?.families
  }

  @Test(
    arguments: [Fault.noCarrier, .noLinkLocalAddress],
    [[], [.ipv6], [.ipv4, .ipv6]] as [Set<AddressFamily>])
  func `A loss counts only if another node has something that was lost`(
    fault: Fault, peerLacks: Set<AddressFamily>
  ) throws {
    var machine = makeMachine(peerLacks: peerLacks)
    for input in [try input(["eth0"]), .start, try input(["eth0"], fault: fault)] {
      _ = machine.handle(input, now: start)
    }
    _ = machine.handle(.timer, now: start + .seconds(60))
    let all = Set(AddressFamily.allCases)
    let lost = fault == .noCarrier ? all : [.ipv6]
    #expect(families(of: machine) == (lost.isSubset(of: peerLacks) ? all : all.subtracting(lost)))
  }

  @Test(arguments: [[], [.ipv6], [.ipv4, .ipv6]] as [Set<AddressFamily>])
  func `A carrier that is missing from the start counts immediately, unless the outage is shared`(
    peerLacks: Set<AddressFamily>
  ) throws {
    let all = Set(AddressFamily.allCases)
    var machine = makeMachine(peerLacks: peerLacks)
    _ = machine.handle(try input(["eth0"], fault: .noCarrier), now: start)
    #expect(families(of: machine) == all)
    _ = machine.handle(.start, now: start)
    #expect(families(of: machine) == (peerLacks == all ? all : []))
  }

  @Test(arguments: [true, false])
  func `A suspected member delays a loss only if the node network has failed`(isNodeNetwork: Bool)
    throws
  {
    var node = Node(metadata: ObjectMeta(name: "node1"))
    node.status = Node.Status()
    node.status?.addresses = [
      .init(type: .internalIP, address: isNodeNetwork ? "192.0.2.1" : "198.51.100.1")
    ]
    var machine = makeMachine(peerLacks: [])
    let inputs: [SpeakerStateMachine.Input] = [
      .nodes([node] + ["node2", "node3"].map { Node(metadata: ObjectMeta(name: $0)) }),
      try input(["eth0"]), .start, try input(["eth0"], fault: .noCarrier),
      .members(["node3": GossipMember(.suspected)]),
    ]
    for input in inputs { _ = machine.handle(input, now: start) }
    _ = machine.handle(.members(["node3": GossipMember(.dead)]), now: start + .seconds(4))
    #expect(families(of: machine) == (isNodeNetwork ? [.ipv4, .ipv6] : []))
    _ = machine.handle(.timer, now: start + .seconds(8))
    #expect(families(of: machine) == [])
  }

  @Test func `A speaker warns once if its interfaces do not fit in the metadata`() throws {
    var machine = makeMachine()
    func warnings(_ input: SpeakerStateMachine.Input) -> Int {
      machine.handle(input, now: start).count {
        if case .interfacesOmitted = $0 { true } else { false }
      }
    }
    #expect(warnings(try input((100..<110).map { "bond0.\($0)" })) == 0)
    #expect(warnings(try input((100..<200).map { "bond0.\($0)" })) == 1)
    #expect(warnings(.statusAccess(false)) == 0)
  }
}
