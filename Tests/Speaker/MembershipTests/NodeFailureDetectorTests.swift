import SeededRandomness
import Testing

@testable import Membership

/// Tests kernel probes in simulated clusters that use the default memberlist timing.
struct NodeFailureDetectorTests {
  private func makeCluster(
    _ count: Int, seed: Int, keys: [GossipKey] = [], unreachableTimeout: Duration = .seconds(3),
    configure: (inout Simulation) -> Void = { _ in }
  ) throws -> Simulation {
    var simulation = try Simulation.converged(nodes: count, parameters: .lan, seed: seed) {
      configuration, _ in
      configuration.keys = keys
      configuration.parameters.unreachableTimeout = unreachableTimeout
    }
    configure(&simulation)
    for node in 0..<count { simulation.enableKernelProbes(node) }
    // Let each kernel be probed once while the cluster is healthy.
    simulation.run(for: .milliseconds(150) * count)
    simulation.clearEvents()
    return simulation
  }

  @Test(arguments: [2, 3, 5, 30], 0..<sampleSize(of: 5))
  func `All members declare a node that loses power dead between 3.2 and 3.7 seconds later`(
    count: Int, seed: Int
  ) throws {
    var simulation = try makeCluster(count, seed: seed)
    simulation.run(for: .milliseconds(70) * seed)
    let time = simulation.now
    simulation.powerOff(1)
    simulation.run(for: .milliseconds(3200))
    #expect(simulation.nodeHealthChanges == [])
    try simulation.run(until: { $0.allReportHealth(1, \.isDead) }, within: .milliseconds(500))
    for node in 0..<count where node != 1 {
      guard case .dead(let since)? = simulation.health(seenBy: node, of: 1) else { continue }
      #expect((time - .milliseconds(500)...time + .milliseconds(500)).contains(since))
    }
  }

  @Test func `A dead node stays among the members for longer than gossip keeps its record`() throws
  {
    var simulation = try makeCluster(3, seed: 0)
    simulation.powerOff(1)
    simulation.run(for: NodeFailureDetector.retentionPeriod / 2)
    #expect(simulation.allReportHealth(1, \.isDead))
    #expect(simulation.nodes[0].memberState(of: "node1") == .dead)
    simulation.run(for: NodeFailureDetector.retentionPeriod)
    #expect(simulation.nodes[0].memberState(of: "node1") == nil)
  }

  @Test(arguments: [2, 3, 5, 30], 0..<sampleSize(of: 5))
  func `With no unreachable timeout, a powered-off node is declared dead within a second`(
    count: Int, seed: Int
  ) throws {
    var simulation = try makeCluster(count, seed: seed, unreachableTimeout: .zero)
    simulation.run(for: .milliseconds(70) * seed)
    let time = simulation.now
    simulation.powerOff(1)
    try simulation.run(until: { $0.allReportHealth(1, \.isDead) }, within: .milliseconds(950))
    for node in 0..<count where node != 1 {
      guard case .dead(let since)? = simulation.health(seenBy: node, of: 1) else { continue }
      #expect((time - .milliseconds(500)...time + .milliseconds(500)).contains(since))
    }
    #expect(simulation.nodeHealth.allSatisfy { $0.key == "node1" })
    try simulation.boot(1)
    try simulation.run(until: { $0.nodeHealth.isEmpty }, within: .seconds(3))
  }

  @Test(arguments: [2, 3, 5, 30], 0..<sampleSize(of: 5))
  func `With fast rejoin, an isolated node is alive again within a second after a long outage`(
    count: Int, seed: Int
  ) throws {
    var simulation = try makeCluster(count, seed: seed, unreachableTimeout: .zero)
    for node in 0..<count {
      simulation.callStateMachine(of: node) { stateMachine, _, _ in
        stateMachine.isFastRejoinEnabled = true
        return []
      }
    }
    let others = Array(1..<count)
    simulation.network.partition([0], from: others)
    simulation.run(for: .seconds(9))
    #expect(simulation.allReportHealth(0, \.isDead))
    simulation.network.heal()
    try simulation.run(
      until: { simulation in
        others.allSatisfy {
          simulation.nodes[$0].presentMembers.contains("node0")
            && simulation.health(seenBy: $0, of: 0) == nil
        }
      }, within: .seconds(1))
  }

