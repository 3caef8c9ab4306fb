package import Membership
import KubernetesAPI
import NetworkAddresses
import SeededRandomness

/// A randomized scenario that injects faults into a cluster, heals them all, and then checks these properties.
///
/// | Property | When it holds |
/// |---|---|
/// | an address has one owner if its Service has an endpoint, and none otherwise | within ``convergenceTimeout`` of the last fault |
/// | the client sends to the owner | one client interval later |
/// | no address moves and no gratuitous frame is sent | from then on |
/// | no node is mistaken for a conflicting host, which could force a new address | as long as frames are delivered |
package struct FaultScenario {
  /// A violated property, with the information needed to reproduce it.
  package struct Violation: Error, Sendable, CustomStringConvertible {
    package var seed: UInt64
    package var message: String
    package var faults: [String]

    package var description: String {
      "seed \(seed): \(message)\n" + faults.map { "  \($0)" }.joined(separator: "\n")
    }
  }

  /// The measurements from a successful run.
  package struct Result: Sendable {
    /// The time from the end of the last fault until each address has one owner.
    package var convergenceTime: Duration
    package var moveCount: Int
  }

  /// The time limit for every address to have its owner again after the last fault. A member that was declared dead
  /// rejoins on the next reconnection attempt, and those run every ten seconds.
  package static let convergenceTimeout = Duration.seconds(20)
  /// The convergence time limit with memberlist's default timing, which retries lost peers every ten seconds and has a
  /// longer suspicion timeout.
  private static let defaultTimingConvergenceTimeout = Duration.seconds(40)
  private static let quietPeriod = Duration.seconds(15)

  private enum Fault: CaseIterable {
    case kill, powerCut, pause, gossipPart, deafNode, linkDown, apiCut, loss, delay, terminate
    case endpoint, unplug, rejection, lateInterfaces, outage
  }

  private let seed: UInt64
  private var simulation: SpeakerSimulation
  private var faultLog: [String] = []
  /// Whether every node can identify the frames of the other nodes.
  private var canIdentifyNodes: Bool

  package init(
    seed: UInt64, parameters: MemberlistParameters = .fast
  ) {
    self.seed = seed
    var generator = SeededGenerator(seed: seed ^ 0x5eed)
    let (nodes, services) = (
      Int.random(in: 2...5, using: &generator), Int.random(in: 1...6, using: &generator)
    )
    let identification =
      SpeakerSimulation.PeerIdentification.allCases.randomElement(using: &generator) ?? .gossip
    let mixesFamilies = Int.random(in: 0..<4, using: &generator) == 0
    let usesGracefulRestart = Bool.random(using: &generator)
    simulation = SpeakerSimulation(
      nodes: nodes, services: services, parameters: usesGracefulRestart ? .lan : parameters,
      peerIdentification: identification, mixesFamilies: mixesFamilies,
      usesGracefulRestart: usesGracefulRestart, seed: seed)
    simulation.hasLinkAddresses = Bool.random(using: &generator)
    // Nodes in different IP families cannot exchange MAC addresses through gossip.
    canIdentifyNodes = !(identification == .gossip && mixesFamilies)
  }

  package static func run(seed: UInt64) throws -> Result {
    var scenario = FaultScenario(seed: seed)
    return try scenario.run()
  }

  private mutating func run() throws -> Result {
    for node in 0..<simulation.nodeCount { try simulation.boot(node) }
    try waitForConvergence(phase: "at the start")
    for _ in 0..<Int.random(in: 2...6, using: &simulation.generator) { try injectFault() }
    try healAllFaults()
    let time = simulation.now
    try waitForConvergence(phase: "after the last fault")
    let result = Result(convergenceTime: simulation.now - time, moveCount: simulation.moves.count)
    try verifyStability()
    // A new MAC address may take seconds to spread through gossip. Until then, the address is defended.
    let mistakes =
      simulation.peerIdentification == .gossip
      ? simulation.lostAddressCount : simulation.conflictCount
    guard mistakes == 0 || !canIdentifyNodes else {
      throw violation("took a node for a foreign host")
    }
    return result
  }

  /// Injects one fault, which may still be active when the next one is injected.
  private mutating func injectFault() throws {
    let node = Int.random(in: 0..<simulation.nodeCount, using: &simulation.generator)
    let fault = Fault.allCases.randomElement(using: &simulation.generator) ?? .kill
    faultLog.append("\(simulation.elapsed): \(fault) of node\(node)")
    switch fault {
    case .kill: simulation.kill(node)
    case .powerCut: simulation.cutPower(node)
    case .pause: simulation.pause(node)
    case .terminate: simulation.terminate(node)
    case .gossipPart:
      let side = Set(
        (0..<simulation.nodeCount).filter { _ in Bool.random(using: &simulation.generator) })
      simulation.network.partition(side, from: Set(0..<simulation.nodeCount).subtracting(side))
    case .deafNode:
      simulation.network.blockGossip(to: node)
    case .linkDown: simulation.setLink(of: node, isUp: false)
    case .apiCut: simulation.network.apiDisconnectedNodes.insert(node)
    case .unplug: simulation.unplug(node)
    case .rejection: simulation.network.sendRejectingNodes.insert(node)
    case .lateInterfaces: addInterfacesLate()
    case .outage:
      let outage =
        SpeakerSimulation.Outage.allCases.randomElement(using: &simulation.generator) ?? .pair
      let length = simulation.randomDuration(milliseconds: 100...5000)
      simulation.run(for: length, during: outage, of: node)
      canIdentifyNodes = false
    case .loss:
      simulation.network.lossRate = .random(in: 0.01...0.3, using: &simulation.generator)
      canIdentifyNodes = false
    case .delay: simulation.network.delay = .milliseconds(1)...(.milliseconds(150))
    case .endpoint:
      if let service = simulation.services.keys.sorted().randomElement(using: &simulation.generator)
      {
        let exists = simulation.services[service]?.hasEndpoint ?? false
        simulation.setEndpoint(!exists, of: service)
      }
    }
    simulation.run(for: simulation.randomDuration(milliseconds: 50...4000))
    if Bool.random(using: &simulation.generator) { try healAllFaults() }
    simulation.run(for: simulation.randomDuration(milliseconds: 10...3000))
  }

  /// Assigns an address to a Service while no node has the required interface, and then adds the interface on all nodes
  /// at about the same time.
  private mutating func addInterfacesLate() {
    // The interfaces return with new MAC addresses, which a node that is partitioned from gossip cannot publish.
    if simulation.peerIdentification == .gossip, !simulation.network.blockedGossip.isEmpty {
      canIdentifyNodes = false
    }
    for node in 0..<simulation.nodeCount { simulation.setInterface(of: node, isPresent: false) }
    simulation.run(for: simulation.randomDuration(milliseconds: 10...500))
    simulation.addService()
    simulation.run(for: simulation.randomDuration(milliseconds: 10...2000))
    for node in (0..<simulation.nodeCount).shuffled(using: &simulation.generator) {
      simulation.setInterface(of: node, isPresent: true)
      simulation.run(for: simulation.randomDuration(milliseconds: 0...50))
    }
  }

  /// Heals all faults.
  private mutating func healAllFaults() throws {
    faultLog.append("\(simulation.elapsed): everything heals")
    simulation.heal()
    for node in 0..<simulation.nodeCount {
      simulation.resume(node)
      if simulation.isTerminating(node) { simulation.kill(node) }
      if !simulation.isRunning(node) { try simulation.boot(node) }
    }
  }

  private func violation(_ message: String) -> Violation {
    let circumstances =
      "\(simulation.usesGracefulRestart ? "restarts are graceful; " : "")nodes know each other by \(simulation.peerIdentification), and took \(simulation.conflictCount) for foreign hosts"
    return Violation(seed: seed, message: message, faults: faultLog + [circumstances])
  }

  private mutating func waitForConvergence(phase when: String) throws {
    let end =
      simulation.now
      + (simulation.usesGracefulRestart
        ? Self.defaultTimingConvergenceTimeout : Self.convergenceTimeout)
    while simulation.now < end {
      guard simulation.run(until: { $0.hasExpectedOwners }, within: end - simulation.now) else {
        throw violation("\(when): \(simulation.ownershipSummary)")
      }
      // Let pending messages arrive and let the client send again. An earlier suspicion may still result in a node
      // being declared dead.
      simulation.run(for: .seconds(3))
      let nodes = Array(0..<simulation.nodeCount)
      let isMembershipComplete = nodes.allSatisfy { simulation.nodesThatCountAsMember($0) == nodes }
      let isGossipSettled = !simulation.hasSuspicions && !simulation.hasUnansweredPings
      if simulation.hasExpectedOwners, isMembershipComplete, isGossipSettled { return }
    }
    throw violation("did not last: \(simulation.ownershipSummary)")
  }

  private mutating func verifyStability() throws {
    // Wait for the last gratuitous ARP bursts and the responders' timers to finish.
    simulation.run(for: .seconds(8))
    for (name, service) in simulation.services where service.hasEndpoint {
      let known = simulation.nodeCachedByClient(for: service.address)
      guard known == simulation.owners(of: service.address).first else {
        throw violation("the client sends \(name) to \(String(describing: known))")
      }
    }
    let (moves, frames) = (simulation.moves.count, simulation.gratuitousFrameCount)
    simulation.run(for: Self.quietPeriod)
    guard simulation.moves.count == moves else {
      throw violation(
        "moved without a cause: \(simulation.moves.suffix(simulation.moves.count - moves))")
    }
    guard simulation.gratuitousFrameCount == frames else {
      throw violation("spoke without a cause")
    }
    guard simulation.hasExpectedOwners else {
      throw violation("fell apart: \(simulation.ownershipSummary)")
    }
  }
}

extension SpeakerSimulation {
  /// Whether each address has exactly the owner that it should have.
  package var hasExpectedOwners: Bool {
    let running = (0..<nodeCount).filter { isRunning($0) }
    return services.values.allSatisfy { service in
      let expected = service.hasEndpoint ? leader(of: service.address, among: running) : nil
      return owners(of: service.address) == (expected.map { [$0] } ?? [])
    }
  }

  /// A description of the actual and expected owner of each address, for failure messages.
  package var ownershipSummary: String {
    services.sorted { $0.key < $1.key }.map { name, service in
      let running = (0..<nodeCount).filter { isRunning($0) }
      let wanted = service.hasEndpoint ? leader(of: service.address, among: running) : nil
      return
        "\(name.name) is at \(owners(of: service.address)) instead of \(String(describing: wanted))"
    }.joined(separator: ", ")
  }
}
