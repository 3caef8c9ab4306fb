import Foundation
import Membership
import NetworkAddresses
import SpeakerSimulation
import SeededRandomness
import Testing

/// Returns a cluster that has converged, so that every address has its owner.
private func makeConvergedCluster(
  _ nodes: Int, services: Int = 12,
  peerIdentification: SpeakerSimulation.PeerIdentification = .nodeAddresses, seed: UInt64
) throws -> SpeakerSimulation {
  var simulation = SpeakerSimulation(
    nodes: nodes, services: services, peerIdentification: peerIdentification, seed: seed)
  for node in 0..<nodes { try simulation.boot(node) }
  runToConvergence(&simulation, within: .seconds(10))
  simulation.run(for: .seconds(8))
  #expect(simulation.hasExpectedOwners, "\(simulation.ownershipSummary)")
  return simulation
}

private func runToConvergence(_ simulation: inout SpeakerSimulation, within limit: Duration) {
  let isSettled = simulation.run(until: \.hasExpectedOwners, within: limit)
  #expect(isSettled, "\(simulation.ownershipSummary)")
}

@Suite struct SpeakerSimulationTests {
  @Test(arguments: SkippedWorkScenario.Mode.allCases, 0..<sampleSize(of: 12 as UInt64))
  func `Skipping work never changes a decision`(mode: SkippedWorkScenario.Mode, seed: UInt64) throws
  {
    var scenario = SkippedWorkScenario(mode, seed: seed)
    let comparisonCount = try scenario.run()
    #expect(comparisonCount > 0)
  }

  /// A probe starts half a second before the network heals, and causes a suspicion seven seconds later.
  @Test func `A cluster becomes quiet after a probe that outlasts the fault`() throws {
    _ = try FaultScenario.run(seed: 2_080_800_109)
  }

  @Test(arguments: 0..<sampleSize(of: 5 as UInt64))
  func `The addresses of a crashed node fail over within two seconds`(seed: UInt64) throws {
    var simulation = try makeConvergedCluster(3, seed: seed)
    simulation.cutPower(0)
    runToConvergence(&simulation, within: .seconds(2))
  }

  @Test(arguments: 0..<sampleSize(of: 5 as UInt64))
  func `Losing a node does not move the addresses of other nodes`(seed: UInt64) throws {
    var simulation = try makeConvergedCluster(4, seed: seed)
    let lost = simulation.services.values.map(\.address).filter { simulation.owners(of: $0) == [1] }
    let time = simulation.now
    simulation.kill(1)
    simulation.run(for: .seconds(10))
    let moved = simulation.moves.filter { $0.time > time }.map(\.address)
    #expect(Set(moved) == Set(lost))
    #expect(moved.count == lost.count)
  }

  @Test(arguments: 0..<sampleSize(of: 5 as UInt64))
  func `A starting node does not answer for addresses that other nodes own`(seed: UInt64) throws {
    var simulation = try makeConvergedCluster(3, seed: seed)
    for node in 0..<3 {
      simulation.kill(node)
      simulation.run(for: .seconds(5))
      let time = simulation.now
      try simulation.boot(node)
      simulation.run(for: .seconds(10))
      for move in simulation.moves where move.time > time {
        #expect(move.node == node)
        #expect(simulation.leader(of: move.address, among: [0, 1, 2]) == node)
      }
      #expect(simulation.hasExpectedOwners, "\(simulation.ownershipSummary)")
    }
  }

  @Test(arguments: 0..<sampleSize(of: 5 as UInt64))
  func `Every address has an owner while a node shuts down gracefully`(seed: UInt64) throws {
    var simulation = try makeConvergedCluster(3, seed: seed)
    simulation.terminate(2)
    for _ in 0..<400 {
      simulation.run(for: .milliseconds(10))
      for service in simulation.services.values {
        #expect(!simulation.owners(of: service.address).isEmpty)
      }
    }
    #expect(simulation.hasExpectedOwners)
  }

