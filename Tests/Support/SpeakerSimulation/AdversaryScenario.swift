import Announcement
import ClusterConfiguration
import KubernetesAPI
import Membership
import NetworkAddresses
import SeededRandomness

/// Chooses the result of every probe, regardless of the state of the cluster.
struct ProbeAdversary {
  enum Strategy: CaseIterable {
    /// Every result is independent.
    case random
    /// Each node has a result that changes now and then, which creates the streaks that decisions depend on.
    case streaks
    /// Probes through one node always fail, and all others succeed.
    case scapegoat
  }

  private static let failures: [ProbeResult] = [
    .refused, .timedOut, .stalled, .unreachable, .notSent, .answeredByOwner,
  ]

  private let strategy: Strategy
  private var generator: SeededGenerator
  private var resultsByNode: [String: ProbeResult] = [:]

  init(scapegoat: String, seed: UInt64) {
    generator = SeededGenerator(seed: seed)
    strategy = Strategy.allCases.randomElement(using: &generator) ?? .random
    resultsByNode[scapegoat] = Self.failures.randomElement(using: &generator)
  }

  mutating func result(of probe: Announcement.Probe) -> ProbeResult {
    let changes =
      switch strategy {
      case .random: true
      case .streaks: Int.random(in: 0..<5, using: &generator) == 0
      case .scapegoat: false
      }
    if changes {
      let fails = Bool.random(using: &generator)
      resultsByNode[probe.node] = fails ? Self.failures.randomElement(using: &generator) : nil
    }
    return resultsByNode[probe.node] ?? .success
  }
}

/// Checks that no sequence of probe results causes a move that the model of upstream does not make.
///
/// The same event happens to both implementations. An address may go only to nodes that it goes to with upstream, and
/// no more often. In BGP mode, the same applies to each node's route.
package struct AdversaryScenario {
  private enum Event: CaseIterable {
    case nothing, restart, crash, stall, powerCut, networkUnavailable, gossipPartition, outage
  }

  /// A node that starts to announce an address on layer 2, or that starts or stops being a next hop for it.
  private struct Change: Hashable {
    var address: IPAddress
    var node: Int
  }

  private let event: Event
  private let node: Int
  private let duration: Duration

  /// - Throws: ``FaultScenario/Violation``
  package static func run(seed: UInt64) throws {
    var generator = SeededGenerator(seed: seed ^ 0xad5e)
    var own = SpeakerSimulation(
      defaultsWithNodes: .random(in: 2...5, using: &generator), services: 6, seed: seed)
    own.localServices = Set(own.services.keys.sorted().filter { _ in .random(using: &generator) })
    if Int.random(in: 0..<3, using: &generator) == 0 {
      own.bgpAdvertisement = .init(source: SpeakerSimulation.configurationSource)
    }
    let event = Event.allCases.randomElement(using: &generator) ?? .nothing
    // Between the short and the long durations, chance decides which members gossip declares dead.
    let long = [.gossipPartition, .outage].contains(event) ? 60_000...70_000 : 15_000...35_000
    let milliseconds = Bool.random(using: &generator) ? 200...2900 : long
    let scenario = AdversaryScenario(
      event: event,
      node: .random(in: 0..<own.nodeCount, using: &generator),
      duration: .milliseconds(Int.random(in: milliseconds, using: &generator)))
    var upstream = own
    upstream.upstreamNodes = Set(0..<own.nodeCount)
    upstream.isTracing = false
    own.adversary = ProbeAdversary(scapegoat: own.speakers[scenario.node].name, seed: seed)

    func violation(_ message: String) -> FaultScenario.Violation {
      let setup = "\(scenario.event) of node\(scenario.node) for \(scenario.duration)"
      return FaultScenario.Violation(
        seed: seed, message: message,
        faults: ["\(own.nodeCount) nodes, BGP: \(own.usesBGP)", setup])
    }
    let changes = try scenario.changes(in: &own)
    if let problem = own.announcementProblem { throw violation("at the end: \(problem)") }
    guard !changes.isEmpty else { return }
    var allowed = try scenario.changes(in: &upstream)
    // In a partition, upstream's original owner keeps answering although the clients have left, so the model does not
    // count their return.
    for change in allowed.keys where !own.usesBGP {
      guard let owner = own.leader(of: change.address, among: Array(0..<own.nodeCount)) else {
        continue
      }
      let original = Change(address: change.address, node: owner)
      allowed[original] = allowed[original] ?? 1
    }
    for (change, count) in changes where count > allowed[change, default: 0] {
      throw violation(
        "\(change.address) changed \(count) times on node\(change.node), and \(allowed[change, default: 0]) times with upstream"
      )
    }
  }

  private func changes(in cluster: inout SpeakerSimulation) throws -> [Change: Int] {
    try cluster.bootAndSettle()
    var counts: [Change: Int] = [:]
    var last = Self.announcers(in: cluster)
    func watch(for duration: Duration) {
      let end = cluster.now + duration
      while cluster.now < end {
        cluster.run(for: .milliseconds(50))
        let current = Self.announcers(in: cluster)
        let changes =
          cluster.usesBGP ? current.symmetricDifference(last) : current.subtracting(last)
        for change in changes { counts[change, default: 0] += 1 }
        last = current
      }
    }
    switch event {
    case .nothing: break
    case .restart: cluster.terminate(node)
    case .crash: cluster.kill(node)
    case .stall: cluster.pause(node)
    case .powerCut:
      cluster.cutPower(node)
      // The router uses BFD.
      cluster.router.removeStaleRoutes(of: node)
    case .networkUnavailable: cluster.updateNode(node) { $0.isNetworkUnavailable = true }
    case .gossipPartition: cluster.network.partition([node], from: Set(0..<cluster.nodeCount))
    case .outage: cluster.isolate(node)
    }
    watch(for: duration)
    while cluster.isTerminating(node) { watch(for: .milliseconds(100)) }
    cluster.heal()
    cluster.updateNode(node) { $0.isNetworkUnavailable = false }
    cluster.resume(node)
    if !cluster.isRunning(node) { try cluster.boot(node) }
    watch(for: OwnershipTiming.returnLimit + .seconds(10))
    return counts
  }

  private static func announcers(in cluster: SpeakerSimulation) -> Set<Change> {
    Set(
      cluster.services.flatMap { key, service in
        let nodes =
          cluster.usesBGP
          ? cluster.router.nextHops(of: key, now: cluster.now) : cluster.owners(of: service.address)
        return nodes.map { Change(address: service.address, node: $0) }
      })
  }
}
