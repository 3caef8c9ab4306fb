import Announcement
import ClusterConfiguration
import ClusterModel
import KubernetesAPI
import MetalLBAPI

/// Checks which nodes are eligible to announce the addresses on layer 2, and which node announces them.
extension ServiceChecker {
  func checkEligibleNodes() -> (Finding, Layer2Eligibility?) {
    guard cluster.nodes != nil, cluster.canReadPods, addressChecker.canReadPool else {
      let reason = cluster.readFailureMessage(
        "nodes, speaker Pods or address pools", Node.resource, Pod.resource, IPAddressPool.resource)
      return (Finding(at: .nodes, .unknown, .unreadable, reason), nil)
    }
    let eligibility: Layer2Eligibility
    do throws(Ineligibility) {
      eligibility = try cluster.eligibility(of: service)
    } catch {
      return (Finding(at: .nodes, .unknown, error.descriptor.message), nil)
    }
    nodeOutcomes =
      eligibility.order.sorted().map { ($0, "Eligible") }
      + eligibility.rejections.sorted { $0.key < $1.key }.map {
        ($0.key, $0.value.descriptor.reason)
      }
    let groups = eligibility.rejections.sorted { $0.key < $1.key }
      .groups { message(for: $0.value, node: $0.key) }
      .map { (nodes: $0.members.map(\.key), text: $0.cause) }
    guard eligibility.order.isEmpty else {
      let rejected = groups.map { "not eligible: \($0.nodes.commaSeparatedNodes) (\($0.text))" }
      let eligible = "eligible: \(eligibility.order.sorted().commaSeparatedNodes)"
      return (
        Finding(at: .nodes, .ok, ([eligible] + rejected).joined(separator: "; ")), eligibility
      )
    }
    return (
      Finding(
        at: .nodes, .failed, .noNode,
        "0 of \(eligibility.rejections.count.counted("node")) eligible",
        details: groups.prefix(10).map { group in
          let isExcluded = group.nodes.allSatisfy { eligibility.rejections[$0] == .excluded }
          var detail = Finding.Detail(group.nodes.formattedList(limit: 10), group.text)
          if isExcluded {
            detail.text += " (kubeadm and Talos set this label on control plane nodes)"
          }
          return detail
        },
        advice: advice(
          forRejections: eligibility.rejections.mapValues(\.descriptor),
          advertisement: addressChecker.pool?.l2Advertisements.first?.source
        ) { service, endpoints, view in
          (try? cluster.eligibility(of: service, endpoints: endpoints, in: view))?.order.isEmpty
            == false
        },
        headline: "no node is eligible to announce \(formattedAddresses)"), eligibility
    )
  }

  private func message(for rejection: NodeRejection, node: String) -> String {
    guard rejection == .noSpeaker, let pod = cluster.speaker(on: node) else {
      return rejection.descriptor.message
    }
    guard pod.isReady else { return "the speaker is not ready\(pod.notReadyReasonSuffix)" }
    return "the node is not ready"
  }

