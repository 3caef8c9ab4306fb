import ClusterConfiguration
import IPAllocation
package import KubernetesAPI
import MetalLBAPI
import NetworkAddresses

/// The steps that converge one Service, in the same order as upstream: type, pools, cluster IPs, current addresses,
/// requested pool, requested addresses, second family, allocation.
extension ServiceConvergence {
  /// Computes the decision for the current version of a Service.
  package mutating func converge(_ service: Service) -> ServiceDecision {
    guard isConfigured else { return ServiceDecision(outcome: .ignored) }
    let key = ServiceKey(service.namespacedName)
    recordExternalUse(of: service)
    guard isOurs(service) else { return convergeOtherClass(service, key) }
    let age = age(of: service)
    records[key, default: Record(age: age)].age = age
    records[key]?.telling = nil
    let intent = intent(of: service)
    var pass = Pass(service: service, key: key, intent: intent, view: view(of: service, intent))
    let outcome = decide(&pass)
    var holders = AddressHoldersAnnotation()
    if case .assigned(let assignment) = outcome {
      holders = holdersAnnotation(for: assignment.addresses, intent)
      if records[key]?.telling == nil { warnIfOccupied(assignment.addresses, holders, &pass) }
    }
    if case .assigned(let assignment) = outcome, records[key]?.telling == nil,
      !pass.view.foreignEntries.isEmpty
    {
      let entries = pass.view.foreignEntries.map { "\"\($0)\"" }.joined(separator: ", ")
      tell(
        .foreignIngress,
        "status.loadBalancer.ingress also contains \(entries). MetalLB does not manage or announce addresses outside its pools. If no other load balancer controller is in use, clean up the status with: \(cleaning(key, assignment.addresses))",
        &pass)
    }
    var decision = ServiceDecision(
      outcome: outcome, events: pass.events, evicted: pass.evicted, retryAfter: pass.retryAfter)
    switch outcome {
    case .ignored, .kept: break
    case .assigned(let assignment):
      decision.update = pass.view.assigning(assignment.addresses, pool: assignment.pool)
      let outdated = pass.view.outdatedAddresses.map { "\"\($0)\"" }.joined(separator: " ")
      if decision.update != nil, !outdated.isEmpty {
        decision.events.append(
          ServiceEvent(
            .clearAssignment, "releasing current IP [\(outdated)] because it is not in any pool"))
      }
      let annotation = holders.holders.isEmpty ? nil : "\(holders)"
      if annotation != intent.annotations.configuredOnNodes {
        var update = decision.update ?? service
        update.metadata.annotations[ServiceAnnotation.configuredOnNodes.key] = annotation
        decision.update = update
      }
    case .released:
      decision.update = pass.view.cleared()
    case .failed:
      if let kept = pass.kept {
        decision.update = pass.view.assigning(kept.addresses, pool: kept.pool)
      } else if !pass.keepsStatus {
        decision.update = pass.view.cleared()
      }
    }
    decision.events += doubts(about: pass, outcome)
    if decision.update != nil {
      records[key]?.isOutdated = true
      decision.events += service.metadata.deprecatedAnnotationKeys.map {
        ServiceEvent(
          .deprecatedAnnotation,
          "annotation \($0) is deprecated: use the prefix metallb.io instead of \(ServiceAnnotation.deprecatedPrefix)"
        )
      }
    }
    return decision
  }

  private mutating func convergeOtherClass(_ service: Service, _ key: ServiceKey) -> ServiceDecision
  {
    // A change of type also removes the class, but our addresses must still be released.
    if allocator.assignment(of: key) != nil {
      let view = view(of: service)
      releaseAndRetain(key)
      return ServiceDecision(outcome: .released, update: view.cleared())
    }
    releaseAndRetain(key)
    let (old, new) = (otherClassEvents[key] ?? [], otherClassWarnings(for: service))
    otherClassEvents[key] = new.isEmpty ? nil : new
    return ServiceDecision(outcome: .ignored, events: new.filter { !old.contains($0) })
  }

