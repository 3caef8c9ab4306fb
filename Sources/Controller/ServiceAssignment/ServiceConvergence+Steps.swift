import ClusterConfiguration
import CompactCollections
import IPAllocation
package import KubernetesAPI
import MetalLBAPI
import NetworkAddresses

/// The steps of reconciling one Service, in the same order as upstream: type, pools, cluster IPs, current addresses,
/// requested pool, requested addresses, second family, allocation.
extension ServiceConvergence {
  /// Decides which addresses a Service gets and updates the allocator. Pass the latest version of the Service.
  package mutating func converge(_ service: Service, now: Timestamp?) -> ServiceDecision {
    guard isConfigured else { return ServiceDecision(outcome: .ignored) }
    let key = ServiceKey(service.namespacedName)
    recordExternalUse(of: service)
    guard isManaged(service) else { return convergeOtherClass(service, key, now: now) }
    updateRecord(of: service, creationOrder(of: service), now: now)
    records[key]?.pending.event = nil
    let intent = intent(of: service)
    var context = DecisionContext(
      service: service, key: key, intent: intent,
      statusView: statusView(of: service, intent: intent), now: now)
    updateReplacements(beforeDeciding: service)
    // The Service itself may get the addresses that its status lists.
    allocator.setLingeringAddresses([], of: key)
    let outcome = decide(&context)
    if case .assigned(let assignment) = outcome {
      if records[key]?.pending.event == nil,
        let warning = clusterUseWarning(for: assignment.addresses)
      {
        reportOnce(warning.reason, warning.message, &context)
      }
      if records[key]?.pending.event == nil, !context.statusView.unmanagedAddresses.isEmpty {
        let entries = context.statusView.unmanagedAddresses.map { "\"\($0)\"" }.joined(
          separator: ", ")
        reportOnce(
          .foreignIngress,
          "status.loadBalancer.ingress also contains \(entries). MetalLB does not manage or announce addresses outside its pools. If no other load balancer controller is in use, clean up the status with: \(statusCleanupCommand(for: key, addresses: assignment.addresses))",
          &context)
      }
    }
    var decision = ServiceDecision(
      outcome: outcome, events: context.events, evictedServices: context.evictedServices,
      retryAfter: context.retryAfter, needsConfigurationCheck: context.needsConfigurationCheck)
    switch outcome {
    case .ignored, .kept: break
    case .assigned(let assignment):
      decision.update = context.statusView.assigning(assignment.addresses, pool: assignment.pool)
      let stale = context.statusView.staleAddresses
      if decision.update != nil, !stale.isEmpty {
        let message = "releasing current IP \(quoted(stale)) because it is not in any pool"
        decision.events.append(ServiceEvent(.clearAssignment, message))
      }
      let lost = context.invalidAddresses.filter { !assignment.addresses.contains($0) }
      if !lost.isEmpty, lost.count < context.invalidAddresses.count {
        decision.events.append(
          ServiceEvent(
            .addressLost,
            "the Service has lost \(lost.commaSeparated) and now has \(assignment.addresses.commaSeparated)"
          ))
      }
    case .released:
      decision.update = context.statusView.clearingAddresses()
    case .failed:
      if let kept = context.keptAssignment {
        decision.update = context.statusView.assigning(kept.addresses, pool: kept.pool)
      } else if !context.keepsStatus {
        decision.update = context.statusView.clearingAddresses()
      }
    }
    if let remaining = decision.update?.ingressIPs {
      let removed = service.ingressIPs.filter { !remaining.contains($0) }.compactMap {
        IPAddress($0)
      }
      decision.isRevocation = !removed.allSatisfy(context.allowedAddresses.contains)
    }
    let pool = decidingPool(of: outcome, context)
    records[key]?.decidingPool = pool
    decision.events += newWarnings(for: context, outcome: outcome)
    let listed = records[key]?.listedAddresses.all ?? []
    if records[key]?.listedAddresses.recordDecision(about: service, update: decision.update) == true
    {
      // Even a write that changes nothing settles the doubt: it fails with a conflict if the earlier write was applied.
      decision.update = decision.update ?? service
    }
    recordRelease(of: listed, by: key, now: now)
    withholdListedAddresses(of: key)
    updateReplacement(after: outcome, context)
    if let update = decision.update {
      records[key]?.isStatusStale = true
      decision.events += update.metadata.deprecatedAnnotationKeys.map {
        ServiceEvent(
          .deprecatedAnnotation,
          "annotation \($0) is deprecated: use the prefix metallb.io instead of \(ServiceAnnotation.deprecatedPrefix)"
        )
      }
    }
    return decision
  }

