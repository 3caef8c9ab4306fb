import ClusterConfiguration
import ClusterModel
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses

/// Checks the owner's network connectivity and the results of network probes.
extension ServiceChecker {
  /// Returns the state that the owner's speaker reported, if it was queried.
  private func reportedState(of owners: Layer2Owners) -> SpeakerResponse.State? {
    owners.nodes.first.flatMap { probeReport.responses[$0.name]?.state }
  }

  private var editL2AdvertisementAdvice: [Advice] {
    guard let advertisement = addressChecker.pool?.l2Advertisements.first else { return [] }
    return [commands.editAdvice(for: advertisement.source.reference)]
  }

  func interfaceCheck(owners: Layer2Owners) -> Finding? {
    guard let owner = owners.nodes.first?.name else { return nil }
    let failure = service.layer2Events.last { $0.node == owner && $0.failure != nil }?.event
    if let failure, !isReachable(), !owners.nodes[0].tookOver(after: failure.time) {
      return Finding(
        at: .interface, .warning, .interfaceMissing, failure.message ?? "",
        advice: editL2AdvertisementAdvice)
    }
    guard let state = reportedState(of: owners) else {
      guard !owners.interfaces.isEmpty else { return nil }
      return Finding(at: .interface, .ok, Set(owners.interfaces).sorted().formattedList())
    }
    let links = state.knownLinks
    guard !links.isEmpty else {
      return Finding(
        at: .interface, .failed, .interfaceMissing, "\(owner) has no interface to announce on",
        advice: [commands.inspectAdvice(node: owner)],
        headline: "\(owner) cannot announce \(formattedAddresses)")
    }
    let networks = links.flatMap(\.subnets)
    let outside = addressChecker.addresses.filter { address in
      !l2Advertisements.areFloating && networks.contains { $0.family == address.family }
        && !networks.contains { $0.contains(address) }
    }
    // A rule of `status` reports addresses that are outside the subnets of all nodes.
    if !outside.isEmpty, !isOutsideNodeSubnets, !isReachable() {
      let attached = networks.filter {
        outside.map(\.family).contains($0.family) && !$0.first.isLinkLocal
      }
      var message =
        "no interface of \(owner) is on the subnet of \(outside.map(\.description).formattedList()), so clients need a route to this network segment"
      if !attached.isEmpty {
        message += "; the node announces on \(attached.map(\.description).formattedList())"
      }
      return Finding(at: .interface, .warning, .outsideSubnet, message)
    }
    var text = links.map { "\($0.name) (\($0.macAddress))" }.formattedList()
    if let sent = state.gratuitousSent, let answered = state.repliesSent {
      text +=
        "; \(sent.counted("gratuitous announcement")) sent, \(answered.counted("request")) answered"
    }
    return Finding(at: .interface, .ok, text)
  }

  // MARK: Probes on the link

