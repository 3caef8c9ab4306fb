import Membership
import NetworkAddresses
import SpeakerSimulation
import Testing

/// Tests failover from nodes that stop serving traffic while their kernel still responds. Also tests similar situations
/// that must not cause a failover.
@Suite struct ServingTests {
  private struct Cluster {
    var simulation: SpeakerSimulation
    /// A node that owns an address.
    var owner: Int

    init(_ nodes: Int, seed: UInt64, rejectsProbes: Bool = false) throws {
      simulation = SpeakerSimulation(
        nodes: nodes, services: 6, parameters: .lan, usesGracefulRestart: true, seed: seed)
      simulation.hasLocalTrafficPolicy = true
      simulation.hasLinkAddresses = true
      simulation.workloads.rejectsProbes = rejectsProbes
      for node in 0..<nodes { try simulation.boot(node) }
      simulation.run(for: .seconds(8) + .milliseconds(seed * 137 % 1000))
      try #require(simulation.hasExpectedOwners)
      let address = try #require(simulation.services.values.map(\.address).min())
      owner = try #require(simulation.owners(of: address).first)
    }

    mutating func runUntilServingResumes(within limit: Duration) -> Bool {
      !simulation.isEverythingServed && simulation.run(until: \.isEverythingServed, within: limit)
    }

    mutating func runUntilOwnersRecover() -> Bool {
      simulation.run(until: \.hasExpectedOwners, within: .seconds(20))
    }

    /// Runs `body` and returns the resulting changes of address ownership.
    mutating func moves(
      during body: (inout SpeakerSimulation, _ owner: Int) throws -> Void
    ) rethrows -> [SpeakerSimulation.Move] {
      let before = simulation
      try body(&simulation, owner)
      return simulation.moves.dropFirst(before.moves.count).filter {
        before.owners(of: $0.address) != [$0.node]
      }
    }
  }

  private static let clusterCases: [(nodes: Int, seed: UInt64)] = [(2, 0), (3, 1), (3, 2), (5, 3)]

  /// The control needs a third node. A killed speaker is not replaced before gossip declares it dead, as with upstream.
  @Test(arguments: clusterCases.filter { $0.nodes > 2 }, [true, false])
  func `Addresses leave a node whose containers have stopped`(
    row: (nodes: Int, seed: UInt64), gracefully: Bool
  ) throws {
    var cluster = try Cluster(row.nodes, seed: row.seed)
    cluster.simulation.stopContainers(cluster.owner, gracefully: gracefully)
    #expect(cluster.runUntilServingResumes(within: .seconds(gracefully ? 1 : 5)) == true)
    cluster.simulation.run(for: .seconds(2))
    cluster.simulation.workloads.nodesWithStoppedPods = []
    try cluster.simulation.boot(cluster.owner)
    #expect(cluster.runUntilOwnersRecover() == true)
  }

  @Test(arguments: 0..<12 as Range<UInt64>)
  func `Addresses leave a node when gossip notices that it hangs, and return when it recovers`(
    seed: UInt64
  ) throws {
    var cluster = try Cluster(2 + Int(seed % 4), seed: seed)
    cluster.simulation.setHung(cluster.owner, true)
    #expect(cluster.runUntilServingResumes(within: .seconds(6)) == true)
    cluster.simulation.run(for: .seconds(Int(seed % 3) * 3))
    #expect(cluster.simulation.isEverythingServed)
    cluster.simulation.setHung(cluster.owner, false)
    #expect(cluster.runUntilOwnersRecover() == true)
  }

  @Test(arguments: clusterCases)
  func `Short hangs, a stalled speaker and a speaker restart move no address`(
    row: (nodes: Int, seed: UInt64)
  ) throws {
    var cluster = try Cluster(row.nodes, seed: row.seed)
    let moves = try cluster.moves { simulation, owner in
      simulation.setHung(owner, true)
      simulation.run(for: .seconds(3))
      simulation.setHung(owner, false)
      simulation.run(for: .seconds(3))
      simulation.pause(owner)
      simulation.run(for: .seconds(10))
      simulation.resume(owner)
      simulation.run(for: .seconds(5))
      simulation.terminate(owner)
      simulation.run(for: .seconds(6))
      try simulation.boot(owner)
      simulation.run(for: .seconds(3))
    }
    #expect(moves == [])
  }

  @Test func `Probes that a firewall has always rejected move no address`() throws {
    var cluster = try Cluster(3, seed: 1, rejectsProbes: true)
    let moves = cluster.moves { simulation, owner in
      simulation.terminate(owner)
      simulation.run(for: .seconds(15))
    }
    #expect(moves == [])
  }

  @Test func `Failed Pods move no address while the speaker of their node is healthy`() throws {
    var cluster = try Cluster(3, seed: 1)
    let moves = cluster.moves { simulation, owner in
      simulation.workloads.nodesWithStoppedPods = [owner]
      simulation.run(for: .seconds(15))
    }
    #expect(moves == [])
  }

  @Test func `Every address keeps an owner when all nodes lose kube-proxy's rules`() throws {
    var cluster = try Cluster(3, seed: 1)
    cluster.simulation.workloads.nodesWithoutProxyRules = [0, 1, 2]
    cluster.simulation.run(for: .seconds(20))
    #expect(cluster.simulation.hasExpectedOwners, "\(cluster.simulation.ownershipSummary)")
  }

  @Test func `An API server outage moves no address`()
    throws
  {
    var cluster = try Cluster(3, seed: 1)
    let moves = cluster.moves { simulation, _ in
      simulation.stopAPIServer()
      simulation.run(for: .seconds(12))
      simulation.heal()
      simulation.run(for: .seconds(30))
    }
    #expect(moves == [])
  }
}
