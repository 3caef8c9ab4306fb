import ClusterConfiguration
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses

/// Checks the owner's network connectivity and the results of network probes.
extension ServiceChecker {
  /// Returns the state that the owner's speaker reported, if it was queried.
  private func reportedState(of owners: Layer2Owners) -> SpeakerResponse.State? {
    owners.nodes.first.flatMap { probeReport.responses[$0.name]?.state }
  }

  /// Returns the subnets of the interfaces on which the owner announces, if its speaker was queried.
  private func networks(of owners: Layer2Owners) -> [CIDRBlock]? {
    reportedState(of: owners)?.links?.flatMap(\.networks).compactMap { CIDRBlock($0) }
  }

  func interfaceCheck(owners: Layer2Owners) -> Check? {
    guard let owner = owners.nodes.first?.name else { return nil }
    let failure = service.layer2Events.last { $0.node == owner && $0.failure != nil }?.event
    if let failure, !isReachable(), (owners.nodes.first?.since).map({ failure.time >= $0 }) ?? true
    {
      return Check(
        .interface, .warning, .interfaceMissing, failure.message ?? "",
        advice: addressChecker.pool?.l2Advertisements.prefix(1)
          .map { commands.editAdvice(for: $0.source.reference) } ?? [])
    }
    guard let state = reportedState(of: owners) else {
      return owners.interfaces.isEmpty
        ? nil : Check(.interface, .ok, Set(owners.interfaces).sorted().formattedList())
    }
    let links = state.links ?? []
    guard !links.isEmpty else {
      return Check(
        .interface, .failed, .interfaceMissing, "\(owner) has no interface to announce on",
        advice: [commands.inspectAdvice(node: owner)],
        headline: "\(owner) cannot announce \(formattedAddresses)")
    }
    let networks = networks(of: owners) ?? []
    let outside = addressChecker.addresses.filter { address in
      !l2Advertisements.areFloating && networks.contains { $0.family == address.family }
        && !networks.contains { $0.contains(address) }
    }
    // `poolChecks()` reports addresses that are outside the subnets of all nodes.
    if !outside.isEmpty, !isOutsideNodeSubnets, !isReachable() {
      let attached = networks.filter {
        outside.map(\.family).contains($0.family) && !$0.first.isLinkLocal
      }
      return Check(
        .interface, .warning, .outsideSubnet,
        "no interface of \(owner) is on the subnet of \(outside.map(\.description).formattedList()), so clients need a route to this network segment"
          + (attached.isEmpty
            ? "" : "; the node announces on \(attached.map(\.description).formattedList())")
      )
    }
    var text = links.map { "\($0.name) (\($0.macAddress))" }.formattedList()
    if let sent = state.gratuitousSent, let answered = state.repliesSent {
      text +=
        "; \(sent.counted("gratuitous announcement")) sent, \(answered.counted("request")) answered"
    }
    return Check(.interface, .ok, text)
  }

  // MARK: Probes on the link

  func probeChecks(owners: Layer2Owners) -> [Check] {
    guard !l2Advertisements.areFloating else {
      return [Check(.neighborResolution, .skipped, "not tested; the network routes floating IPs")]
    }
    // Ignore the nodes that could not send a probe because they have no interface on the link.
    let probingNodes = probeReport.responses.filter { $0.value.neighbors?.isEmpty == false }
    guard !probingNodes.isEmpty else {
      // Speakers remember a conflicting host for ten minutes. Use that record if no node can probe the current state.
      let conflict = addressChecker.addresses.lazy.compactMap { owners.conflict(for: $0) }.first
      guard let conflict else { return [notProbedCheck()].compactMap(\.self) }
      var check = addressConflictCheck(
        macAddress: conflict.macAddress, on: conflict.interface, address: conflict.address)
      if conflict.announced {
        check.state = .warning
        check.message =
          "MAC address \(conflict.macAddress) claimed \(conflict.address) within the last ten minutes"
        check.headline = "another host may still be using \(conflict.address)"
      }
      return [check]
    }
    let probed = Set(probingNodes.values.flatMap { ($0.neighbors ?? []).map(\.address) })
    let addresses = addressChecker.addresses.filter { probed.contains($0.description) }
    let checks = addresses.map { address in
      let check = neighborResolutionCheck(for: address, responses: probingNodes, owners: owners)
      let mayReachOtherHost = check.reason == .otherHost && !probeReport.hasArrived(address)
      return mayReachOtherHost ? check : weighed(check, "\(address)")
    }
    guard !checks.contains(where: { $0.state == .failed }) else { return checks }
    return checks
      + addresses.compactMap { connectionCheck(for: $0, responses: probingNodes, owners: owners) }
  }

