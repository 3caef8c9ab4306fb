package import KubernetesAPI
import Layer2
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
/// | Election | ``ElectionCache`` | `Layer2Ownership+Election.swift` |
/// | Balancing | ``AddressOwners`` | `Layer2Ownership+Balancing.swift` |
/// | Split brains | ``SplitBrainResolver`` | `Layer2Ownership+AddressEvents.swift` |
/// | Conflicts with other hosts | ``DuplicateAddressDetector`` | `Layer2Ownership+AddressEvents.swift` |
/// | Answering for a restarting speaker | ``GracefulRestartHelper`` | `GracefulRestartHelper.swift` |
/// | Shutdown | the pending handovers | `Layer2Ownership+Shutdown.swift` |
///
/// This type performs no I/O. It takes cluster state, events and the time as input, and returns link commands and
/// user-facing events. A speaker has one instance, and the simulator has one per node.
package struct Layer2Ownership: Sendable {
  /// The maximum time to keep answering for an address after another node has become the leader.
  ///
  /// This node stops answering as soon as the new leader announces the address. A long timeout is therefore
  /// harmless, and helps if the new leader is busy or its first frames are lost.
  package static let handoverTimeout = Duration.seconds(3)

  package let policy: Layer2Policy
  /// The last decision about each existing Service.
  package internal(set) var outcomes: [NamespacedName: Outcome] = [:]
  var announcementTable = Layer2AnnouncementTable()
  /// The addresses that this node answers for, by Service, as last returned in a ``Change``.
  var activeAddresses: [NamespacedName: [IPAddress]] = [:]

  var electionCache = ElectionCache()
  /// The address owners of the Services that use recorded ownership.
  package internal(set) var owners: AddressOwners
  /// The Services that used recorded ownership when they were last reconciled.
  var servicesWithRecordedOwners: Set<NamespacedName> = []
  var splitBrainResolver = SplitBrainResolver()
  var duplicateDetector = DuplicateAddressDetector()
  var restartHelper: GracefulRestartHelper
  /// The addresses that are waiting for their next owner during shutdown, or nil if shutdown has not begun.
  var pendingHandovers: Set<IPAddress>?

  package init(policy: Layer2Policy) {
    self.policy = policy
    owners = AddressOwners(localNode: policy.node)
    restartHelper = GracefulRestartHelper(policy: policy)
  }

  package subscript(service: NamespacedName) -> Outcome? { outcomes[service] }

  /// Returns the addresses of a Service that this node answers for.
  package func addresses(of service: NamespacedName) -> [IPAddress] {
    activeAddresses[service] ?? []
  }

  /// The addresses that this node is announcing or probing, in ascending order.
  package var announcedAddresses: [IPAddress] { announcementTable.addresses.sorted() }

  /// The addresses for which this node answers on behalf of other nodes, with the names of their owners.
  package var ownersByProxiedAddress: [IPAddress: String] { restartHelper.ownersByAddress }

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
    splitBrainResolver.updateMembers(cluster.members)
    owners.update(snapshot)

    let previous = outcomes[key]
    var outcome = elect(snapshot, cluster, interfaces, now: now)
    // An announced address stays announced until its next owner is decided.
    if outcome == .withheld(.ownerUndecided), let previous, previous.announcement != nil {
      outcome = previous
    }
    var replies: [IPAddress: GracefulRestartHelper.ReplySettings] = [:]
    switch restartHelper.role(
      for: snapshot, outcome: outcome, previous: previous, cluster: cluster,
      interfaces: interfaces, owners: owners, elections: &electionCache)
    {
    case .uninvolved: break
    case .respondForOwners(let addresses): replies = addresses
    case .takeOver(let own): outcome = own
    }
    let togglesOwnerRecording = recordOwnership(outcome, of: snapshot)
    outcomes[key] = snapshot.info == nil ? nil : outcome

    let changes = announcementTable.set(outcome.announcement, for: key)
    var commands = changes.map { command(for: $0, outcome, now: now) }
    commands += commandsToStopWatching(previous: previous, current: outcome)
    commands += restartHelper.updateReplies(
      replies, for: key, cluster: cluster, table: announcementTable)
    let verification = restartHelper.verifyReplies(
      for: snapshot, outcome: outcome, cluster: cluster, table: announcementTable, now: now)
    commands += verification.commands

    let previousAddresses = addresses(of: key)
    let active = (outcome.announcement?.addresses ?? []).filter {
      !duplicateDetector.probingAddresses.contains($0)
    }
    activeAddresses[key] = active.isEmpty ? nil : active
    return Change(
      commands: commands, outcome: outcome, previousOutcome: previous,
      previousAddresses: previousAddresses, addresses: active,
      togglesOwnerRecording: togglesOwnerRecording,
      isVerifyingReplies: restartHelper.isVerifyingReplies(for: key),
      didReplyVerificationTimeOut: verification.hasTimedOut)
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
        if announcement.watchedAddresses.contains(address) {
          return .watch(address, announcement.settings.interfaces)
        }
        hasNextOwner = announcement.otherOwners[address] != nil
      case .withheld(let reason): hasNextOwner = reason.owner != nil
      case .interfacesMissing: hasNextOwner = false
      }
      // Only the responder sees the order of frames, so it decides whether the next owner has already announced the
      // address. The address events cannot be used for this decision, because a delayed event may refer to an earlier
      // move.
      return wasResponding && hasNextOwner
        ? .handOver(address, within: Self.handoverTimeout) : .withdraw(address)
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
