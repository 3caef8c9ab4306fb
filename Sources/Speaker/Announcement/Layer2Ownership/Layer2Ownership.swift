import CompactCollections
package import KubernetesAPI
import Layer2
import Membership
package import NetworkAddresses

/// Tracks the layer 2 announcements of one node for all Services, across successive decisions of ``Layer2Policy`` and
/// events from the link.
///
/// ```
///                        ┌────────────── withheld ◀───────────────┐
///   another node leads   │                                        │ any other reason: withdraw
///   and answers: watch   ▼              this node is elected      │
///        yielded ──────────────────────▶ announced ───────────────┤
///                   it fell silent         ▲   │                  │ another node leads: keep answering
///                                          └───┘                  │ until that node announces
///                                interfaces, conflicts: report ───┘
/// ```
///
/// The work is divided as follows:
///
/// | Job | State | Code |
/// |---|---|---|
/// | Election | ``ElectionCache`` | this file |
/// | Balancing | ``AddressOwners`` | `Layer2Ownership+Balancing.swift` |
/// | Split brains | `SplitBrainResolver` | `Layer2Ownership+AddressEvents.swift` |
/// | Conflicts with other hosts | ``DuplicateAddressDetector`` | `Layer2Ownership+AddressEvents.swift` |
/// | Answering for a restarting speaker | the proxied addresses | `Layer2Ownership+Restarts.swift` |
/// | Shutdown | the pending transfers | `Layer2Ownership+Shutdown.swift` |
package struct Layer2Ownership: Sendable {
  package let policy: Layer2Policy
  /// The last decision about each existing Service.
  var outcomes: CompactDictionary<NamespacedName, Outcome> = [:]
  var announcementTable = Layer2AnnouncementTable()
  /// The addresses that this node answers for, by Service, as last returned in a ``Change``.
  var activeAddresses: CompactDictionary<NamespacedName, [IPAddress]> = [:]

  var electionCache = ElectionCache()
  /// The address owners of the Services that use recorded ownership.
  package internal(set) var owners: AddressOwners
  /// The Services that used recorded ownership when they were last reconciled.
  var servicesWithRecordedOwners: Set<NamespacedName> = []
  var splitBrainResolver = SplitBrainResolver()
  var duplicateDetector = DuplicateAddressDetector()
  /// The addresses for which this node answers on behalf of other nodes, by Service.
  var proxiedAddresses: CompactDictionary<NamespacedName, [IPAddress: ProxiedAddress]> = [:]
  /// The number of Services in `proxiedAddresses` that use each address.
  var proxyCounts: CompactDictionary<IPAddress, Int> = [:]
  /// The Services whose elected node has a speaker that is starting or restarting.
  var servicesInTransition: Set<NamespacedName> = []
  /// The addresses that are waiting for their next owner during shutdown, or nil if shutdown has not begun.
  var pendingTransfers: Set<IPAddress>?

  package init(policy: Layer2Policy) {
    self.policy = policy
    owners = AddressOwners(localNode: policy.node)
  }

  package subscript(service: NamespacedName) -> Outcome? { outcomes[service] }

  /// Returns the addresses of a Service that this node answers for.
  package func addresses(of service: NamespacedName) -> [IPAddress] {
    activeAddresses[service] ?? []
  }

  /// The addresses that this node is announcing or probing, in ascending order.
  package var announcedAddresses: [IPAddress] { announcementTable.addresses.sorted() }

  /// Returns whether a Service belongs to `owner`, and this node does not answer on the owner's behalf.
  func isAnsweredByOtherNode(_ service: NamespacedName, for owner: String) -> Bool {
    outcomes[service] == .withheld(.ownedByOtherNode(owner)) && proxiedAddresses[service] == nil
  }

  /// Returns the Services to reconcile after the speakers of some members have stopped or started.
  func services(dependingOn nodes: Set<String>) -> Set<NamespacedName> {
    servicesInTransition.union(
      outcomes.lazy.filter { !nodes.isDisjoint(with: $0.value.otherOwners) }.map(\.key))
  }

  /// Discards the results that depend on the previous candidates, and assigns owners to unowned addresses.
  package mutating func resetElections(_ cluster: ClusterView) {
    electionCache.invalidate()
    owners.dropUnrecordedClaims()
    _ = assignOwners(cluster)
  }

  /// Discards the candidates of changed and removed pools, because nothing tracks the labels that they selected.
  mutating func forgetCandidates(exceptOfPools pools: Set<String>) {
    electionCache.removeGroups(exceptOfPools: pools)
  }

  /// Records a change to a Service's addresses. Only addresses that are assigned while this process is running count as
  /// new to the network.
  ///
  /// - Parameter old: The previous addresses, or nil if this process sees the Service for the first time.
  package mutating func updateAddresses(
    from old: [IPAddress]?, to new: [IPAddress], now: ContinuousClock.Instant
  ) {
    let (before, after) = (Set(old ?? []), Set(new))
    duplicateDetector.recordRelease(of: before.subtracting(after))
    duplicateDetector.recordAssignment(
      of: after.subtracting(before), isRecent: old != nil, now: now)
  }

  /// Discards the election result and the claims for an address that no Service has anymore.
  mutating func forget(_ address: IPAddress) {
    electionCache.removeLeader(of: address)
    splitBrainResolver.removeObservations(of: address)
    duplicateDetector.removeConflict(of: address)
  }

  /// Decides whether this node announces a Service, and returns the commands that apply the decision. Returns nil once
  /// shutdown has begun.
  ///
  /// - Parameter interfaces: This node's interfaces, with the address families that each supports.
  package mutating func reconcile(
    _ snapshot: ServiceSnapshot, cluster: ClusterView, interfaces: LocalInterfaces,
    now: ContinuousClock.Instant
  ) -> Change? {
    guard !isShuttingDown else { return nil }
    let key = snapshot.key
    owners.update(snapshot, cluster: cluster)
    electionCache.limitGroups(serviceCount: outcomes.count)
    let previous = outcomes[key]
    let election = (try? snapshot.eligibility.get()).map {
      electionCache.result(
        for: $0, snapshot.endpoints, cluster, policy, electsLeader: !owners.recordsOwners(for: key))
    }
    let decision = policy.decide(
      snapshot, cluster: cluster, owners: owners, cachedElection: election)
    var outcome = Outcome.applying(
      decision, pendingAddresses: snapshot.pendingAddresses, interfaces: interfaces)
    // An announced address stays announced until its next owner is decided.
    if outcome == .withheld(.ownerUndecided), let previous, previous.announcement != nil {
      outcome = previous
    }
    if election == nil { servicesInTransition.remove(key) }
    let proxied = election.map {
      applyRestarts(to: &outcome, snapshot, $0, cluster, interfaces, now: now)
    }
    if let announcement = outcome.announcement,
      let rival = splitBrainResolver.rival(
        of: policy.node, for: snapshot.sharedElectionAddresses ?? announcement.addresses,
        candidates: election?.nodes ?? [],
        hasOutdatedRecords: owners.hasOutdatedRecords(for: key),
        hasYielded: previous?.watchedAddresses.isEmpty == false, in: cluster, now: now)
    {
      outcome = .yielded(announcement, to: rival)
    }
    if case .withheld(.ownedByOtherNode) = outcome {
      duplicateDetector.markAnnounced(snapshot.info?.addresses ?? [])
    } else if let others = outcome.announcement?.otherOwners {
      duplicateDetector.markAnnounced(others.keys)
    }

    let togglesOwnerRecording = recordOwnership(outcome, of: snapshot)
    servicesWithRecordedOwners.shrinkIfSparse()
    servicesInTransition.shrinkIfSparse()
    outcomes[key] = snapshot.info == nil ? nil : outcome
    let changes = announcementTable.set(outcome.announcement, for: key)
    var commands = changes.map { command(for: $0, outcome, now: now) }
    commands += commandsToStopWatching(previous: previous, current: outcome)
    commands += updateProxiedAddresses(proxied ?? [:], for: key, cluster)
    if outcome == .withheld(.kubeProxyPending), previous != outcome,
      case .announce(let next) = decision, next.settings.detectsDuplicates
    {
      commands += next.addresses.filter { duplicateDetector.isNew($0, now: now) }
        .map { .probeEarly($0, next.settings.interfaces) }
    }

    let previousAddresses = addresses(of: key)
    var active = outcome.announcement?.addresses ?? []
    let isProbing = { [probing = duplicateDetector.probingAddresses] in probing.contains($0) }
    // Unless it has to change, the array shares its storage with the announcement.
    if active.contains(where: isProbing) { active.removeAll(where: isProbing) }
    activeAddresses[key] = active.isEmpty ? nil : active
    return Change(
      commands: commands, outcome: outcome, previousOutcome: previous,
      previousAddresses: previousAddresses, addresses: active,
      togglesOwnerRecording: togglesOwnerRecording)
  }

  private mutating func command(
    for change: Layer2AnnouncementTable.Change, _ outcome: Outcome, now: ContinuousClock.Instant
  ) -> Command {
    switch change {
    case .announce(let address, let settings):
      // Keep probing an address that is already being probed, unless probing has been disabled.
      let mayProbe =
        duplicateDetector.isNew(address, now: now)
        || duplicateDetector.probingAddresses.contains(address)
      let options = AddressOptions(
        probesFirst: settings.detectsDuplicates && mayProbe,
        refreshInterval: settings.refreshInterval)
      duplicateDetector.markAnnounced([address])
      // Discard earlier claims by other nodes, because they were sent before this node announced the address.
      splitBrainResolver.removeObservations(of: address)
      if options.probesFirst { duplicateDetector.beginProbing(address) }
      return .announce(address, settings.interfaces, options)
    case .withdraw(let address):
      let wasResponding = !duplicateDetector.probingAddresses.contains(address)
      duplicateDetector.remove(address)
      let hasNextOwner: Bool
      switch outcome {
      case .yielded(let announcement, _):
        return .watch(address, announcement.settings.interfaces)
      case .announced(let announcement):
        hasNextOwner = announcement.otherOwners[address] != nil
      case .withheld(let reason): hasNextOwner = reason.owner != nil
      case .interfacesMissing: hasNextOwner = false
      }
      splitBrainResolver.removeObservations(of: address)
      // Only the responder sees the order of frames, so it decides whether the next owner has already announced the
      // address. The address events cannot be used for this decision, because a delayed event may refer to an earlier
      // move.
      return wasResponding && hasNextOwner
        ? .transfer(address, within: OwnershipTiming.transferTimeout) : .withdraw(address)
    }
  }

  /// Returns a `withdraw` command for each previously watched address that this node now neither watches nor announces.
  private func commandsToStopWatching(previous: Outcome?, current outcome: Outcome) -> [Command] {
    guard let previous else { return [] }
    let watched = outcome.watchedAddresses
    return previous.watchedAddresses.filter {
      !watched.contains($0) && announcementTable.services(of: $0).isEmpty
    }
    .map { .withdraw($0) }
  }
}