  private func notProbedCheck() -> Check? {
    let example = addressChecker.addresses.first.map { "arping -I INTERFACE \($0)" } ?? "arping"
    switch probeReport.queryFailure {
    case .disabled: return nil
    case .forbidden:
      return Check(
        .neighborResolution, .unknown, .queryForbidden, ProbeReport.QueryFailure.forbidden.text,
        advice: [
          .nextStep(
            "ask an administrator to grant the permission",
            command: commands.grantRoleCommand(
              "metallb-tools-probe", in: cluster.location.namespace))
        ])
    case .busy, .timedOut, .notServed, .undelivered:
      return Check(
        .neighborResolution, .unknown, .speakerUnresponsive,
        "no speaker ran the probe: \(probeReport.queryFailure?.text ?? "")")
    case .upstream, .noSpeaker, nil:
      return Check(
        .neighborResolution, .unknown, .noSpeakerToQuery,
        "\((probeReport.queryFailure ?? .noSpeaker).text); to test manually, run this command on another host: \(example)"
      )
    }
  }

  private func addressConflictCheck(macAddress: String, on link: String?, address: String) -> Check
  {
    let place = link.map { " on \($0)" } ?? ""
    return Check(
      .neighborResolution, .failed, .otherHost,
      "MAC address \(macAddress) replies for \(address)\(place), but does not belong to a node",
      advice: [ProblemDetector.conflictAdvice(pool: self.addressChecker.pool?.name)],
      headline: "another host is using \(address)")
  }

  private func neighborResolutionCheck(
    for address: IPAddress, responses probingNodes: [String: SpeakerResponse], owners: Layer2Owners
  ) -> Check {
    // Without gossip, a probing speaker cannot map a MAC address to a node, so use the MAC addresses reported by the
    // owner.
    let ownerMACs = (reportedState(of: owners)?.links ?? []).map(\.macAddress)
    var results = probingNodes.sorted { $0.key < $1.key }.flatMap { probingNode, response in
      (response.neighbors ?? []).filter { $0.address == address.description }.map { neighbor in
        var neighbor = neighbor
        if let from = neighbor.from, ownerMACs.contains(from) {
          neighbor.node = owners.nodes.first?.name
        }
        return (probingNode: probingNode, neighbor: neighbor)
      }
    }
    // A reply on another network does not show that clients can resolve the address.
    let isOnSubnet = results.contains { $0.neighbor.isOnSubnet != false }
    if isOnSubnet { results.removeAll { $0.neighbor.isOnSubnet == false } }
    let replies = results.filter { $0.neighbor.from != nil }
    let conflict = owners.conflict(for: address)
    // If any node's MAC address is known, assume that a reply from an unknown MAC address comes from another host.
    let canIdentifyNodes = !ownerMACs.isEmpty || replies.contains { $0.neighbor.node != nil }
    let conflicting = replies.map(\.neighbor).first { neighbor in
      neighbor.node == nil && (canIdentifyNodes || neighbor.from == conflict?.macAddress)
    }
    if let conflicting {
      return addressConflictCheck(
        macAddress: conflicting.from ?? "", on: conflicting.interface, address: conflicting.address)
    }
    let recentConflict =
      conflict.map { "; another host (\($0.macAddress)) recently claimed the address" } ?? ""
    let responders = Set(replies.compactMap { $0.neighbor.node ?? $0.neighbor.from }).sorted()
    guard responders.count < 2 else {
      return Check(
        .neighborResolution, .failed, .multipleResponders,
        "received replies from \(responders.formattedList())",
        advice: [
          cluster.isStrictARPMissing ? commands.enableStrictARPAdvice : commands.checkGossipAdvice
        ],
        headline: "more than one host replies for \(address)")
    }
    let names = Set(results.map(\.probingNode)).sorted()
    let links = Set(results.map(\.neighbor.interface)).sorted().formattedList()
    guard let first = replies.first else {
      let isElsewhere =
        isOnSubnet && networks(of: owners)?.contains { $0.contains(address) } == false
      // The network may route the address to the interface on which it is announced.
      let isRouted = isElsewhere && probeReport.hasArrived(address)
      let advice =
        isElsewhere
        ? "announce on the network of \(address): add \(links) to spec.interfaces of the L2Advertisement, and select only nodes that are attached to that network"
        : "check whether the network between the nodes drops ARP or NDP packets; common causes are port security, MAC spoofing protection, ARP suppression and Wi-Fi"
      let platform = cluster.metalLB?.condition(.platformSupported)?.message ?? ""
      return Check(
        .neighborResolution, isRouted ? .warning : .failed,
        isElsewhere ? .outsideSubnet : .noNeighborReply,
        "\(names.formattedList()) sent three requests on \(links) and received no reply\(recentConflict)",
        advice: [advice, platform].filter { !$0.isEmpty }.map { .nextStep($0) },
        headline: isRouted
          ? nil : "no node replies to ARP or NDP requests for \(address) on \(links)")
    }
    let failedNodes = Set(names).subtracting(replies.map(\.probingNode)).sorted()
    let time = first.neighbor.microseconds.map { " in \(Duration.microseconds($0).latencyText)" }
    let text =
      "\(first.probingNode) resolved \(address) to \(responders.formattedList())\(time ?? "")"
    guard isOnSubnet else {
      return Check(
        .neighborResolution, .unknown, .outsideSubnet,
        "\(text), but on \(links), which is not known to be the clients' network\(recentConflict)")
    }
    return failedNodes.isEmpty
      ? Check(.neighborResolution, .ok, "\(text); no other host replied\(recentConflict)")
      : Check(
        .neighborResolution, .warning, .noNeighborReply,
        "\(text); \(failedNodes.formattedList()) received no reply\(recentConflict)")
  }

