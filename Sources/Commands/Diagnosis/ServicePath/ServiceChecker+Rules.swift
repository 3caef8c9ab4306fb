import Announcement
import ClusterConfiguration
import ClusterModel
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses

/// Runs the rules of `status`, and adds the findings that concern the Service to its checks.
extension ServiceChecker {
  /// The reasons that predict or summarize a failure, which a check of the Service's path describes more precisely.
  private static let summaries: Set<FindingReason?> = [
    .noOwner, .noPoolFits, .poolsFull, .quarantined, .controllerUnresponsive, .familyNotCarried,
    .documentationAddress, .sessionUnknown,
  ]

  /// The failures of a pool that affect only the Services that wait for an address.
  private static let allocationFailures: Set<FindingReason?> = [.poolsFull, .quarantined]

  /// Returns the checks with the findings of `status` about the Service, its address and its pool. Findings about its
  /// advertisements, sessions and nodes are warnings, because the checks fail if none of those works.
  func addingClusterFindings(to checks: [Finding]) -> [Finding] {
    let findings = clusterRules().allFindings()
    let index = CauseIndex(findings)
    let own = ownSubjects(after: checks)
    let redundant = redundantObjects
    let nodes = cluster.candidates(
      for: service.service, endpoints: service.usableEndpoints, in: cluster.viewWithAllSpeakers)
    var checks = checks
    for var finding in findings.failuresFirst where !isSettled(finding, by: checks) {
      let hasCause = checks.contains(where: \.affectsResult)
      let isConsequence = index.cause(of: finding) != nil
      // A finding about a Service also affects its pool, but not the other Services of that pool.
      let subjects = [finding.subject] + finding.affects.filter { !$0.isPartOfConfiguration }
      if own.isDisjoint(with: subjects) {
        let reducesRedundancy = !redundant.isDisjoint(with: subjects) || impairs(finding, nodes)
        guard reducesRedundancy, !hasCause, !isConsequence else { continue }
        finding.state = .warning
        finding.headline = nil
      } else {
        finding = assessed(finding)
      }
      if let position = checks.firstIndex(where: { $0.shows(finding) }) {
        guard finding.affectsResult, !hasCause else { continue }
        checks[position].state = .warning
        checks[position].headline = finding.headline ?? finding.message
        if checks[position].advice.isEmpty { checks[position].advice = finding.advice }
      } else {
        let isSummary =
          Self.summaries.contains(finding.reason)
          || finding.reason == .likelyMistake && finding.dependsOn == [finding.subject]
        guard !hasCause || !(isSummary || isConsequence) else { continue }
        insert(finding, into: &checks)
      }
      // The status objects may still be catching up.
      if [.noOwner, .sessionUnknown].contains(finding.reason) { isConverging = true }
    }
    return checks
  }

  /// Returns the rules, with the Services that were read and with the endpoints and sessions of this Service.
  private func clusterRules() -> ClusterRules {
    var cluster = cluster
    if let pool = addressChecker.pool {
      let isRouted = cluster.succeededThroughRoute(probeReport.connectionAttempts)
      if pool.isAdvertised ? isReachable() : isRouted {
        cluster.poolProbes[pool.source] = .reachable
      }
    }
    let others = service.knownOtherServices.filter { $0.namespacedName != service.name }
    var inventory = ServiceInventory(others + [service.service], in: cluster)
    let endpoints = service.usableEndpoints ?? UsableEndpoints(hasAny: true, nodes: [])
    inventory.applyEndpoints([service.name: endpoints], in: cluster)
    inventory.applyExternalAnnouncements(in: cluster)
    var rules = ClusterRules(cluster: cluster, commands: commands)
    rules.inventory = inventory
    rules.pools = cluster.configuration.pools.map { .init($0, in: cluster, inventory: inventory) }
    rules.sessions = sessions
    rules.unresponsiveNodes = probeReport.unresponsiveNodes.sorted()
    // `pathChecks(nodesFailed:)` compares the traces with the connections.
    rules.speakerResponses = probeReport.responses.mapValues { response in
      var response = response
      response.path = nil
      return response
    }
    return rules
  }

  /// Returns the Service, its addresses and its pool. Without a pool, any invalid pool may be the missing one.
  private func ownSubjects(after checks: [Finding]) -> Set<FindingSubject> {
    var subjects: Set<FindingSubject> = [.service(service.name)]
    subjects.formUnion(addressChecker.addresses.map { .address("\($0)") })
    if let pool = addressChecker.pool {
      return subjects.union(pool.source.subjects + [.pool(pool.name)])
    }
    let isUndecided = checks.contains { $0.step == .address && $0.state == .unknown }
    guard cluster.canReadPools, !isUndecided else { return subjects }
    subjects.insert(.allPools)
    if addressChecker.addresses.isEmpty { subjects.insert(.component(.controller)) }
    return subjects
  }