  /// Records a warning for the first address that belongs to the cluster itself.
  private mutating func warnIfOccupied(
    _ addresses: [IPAddress], _ configured: AddressHoldersAnnotation, _ pass: inout Pass
  ) {
    let advice = "request a different address unless this is intended"
    for address in addresses {
      if let node = occupied.nodes[address] {
        return tell(
          .addressOfNode,
          "\(address) belongs to node \"\(node)\": no other node will announce it, and traffic to the node on the Service's ports goes to the Service instead; \(advice)",
          &pass)
      } else if let nodes = configured.holders[address] {
        return tell(
          .addressOfNode,
          "\(address) is configured on a network interface of \(nodes.sorted().joined(separator: ", ")): no other node will announce it, and traffic to it on the Service's ports goes to the Service; \(advice)",
          &pass)
      } else if occupied.apiServers.contains(address) {
        return tell(
          .addressOfAPIServer,
          "\(address) is an address of the API server: announcing it can cut off the nodes from the control plane; \(advice)",
          &pass)
      } else if occupied.clusterIPs.contains(address)
        || occupied.serviceNetworks.contains(where: { $0.contains(address) })
      {
        return tell(
          .addressInServiceNetwork,
          "\(address) is in the Service network: it can collide with the cluster IP of a Service; \(advice)",
          &pass)
      }
    }
  }

  /// Returns a warning for each annotation or external IP that has no effect, unless it was already reported.
  private mutating func doubts(about pass: Pass, _ outcome: ServiceDecision.Outcome)
    -> [ServiceEvent]
  {
    guard let told = records[pass.key]?.toldDoubts else { return [] }
    var doubts = pass.service.metadata.annotationDoubts.map { ServiceEvent(.unknownAnnotation, $0) }
    if let text = pass.intent.annotations.lastAddresses, LastAddresses(text) == nil {
      doubts.append(
        ServiceEvent(
          .invalidAnnotation,
          "annotation \(ServiceAnnotation.lastAddresses.key) is ignored because it does not have the form NAMESPACE/NAME=ADDRESS; the controller maintains this annotation, so remove it from your manifest"
        ))
    }
    if case .assigned(let assignment) = outcome {
      doubts += externalIPWarnings(for: pass.service, assigned: assignment.addresses)
    }
    records[pass.key]?.doubts = doubts
    return doubts.filter { !told.contains($0) }
  }

  /// The intermediate results of one decision.
  private struct Pass {
    let service: Service
    let key: ServiceKey
    let intent: ServiceIntent
    let view: ServiceStatusView
    var events: [ServiceEvent] = []
    var evicted: [ServiceKey] = []
    /// Whether a failure leaves the status as it is.
    var keepsStatus = false
    /// The addresses that the Service keeps despite a failure.
    var kept: Allocator.Assignment?
    var retryAfter: Duration?
  }

  private mutating func decide(_ pass: inout Pass) -> ServiceDecision.Outcome {
    guard pass.service.spec?.type == .loadBalancer else {
      releaseAndRetain(pass.key)
      return .released
    }
    guard allocator.poolCount > 0 || mayMissPools else {
      // The pools may be about to be restored, so the Service keeps its addresses.
      giveUp(pass.key)
      pass.keepsStatus = true
      records[pass.key]?.outlivedPools = true
      return fail(.noPools, &pass)
    }
    switch pass.intent.families {
    case .failure(let fault):
      if case .unusableClusterIPs = fault { pass.keepsStatus = true } else { giveUp(pass.key) }
      return fail(.families(fault), &pass)
    case .success(let families):
      return decide(families, &pass)
    }
  }

  private mutating func decide(
    _ families: FamilyDemand, _ pass: inout Pass
  ) -> ServiceDecision.Outcome {
    let intent = pass.intent
    if case .unclear = pass.view.addresses {
      giveUp(pass.key)
      return .kept([])
    }
    if let (pool, delay) = awaitedPool(families, pass) {
      giveUp(pass.key)
      (pass.keepsStatus, pass.retryAfter) = (true, delay)
      return fail(.waitingForPool(pool), &pass)
    }
    var current = present(families, &pass)
    if !current.isEmpty {
      switch keep(current, intent.request(families), &pass) {
      case .success(let assignment):
        if let wanted = intent.requestedPool, wanted != assignment.pool { current = [] }
      case .failure(.notInAnyPool) where mayMissPools:
        giveUp(pass.key)
        return .kept(current)
      case .failure(let error):
        pass.events.append(
          ServiceEvent(
            .clearAssignment,
            "current IP \(quoted(current)) not allowed, will attempt a new IP assignment: \(error)")
        )
        current = []
      }
    }
    let requested: [IPAddress]
    switch intent.requestedAddresses {
    case .success(let addresses): requested = addresses
    case .failure(let fault):
      // Do not keep an address that is claimed but not yet written to the status.
      if !current.isEmpty, pass.view.addresses != .none {
        pass.kept = allocator.assignment(of: pass.key)
      } else {
        giveUp(pass.key)
      }
      return fail(.request(fault), &pass)
    }
    if !requested.isEmpty, Set(requested) != Set(current) { current = [] }
    let request = intent.request(families, addresses: requested)
    guard !current.isEmpty else {
      return allocate(request, as: requestingExternalIPs(of: pass.service, request), &pass)
    }
    return complete(request, isNew: false, &pass)
  }

