import Announcement
import Layer2
import Layer2Transport
import NetworkAddresses
import Testing

@testable import MetalLBSpeaker

/// Tests which interfaces a speaker publishes through gossip, and when.
@Suite struct PublishedInterfacesTests {
  private let start = ContinuousClock.now

  private func makeMachine(gossipAddress: String = "192.0.2.1") -> SpeakerStateMachine {
    var settings = SpeakerStateMachine.Settings(policy: Layer2Policy(node: "node1"))
    settings.gossipAddress = IPAddress(gossipAddress)
    return SpeakerStateMachine(settings)
  }

  private func input(_ names: [String], hasCarrier: Bool = true) throws -> SpeakerStateMachine.Input
  {
    var kernel = KernelAddresses()
    kernel.primaryAddresses["eth0"] = [try #require(IPAddress("192.0.2.1")): 24]
    let statuses = names.map { name in
      var interface = ResponderInterface(index: 1, name: name, macAddress: .zero)
      interface.hasCarrier = hasCarrier
      return InterfaceStatus(index: 1, name: name, usability: .usable(interface))
    }
    return .interfaces(LocalInterfaces(statuses, kernel: kernel))
  }

  /// Applies a series of (time in seconds, carrier state) changes to an interface that has carrier, and returns the
  /// states that are published.
  private func publishedStates(gossipAddress: String, changes: [(Int, Bool)]) throws -> [Bool] {
    var machine = makeMachine(gossipAddress: gossipAddress)
    _ = machine.handle(try input(["eth0"]), now: start)
    return try changes.flatMap { second, hasCarrier in
      machine.handle(try input(["eth0"], hasCarrier: hasCarrier), now: start + .seconds(second))
    }.compactMap { effect in
      guard case .publish(let bytes) = effect else { return nil }
      return SpeakerMetadata(decoding: bytes)?.interfaces.first?.families.isEmpty == false
    }
  }

  @Test func `Short carrier losses on the gossip interface are not published`() throws {
    let changes = [(0, false), (2, true), (3, false), (6, false), (6, true)]
    #expect(try publishedStates(gossipAddress: "192.0.2.1", changes: changes) == [])
  }

  @Test func `A lasting carrier loss on the gossip interface is published`() throws {
    #expect(
      try publishedStates(gossipAddress: "192.0.2.1", changes: [(0, false), (4, false)]) == [false])
  }

  @Test func `A carrier loss on another interface is published immediately`() throws {
    #expect(try publishedStates(gossipAddress: "198.51.100.1", changes: [(0, false)]) == [false])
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
