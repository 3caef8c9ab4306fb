package import ClusterConfiguration
package import ClusterModel
import IPAllocation
package import KubernetesAPI
import MetalLBAPI
package import NetworkAddresses
import ServiceAssignment

/// Explains how a Service got its address, or why it has none.
///
/// The checker reconstructs the controller's state and runs the controller's assignment logic against it.
package final class AddressChecker: Sendable {
  private let cluster: ClusterSnapshot
  private let service: Service
  private let controllerDecision: ServiceDecision
  /// The Service's address request, or nil if it cannot be parsed.
  private let request: ServiceRequest?
  /// The result of evaluating the request against each pool, in the order that the controller tries them.
  private let poolEvaluations: [PoolEvaluation]
  /// A pool with `autoAssign: false` that has an address available for the pending Service. The Service would have
  /// to request this pool explicitly.
  private let manualAssignmentPool: String?
  /// The Service's status, split into addresses from MetalLB's pools and entries written by other controllers.
  let statusView: ServiceStatusView

  /// - Parameter otherServices: The cluster's other Services. If nil, all addresses are treated as free.
  package init(_ service: Service, in cluster: ClusterSnapshot, otherServices: [Service]?) {
    self.cluster = cluster
    self.service = service
    // Assume that MetalLB handles the Service's load balancer class. A separate check reports a mismatch.
    var convergence = ServiceConvergence(loadBalancerClass: service.spec?.loadBalancerClass)
    convergence.namesAllServices = true
    _ = convergence.configure(cluster.assessment, now: nil)
    for (address, _) in cluster.quarantines { _ = convergence.quarantine(address) }
    let others = (otherServices ?? []).filter { $0.namespacedName != service.namespacedName }
    convergence.adopt(others + [service], now: nil)
    statusView = convergence.statusView(of: service)
    request = convergence.request(of: service)
    // Release the Service's own addresses, so that they count as free when the pools are evaluated.
    var allocator = convergence.allocator
    allocator.release(ServiceKey(service.namespacedName))
    poolEvaluations = request.map { allocator.evaluatePools(for: $0) } ?? []
    let manual = poolEvaluations.filter { $0.rejection?.details.remedy == .requestPool }.map(\.pool)
    let before = convergence
    manualAssignmentPool = manual.first { pool in
      var trial = before
      var requesting = service
      requesting.metadata.annotations[ServiceAnnotation.addressPool.key] = pool
      if case .assigned = trial.converge(requesting, now: nil).outcome { return true }
      return false
    }
    controllerDecision = convergence.converge(service, now: nil)
  }

  /// The addresses that MetalLB assigned to the Service, or all of its addresses if the pools cannot be read.
  package var addresses: [IPAddress] {
    guard cluster.canReadPools else { return service.ingressIPs.compactMap { IPAddress($0) } }
    guard case .held(let addresses) = statusView.addresses else { return [] }
    return addresses
  }

  package var pool: ConfiguredPool? {
    addresses.first.flatMap { cluster.configuration.pool(containing: $0) }
  }

  /// Whether the Service's pool could be read, or is known not to exist.
  var canReadPool: Bool {
    cluster.canReadPools || pool != nil && !cluster.unreadableKinds.contains(IPAddressPool.resource)
  }

  /// Whether the diagnosis requires the cluster's other Services. They may hold the requested address or have
  /// exhausted the pool.
  package var needsOtherServices: Bool {
    guard service.spec?.type == .loadBalancer, addresses.isEmpty else { return false }
    // The other Services are needed to determine which retained addresses belong to deleted Services.
    if !cluster.assessment.retainedAddresses.isEmpty { return true }
    guard case .assigned(let assignment) = controllerDecision.outcome else {
      return manualAssignmentPool != nil
    }
    if request?.requestedAddresses.isEmpty == false { return true }
    let usage = PoolUsage(ofPool: assignment.pool, in: cluster, inventory: nil)
    return !assignment.addresses.allSatisfy { usage.hasAvailableAddress(in: $0.family) }
  }

  /// The grace period for the controller to assign an address to a new Service.
  static let assignmentTimeout = Duration.seconds(5)

  // MARK: Services with an address

  /// Reports where the Service's addresses come from, or why it has none.
  func check(commands: CommandBuilder, events: [Event] = []) -> Finding {
    guard !addresses.isEmpty else { return missingAddressCheck(commands: commands, events: events) }
    let list = addresses.map(\.description).formattedList()
    guard cluster.canReadPools else {
      var message = list
      if let name = ServiceAnnotations(service.metadata).allocatedFromPool {
        message += " from pool \(name)"
      }
      return Finding(at: .address, .ok, message)
    }
    if case .failed(.noPools) = controllerDecision.outcome {
      return Finding(
        at: .address, .failed, .noPool,
        "no pool exists; the Service keeps \(list) for up to 30 seconds, but no node announces it until a pool contains it",
        advice: advice(for: .noPools, commands: commands), headline: "no pool exists")
    }
    guard let pool else {
      return Finding(
        at: .address, .warning, .addressNotInPool,
        "no valid pool contains \(list); the Service keeps its assignment as long as its pool is invalid"
      )
    }
    // The Service may be about to lose this address or get a different address.
    if case .failed(let failure) = controllerDecision.outcome {
      return Finding(
        at: .address, .warning, FindingReason(failure.details.reason),
        "\(list) from pool \(pool.name); \(failure)",
        advice: advice(for: failure, commands: commands))
    }
    return Finding(
      at: .address, .ok, "\(list) from pool \(pool.name)\(poolChoiceNote(for: pool.name))",
      details: skippedPools(before: pool.name))
  }

  /// Returns a warning for each external IP that the user probably expects MetalLB to announce.
  func externalIPChecks(commands: CommandBuilder) -> [Finding] {
    let pools = service.externalAddresses
      .filter { !addresses.contains($0) }.compactMap { cluster.configuration.pool(containing: $0) }
    return controllerDecision.events.filter { $0.reason == .addressNotAnnounced }.map { event in
      Finding(
        at: .address, .warning, .externalIPNotAnnounced, event.message,
        advice: pools.filter { $0.extensions.externalIPs == .ignore }.map {
          commands.allowExternalIPsAdvice(for: $0)
        },
        // An address that is not in any pool may be routed by something other than MetalLB.
        headline: pools.isEmpty ? nil : "an address in its spec.externalIPs is not announced")
    }
  }

  /// Returns a parenthetical note on why the pool was chosen, or an empty string if the reason can no longer be
  /// determined.
  private func poolChoiceNote(for pool: String) -> String {
    guard let request else { return "" }
    if !request.requestedAddresses.isEmpty { return " (address requested by the Service)" }
    if request.requestedPool != nil { return " (pool requested by the Service)" }
    guard poolEvaluations.first(where: { $0.rejection == nil })?.pool == pool else { return "" }
    return " (first matching pool)"
  }

  /// Lists the pools that the controller tries before `pool`, each with the reason why it was skipped.
  private func skippedPools(before pool: String) -> [Finding.Detail] {
    guard request?.requestedAddresses.isEmpty == true else { return [] }
    return poolEvaluations.prefix { $0.pool != pool }.compactMap(\.rejectionDetail)
  }

  /// The outcome for each pool: the reason why it rejects the Service, or `Eligible` if it has an address available.
  var poolOutcomes: [(name: String, outcome: String)] {
    poolEvaluations.map { ($0.pool, $0.rejection?.details.reason ?? "Eligible") }
  }

  // MARK: Services without an address

  private func missingAddressCheck(commands: CommandBuilder, events: [Event]) -> Finding {
    guard cluster.canReadPools, cluster.canResolveNamespaces else {
      let failure =
        if cluster.canReadPools {
          cluster.readFailureMessage("namespaces", Namespace.resource)
        } else {
          cluster.readFailureMessage("address pools", IPAddressPool.resource)
        }
      return Finding(at: .address, .unknown, .unreadable, "no address assigned; \(failure)")
    }
    let age = pendingDuration(events: events)
    var headline = "no address assigned"
    if let age { headline += " (pending for \(age.ageText))" }
    switch controllerDecision.outcome {
    case .ignored, .released, .kept:
      let message =
        if service.ingressIPs.isEmpty {
          "the controller has not assigned an address"
        } else {
          "the Service status lists \(service.ingressIPs.formattedList()), but no address from a MetalLB pool"
        }
      return Finding(at: .address, .failed, .controllerUnresponsive, message, headline: headline)
    case .assigned(let assignment):
      let offer = assignment.addresses.map(\.description).formattedList()
      guard let age, age >= Self.assignmentTimeout else {
        return Finding(
          at: .address, .unknown,
          "assignment is pending; pool \(assignment.pool) has \(offer) available")
      }
      return Finding(
        at: .address, .failed, .controllerUnresponsive,
        "pool \(assignment.pool) has \(offer) available, but the controller has not assigned an address",
        advice: [.nextStep("check the controller", command: commands.metallb("status"))],
        headline: headline)
    case .failed(let failure):
      // If no specific addresses were requested, each pool has its own reason for rejecting the Service.
      if case .allocation = failure, failure.details.reason != .invalidRequest,
        request?.requestedAddresses.isEmpty == true,
        !poolEvaluations.isEmpty
      {
        return noMatchingPoolCheck(commands: commands, headline: headline)
      }
      return Finding(
        at: .address, .failed, FindingReason(failure.details.reason), "\(failure)",
        advice: advice(for: failure, commands: commands),
        headline: headline)
    }
  }

  private func pendingDuration(events: [Event]) -> Duration? {
    let rejection = events.first { $0.reason == ServiceEvent.Reason.allocationFailed.rawValue }
    let start = rejection?.firstTimestamp ?? service.metadata.creationTimestamp
    return start.map { cluster.now.duration(since: $0) }
  }

  /// Returns a failed check that explains why each pool rejects the Service.
  private func noMatchingPoolCheck(commands: CommandBuilder, headline: String) -> Finding {
    let full = poolEvaluations.first { $0.rejection?.details.remedy == .addAddresses }
    var advice: [Advice] = []
    let name = (full ?? poolEvaluations[0]).pool
    let edit = cluster.configuration.pool(named: name).map { commands.edit($0.source.reference) }
    if let full, let edit {
      advice = commands.fullPoolAdvice(pool: full.pool, editCommand: edit)
    } else if let manualAssignmentPool {
      advice = [
        .fix(
          commands.kubectl(
            "annotate --overwrite service \(service.metadata.name) \(ServiceAnnotation.addressPool.key)=\(manualAssignmentPool)",
            in: service.metadata.namespace))
      ]
    } else if let edit {
      advice = [.nextStep("change a pool so that it serves this Service", command: edit)]
    }
    return Finding(
      at: .address, .failed, full == nil ? .noPoolFits : .poolsFull,
      "no pool has an available address for this Service",
      details: poolEvaluations.compactMap(\.rejectionDetail) + quarantineDetails, advice: advice,
      headline: headline)
  }

  /// The addresses that are unassigned but quarantined because other hosts use them.
  private var quarantineDetails: [Finding.Detail] {
    let pools = poolEvaluations.filter { $0.rejection == .onlyQuarantinedLeft }.map(\.pool)
    return cluster.quarantines.filter { address, _ in
      guard let pool = cluster.configuration.pool(containing: address) else { return false }
      return pools.contains(pool.name)
    }.map { Finding.Detail($0.details.address, cluster.quarantineText(for: $0.details)) }
  }

  private func advice(
    for failure: ServiceDecision.Failure, commands: CommandBuilder
  ) -> [Advice] {
    // An invalid pool has a finding of its own.
    if cluster.configuration.pools.isEmpty, cluster.assessment.mayBeMissingAddresses { return [] }
    if case .noPools = failure {
      return [commands.createPoolAdvice(in: cluster.location.namespace)]
    }
    let step =
      if let annotation = ServiceAnnotations(service.metadata).request {
        "change the address request in \(annotation.key)"
      } else if service.spec?.loadBalancerIP != nil {
        "change the address request in spec.loadBalancerIP"
      } else {
        "correct the Service"
      }
    return [.nextStep(step, command: commands.edit(service: service.namespacedName))]
  }
}

extension PoolEvaluation {
  /// The detail line for a pool that cannot offer the Service an address.
  fileprivate var rejectionDetail: Finding.Detail? {
    rejection.map { Finding.Detail(pool, $0.details.message) }
  }
}