  private mutating func convergeOtherClass(_ service: Service, _ key: ServiceKey, now: Timestamp?)
    -> ServiceDecision
  {
    // Changing a Service's type also clears its class, but the addresses that this controller assigned must still be
    // released.
    if allocator.assignment(of: key) != nil {
      let view = statusView(of: service)
      releaseAndRetain(key, now: now)
      return ServiceDecision(outcome: .released, update: view.clearingAddresses())
    }
    releaseAndRetain(key, now: now)
    let (old, new) = (reportedOtherClassWarnings[key] ?? [], otherClassWarnings(for: service))
    reportedOtherClassWarnings[key] = new.isEmpty ? nil : new
    return ServiceDecision(outcome: .ignored, events: new.filter { !old.contains($0) })
  }

  /// Returns a warning for the first address that the cluster itself uses, such as a node or API server address.
  func clusterUseWarning(for addresses: [IPAddress]) -> ServiceEvent? {
    let advice = "request a different address unless this is intended"
    for address in addresses {
      if let description = occupiedAddresses.platformAddresses[address] {
        return ServiceEvent(
          .addressOfPlatform,
          "\(address) is \(description): announcing it can interrupt the traffic that already uses it; \(advice)"
        )
      } else if let node = occupiedAddresses.nodes[address] {
        return ServiceEvent(
          .addressOfNode,
          "\(address) belongs to node \"\(node)\": another node announces it if that node cannot, and traffic to the node on the Service's ports goes to the Service instead; \(advice)"
        )
      } else if let nodes = nodesByConfiguredAddress[address] {
        return ServiceEvent(
          .addressOfNode,
          "\(address) is configured on a network interface of \(nodes.sorted().joined(separator: ", ")): another node may announce it too, and traffic to it on the Service's ports goes to the Service; \(advice)"
        )
      } else if occupiedAddresses.apiServers.contains(address) {
        return ServiceEvent(
          .addressOfAPIServer,
          "\(address) is an address of the API server: announcing it can cut off the nodes from the control plane; \(advice)"
        )
      } else if occupiedAddresses.clusterIPs.contains(address)
        || occupiedAddresses.serviceNetworks.contains(where: { $0.contains(address) })
      {
        return ServiceEvent(
          .addressInServiceNetwork,
          "\(address) is in the Service network: it can collide with the cluster IP of a Service; \(advice)"
        )
      }
    }
    return nil
  }

  /// Returns a warning for each annotation or external IP that has no effect, unless it was already reported.
  private mutating func newWarnings(
    for context: DecisionContext, outcome: ServiceDecision.Outcome
  ) -> [ServiceEvent] {
    guard let reported = records[context.key]?.reported.warnings else { return [] }
    var warnings = context.service.metadata.annotationWarnings.map {
      ServiceEvent(.unknownAnnotation, $0.message)
    }
    if let text = context.intent.annotations.lastAddresses, LastAddresses(text) == nil {
      warnings.append(
        ServiceEvent(
          .invalidAnnotation,
          "annotation \(ServiceAnnotation.lastAddresses.key) is ignored because it does not have the form NAMESPACE/NAME=ADDRESS; the controller maintains this annotation, so remove it from your manifest"
        ))
    }
    if case .assigned(let assignment) = outcome {
      warnings += externalIPWarnings(for: context.service, assigned: assignment.addresses)
    }
    records[context.key]?.pending.warnings = warnings
    return warnings.filter { !reported.contains($0) }
  }

