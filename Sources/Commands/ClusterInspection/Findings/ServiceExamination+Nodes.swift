import Announcement
import ClusterConfiguration
import KubernetesAPI
import MetalLBAPI

/// Checks which nodes are eligible to announce the addresses on layer 2, and which node announces them.
extension ServiceExamination {
  /// How long the nodes' status objects may disagree with the election rules during a takeover.
  static let convergenceTime = Duration.seconds(5)

  mutating func nodesCheck() -> (Check, Layer2Standing?) {
    guard cluster.nodes != nil, cluster.speakers != nil, cluster.knowsPools else {
      let gap = cluster.gap(
        "nodes, speaker Pods or address pools", Node.resource, Pod.resource, IPAddressPool.resource)
      return (Check(.nodes, .unknown, .unreadable, gap), nil)
    }
    let standing: Layer2Standing
    do throws(Ineligibility) {
      standing = try cluster.standing(of: service)
    } catch {
      return (Check(.nodes, .unknown, error.row.sentence), nil)
    }
    nodeVerdicts =
      standing.order.sorted().map { ($0, "candidate") }
      + standing.refusals.sorted { $0.key < $1.key }.map { ($0.key, $0.value.row.word) }
    let groups = Dictionary(grouping: standing.refusals.keys) { node in
      standing.refusals[node].map { text(of: $0, node) } ?? ""
    }.map { (nodes: $0.value.sorted(), text: $0.key) }
      .sorted { ($0.nodes.first ?? "") < ($1.nodes.first ?? "") }
    guard standing.order.isEmpty else {
      let refused = groups.map { "not eligible: \($0.nodes.asList) (\($0.text))" }
      return (
        Check(
          .nodes, .ok,
          (["eligible: \(standing.order.sorted().asList)"] + refused).joined(separator: "; ")
        ), standing
      )
    }
    return (
      Check(
        .nodes, .failed, .noNode, "0 of \(standing.refusals.count.counted("node")) eligible",
        details: groups.prefix(10).map { group in
          let usual = group.text == NodeRefusal.excluded.row.sentence
          return Check.Detail(
            group.nodes.inWords(limit: 10),
            group.text + (usual ? " (kubeadm and Talos set this label on control plane nodes)" : "")
          )
        },
        fix: fix(standing.refusals.mapValues(\.row), address.pool?.l2Advertisements.first?.source),
        headline: "no node is eligible to announce \(addressList)"), standing
    )
  }

  private func text(of refusal: NodeRefusal, _ node: String) -> String {
    refusal == .noSpeaker ? speakerTrouble(node) : refusal.row.sentence
  }

  private func speakerTrouble(_ node: String) -> String {
    guard let pod = cluster.speaker(on: node) else { return NodeRefusal.noSpeaker.row.sentence }
    guard pod.isReady else { return "the speaker is not ready: \(pod.trouble)" }
    return "the node is not ready"
  }

  /// Returns the commands that fix the most common reason.
  ///
  /// - Parameters:
  ///   - reasons: The reason why each node does not announce the Service.
  ///   - advertisement: One of the advertisements that apply to the Service.
  func fix(
    _ reasons: [String: ReasonRow], _ advertisement: ConfigurationObject?
  ) -> [String] {
    let groups = Dictionary(grouping: reasons.keys.sorted()) { reasons[$0]?.word ?? "" }
    guard
      let nodes = groups.max(by: { ($0.value.count, $0.key) < ($1.value.count, $1.key) })?.value,
      let first = nodes.first, let remedy = reasons[first]?.remedy
    else { return [] }
    switch remedy {
    case .removeExclusionLabel: return exclusionFix(nodes)
    case .editAdvertisement: return advertisement.map { [commands.edit($0.reference)] } ?? []
    case .useAllNodes:
      return [
        commands.kubectl(
          "patch service \(service.name.name) -p '{\"spec\":{\"externalTrafficPolicy\":\"Cluster\"}}'",
          in: namespace)
      ]
    case .repairSpeaker:
      let pod = nodes.lazy.compactMap { cluster.speaker(on: $0) }.first { !$0.isReady }
      return [
        commands.kubectl(
          pod.map { "describe pod \($0.metadata.name)" }
            ?? "describe daemonset \(cluster.parts?["speaker"]?.object ?? "speaker")",
          in: cluster.location.namespace)
      ]
    case .endDrain:
      let cordoned = (cluster.nodes ?? []).filter { node in
        nodes.contains(node.metadata.name) && node.spec?.unschedulable == true
      }.map(\.metadata.name).sorted()
      return [
        commands.kubectl(
          cordoned.isEmpty
            ? "describe node \(first)" : "uncordon \(cordoned.joined(separator: " "))")
      ]
    case .editPool: return address.pool.map { [commands.edit($0.source.reference)] } ?? []
    case .repairNode: return [commands.kubectl("describe node \(first)")]
    }
  }

  /// Removes the label, or makes the speakers ignore it.
  func exclusionFix(_ nodes: [String]) -> [String] {
    let namespace = cluster.location.namespace
    var fix = [
      commands.kubectl(
        "label nodes \(nodes.sorted().joined(separator: " ")) \(NodeFacts.exclusionLabel)-"),
      "on Talos, also remove the label from machine.nodeLabels, or Talos restores it",
    ]
    if let part = cluster.parts?["operator"] {
      fix += [
        "or configure the speakers to ignore the label:",
        commands.kubectl("set env deployment/\(part.object) IGNORE_EXCLUDE_LB=true", in: namespace),
      ]
    }
    return fix
  }