  @Test(arguments: [2, 3, 5], 0..<sampleSize(of: 5))
  func `An isolated node sees the other nodes again as soon as they see it`(count: Int, seed: Int)
    throws
  {
    var simulation = try makeCluster(count, seed: seed)
    simulation.network.partition([0], from: Array(1..<count))
    // Without confirmations, a suspicion lasts up to 24 seconds.
    try simulation.run(
      until: { !$0.nodes[0].presentMembers.contains("node1") }, within: .seconds(90))
    simulation.run(for: .seconds(3))
    simulation.network.heal()
    try simulation.run(
      until: { $0.nodes[1].presentMembers.contains("node0") }, within: .seconds(20))
    simulation.run(for: .milliseconds(100))
    #expect(simulation.nodes[0].presentMembers.count == simulation.nodes[1].presentMembers.count)
  }

  @Test(arguments: [MemberState.alive, .suspect, .dead])
  func `Only a member that was silent is sent the metadata again`(state: MemberState) throws {
    var harness = try MembershipHarness(others: ["other"], metadata: [7])
    let accusation = Accusation(incarnation: 1, node: "other", accuser: "me")
    if state == .suspect { harness.receiveDatagram(.suspect(accusation)) }
    if state == .dead { harness.receiveDatagram(.dead(accusation)) }
    #expect(harness.state("other") == state)
    _ = harness.callStateMachine { $0.setKernelProbesEnabled(true, now: $1, using: &$2) }
    let refutation = try MembershipHarness.alive("other", "10.0.0.2", incarnation: 2)
    let reply = MembershipHarness.Effect.send(
      [.alive(harness.stateMachine.localMember.aliveMessage)], to: "10.0.0.2")
    let first = harness.receiveDatagram(.alive(refutation))
    let repeated = harness.receiveDatagram(.alive(refutation))
    #expect(first.contains(reply) == (state != .alive))
    #expect(!repeated.contains(reply))
  }

  @Test func `A member that was cut off cannot declare a healthy member dead at once`() throws {
    var harness = try MembershipHarness(others: ["isolated", "healthy"])
    _ = harness.callStateMachine { $0.setKernelProbesEnabled(true, now: $1, using: &$2) }
    let death = Message.dead(Accusation(incarnation: 1, node: "healthy", accuser: "isolated"))
    let states = [Duration.zero, .milliseconds(200), .seconds(1)].map { delay in
      harness.advanceTime(by: delay)
      harness.receiveDatagram(death)
      return harness.state("healthy")
    }
    #expect(states == [.suspect, .suspect, .dead])
  }

  @Test(arguments: [2, 3, 5], 0..<sampleSize(of: 5))
  func `Only the first member of the ring needs a timer for its heartbeats`(count: Int, seed: Int)
    throws
  {
    var simulation = try makeCluster(count, seed: seed)
    simulation.run(for: .seconds(5))
    let before = simulation.nodes.map(\.failureDetectorWakeups)
    simulation.run(for: .seconds(30))
    let wakeups = zip(simulation.nodes, before).map { $0.failureDetectorWakeups - $1 }
    // The margin is for routine probes.
    #expect((100...105).contains(wakeups[0]) && wakeups.dropFirst().allSatisfy { $0 <= 5 })
  }

  @Test(arguments: [2, 3, 5], 0..<sampleSize(of: 5))
  func `A crashed speaker is reported as down until it restarts`(count: Int, seed: Int) throws {
    var simulation = try makeCluster(count, seed: seed)
    simulation.kill(1)
    try simulation.run(
      until: { $0.allReportHealth(1, \.isSpeakerDown) }, within: .milliseconds(700))
    simulation.run(for: .seconds(10))
    #expect(simulation.allReportHealth(1, \.isSpeakerDown))
    try simulation.boot(1)
    try simulation.run(until: { $0.nodeHealth.isEmpty }, within: .seconds(2))
    simulation.run(for: .seconds(40))
    #expect(simulation.nodeHealth.isEmpty)
  }

