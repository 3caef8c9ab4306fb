/// Short network outages, and failures of the network that carries gossip.
extension SpeakerSimulation {
  /// The traffic that is lost in a short outage. No interface loses its carrier.
  package enum Outage: Sendable, Hashable, CaseIterable {
    /// Everything that the node sends or receives.
    case bothDirections
    /// Everything that the node sends.
    case outbound
    /// Everything that is sent to the node.
    case inbound
    /// The gossip between the node and the next node.
    case pair
    /// The traffic of all nodes.
    case wholeSwitch
  }

  /// Runs the simulation for the duration of an outage, and then restores the network.
  package mutating func run(for duration: Duration, during outage: Outage, of node: Int) {
    let before = network
    let all = Set(speakers.indices)
    switch outage {
    case .bothDirections: isolate(node)
    case .outbound:
      network.blockedGossip.formUnion(all.map { SimulatedNetwork.Pair(from: node, to: $0) })
      network.outboundBlockedNodes.insert(node)
    case .inbound:
      network.blockGossip(to: node)
      network.inboundBlockedNodes.insert(node)
    case .pair: network.partition([node], from: [(node + 1) % nodeCount])
    case .wholeSwitch:
      network.partition(all, from: all)
      network.outboundBlockedNodes = all
    }
    measure(for: duration)
    network = before
  }
}
