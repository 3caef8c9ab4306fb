import Announcement
import ClusterConfiguration
import ConfigurationWatch
import IPAllocation
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import ServiceAssignment

/// Finds the problems in an installation and lists failures first.
struct ProblemDetector {
  let cluster: ClusterSnapshot
  let inventory: ServiceInventory?
  let pools: [StatusReport.Pool]
  let sessionReport: SessionReport
  let speakerResponses: [String: SpeakerResponse]
  /// The nodes whose speaker Pod is ready but did not respond to a query.
  let unresponsiveNodes: [String]
  let commands: CommandBuilder

  var namespace: String { cluster.location.namespace }
  var installation: InstallationChecker {
    InstallationChecker(cluster: cluster, commands: commands)
  }

  func detectProblems() -> [Problem] {
    var all = installation.problems()
    guard !installation.isAbsent else { return all }
    all += webhookProblems() + configurationProblems() + componentReportedProblems()
    all +=
      cluster.proxyProblems(commands: commands) + annotationProblems() + unhandledClassProblems()
    all += nearlyFullPoolProblems() + serviceProblems() + proxyNameLabelProblems()
    let gossip = lostSpeakerProblems() + gossipPartitionProblems()
    // Speakers that cannot reach each other elect different owners.
    all += gossip.isEmpty ? multipleOwnerProblems() : gossip
    all += addressConflictProblems() + bgpSessionProblems() + pathProblems()
    addUnannouncedServices(to: &all)
    all += metricsProblems() + platformProblems()
    // Leave out the consequences of an unmet prerequisite, and the steps that come after it.
    if installation.cause(ofStopped: "controller") != nil { all.removeAll { $0.reason == .noPool } }
    if installation.cause(ofStopped: "speaker") != nil {
      all.removeAll { [.noOwner, .sessionDown].contains($0.reason) }
    }
    return all.filter { $0.state == .failed } + all.filter { $0.state != .failed }
  }

  // MARK: The configuration

  private func configurationProblems() -> [Problem] {
    var problems = cluster.configurationProblems.map { problem in
      let reference = problem.object.reference
      let name = reference.kindAndName
      return Problem(
        .failed, .objectRejected, name,
        "\(name)\(problem.object.entry.map { ", \($0)," } ?? "") is invalid: \(problem.error)",
        advice: [commands.editAdvice(for: reference)])
    }
    if cluster.canReadPools, cluster.configuration.pools.isEmpty {
      let isNeeded = inventory?.rows.isEmpty == false
      problems.append(
        Problem(
          isNeeded ? .failed : .warning, .noPool, "IPAddressPool",
          "no address pool is configured\(isNeeded ? ", so Services cannot get an address" : "")",
          advice: [commands.createPoolAdvice(in: namespace)]))
    }
    // Most warnings are about missing references, so they may be false positives if some kinds could not be read.
    let isComplete = cluster.canRead(
      IPAddressPool.resource, L2Advertisement.resource, BGPAdvertisement.resource, BGPPeer.resource)
    let unannounced = unannouncedObjects
    for warning in cluster.assessment.warnings
    where warning.reason != .duplicateDefinition
      && (isComplete || warning.reason == .noNodeSelected)
    {
      let predictsFailure = [.poolNotAdvertised, .outsideSubnet].contains(warning.reason)
      if predictsFailure, cluster.isPoolReachable[warning.object] == true { continue }
      if warning.predictsNoAnnouncement, unannounced.contains(warning.object) { continue }
      var problem = Problem(warning, commands: commands)
      if warning.reason == .familyNotCarried, hasUncarriedAddress(in: warning.object) {
        problem.state = .failed
        problem.reason = .familyNotCarried
      }
      problems.append(problem)
    }
    for pool in cluster.configuration.pools
    where cluster.sources.occupiedAddresses.rangesOutsideSubnets(of: pool).isEmpty {
      guard let range = pool.ranges.first(where: cluster.isExampleRange) else { continue }
      problems.append(
        Problem(
          .warning, .documentationAddress, "pool \(pool.name)",
          "pool \(pool.name) contains \(range.notation), which is reserved for documentation and is probably unreachable",
          advice: [commands.replaceAddressesAdvice(for: pool)]))
    }
    return problems
      + ConfigurationState.frrRejections(in: cluster.configurationStates.items).map {
        Problem(.failed, .rejectedByFRR, "MetalLB metallb", $0)
      }
  }