  /// Returns advice for the most common reason why nodes do not announce the Service.
  ///
  /// Only the first reason is known for each node, so fixing it may reveal another. A command is therefore labeled
  /// as a fix only if a simulation shows that a node would then announce the Service.
  ///
  /// - Parameters:
  ///   - reasons: The reasons for not announcing the Service, keyed by node name.
  ///   - advertisement: One of the advertisements that apply to the Service.
  ///   - isAnnounced: Returns whether any node would announce the Service after a simulated change.
  func advice(
    forRejections reasons: [String: ReasonDescriptor], advertisement: ConfigurationObject?,
    isAnnounced: (Service, UsableEndpoints?, ClusterView) -> Bool
  ) -> [Advice] {
    // Changing the traffic policy is no fix here, because the Service could then no longer share its address.
    if reasons.values.contains(where: {
      $0.code == NodeRejection.sharedAddressElsewhere.descriptor.code
    }) {
      return [.nextStep(NodeRejection.podAffinityAdvice)]
    }
    // With the policy Local, a fault of a node that has a Pod matters more than the nodes that have none.
    let faultyNode = service.usableEndpoints?.nodes.filter { reasons[$0]?.remedy == .repairNode }
      .min()
    if service.service.spec?.externalTrafficPolicy == .local, let faultyNode {
      return [commands.inspectAdvice(node: faultyNode)]
    }
    let groups = Dictionary(grouping: reasons, by: \.value.code).mapValues {
      $0.map(\.key).sorted()
    }
    guard
      let nodes = groups.max(by: { ($0.value.count, $0.key) < ($1.value.count, $1.key) })?.value,
      let first = nodes.first, let remedy = reasons[first]?.remedy
    else { return [] }
    let endpoints = service.usableEndpoints
    switch remedy {
    case .removeExclusionLabel:
      var view = cluster.view
      for node in nodes { view.nodes[node]?.labels[NodeState.exclusionLabel] = nil }
      return rules.exclusionLabelAdvice(
        for: nodes, fixesProblem: isAnnounced(service.service, endpoints, view))
    case .editAdvertisement:
      guard let advertisement else { return [] }
      let edit = commands.edit(advertisement.reference)
      return [.nextStep("label the nodes, or change the advertisement", command: edit)]
    case .useAllNodes:
      var changed = service.service
      changed.spec?.externalTrafficPolicy = .cluster
      let schedule = Advice.nextStep(
        "to keep the policy Local, run a Pod of the Service on an eligible node")
      guard isAnnounced(changed, endpoints, cluster.view) else { return [schedule] }
      return [clusterPolicyFix, schedule]
    case .repairSpeaker:
      let pod = nodes.lazy.compactMap { self.cluster.speaker(on: $0) }.first { !$0.isReady }
      var object: ShellCommand = "daemonset \(cluster.workloadName(of: .speaker))"
      if let pod { object = "pod \(pod.metadata.name)" }
      let command = commands.kubectl("describe \(object)", in: cluster.location.namespace)
      return [.nextStep("find out why the speaker is not running", command: command)]
    case .editPool:
      guard let pool = addressChecker.pool else { return [] }
      return [commands.editAdvice(for: pool.source.reference)]
    case .repairNode: return [commands.inspectAdvice(node: first)]
    }
  }

  /// A fix that sets `externalTrafficPolicy` to `Cluster`, so that every node can receive the Service's traffic.
  var clusterPolicyFix: Advice {
    .fix(
      commands.patch(service: service.name, ["spec": ["externalTrafficPolicy": "Cluster"]]),
      caveat: "with the policy Cluster, Pods do not see the source addresses of clients")
  }

  // MARK: The owner

  /// Reports that the expected node is not announcing. The reason comes from its speaker's response or last event.
  private func noOwnerCheck(electedNode: String) -> Finding {
    let state = probeReport.responses[electedNode]?.state
    let failure = service.layer2Events.last { $0.node == electedNode }?.failure
    var message = "\(electedNode) was elected but is not announcing the Service"
    if let reason = state?.reasonText ?? failure { message += ": \(reason)" }
    let lacksInterface =
      if let state { state.outcome == .interfacesMissing } else { failure != nil }
    let restricted = l2Advertisements.first { !$0.interfaces.isEmpty }
    let advice: Advice =
      if lacksInterface, let restricted {
        .nextStep("correct spec.interfaces", command: commands.edit(restricted.source.reference))
      } else if !lacksInterface, let pod = cluster.speaker(on: electedNode) {
        commands.readLogAdvice(for: pod)
      } else {
        commands.inspectAdvice(node: electedNode)
      }
    return Finding(
      at: .owner, .failed, .noOwner, message, advice: [advice],
      headline: "no node is announcing \(formattedAddresses)")
  }

