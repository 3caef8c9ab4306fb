package import Membership
import KubernetesAPI
import NetworkAddresses
import SeededRandomness

/// A randomized scenario that injects faults into a cluster, heals them all, and then checks these properties.
///
/// | Property | When it holds |
/// |---|---|
/// | an address has one owner if its Service has an endpoint, and none otherwise | within ``convergence`` of the last fault |
/// | the client sends to the owner | one client interval later |
/// | no address moves and no gratuitous frame is sent | from then on |
/// | no node is mistaken for a conflicting host, which could cost an address | as long as frames are delivered |
package struct RandomLife {
  /// A violated property, with the information needed to reproduce it.
  package struct Violation: Error, Sendable, CustomStringConvertible {
    package var seed: UInt64
    package var what: String
    package var faults: [String]

    package var description: String {
      "seed \(seed): \(what)\n" + faults.map { "  \($0)" }.joined(separator: "\n")
    }
  }

  /// The measurements from a successful run.
  package struct Result: Sendable {
    /// The time from the end of the last fault until each address has one owner.
    package var convergence: Duration
    package var moves: Int
  }

  /// The time limit for every address to have its owner again after the last fault. A member that was declared dead is
  /// found by the next attempt to reach lost peers, which runs every ten seconds.
  package static let convergence = Duration.seconds(20)
  /// The time limit with memberlist's default timing, which retries lost peers every ten seconds and has a longer
  /// suspicion timeout.
  private static let calmConvergence = Duration.seconds(40)
  private static let quiet = Duration.seconds(15)

  private enum Fault: CaseIterable {
    case kill, powerCut, pause, gossipPart, deafNode, linkDown, apiCut, loss, delay, terminate
    case endpoint, unplug, refusal, lateInterfaces, outage
  }

  private let seed: UInt64
  private var simulation: SpeakerSimulation
  private var faults: [String] = []
  /// Whether every node can identify the frames of the other nodes.
  private var knowsNodes: Bool

  package init(
    seed: UInt64, parameters: MemberlistParameters = .fast
  ) throws(Memberlist.ConfigurationError) {
    self.seed = seed
    var generator = SeededGenerator(seed: seed ^ 0x5eed)
    let (nodes, services) = (
      Int.random(in: 2...5, using: &generator), Int.random(in: 1...6, using: &generator)
    )
    let knowledge =
      SpeakerSimulation.PeerKnowledge.allCases.randomElement(using: &generator) ?? .gossip
    let mixesFamilies = Int.random(in: 0..<4, using: &generator) == 0
    let isGraceful = Bool.random(using: &generator)
    simulation = try SpeakerSimulation(
      nodes: nodes, services: services, parameters: isGraceful ? .lan : parameters,
      peerKnowledge: knowledge, mixesFamilies: mixesFamilies, isGraceful: isGraceful, seed: seed)
    simulation.hasLinkAddresses = Bool.random(using: &generator)
    // Nodes in different IP families cannot exchange MAC addresses through gossip.
    knowsNodes = !(knowledge == .gossip && mixesFamilies)
  }

  package static func run(seed: UInt64) throws -> Result {
    var life = try RandomLife(seed: seed)
    return try life.run()
  }

  private mutating func run() throws -> Result {
    for node in 0..<simulation.nodeCount { try simulation.boot(node) }
    try converge("at the start")
    for _ in 0..<Int.random(in: 2...6, using: &simulation.generator) { try happen() }
    try recover()
    let time = simulation.now
    try converge("after the last fault")
    let result = Result(convergence: simulation.now - time, moves: simulation.moves.count)
    try stayQuiet()
    // A new MAC address may take seconds to spread through gossip. Until then, the address is defended.
    let mistakes =
      simulation.peerKnowledge == .gossip ? simulation.lostAddresses : simulation.strangers
    guard mistakes == 0 || !knowsNodes else {
      throw fails("took a node for a foreign host")
    }
    return result
  }

  private mutating func duration(_ range: ClosedRange<Int>) -> Duration {
    .milliseconds(Int.random(in: range, using: &simulation.generator))
  }

  /// Injects one fault, which may still be active when the next one is injected.
  private mutating func happen() throws {
    let node = Int.random(in: 0..<simulation.nodeCount, using: &simulation.generator)
    let fault = Fault.allCases.randomElement(using: &simulation.generator) ?? .kill
    faults.append("\(simulation.elapsed): \(fault) of node\(node)")
    switch fault {
    case .kill: simulation.kill(node)
    case .powerCut: simulation.cutPower(node)
    case .pause: simulation.pause(node)
    case .terminate: simulation.terminate(node)
    case .gossipPart:
      let side = Set(
        (0..<simulation.nodeCount).filter { _ in Bool.random(using: &simulation.generator) })
      simulation.network.part(side, from: Set(0..<simulation.nodeCount).subtracting(side))
    case .deafNode:
      simulation.network.cutGossip(to: node)
    case .linkDown: simulation.setLink(of: node, isUp: false)
    case .apiCut: simulation.network.cutAPI.insert(node)
    case .unplug: simulation.unplug(node)
    case .refusal: simulation.network.refusingNodes.insert(node)
    case .lateInterfaces: appearLate()
    case .outage:
      let outage =
        SpeakerSimulation.Outage.allCases.randomElement(using: &simulation.generator) ?? .pair
      let length = duration(100...5000)
      simulation.run(for: length, during: outage, of: node)
      knowsNodes = false
    case .loss:
      simulation.network.loss = .random(in: 0.01...0.3, using: &simulation.generator)
      knowsNodes = false
    case .delay: simulation.network.delay = .milliseconds(1)...(.milliseconds(150))
    case .endpoint:
      if let service = simulation.services.keys.sorted().randomElement(using: &simulation.generator)
      {
        let exists = simulation.services[service]?.hasEndpoint ?? false
        simulation.setEndpoint(!exists, of: service)
      }
    }
    simulation.run(for: duration(50...4000))
    if Bool.random(using: &simulation.generator) { try recover() }
    simulation.run(for: duration(10...3000))
  }

  /// Assigns an address to a Service while no node has the required interface, and then adds the interface on all nodes
  /// at about the same time.
  private mutating func appearLate() {
    // The interfaces return with new MAC addresses, which a node that is partitioned from gossip cannot publish.
    if simulation.peerKnowledge == .gossip, !simulation.network.cutGossip.isEmpty {
      knowsNodes = false
    }
    for node in 0..<simulation.nodeCount { simulation.setInterface(of: node, isPresent: false) }
    simulation.run(for: duration(10...500))
    simulation.addService()
    simulation.run(for: duration(10...2000))
    for node in (0..<simulation.nodeCount).shuffled(using: &simulation.generator) {
      simulation.setInterface(of: node, isPresent: true)
      simulation.run(for: duration(0...50))
    }
  }

  /// Heals all faults.
  private mutating func recover() throws {
    faults.append("\(simulation.elapsed): everything heals")
    simulation.heal()
    for node in 0..<simulation.nodeCount {
      simulation.resume(node)
      if simulation.isTerminating(node) { simulation.kill(node) }
      if !simulation.isRunning(node) { try simulation.boot(node) }
    }
  }

  private func fails(_ what: String) -> Violation {
    let circumstances =
      "\(simulation.isGraceful ? "restarts are graceful; " : "")nodes know each other by \(simulation.peerKnowledge), and took \(simulation.strangers) for foreign hosts"
    return Violation(seed: seed, what: what, faults: faults + [circumstances])
  }

  private mutating func converge(_ when: String) throws {
    let end = simulation.now + (simulation.isGraceful ? Self.calmConvergence : Self.convergence)
    while simulation.now < end {
      guard simulation.run(until: { $0.isAsItShouldBe }, within: end - simulation.now) else {
        throw fails("\(when): \(simulation.picture)")
      }
      // Let pending messages arrive and the client send again. An earlier suspicion may still result in a node being
      // declared dead.
      simulation.run(for: .seconds(3))
      if simulation.isAsItShouldBe { return }
    }
    throw fails("did not last: \(simulation.picture)")
  }

  private mutating func stayQuiet() throws {
    // Wait for the last bursts and watch timers to finish.
    simulation.run(for: .seconds(8))
    for (name, service) in simulation.services where service.hasEndpoint {
      let known = simulation.nodeKnownToClient(for: service.address)
      guard known == simulation.owners(of: service.address).first else {
        throw fails("the client sends \(name) to \(String(describing: known))")
      }
    }
    let (moves, frames) = (simulation.moves.count, simulation.gratuitousFrames)
    simulation.run(for: Self.quiet)
    guard simulation.moves.count == moves else {
      throw fails(
        "moved without a cause: \(simulation.moves.suffix(simulation.moves.count - moves))")
    }
    guard simulation.gratuitousFrames == frames else { throw fails("spoke without a cause") }
    guard simulation.isAsItShouldBe else { throw fails("fell apart: \(simulation.picture)") }
  }
}

extension SpeakerSimulation {
  /// Whether each address has exactly the owner that it should have.
  package var isAsItShouldBe: Bool {
    let running = (0..<nodeCount).filter { isRunning($0) }
    return services.values.allSatisfy { service in
      let expected = service.hasEndpoint ? leader(of: service.address, among: running) : nil
      return owners(of: service.address) == (expected.map { [$0] } ?? [])
    }
  }

  /// A description of the actual and expected owner of each address, for failure messages.
  package var picture: String {
    services.sorted { $0.key < $1.key }.map { name, service in
      let running = (0..<nodeCount).filter { isRunning($0) }
      let wanted = service.hasEndpoint ? leader(of: service.address, among: running) : nil
      return
        "\(name.name) is at \(owners(of: service.address)) instead of \(String(describing: wanted))"
    }.joined(separator: ", ")
  }
}
