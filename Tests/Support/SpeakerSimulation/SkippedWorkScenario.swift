import Announcement
import ClusterConfiguration
import KubernetesAPI
import Membership
import NetworkAddresses
import SeededRandomness

/// A randomized scenario that changes the pools and a Node without a speaker. Whenever a speaker skips the pass over
/// all Services, its decisions must equal those of a full recomputation, and its reports must still be valid.
package struct SkippedWorkScenario {
  package enum Mode: CaseIterable, Sendable {
    case layer2, balanced, bgp
  }

  private enum Change: CaseIterable {
    case addOrRemoveNode, nodeAddress, cordon, ranges, autoAssign, otherPool, advertisement
  }

  private let seed: UInt64
  private var simulation: SpeakerSimulation
  private var pools: [ConfiguredPool]
  private var node = Node(metadata: ObjectMeta(name: "other"), status: Node.Status())
  private var nodeExists = true
  private var changeLog: [String] = []
  private var comparisonCount = 0

  package init(_ mode: Mode, seed: UInt64) {
    self.seed = seed
    var simulation = SpeakerSimulation(nodes: 2, services: 4, parameters: .lan, seed: seed)
    simulation.l2Advertisement.isBalanced = mode == .balanced
    if mode == .bgp {
      simulation.bgpAdvertisement = .init(
        source: SpeakerSimulation.configurationSource, aggregationLength: 28)
    }
    // This address is outside all pools at first.
    simulation.addService(address: IPAddress("10.98.0.1"))
    // While the other Node also lists this Service address, it belongs to neither of them.
    simulation.objects.nodes[0].additionalAddress = mode == .bgp ? nil : IPAddress("10.99.0.1")
    self.simulation = simulation
    pools = simulation.configuration.pools
  }

  /// Returns how many incremental results were compared.
  package mutating func run() throws -> Int {
    for index in 0..<simulation.nodeCount { try simulation.boot(index) }
    simulation.run(for: .seconds(20))
    for _ in 0..<4 {
      for change in Change.allCases.shuffled(using: &simulation.generator) {
        changeLog.append("\(simulation.elapsed): \(change)")
        apply(change)
        let nodes = (0..<simulation.nodeCount).map(simulation.node) + (nodeExists ? [node] : [])
        let input: SpeakerStateMachine.Input =
          [.addOrRemoveNode, .nodeAddress, .cordon].contains(change)
          ? .nodes(nodes) : .configuration(ValidatedConfiguration(pools: pools))
        for index in 0..<simulation.nodeCount { try verify(input, at: index) }
        simulation.run(for: .seconds(6))
      }
    }
    return comparisonCount
  }

  private mutating func apply(_ change: Change) {
    switch change {
    case .addOrRemoveNode: nodeExists.toggle()
    case .nodeAddress:
      let addresses = pick(1, of: ["10.99.0.1", "10.99.0.9", "192.0.2.1"])
      node.status?.addresses = addresses.map { NodeAddress(type: .internalIP, address: $0) }
    case .cordon:
      var spec = Node.Spec()
      spec.unschedulable = node.spec?.unschedulable != true
      node.spec = spec
    case .ranges:
      let ranges = pick(3, of: ["10.99.0.0/17", "10.98.0.0/28", "10.97.0.0/28", "10.96.0.0/28"])
      pools[0].ranges = ranges.compactMap { AddressRange($0) }
    case .autoAssign: pools[0].autoAssign.toggle()
    case .otherPool:
      var other = pools[0]
      other.name = "other"
      other.ranges = [AddressRange("10.95.0.0/28")].compactMap(\.self)
      pools = pools.count == 1 ? pools + [other] : [pools[0]]
    case .advertisement:
      let last = pools.count - 1
      if simulation.usesBGP {
        pools[last].bgpAdvertisements[0].aggregationLength = pick(1, of: [28, 30, 32])[0]
      } else {
        pools[last].l2Advertisements[0].detectsDuplicateAddresses.toggle()
      }
    }
  }

  private mutating func pick<Value>(_ count: Int, of values: [Value]) -> [Value] {
    Array(values.shuffled(using: &simulation.generator).prefix(count))
  }

  private mutating func verify(_ input: SpeakerStateMachine.Input, at index: Int) throws {
    guard let before = simulation.speakers[index].core else { return }
    var after = before
    let effects = after.handle(input, now: simulation.now)
    simulation.speakers[index].core = after
    for effect in effects { simulation.perform(effect, at: index) }
    simulation.propagateChanges(on: index)
    for case .nodesChanged(affectsCandidates: true) in effects { return }
    comparisonCount += 1
    let expected = after.recomputed(now: simulation.now)
    for key in after.serviceNames.sorted() {
      guard after.layer2[key] == expected.layer2[key], after.bgp[key] == expected.bgp[key],
        before.unannouncedReason(of: key) == expected.unannouncedReason(of: key)
      else {
        throw FaultScenario.Violation(
          seed: seed, message: "node\(index) has an outdated result for \(key)", faults: changeLog)
      }
    }
  }
}
