import Membership
import NetworkAddresses
import SpeakerSimulation
import Testing

/// Speakers that ask the kernels of silent nodes, with memberlist's own timing.
@Suite struct GracefulRestartTests {
  private func cluster(_ nodes: Int, seed: UInt64) throws -> SpeakerSimulation {
    var simulation = try SpeakerSimulation(
      nodes: nodes, services: 12, parameters: .lan, isGraceful: true, seed: seed)
    for node in 0..<nodes { try simulation.boot(node) }
    _ = simulation.run(until: \.isAsItShouldBe, within: .seconds(10))
    simulation.run(for: .seconds(10))
    #expect(simulation.isAsItShouldBe, "\(simulation.picture)")
    return simulation
  }

  private func nodesKnownToClient(_ simulation: SpeakerSimulation) -> [IPAddress: Int] {
    simulation.services.values.reduce(into: [:]) { known, service in
      known[service.address] = simulation.nodeKnownToClient(for: service.address)
    }
  }

  /// Runs for a time, in which no address may be without an answer for longer than a limit.
  private func expectSilence(
    of simulation: inout SpeakerSimulation, for duration: Duration, atMost limit: Duration,
    sourceLocation: SourceLocation = #_sourceLocation
  ) {
    var silence: [IPAddress: Duration] = [:]
    var longest = Duration.zero
    let end = simulation.now + duration
    while simulation.now < end {
      simulation.run(for: .milliseconds(10))
      for address in simulation.services.values.map(\.address) {
        let isAnswered = simulation.isAnswered(address)
        silence[address] = isAnswered ? .zero : silence[address, default: .zero] + .milliseconds(10)
        longest = max(longest, silence[address] ?? .zero)
      }
    }
    #expect(longest <= limit, "\(simulation.picture)", sourceLocation: sourceLocation)
  }

  @Test(arguments: 0..<5 as Range<UInt64>, [2, 3, 5])
  func `A rolling restart moves nothing, and leaves no address without an answer (long)`(
    seed: UInt64, nodes: Int
  ) throws {
    var simulation = try cluster(nodes, seed: seed)
    let known = nodesKnownToClient(simulation)
    let time = simulation.now
    for node in 0..<nodes {
      simulation.terminate(node, after: .milliseconds(300))
      expectSilence(of: &simulation, for: .seconds(4), atMost: .milliseconds(20))
      try simulation.boot(node)
      expectSilence(of: &simulation, for: .seconds(6), atMost: .milliseconds(20))
    }
    #expect(nodesKnownToClient(simulation) == known)
    #expect(simulation.moves.allSatisfy { $0.time <= time || known[$0.address] == $0.node })
    #expect(simulation.isAsItShouldBe, "\(simulation.picture)")
  }

  /// A kubelet starts it again at once, and the next time after 10 s. Gossip has given it up then.
  @Test(arguments: 0..<10 as Range<UInt64>, [(2, 3), (3, 3), (5, 3), (3, 13), (3, 22), (5, 13)])
  func `A speaker that crashes keeps its addresses, and others answer for it soon (long)`(
    seed: UInt64, row: (nodes: Int, seconds: Int)
  ) throws {
    var simulation = try cluster(row.nodes, seed: seed)
    let known = nodesKnownToClient(simulation)
    let time = simulation.now
    simulation.kill(0)
    expectSilence(of: &simulation, for: .seconds(row.seconds), atMost: .milliseconds(700))
    try simulation.boot(0)
    expectSilence(of: &simulation, for: .seconds(6), atMost: .milliseconds(20))
    #expect(simulation.moves.allSatisfy { $0.time <= time || known[$0.address] == $0.node })
    #expect(nodesKnownToClient(simulation) == known)
    #expect(simulation.isAsItShouldBe, "\(simulation.picture)")
  }

  @Test(arguments: 0..<5 as Range<UInt64>, [2, 3, 5])
  func `The addresses of a node without power answer within a second (long)`(
    seed: UInt64, nodes: Int
  ) throws {
    var simulation = try cluster(nodes, seed: seed)
    simulation.cutPower(1)
    expectSilence(of: &simulation, for: .seconds(10), atMost: .seconds(1))
    #expect(simulation.isAsItShouldBe, "\(simulation.picture)")
    try simulation.boot(1)
    _ = simulation.run(until: \.isAsItShouldBe, within: .seconds(12))
    expectSilence(of: &simulation, for: .seconds(10), atMost: .zero)
    #expect(simulation.isAsItShouldBe, "\(simulation.picture)")
  }

  @Test(arguments: 0..<5 as Range<UInt64>)
  func `A node that dies while its speaker restarts is replaced at once`(seed: UInt64) throws {
    var simulation = try cluster(3, seed: seed)
    simulation.terminate(0, after: .milliseconds(300))
    simulation.run(for: .seconds(3))
    simulation.cutPower(0)
    expectSilence(of: &simulation, for: .seconds(10), atMost: .milliseconds(600))
    #expect(simulation.isAsItShouldBe, "\(simulation.picture)")
  }

  @Test(arguments: 0..<5 as Range<UInt64>)
  func `Another node helps when the helper dies`(seed: UInt64) throws {
    var simulation = try cluster(4, seed: seed)
    simulation.terminate(0, after: .milliseconds(300))
    simulation.run(for: .seconds(3))
    simulation.cutPower(1)
    expectSilence(of: &simulation, for: .seconds(10), atMost: .seconds(1))
    try simulation.boot(0)
    _ = simulation.run(until: \.isAsItShouldBe, within: .seconds(5))
    #expect(simulation.isAsItShouldBe, "\(simulation.picture)")
  }

  @Test(arguments: 0..<5 as Range<UInt64>)
  func `A speaker that stays away loses its addresses after half a minute`(seed: UInt64) throws {
    var simulation = try cluster(3, seed: seed)
    simulation.kill(0)
    expectSilence(of: &simulation, for: .seconds(25), atMost: .milliseconds(700))
    #expect(!simulation.isAsItShouldBe)
    expectSilence(of: &simulation, for: .seconds(10), atMost: .milliseconds(20))
    #expect(simulation.isAsItShouldBe, "\(simulation.picture)")
  }

  @Test(arguments: 0..<5 as Range<UInt64>)
  func `An address follows its endpoints while the speaker of its node is away`(
    seed: UInt64
  ) throws {
    var simulation = try cluster(3, seed: seed)
    simulation.kill(0)
    simulation.run(for: .seconds(2))
    for service in simulation.services.keys { simulation.setEndpoint(false, of: service) }
    simulation.run(for: .seconds(1))
    #expect(simulation.services.values.allSatisfy { !simulation.isAnswered($0.address) })
  }

  @Test(arguments: 0..<5 as Range<UInt64>)
  func `A node that comes back with another hardware address is found there`(seed: UInt64) throws {
    var simulation = try cluster(3, seed: seed)
    simulation.terminate(0, after: .milliseconds(300))
    simulation.run(for: .seconds(2))
    simulation.setInterface(of: 0, isPresent: true)
    try simulation.boot(0)
    simulation.run(for: .seconds(8))
    #expect(simulation.isAsItShouldBe, "\(simulation.picture)")
    for service in simulation.services.values {
      #expect(
        simulation.nodeKnownToClient(for: service.address)
          == simulation.owners(of: service.address).first)
    }
  }
}
