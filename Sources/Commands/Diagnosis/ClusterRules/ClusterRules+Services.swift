import ClusterConfiguration
import ClusterModel
import IPAllocation
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import ServiceAssignment

/// Finds full pools, and Services without an address.
extension ClusterRules {

  func nearlyFullPoolProblems() -> [Finding] {
    guard !services.contains(where: { $0.state == .waiting }) else { return [] }
    // A single address is meant to be in use. The alerts ignore it, too.
    return pools.filter { $0.utilization >= 0.95 && !$0.isSingleAddress }.map { pool in
      Finding(
        .warning, .poolNearlyFull, .pool(pool.name),
        "pool \(pool.name) has \(pool.availableCount) of \(pool.totalCount) addresses available",
        advice: [.nextStep("add addresses to the pool", command: editPoolCommand(for: pool.name))])
    }
  }

  private func editPoolCommand(for name: String) -> ShellCommand {
    guard let pool = cluster.configuration.pool(named: name) else {
      return commands.metallb("status pools \(name)")
    }
    return commands.edit(pool.source.reference)
  }

  func duplicateAddressProblems() -> [Finding] {
    guard let inventory, !cluster.configuration.pools.isEmpty else { return [] }
    return inventory.duplicateAddresses.map { address, services in
      Finding(
        .failed, .duplicateAddress, .address("\(address)"),
        "\(address) is assigned to \(services.map { "\($0)" }.formattedList()), which may not share it",
        advice: [
          .nextStep(
            "find out why the controller cannot update the Services",
            command: commands.kubectl(
              "get events -A --field-selector reason=\(ServiceEvent.Reason.statusUpdateFailed.rawValue)"
            ))
        ])
    }

  }

  func isYounger(_ service: Service, than age: Duration) -> Bool {
    guard let created = service.metadata.creationTimestamp else { return false }
    return cluster.now.duration(since: created) < age
  }

  func explainAdvice(for service: NamespacedName) -> Advice {
    .nextStep(
      "diagnose the Service",
      command: commands.metallb("explain \(service.name) -n \(service.namespace)"))
  }

  /// Reports misspelled annotations. Services with the same mistake are combined into one problem.
  func annotationProblems() -> [Finding] {
    var rowsByWarning: [AnnotationWarning: [ServiceInventory.Row]] = [:]
    for row in services {
      for warning in row.misspelledAnnotations {
        rowsByWarning[warning, default: []].append(row)
      }
    }
    return rowsByWarning.sorted { $0.key.key < $1.key.key }.map { warning, rows in
      Finding(
        rows.contains { $0.state == .waiting } ? .failed : .warning, .unknownAnnotation,
        .service(rows[0].name),
        "\(rows.subject): \(warning.message)",
        advice: [commands.correctionAdvice(for: warning, of: rows[0].service)],
        affects: rows.map { .service($0.name) })
    }
  }

  /// Reports Services of a class that no controller appears to handle, with one problem for each class.
  func unhandledClassProblems() -> [Finding] {
    guard let inventory, let handledClass = cluster.loadBalancerClass else { return [] }
    let overdue = inventory.unhandledRows.filter {
      !isYounger($0.service, than: AddressChecker.assignmentTimeout)
    }
    let rowsByClass = Dictionary(grouping: overdue) { $0.service.className }
    return rowsByClass.sorted { $0.key < $1.key }.map { serviceClass, rows in
      let check = ServiceChecker.classMismatchCheck(serviceClass, handledClass: handledClass)
      return Finding(
        .warning, .otherClass, .service(rows[0].name),
        "no controller has assigned an address to \(rows.subject): \(check.message)",
        advice: check.advice)
    }
  }

  /// Reports Services that kube-proxy ignores. They work only if another proxy handles them, which is not checked here.
  func proxyNameLabelProblems() -> [Finding] {
    let label = ServiceChecker.proxyNameLabel
    let names = services.filter { $0.service.metadata.labels[label] != nil }.map(
      \.name)
    guard let first = names.first else { return [] }
    return [
      Finding(
        .warning, .otherProxy, .service(first),
        "the default service proxy ignores \(names.map { "\($0)" }.formattedList()) because of the label \(label)",
        advice: [explainAdvice(for: first)])
    ]
  }

  /// Reports pending Services. Services that are pending for the same reason are combined into one problem.
  func pendingServiceProblems() -> [Finding] {
    guard let inventory, !cluster.configuration.pools.isEmpty, cluster.canResolveNamespaces else {
      return []
    }
    // The allocation has to be tried again after a misspelled annotation is corrected.
    let misspelled = Set(services.filter { !$0.misspelledAnnotations.isEmpty }.map(\.name))
    let groups = inventory.pendingServices.groups { misspelled.contains($0.name) }.flatMap {
      $0.members.groups(by: \.failure)
    }
    return groups.sorted { $0.members.count > $1.members.count }.compactMap { failure, members in
      let names = members.map(\.name)
      guard let failure else { return unassignedProblem(of: names) }
      var finding = allocationProblem(of: names, failure: failure)
      finding.dependsOn = [.service(names[0])]
      return finding
    }
  }

  private func unassignedProblem(of names: [NamespacedName]) -> Finding? {
    let isOneNewService = services.contains {
      [$0.name] == names && isYounger($0.service, than: AddressChecker.assignmentTimeout)
    }
    guard !isOneNewService else { return nil }
    let controller = cluster.workloadName(of: .controller)
    return Finding(
      .failed, .controllerUnresponsive, .service(names[0]),
      "\(names.waitingClause) for an address, but the controller has not assigned one",
      advice: [
        .nextStep(
          "read the controller's log",
          command: commands.kubectl("logs deployment/\(controller)", in: namespace))
      ],
      dependsOn: [.component(.controller), .service(names[0])])
  }

  private func allocationProblem(of names: [NamespacedName], failure: ServiceDecision.Failure)
    -> Finding
  {
    if failure.isPoolExhaustion, let (address, quarantine) = blockingQuarantine,
      let pool = cluster.configuration.pool(containing: address)?.name
    {
      return Finding(
        .failed, .quarantined, .pool(pool),
        "\(names.waitingClause) for an address; \(address) in pool \(pool) is \(cluster.quarantineText(for: quarantine))",
        advice: [Self.conflictAdvice(pool: pool)])
    }
    let full = pools.filter { $0.availableCount == 0 && $0.assignedCount > 0 }
    if failure.isPoolExhaustion, full.count == 1, let pool = full.first {
      return Finding(
        .failed, .poolsFull, .pool(pool.name),
        "pool \(pool.name) is full, and \(names.count.counted("Service is", "Services are")) waiting for an address",
        advice: commands.fullPoolAdvice(
          pool: pool.name, editCommand: editPoolCommand(for: pool.name)))
    }
    return Finding(
      .failed, .noPoolFits, .service(names[0]), "\(names.waitingClause) for an address: \(failure)",
      advice: [explainAdvice(for: names[0])])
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
  package var subject: String {
    (count == 1 ? "Service " : "Services ") + map { "\($0.name)" }.formattedList(limit: 3)
  }
}

extension ServiceInventory.Row {
  fileprivate var misspelledAnnotations: [AnnotationWarning] {
    service.metadata.annotationWarnings.filter { $0.replacement != nil }
  }
}

extension [NamespacedName] {
  fileprivate var waitingClause: String {
    if count == 1 { return "Service \(self[0]) is waiting" }
    return "\(count) Services, including \(self[0]), are waiting"
  }
}