  /// The intermediate results of one decision.
  struct DecisionContext {
    let service: Service
    let key: ServiceKey
    let intent: ServiceIntent
    let statusView: ServiceStatusView
    let now: Timestamp?
    var events: [ServiceEvent] = []
    var evictedServices: [ServiceKey] = []
    /// Whether to leave the Service's status unchanged on failure.
    var keepsStatus = false
    /// The addresses that the Service keeps despite a failure.
    var keptAssignment: Allocator.Assignment?
    var retryAfter: Duration?
    var needsConfigurationCheck = false
    /// The Service's current addresses, if it cannot keep all of them.
    var invalidAddresses: [IPAddress] = []
    /// The Service's current addresses, if it would be allowed to keep them.
    var allowedAddresses: [IPAddress] = []
  }

  private mutating func decide(_ context: inout DecisionContext) -> ServiceDecision.Outcome {
    guard context.service.spec?.type == .loadBalancer else {
      releaseAndRetain(context.key, now: context.now)
      return .released
    }
    guard allocator.poolCount > 0 || mayBeMissingPool(of: context.intent) else {
      releaseClaim(context.key)
      context.keepsStatus = waitForAnyPool(&context)
      return recordFailure(.noPools, &context)
    }
    switch context.intent.families {
    case .failure(let error):
      if case .invalidClusterIPs = error {
        context.keepsStatus = true
      } else {
        releaseClaim(context.key)
      }
      return recordFailure(.families(error), &context)
    case .success(let families):
      return decide(families, &context)
    }
  }

  private mutating func decide(
    _ families: FamilyRequirement, _ context: inout DecisionContext
  ) -> ServiceDecision.Outcome {
    let intent = context.intent
    if case .ambiguous = context.statusView.addresses {
      releaseClaim(context.key)
      return .kept([])
    }
    if let failure = waitForRestore(families, &context) {
      releaseClaim(context.key)
      context.keepsStatus = true
      return recordFailure(failure, &context)
    }
    var current = currentAddresses(families, &context)
    if !current.isEmpty {
      var violation: AllocationError?
      switch claimCurrentAddresses(current, intent.allocatorRequest(families), &context) {
      case .success(let assignment):
        context.allowedAddresses = current
        if let requested = intent.requestedPool, requested != assignment.pool {
          violation = .notInRequestedPool(current[0], owner: assignment.pool, requested: requested)
        }
      case .failure(.notInAnyPool) where mayBeMissingPool(of: intent):
        releaseClaim(context.key)
        return .kept(current)
      case .failure(let error): violation = error
      }
      if let violation {
        guard !waitForGracePeriod(of: current, violation, &context) else {
          context.keepsStatus = true
          pendingRequests[context.key] = nil
          let failure = ServiceDecision.Failure.addressExpiring(violation)
          let details = failure.details(for: audience(of: context.key))
          reportOnce(details.event, details.message, &context)
          return .failed(failure)
        }
        revoke(current, violation, &context)
        current = []
      }
    }
    let requested: [IPAddress]
    switch intent.requestedAddresses {
    case .success(let addresses): requested = addresses
    case .failure(let error):
      // Do not keep an address that is claimed but not yet written to the status.
      if !current.isEmpty, context.statusView.addresses != .none {
        context.keptAssignment = allocator.assignment(of: context.key)
      } else {
        releaseClaim(context.key)
      }
      return recordFailure(.request(error), &context)
    }
    if !requested.isEmpty, Set(requested) != Set(current) { current = [] }
    let request = intent.allocatorRequest(families, addresses: requested)
    guard !current.isEmpty else {
      return allocate(
        request, initialRequest: initialRequest(of: context.service, request), &context)
    }
    return addMissingAddresses(request, isNew: false, &context)
  }

  private mutating func revoke(
    _ addresses: [IPAddress], _ violation: AllocationError, _ context: inout DecisionContext
  ) {
    records[context.key]?.revoke(addresses)
    // As in upstream, a move to the requested pool has no event of its own.
    if case .notInRequestedPool = violation { return }
    context.invalidAddresses = addresses
    context.events.append(
      ServiceEvent(
        .clearAssignment,
        "current IP \(quoted(addresses)) not allowed, will attempt a new IP assignment: \(message(for: violation, context))"
      ))
  }