  /// Returns the errors and warnings that appear only in the components' ConfigurationStates. Examples are an invalid
  /// password in a Secret and a port that is already in use.
  private func componentReportedProblems() -> [Problem] {
    let unannounced = unannouncedObjects
    let reports = ReportedProblem.all(
      in: cluster.configurationStates.items, except: cluster.configurationProblems,
      cluster.assessment.warnings)
    return reports.filter { !unannounced.contains(where: $0.problem.reportsNoInterface) }.map {
      report in
      let line = report.problem.message
      let states = report.states
      let names = states.map(\.metadata.name)
      let first = names[0]
      let isError = report.problem.isError
      return Problem(
        isError ? .failed : .warning, isError ? .objectRejected : .likelyMistake,
        "ConfigurationState \(first)", "\(line); reported by \(names.formattedList(limit: 3))",
        advice: [
          .nextStep(
            "read the component's full report",
            command: commands.kubectl("describe configurationstate \(first)", in: namespace))
        ], nodes: states.compactMap(\.speakerNode))
    }
  }

  /// Reports closed metrics endpoints, which leave the alerts without data.
  private func metricsProblems() -> [Problem] {
    let groups = cluster.configurationStates.items.sortedByName().groups { state in
      state.status?.conditions?.first { $0.type == MetricsEndpointState.conditionType }?.message
    }
    return groups.compactMap { failure, states in
      guard let failure else { return nil }
      let names = states.map(\.metadata.name)
      return Problem(
        .warning, .metricsUnavailable, "ConfigurationState \(names[0])",
        "the metrics endpoint of \(names.formattedList(limit: 3)) is closed: \(failure)",
        nodes: states.compactMap(\.speakerNode))
    }
  }

  // MARK: Pools and Services

  private func nearlyFullPoolProblems() -> [Problem] {
    let waiting = inventory?.count(.waiting) ?? 0
    guard waiting == 0 else { return [] }
    // A single address is meant to be in use. The alerts ignore it, too.
    return pools.filter { $0.utilization >= 0.95 && !$0.isSingleAddress }.map { pool in
      Problem(
        .warning, .poolNearlyFull, "pool \(pool.name)",
        "pool \(pool.name) has \(pool.availableCount) of \(pool.totalCount) addresses available",
        advice: [.nextStep("add addresses to the pool", command: editPoolCommand(for: pool.name))])
    }
  }

  private func editPoolCommand(for name: String) -> String {
    let source = cluster.configuration.pool(named: name)?.source.reference
    return source.map { commands.edit($0) } ?? commands.metallb("status pools \(name)")
  }

  private func serviceProblems() -> [Problem] {
    guard let inventory, !cluster.configuration.pools.isEmpty else { return [] }
    let duplicates = inventory.duplicateAddresses.map { address, services in
      Problem(
        .failed, .duplicateAddress, "\(address)",
        "\(address) is assigned to \(services.map { "\($0)" }.formattedList()), which may not share it",
        advice: [
          .nextStep(
            "find out why the controller cannot update the Services",
            command: commands.kubectl(
              "get events -A --field-selector reason=\(ServiceEvent.Reason.statusUpdateFailed.rawValue)"
            ))
        ])
    }
    return duplicates + pendingServiceProblems(in: inventory)
  }

  func isYounger(_ service: Service, than age: Duration) -> Bool {
    service.metadata.creationTimestamp.map { cluster.now.duration(since: $0) < age } ?? false
  }

  func explainAdvice(for service: NamespacedName) -> Advice {
    .nextStep(
      "diagnose the Service",
      command: commands.metallb("explain \(service.name) -n \(service.namespace)"))
  }

  /// Reports misspelled annotations. Services with the same mistake are combined into one problem.
  private func annotationProblems() -> [Problem] {
    var rowsByWarning: [AnnotationWarning: [ServiceInventory.Row]] = [:]
    for row in inventory?.rows ?? [] {
      for warning in row.service.metadata.annotationWarnings where warning.replacement != nil {
        rowsByWarning[warning, default: []].append(row)
      }
    }
    return rowsByWarning.sorted { $0.key.key < $1.key.key }.map { warning, rows in
      Problem(
        rows.contains { $0.state == .waiting } ? .failed : .warning, .unknownAnnotation,
        "service \(rows[0].name)",
        "\(rows.subject): \(warning.message)",
        advice: [commands.correctionAdvice(for: warning, of: rows[0].service)])
    }
  }

  /// Reports Services of a class that no controller appears to handle, with one problem for each class.
  private func unhandledClassProblems() -> [Problem] {
    guard let handledClass = cluster.loadBalancerClass else { return [] }
    let overdue = (inventory?.unhandledRows ?? []).filter {
      !isYounger($0.service, than: AddressChecker.assignmentTimeout)
    }
    let rowsByClass = Dictionary(grouping: overdue) { $0.service.spec?.loadBalancerClass ?? "" }
    return rowsByClass.sorted { $0.key < $1.key }.map { serviceClass, rows in
      let check = ServiceChecker.classMismatchCheck(serviceClass, handledClass: handledClass)
      return Problem(
        .warning, .otherClass, "service \(rows[0].name)",
        "no controller has assigned an address to \(rows.subject): \(check.message)",
        advice: check.advice)
    }
  }

