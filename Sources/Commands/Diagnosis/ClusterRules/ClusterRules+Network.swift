import Announcement
import ClusterConfiguration
import ClusterModel
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses

/// Finds address conflicts, failed BGP sessions, gossip partitions and problems with the platform.
extension ClusterRules {
  func multipleOwnerProblems() -> [Finding] {
    let contested = AnnouncementModel(cluster).reportedLayer2Owners.filter(\.value.isContested)
    let groups = contested.sorted { $0.key < $1.key }.groups { $0.value.nodes.map(\.name).sorted() }
    return groups.map { nodes, members in
      let services = members.map(\.key)
      return Finding(
        .failed, .multipleOwners, .service(services[0]),
        "Service \(services[0]) is announced by more than one node: \(nodes.formattedList())"
          + services.map { "\($0)" }.alsoAffectedSuffix,
        advice: [explainAdvice(for: services[0])], affects: services.map { .service($0) },
        dependsOn: [.gossip])
    }
  }

  /// Reports the shared addresses whose Services are announced by different nodes.
  func sharedAddressOwnerProblems() -> [Finding] {
    var rowsByAddress: [IPAddress: [ServiceInventory.Row]] = [:]
    for row in services where row.layer2Owners.count == 1 {
      // After a move, the Services' status objects do not change at the same time.
      guard row.announcementAge ?? Layer2Owners.convergenceTime >= Layer2Owners.convergenceTime,
        ServiceInfo(row.service).hasSharingAnnotation
      else { continue }
      for address in row.addresses { rowsByAddress[address, default: []].append(row) }
    }
    let contested = rowsByAddress.filter { Set($0.value.flatMap(\.layer2Owners)).count > 1 }
    let advice: Advice =
      cluster.speakerIdentities.upstreamNodes.isEmpty
      ? commands.checkGossipAdvice
      : .nextStep(
        "upstream's speakers elect a node from each Service's first address: replace all of them, or give the Services the same addresses in the same order"
      )
    return contested.keys.sorted().groups { contested[$0]?.map(\.name) }.map { _, addresses in
      let rows = contested[addresses[0]] ?? []
      let nodes = Set(rows.flatMap(\.layer2Owners)).sorted()
      return Finding(
        .failed, .multipleOwners, .address("\(addresses[0])"),
        "\(nodes.formattedList()) are announcing \(addresses.map(\.description).formattedList()) at the same time, for \(rows.subject)",
        advice: [advice], affects: rows.map { .service($0.name) }, dependsOn: [.gossip])
    }
  }

  /// Reports the recorded conflicts, unless a probe shows that the other host has left.
  func addressConflictProblems() -> [Finding] {
    cluster.addressConflicts(probedBy: speakerResponses).map { conflict in
      var host = "another host with MAC address \(conflict.macAddress)"
      if let interface = conflict.interface { host += " on \(interface)" }
      let pool = IPAddress(conflict.address).flatMap { cluster.configuration.pool(containing: $0) }
      var finding = Finding(
        .failed, .otherHost, .address(conflict.address),
        "\(conflict.address) is also in use by \(host)",
        advice: [Self.conflictAdvice(pool: pool?.name)])
      if !conflict.isCurrent {
        finding.state = .warning
        finding.message = "\(conflict.address) was claimed within the last ten minutes by \(host)"
      }
      return finding
    }
  }

  /// Reports the sessions that are down or need attention, with one problem for each peer and error.
  func bgpSessionProblems() -> [Finding] {
    // A rejected BGPPeer is reported as a configuration error.
    let sessions = sessions.filter { !$0.isRejected }
    let impaired = sessions.filter {
      ($0.isEstablished || $0.isAdministrativelyDown) && $0.lastError != nil
    }
    let groups = [sessions.filter(\.isDown), impaired].flatMap { sessions in
      sessions.groups { [$0.peer, $0.lastError] }.map(\.members)
    }
    return groups.map { sessions in
      let session = sessions[0]
      let nodes = sessions.map(\.node)
      let state =
        if !session.isDown {
          "needs attention"
        } else if let age = session.age {
          "has been down for \(age.ageText)"
        } else {
          "is down"
        }
      var finding = Finding(
        .warning, .sessionImpaired, .node(session.node),
        "the BGP session from \(session.node) to \(session.address) \(state)",
        advice: [commands.repairAdvice(for: session)],
        affects: nodes.map { .bgpSessions(node: $0) }, dependsOn: [.component(.speaker)])
      if session.isDown {
        finding.state = .failed
        finding.reason = .sessionDown
      }
      if let error = session.lastError { finding.message += ": \(error)" }
      finding.message += nodes.alsoAffectedSuffix
      return finding
    }
  }

