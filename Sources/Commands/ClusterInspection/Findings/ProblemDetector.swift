import Announcement
import ClusterConfiguration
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
  let sessions: SessionReport
  let responses: [String: SpeakerResponse]
  let commands: CommandBuilder

  var namespace: String { cluster.location.namespace }

  func run() -> [Problem] {
    guard isInstalled else { return [notInstalledProblem] }
    var all =
      conditionProblems() + workloadProblems() + webhookProblems() + configurationProblems()
      + componentReportedProblems()
    all +=
      cluster.proxyProblems(commands) + fullPoolProblems() + serviceProblems()
      + ignoredServiceProblems()
    all +=
      conflictProblems() + sessionProblems() + partitionProblems() + servingProblems()
      + platformProblems()
    return all.filter { $0.state == .failed } + all.filter { $0.state != .failed }
  }

  // MARK: The configuration

  private func configurationProblems() -> [Problem] {
    var problems = cluster.configurationProblems.map { problem in
      let reference = problem.object.reference
      let name = "\(reference.kind ?? "") \(reference.name ?? "")"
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
          advice: [commands.poolExample(in: namespace)]))
    }
    // Most warnings are about missing references, and would be false if the referenced objects were only unreadable.
    let isComplete = cluster.canRead(
      IPAddressPool.resource, L2Advertisement.resource, BGPAdvertisement.resource, BGPPeer.resource)
    for warning in cluster.assessment.warnings
    where warning.reason != .duplicateDefinition
      && (isComplete || warning.reason == .noNodeSelected)
    {
      let reference = warning.object.reference
      let name = "\(reference.kind ?? "") \(reference.name ?? "")"
      problems.append(
        Problem(
          .warning, .likelyMistake, name, "\(name): \(warning.message)",
          advice: [commands.editAdvice(for: reference)]))
    }
    for pool in cluster.configuration.pools {
      guard let range = pool.ranges.first(where: cluster.isExample) else { continue }
      problems.append(
        Problem(
          .warning, .documentationAddress, "pool \(pool.name)",
          "pool \(pool.name) contains \(range.notation), which is reserved for documentation and is probably unreachable",
          advice: [commands.replaceAddresses(of: pool)]))
    }
    return problems
      + ConfigurationState.frrRejections(in: cluster.states.items).map {
        Problem(.failed, .rejectedByFRR, "MetalLB metallb", $0)
      }
  }

  /// Returns the errors and warnings in the ConfigurationStates that the API objects alone do not reveal, such as an
  /// invalid password in a Secret or a port that another process uses.
  private func componentReportedProblems() -> [Problem] {
    // Compare only the start of each message, because the end depends on the component's history.
    let known =
      cluster.configurationProblems.map { "\($0.object): \($0.error)" }
      + cluster.assessment.warnings.map { "\($0)" }
    var reporters: [String: [ConfigurationState]] = [:]
    var errors: Set<String> = []
    for state in cluster.states.items.sorted(by: { $0.metadata.name < $1.metadata.name }) {
      let warnings = (state.status?.conditions ?? [])
        .filter { $0.type.hasSuffix("Warnings") && $0.status == .true }
        .flatMap { $0.message.split(separator: "\n").map(String.init) }
      errors.formUnion(state.errors)
      for line in state.errors + warnings
      where !known.contains(where: line.hasPrefix) && state.frrRejection?.contains(line) != true {
        reporters[line, default: []].append(state)
      }
    }
    return reporters.sorted { $0.key < $1.key }.map { line, states in
      let names = states.map(\.metadata.name)
      let (first, isError) = (names[0], errors.contains(line))
      return Problem(
        isError ? .failed : .warning, isError ? .objectRejected : .likelyMistake,
        "ConfigurationState \(first)", "\(line); reported by \(names.formattedList(limit: 3))",
        advice: [
          .nextStep(
            "read the component's full report",
            command: commands.kubectl("describe configurationstate \(first)", in: namespace))
        ], nodes: states.compactMap { $0.metadata.labels[StatusLabel.nodeName] })
    }
  }

  // MARK: Pools and Services

  private func fullPoolProblems() -> [Problem] {
    let waiting = inventory?.count(.waiting) ?? 0
    guard waiting == 0 else { return [] }
    return pools.filter { pool in
      pool.total > 0 && Double(pool.used) / Double(pool.total) >= 0.95
    }.map { pool in
      Problem(
        .warning, .poolNearlyFull, "pool \(pool.name)",
        "pool \(pool.name) has \(pool.free) of \(pool.total) addresses available",
        advice: [.nextStep("add addresses to the pool", command: editPoolCommand(for: pool.name))])
    }
  }

  private func editPoolCommand(for name: String) -> String {
    let source = cluster.configuration.pool(named: name)?.source.reference
    return source.map { commands.edit($0) } ?? commands.metallb("status pools \(name)")
  }

  private func serviceProblems() -> [Problem] {
    guard let inventory, !cluster.configuration.pools.isEmpty else { return [] }
    return pendingServiceProblems(in: inventory)
      + inventory.rows.filter {
        // The announcement of a new Service may not have begun yet.
        $0.state == .notAnnounced
          && !isYounger($0.service, than: ServiceChecker.convergenceTime)
      }.map { row in
        let list = row.addresses.map(\.description).formattedList()
        return Problem(
          .failed, .noOwner, "service \(row.name)",
          "no node is announcing \(list) for Service \(row.name)\(cause(row))",
          advice: [explainAdvice(for: row.name)])
      }
  }

  private func isYounger(_ service: Service, than age: Duration) -> Bool {
    service.metadata.creationTimestamp.map { cluster.now.duration(since: $0) < age } ?? false
  }

  private func explainAdvice(for service: NamespacedName) -> Advice {
    .nextStep(
      "diagnose the Service",
      command: commands.metallb("explain \(service.name) -n \(service.namespace)"))
  }

  /// Reports Services that kube-proxy ignores. They work only if another proxy handles them, which is not checked here.
  private func ignoredServiceProblems() -> [Problem] {
    let label = ServiceChecker.proxyNameLabel
    let names = (inventory?.rows ?? []).filter { $0.service.metadata.labels[label] != nil }.map(
      \.name)
    guard let first = names.first else { return [] }
    return [
      Problem(
        .warning, .otherProxy, "service \(first)",
        "kube-proxy ignores \(names.map { "\($0)" }.formattedList()) because of the label \(label)",
        advice: [explainAdvice(for: first)])
    ]
  }

  private func cause(_ row: ServiceInventory.Row) -> String {
    if let obstacle = row.unannouncedReason { return ": \(obstacle)" }
    guard let pool = row.configuredPool,
      let lack = UnannouncedReason.missingAdvertisementMessage(for: pool),
      cluster.canRead(L2Advertisement.resource, BGPAdvertisement.resource)
    else { return "" }
    return ": \(lack)"
  }

  /// Services that are pending for the same reason share a line.
  private func pendingServiceProblems(in inventory: ServiceInventory) -> [Problem] {
    guard cluster.canResolveNamespaces else { return [] }
    let groups = Dictionary(grouping: inventory.pendingServices) {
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
        guard !(isNew && members.count == 1), controller.map({ $0.ready > 0 }) ?? true,
          cluster.components?.missing.contains("controller") != true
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
          "\(subject) for an address; \(address) in pool \(pool) is \(cluster.text(of: quarantine))",
          advice: [Self.conflictAdvice(pool: pool)])
      }
      let full = pools.filter { $0.free == 0 && $0.used > 0 }
      if failure.isPoolExhaustion, full.count == 1, let pool = full.first {
        return Problem(
          .failed, .poolsFull, "pool \(pool.name)",
          "pool \(pool.name) is full, and \(members.count.counted("Service")) \(members.count == 1 ? "is" : "are") waiting for an address",
          advice: commands.fullPoolAdvice(pool.name, edit: editPoolCommand(for: pool.name)))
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
      return pools.contains { $0.name == pool?.name && $0.free == 0 }
    }
  }

  // MARK: The network

  private func conflictProblems() -> [Problem] {
    var problems: [Problem] = []
    let statuses = Dictionary(grouping: cluster.layer2Statuses.items) { $0.service }
    for (service, statuses) in statuses.sorted(by: { $0.key ?? .first < $1.key ?? .first }) {
      let lasting = statuses.filter { status in
        status.metadata.creationTimestamp.map {
          cluster.now.duration(since: $0) > ServiceChecker.convergenceTime
        } ?? true
      }
      let nodes = Set(lasting.effective.compactMap(\.node)).sorted()
      if lasting.effective.hasConflictingOwners, let service {
        problems.append(
          Problem(
            .failed, .twoOwners, "service \(service)",
            "Service \(service) is announced by more than one node: \(nodes.formattedList())",
            advice: [explainAdvice(for: service)]))
      }
      for conflict in statuses.flatMap({ $0.status?.extensions?.conflicts ?? [] }) {
        let pool = IPAddress(conflict.address)
          .flatMap { cluster.configuration.pool(containing: $0)?.name }
        problems.append(
          Problem(
            .failed, .otherHost, conflict.address,
            "\(conflict.address) is also in use by another host with MAC address \(conflict.hardwareAddress)\(conflict.interface.map { " on \($0)" } ?? "")",
            advice: [Self.conflictAdvice(pool: pool)]))
      }
    }
    return problems
  }

  private func sessionProblems() -> [Problem] {
    // A rejected BGPPeer is reported as a configuration error.
    sessions.sessions.filter { !$0.isRejected }.compactMap { session in
      let subject = "the BGP session from \(session.node) to \(session.address)"
      let advice = [
        session.nextStep.map { Advice.nextStep($0) } ?? commands.inspect(peer: session.peer)
      ]
      if session.isDown {
        let state = session.age.map { "has been down for \($0.ageText)" } ?? "is down"
        return Problem(
          .failed, .sessionDown, "node \(session.node)",
          "\(subject) \(state)\(session.lastError.map { ": \($0)" } ?? "")", advice: advice,
          nodes: [session.node])
      }
      guard session.isEstablished || session.isAdministrativelyDown, let error = session.lastError
      else {
        return nil
      }
      return Problem(
        .warning, .sessionImpaired, "node \(session.node)", "\(subject) needs attention: \(error)",
        advice: advice, nodes: [session.node])
    }
  }

  static let strictARPWarning =
    "kube-proxy runs in IPVS mode without strictARP, so every node replies to ARP requests for Service addresses"

  /// The next step for an address that another host uses.
  static func conflictAdvice(pool: String?) -> Advice {
    .nextStep(
      "change the IP address of the conflicting host"
        + (pool.map { ", or remove the address from pool \($0)" } ?? ""))
  }

  /// Reports the nodes that stopped serving traffic within the last ten minutes.
  private func servingProblems() -> [Problem] {
    let events = Dictionary(grouping: cluster.servingFailures) { $0.involvedObject.name ?? "" }
    return events.sorted { $0.key < $1.key }.compactMap { node, events in
      guard let last = events.max(by: { $0.time < $1.time }) else { return nil }
      let age = cluster.now.duration(since: last.time)
      guard age < .seconds(600) else { return nil }
      return Problem(
        .warning, .nodeNotServing, "node \(node)", "\(age.ageText) ago: \(last.message ?? "")",
        advice: [commands.inspect(node: node)], nodes: [node])
    }
  }

  /// How long a speaker that has become ready may still be unknown to the other speakers.
  private static let joinGracePeriod = Duration.seconds(10)

  /// Reports pairs of ready speakers that cannot reach each other. The node that appears in the most pairs is reported
  /// first, with all of its pairs.
  private func partitionProblems() -> [Problem] {
    let starting = (cluster.speakers ?? []).filter { pod in
      pod.readinessTransitionTime.map { cluster.now.duration(since: $0) < Self.joinGracePeriod }
        ?? false
    }
    let speakers = cluster.members.subtracting(starting.compactMap(\.spec?.nodeName))
    let responses = responses.filter { speakers.contains($0.key) }
    // Layer 2 failover depends on gossip, whereas BGP speakers announce independently of each other.
    let state: CheckState =
      cluster.configuration.pools.contains { !$0.l2Advertisements.isEmpty } ? .failed : .warning
    var pairs: [String: Set<String>] = [:]
    for (node, response) in responses {
      for other in speakers.intersection(response.state?.unseen ?? []) {
        pairs[node, default: []].insert(other)
        pairs[other, default: []].insert(node)
      }
    }
    // A speaker lists at most 50 unseen nodes, including nodes without a speaker.
    var problems = responses.filter { node, response in
      pairs[node] == nil && (response.state?.members ?? .max) < speakers.count
    }.sorted { $0.key < $1.key }.map { node, response in
      Problem(
        state, .speakersPartitioned, "node \(node)",
        "the speaker on \(node) sees only \(response.state?.members ?? 0) of at least \(speakers.count) speakers",
        advice: [cluster.allowGossipAdvice], nodes: [node])
    }
    while let (node, others) = pairs.max(by: { ($0.value.count, $1.key) < ($1.value.count, $0.key) }
    ),
      !others.isEmpty
    {
      pairs[node] = nil
      for other in others { pairs[other]?.remove(node) }
      let list = others.sorted()
      // Kubernetes shows the Pods of a failed node as ready for up to a minute.
      let suspects = ([node] + list).filter { responses[$0]?.state == nil }.prefix(1).map { name in
        Advice.nextStep(
          "check that \(name) is up", command: commands.kubectl("describe node \(name)"))
      }
      problems.append(
        Problem(
          state, .speakersPartitioned, "node \(node)",
          list.count == 1
            ? "the speakers on \(node) and \(list[0]) cannot reach each other"
            : "the speaker on \(node) is partitioned from the speakers on \(list.formattedList())",
          advice: suspects + [cluster.allowGossipAdvice], nodes: [node] + list))
    }
    return problems
  }

  /// The reasons of `PlatformSupported` that mean that another controller handles the same Services.
  private static let competingControllerReasons: [MetalLBReason?] = [
    .serviceLBPresent, .otherMetalLBPresent, .statusOverwritten,
  ]

  private func platformProblems() -> [Problem] {
    var problems: [Problem] = []
    // The operator also checks this periodically, but its advice contains no commands.
    if cluster.isStrictARPMissing {
      problems.append(
        Problem(
          .warning, .strictARPMissing, "ConfigMap kube-proxy",
          Self.strictARPWarning, advice: [commands.enableStrictARPAdvice]))
    }
    let condition = cluster.metalLB?.condition(.platformSupported)
    // The operator copies the controller's report into the condition, but it may not be running.
    let contested = cluster.states.items.flatMap(\.contestedServices)
    if let first = contested.first, condition?.metalLBReason != .statusOverwritten {
      problems.append(
        Problem(
          .failed, .statusOverwritten, "service \(first.service)",
          ConfigurationState.ContestedService.message(for: contested)))
    }
    if let condition {
      // A supported platform can still have findings, such as a rejected priority class.
      let isQuiet = condition.message.isEmpty || condition.metalLBReason == .supportedWithAdvice
      guard condition.status != .true || !isQuiet else { return problems }
      return problems + [
        Problem(
          Self.competingControllerReasons.contains(condition.metalLBReason) ? .failed : .warning,
          .platform,
          "MetalLB metallb", condition.message)
      ]
    }
    let providers = Set((cluster.nodes ?? []).map { NodeProvider($0) })
    for provider in providers.sorted(by: { $0.rawValue < $1.rawValue }) {
      if case .unsupported(let advice) = provider.support {
        problems.append(
          Problem(.warning, .platform, "nodes", "the nodes run on \(provider.rawValue): \(advice)"))
      }
    }
    return problems
  }
}

extension NamespacedName {
  /// A name that sorts before all other names.
  fileprivate static let first = NamespacedName(name: "")
}

extension ServiceDecision.Failure {
  /// Whether the pools that serve the Service have no free address.
  fileprivate var isPoolExhaustion: Bool {
    [.poolsFull, .addressHeld].contains(details.reason)
  }
}