  private func connectionCheck(
    for address: IPAddress, responses probingNodes: [String: SpeakerResponse], owners: Layer2Owners
  ) -> Check? {
    let connections = probingNodes.sorted { $0.key < $1.key }.flatMap { probingNode, response in
      (response.connection ?? []).filter { $0.address == address.description }
        .map { (probingNode: probingNode, connection: $0) }
    }
    guard !connections.isEmpty else { return nil }
    let allowed = connections.filter { sourceRangesAllow(node: $0.probingNode) }
    guard let probingNode = allowed.first?.probingNode else {
      return Check(
        .connection, .skipped,
        "not tested: loadBalancerSourceRanges (\(sourceRanges.formattedList())) does not include \(Set(connections.map(\.probingNode)).sorted().commaSeparatedNodes)"
      )
    }
    let owner = owners.nodes.first?.name ?? "the announcing node"
    let failures = allowed.filter { $0.connection.outcome != .open }
    let confirmed = failures.first { !isReachable($1.address, port: $1.port) }
    guard let failure = (confirmed ?? failures.first)?.connection else {
      let ports = Dictionary(allowed.map { ($1.port, $1.microseconds) }) { first, _ in first }
      let list = ports.sorted { $0.key < $1.key }.map { port, time in
        "port \(port) via \(owner)"
          + (time.map { " in \(Duration.microseconds($0).latencyText)" } ?? "")
      }
      return Check(.connection, .ok, "\(probingNode) connected to \(list.joined(separator: ", "))")
    }
    let (port, isRefused) = (failure.port, failure.outcome == .refused)
    let isPartial = allowed.contains { $1.port == port && $1.outcome == .open }
    let nodes = Set(failures.map(\.probingNode)).sorted().formattedList()
    let text =
      "\(isPartial ? "some " : "")connections from \(nodes) to port \(port) via \(owner) \(isRefused ? "are refused" : "time out")"
    // A NetworkPolicy or a firewall can admit clients and block all nodes.
    let affectsOnlyNodes = confirmed == nil && !isPartial && probeReport.hasArrived(address)
    let check = Check(
      .connection, isPartial || confirmed == nil ? .warning : .failed,
      isRefused ? .connectionRefused : .noReply, text,
      advice: networkPolicyAdvice + [
        .nextStep("check the Pods, and the service proxy and firewall of \(owner)")
      ], headline: affectsOnlyNodes ? nil : text)
    return isRefused ? addingTargetPortFix(to: check, port: port) : check
  }

  /// The Service's `loadBalancerSourceRanges`, trimmed because the API server allows surrounding spaces.
  var sourceRanges: [String] {
    (service.service.spec?.loadBalancerSourceRanges ?? []).map { $0.filter { $0 != " " } }
  }

  /// Reports that the data plane does not enforce the Service's `loadBalancerSourceRanges`.
  func sourceRangesCheck() -> Check? {
    let runsOVN = probeReport.responses.values.contains { $0.dataPlane?.isOVN == true }
    guard runsOVN, !sourceRanges.isEmpty else { return nil }
    return Check(
      .dataPlane, .warning, .sourceRangesIgnored,
      "OVN-Kubernetes does not enforce loadBalancerSourceRanges, so other clients can connect too",
      advice: [.nextStep("restrict the clients with a firewall in front of the nodes")])
  }

  func sourceRangesAllow(_ source: IPAddress) -> Bool {
    let ranges = sourceRanges.compactMap { CIDRBlock($0) }
    return ranges.isEmpty || ranges.contains { $0.contains(source) } || sourceRangesCheck() != nil
  }

  private func sourceRangesAllow(node: String) -> Bool {
    let entries = cluster.nodes?.first { $0.metadata.name == node }?.status?.addresses ?? []
    let addresses = entries.compactMap { IPAddress($0.address) }
    return addresses.isEmpty || addresses.contains { sourceRangesAllow($0) }
  }

  /// Advice to check the NetworkPolicies that select the Service's Pods. Empty if there are none.
  var networkPolicyAdvice: [Advice] {
    guard let policies = service.ingressPolicyNames, !policies.isEmpty else { return [] }
    return [
      .nextStep(
        "check that the NetworkPolicies for the Pods allow the traffic",
        command: commands.kubectl(
          "describe networkpolicies \(policies.joined(separator: " "))", in: namespace))
    ]
  }
}
