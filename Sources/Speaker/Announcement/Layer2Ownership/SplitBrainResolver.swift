import NetworkAddresses

/// Tracks which other nodes answer for this node's addresses on the link, so that only one owner remains when gossip
/// is partitioned.
struct SplitBrainResolver: Sendable {
  /// A period in which a node has continuously answered for an address.
  private struct Observation {
    var firstSeen: ContinuousClock.Instant
    var lastSeen: ContinuousClock.Instant
    var isReported = false
  }

  /// The delay before reconciling a Service again to check whether the other node has stopped answering.
  static let recheckDelay = OwnershipTiming.observationLifetime + .milliseconds(100)

  /// The observations by address and node name.
  private var observations: [IPAddress: [String: Observation]] = [:]

  /// Records that a node answers for an address.
  ///
  /// - Returns: Nil unless the node has done so for longer than a move takes. Otherwise, whether this is the first
  ///   such frame.
  mutating func recordFrame(
    from node: String, for address: IPAddress, now: ContinuousClock.Instant
  ) -> Bool? {
    var observation =
      observations[address]?[node].flatMap {
        now - $0.lastSeen < OwnershipTiming.observationLifetime ? $0 : nil
      } ?? Observation(firstSeen: now, lastSeen: now)
    defer { observations[address, default: [:]][node] = observation }
    observation.lastSeen = now
    guard now - observation.firstSeen >= OwnershipTiming.toleratedOverlap else { return nil }
    return !exchange(&observation.isReported, with: true)
  }

  /// Discards all observations of an address.
  mutating func removeObservations(of address: IPAddress) { observations[address] = nil }

  /// Returns the partitioned node to which `localNode` must leave the addresses, if any.
  ///
  /// If that node is a candidate, both sides should have elected the same owner, so this node's view is outdated.
  /// Otherwise, the election order decides. If the other node does not follow the order, this node gives way too.
  ///
  /// A node that is cut off from gossip suspects the other members only one by one. While it suspects any of them, it
  /// therefore also gives way to a member that keeps answering. A node that lacks an advertisement may not count a
  /// member as a candidate, so it gives way to any member that has the configuration.
  ///
  /// - Parameters:
  ///   - hasOutdatedRecords: Whether gossip shows that this node has missed changes of the recorded owners. It then
  ///     gives way to any member.
  ///   - hasYielded: Whether this node has already given way.
  func rival(
    of localNode: String, for addresses: [IPAddress], candidates: Set<String>,
    hasOutdatedRecords: Bool, hasYielded: Bool, in cluster: ClusterView,
    now: ContinuousClock.Instant
  ) -> String? {
    guard !observations.isEmpty, let key = addresses.first else { return nil }
    return addresses.flatMap { observations[$0] ?? [:] }.filter { name, observation in
      guard let node = cluster.nodes[name],
        now - observation.lastSeen < OwnershipTiming.observationLifetime
      else { return false }
      let isPersistent =
        observation.lastSeen - observation.firstSeen >= OwnershipTiming.observationLifetime
      // A probe that fails later must not take the address back from a node that still answers for it.
      if hasYielded, node.gossip?.isMissing == true, node.hasReadyPod { return true }
      guard node.isPartitioned else {
        guard node.gossip?.isConnected == true else { return false }
        let unconfigured = cluster.unconfiguredNodes(for: addresses)
        return hasOutdatedRecords
          || unconfigured.contains(localNode) && !unconfigured.contains(name)
          || isPersistent && cluster.nodes.values.contains { $0.gossip == .suspected }
      }
      if candidates.contains(name) { return true }
      // With probes, the other node may still count this one as a candidate and give way at the first frame. Both would
      // then stop answering, so wait until a later frame shows that it has not.
      let mayGiveWay = node.metadata?.capabilities.contains(.serviceProbes) == true && !hasYielded
      if mayGiveWay, observation.lastSeen < now || observation.firstSeen == now { return false }
      return isPersistent
        || Layer2Election.leader(of: key, among: [.init(node: name), .init(node: localNode)])
          == name
    }.map(\.key).min()
  }
}