  /// Returns the Service's current addresses that are in the requested families. A valid address is kept even if
  /// another has to be added or removed.
  private mutating func currentAddresses(
    _ families: FamilyRequirement, _ context: inout DecisionContext
  ) -> [IPAddress] {
    let addresses: [IPAddress]
    switch context.statusView.addresses {
    case .none:
      // If the Service has a claim but no status, the status has not been written yet or another client cleared it.
      guard records[context.key]?.needsStatusWrite == true else { return [] }
      addresses = allocator.assignment(of: context.key)?.addresses ?? []
    case .held(let held):
      addresses = held
    case .invalid(let texts):
      context.events.append(
        ServiceEvent(.noLBIPsIPFamily, "the addresses \(texts) in the Service status are invalid"))
      return []
    case .ambiguous:
      return []
    }
    return addresses.filter { families.families.contains($0.family) }
  }

  /// Claims the Service's current addresses.
  ///
  /// If two Services have the same address, the first in ``CreationOrder`` keeps it. However, if this Service has a claim or
  /// a pending update, its own change caused the conflict. It then loses the address regardless of age.
  private mutating func claimCurrentAddresses(
    _ addresses: [IPAddress], _ request: ServiceRequest, _ context: inout DecisionContext
  ) -> Result<Allocator.Assignment, AllocationError> {
    let isAdopting =
      allocator.assignment(of: context.key) == nil && records[context.key]?.isStatusStale == false
    while true {
      do {
        return .success(try allocator.assign(request, to: addresses))
      } catch .held(let address, let holder, let conflict) {
        guard isAdopting, let own = records[context.key]?.creationOrder,
          let other = records[holder]?.creationOrder, own < other
        else {
          return .failure(.held(address, by: holder, conflict))
        }
        allocator.release(holder)
        withholdListedAddresses(of: holder)
        context.evictedServices.append(holder)
      } catch {
        return .failure(error)
      }
    }
  }

  /// Allocates new addresses to the Service.
  ///
  /// - Parameter first: The request to use for the initial allocation, if it differs from `request`.
  private mutating func allocate(
    _ request: ServiceRequest, initialRequest first: ServiceRequest? = nil,
    _ context: inout DecisionContext
  ) -> ServiceDecision.Outcome {
    var first = first ?? request
    // Prefer the existing claim to the last-addresses annotation, because the claim is newer.
    if let claim = allocator.assignment(of: context.key) {
      (first.preferredAddresses, first.isRestored) = (claim.addresses, false)
    } else if !context.invalidAddresses.isEmpty {
      first.preferredAddresses = context.invalidAddresses
    }
    do {
      try allocator.allocate(first)
      return addMissingAddresses(request, isNew: true, &context)
    } catch {
      allocator.release(context.key)
      // Clearing the status would remove a pool annotation that is meant as a request.
      context.keepsStatus = first.misspelling != nil
      let outcome = recordFailure(.allocation(error), &context)
      pendingRequests[context.key] = first
      return outcome
    }
  }

  /// Adds an address of the second IP family if the Service needs one. A Service that requests specific addresses gets
  /// only those.
  private mutating func addMissingAddresses(
    _ request: ServiceRequest, isNew: Bool, _ context: inout DecisionContext
  ) -> ServiceDecision.Outcome {
    guard let assignment = allocator.assignment(of: context.key) else {
      releaseClaim(context.key)
      return recordFailure(.internalError, &context)
    }
    let families = Set(assignment.addresses.map(\.family)).count
    let isComplete = families == request.families.families.count
    if request.addressesPerFamily > 1, isComplete || request.families.prefersDualStack {
      return fillRequestedAddressCount(assignment, request, isNew: isNew, &context)
    }
    guard !isComplete else { return recordAssignment(assignment, isNew: isNew, &context) }
    guard request.families.prefersDualStack else {
      // Both families are required. Keep the current address if its pool also has the other family.
      guard request.requestedAddresses.isEmpty, let pair = try? allocator.addSecondFamily(request)
      else {
        return allocate(request, &context)
      }
      return request.addressesPerFamily > 1
        ? fillRequestedAddressCount(pair, request, isNew: true, &context)
        : recordAssignment(pair, isNew: true, &context)
    }
    guard request.requestedAddresses.isEmpty else {
      return recordAssignment(assignment, isNew: isNew, &context)
    }
    do {
      return recordAssignment(try allocator.addSecondFamily(request), isNew: true, &context)
    } catch {
      let outcome = recordAssignment(assignment, isNew: isNew, &context)
      reportOnce(
        .additionalAssignFailed,
        "Failed to assign an additional IP: \(message(for: error, context))", &context)
      pendingRequests[context.key] = request
      return outcome
    }
  }