  func checkOwner(_ owners: Layer2Owners, eligibility: Layer2Eligibility?) -> Finding {
    let order = eligibility?.order ?? []
    guard let owner = owners.nodes.first else {
      if let node = owners.unconfirmedNodes.first {
        isConverging = true
        let text = "\(node) last announced the Service, but the node is not ready"
        return Finding(
          at: .owner, .warning, .otherOwner, text, advice: [commands.inspectAdvice(node: node)],
          headline: text)
      }
      guard let expected = order.first, owners.evidence == .status else {
        guard !cluster.canRead(ServiceL2Status.resource, Node.resource, Pod.resource) else {
          return Finding(at: .owner, .unknown, "cannot determine which node announces the Service")
        }
        return readFailureCheck(
          .owner, "ServiceL2Status objects, nodes or speaker Pods", ServiceL2Status.resource,
          Node.resource, Pod.resource)
      }
      isConverging = true
      return noOwnerCheck(electedNode: expected)
    }
    let since = owner.since.map { " (for \(cluster.now.duration(since: $0).ageText))" } ?? ""
    let next = order.filter { $0 != owner.name }.prefix(3)
    var successors = ""
    if !next.isEmpty {
      successors = "; failover order: \(next.joined(separator: ", "))"
      if cluster.reportedNodes == nil { successors += " (unverified)" }
    }
    successors += balancingInactiveNote
    switch owners.evidence {
    case .election:
      return Finding(
        at: .owner, .ok, "\(owner.name) (computed from the election rules)\(successors)")
    case .event:
      // The other commands do not read events, so name their answer too.
      let elected = announcements[service].announcers(.layer2).names.first { $0 != owner.name }
      let note = elected.map { "; status assumes \($0) from the election rules" } ?? ""
      return Finding(
        at: .owner, .ok, "\(owner.name)\(since), according to the latest event\(note)\(successors)")
    case .status: break
    }
    guard !owners.isTakeoverInProgress else {
      isConverging = true
      let before = owners.nodes.dropFirst().map(\.name).formattedList()
      return Finding(at: .owner, .ok, "\(owner.name)\(since), taking over from \(before)")
    }
    guard !owners.isContested else {
      isConverging = true
      let names = owners.nodes.map(\.name)
      let hasOtherKey = probeReport.responses.values.contains { !$0.nodesWithOtherKey.isEmpty }
      let remedy = hasOtherKey ? commands.gossipKeyAdvice(in: cluster) : cluster.gossipPortAdvice
      return Finding(
        at: .owner, .failed, .multipleOwners,
        "\(names.formattedList()) are announcing the Service at the same time",
        advice: [commands.checkGossipAdvice, remedy],
        headline: "more than one node is announcing \(formattedAddresses)")
    }
    guard owners.nodes.count == 1 else {
      return Finding(
        at: .owner, .ok,
        "\(owners.nodes.map(\.name).sorted().formattedList()), each announcing different addresses")
    }
    guard let expected = order.first, expected != owner.name else {
      return Finding(at: .owner, .ok, "\(owner.name)\(since)\(successors)")
    }
    if let rejection = eligibility?.rejections[owner.name] {
      isConverging = true
      var check = Finding(
        at: .owner, .warning, .otherOwner,
        "\(owner.name)\(since); \(expected) should take over because \(owner.name) is not eligible: \(message(for: rejection, node: owner.name))"
      )
      // A stopped speaker may have left its status object behind, so only a probe can show that the address is
      // announced.
      if rejection == .noSpeaker, !probeReport.isEnabled {
        check.headline = "the speaker on \(owner.name) is not running"
      }
      return check
    }
    if owners.usesBalancedOwnership {
      return Finding(
        at: .owner, .ok,
        "\(owner.name)\(since); with Balanced placement, the node keeps the address while it is eligible"
      )
    }
    // A different owner is not an error. The election also depends on the interface state that the speakers exchange
    // through gossip, which this command sees only if a speaker reports it.
    return Finding(
      at: .owner, .ok, "\(owner.name)\(since); the hash order alone would elect \(expected)")
  }

  /// A note explaining that an upstream speaker is blocking Balanced placement. Empty if that is not the case.
  private var balancingInactiveNote: String {
    let snapshot = cluster.snapshot(of: service.service, endpoints: service.usableEndpoints)
    guard let node = cluster.speakerIdentities.upstreamNodes.first,
      (try? snapshot.eligibility.get())?.recordsOwners == true
    else { return "" }
    return "; Balanced placement is inactive because \(node) runs an upstream MetalLB speaker"
  }
}
