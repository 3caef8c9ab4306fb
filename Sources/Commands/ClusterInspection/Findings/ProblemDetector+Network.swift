import Announcement
import ClusterConfiguration
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses

/// Finds address conflicts, failed BGP sessions, gossip partitions and problems with the platform.
extension ProblemDetector {
  func multipleOwnerProblems() -> [Problem] {
    let statuses = Dictionary(grouping: cluster.layer2Statuses.items) { $0.service }
    let owners = statuses.mapValues { cluster.owners(from: $0) }.filter(\.value.isContested)
    let groups = owners.keys.compactMap(\.self).sorted().groups {
      (owners[$0]?.nodes ?? []).map(\.name).sorted()
    }
    return groups.map { nodes, services in
      Problem(
        .failed, .multipleOwners, "service \(services[0])",
        "Service \(services[0]) is announced by more than one node: \(nodes.formattedList())"
          + services.map { "\($0)" }.alsoAffectedSuffix,
        advice: [explainAdvice(for: services[0])])
    }
  }

  /// Reports the recorded conflicts, unless a probe shows that the other host has left.
  func addressConflictProblems() -> [Problem] {
    cluster.recordedConflicts.compactMap { conflict, node, _ in
      let probes = (speakerResponses[node]?.neighbors ?? []).filter {
        $0.address == conflict.address
      }
      let reply = probes.first { $0.from != nil && $0.node == nil }
      // A speaker keeps probing an address that it has not announced, so that record is current.
      let isCurrent = reply != nil || !conflict.announced
      guard isCurrent || !probes.contains(where: { $0.interface == conflict.interface }) else {
        return nil
      }
      let state = isCurrent ? "is also in use" : "was claimed within the last ten minutes"
      let link = (reply?.interface ?? conflict.interface).map { " on \($0)" } ?? ""
      let pool = IPAddress(conflict.address).flatMap { cluster.configuration.pool(containing: $0) }
      return Problem(
        isCurrent ? .failed : .warning, .otherHost, conflict.address,
        "\(conflict.address) \(state) by another host with MAC address \(reply?.from ?? conflict.macAddress)\(link)",
        advice: [Self.conflictAdvice(pool: pool?.name)])
    }
  }

  /// Reports the sessions that are down or need attention, with one problem for each peer and error.
  func bgpSessionProblems() -> [Problem] {
    // A rejected BGPPeer is reported as a configuration error.
    let sessions = sessionReport.sessions.filter { !$0.isRejected }
    let impaired = sessions.filter {
      ($0.isEstablished || $0.isAdministrativelyDown) && $0.lastError != nil
    }
    let groups = [sessions.filter(\.isDown), impaired].flatMap { sessions in
      sessions.groups { [$0.peer, $0.lastError] }.map(\.members)
    }
    return groups.map { sessions in
      let session = sessions[0]
      let nodes = sessions.map(\.node)
      let downtime = session.age.map { "has been down for \($0.ageText)" } ?? "is down"
      let state = session.isDown ? downtime : "needs attention"
      let error = session.lastError.map { ": \($0)" } ?? ""
      return Problem(
        session.isDown ? .failed : .warning, session.isDown ? .sessionDown : .sessionImpaired,
        "node \(session.node)",
        "the BGP session from \(session.node) to \(session.address) \(state)\(error)\(nodes.alsoAffectedSuffix)",
        advice: [
          session.nextStep.map { Advice.nextStep($0) } ?? commands.inspectAdvice(peer: session.peer)
        ], nodes: nodes)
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

  /// Reports the problems that the queried speakers have already detected on the path of Service traffic.
  func pathProblems() -> [Problem] {
    let findings = speakerResponses.sorted { $0.key < $1.key }.flatMap { node, response in
      (response.path?.findings ?? []).map { (node: node, finding: $0) }
    }
    return findings.groups { $0.finding.withoutText }.map { _, reports in
      let (node, finding) = reports[0]
      return Problem(
        .warning, finding.reason, finding.address ?? "node \(node)",
        finding.message + reports.map(\.node).alsoAffectedSuffix, advice: finding.advice)
    }
  }

  /// Reports ready speakers that neither respond to queries nor take part in gossip. Kubernetes keeps reporting a Pod
  /// as ready for up to a minute after it hangs or its node fails.
  func lostSpeakerProblems() -> [Problem] {
    let missing = Set(speakerResponses.values.flatMap { $0.state?.missingNodes ?? [] })
      .subtracting(cluster.restartingSpeakerNodes)
    return unresponsiveNodes.filter(missing.contains).map { node in
      Problem(
        .failed, .speakerUnresponsive, "node \(node)",
        "the speaker on \(node) does not respond to queries or to the other speakers",
        advice: commands.unresponsiveSpeakerAdvice(on: node, in: cluster), nodes: [node])
    }
  }

  /// Reports ready speakers that cannot reach each other. Failures are grouped by node, starting with the node that
  /// is cut off from the most speakers.
  func gossipPartitionProblems() -> [Problem] {
    let speakers = cluster.liveSpeakerNodes.subtracting(cluster.restartingSpeakerNodes)
      .subtracting(unresponsiveNodes)
    let responses = speakerResponses.filter { speakers.contains($0.key) }
    // Layer 2 failover depends on gossip, whereas BGP speakers announce independently of each other.
    let state: CheckState =
      cluster.configuration.pools.contains { !$0.l2Advertisements.isEmpty } ? .failed : .warning
    var pairs: [String: Set<String>] = [:]
    for (node, response) in responses {
      for other in speakers.intersection(response.state?.missingNodes ?? []) {
        pairs[node, default: []].insert(other)
        pairs[other, default: []].insert(node)
      }
    }
    // Also compare member counts. A speaker lists at most 50 unreachable nodes, so nodes without a speaker can crowd
    // an unreachable speaker out of that list.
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
      // A speaker that was not queried may be on a failed node.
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

  /// The `PlatformSupported` condition reasons that indicate a competing load balancer controller.
  private static let competingControllerReasons: [MetalLBReason?] = [
    .serviceLBPresent, .microShiftLoadBalancerPresent, .otherMetalLBPresent, .statusOverwritten,
  ]

  func platformProblems() -> [Problem] {
    var problems: [Problem] = []
    // The operator also reports a missing strictARP setting, but its message does not include the commands to fix it.
    if cluster.isStrictARPMissing {
      problems.append(
        Problem(
          .warning, .strictARPMissing, "ConfigMap kube-proxy",
          Self.strictARPWarning, advice: [commands.enableStrictARPAdvice]))
    }
    let condition = cluster.metalLB?.condition(.platformSupported)
    // Read the controller's report directly. The operator normally copies it into the condition, but the operator may
    // be down.
    let contested = cluster.configurationStates.items.flatMap(\.contestedServices)
    if let first = contested.first, condition?.metalLBReason != .statusOverwritten {
      problems.append(
        Problem(
          .failed, .statusOverwritten, "service \(first.service)",
          ConfigurationState.ContestedService.message(for: contested)))
    }
    if let condition {
      // A supported platform can still have findings, such as a rejected priority class.
      let hasNoFindings =
        condition.message.isEmpty || condition.metalLBReason == .supportedWithAdvice
      guard condition.status != .true || !hasNoFindings else { return problems }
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
