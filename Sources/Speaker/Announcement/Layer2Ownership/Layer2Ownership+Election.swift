import KubernetesAPI
import NetworkAddresses

extension Layer2Ownership {
  /// Runs the election for a Service. A partitioned node is also a candidate if it answers for the Service's
  /// addresses on the link.
  mutating func elect(
    _ snapshot: ServiceSnapshot, _ cluster: ClusterView, _ interfaces: LocalInterfaces,
    now: ContinuousClock.Instant
  ) -> Outcome {
    let addresses = snapshot.info?.addresses ?? []
    let partitioned = splitBrainResolver.partitionedCandidates(
      for: addresses, in: cluster, now: now)
    var cached: ElectionCache.Result?
    // The cached election does not include nodes that are seen only on the link.
    if partitioned.isEmpty, let service = try? snapshot.eligibility.get() {
      cached = electionCache.result(
        for: service, snapshot.endpoints, cluster, policy,
        electsLeader: !owners.recordsOwners(for: snapshot.key))
    }
    let outcome = Outcome.applying(
      policy.decide(
        snapshot, cluster: cluster, observedOwners: partitioned, owners: owners,
        cachedElection: cached),
      pendingAddresses: snapshot.pendingAddresses, interfaces: interfaces)
    if let announcement = outcome.announcement,
      let successor = splitBrainResolver.successor(
        for: announcement.addresses, in: cluster, now: now)
    {
      return .yielded(announcement, to: successor)
    }
    switch outcome {
    case .withheld(.ownedByOtherNode(let leader)):
      duplicateDetector.markAnnounced(addresses)
      guard partitioned.contains(leader),
        case .announce(let own) = policy.decide(snapshot, cluster: cluster, owners: owners)
      else { return outcome }
      return .yielded(own, to: leader)
    case .announced(var announcement) where !announcement.otherOwners.isEmpty:
      duplicateDetector.markAnnounced(announcement.otherOwners.keys)
      guard !partitioned.isDisjoint(with: announcement.otherOwners.values),
        case .announce(let own) = policy.decide(snapshot, cluster: cluster, owners: owners)
      else { return outcome }
      announcement.watchedAddresses = own.addresses.filter { announcement.otherOwners[$0] != nil }
      return .announced(announcement)
    case .announced, .withheld, .interfacesMissing, .yielded:
      return outcome
    }
  }

  /// Returns the owner of a Service if this node directly follows that owner in the election order, and nil otherwise.
  ///
  /// In a large cluster, ``reconcile(_:cluster:interfaces:now:)`` stops the election as soon as it finds any node that
  /// ranks ahead of this node, so the stored owner may be wrong. This method completes the election and corrects the
  /// stored outcome.
  package mutating func ownerToMonitor(
    of snapshot: ServiceSnapshot, cluster: ClusterView, now: ContinuousClock.Instant
  ) -> String? {
    let key = snapshot.key
    guard case .withheld(.ownedByOtherNode(var owner)) = outcomes[key],
      let service = try? snapshot.eligibility.get(),
      cluster.nodeSetsHoldingAddresses(of: service).isEmpty
    else { return nil }
    if !owners.recordsOwners(for: key),
      splitBrainResolver.partitionedCandidates(for: service.info.addresses, in: cluster, now: now)
        .isEmpty,
      let leader = electionCache.leader(for: service, snapshot.endpoints, cluster, policy),
      leader != policy.node
    {
      owner = leader
      outcomes[key] = .withheld(.ownedByOtherNode(leader))
    }
    let isNext = electionCache.isNextInLine(
      after: owner, for: service, snapshot.endpoints, cluster, policy)
    return isNext ? owner : nil
  }
}
