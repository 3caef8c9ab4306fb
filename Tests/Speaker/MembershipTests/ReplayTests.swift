import SeededRandomness
import Testing

@testable import Membership

/// Tests a replay attack, in which an attacker without the key records a cluster's datagrams and resends them. The
/// replayed datagrams still decrypt successfully.
struct ReplayTests {
  @Test(arguments: 0..<sampleSize(of: 5))
  func `Replayed datagrams change nothing`(seed: Int) throws {
    let key = try #require(GossipKey(bytes: Array(repeating: 7, count: 32)))
    let count = 3
    var simulation = try Simulation(nodes: count, parameters: .fast, seed: seed) {
      configuration, _ in configuration.keys = [key]
    }
    simulation.recordedDatagrams = []
    for node in 0..<count { try simulation.boot(node) }
    try simulation.run(until: { $0.isConverged }, within: .seconds(30))
    // The recording includes a leave, a death and a false accusation.
    simulation.callStateMachine(of: 2) { stateMachine, now, generator in
      stateMachine.leave(now: now, using: &generator)
    }
    simulation.run(for: .seconds(1))
    simulation.kill(2)
    try simulation.boot(2)
    try simulation.run(until: { $0.isConverged }, within: .seconds(5))
    simulation.powerOff(1)
    simulation.run(for: .seconds(5))
    try simulation.boot(1)
    try simulation.run(until: { $0.isConverged }, within: .seconds(5))
    simulation.pause(1)
    simulation.run(for: .milliseconds(400))
    simulation.resume(1, timersFirst: true)
    simulation.run(for: .seconds(5))
    #expect(simulation.isConverged)

    let recorded = try #require(simulation.recordedDatagrams)
    simulation.recordedDatagrams = nil
    simulation.clearEvents()
    let incarnations = simulation.incarnations
    let unknownHost = try address("10.0.0.66")
    for bytes in recorded.shuffled(using: &simulation.randomness) {
      for node in 0..<count {
        simulation.callStateMachine(of: node) { stateMachine, now, generator in
          stateMachine.receive(datagram: bytes, from: unknownHost, now: now, using: &generator)
        }
      }
      #expect(simulation.isConverged)
    }
    simulation.run(for: .seconds(10))
    #expect(recorded.count > 100)
    #expect(simulation.isConverged)
    #expect(simulation.allDepartures.isEmpty)
    #expect(simulation.incarnations == incarnations)
  }
}

extension Simulation {
  /// The incarnation of each member, as seen by each node.
  fileprivate var incarnations: [[UInt32]] {
    nodes.map { $0.stateMachine?.members.sorted { $0.name < $1.name }.map(\.incarnation) ?? [] }
  }
}