  @Test func `A leaving speaker is reported as down, then dead once its node fails`() throws {
    var simulation = try makeCluster(3, seed: 1)
    simulation.callStateMachine(of: 1) { stateMachine, now, generator in
      stateMachine.leave(now: now, using: &generator)
    }
    try simulation.run(until: { $0.allReportHealth(1, \.isSpeakerDown) }, within: .milliseconds(10))
    simulation.run(for: .milliseconds(300))
    simulation.kill(1)
    simulation.run(for: .seconds(3))
    #expect(simulation.allReportHealth(1, \.isSpeakerDown))
    simulation.powerOff(1)
    try simulation.run(until: { $0.allReportHealth(1, \.isDead) }, within: .milliseconds(550))
  }

  @Test func `A speaker that stays down is considered gone after 30 seconds`() throws {
    var simulation = try makeCluster(3, seed: 2)
    simulation.kill(1)
    simulation.run(for: .seconds(29))
    #expect(simulation.allReportHealth(1, \.isSpeakerDown))
    simulation.run(for: .seconds(3))
    #expect(simulation.allReportHealth(1) { $0 == .speakerGone })
  }

  @Test func `A speaker is considered gone after its third crash in five minutes`() throws {
    var simulation = try makeCluster(3, seed: 3)
    for crash in 1...3 {
      simulation.kill(1)
      simulation.run(for: .seconds(2))
      #expect(simulation.allReportHealth(1) { crash == 3 ? $0 == .speakerGone : $0.isSpeakerDown })
      try simulation.boot(1)
      simulation.run(for: .seconds(20))
      #expect(simulation.nodeHealth.isEmpty)
    }
  }

  @Test(arguments: 0..<sampleSize(of: 5)) func `A busy speaker is neither down nor dead`(seed: Int)
    throws
  {
    var simulation = try makeCluster(4, seed: seed)
    for _ in 0..<20 {
      simulation.pause(1)
      simulation.run(for: .seconds(2))
      simulation.resume(1, timersFirst: seed % 2 == 0)
      simulation.run(for: .milliseconds(300))
    }
    #expect(simulation.nodeHealthChanges == [])
  }

  @Test func `Repeated CPU starvation does not count as a crash`() throws {
    var simulation = try makeCluster(3, seed: 3)
    for _ in 1...5 {
      simulation.pause(1)
      try simulation.run(
        until: { $0.allReportHealth(1) { $0.isSpeakerDown } }, within: .seconds(25))
      simulation.resume(1, timersFirst: false)
      simulation.run(for: .seconds(20))
      #expect(simulation.nodeHealth.isEmpty)
    }
  }

  @Test(arguments: 0..<sampleSize(of: 5))
  func `A stalled member treats a speaker that was declared dead meanwhile as down`(seed: Int)
    throws
  {
    var simulation = try makeCluster(3, seed: seed)
    simulation.run(for: .seconds(5))
    simulation.pause(0)
    simulation.pause(1)
    try simulation.run(
      until: { $0.health(seenBy: 2, of: 1)?.isSpeakerDown == true }, within: .seconds(60))
    simulation.run(for: .seconds(1))
    simulation.resume(0, timersFirst: false)
    simulation.run(for: .seconds(10))
    #expect(simulation.health(seenBy: 0, of: 1)?.isSpeakerDown == true)
  }

  @Test func `An hour with 30 percent datagram loss causes no false positives`() throws {
    var simulation = try makeCluster(3, seed: 1)
    simulation.network.lossRate = 0.3
    simulation.run(for: .seconds(3600))
    #expect(simulation.nodeHealthChanges == [])
  }

  @Test(arguments: 0..<sampleSize(of: 5))
  func `Failure detection falls back to gossip if a firewall drops probes`(seed: Int) throws {
    var simulation = try makeCluster(4, seed: seed) { $0.network.dropsKernelProbes = true }
    simulation.network.lossRate = 0.1
    simulation.run(for: .seconds(60))
    simulation.powerOff(1)
    simulation.run(for: .seconds(30))
    #expect(simulation.nodeHealthChanges == [])
    #expect(simulation.departures(of: 1, since: simulation.start).count == 3)
  }

