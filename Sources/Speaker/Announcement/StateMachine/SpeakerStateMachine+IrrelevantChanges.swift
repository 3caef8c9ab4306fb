import ClusterConfiguration
import CompactCollections
import KubernetesAPI
import NetworkAddresses

/// Recognizes the changes of Nodes and pools that affect no Service, and therefore need no pass over all Services.
extension SpeakerStateMachine {
  /// Returns whether changes of nodes can affect a Service although they leave the candidates as they are.
  func affectsServices(_ changes: NodeTable.Changes) -> Bool {
    guard !changes.nodesWithoutSpeaker.isEmpty || !changes.addresses.isEmpty else { return false }
    // During a grace period, some Services follow an earlier configuration.
    guard hasStarted, gracePeriods.isEmpty else { return true }
    return changes.addresses.contains(where: mayAnnouncePrefix(containing:))
      || mayDrainEndpoints(on: changes.nodesWithoutSpeaker)
  }

  /// Returns whether a new configuration can affect a Service.
  func affectsServices(_ new: ValidatedConfiguration, unchangedPools: Set<String>) -> Bool {
    guard new.peers == configuration.peers, gracePeriods.isEmpty,
      completeness.affectedServices.isEmpty
    else { return true }
    return servicesByAddress.keys.contains { address in
      let newPool = new.pool(containing: address)?.name
      guard let pool = configuration.pool(containing: address)?.name else { return newPool != nil }
      return pool != newPool || !unchangedPools.contains(pool)
    }
  }

  /// Returns whether an address belongs to a Service, or can be in the same BGP aggregate as a Service's address.
  private func mayAnnouncePrefix(containing address: IPAddress) -> Bool {
    let lengths = configuration.pools.flatMap(\.bgpAdvertisements)
      .map { $0.aggregationLength(for: address.family) }
    guard let length = lengths.min(), length < address.family.bitWidth,
      let aggregate = CIDRBlock(address, prefixLength: length)
    else { return isAssigned(address) }
    return servicesByAddress.keys.contains { aggregate.contains($0) }
  }

  /// Returns whether connection handover may drain terminating endpoints on some nodes, which depends on their labels.
  private func mayDrainEndpoints(on nodes: Set<String>) -> Bool {
    cluster.extensions.contains(.connectionHandover)
      && services.values.contains { !$0.endpoints.terminatingNodes.isDisjoint(with: nodes) }
  }
}

extension ValidatedConfiguration {
  /// Returns the names of the pools whose addresses both configurations announce in the same way.
  func poolsAnnouncedAlike(in other: Self) -> Set<String> {
    Set(pools.filter { other.pool(named: $0.name)?.isAnnounced(like: $0) == true }.map(\.name))
  }
}

extension ConfiguredPool {
  /// Returns whether two versions of a pool differ only in their ranges and in how addresses are assigned.
  fileprivate func isAnnounced(like other: Self) -> Bool {
    var pool = self
    pool.source = other.source
    pool.ranges = other.ranges
    pool.autoAssign = other.autoAssign
    pool.avoidBuggyIPs = other.avoidBuggyIPs
    pool.formerNames = other.formerNames
    pool.inheritedNames = other.inheritedNames
    pool.extensions.retainFor = other.extensions.retainFor
    pool.extensions.externalIPs = other.extensions.externalIPs
    if extensions.announceForClasses.isEmpty { pool.serviceAllocation = other.serviceAllocation }
    return pool == other
  }
}