  /// Reports each node that has a live speaker, but no working kube-proxy.
  func proxyProblems() -> [Finding] {
    cluster.nodesWithoutReadyProxy.map { node, pod -> Finding in
      if let pod {
        Finding(
          .failed, .proxyNotReady, .node(node),
          "on \(node), kube-proxy is not ready\(pod.notReadyReasonSuffix)",
          advice: [commands.inspectAdvice(for: pod)], affects: [.node(node)], step: .dataPlane)
      } else {
        // Another proxy may replace kube-proxy on some nodes, as during a migration.
        Finding(
          .warning, .proxyNotReady, .node(node),
          "on \(node), no kube-proxy Pod is running, although other nodes have one",
          advice: [
            .nextStep(
              "check the selector and tolerations of kube-proxy",
              command: commands.kubectl("describe daemonset kube-proxy", in: "kube-system"))
          ], affects: [.node(node)], step: .dataPlane)
      }
    }
  }

  static let strictARPWarning =
    "kube-proxy runs in IPVS mode without strictARP, so every node replies to ARP requests for Service addresses"

  /// The next step for an address that another host uses.
  static func conflictAdvice(pool: String?) -> Advice {
    var step = "change the IP address of the conflicting host"
    if let pool { step += ", or remove the address from pool \(pool)" }
    return .nextStep(step)
  }

  /// Reports the problems that the queried speakers have already detected on the path of Service traffic.
  func pathProblems() -> [Finding] {
    let findings = speakerResponses.sorted { $0.key < $1.key }.flatMap { node, response in
      response.pathFindings.map { (node: node, finding: $0) }
    }
    return findings.groups { $0.finding.withoutText }.map { _, reports in
      let (node, finding) = reports[0]
      let nodes = reports.map(\.node)
      var problem = Finding(
        .warning, finding.reason, finding.address.map { .address($0) } ?? .node(node),
        finding.message + nodes.alsoAffectedSuffix, advice: finding.advice)
      guard problem.reason == .forwardingDisabled else { return problem }
      problem.affects = nodes.map { .node($0) }
      // This finding replaces those of the webhooks on its nodes, so it takes over their severity.
      for webhook in cluster.unavailableWebhooks where webhook.nodes.contains(where: nodes.contains)
      {
        problem.message += "; \(webhook.unreachableMessage)"
        if !webhook.rejectedKinds.isEmpty { problem.state = .failed }
      }
      return problem
    }
  }

  /// Reports ready speakers that neither respond to queries nor take part in gossip. Kubernetes keeps reporting a Pod
  /// as ready for up to a minute after it hangs or its node fails.
  func lostSpeakerProblems() -> [Finding] {
    let missing = Set(speakerResponses.values.flatMap(\.missingNodes))
      .subtracting(cluster.restartingSpeakerNodes)
    return unresponsiveNodes.filter(missing.contains).map { node in
      let pods = componentPods.filter { $0.state == .nodeNotReady(node) }
      return Finding(
        .failed, .speakerUnresponsive, .node(node),
        "node \(node) has probably failed: its speaker does not respond to queries or to the other speakers",
        advice: commands.unresponsiveSpeakerAdvice(on: node, in: cluster),
        affects: [.speaker(node: node), .gossip] + impact(of: pods))
    }
  }

  /// Reports ready speakers that cannot reach each other. Failures are grouped by node, starting with the node that
  /// is cut off from the most speakers.
  func gossipPartitionProblems() -> [Finding] {
    let speakers = cluster.liveSpeakerNodes.subtracting(cluster.restartingSpeakerNodes)
      .subtracting(unresponsiveNodes)
    let responses = speakerResponses.filter { speakers.contains($0.key) }
    // Layer 2 failover depends on gossip, whereas BGP speakers announce independently of each other.
    let state: CheckState =
      cluster.configuration.pools.contains { !$0.l2Advertisements.isEmpty } ? .failed : .warning
    var pairs: [String: Set<String>] = [:]
    for (node, response) in responses {
      for other in speakers.intersection(response.missingNodes + response.nodesWithOtherKey) {
        pairs[node, default: []].insert(other)
        pairs[other, default: []].insert(node)
      }
    }
    // Also compare member counts. A speaker lists at most 50 unreachable nodes, so nodes without a speaker can crowd
    // an unreachable speaker out of that list.
    let memberCounts = responses.compactMapValues(\.state?.members)
    var problems = memberCounts.filter { node, count in
      pairs[node] == nil && count < speakers.count
    }.sorted { $0.key < $1.key }.map { node, count in
      Finding(
        state, .speakersPartitioned, .node(node),
        "the speaker on \(node) sees only \(count) of at least \(speakers.count) speakers",
        advice: [cluster.gossipPortAdvice], affects: [.speaker(node: node), .gossip])
    }
    while let (node, others) = pairs.max(by: { ($0.value.count, $1.key) < ($1.value.count, $0.key) }
    ),
      !others.isEmpty
    {
      pairs[node] = nil
      for other in others { pairs[other]?.remove(node) }
      let list = others.sorted()
      let (message, advice) = describePartition(of: node, from: list, responses: responses)
      problems.append(
        Finding(
          state, .speakersPartitioned, .node(node), message, advice: advice,
          affects: ([node] + list).map { .speaker(node: $0) } + [.gossip]))
    }
    return problems
  }

