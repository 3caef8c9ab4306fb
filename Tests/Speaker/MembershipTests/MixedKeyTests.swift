import SeededRandomness
import Testing

@testable import Membership

/// Tests clusters whose members derive different keys from the same secret.
///
/// A member with a single key has no choice of key, so it behaves like memberlist.
struct MixedKeyTests {
  enum Release: CaseIterable {
    case current
    /// A release of this implementation that has only the default form.
    case earlier
    case upstream0161
    case upstream0162

    static let others = allCases.filter { $0 != .current }

    func apply(
      to configuration: inout MembershipStateMachine.Configuration, secret: String = "first secret"
    ) throws {
      let key = GossipKey(secret: Array(secret.utf8))
      let forms = try key.forms.map { try #require(GossipKey(bytes: $0.bytes)) }
      configuration.metadata = [.current, .earlier].contains(self) ? [1] : []
      switch self {
      case .current: configuration.keys = [key]
      case .earlier, .upstream0161: configuration.keys = [forms[0]]
      case .upstream0162: configuration.keys = [forms[1]]
      }
    }
  }

  /// An initial join that takes longer than this would let a new speaker assume that it is alone.
  private static let joinTime = Duration.milliseconds(50)

  /// Starts the members one after another.
  private func makeCluster(_ releases: [Release], seed: Int = 1) throws -> Simulation {
    var simulation = try Simulation(nodes: releases.count, seed: seed) { configuration, index in
      try releases[index].apply(to: &configuration)
    }
    for node in releases.indices {
      try simulation.boot(node)
      simulation.run(for: Self.joinTime)
    }
    try simulation.run(until: { $0.isConverged }, within: .seconds(1))
    simulation.run(for: .seconds(10))
    simulation.clearEvents()
    return simulation
  }

  @Test(arguments: Release.others, 0..<sampleSize(of: 5))
  func `Members are replaced one at a time in both directions`(release: Release, seed: Int) throws {
    for isGraceful in [true, false] {
      var simulation = try makeCluster(Array(repeating: release, count: 4), seed: seed)
      for replacement in [.current, release] {
        for node in 0..<4 {
          if isGraceful {
            simulation.callStateMachine(of: node) { $0.leave(now: $1, using: &$2) }
            simulation.run(for: .seconds(1))
          }
          simulation.kill(node)
          simulation.clearEvents()
          try simulation.reconfigure(node) { try replacement.apply(to: &$0) }
          try simulation.boot(node)
          simulation.run(for: Self.joinTime)
          #expect(simulation.nodes[node].presentMembers.count == 4)
          try simulation.run(until: { $0.isConverged }, within: .seconds(1))
          simulation.run(for: .seconds(8))
          #expect(simulation.probeFailures == [], "node\(node) became \(replacement)")
        }
      }
    }
  }

  /// Without a leave message or different metadata, nothing but the key shows that the process has changed.
  @Test(arguments: Release.others, Release.others)
  func `A member that is silently replaced by another release is not suspected`(
    old: Release, new: Release
  ) throws {
    var simulation = try makeCluster([.current, .current, old])
    simulation.kill(2)
    try simulation.reconfigure(2) { try new.apply(to: &$0) }
    try simulation.boot(2, peers: 0..<0)
    simulation.run(for: .seconds(40))
    #expect(simulation.isConverged)
    #expect(simulation.probeFailures == [])
  }

  @Test(arguments: Release.others)
  func `A member that is known only through gossip is reached over UDP`(release: Release) throws {
    var simulation = try Simulation(nodes: 3, seed: 1) { configuration, index in
      try (index == 2 ? release : .current).apply(to: &configuration)
      // The member sends nothing that would reveal its key.
      guard index == 2 else { return }
      configuration.parameters.probeInterval = .zero
      configuration.parameters.gossipNodes = 0
    }
    simulation.network.blockedStreams = [.init(from: 0, to: 2), .init(from: 2, to: 0)]
    simulation.network.blockedDatagrams = [.init(from: 1, to: 2)]
    for node in [2, 1, 0] {
      try simulation.boot(node, peers: node == 2 ? 0..<0 : node + 1..<node + 2)
      simulation.run(for: Self.joinTime)
    }
    simulation.run(for: .seconds(20))
    #expect(simulation.isConverged)
    // The second member has no direct path, so its probes succeed only through the first.
    #expect(simulation.probeFailures == [])
  }

