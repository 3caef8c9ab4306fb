import SeededRandomness
import Testing

@testable import Membership

/// Checks gossip traffic and failure detection time in a cluster that is too large to run on one machine.
@Suite struct LargeClusterTests {
  private static func makeCluster(profile: SimulatedProfile, nodeCount count: Int) throws
    -> Simulation
  {
    var simulation = try Simulation(nodes: count, parameters: profile.parameters, seed: 1)
    for node in 0..<count {
      try simulation.boot(node, peers: 0..<3)
      simulation.run(for: .milliseconds(10))
    }
    return simulation
  }

  @Suite struct Long {
    @Test(arguments: [SimulatedProfile.lan, .fast])
    func `Low traffic and timely detection`(profile: SimulatedProfile) throws {
      let count = 100
      var simulation = try LargeClusterTests.makeCluster(profile: profile, nodeCount: count)
      try simulation.run(
        until: { simulation in
          simulation.nodes.allSatisfy { node in
            node.stateMachine?.members.count(where: \.state.isPresent) == count
          }
        }, within: .seconds(60))
      simulation.run(for: .seconds(10))
      simulation.clearEvents()

      _ = simulation.takeBytesSent()
      let time = 30
      simulation.run(for: .seconds(time))
      let rate = simulation.takeBytesSent() / count / time
      #expect(simulation.allDepartures == [])

      let death = simulation.now
      simulation.powerOff(count / 2)
      simulation.run(for: profile == .lan ? .seconds(40) : .seconds(8))
      let delays = simulation.departures(of: count / 2, since: death).map(\.delay).sorted()
      #expect(delays.count == count - 1)
      #expect(simulation.allDepartures.count == count - 1)
      let last = try #require(delays.last)
      // The limits are twice the values measured with 100 nodes.
      #expect(rate < (profile == .lan ? 700 : 2100))
      #expect(last < (profile == .lan ? .seconds(35) : .seconds(5)))
    }
  }
}