  @Test(arguments: 0..<sampleSize(of: 5 as UInt64))
  func `A node whose link goes down transfers all its addresses using gossip`(seed: UInt64) throws {
    var simulation = try makeConvergedCluster(3, seed: seed)
    simulation.setLink(of: 1, isUp: false)
    let isMoved = simulation.run(
      until: { simulation in
        simulation.services.values.allSatisfy { service in
          simulation.owners(of: service.address)
            == [simulation.leader(of: service.address, among: [0, 2])]
        }
      }, within: .milliseconds(800))
    #expect(isMoved, "\(simulation.ownershipSummary)")
    simulation.setLink(of: 1, isUp: true)
    runToConvergence(&simulation, within: .seconds(2))
  }

  @Test(arguments: 0..<sampleSize(of: 5 as UInt64), SpeakerSimulation.PeerIdentification.allCases)
  func `Each address has one owner when gossip is partitioned but the link is shared`(
    seed: UInt64, peerIdentification: SpeakerSimulation.PeerIdentification
  ) throws {
    var simulation = try makeConvergedCluster(4, peerIdentification: peerIdentification, seed: seed)
    simulation.network.partition([0, 1], from: [2, 3])
    // The nodes cannot probe each other, so they may have to wait until Kubernetes would have noticed a failure.
    simulation.run(for: .seconds(20))
    // Gossip alone would make each partition announce all addresses, but each sees the other's announcements on the
    // link.
    let moveCount = simulation.moves.count
    for _ in 0..<20 {
      simulation.run(for: .seconds(1))
      #expect(
        simulation.services.values.allSatisfy { simulation.owners(of: $0.address).count == 1 })
    }
    #expect(simulation.moves.count == moveCount)
    #expect(simulation.conflictCount == 0)
  }

  @Test(arguments: SpeakerSimulation.PeerIdentification.allCases)
  func `A host that claims every address blocks only new addresses, and only until it stops`(
    peerIdentification: SpeakerSimulation.PeerIdentification
  ) throws {
    var simulation = try makeConvergedCluster(
      3, services: 1, peerIdentification: peerIdentification, seed: 2)
    let announced = try #require(simulation.services.values.first?.address)
    simulation.addService()
    for _ in 0..<200 {
      for address in simulation.services.values.map(\.address) {
        simulation.forgeClaim(for: address, as: 9, spoofsMACAddress: false)
      }
      simulation.run(for: .milliseconds(100))
      #expect(simulation.owners(of: announced).count == 1)
    }
    runToConvergence(&simulation, within: .seconds(2))
  }

  /// A node that mistook another speaker for a conflicting host would abandon the address.
  @Test(arguments: 0..<sampleSize(of: 5 as UInt64), SpeakerSimulation.PeerIdentification.allCases)
  func `No address is lost when an interface appears on all nodes at about the same time`(
    seed: UInt64, peerIdentification: SpeakerSimulation.PeerIdentification
  ) throws {
    var simulation = try makeConvergedCluster(
      3, services: 4, peerIdentification: peerIdentification, seed: seed)
    for node in 0..<3 { simulation.setInterface(of: node, isPresent: false) }
    for _ in 0..<8 { simulation.addService() }
    simulation.run(for: .seconds(2))
    for node in 0..<3 {
      simulation.setInterface(of: node, isPresent: true)
      // During this delay, the earlier nodes announce addresses that will later move to the remaining nodes.
      simulation.run(for: .milliseconds(node == 0 ? 350 : 50))
    }
    runToConvergence(&simulation, within: .seconds(5))
    simulation.run(for: .seconds(5))
    #expect(simulation.hasExpectedOwners, "\(simulation.ownershipSummary)")
    #expect(simulation.conflictCount == 0)
  }

  @Test(arguments: 0..<sampleSize(of: 5 as UInt64))
  func `Nodes that gossip over different IP families share the addresses`(seed: UInt64) throws {
    var simulation = SpeakerSimulation(
      nodes: 4, services: 12, mixesFamilies: true, seed: seed)
    for node in 0..<4 { try simulation.boot(node) }
    runToConvergence(&simulation, within: .seconds(10))
    simulation.kill(1)
    runToConvergence(&simulation, within: .seconds(5))
    try simulation.boot(1)
    runToConvergence(&simulation, within: .seconds(5))
    #expect(simulation.conflictCount == 0)
  }

  @Test(arguments: 0..<sampleSize(of: 5 as UInt64))
  func `A node rejoins the cluster when its kernel stops rejecting gossip`(seed: UInt64)
    throws
  {
    var simulation = try makeConvergedCluster(3, seed: seed)
    simulation.network.sendRejectingNodes = [0]
    simulation.run(for: .seconds(5))
    simulation.heal()
    runToConvergence(&simulation, within: .seconds(12))
  }

  @Test(arguments: 0..<sampleSize(of: 3 as UInt64))
  func `A node that loses the API server keeps its announcements`(seed: UInt64) throws {
    var simulation = try makeConvergedCluster(3, seed: seed)
    simulation.network.apiDisconnectedNodes = [0, 1, 2]
    let (moves, frames) = (simulation.moves.count, simulation.gratuitousFrameCount)
    for service in simulation.services.keys { simulation.setEndpoint(false, of: service) }
    simulation.run(for: .seconds(60))
    #expect(simulation.moves.count == moves && simulation.gratuitousFrameCount == frames)
    simulation.heal()
    runToConvergence(&simulation, within: .seconds(1))
  }

  /// Runs `body` on its own thread. It takes about a minute and would otherwise occupy one of the few cooperative
  /// threads that other tests need.
  private static func runOnDedicatedThread(_ body: @escaping @Sendable () -> [String]) async
    -> [String]
  {
    await withCheckedContinuation { continuation in
      Thread.detachNewThread { continuation.resume(returning: body()) }
    }
  }

  @Suite struct Long {
    /// The dead node would be the leader for some addresses, and only the API server can confirm that it is dead.
    @Test(arguments: SpeakerSimulation.PeerIdentification.allCases, [false, true])
    func `Two forged frames per second do not stop announcements`(
      peerIdentification: SpeakerSimulation.PeerIdentification, spoofsMACAddress: Bool
    ) throws {
      for impersonated in 0..<4 {
        var simulation = try makeConvergedCluster(
          4, peerIdentification: peerIdentification, seed: 1)
        simulation.cutPower(0)
        simulation.run(for: .seconds(2))
        let addresses = simulation.services.values.map(\.address)
        var silence: [IPAddress: Duration] = [:]
        for tick in 0..<600 {
          if tick % 5 == 0 {
            for address in addresses {
              simulation.forgeClaim(
                for: address, as: impersonated, spoofsMACAddress: spoofsMACAddress)
            }
          }
          simulation.run(for: .milliseconds(100))
          for address in addresses where simulation.owners(of: address).isEmpty {
            silence[address, default: .zero] += .milliseconds(100)
          }
        }
        #expect(silence.values.allSatisfy { $0 <= .seconds(1) }, "as \(impersonated): \(silence)")
        #expect(simulation.lostAddressCount == 0)
        simulation.run(for: .seconds(20))
        #expect(simulation.hasExpectedOwners, "\(simulation.ownershipSummary)")
      }
    }

    /// A failure message includes the seed.
    @Test func `Randomized fault scenarios converge`() async throws {
      let count = SimulationSettings.count
      let first = SimulationSettings.firstSeed
      await withTaskGroup(of: Void.self) { group in
        for worker in 0..<2 as Range<UInt64> {
          group.addTask {
            let failures = await SpeakerSimulationTests.runOnDedicatedThread {
              stride(from: first + worker, to: first + count, by: 2).compactMap { seed in
                do {
                  _ = try FaultScenario.run(seed: seed)
                  try seed % 4 < 2
                    ? RestartScenario.run(seed: seed) : ComparisonScenario.run(seed: seed)
                  return nil
                } catch {
                  return "\(error)"
                }
              }
            }
            for failure in failures { Issue.record("\(failure)") }
          }
        }
      }
    }
  }
}
