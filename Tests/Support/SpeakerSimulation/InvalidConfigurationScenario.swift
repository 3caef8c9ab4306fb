import Announcement
import ClusterConfiguration
import KubernetesAPI
import Membership
import NetworkAddresses

/// A source that is missing from the configuration of a speaker that has just started.
package enum InvalidSource: CaseIterable, Sendable {
  case pool
  case onlyAdvertisement
  /// The pool's remaining advertisement selects only node 0.
  case widerAdvertisement
  /// A pool from which no address is assigned.
  case unusedPool

  func input(lackingPartOf configuration: ValidatedConfiguration) -> SpeakerStateMachine.Input {
    var gap = ConfigurationGap(
      SpeakerSimulation.configurationSource, cause: .invalid,
      mayDefinePool: self == .pool || self == .unusedPool)
    var pools = configuration.pools
    switch self {
    case .pool: pools.removeFirst()
    case .onlyAdvertisement: pools[0].l2Advertisements = []
    case .widerAdvertisement:
      pools[0].l2Advertisements[0].nodeSelectors = [
        LabelSelector(matchLabels: [SpeakerSimulation.hostnameLabel: "node0"])
      ]
    case .unusedPool: break
    }
    if !gap.mayDefinePool { gap.layer2 = [.init(pool: SpeakerSimulation.firstPoolName)] }
    return .configuration(ValidatedConfiguration(pools: pools), gaps: [gap])
  }
}

/// A scenario in which all speakers but one restart while a source of the first pool is invalid.
///
/// After each restart, every address has exactly one owner, the other pool's addresses are on their elected nodes, and
/// the new speaker is ready only if no address depends on the source.
package enum InvalidConfigurationScenario {
  package static func run(_ source: InvalidSource, isBalanced: Bool, seed: UInt64) throws {
    var simulation = SpeakerSimulation(
      nodes: 3 + Int(seed % 2), services: 14, usesGracefulRestart: true, seed: seed)
    (simulation.hasFirstPool, simulation.hasLinkAddresses) = (true, true)
    simulation.l2Advertisement.isBalanced = isBalanced
    let nodes = Array(0..<simulation.nodeCount)

    func check(unreadyNodes: [Int]) throws {
      func require(_ condition: Bool, _ message: String) throws {
        guard !condition else { return }
        throw FaultScenario.Violation(
          seed: seed, message: "\(simulation.elapsed): \(message)", faults: ["\(source)"])
      }
      simulation.run(for: .seconds(15))
      let ready = nodes.filter { !unreadyNodes.contains($0) }
      let found = simulation.objects.readySpeakers.sorted()
      try require(found == ready, "the ready speakers are \(found)")
      for address in simulation.services.values.map(\.address).sorted() {
        let owners = simulation.owners(of: address)
        try require(owners.count == 1, "\(address) is announced by nodes \(owners)")
        let isAffected = SpeakerSimulation.firstPoolRange?.contains(address) == true
        let candidates = isAffected ? ready : nodes
        let isElected =
          isBalanced
          ? candidates.contains(owners[0])
          : owners[0] == simulation.leader(of: address, among: candidates)
        try require(isElected, "\(address) is announced by node \(owners[0])")
      }
    }

    for node in nodes { try simulation.boot(node) }
    try check(unreadyNodes: [])
    simulation.invalidSource = source
    for node in nodes.dropLast() {
      simulation.terminate(node)
      simulation.measureUntilExit(of: node)
      simulation.run(for: simulation.randomDuration(milliseconds: 0...3000))
      try simulation.boot(node)
      simulation.addService()
      try check(unreadyNodes: source == .unusedPool ? [] : Array(0...node))
    }
    simulation.invalidSource = nil
    simulation.publishAPIUpdate()
    try check(unreadyNodes: [])
  }
}