  /// How long a Service waits for the pool of its previous addresses. Tools restore pools one at a time.
  private static let poolGracePeriod = Duration.seconds(10)

  /// Returns the missing pool that the Service should wait for, and the remaining time. A Service waits only if it is
  /// not being announced, because it was restored without a status or because all pools were deleted.
  private mutating func awaitedPool(_ families: FamilyDemand, _ pass: Pass) -> (String, Duration)? {
    guard let now, let pool = pass.intent.annotations.allocatedFromPool,
      configuration.pool(named: pool) == nil, allocator.assignment(of: pass.key) == nil,
      let record = records[pass.key], record.outlivedPools || pass.view.addresses == .none,
      pass.intent.requestedPool == nil, pass.intent.requestedAddresses == .success([])
    else { return nil }
    let previous = pass.intent.request(families).preferredAddresses
    guard !previous.isEmpty, previous.allSatisfy({ allocator.pool(of: $0) == nil }) else {
      return nil
    }
    let since = record.waitingSince ?? now
    records[pass.key]?.waitingSince = since
    let remaining =
      Self.poolGracePeriod - now.duration(since: max(since, lastPoolAddition ?? since))
    return remaining > .zero ? (pool, remaining) : nil
  }

  /// Returns the Service's current addresses that are in the requested families. A valid address is kept even if
  /// another has to be added or removed.
  private mutating func present(
    _ families: FamilyDemand, _ pass: inout Pass
  ) -> [IPAddress] {
    let addresses: [IPAddress]
    switch pass.view.addresses {
    case .none:
      // A claim without a status either has not been written yet or was cleared by another client.
      guard records[pass.key]?.isUnwritten == true else { return [] }
      addresses = allocator.assignment(of: pass.key)?.addresses ?? []
    case .held(let held):
      addresses = held
    case .nonsense(let texts):
      pass.events.append(
        ServiceEvent(.noLBIPsIPFamily, "the addresses \(texts) in the Service status are invalid"))
      return []
    case .unclear:
      return []
    }
    return addresses.filter { families.families.contains($0.family) }
  }

  /// Claims the Service's current addresses. If two Services are found to have the same address, the older one keeps
  /// it. The exception is a Service with an earlier claim or a pending update: its own change caused the conflict, so
  /// it loses the address.
  private mutating func keep(
    _ addresses: [IPAddress], _ request: ServiceRequest, _ pass: inout Pass
  ) -> Result<Allocator.Assignment, AllocationError> {
    let isDiscovery =
      allocator.assignment(of: pass.key) == nil && records[pass.key]?.isOutdated == false
    while true {
      do {
        return .success(try allocator.assign(request, to: addresses))
      } catch .held(let address, let holder, let conflict) {
        guard isDiscovery, let own = records[pass.key]?.age,
          let other = records[holder]?.age, own < other
        else {
          return .failure(.held(address, by: holder, conflict))
        }
        allocator.release(holder)
        pass.evicted.append(holder)
      } catch {
        return .failure(error)
      }
    }
  }

  /// - Parameter first: The request for the first addresses, if it is narrower than `request`.
  private mutating func allocate(
    _ request: ServiceRequest, as first: ServiceRequest? = nil, _ pass: inout Pass
  ) -> ServiceDecision.Outcome {
    var first = first ?? request
    // The claim is newer than the annotation, and also covers a Service that was deleted and immediately recreated.
    if let claim = allocator.assignment(of: pass.key) { first.preferredAddresses = claim.addresses }
    do {
      try allocator.allocate(first)
      return complete(request, isNew: true, &pass)
    } catch {
      allocator.release(pass.key)
      let outcome = fail(.allocation(error), &pass)
      waiting[pass.key] = first
      return outcome
    }
  }

