import ClusterConfiguration
import CompactCollections
import IPAllocation
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses

/// The rules that postpone a change of address while its cause may be temporary.
extension ServiceConvergence {
  /// How long a restore must have been quiet before a Service gives up on its previous addresses.
  private static let restoreQuietPeriod = Duration.seconds(10)
  /// The longest wait for a restore. It keeps a tenant from delaying other Services indefinitely.
  private static let maximumRestoreWait = Duration.seconds(300)
  /// How long a Service keeps its addresses after the last pool is deleted.
  private static let gracePeriodWithoutPools = Duration.seconds(30)

  /// Returns the reason why a Service has to wait before it gets addresses other than its previous ones, if any.
  ///
  /// Backup tools restore pools and Services one at a time. The Service's pool may still be missing. Or it needs
  /// another address, because it lacked one or a newcomer has taken it. The next free address is then probably the previous
  /// address of a Service that is restored later.
  /// A Service waits only if it is not being announced: either it has no status, or all pools were deleted.
  mutating func waitForRestore(
    _ families: FamilyRequirement, _ context: inout DecisionContext
  ) -> ServiceDecision.Failure? {
    guard let now = context.now, allocator.assignment(of: context.key) == nil,
      let record = records[context.key],
      let failure = context.intent.previousAddresses.isEmpty
        ? reasonToWait(forRecreated: context, families)
        : reasonToWait(forRestored: context, families, record),
      let since = records[context.key]?.beginWait(Record.Wait.restore, now: now)
    else { return nil }
    let remaining = min(
      Self.restoreQuietPeriod - now.duration(since: max(since, lastRestoreActivity ?? since)),
      Self.maximumRestoreWait - now.duration(since: since))
    guard remaining > .zero else { return nil }
    context.retryAfter = remaining
    return failure
  }

  /// Handles a Service without the `last-addresses` annotation. The record of releases protects the previous addresses
  /// of other Services, so only a missing pool is a reason to wait.
  private func reasonToWait(forRecreated context: DecisionContext, _ families: FamilyRequirement)
    -> ServiceDecision.Failure?
  {
    let intent = context.intent
    let previous = allocator.previousAddresses(for: intent.allocatorRequest(families))
    guard !previous.isEmpty, previous.allSatisfy({ allocator.pool(of: $0) == nil }),
      context.statusView.addresses == .none, intent.requestedAddresses == .success([]),
      intent.requestedPool == nil
    else { return nil }
    return .waitingForRestore
  }

  private mutating func reasonToWait(
    forRestored context: DecisionContext, _ families: FamilyRequirement, _ record: Record
  ) -> ServiceDecision.Failure? {
    let intent = context.intent
    let pool = intent.annotations.allocatedFromPool
    let isRestored = context.statusView.addresses == .none
    guard pool != nil || record.poolOutage != nil, record.poolOutage?.keptSince != nil || isRestored
    else { return nil }
    if isRestored, record.wait == nil { lastRestoreActivity = context.now }
    guard intent.requestedAddresses == .success([]) else { return nil }
    if pool.flatMap({ configuration.pool(named: $0) }) == nil, intent.requestedPool == nil,
      intent.previousAddresses.allSatisfy({ allocator.pool(of: $0) == nil })
    {
      return pool.map { .waitingForPool($0) } ?? .waitingForRestore
    }
    guard isRestored, intent.externalAddresses.isEmpty,
      allocator.preferredAddressesFit(for: intent.allocatorRequest(families)) != .complete
    else { return nil }
    return .waitingForRestore
  }

  /// Returns whether a Service keeps addresses that violate a rule, because the configuration has changed recently.
  mutating func waitForGracePeriod(
    of addresses: [IPAddress], _ violation: AllocationError, _ context: inout DecisionContext
  ) -> Bool {
    guard let now = context.now, let record = records[context.key],
      !addresses.contains(where: record.revokedAddresses.contains),
      context.statusView.addresses != .none,
      isCausedByConfiguration(violation, addresses, record, context),
      let since = records[context.key]?.beginWait(Record.Wait.gracePeriod, now: now)
    else { return false }
    return wait(ValidatedConfiguration.gracePeriod, since: since, &context)
  }

  /// Returns whether a Service keeps its addresses although no pool exists, because a restore may be in progress.
  mutating func waitForAnyPool(_ context: inout DecisionContext) -> Bool {
    let hasAddresses = context.statusView.addresses != .none
    records[context.key]?.recordPoolOutage(keepingAddressesAt: hasAddresses ? context.now : nil)
    guard let since = records[context.key]?.poolOutage?.keptSince else { return true }
    return wait(Self.gracePeriodWithoutPools, since: since, &context)
  }

  /// Returns false once the configuration is known to have been current at the end of a period. Until then, schedules
  /// the next decision.
  private func wait(_ period: Duration, since: Timestamp, _ context: inout DecisionContext) -> Bool
  {
    guard let now = context.now else { return false }
    if let confirmed = configurationConfirmedAt, confirmed.duration(since: since) >= period {
      return false
    }
    let remaining = period - now.duration(since: since)
    if remaining > .zero {
      context.retryAfter = remaining
    } else {
      context.needsConfigurationCheck = true
    }
    return true
  }

  /// Returns whether a violation can be due to the configuration, and the Service has not asked for other addresses.
  private func isCausedByConfiguration(
    _ violation: AllocationError, _ addresses: [IPAddress], _ record: Record,
    _ context: DecisionContext
  ) -> Bool {
    let (intent, selection) = (context.intent, record.poolSelection)
    if case .success(let requested) = intent.requestedAddresses, !requested.isEmpty,
      Set(requested) != Set(addresses)
    {
      return false
    }
    if let pool = intent.annotations.pool, pool != intent.annotations.allocatedFromPool,
      intent.requestedPool != intent.annotations.allocatedFromPool, pool != selection?.requestedPool
    {
      return false
    }
    switch violation {
    case .notInAnyPool, .avoidedAddress, .differentPools, .notInRequestedPool, .namespaceNotAllowed:
      return true
    case .labelsNotSelected:
      // After a restart, it is unknown whether the labels or the selectors have changed.
      return selection.map { $0.labels == context.service.metadata.labels } ?? true
    case .unknownPool, .quarantined, .onlyReservedLeft, .retained, .lingering, .setAside,
      .usedExternally, .familyMismatch, .poolMissingFamilies, .poolExhausted, .held,
      .noEligiblePool,
      .noPoolWithFamilies, .noPoolWithBothFamilies, .exhausted, .nothingToExtend,
      .misspelledRequest:
      return false
    }
  }
}
