import SeededRandomness
import Testing

@testable import Membership

/// Tests mixed clusters. Some members use metadata or the fast profile. The others, like upstream speakers, have no
/// metadata and use the memberlist defaults.
struct MixedClusterTests {
  private func makeMixedCluster(seed: Int) throws -> Simulation {
    try Simulation.converged(nodes: 6, parameters: .lan, seed: seed) { configuration, index in
      guard index % 2 == 0 else { return }
      let compresses = configuration.parameters.isCompressionEnabled
      configuration.parameters = .fast
      configuration.parameters.isCompressionEnabled = compresses
    }
  }

  @Test(arguments: 0..<sampleSize(of: 5)) func `LAN-profile members keep up with fast ones`(
    seed: Int
  ) throws {
    var simulation = try makeMixedCluster(seed: seed)
    simulation.network.lossRate = 0.02
    simulation.run(for: .seconds(120))
    #expect(simulation.allDepartures == [])
  }

  @Test(arguments: 0..<sampleSize(of: 5)) func `Fast members notify the others of a death`(
    seed: Int
  ) throws {
    for victim in 0...1 {
      var simulation = try makeMixedCluster(seed: seed)
      let time = simulation.now
      simulation.powerOff(victim)
      simulation.run(for: .seconds(10))
      let delays = simulation.departures(of: victim, since: time).map(\.delay)
      #expect(delays.count == 5)
      #expect(delays.allSatisfy { $0 < .seconds(2) }, "\(delays)")
      #expect(simulation.allDepartures.count == 5)
    }
  }

  private static let maximumSizeMetadata = (0..<Limits.maximumMetadataSize).map {
    UInt8(truncatingIfNeeded: $0 * 7)
  }

  @Test(arguments: SimulatedProfile.allCases, 0..<sampleSize(of: 3))
  func `Only some members have metadata`(profile: SimulatedProfile, seed: Int) throws {
    var simulation = try Simulation.converged(
      nodes: 6, parameters: profile.parameters, seed: seed
    ) { configuration, index in
      if index % 2 == 0 { configuration.metadata = Self.maximumSizeMetadata }
    }
    func expectMetadata(_ changed: [UInt8]? = nil) {
      for node in simulation.nodes {
        for member in node.stateMachine?.members ?? [] {
          let index = simulation.nodes.firstIndex { $0.configuration.name == member.name } ?? 0
          let expected =
            index % 2 == 1
            ? [] : index == 2 ? changed ?? Self.maximumSizeMetadata : Self.maximumSizeMetadata
          #expect(member.metadata == expected)
        }
      }
    }
    expectMetadata()
    // Missing metadata is forwarded as it was received: as nil rather than as an empty value.
    for node in simulation.nodes {
      #expect(node.stateMachine?.table["node1"]?.wireMetadata == nil)
    }

    simulation.callStateMachine(of: 2) { stateMachine, now, generator in
      (try? stateMachine.setMetadata([1, 2, 3], now: now, using: &generator)) ?? []
    }
    simulation.run(for: profile.parameters.gossipInterval * 40)
    expectMetadata([1, 2, 3])
    // Tables are exchanged a few times, and the membership stays the same.
    simulation.run(for: .seconds(200))
    #expect(simulation.allDepartures == [])
    expectMetadata([1, 2, 3])

    // A member of each kind is detected as dead and then rejoins.
    for index in [1, 4] {
      simulation.kill(index)
      simulation.run(for: profile.parameters.probeInterval * 40)
      #expect(simulation.isConverged)
      try simulation.boot(index)
      try simulation.run(until: { $0.isConverged }, within: .seconds(5))
    }
    simulation.run(for: profile.parameters.gossipInterval * 40)
    #expect(simulation.isConverged)
  }
}