  /// Adds the second family if the Service needs it. A Service that requests specific addresses gets only those.
  private mutating func complete(
    _ request: ServiceRequest, isNew: Bool, _ pass: inout Pass
  ) -> ServiceDecision.Outcome {
    guard let assignment = allocator.assignment(of: pass.key) else {
      giveUp(pass.key)
      return fail(.internalError, &pass)
    }
    let families = Set(assignment.addresses.map(\.family)).count
    let isComplete = families == request.families.families.count
    if request.count > 1, isComplete || request.families.prefersDual {
      return grow(assignment, request, isNew: isNew, &pass)
    }
    guard !isComplete else { return assigned(assignment, isNew: isNew, &pass) }
    guard request.families.prefersDual else {
      // Both families are required. Keep the current address if its pool also has the other family.
      guard request.requestedAddresses.isEmpty, let pair = try? allocator.extend(request) else {
        return allocate(request, &pass)
      }
      return request.count > 1
        ? grow(pair, request, isNew: true, &pass) : assigned(pair, isNew: true, &pass)
    }
    guard request.requestedAddresses.isEmpty else {
      return assigned(assignment, isNew: isNew, &pass)
    }
    do {
      return assigned(try allocator.extend(request), isNew: true, &pass)
    } catch {
      let outcome = assigned(assignment, isNew: isNew, &pass)
      tell(.additionalAssignFailed, "Failed to assign an additional IP: \(error)", &pass)
      waiting[pass.key] = request
      return outcome
    }
  }

  /// Adds addresses until the Service has the requested number or its pool is exhausted.
  private mutating func grow(
    _ assignment: Allocator.Assignment, _ request: ServiceRequest, isNew: Bool, _ pass: inout Pass
  ) -> ServiceDecision.Outcome {
    let count = request.count * request.families.families.count
    var grown = assignment
    do {
      while grown.addresses.count < count { grown = try allocator.grow(request) }
      return assigned(grown, isNew: isNew || grown != assignment, &pass)
    } catch {
      let outcome = assigned(grown, isNew: isNew || grown != assignment, &pass)
      tell(
        .additionalAssignFailed,
        "Failed to assign \(count) IPs, assigned only \(grown.addresses.count): \(error)", &pass)
      waiting[pass.key] = request
      return outcome
    }
  }

  // MARK: Outcomes

  private mutating func assigned(
    _ assignment: Allocator.Assignment, isNew: Bool, _ pass: inout Pass
  ) -> ServiceDecision.Outcome {
    waiting[pass.key] = nil
    records[pass.key]?.outlivedPools = false
    records[pass.key]?.waitingSince = nil
    if isNew { records[pass.key]?.isUnwritten = true }
    if records[pass.key]?.isUnwritten == true {
      pass.events.append(
        ServiceEvent(.ipAllocated, "Assigned IP \(quoted(assignment.addresses))"))
      if allocator.displaced[pass.key] != nil, let request = request(of: pass.service) {
        pass.events += displacementEvents(for: request)
      }
    }
    return .assigned(assignment)
  }

  private mutating func fail(
    _ failure: ServiceDecision.Failure, _ pass: inout Pass
  ) -> ServiceDecision.Outcome {
    tell(failure.row.event, "Failed to allocate IP for \"\(pass.key)\": \(failure)", &pass)
    return .failed(failure)
  }

  /// Records an event, unless it repeats the last one.
  private mutating func tell(
    _ reason: ServiceEvent.Reason, _ message: String, _ pass: inout Pass
  ) {
    let text = "\(reason.rawValue) \(message)"
    records[pass.key]?.telling = text
    guard records[pass.key]?.told != text else { return }
    pass.events.append(ServiceEvent(reason, message))
  }

  /// Returns a `kubectl` command that removes every address except ours from the status.
  private func cleaning(_ key: ServiceKey, _ addresses: [IPAddress]) -> String {
    let entries = addresses.map { "{\"ip\":\"\($0)\"}" }.joined(separator: ",")
    return """
      kubectl -n \(key.namespace) patch service \(key.name) --subresource=status --type=merge \
      -p '{"status":{"loadBalancer":{"ingress":[\(entries)]}}}'
      """
  }

  private mutating func giveUp(_ key: ServiceKey) {
    allocator.release(key)
    waiting[key] = nil
    records[key]?.isUnwritten = false
  }

  private func quoted(_ addresses: [IPAddress]) -> String {
    "[" + addresses.map { "\"\($0)\"" }.joined(separator: " ") + "]"
  }
}