  func probeChecks(owners: Layer2Owners) -> [Finding] {
    guard !l2Advertisements.areFloating else {
      return [
        Finding(at: .neighborResolution, .skipped, "not tested; the network routes floating IPs")
      ]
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
    let addresses = addressChecker.addresses.filter { address in
      probingNodes.values.contains { !$0.neighborProbes(of: "\(address)").isEmpty }
    }
    let checks = addresses.map { address in
      let check = neighborResolutionCheck(for: address, responses: probingNodes, owners: owners)
      let mayReachOtherHost = check.reason == .otherHost && !probeReport.hasArrived(address)
      return mayReachOtherHost ? check : weighed(check, "\(address)")
    }
    guard !checks.contains(where: { $0.state == .failed }) else { return checks }
    return checks
      + addresses.compactMap { connectionCheck(for: $0, responses: probingNodes, owners: owners) }
  }

  private func notProbedCheck() -> Finding? {
    guard let address = addressChecker.addresses.first else { return nil }
    let failure = probeReport.queryFailure ?? .noSpeaker
    switch failure {
    case .disabled: return nil
    case .forbidden:
      return Finding(
        at: .neighborResolution, .unknown, .queryForbidden, failure.text,
        advice: [
          .nextStep(
            "ask an administrator to grant the permission",
            command: commands.grantRoleCommand(
              "metallb-tools-probe", in: cluster.location.namespace))
        ])
    case .busy, .timedOut, .notServed, .undelivered:
      return Finding(
        at: .neighborResolution, .unknown, .speakerUnresponsive,
        "no speaker ran the probe: \(failure.text)")
    case .upstream, .noSpeaker:
      return Finding(
        at: .neighborResolution, .unknown, .noSpeakerToQuery,
        "\(failure.text); to test manually, run this command on another host: arping -I INTERFACE \(address)"
      )
    }
  }

  private func addressConflictCheck(macAddress: String, on link: String?, address: String)
    -> Finding
  {
    var target = address
    if let link { target += " on \(link)" }
    return Finding(
      at: .neighborResolution, .failed, .otherHost,
      "MAC address \(macAddress) replies for \(target), but does not belong to a node",
      advice: [ClusterRules.conflictAdvice(pool: self.addressChecker.pool?.name)],
      headline: "another host is using \(address)")
  }

  private func neighborResolutionCheck(
    for address: IPAddress, responses probingNodes: [String: SpeakerResponse], owners: Layer2Owners
  ) -> Finding {
    // Without gossip, a probing speaker cannot map a MAC address to a node, so use the MAC addresses reported by the
    // owner.
    let ownerMACs = (reportedState(of: owners)?.links ?? []).map(\.macAddress)
    var results = probingNodes.sorted { $0.key < $1.key }.flatMap { probingNode, response in
      response.neighborProbes(of: "\(address)").map { neighbor in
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
    if let conflicting, let macAddress = conflicting.from {
      return addressConflictCheck(
        macAddress: macAddress, on: conflicting.interface, address: conflicting.address)
    }
    let recentConflict =
      conflict.map { "; another host (\($0.macAddress)) recently claimed the address" } ?? ""
    let responders = Set(replies.compactMap { $0.neighbor.responder }).sorted()
    guard responders.count < 2 else {
      return Finding(
        at: .neighborResolution, .failed, .multipleResponders,
        "received replies from \(responders.formattedList())",
        advice: [
          cluster.isStrictARPMissing ? commands.enableStrictARPAdvice : commands.checkGossipAdvice
        ],
        headline: "more than one host replies for \(address)")
    }
    let names = Set(results.map(\.probingNode)).sorted()
    let links = Set(results.map(\.neighbor.interface)).sorted().formattedList()
    guard let first = replies.first else {
      let announcingSubnets = reportedState(of: owners)?.links?.flatMap(\.subnets)
      let isElsewhere = isOnSubnet && announcingSubnets?.contains { $0.contains(address) } == false
      // The network may route the address to the interface on which it is announced.
      let isRouted = isElsewhere && probeReport.hasArrived(address)
      var check = Finding(
        at: .neighborResolution, .failed, .noNeighborReply,
        "\(names.formattedList()) sent three requests on \(links) and received no reply\(recentConflict)",
        advice: [
          .nextStep(
            "check whether the network between the nodes drops ARP or NDP packets; common causes are port security, MAC spoofing protection, ARP suppression and Wi-Fi"
          )
        ], headline: "no node replies to ARP or NDP requests for \(address) on \(links)")
      if isElsewhere {
        check.reason = .outsideSubnet
        check.advice = [
          .nextStep(
            "announce on the network of \(address): add \(links) to spec.interfaces of the L2Advertisement, and select only nodes that are attached to that network"
          )
        ]
      }
      if isRouted {
        check.state = .warning
        check.headline = nil
      }
      if let platform = cluster.metalLB?.condition(.platformSupported), !platform.message.isEmpty {
        check.advice.append(.nextStep(platform.message))
      }
      return check
    }
    let failedNodes = Set(names).subtracting(replies.map(\.probingNode)).sorted()
    var text = "\(first.probingNode) resolved \(address) to \(responders.formattedList())"
    if let time = first.neighbor.microseconds {
      text += " in \(Duration.microseconds(time).latencyText)"
    }
    guard isOnSubnet else {
      return Finding(
        at: .neighborResolution, .unknown, .outsideSubnet,
        "\(text), but on \(links), which is not known to be the clients' network\(recentConflict)")
    }
    if failedNodes.isEmpty {
      return Finding(
        at: .neighborResolution, .ok, "\(text); no other host replied\(recentConflict)")
    }
    return Finding(
      at: .neighborResolution, .warning, .noNeighborReply,
      "\(text); \(failedNodes.formattedList()) received no reply\(recentConflict)")
  }

  private func connectionCheck(
    for address: IPAddress, responses probingNodes: [String: SpeakerResponse], owners: Layer2Owners
  ) -> Finding? {
    let connections = probingNodes.sorted { $0.key < $1.key }.flatMap { probingNode, response in
      response.connectionProbes.filter { $0.address == address.description }
        .map { (probingNode: probingNode, connection: $0) }
    }
    guard !connections.isEmpty else { return nil }
    let allowed = connections.filter { sourceRangesAllow(node: $0.probingNode) }
    guard let probingNode = allowed.first?.probingNode else {
      return Finding(
        at: .connection, .skipped,
        "not tested: loadBalancerSourceRanges (\(sourceRanges.formattedList())) does not include \(Set(connections.map(\.probingNode)).sorted().commaSeparatedNodes)"
      )
    }
    let owner = owners.nodes.first?.name ?? "the announcing node"
    let failures = allowed.filter { $0.connection.outcome != .open }
    let confirmed = failures.first { !isReachable($1.address, port: $1.port) }
    guard let failure = (confirmed ?? failures.first)?.connection else {
      let ports = Dictionary(allowed.map { ($1.port, $1.microseconds) }) { first, _ in first }
      let list = ports.sorted { $0.key < $1.key }.map { port, time in
        let route = "port \(port) via \(owner)"
        guard let time else { return route }
        return "\(route) in \(Duration.microseconds(time).latencyText)"
      }
      return Finding(
        at: .connection, .ok, "\(probingNode) connected to \(list.joined(separator: ", "))")
    }
    let port = failure.port
    let isRefused = failure.outcome == .refused
    let isPartial = allowed.contains { $1.port == port && $1.outcome == .open }
    let nodes = Set(failures.map(\.probingNode)).sorted().formattedList()
    var text =
      "connections from \(nodes) to port \(port) via \(owner) \(isRefused ? "are refused" : "time out")"
    if isPartial { text = "some \(text)" }
    // A NetworkPolicy or a firewall can admit clients and block all nodes.
    let affectsOnlyNodes = confirmed == nil && !isPartial && probeReport.hasArrived(address)
    var check = Finding(
      at: .connection, .warning, .noReply, text,
      advice: networkPolicyAdvice + [
        .nextStep("check the Pods, and the service proxy and firewall of \(owner)")
      ])
    if confirmed != nil, !isPartial { check.state = .failed }
    if !affectsOnlyNodes { check.headline = text }
    guard isRefused else { return check }
    check.reason = .connectionRefused
    return addingTargetPortFix(to: check, port: port)
  }

  var sourceRanges: [String] { service.service.trimmedSourceRanges }

  /// Reports that the data plane does not enforce the Service's `loadBalancerSourceRanges`.
  func sourceRangesCheck() -> Finding? {
    let runsOVN = probeReport.responses.values.contains { $0.dataPlane?.isOVN == true }
    guard runsOVN, !sourceRanges.isEmpty else { return nil }
    return Finding(
      at: .dataPlane, .warning, .sourceRangesIgnored,
      "OVN-Kubernetes does not enforce loadBalancerSourceRanges, so other clients can connect too",
      advice: [.nextStep("restrict the clients with a firewall in front of the nodes")])
  }

  func sourceRangesAllow(_ source: IPAddress) -> Bool {
    let ranges = sourceRanges.compactMap { CIDRBlock($0) }
    return ranges.isEmpty || ranges.contains { $0.contains(source) } || sourceRangesCheck() != nil
  }

  private func sourceRangesAllow(node: String) -> Bool {
    let addresses = cluster.addresses(ofNode: node)
    return addresses.isEmpty || addresses.contains { sourceRangesAllow($0) }
  }

  /// Advice to check the NetworkPolicies that select the Service's Pods. Empty if there are none.
  var networkPolicyAdvice: [Advice] {
    guard let policies = service.ingressPolicyNames, !policies.isEmpty else { return [] }
    return [
      .nextStep(
        "check that the NetworkPolicies for the Pods allow the traffic",
        command: commands.kubectl(
          "describe networkpolicies \(policies)", in: namespace))
    ]
  }
}