  /// Adds addresses until the Service has the requested number or its pool is exhausted.
  private mutating func fillRequestedAddressCount(
    _ assignment: Allocator.Assignment, _ request: ServiceRequest, isNew: Bool,
    _ context: inout DecisionContext
  ) -> ServiceDecision.Outcome {
    let count = request.addressesPerFamily * request.families.families.count
    var extended = assignment
    do {
      while extended.addresses.count < count { extended = try allocator.addAddress(request) }
      return recordAssignment(extended, isNew: isNew || extended != assignment, &context)
    } catch {
      let outcome = recordAssignment(extended, isNew: isNew || extended != assignment, &context)
      reportOnce(
        .additionalAssignFailed,
        "Failed to assign \(count) IPs, assigned only \(extended.addresses.count): \(message(for: error, context))",
        &context)
      pendingRequests[context.key] = request
      return outcome
    }
  }

  // MARK: Outcomes

  private mutating func recordAssignment(
    _ assignment: Allocator.Assignment, isNew: Bool, _ context: inout DecisionContext
  ) -> ServiceDecision.Outcome {
    var (assignment, isNew) = (assignment, isNew)
    if context.intent.externalAddresses.count > 1,
      case .success(let families) = context.intent.families
    {
      let extended = addExternalIPs(
        of: context.service, context.intent.allocatorRequest(families), to: assignment)
      (assignment, isNew) = (extended, isNew || extended != assignment)
    }
    pendingRequests[context.key] = nil
    records[context.key]?.recordAssignment(
      labels: context.service.metadata.labels, requestedPool: context.intent.annotations.pool)
    if isNew { records[context.key]?.needsStatusWrite = true }
    if records[context.key]?.needsStatusWrite == true {
      context.events.append(
        ServiceEvent(.ipAllocated, "Assigned IP \(quoted(assignment.addresses))"))
      if allocator.displacedRetentions[context.key] != nil,
        let request = request(of: context.service)
      {
        context.events += retentionOverrideEvents(for: request)
      }
    }
    return .assigned(assignment)
  }

  private mutating func recordFailure(
    _ failure: ServiceDecision.Failure, _ context: inout DecisionContext
  ) -> ServiceDecision.Outcome {
    let details = failure.details(for: audience(of: context.key))
    reportOnce(
      details.event, "Failed to allocate IP for \"\(context.key)\": \(details.message)", &context)
    return .failed(failure)
  }

  private func message(for error: AllocationError, _ context: DecisionContext) -> String {
    error.details(for: audience(of: context.key)).message
  }

  /// Records an event, unless it is identical to the last event reported for the Service.
  private mutating func reportOnce(
    _ reason: ServiceEvent.Reason, _ message: String, _ context: inout DecisionContext
  ) {
    let text = "\(reason.rawValue) \(message)"
    records[context.key]?.pending.event = text
    guard records[context.key]?.reported.event != text else { return }
    context.events.append(ServiceEvent(reason, message))
  }

  /// Returns a `kubectl` command that resets the Service's status to the addresses that MetalLB assigned.
  private func statusCleanupCommand(for key: ServiceKey, addresses: [IPAddress]) -> String {
    let entries = addresses.map { "{\"ip\":\"\($0)\"}" }.joined(separator: ",")
    return """
      kubectl -n \(key.namespace) patch service \(key.name) --subresource=status --type=merge \
      -p '{"status":{"loadBalancer":{"ingress":[\(entries)]}}}'
      """
  }

  private mutating func releaseClaim(_ key: ServiceKey) {
    allocator.release(key)
    pendingRequests[key] = nil
    records[key]?.needsStatusWrite = false
  }

  private func quoted(_ addresses: [some CustomStringConvertible]) -> String {
    "[" + addresses.map { "\"\($0)\"" }.joined(separator: " ") + "]"
  }
}
