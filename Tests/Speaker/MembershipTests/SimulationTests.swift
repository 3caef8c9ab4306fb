import SeededRandomness
import Testing

@testable import Membership

/// Checks cluster invariants in seeded simulations of healthy and lossy networks.
struct SimulationTests {
  // MARK: Convergence

  @Test(arguments: [2, 3, 5, 20], 0..<sampleSize(of: 3))
  func `All members discover each other`(count: Int, seed: Int) throws {
    var simulation = try Simulation(nodes: count, seed: seed)
    for node in 0..<count {
      try simulation.boot(node)
      simulation.run(for: .milliseconds(500))
    }
    try simulation.run(until: { $0.isConverged }, within: .seconds(2))
    for node in simulation.nodes {
      let joined = node.reportedEvents.filter { if case .joined = $0.event { true } else { false } }
      #expect(joined.count == count - 1)
    }
  }

  @Test(arguments: 0..<sampleSize(of: 5))
  func `All members discover each other with 20 percent datagram loss`(seed: Int) throws {
    var simulation = try Simulation(nodes: 8, seed: seed)
    simulation.network.lossRate = 0.2
    for node in 0..<8 { try simulation.boot(node) }
    try simulation.run(until: { $0.isConverged }, within: .seconds(20))
  }

  @Test(arguments: 0..<sampleSize(of: 3))
  func `Clusters with different keys or labels do not merge`(seed: Int) throws {
    let keys = [1, 2].compactMap { GossipKey(bytes: Array(repeating: $0, count: 32)) }
    var simulation = try Simulation(nodes: 6, seed: seed) { configuration, index in
      // The clusters are nodes 0 and 1, 2 and 3, and 4 and 5.
      configuration.keys = index < 4 ? [keys[0]] : [keys[1]]
      configuration.label = index < 2 ? "blue" : ""
    }
    for node in 0..<6 { try simulation.boot(node) }
    simulation.run(for: .seconds(60))
    for index in 0..<6 {
      #expect(simulation.nodes[index].presentMembers == ["node\(index & ~1)", "node\(index | 1)"])
    }
  }

  @Test(arguments: 0..<sampleSize(of: 3))
  func `Key rotation causes no membership events`(seed: Int) throws {
    let keys = try [1, 2].map {
      try #require(GossipKey(bytes: Array(repeating: UInt8($0), count: 32)))
    }
    var simulation = try Simulation.converged(nodes: 5, seed: seed) { configuration, _ in
      configuration.keys = [keys[0]]
      // Every speaker of this implementation has metadata.
      configuration.metadata = [1]
    }
    for ring in [[keys[0], keys[1]], [keys[1], keys[0]], [keys[1]]] {
      for node in 0..<5 {
        simulation.callStateMachine(of: node) { stateMachine, _, _ in
          stateMachine.setKeys(ring)
          return []
        }
        simulation.run(for: .seconds(7))
      }
    }
    for node in simulation.nodes {
      for (_, event) in node.reportedEvents {
        Issue.record("\(node.configuration.name): \(event)")
      }
    }
  }

  // MARK: No false positives

  @Test(arguments: SimulatedProfile.allCases, 0..<2)
  func `No member is declared dead without faults`(profile: SimulatedProfile, seed: Int) throws {
    var simulation = try Simulation.converged(
      nodes: 5, parameters: profile.parameters, seed: seed)
    simulation.run(for: profile.parameters.probeInterval * 300)
    #expect(simulation.allDepartures == [])
    for node in simulation.nodes { #expect(node.reportedEvents.isEmpty) }
  }

  @Test(arguments: [SimulatedProfile.lan, .fast], 0..<sampleSize(of: 3))
  func `No member is declared dead at 10 percent loss`(profile: SimulatedProfile, seed: Int)
    throws
  {
    var simulation = try Simulation.converged(
      nodes: 5, parameters: profile.parameters, seed: seed)
    simulation.network.lossRate = 0.1
    simulation.run(for: profile.parameters.probeInterval * 300)
    #expect(simulation.allDepartures == [])
  }

  @Test(arguments: 0..<sampleSize(of: 5))
  func `Indirect pings keep a member alive when one path is broken`(seed: Int) throws {
    var simulation = try Simulation.converged(nodes: 4, seed: seed)
    simulation.network.partition([0], from: [1])
    simulation.run(for: .seconds(120))
    #expect(simulation.allDepartures == [])
  }

  @Test(arguments: 0..<sampleSize(of: 5))
  func `TCP pings keep a member alive when UDP is blocked`(seed: Int) throws {
    var simulation = try Simulation.converged(nodes: 2, seed: seed)
    simulation.network.partition([0], from: [1])
    simulation.network.blockedStreams = []
    simulation.run(for: .seconds(120))
    #expect(simulation.allDepartures == [])
    let matchingEvents = simulation.nodes[0].reportedEvents.filter {
      if case .reachableOnlyOverTCP = $0.event { true } else { false }
    }
    #expect(matchingEvents.count > 50)
  }

  // MARK: Metadata

  @Test(arguments: 0..<sampleSize(of: 5))
  func `Changed metadata reaches all members`(seed: Int) throws {
    var simulation = try Simulation.converged(nodes: 10, seed: seed)
    simulation.callStateMachine(of: 4) { stateMachine, now, generator in
      (try? stateMachine.setMetadata([1, 2, 3], now: now, using: &generator)) ?? []
    }
    simulation.run(for: .seconds(5))
    for (index, node) in simulation.nodes.enumerated() {
      let member = try #require(node.stateMachine?.members.first { $0.name == "node4" })
      #expect(member.metadata == [1, 2, 3])
      #expect(node.reportedEvents.map(\.event) == (index == 4 ? [] : [.updated(member)]))
    }
  }

  /// With gossip alone, one change in twenty would miss a member at this cluster size until the next push/pull.
  @Test func `No metadata change misses a member`() throws {
    var simulation = try Simulation.converged(nodes: 9, seed: 1)
    for change in 0..<200 as Range<UInt8> {
      let index = Int(change) % 9
      simulation.callStateMachine(of: index) { stateMachine, now, generator in
        (try? stateMachine.setMetadata([change], now: now, using: &generator)) ?? []
      }
      simulation.run(for: .seconds(1))
      let reported = simulation.nodes.map { node in
        node.stateMachine?.members.first { $0.name == "node\(index)" }?.metadata
      }
      #expect(reported == Array(repeating: [change], count: 9))
    }
  }

  @Test(arguments: 0..<sampleSize(of: 3))
  func `The same seed produces the same run`(seed: Int) throws {
    func run() throws -> [String] {
      var simulation = try Simulation.converged(nodes: 5, seed: seed)
      simulation.network.lossRate = 0.3
      simulation.kill(1)
      simulation.run(for: .seconds(60))
      return simulation.nodes.flatMap { node in
        node.reportedEvents.map { "\($0.time - simulation.start) \($0.event)" }
      }
    }
    let first = try run()
    #expect(!first.isEmpty)
    #expect(try run() == first)
  }
}
