import Testing

@testable import Membership

/// Members with memberlist's own timing that ask the kernels of silent nodes.
struct NodeWatchTests {
  private func cluster(
    _ count: Int, seed: Int, keys: [GossipKey] = [],
    change: (inout Simulation) -> Void = { _ in }
  ) throws -> Simulation {
    var simulation = try Simulation.converged(nodes: count, parameters: .lan, seed: seed) {
      configuration, _ in configuration.keys = keys
    }
    change(&simulation)
    for node in 0..<count { simulation.watchNodes(node) }
    // Each kernel is asked once while all is well.
    simulation.run(for: .milliseconds(150) * count)
    simulation.forgetEvents()
    return simulation
  }

  @Test(arguments: [2, 3, 5, 30], 0..<5)
  func `A node without power is dead for all others within a second`(
    count: Int, seed: Int
  ) throws {
    var simulation = try cluster(count, seed: seed)
    simulation.run(for: .milliseconds(70) * seed)
    let time = simulation.now
    simulation.cutPower(1)
    try simulation.run(until: { $0.judges(1, \.isDeath) }, within: .milliseconds(950))
    for node in 0..<count where node != 1 {
      guard case .dead(let since)? = simulation.verdict(of: node, about: 1) else { continue }
      #expect((time - .milliseconds(500)...time + .milliseconds(500)).contains(since))
    }
    #expect(simulation.verdicts.allSatisfy { $0.key == "node1" })
    try simulation.boot(1)
    try simulation.run(until: { $0.verdicts.isEmpty }, within: .seconds(3))
  }

  @Test(arguments: [2, 3, 5], 0..<5)
  func `A speaker that crashes is away, until it is back`(count: Int, seed: Int) throws {
    var simulation = try cluster(count, seed: seed)
    simulation.kill(1)
    try simulation.run(until: { $0.judges(1, \.isAbsence) }, within: .milliseconds(700))
    simulation.run(for: .seconds(10))
    #expect(simulation.judges(1, \.isAbsence))
    try simulation.boot(1)
    try simulation.run(until: { $0.verdicts.isEmpty }, within: .seconds(2))
    simulation.run(for: .seconds(40))
    #expect(simulation.verdicts.isEmpty)
  }

  @Test func `A speaker that says goodbye is away at once, and dead when its node is`() throws {
    var simulation = try cluster(3, seed: 1)
    simulation.tell(1) { core, now, generator in core.leave(now: now, using: &generator) }
    try simulation.run(until: { $0.judges(1, \.isAbsence) }, within: .milliseconds(10))
    simulation.run(for: .milliseconds(300))
    simulation.kill(1)
    simulation.run(for: .seconds(3))
    #expect(simulation.judges(1, \.isAbsence))
    simulation.cutPower(1)
    try simulation.run(until: { $0.judges(1, \.isDeath) }, within: .milliseconds(550))
  }

  @Test func `A speaker that stays away is gone after half a minute`() throws {
    var simulation = try cluster(3, seed: 2)
    simulation.kill(1)
    simulation.run(for: .seconds(29))
    #expect(simulation.judges(1, \.isAbsence))
    simulation.run(for: .seconds(3))
    #expect(simulation.judges(1) { $0 == .speakerGone })
  }

  @Test func `The third crash in five minutes is the last`() throws {
    var simulation = try cluster(3, seed: 3)
    for crash in 1...3 {
      simulation.kill(1)
      simulation.run(for: .seconds(2))
      #expect(simulation.judges(1) { crash == 3 ? $0 == .speakerGone : $0.isAbsence })
      try simulation.boot(1)
      simulation.run(for: .seconds(20))
      #expect(simulation.verdicts.isEmpty)
    }
  }

  @Test(arguments: 0..<5) func `A busy speaker is neither away nor dead`(seed: Int) throws {
    var simulation = try cluster(4, seed: seed)
    for _ in 0..<20 {
      simulation.pause(1)
      simulation.run(for: .seconds(2))
      simulation.resume(1, timersFirst: seed % 2 == 0)
      simulation.run(for: .milliseconds(300))
    }
    #expect(simulation.judgements == [])
  }

  @Test func `A speaker that starves again and again has not crashed`() throws {
    var simulation = try cluster(3, seed: 3)
    for _ in 1...5 {
      simulation.pause(1)
      try simulation.run(until: { $0.judges(1) { $0.isAbsence } }, within: .seconds(25))
      simulation.resume(1, timersFirst: false)
      simulation.run(for: .seconds(20))
      #expect(simulation.verdicts.isEmpty)
    }
  }

  @Test(arguments: 0..<5)
  func `A member that stood still waits for a speaker that gossip gave up meanwhile`(seed: Int)
    throws
  {
    var simulation = try cluster(3, seed: seed)
    simulation.run(for: .seconds(5))
    simulation.pause(0)
    simulation.pause(1)
    try simulation.run(
      until: { $0.verdict(of: 2, about: 1)?.isAbsence == true }, within: .seconds(60))
    simulation.run(for: .seconds(1))
    simulation.resume(0, timersFirst: false)
    simulation.run(for: .seconds(10))
    #expect(simulation.verdict(of: 0, about: 1)?.isAbsence == true)
  }