  @Test(arguments: Release.others, [true, false])
  func `A member relays the indirect pings of another release`(
    release: Release, isSameRelease: Bool
  )
    throws
  {
    var simulation = try makeCluster([release, isSameRelease ? release : .current, .current])
    simulation.network.partition([0], from: [1])
    simulation.run(for: .seconds(20))
    #expect(simulation.probeFailures == [])
  }

  @Test(arguments: Release.others)
  func `A settled cluster sends only datagrams that the receiver can decrypt`(release: Release)
    throws
  {
    var simulation = try makeCluster([.current, release, .current, release])
    simulation.run(for: .seconds(70))
    #expect(simulation.nodes.flatMap { $0.reportedEvents.map(\.event) } == [])
  }

  @Test func `Members with metadata get only the default form from the start`() throws {
    var simulation = try Simulation(nodes: 6, seed: 1) { configuration, index in
      try (index % 2 == 0 ? Release.current : .earlier).apply(to: &configuration)
    }
    simulation.recordedDatagrams = []
    for node in 0..<6 { try simulation.boot(node, peers: 0..<1) }
    simulation.run(for: .seconds(10))
    #expect(simulation.isConverged)
    let format = try #require(simulation.nodes[1].stateMachine?.format)
    for datagram in simulation.recordedDatagrams ?? [] { _ = try format.open(datagram: datagram) }
  }

  /// An upstream speaker reads the secret only when it starts, so it keeps the old key after the others have switched.
  @Test(arguments: [Release.upstream0161, .upstream0162])
  func `A key is rotated in a mixed cluster`(release: Release) throws {
    var simulation = try makeCluster([.current, .current, .current, release])
    let old = simulation.nodes[0].configuration.keys[0]
    let new = GossipKey(secret: Array("second secret".utf8))
    func setKeys(_ keys: [GossipKey]) {
      for node in 0..<3 {
        simulation.callStateMachine(of: node) { stateMachine, _, _ in
          stateMachine.setKeys(keys)
          return []
        }
        simulation.run(for: .seconds(7))
      }
    }
    setKeys([old, new])
    setKeys([new, old])
    simulation.kill(3)
    try simulation.reconfigure(3) { try release.apply(to: &$0, secret: "second secret") }
    try simulation.boot(3)
    simulation.run(for: .seconds(7))
    setKeys([new])
    #expect(simulation.isConverged)
    #expect(simulation.probeFailures == [])

    // The old key no longer admits a member.
    simulation.kill(3)
    try simulation.reconfigure(3) { try release.apply(to: &$0) }
    try simulation.boot(3)
    simulation.run(for: .seconds(30))
    #expect(simulation.nodes.map(\.presentMembers.count) == [3, 3, 3, 1])
  }

  @Test(arguments: Release.allCases, [true, false])
  func `A peer with another key is reported for as long as it responds`(
    release: Release, isEncrypted: Bool
  ) throws {
    var simulation = try Simulation(nodes: 2, seed: 1) { configuration, index in
      guard index == 1 else { return try Release.current.apply(to: &configuration) }
      if isEncrypted { try release.apply(to: &configuration, secret: "second secret") }
    }
    for node in [1, 0] { try simulation.boot(node) }
    // The member that started first has to repeat its join attempt.
    simulation.run(for: .seconds(11))
    let addresses = simulation.nodes.map(\.configuration.address)
    #expect(
      simulation.nodes.map { $0.stateMachine?.peersWithOtherKey } == [
        [addresses[1]], [addresses[0]],
      ])

    simulation.kill(1)
    simulation.run(for: .seconds(11))
    #expect(simulation.nodes[0].stateMachine?.peersWithOtherKey == [])
    try simulation.boot(1)
    simulation.run(for: .seconds(11))
    #expect(simulation.nodes[0].stateMachine?.peersWithOtherKey == [addresses[1]])

    simulation.kill(1)
    try simulation.reconfigure(1) { try release.apply(to: &$0) }
    try simulation.boot(1)
    simulation.run(for: Self.joinTime)
    #expect(simulation.isConverged)
    #expect(simulation.nodes[0].stateMachine?.peersWithOtherKey == [])
  }
}

extension Simulation {
  /// The events that show that a probe got no response over UDP.
  fileprivate var probeFailures: [String] {
    nodes.flatMap { node in
      node.reportedEvents.compactMap { entry -> String? in
        switch entry.event {
        case .suspected(let member, let accuser):
          "\(accuser) suspected \(member.name) at \(entry.time - start)"
        case .reachableOnlyOverTCP(let member):
          "\(node.configuration.name) reached \(member.name) only over TCP at \(entry.time - start)"
        default: nil
        }
      }
    }
  }
}
