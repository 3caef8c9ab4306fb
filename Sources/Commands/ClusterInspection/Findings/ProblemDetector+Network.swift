import Announcement
import ClusterConfiguration
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses

/// Finds address conflicts, failed BGP sessions, gossip partitions and problems with the platform.
extension ProblemDetector {
  func addressConflictProblems() -> [Problem] {
    var problems: [Problem] = []
    let statuses = Dictionary(grouping: cluster.layer2Statuses.items) { $0.service }
    let unlabeled = NamespacedName(name: "")
    for (service, statuses) in statuses.sorted(by: { $0.key ?? unlabeled < $1.key ?? unlabeled }) {
      let owners = cluster.owners(from: statuses)
      if owners.isContested, let service {
        problems.append(
          Problem(
            .failed, .multipleOwners, "service \(service)",
            "Service \(service) is announced by more than one node: \(owners.nodes.map(\.name).sorted().formattedList())",
            advice: [explainAdvice(for: service)]))
      }
      for conflict in statuses.flatMap({ $0.status?.extensions?.conflicts ?? [] }) {
        let pool = IPAddress(conflict.address)
          .flatMap { cluster.configuration.pool(containing: $0)?.name }
        problems.append(
          Problem(
            .failed, .otherHost, conflict.address,
            "\(conflict.address) is also in use by another host with MAC address \(conflict.macAddress)\(conflict.interface.map { " on \($0)" } ?? "")",
            advice: [Self.conflictAdvice(pool: pool)]))
      }
    }
    return problems
  }

  func bgpSessionProblems() -> [Problem] {
    // A rejected BGPPeer is reported as a configuration error.
    sessionReport.sessions.filter { !$0.isRejected }.compactMap { session in
      let subject = "the BGP session from \(session.node) to \(session.address)"
      let advice = [
        session.nextStep.map { Advice.nextStep($0) } ?? commands.inspectAdvice(peer: session.peer)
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
  func nodeNotServingProblems() -> [Problem] {
    let events = Dictionary(grouping: cluster.nodeNotServingEvents) { $0.involvedObject.name ?? "" }
    return events.sorted { $0.key < $1.key }.compactMap { node, events in
      guard let last = events.max(by: { $0.time < $1.time }) else { return nil }
      let age = cluster.now.duration(since: last.time)
      guard age < .seconds(600) else { return nil }
      return Problem(
        .warning, .nodeNotServing, "node \(node)", "\(age.ageText) ago: \(last.message ?? "")",
        advice: [commands.inspectAdvice(node: node)], nodes: [node])
    }
  }

  /// Reports the problems that the queried speakers have already detected on the path of Service traffic.
  func pathProblems() -> [Problem] {
    var messages: Set<String> = []
    return speakerResponses.sorted { $0.key < $1.key }.flatMap { node, response in
      (response.path?.findings ?? []).filter { messages.insert($0.message).inserted }.map {
        Problem(.warning, $0.reason, $0.address ?? "node \(node)", $0.message, advice: $0.advice)
      }
    }
  }

  /// The grace period for a newly ready speaker to join the gossip cluster.
  private static let joinGracePeriod = Duration.seconds(10)

  /// Reports ready speakers that cannot reach each other. Failures are grouped by node, starting with the node that
  /// is cut off from the most speakers.
  func gossipPartitionProblems() -> [Problem] {
    let starting = (cluster.speakers ?? []).filter { pod in
      pod.readinessTransitionTime.map { cluster.now.duration(since: $0) < Self.joinGracePeriod }
        ?? false
    }
    let speakers = cluster.liveSpeakerNodes.subtracting(starting.compactMap(\.spec?.nodeName))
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
      // A ready speaker that did not respond may be on a failed node. Kubernetes keeps reporting Pods as ready for up
      // to a minute after their node fails.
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