  @Test func `Nobody dies in an hour in which a third of all datagrams get lost`() throws {
    var simulation = try cluster(3, seed: 1)
    simulation.network.loss = 0.3
    simulation.run(for: .seconds(3600))
    #expect(simulation.judgements == [])
  }

  @Test(arguments: 0..<5)
  func `Where a firewall drops the questions, gossip decides`(seed: Int) throws {
    var simulation = try cluster(4, seed: seed) { $0.network.dropsQuestions = true }
    simulation.network.loss = 0.1
    simulation.run(for: .seconds(60))
    simulation.cutPower(1)
    simulation.run(for: .seconds(30))
    #expect(simulation.judgements == [])
    #expect(simulation.departures(of: 1, since: simulation.start).count == 3)
  }

  @Test func `Where a firewall drops the questions, nobody waits for a speaker that restarts`()
    throws
  {
    var simulation = try cluster(3, seed: 1) { $0.network.dropsQuestions = true }
    simulation.tell(1) { core, now, generator in core.leave(now: now, using: &generator) }
    try simulation.run(until: { $0.judges(1) { $0 == .speakerGone } }, within: .milliseconds(400))
  }

  @Test(arguments: 0..<5) func `A firewall that comes later kills nobody`(seed: Int) throws {
    var simulation = try cluster(4, seed: seed)
    simulation.network.dropsQuestions = true
    simulation.run(for: .seconds(600))
    #expect(simulation.judgements == [])
  }

  @Test(arguments: 0..<5)
  func `A node that is cut off for three seconds takes no other for dead`(seed: Int) throws {
    var simulation = try cluster(4, seed: seed)
    simulation.network.part([0], from: [1, 2, 3])
    simulation.run(for: .seconds(3))
    #expect(simulation.nodes[0].core?.verdicts == [:])
    for node in 1...3 { #expect(simulation.verdict(of: node, about: 0)?.isDeath == true) }
    simulation.network.heal()
    try simulation.run(until: { $0.verdicts.isEmpty }, within: .seconds(5))
  }

  @Test(arguments: 0..<5)
  func `A broken path between two nodes kills neither`(seed: Int) throws {
    var simulation = try cluster(4, seed: seed)
    simulation.network.part([0], from: [1])
    simulation.run(for: .seconds(60))
    #expect(simulation.judgements == [])
  }

  @Test(arguments: 0..<5) func `Two nodes die within a second`(seed: Int) throws {
    var simulation = try cluster(5, seed: seed)
    simulation.cutPower(1)
    simulation.run(for: .milliseconds(150) * seed)
    simulation.cutPower(2)
    try simulation.run(
      until: { $0.judges(1, \.isDeath) && $0.judges(2, \.isDeath) }, within: .seconds(2))
  }

  /// UDP and TCP payload. A sign has 31 bytes, and goes out 3.3 times a second.
  @Test(arguments: [3, 30]) func `It costs less than 400 bytes a second`(count: Int) throws {
    let key = try #require(GossipKey(bytes: Array(repeating: 7, count: 32)))
    var simulation = try cluster(count, seed: 0, keys: [key])
    simulation.run(for: .seconds(10))
    _ = simulation.takeBytesSent()
    simulation.run(for: .seconds(60))
    let rate = simulation.takeBytesSent() / count / 60
    print("gossip with signs of life, \(count) nodes: \(rate) bytes a second and node")
    #expect(rate < 400)
  }
}

extension NodeVerdict {
  fileprivate var isDeath: Bool { if case .dead = self { true } else { false } }
  fileprivate var isAbsence: Bool { if case .speakerAway = self { true } else { false } }
}

extension Simulation {
  fileprivate mutating func watchNodes(_ index: Int) {
    tell(index) { core, now, generator in core.watchNodes(true, now: now, using: &generator) }
  }

  fileprivate func verdict(of index: Int, about other: Int) -> NodeVerdict? {
    nodes[index].core?.verdicts["node\(other)"]
  }

  /// Whether all running nodes have the verdict about a node.
  fileprivate func judges(_ other: Int, _ fits: (NodeVerdict) -> Bool) -> Bool {
    nodes.indices.filter { $0 != other && nodes[$0].power == .running }
      .allSatisfy { verdict(of: $0, about: other).map(fits) ?? false }
  }

  /// Of any node about any other one.
  fileprivate var verdicts: [String: NodeVerdict] {
    nodes.compactMap { $0.core?.verdicts }.reduce(into: [:]) { $0.merge($1) { first, _ in first } }
  }

  /// All changes of verdicts since the last `forgetEvents()`.
  fileprivate var judgements: [Memberlist.Event] {
    nodes.flatMap(\.events).map(\.event).filter { if case .judged = $0 { true } else { false } }
  }
}