  /// Reports Services that kube-proxy ignores. They work only if another proxy handles them, which is not checked here.
  private func proxyNameLabelProblems() -> [Problem] {
    let label = ServiceChecker.proxyNameLabel
    let names = (inventory?.rows ?? []).filter { $0.service.metadata.labels[label] != nil }.map(
      \.name)
    guard let first = names.first else { return [] }
    return [
      Problem(
        .warning, .otherProxy, "service \(first)",
        "the default service proxy ignores \(names.map { "\($0)" }.formattedList()) because of the label \(label)",
        advice: [explainAdvice(for: first)])
    ]
  }

  /// Reports pending Services. Services that are pending for the same reason are combined into one problem.
  private func pendingServiceProblems(in inventory: ServiceInventory) -> [Problem] {
    guard cluster.canResolveNamespaces else { return [] }
    // The allocation has to be tried again after a misspelled annotation is corrected.
    let misspelled = Set(
      inventory.rows.filter {
        $0.service.metadata.annotationWarnings.contains { $0.replacement != nil }
      }.map(\.name))
    let pending = inventory.pendingServices.filter { !misspelled.contains($0.name) }
    let groups = Dictionary(grouping: pending) {
      $0.failure.map { "\($0)" } ?? ""
    }
    return groups.sorted { ($1.value.count, $0.key) < ($0.value.count, $1.key) }.compactMap {
      reason, members in
      guard let first = members.first else { return nil }
      let subject =
        members.count == 1
        ? "Service \(first.name) is waiting"
        : "\(members.count) Services, including \(first.name), are waiting"
      guard let failure = first.failure else {
        let isNew = inventory.rows.contains {
          $0.name == first.name && isYounger($0.service, than: AddressChecker.assignmentTimeout)
        }
        let controller = cluster.components?["controller"]
        // A controller that is not running is reported as a separate problem.
        guard !(isNew && members.count == 1), controller.map({ $0.readyCount > 0 }) ?? true,
          cluster.components?.missingComponents.contains("controller") != true
        else { return nil }
        return Problem(
          .failed, .controllerUnresponsive, "service \(first.name)",
          "\(subject) for an address, but the controller has not assigned one",
          advice: [
            .nextStep(
              "read the controller's log",
              command: commands.kubectl(
                "logs deployment/\(controller?.objectName ?? "controller")", in: namespace))
          ])
      }
      if failure.isPoolExhaustion, let (address, quarantine) = blockingQuarantine {
        let pool = cluster.configuration.pool(containing: address)?.name ?? ""
        return Problem(
          .failed, .quarantined, "pool \(pool)",
          "\(subject) for an address; \(address) in pool \(pool) is \(cluster.quarantineText(for: quarantine))",
          advice: [Self.conflictAdvice(pool: pool)])
      }
      let full = pools.filter { $0.availableCount == 0 && $0.assignedCount > 0 }
      if failure.isPoolExhaustion, full.count == 1, let pool = full.first {
        return Problem(
          .failed, .poolsFull, "pool \(pool.name)",
          "pool \(pool.name) is full, and \(members.count.counted("Service")) \(members.count == 1 ? "is" : "are") waiting for an address",
          advice: commands.fullPoolAdvice(
            pool: pool.name, editCommand: editPoolCommand(for: pool.name)))
      }
      return Problem(
        .failed, .noPoolFits, "service \(first.name)", "\(subject) for an address: \(reason)",
        advice: [explainAdvice(for: first.name)])
    }
  }

  /// A quarantined address whose pool has no free addresses left, if any.
  private var blockingQuarantine: (address: IPAddress, details: ConfigurationState.Quarantine)? {
    cluster.quarantines.first { address, _ in
      let pool = cluster.configuration.pool(containing: address)
      return pools.contains { $0.name == pool?.name && $0.availableCount == 0 }
    }
  }
}

extension ServiceDecision.Failure {
  /// Whether the pools that serve the Service have no free address.
  fileprivate var isPoolExhaustion: Bool {
    [.poolsFull, .addressHeld].contains(details.reason)
  }
}

extension [ServiceInventory.Row] {
  /// The Services as text, for example `Services shop/api and shop/web`.
  var subject: String {
    (count == 1 ? "Service " : "Services ") + map { "\($0.name)" }.formattedList(limit: 3)
  }
}
