package import ClusterConfiguration
import CompactCollections
package import IPAllocation
package import KubernetesAPI
package import NetworkAddresses

/// Decides which addresses each Service gets, one Service at a time. The Service status is the source of truth:
/// existing addresses are adopted, oldest Service first, before new ones are assigned.
///
/// ```
///  Service ──▶ managed? ──▶ IP families ──▶ current addresses valid? ──▶ allocate ──▶ ServiceDecision
///                │no           │invalid        │no: release                │failed
///                ▼             ▼               └─────────────────────▶─────┤
///             release         fail                                         ▼
///                                                           retry when an address is released
/// ```
///
/// This value type does not read a clock, and uses no logger or network. The caller writes each decision and then calls
/// ``confirmDecision(for:isComplete:now:)``. A claim (the allocator's record of a Service's addresses) remains valid for the next
/// decision even if it is unconfirmed, so a failed write or a stale Service does not lose an address. An address
/// that a Service gives up becomes available to other Services only when the decision is confirmed.
///
/// Events take the current time as `now`. If it is `nil`, as in a dry run, nothing expires and no Service waits for a
/// missing pool or gets a grace period.
package struct ServiceConvergence: Sendable {
  /// The load balancer class to handle, or empty to handle Services without a class.
  let loadBalancerClass: String
  package internal(set) var allocator = Allocator()
  /// Whether a configuration has been applied. No decisions are made until then.
  package private(set) var isConfigured = false
  /// Whether events may name the Services of other namespaces. Only a dry run for a command may set this.
  package var namesAllServices = false
  var records: CompactDictionary<ServiceKey, Record> = [:]
  /// The requests of Services that are waiting for an address or for additional addresses.
  var pendingRequests: [ServiceKey: ServiceRequest] = [:]
  /// The requests of Services that must give up their addresses and have no claim on others yet. The preferred addresses
  /// of each request are those that the Service must give up.
  var displacedRequests: [ServiceKey: ServiceRequest] = [:]
  /// The Services of each namespace for which no room could be made among the replacements, since the last configuration.
  var futileRequests: [String: Set<ServiceKey>] = [:]
  private var lastRetryGeneration: UInt64 = 0
  private(set) var assessment = ConfigurationAssessment()
  var configuration: ValidatedConfiguration { assessment.configuration }
  /// Whether pools may be missing because of configuration errors.
  package var mayBeMissingPools: Bool { assessment.mayBeMissingAddresses }
  /// The time of the last sign that a backup is being restored: a pool was added, or a restored Service appeared.
  var lastRestoreActivity: Timestamp?
  /// The last time at which the configuration is known to have matched the API server.
  private(set) var configurationConfirmedAt: Timestamp?
  /// The most recently reported warnings for each Service of another load balancer class.
  var reportedOtherClassWarnings: [ServiceKey: [ServiceEvent]] = [:]

  /// The addresses that the cluster itself uses. They are assigned only on explicit request, with a warning event.
  private(set) var occupiedAddresses = OccupiedAddresses()
  /// The nodes on which each address is configured, including nodes whose speaker is restarting.
  var nodesByConfiguredAddress: [IPAddress: Set<String>] = [:]
  /// The network and broadcast addresses of the nodes' subnets. They are kept while no speaker reports any.
  var subnetBoundaries: Set<IPAddress> = []

  package init(loadBalancerClass: String? = nil) {
    self.loadBalancerClass = loadBalancerClass ?? ""
  }

  // MARK: Cluster-wide inputs

  /// Replaces the pools. The caller must then pass all Services to `adopt(_:now:)` and `converge(_:now:)`, but may skip
  /// those for which ``isSettled(_:)`` is true.
  /// - Returns: The claims that were dropped because they are not valid in the new pools.
  package mutating func configure(_ assessment: ConfigurationAssessment, now: Timestamp?)
    -> [Allocator.LostClaim]
  {
    if !isConfigured { restoreRetentions(assessment.retainedAddresses, now: now) }
    isConfigured = true
    if assessment.configuration.pools.contains(where: { configuration.pool(named: $0.name) == nil })
    {
      lastRestoreActivity = now
    }
    let oldPools = configuration.pools.map(\.allocationPool)
    let newPools = assessment.configuration.pools.map(\.allocationPool)
    self.assessment = assessment
    _ = setOccupiedAddresses(assessment.occupiedAddresses)
    let before = allocator
    let lostClaims = allocator.setPools(newPools)
    reserveOccupiedAddresses()
    retain(lostClaims, from: before, now: now)
    for loss in lostClaims {
      records[loss.service]?.formerAddresses = loss.addresses
      withholdListedAddresses(of: loss.service)
    }
    futileRequests = [:]
    unsettleServices(affectedByChangeFrom: oldPools, to: newPools)
    return lostClaims
  }

  /// Records that the configuration was current at `time`. A grace period ends only with such a confirmation, because
  /// a stalled watch could otherwise make a short absence of a pool look like a long one.
  /// - Returns: The waiting Services, which must be reconciled.
  package mutating func confirmConfiguration(at time: Timestamp) -> [ServiceKey] {
    configurationConfirmedAt = time
    let waiting = records.values.filter { $0.wait != nil || $0.poolOutage?.keptSince != nil }
    return waiting.map(\.creationOrder).sorted().map(\.key)
  }

  /// Claims the current addresses of Services, oldest first. ``converge(_:now:)`` handles addresses that cannot be claimed.
  ///
  /// Replacements are then set aside for the Services that must move. Services without an address get their requested or
  /// previous addresses next, before automatic allocation can take them. Pass all unsettled Services, including those of
  /// other types and classes.
  package mutating func adopt(_ services: some Collection<Service>, now: Timestamp?) {
    for service in services { recordExternalUse(of: service) }
    var pending: [ServiceRequest] = []
    let loadBalancers = services.filter { isManaged($0) && $0.spec?.type == .loadBalancer }
    // Sort indices instead of Services. Services are large values, and moving thousands of them would dominate the
    // running time.
    let order = loadBalancers.indices.map { (age: creationOrder(of: loadBalancers[$0]), index: $0) }
      .sorted { $0.age < $1.age }
    for (creationOrder, index) in order {
      let service = loadBalancers[index]
      updateRecord(of: service, creationOrder, now: now)
      // A Service whose status has only another load balancer's entries is treated as having no address.
      if service.status?.loadBalancer?.ingress != nil {
        let intent = intent(of: service)
        let current = statusView(of: service, intent: intent).addresses
        if case .held(let addresses) = current, case .success(let families) = intent.families,
          let claim = try? allocator.assign(intent.allocatorRequest(families), to: addresses),
          claim.pool == intent.requestedPool ?? claim.pool
        {
          records[creationOrder.key]?.endWait()
          endDisplacement(of: creationOrder.key)
        } else {
          recordDisplacement(of: service, from: current, intent)
        }
        records[creationOrder.key]?.listedAddresses.include(service)
        withholdListedAddresses(of: creationOrder.key)
        guard current == .none else { continue }
      }
      if allocator.assignment(of: creationOrder.key) == nil, let request = request(of: service) {
        pending.append(request)
      }
    }
    _ = expireRetentions(now: now)
    for key in displacedRequests.keys { allocator.setReplacement([], for: key) }
    chooseReplacements(for: Set(displacedRequests.keys))
    _ = allocateSpecificAddresses(pending)
  }

  /// Adopts Services from a list that may be older than their claims, as after a restore of etcd. Their statuses take
  /// precedence over their claims.
  ///
  /// Pass the Services that have changed or are unsettled, after a call to ``forget(_:now:)`` for each deleted one.
  package mutating func readopt(_ services: some Collection<Service>, now: Timestamp?) {
    let listed = Set(services.flatMap(\.ingressIPs).compactMap { IPAddress($0) })
    for service in services {
      let key = ServiceKey(service.namespacedName)
      let claimed = allocator.assignment(of: key)?.addresses ?? []
      // If several sharers have changed their terms, only their claims show which of them caused a conflict.
      let showsEarlierTerms =
        ServiceStatusView.hasChangedSharing(service)
        && statusView(of: service).addresses == .held(claimed)
      guard claimed.contains(where: listed.contains), !showsEarlierTerms else { continue }
      allocator.release(key)
      withholdListedAddresses(of: key)
    }
    adopt(services, now: now)
  }

  /// Allocates explicitly requested addresses first, and then any previous addresses that are still available.
  ///
  /// A Service that needs more than its previous addresses could take those of another Service. It is therefore served
  /// after all others, and is skipped while it waits for a restore.
  /// - Parameter requests: The requests of Services without a claim, oldest first.
  /// - Returns: The Services that received addresses.
  private mutating func allocateSpecificAddresses(_ requests: [ServiceRequest]) -> [ServiceKey] {
    var allocated: [ServiceKey] = []
    func allocate(_ request: ServiceRequest) {
      guard (try? allocator.allocate(request)) != nil else { return }
      recordAllocation(for: request.service)
      allocated.append(request.service)
    }
    for request in requests where !request.requestedAddresses.isEmpty {
      moveReplacements(awayFrom: request)
      allocate(request)
    }
    var partial: [ServiceRequest] = []
    for request in requests where request.requestedAddresses.isEmpty {
      moveReplacements(awayFrom: request)
      switch allocator.preferredAddressesFit(for: request) {
      case .complete: allocate(request)
      case .partial: partial.append(request)
      case .unavailable: break
      }
    }
    for request in partial where records[request.service]?.mayAwaitRestore != true {
      if allocator.preferredAddressesFit(for: request) != .unavailable { allocate(request) }
    }
    return allocated
  }

  /// Records that a Service has received addresses outside of a decision.
  private mutating func recordAllocation(for key: ServiceKey) {
    pendingRequests[key] = nil
    records[key]?.needsStatusWrite = true
    endDisplacement(of: key)
  }

  /// Discards the state of a deleted Service, and releases or retains its addresses.
  package mutating func forget(_ key: ServiceKey, now: Timestamp?) {
    releaseAndRetain(key, now: now)
    allocator.setExternalUse([], by: key)
    reportedOtherClassWarnings[key] = nil
  }

  /// Replaces the set of addresses that the cluster itself uses. Services that hold such an address keep it.
  /// - Returns: The Services to reconcile. Each holds an address that is newly occupied or is now configured on a
  ///   different set of nodes.
  package mutating func setOccupiedAddresses(_ new: OccupiedAddresses) -> [ServiceKey] {
    guard new != occupiedAddresses else { return [] }
    let moved = updateInterfaceAddresses(new.interfaceAddresses)
    let old = allocator.reservedAddresses
    occupiedAddresses = new
    reserveOccupiedAddresses()
    let added = allocator.reservedAddresses.subtracting(old).union(moved)
    return added.flatMap { allocator.services(on: $0) }
  }

  /// Returns whether the Service could get a replacement for `address`. Returns `false` if the Service requests
  /// `address` explicitly.
  package func hasAlternativeAddress(to address: IPAddress, for service: Service) -> Bool {
    guard var request = request(of: service), !request.requestedAddresses.contains(address) else {
      return false
    }
    request.preferredAddresses = []
    return (try? allocator.checkCanAllocate(request)) != nil
  }

  /// Quarantines an address that another host uses.
  /// - Returns: The Services that held the address. They must be reconciled to get a new one.
  package mutating func quarantine(_ address: IPAddress) -> [ServiceKey] {
    let holders = allocator.quarantine(address)
    for holder in holders { withholdListedAddresses(of: holder) }
    return holders
  }

  /// Makes a quarantined address available again.
  package mutating func endQuarantine(of address: IPAddress) {
    allocator.endQuarantine(of: address)
  }

  /// Confirms that the last decision for the Service has been written and its events have been recorded.
  /// - Parameter isComplete: `false` if only the status was written. The failure is then not reported again.
  package mutating func confirmDecision(
    for key: ServiceKey, isComplete: Bool = true, now: Timestamp?
  ) {
    guard let previous = records[key]?.listedAddresses.all else { return }
    records[key]?.confirmDecision(isComplete: isComplete)
    recordRelease(of: previous, by: key, now: now)
    records[key]?.forgetUnlistedAddresses()
    withholdListedAddresses(of: key)
    allocator.clearDisplacedRetentions(for: key)
  }

  /// Returns the event for a failed write of the last decision, or `nil` if such a failure has already been reported.
  package mutating func reportWriteFailure(of key: ServiceKey, cause: String) -> ServiceEvent? {
    guard records[key]?.hasReportedWriteFailure == false else { return nil }
    records[key]?.hasReportedWriteFailure = true
    return ServiceEvent(
      .statusUpdateFailed, "cannot update the Service; retrying: \(cause)")
  }

  /// Keeps other Services from getting the addresses that the Service has no claim on, but that its status may list.
  mutating func withholdListedAddresses(of key: ServiceKey) {
    let listed = records[key]?.listedAddresses.all ?? []
    let claimed = listed.isEmpty ? [] : allocator.assignment(of: key)?.addresses ?? []
    allocator.setLingeringAddresses(listed.filter { !claimed.contains($0) }, of: key)
  }

  /// Whether addresses have become available since the pending Services were last retried.
  package var shouldRetryPending: Bool {
    let isAnyWaiting = !pendingRequests.isEmpty || !displacedRequests.isEmpty
    return isAnyWaiting && allocator.availabilityGeneration != lastRetryGeneration
  }

  /// Assigns free addresses to pending Services, after setting aside any missing replacements. Explicit requests are
  /// served first, then Services whose previous addresses are free, then all others. Within each group, the oldest
  /// Service goes first.
  /// - Returns: The Services that received an address and must be reconciled.
  package mutating func retryPending() -> [ServiceKey] {
    chooseReplacements(
      for: Set(displacedRequests.keys.filter { allocator.replacement(for: $0).isEmpty }))
    let order = pendingRequests.keys.compactMap { records[$0]?.creationOrder }.sorted()
    var allocated = allocateSpecificAddresses(
      order.compactMap { allocator.assignment(of: $0.key) == nil ? pendingRequests[$0.key] : nil })
    for key in order.map(\.key) {
      guard let request = pendingRequests[key] else { continue }
      do {
        if allocator.assignment(of: key) == nil {
          try allocator.allocate(request)
        } else if request.addressesPerFamily > 1 {
          try allocator.addAddress(request)
        } else {
          try allocator.addSecondFamily(request)
        }
        recordAllocation(for: key)
        allocated.append(key)
      } catch {
        continue
      }
    }
    lastRetryGeneration = allocator.availabilityGeneration
    return allocated
  }
}