  @Test func `A leaving speaker is reported as gone if a firewall drops the probes`()
    throws
  {
    var simulation = try makeCluster(3, seed: 1) { $0.network.dropsKernelProbes = true }
    simulation.callStateMachine(of: 1) { stateMachine, now, generator in
      stateMachine.leave(now: now, using: &generator)
    }
    try simulation.run(
      until: { $0.allReportHealth(1) { $0 == .speakerGone } }, within: .milliseconds(400))
  }

  @Test(arguments: 0..<sampleSize(of: 5)) func `A firewall added later causes no false positives`(
    seed: Int
  ) throws {
    var simulation = try makeCluster(4, seed: seed)
    simulation.network.dropsKernelProbes = true
    simulation.run(for: .seconds(600))
    #expect(simulation.nodeHealthChanges == [])
  }

  @Test(arguments: 0..<sampleSize(of: 5))
  func `A node that is isolated for three seconds declares no other node dead`(seed: Int) throws {
    var simulation = try makeCluster(4, seed: seed, unreachableTimeout: .zero)
    simulation.network.partition([0], from: [1, 2, 3])
    simulation.run(for: .seconds(3))
    #expect(simulation.nodes[0].stateMachine?.nodeHealth == [:])
    for node in 1...3 { #expect(simulation.health(seenBy: node, of: 0)?.isDead == true) }
    simulation.network.heal()
    try simulation.run(until: { $0.nodeHealth.isEmpty }, within: .seconds(5))
  }

  /// Gossip alone takes at least five seconds to declare a member dead. A driver can report a lost carrier late.
  @Test(arguments: [2, 3, 5], [Duration.zero, .seconds(2)])
  func `Nodes that all lose their links for under five seconds declare no node dead`(
    count: Int, reportDelay: Duration
  ) throws {
    for seed in 0..<sampleSize(of: 5) {
      for milliseconds in [3600, 4300, 4950] {
        var simulation = try makeCluster(count, seed: seed)
        simulation.run(for: .milliseconds(70) * seed)
        simulation.restartSwitch(for: .milliseconds(milliseconds), reportDelay: reportDelay)
        simulation.run(for: .seconds(10))
        #expect(simulation.nodeHealthChanges == [], "after \(milliseconds) ms")
        #expect(simulation.nodes.allSatisfy { $0.presentMembers.count == count })
      }
    }
  }

  /// With a direct cable, a node that loses power takes the other node's link down.
  @Test(arguments: 0..<sampleSize(of: 5))
  func `One of two nodes that has lost its link declares the other dead within six seconds`(
    seed: Int
  ) throws {
    var simulation = try makeCluster(2, seed: seed)
    simulation.run(for: .milliseconds(70) * seed)
    simulation.powerOff(1)
    simulation.setLinkLost(true, on: 0)
    try simulation.run(until: { $0.allReportHealth(1, \.isDead) }, within: .seconds(6))
  }

  /// Gossip alone contacts a member that has been dead for 30 seconds only every ten seconds.
  @Test(arguments: 0..<sampleSize(of: 5), [8, 61, 65])
  func `Two nodes rejoin within two seconds after a long restart of the switch`(
    seed: Int, seconds: Int
  ) throws {
    var simulation = try makeCluster(2, seed: seed)
    simulation.restartSwitch(for: .seconds(seconds), reportDelay: .zero)
    try simulation.run(
      until: { $0.nodeHealth.isEmpty && $0.nodes.allSatisfy { $0.presentMembers.count == 2 } },
      within: .seconds(2))
  }

  @Test(arguments: 0..<sampleSize(of: 5))
  func `A broken path between two nodes causes no false positives`(seed: Int) throws {
    var simulation = try makeCluster(4, seed: seed)
    simulation.network.partition([0], from: [1])
    simulation.run(for: .seconds(60))
    #expect(simulation.nodeHealthChanges == [])
  }

  @Test(arguments: 0..<sampleSize(of: 5), [Duration.zero, .seconds(3)])
  func `Two failures within a second are detected`(seed: Int, tolerated: Duration) throws {
    var simulation = try makeCluster(5, seed: seed, unreachableTimeout: tolerated)
    simulation.powerOff(1)
    simulation.run(for: .milliseconds(150) * seed)
    simulation.powerOff(2)
    try simulation.run(
      until: { $0.allReportHealth(1, \.isDead) && $0.allReportHealth(2, \.isDead) },
      within: tolerated + .seconds(2)
    )
  }

  /// A switch floods these packets to every node if the crashed node's port is down.
  @Test func `Each of 50 members sends few packets to a crashed node, and is as fast as with 3`()
    throws
  {
    var simulation = try Simulation.prepopulated(nodes: 50, seed: 1)
    for node in 0..<50 { simulation.enableKernelProbes(node) }
    simulation.run(for: .seconds(6))
    let before = simulation.nodes[1].packetsAddressed
    simulation.powerOff(1)
    simulation.run(for: .milliseconds(3700))
    #expect(simulation.allReportHealth(1, \.isDead))
    simulation.run(for: .milliseconds(26_300))
    let count = (simulation.nodes[1].packetsAddressed - before) / 49
    print("gossip, 50 nodes: each sends \(count) packets to a crashed node in 30 seconds")
    #expect(count < 40)
    // The timers of the failure detector do not look at healthy members.
    let active = simulation.nodes.compactMap { $0.stateMachine?.failureDetector.activeNames }
    #expect(active.allSatisfy { $0.count <= 3 })
  }

  @Test(arguments: [1000, 2000, 2900], [false, true])
  func `A large cluster declares no node dead after a short outage`(
    milliseconds: Int, affectsAllNodes: Bool
  ) throws {
    var simulation = try makeCluster(12, seed: milliseconds)
    for node in 0..<(affectsAllNodes ? 11 : 1) {
      simulation.network.partition([node], from: Array(node + 1..<12))
    }
    simulation.run(for: .milliseconds(milliseconds))
    simulation.network.heal()
    simulation.run(for: .seconds(10))
    #expect(simulation.nodeHealthChanges == [])
    #expect(simulation.allDepartures == [])
  }

  @Test func `The status of a member is known after gossip has forgotten it`() throws {
    var simulation = try makeCluster(3, seed: 1)
    simulation.powerOff(1)
    simulation.run(for: .seconds(60))
    let stateMachine = try #require(simulation.nodes[0].stateMachine)
    #expect(stateMachine.table["node1"] == nil)
    #expect(stateMachine.status(of: "node1")?.member.state == .dead)
    #expect(stateMachine.status(of: "node1")?.health?.isDead == true)
    #expect(stateMachine.status(of: "node2")?.member.state == .alive)
    #expect(stateMachine.status(of: "node3") == nil)
  }

  @Test func `Members ping a tenth as often at rest, and at the full rate after a suspicion`()
    throws
  {
    var simulation = try makeCluster(5, seed: 1)
    func pingsPerMember(in duration: Duration) throws -> Int {
      simulation.recordedDatagrams = []
      simulation.run(for: duration)
      let messages = try simulation.recordedDatagrams?.flatMap {
        try WireFormat().decodeDatagram($0).messages
      }
      return (messages ?? []).count { if case .ping = $0 { true } else { false } } / 5
    }
    simulation.run(for: .seconds(5))
    #expect(try pingsPerMember(in: .seconds(60)) == 6)
    simulation.pause(1)
    simulation.run(for: .milliseconds(1500))
    simulation.resume(1, timersFirst: false)
    #expect(try pingsPerMember(in: .seconds(20)) >= 20)
    simulation.run(for: .seconds(20))
    #expect(try pingsPerMember(in: .seconds(60)) == 6)
  }

  @Test(arguments: [3, 30])
  func `At rest, a member sends only 200 heartbeats, 6 pings and 6 acks per minute`(count: Int)
    throws
  {
    var simulation = try makeCluster(count, seed: 1)
    simulation.run(for: .seconds(30))
    simulation.recordedDatagrams = []
    simulation.run(for: .seconds(60))
    let datagrams = try #require(simulation.recordedDatagrams)
    #expect((211...213).contains(datagrams.count / count))
  }

  enum HiddenFault: CaseIterable {
    case receivesNothing, watcherCannotProbe, neighborsHang, neighborsLosePower
  }

  /// These are the faults that a missed heartbeat and a kernel probe do not reveal on their own.
  @Test(arguments: HiddenFault.allCases, 0..<sampleSize(of: 5))
  func `A cluster at rest suspects every faulty member within seconds`(
    fault: HiddenFault, seed: Int
  ) throws {
    let all = Array(0..<10)
    var simulation = try makeCluster(all.count, seed: seed) { simulation in
      guard fault == .watcherCannotProbe else { return }
      simulation.network.blockedStreams.insert(.init(from: 4, to: 3))
    }
    simulation.run(for: .seconds(40) + .milliseconds(1300) * seed)
    let faulty = fault == .receivesNothing || fault == .watcherCannotProbe ? [3] : [1, 2, 3]
    for node in faulty {
      switch fault {
      case .receivesNothing:
        let paths = all.map { Simulation.Network.DirectedPath(from: $0, to: node) }
        simulation.network.blockedDatagrams.formUnion(paths)
        simulation.network.blockedStreams.formUnion(paths)
      case .neighborsHang: simulation.pause(node)
      case .watcherCannotProbe, .neighborsLosePower: simulation.powerOff(node)
      }
    }
    try simulation.run(
      until: { simulation in
        faulty.allSatisfy { simulation.nodes[8].memberState(of: "node\($0)") != .alive }
      }, within: .seconds(fault == .watcherCannotProbe ? 3 : 6))
  }

  /// The measured rate includes UDP and TCP payload bytes. A heartbeat has 31 bytes and is sent 3.3 times per second.
  @Test(arguments: [3, 30]) func `Traffic stays below 400 bytes per second`(count: Int) throws {
    let key = try #require(GossipKey(bytes: Array(repeating: 7, count: 32)))
    var simulation = try makeCluster(count, seed: 0, keys: [key])
    simulation.run(for: .seconds(10))
    _ = simulation.takeBytesSent()
    simulation.run(for: .seconds(60))
    let rate = simulation.takeBytesSent() / count / 60
    print("gossip with heartbeats, \(count) nodes: \(rate) bytes a second and node")
    #expect(rate < 400)
  }
}

extension NodeHealth {
  fileprivate var isDead: Bool { if case .dead = self { true } else { false } }
  fileprivate var isSpeakerDown: Bool { if case .speakerDown = self { true } else { false } }
}

extension Simulation {
  /// Reports a change of the link as a speaker does, whose metadata describes its interfaces.
  fileprivate mutating func setLinkLost(_ isLost: Bool, on node: Int) {
    callStateMachine(of: node) { stateMachine, now, generator in
      stateMachine.hasLostLink = isLost
      return (try? stateMachine.setMetadata([isLost ? 0 : 1], now: now, using: &generator)) ?? []
    }
  }