  /// The advertisements and peers that announce the Service, or may do so if they are valid.
  private var redundantObjects: Set<FindingSubject> {
    guard let pool = addressChecker.pool else { return [] }
    let bgp = pool.bgpAdvertisements(selecting: service.service)
    func isSelected(_ peer: String?) -> Bool { bgp.contains { $0.selectsPeer(peer ?? "") } }
    var objects = l2Advertisements.map(\.source) + bgp.map(\.source)
    objects += cluster.configuration.peers.filter { isSelected($0.name) }.map(\.source)
    objects += cluster.invalidPeers.map(\.object).filter { isSelected($0.reference.name) }
    objects += rejectedAdvertisements(of: pool).map(\.object)
    return Set(objects.flatMap(\.subjects))
  }

  /// Returns whether the finding impairs a session of the Service, or one of the nodes that could announce it.
  private func impairs(_ finding: Finding, _ nodes: Set<String>) -> Bool {
    if [.sessionDown, .sessionImpaired, .rejectedByFRR].contains(finding.reason) {
      return !sessions.isEmpty
    }
    let concernsNode = finding.state == .failed && finding.reason != .objectRejected
    return concernsNode && !nodes.isDisjoint(with: finding.nodes)
  }

  /// Returns whether the finding is a suspicion that the probes have already confirmed or disproved.
  private func isSettled(_ finding: Finding, by checks: [Finding]) -> Bool {
    if finding.reason == .documentationAddress { return !probeReport.connectionAttempts.isEmpty }
    if finding.reason == .otherProxy { return true }
    return finding.reason == .otherHost && finding.state == .warning
      && checks.contains { $0.step == .neighborResolution && $0.state == .ok }
  }

  /// Determines what a finding about the Service, its address or its pool means for the Service.
  private func assessed(_ finding: Finding) -> Finding {
    var finding = finding
    let wasTested = !probeReport.connectionAttempts.isEmpty
    if finding.reason == .outsideSubnet, isOutsideNodeSubnets, wasTested {
      finding.headline = "its address is outside the nodes' subnets"
    }
    if Self.allocationFailures.contains(finding.reason) {
      finding.state = .warning
    } else if finding.state == .failed, finding.reason == .familyNotCarried {
      // The failure may affect only the pool's other Services.
      finding.state = .warning
      finding.headline = finding.message
    }
    // A connection may have reached the other user of the address.
    return [.duplicateAddress, .otherHost].contains(finding.reason) ? finding : weighed(finding)
  }

  private func insert(_ finding: Finding, into checks: inout [Finding]) {
    var finding = finding
    let step = finding.step ?? self.step(for: finding)
    finding.step = step
    // The advice of `status` must not lead back to this command.
    finding.advice.removeAll { $0 == rules.explainAdvice(for: service.name) }
    // A missing pool precedes the missing address that it causes.
    let first = step == .pool && addressChecker.pool == nil ? .status : step
    let later = Finding.Step.allCases.drop { $0 != first }.dropFirst()
    let position =
      if step == .peer {
        checks.lastIndex { $0.step == .peer }.map { $0 + 1 }
      } else {
        checks.firstIndex { $0.step.map(later.contains) == true }
      }
    checks.insert(finding, at: position ?? checks.endIndex)
  }

  private func step(for finding: Finding) -> Finding.Step {
    if [.noOwner, .multipleOwners].contains(finding.reason) { return .owner }
    if [.sessionDown, .sessionImpaired, .sessionUnknown].contains(finding.reason) { return .peer }
    if finding.affects.contains(.allPools) { return .pool }
    guard !addressChecker.addresses.isEmpty else { return .installation }
    return switch finding.subject {
    case .service, .address: .address
    case .pool, .allPools: .pool
    case .configuration(let object): object == addressChecker.pool?.source ? .pool : .advertised
    case .installation, .object, .image, .component, .conditions, .servicePath, .allNodes, .node,
      .speaker, .bgpSessions, .gossip:
      .speaker
    }
  }
}

extension Finding {
  /// Returns whether this check already reports a finding of `status`.
  fileprivate func shows(_ finding: Finding) -> Bool {
    // Different objects can be invalid or suspicious at the same time.
    let isGeneric = [.objectRejected, .likelyMistake, .outsideSubnet].contains(finding.reason)
    return reason == finding.reason
      && (subject == .servicePath && !isGeneric || message == finding.message)
  }
}

extension ConfigurationObject {
  /// The object in the findings of the command, and in the reports of the components.
  fileprivate var subjects: [FindingSubject] {
    [.configuration(self), .object(kind: reference.kind ?? "", name: reference.name ?? "")]
  }
}

extension FindingSubject {
  fileprivate var isPartOfConfiguration: Bool {
    switch self {
    case .configuration, .pool: true
    case .installation, .object, .image, .component, .conditions, .allPools, .address, .service,
      .servicePath, .allNodes, .node, .speaker, .bgpSessions, .gossip:
      false
    }
  }
}