  // MARK: The owner

  /// Reports that the expected node is not announcing. The reason comes from its speaker's response or last event.
  private func noOwner(_ expected: String) -> Check {
    let state = wire.answers[expected]?.state
    let event = service.layer2Events(
      from: expected, reasons: AnnouncementEvent.failedReason, AnnouncementEvent.assignedReason
    ).last
    let failure = event?.reason == AnnouncementEvent.failedReason ? event?.message : nil
    let source = AnnouncementEvent.source(node: expected, protocolName: "layer2")
    let reason =
      state.flatMap { $0.explanation ?? $0.reason }
      ?? failure?.split(separator: "\(source): ", maxSplits: 1).last.map(String.init)
    let lacksInterface = state.map { $0.outcome == "interfacesMissing" } ?? (failure != nil)
    let labels = service.service.metadata.labels
    let choosy = address.pool?.l2Advertisements.first {
      !$0.interfaces.isEmpty && $0.selectsService(labels: labels)
    }
    let fix: String
    if lacksInterface {
      fix =
        choosy.map { commands.edit($0.source.reference) }
        ?? commands.kubectl("describe node \(expected)")
    } else {
      let speaker = cluster.speaker(on: expected)?.metadata.name
      fix =
        speaker.map { commands.kubectl("logs \($0)", in: cluster.location.namespace) }
        ?? commands.kubectl("describe node \(expected)")
    }
    return Check(
      .owner, .failed, .noOwner,
      "\(expected) was elected but is not announcing the Service"
        + (reason.map { ": \($0)" } ?? ""), fix: [fix],
      headline: "no node is announcing \(addressList)")
  }

  mutating func ownerCheck(_ owners: Owners, _ standing: Layer2Standing?) -> Check {
    let order = standing?.order ?? []
    guard let owner = owners.nodes.first else {
      guard let expected = order.first else {
        guard !cluster.knows(ServiceL2Status.resource, Node.resource, Pod.resource) else {
          return Check(.owner, .unknown, "cannot determine which node announces the Service")
        }
        return Check(
          .owner, .unknown, .unreadable,
          cluster.gap(
            "ServiceL2Status objects, nodes or speaker Pods", ServiceL2Status.resource,
            Node.resource, Pod.resource))
      }
      isConverging = true
      return noOwner(expected)
    }
    let since = owner.since.map { " (for \(cluster.now.duration(since: $0).ageText))" } ?? ""
    let next = order.filter { $0 != owner.name }.prefix(3)
    let successors =
      (next.isEmpty ? "" : "; failover order: \(next.joined(separator: ", "))") + upstreamOrder
    switch owners.evidence {
    case .election:
      return Check(.owner, .ok, "\(owner.name) (computed from the election rules)\(successors)")
    case .event:
      return Check(.owner, .ok, "\(owner.name)\(since), according to the latest event\(successors)")
    case .status: break
    }
    guard !owners.isTakeover else {
      isConverging = true
      let before = owners.nodes.dropFirst().map(\.name).inWords()
      return Check(.owner, .ok, "\(owner.name)\(since), taking over from \(before)")
    }
    guard !owners.areContested else {
      isConverging = true
      let names = owners.nodes.map(\.name)
      return Check(
        .owner, .failed, .twoOwners,
        "\(names.inWords()) are announcing the Service at the same time",
        fix: [
          ProblemSearch.gossipFix, "to check which speakers can reach each other:",
          commands.metallb("status nodes"),
        ],
        headline: "more than one node is announcing \(addressList)")
    }
    guard owners.nodes.count == 1 else {
      return Check(
        .owner, .ok,
        "\(owners.nodes.map(\.name).sorted().inWords()), each announcing different addresses")
    }
    guard let expected = order.first, expected != owner.name else {
      return Check(.owner, .ok, "\(owner.name)\(since)\(successors)")
    }
    if let refusal = standing?.refusals[owner.name] {
      isConverging = true
      return Check(
        .owner, .warning, .otherOwner,
        "\(owner.name)\(since); \(expected) should take over because \(owner.name) is not eligible: \(text(of: refusal, owner.name))"
      )
    }
    if owners.areRemembered {
      return Check(
        .owner, .ok,
        "\(owner.name)\(since); with Balanced ownership, the node keeps the address while it is eligible"
      )
    }
    // The speakers exchange the state of their interfaces, which may rank another node first.
    return Check(
      .owner, .ok, "\(owner.name)\(since); the hash order alone would elect \(expected)")
  }
}

extension ServiceExamination {
  /// A note that owners are not remembered although the advertisement asks for it, and why.
  private var upstreamOrder: String {
    let situation = cluster.situation(
      of: service.service, service.endpoints.map { UsableEndpoints($0) })
    guard let node = cluster.upstreamSpeakers.first, situation.remembersOwners else { return "" }
    return "; Balanced ownership is inactive because \(node) runs an upstream MetalLB speaker"
  }
}