  /// Takes all links down. Each state machine learns of that after `reportDelay`.
  fileprivate mutating func restartSwitch(for duration: Duration, reportDelay: Duration) {
    for node in nodes.indices { network.partition([node], from: Array(0..<node)) }
    run(for: reportDelay)
    for node in nodes.indices { setLinkLost(true, on: node) }
    run(for: duration - reportDelay)
    network.heal()
    for node in nodes.indices { setLinkLost(false, on: node) }
  }

  fileprivate mutating func enableKernelProbes(_ index: Int) {
    callStateMachine(of: index) { stateMachine, now, generator in
      stateMachine.setKernelProbesEnabled(true, now: now, using: &generator)
    }
  }

  fileprivate func health(seenBy index: Int, of other: Int) -> NodeHealth? {
    nodes[index].stateMachine?.nodeHealth["node\(other)"]
  }

  /// Returns whether every other running node reports a matching health for the given node.
  fileprivate func allReportHealth(_ other: Int, _ predicate: (NodeHealth) -> Bool) -> Bool {
    nodes.indices.filter { $0 != other && nodes[$0].runState == .running }
      .allSatisfy { health(seenBy: $0, of: other).map(predicate) ?? false }
  }

  /// The node health reported by all nodes, merged.
  fileprivate var nodeHealth: [String: NodeHealth] {
    nodes.compactMap { $0.stateMachine?.nodeHealth }.reduce(into: [:]) {
      $0.merge($1) { first, _ in first }
    }
  }

  /// All changes of node health since the last `clearEvents()`.
  fileprivate var nodeHealthChanges: [MembershipStateMachine.Event] {
    nodes.flatMap(\.reportedEvents).map(\.event).filter {
      if case .nodeHealthChanged = $0 { true } else { false }
    }
  }
}