  /// Returns the message and the advice for a speaker that cannot gossip with the speakers on other nodes.
  private func describePartition(
    of node: String, from others: [String], responses: [String: SpeakerResponse]
  ) -> (message: String, advice: [Advice]) {
    let withOtherKey = others.filter { other in
      responses[node]?.nodesWithOtherKey.contains(other) == true
        || responses[other]?.nodesWithOtherKey.contains(node) == true
    }
    guard withOtherKey.isEmpty else {
      let message =
        if withOtherKey.count == 1 {
          "the speakers on \(node) and \(withOtherKey[0]) have different gossip keys"
        } else {
          "the speaker on \(node) has a different gossip key than the speakers on \(withOtherKey.formattedList())"
        }
      return (message, [commands.gossipKeyAdvice(in: cluster)])
    }
    // A speaker that was not queried may be on a failed node.
    let suspects = ([node] + others).filter { responses[$0]?.state == nil }.prefix(1).map { name in
      Advice.nextStep(
        "check that \(name) is up", command: commands.kubectl("describe node \(name)"))
    }
    let message =
      if others.count == 1 {
        "the speakers on \(node) and \(others[0]) cannot reach each other"
      } else {
        "the speaker on \(node) is partitioned from the speakers on \(others.formattedList())"
      }
    return (message, suspects + [cluster.gossipPortAdvice])
  }

  /// The `PlatformSupported` condition reasons that indicate a competing load balancer controller.
  private static let competingControllerReasons: [MetalLBReason?] = [
    .serviceLBPresent, .microShiftLoadBalancerPresent, .otherMetalLBPresent, .statusOverwritten,
  ]

  func platformProblems() -> [Finding] {
    var problems: [Finding] = []
    // The operator also reports a missing strictARP setting, but its message does not include the commands to fix it.
    if cluster.isStrictARPMissing {
      problems.append(
        Finding(
          .warning, .strictARPMissing, .object(kind: ConfigMap.resource.kind, name: "kube-proxy"),
          Self.strictARPWarning, advice: [commands.enableStrictARPAdvice]))
    }
    let condition = cluster.metalLB?.condition(.platformSupported)
    // Read the controller's report directly. The operator normally copies it into the condition, but the operator may
    // be down.
    let contested = cluster.contestedServices
    if let first = contested.first, condition?.metalLBReason != .statusOverwritten {
      problems.append(
        Finding(
          .failed, .statusOverwritten, .object(kind: "service", name: first.service),
          ConfigurationState.ContestedService.message(for: contested)))
    }
    if let condition {
      // A supported platform can still have findings, such as a rejected priority class.
      let hasNoFindings =
        condition.message.isEmpty || condition.metalLBReason?.isInformational == true
      guard condition.status != .true || !hasNoFindings else { return problems }
      return problems + [
        Finding(
          Self.competingControllerReasons.contains(condition.metalLBReason) ? .failed : .warning,
          .platform,
          .metalLB, condition.message)
      ]
    }
    let providers = Set(cluster.knownNodes.map { NodeProvider($0) })
    for provider in providers.sorted(by: { $0.rawValue < $1.rawValue }) {
      if case .unsupported(let advice) = provider.support {
        problems.append(
          Finding(
            .warning, .platform, .allNodes, "the nodes run on \(provider.rawValue): \(advice)"))
      }
    }
    return problems
  }
}

extension ClusterSnapshot {
  /// Advice for speakers that cannot reach each other. A firewall is only one of the possible causes.
  var gossipPortAdvice: Advice {
    .nextStep(
      "check that the nodes can reach each other on TCP and UDP port \(gossipPort) (memberlist)")
  }
}
