import Membership
import NetworkAddresses
import SpeakerSimulation
import SeededRandomness
import Testing

private func makeConvergedCluster(_ nodes: Int, seed: UInt64) throws -> SpeakerSimulation {
  var parameters = MemberlistParameters.lan
  parameters.unreachableTimeout = .zero
  var simulation = SpeakerSimulation(
    nodes: nodes, services: 12, parameters: parameters, usesGracefulRestart: true, seed: seed)
  simulation.hasLinkAddresses = true
  for node in 0..<nodes { try simulation.boot(node) }
  _ = simulation.run(until: \.hasExpectedOwners, within: .seconds(10))
  simulation.run(for: .seconds(10))
  #expect(simulation.hasExpectedOwners, "\(simulation.ownershipSummary)")
  return simulation
}

private func nodesCachedByClient(_ simulation: SpeakerSimulation) -> [IPAddress: Int] {
  simulation.services.values.reduce(into: [:]) { known, service in
    known[service.address] = simulation.nodeCachedByClient(for: service.address)
  }
}

/// Runs for `duration` and expects that no address is unanswered for longer than `limit`.
private func expectOutage(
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
  #expect(longest <= limit, "\(simulation.ownershipSummary)", sourceLocation: sourceLocation)
}

/// Tests graceful restart, in which speakers probe the kernels of silent nodes. The tests use memberlist's default
/// timing and an unreachable timeout of zero.
@Suite struct GracefulRestartTests {
  @Test(arguments: 0..<sampleSize(of: 5 as UInt64))
  func `A node that fails while its speaker restarts is replaced immediately`(seed: UInt64) throws {
    var simulation = try makeConvergedCluster(3, seed: seed)
    simulation.terminate(0)
    simulation.run(for: .seconds(3))
    simulation.cutPower(0)
    expectOutage(of: &simulation, for: .seconds(10), atMost: .milliseconds(600))
    #expect(simulation.hasExpectedOwners, "\(simulation.ownershipSummary)")
  }

  @Test(arguments: 0..<sampleSize(of: 5 as UInt64))
  func `A third node answers for a restarting speaker if its helper fails`(seed: UInt64) throws {
    var simulation = try makeConvergedCluster(4, seed: seed)
    simulation.terminate(0)
    simulation.run(for: .seconds(3))
    simulation.cutPower(1)
    expectOutage(of: &simulation, for: .seconds(10), atMost: .seconds(1))
    try simulation.boot(0)
    _ = simulation.run(until: \.hasExpectedOwners, within: .seconds(5))
    #expect(simulation.hasExpectedOwners, "\(simulation.ownershipSummary)")
  }

  @Test(arguments: 0..<sampleSize(of: 5 as UInt64))
  func `A speaker that does not return loses its addresses after 30 seconds`(seed: UInt64) throws {
    var simulation = try makeConvergedCluster(3, seed: seed)
    simulation.kill(0)
    expectOutage(of: &simulation, for: .seconds(25), atMost: .milliseconds(700))
    #expect(!simulation.hasExpectedOwners)
    expectOutage(of: &simulation, for: .seconds(10), atMost: .milliseconds(20))
    #expect(simulation.hasExpectedOwners, "\(simulation.ownershipSummary)")
  }

  @Test(arguments: 0..<sampleSize(of: 5 as UInt64))
  func `An address is withdrawn when it loses its endpoints while its owner's speaker is down`(
    seed: UInt64
  ) throws {
    var simulation = try makeConvergedCluster(3, seed: seed)
    simulation.kill(0)
    simulation.run(for: .seconds(2))
    for service in simulation.services.keys { simulation.setEndpoint(false, of: service) }
    simulation.run(for: .seconds(1))
    #expect(simulation.services.values.allSatisfy { !simulation.isAnswered($0.address) })
  }

  @Test(arguments: 0..<sampleSize(of: 5 as UInt64))
  func `The client learns the new MAC address of a node that restarts`(seed: UInt64) throws {
    var simulation = try makeConvergedCluster(3, seed: seed)
    simulation.terminate(0)
    simulation.run(for: .seconds(2))
    simulation.setInterface(of: 0, isPresent: true)
    try simulation.boot(0)
    simulation.run(for: .seconds(8))
    #expect(simulation.hasExpectedOwners, "\(simulation.ownershipSummary)")
    for service in simulation.services.values {
      #expect(
        simulation.nodeCachedByClient(for: service.address)
          == simulation.owners(of: service.address).first)
    }
  }

  @Suite struct Long {
    @Test(arguments: 0..<sampleSize(of: 5 as UInt64), [2, 3, 5])
    func `A rolling restart moves no address and leaves none unanswered`(
      seed: UInt64, nodes: Int
    ) throws {
      var simulation = try makeConvergedCluster(nodes, seed: seed)
      let known = nodesCachedByClient(simulation)
      let time = simulation.now
      for node in 0..<nodes {
        simulation.terminate(node)
        expectOutage(of: &simulation, for: .seconds(4), atMost: .milliseconds(20))
        try simulation.boot(node)
        expectOutage(of: &simulation, for: .seconds(6), atMost: .milliseconds(20))
      }
      #expect(nodesCachedByClient(simulation) == known)
      #expect(simulation.moves.allSatisfy { $0.time <= time || known[$0.address] == $0.node })
      #expect(simulation.hasExpectedOwners, "\(simulation.ownershipSummary)")
    }

    /// The kubelet restarts a speaker immediately after the first crash, but waits 10 seconds after the second. By then,
    /// gossip has declared the speaker dead.
    @Test(
      arguments: 0..<sampleSize(of: 10 as UInt64),
      [(2, 3), (3, 3), (5, 3), (3, 13), (3, 22), (5, 13)])
    func `A crashed speaker keeps its addresses and other nodes soon answer on its behalf`(
      seed: UInt64, row: (nodes: Int, seconds: Int)
    ) throws {
      var simulation = try makeConvergedCluster(row.nodes, seed: seed)
      let known = nodesCachedByClient(simulation)
      let time = simulation.now
      simulation.kill(0)
      expectOutage(of: &simulation, for: .seconds(row.seconds), atMost: .milliseconds(700))
      try simulation.boot(0)
      expectOutage(of: &simulation, for: .seconds(6), atMost: .milliseconds(20))
      #expect(simulation.moves.allSatisfy { $0.time <= time || known[$0.address] == $0.node })
      #expect(nodesCachedByClient(simulation) == known)
      #expect(simulation.hasExpectedOwners, "\(simulation.ownershipSummary)")
    }

    @Test(arguments: 0..<sampleSize(of: 5 as UInt64), [2, 3, 5])
    func `The addresses of a node that loses power fail over within a second`(
      seed: UInt64, nodes: Int
    ) throws {
      var simulation = try makeConvergedCluster(nodes, seed: seed)
      simulation.cutPower(1)
      expectOutage(of: &simulation, for: .seconds(10), atMost: .seconds(1))
      #expect(simulation.hasExpectedOwners, "\(simulation.ownershipSummary)")
      try simulation.boot(1)
      _ = simulation.run(until: \.hasExpectedOwners, within: .seconds(12))
      expectOutage(of: &simulation, for: .seconds(10), atMost: .zero)
      #expect(simulation.hasExpectedOwners, "\(simulation.ownershipSummary)")
    }
  }
}
