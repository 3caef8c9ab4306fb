package import NetworkAddresses

/// Tracks which other nodes answer for addresses on the link, so that only one owner remains when gossip is
/// partitioned.
package struct SplitBrainResolver: Sendable {
  /// A period in which a node has continuously answered for an address.
  private struct Observation {
    var firstSeen: ContinuousClock.Instant
    var lastSeen: ContinuousClock.Instant
    var isReported = false
  }

  /// The lifetime of an observation, measured from the observed node's last frame. The node is probed every second.
  package static let observationLifetime = Duration.seconds(3)
  /// The delay before reconciling a Service again to check whether the other node has stopped answering.
  package static let recheckDelay = observationLifetime + .milliseconds(100)
  /// How long two nodes may both announce an address during a move. A longer overlap counts as a split brain.
  static let toleratedOverlap = Duration.seconds(2)

  /// The observations by address and node name.
  private var observations: [IPAddress: [String: Observation]] = [:]
  private var members: Set<String> = []

  package init() {}

  /// Forgets frames seen from departed members, so that those frames do not block the new owners from announcing.
  package mutating func updateMembers(_ members: Set<String>) {
    guard members != self.members else { return }
    let departed = self.members.subtracting(members)
    self.members = members
    guard !departed.isEmpty else { return }
    observations = observations.compactMapValues { byNode in
      let remaining = byNode.filter { !departed.contains($0.key) }
      return remaining.isEmpty ? nil : remaining
    }
  }

  /// Records that a node answers for an address, and returns how long it has done so continuously.
  package mutating func recordFrame(
    from node: String, for address: IPAddress, now: ContinuousClock.Instant
  ) -> Duration {
    var observation = Observation(firstSeen: now, lastSeen: now)
    if let existing = observations[address]?[node],
      now - existing.lastSeen < Self.observationLifetime
    {
      (observation.firstSeen, observation.isReported) = (existing.firstSeen, existing.isReported)
    }
    observations[address, default: [:]][node] = observation
    return now - observation.firstSeen
  }

  /// Marks a split brain as reported to users. Returns false if it has already been reported since the other node
  /// started answering.
  mutating func markReported(_ node: String, for address: IPAddress) -> Bool {
    guard observations[address]?[node]?.isReported == false else { return false }
    observations[address]?[node]?.isReported = true
    return true
  }

  /// Discards all observations of an address.
  mutating func removeObservations(of address: IPAddress) { observations[address] = nil }

  /// Returns the nodes that recently answered for any of the addresses, and discards expired observations.
  package mutating func nodes(
    respondingFor addresses: [IPAddress], now: ContinuousClock.Instant
  ) -> Set<String> {
    var nodes: Set<String> = []
    for address in addresses {
      guard let existing = observations[address] else { continue }
      let recent = existing.filter { now - $0.value.lastSeen < Self.observationLifetime }
      observations[address] = recent.isEmpty ? nil : recent
      nodes.formUnion(recent.keys)
    }
    return nodes
  }

  /// Returns the nodes that are missing from gossip but remain candidates because they answer for the addresses.
  /// Only nodes that are proven alive qualify, because any host can forge a frame.
  mutating func partitionedCandidates(
    for addresses: [IPAddress], in cluster: ClusterView, now: ContinuousClock.Instant
  ) -> Set<String> {
    guard !cluster.aliveNonMembers.isEmpty else { return [] }
    return nodes(respondingFor: addresses, now: now).intersection(cluster.aliveNonMembers)
  }

  /// Returns a partitioned member that has taken over any of this node's addresses, or nil if there is none.
  ///
  /// Both sides of a partition elect the same owners, unless one side has also lost the API server. If a node on the
  /// other side takes over an address, this node's view must therefore be outdated.
  mutating func successor(
    for addresses: [IPAddress], in cluster: ClusterView, now: ContinuousClock.Instant
  ) -> String? {
    guard !cluster.partitionedMembers.isEmpty else { return nil }
    return nodes(respondingFor: addresses, now: now).intersection(cluster.partitionedMembers).min()
  }
}
