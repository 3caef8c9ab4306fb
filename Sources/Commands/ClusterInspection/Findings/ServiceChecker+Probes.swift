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

  func interfaceCheck(owners: Layer2Owners) -> Check? {
    guard let owner = owners.nodes.first?.name else { return nil }
    let failure = service.layer2Events.last { $0.node == owner && $0.failure != nil }?.event
    if let failure, (owners.nodes.first?.since).map({ failure.time >= $0 }) ?? true {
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
    let outside = addressesOutsideSubnets(of: owners)
    guard outside.isEmpty else {
      return Check(
        .interface, .warning, .outsideSubnet,
        "no interface of \(owner) is on the subnet of \(outside.map(\.description).formattedList()), so clients need a route to this network segment"
      )
    }
    var text = links.map { "\($0.name) (\($0.hardwareAddress))" }.formattedList()
    if let sent = state.gratuitousSent, let answered = state.requestsAnswered {
      text +=
        "; \(sent.counted("gratuitous announcement")) sent, \(answered.counted("request")) answered"
    }
    return Check(.interface, .ok, text)
  }

  /// Returns the addresses outside the owner's subnets, as reported by its speaker.
  func addressesOutsideSubnets(of owners: Layer2Owners) -> [IPAddress] {
    let networks = (reportedState(of: owners)?.links ?? []).flatMap(\.networks).compactMap {
      CIDRBlock($0)
    }
    return addressChecker.addresses.filter { address in
      networks.contains { $0.family == address.family }
        && !networks.contains { $0.contains(address) }
    }
  }

  /// Reports UDP flows that a node does not forward to the Service's Pods.
  func untranslatedFlowChecks() -> [Check] {
    probeReport.responses.sorted { $0.key < $1.key }.compactMap { node, response in
      guard let flows = response.untranslated, let first = flows.first else { return nil }
      let others = flows.count > 1 ? " (and \((flows.count - 1).counted("other flow")))" : ""
      return Check(
        .flows, .warning, .untranslatedFlow,
        "\(node) does not forward UDP packets from \(first.from) port \(first.fromPort) to port \(first.port)\(others): the conntrack entry was created before the kube-proxy rules",
        advice: [
          .nextStep(
            "pause the sender for 30 seconds so that the entry expires, or send from a different source port"
          )
        ])
    }
  }

  // MARK: Probes on the link

  func probeChecks(owners: Layer2Owners) -> [Check] {
    // Ignore the nodes that could not send a probe because they have no interface on the link.
    let probingNodes = probeReport.responses.filter { $0.value.answer?.isEmpty == false }
    guard !probingNodes.isEmpty else {
      // Speakers remember a conflicting host for ten minutes. Use that record if no node can probe the current state.
      let conflict = addressChecker.addresses.lazy.compactMap { owners.conflict(for: $0) }.first
      let check = conflict.map {
        addressConflictCheck(macAddress: $0.hardwareAddress, on: $0.interface, address: $0.address)
      }
      return [check ?? notProbedCheck()].compactMap(\.self)
    }
    var checks: [Check] = []
    let probed = Set(probingNodes.values.flatMap { ($0.answer ?? []).map(\.address) })
    for address in addressChecker.addresses where probed.contains(address.description) {
      let resolution = neighborResolutionCheck(
        for: address, responses: probingNodes, owners: owners)
      checks.append(resolution)
      guard resolution.state != .failed else { continue }
      if let connection = connectionCheck(for: address, responses: probingNodes, owners: owners) {
        checks.append(connection)
      }
    }
    return checks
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
    case .upstream:
      return Check(
        .neighborResolution, .unknown, .noSpeakerToQuery,
        "\(ProbeReport.QueryFailure.upstream.text); to test manually, run this command on another host: \(example)"
      )
    case .busy, .timedOut, .notServed, .undelivered:
      return Check(
        .neighborResolution, .unknown, .speakerUnresponsive,
        "no speaker ran the probe: \(probeReport.queryFailure?.text ?? "")")
    case .noSpeaker, nil:
      return Check(
        .neighborResolution, .unknown, .noSpeakerToQuery,
        "no other speaker can run the probe; to test manually, run this command on another host: \(example)"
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
    let ownerMACs = (reportedState(of: owners)?.links ?? []).map(\.hardwareAddress)
    let results = probingNodes.sorted { $0.key < $1.key }.flatMap { probingNode, response in
      (response.answer ?? []).filter { $0.address == address.description }.map { neighbor in
        var neighbor = neighbor
        if let from = neighbor.from, ownerMACs.contains(from) {
          neighbor.node = owners.nodes.first?.name
        }
        return (probingNode: probingNode, neighbor: neighbor)
      }
    }
    let replies = results.filter { $0.neighbor.from != nil }
    let conflict = owners.conflict(for: address)
    // If any node's MAC address is known, assume that a reply from an unknown MAC address comes from another host.
    let canIdentifyNodes = !ownerMACs.isEmpty || replies.contains { $0.neighbor.node != nil }
    let conflicting = replies.map(\.neighbor).first { neighbor in
      neighbor.node == nil && (canIdentifyNodes || neighbor.from == conflict?.hardwareAddress)
    }
    if let conflicting {
      return addressConflictCheck(
        macAddress: conflicting.from ?? "", on: conflicting.interface, address: conflicting.address)
    }
    let recentConflict =
      conflict.map { "; another host (\($0.hardwareAddress)) recently claimed the address" } ?? ""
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
    guard let first = replies.first else {
      let interfaces = Set(results.map(\.neighbor.interface)).sorted()
      let link = interfaces.isEmpty ? "" : " on \(interfaces.formattedList())"
      return Check(
        .neighborResolution, .failed, .noNeighborReply,
        "\(names.formattedList()) sent three requests\(link) and received no reply\(recentConflict)",
        advice: [
          .nextStep(
            "check whether the network between the nodes drops ARP or NDP packets; common causes are port security, MAC spoofing protection, ARP suppression and Wi-Fi"
          )
        ] + platformAdvice, headline: "no node replies to ARP or NDP requests for \(address)")
    }
    let failedNodes = Set(names).subtracting(replies.map(\.probingNode)).sorted()
    let time = first.neighbor.microseconds.map { " in \(Duration.microseconds($0).latencyText)" }
    let text =
      "\(first.probingNode) resolved \(address) to \(responders.formattedList())\(time ?? "")"
    return failedNodes.isEmpty
      ? Check(.neighborResolution, .ok, "\(text); no other host replied\(recentConflict)")
      : Check(
        .neighborResolution, .warning, .noNeighborReply,
        "\(text); \(failedNodes.formattedList()) received no reply\(recentConflict)")
  }

  private var platformAdvice: [Advice] {
    let condition = cluster.metalLB?.condition(.platformSupported)
    return condition.map { $0.message.isEmpty ? [] : [.nextStep($0.message)] } ?? []
  }

  private func connectionCheck(
    for address: IPAddress, responses probingNodes: [String: SpeakerResponse], owners: Layer2Owners
  ) -> Check? {
    let connections = probingNodes.sorted { $0.key < $1.key }.flatMap { probingNode, response in
      (response.connection ?? []).filter { $0.address == address.description }
        .map { (probingNode: probingNode, connection: $0) }
    }
    guard !connections.isEmpty else { return noTCPPortCheck }
    let allowed = connections.filter { sourceRangesAllow($0.probingNode) }
    guard !allowed.isEmpty else {
      return Check(
        .connection, .skipped,
        "not tested: loadBalancerSourceRanges (\(sourceRanges.formattedList())) does not include \(connections.map(\.probingNode).commaSeparatedNodes)"
      )
    }
    return connectionCheck(for: allowed, owners: owners)
  }

  /// The Service's `loadBalancerSourceRanges`, trimmed because the API server allows surrounding spaces.
  var sourceRanges: [String] {
    (service.service.spec?.loadBalancerSourceRanges ?? []).map { $0.filter { $0 != " " } }
  }

  /// Returns whether `loadBalancerSourceRanges` allows the node to connect.
  private func sourceRangesAllow(_ node: String) -> Bool {
    let ranges = sourceRanges.compactMap { CIDRBlock($0) }
    let addresses = cluster.nodes?.first { $0.metadata.name == node }?.status?.addresses ?? []
    guard !ranges.isEmpty, !addresses.isEmpty else { return true }
    return addresses.compactMap { IPAddress($0.address) }.contains { address in
      ranges.contains { $0.contains(address) }
    }
  }

  private func connectionCheck(
    for connections: [(probingNode: String, connection: SpeakerResponse.Connection)],
    owners: Layer2Owners
  ) -> Check {
    let owner = owners.nodes.first?.name ?? "the announcing node"
    let ports = Dictionary(grouping: connections, by: \.connection.port).sorted { $0.key < $1.key }
    var open: [String] = []
    for (port, attempts) in ports {
      if let success = attempts.first(where: { $0.connection.outcome == .open }) {
        let time = success.connection.microseconds
          .map { " in \(Duration.microseconds($0).latencyText)" }
        let place = open.isEmpty ? " via \(owner)" : ""
        open.append("port \(port)\(place)\(time ?? "")")
        continue
      }
      let isRefused = attempts.contains { $0.connection.outcome == .refused }
      let allPortsFailed = !connections.contains { $0.connection.outcome == .open }
      return isRefused
        ? connectionRefusedCheck(port: port, owner: owner)
        : connectionTimeoutCheck(port: port, owner: owner, allPortsFailed: allPortsFailed)
    }
    let failedNodes = Set(connections.filter { $0.connection.outcome != .open }.map(\.probingNode))
      .sorted()
    let probingNode = connections.first { $0.connection.outcome == .open }?.probingNode ?? ""
    let text = "\(probingNode) connected to \(open.joined(separator: ", "))"
    return failedNodes.isEmpty
      ? Check(.connection, .ok, text)
      : Check(
        .connection, .warning, .noReply,
        "\(text); \(failedNodes.formattedList()) could not connect",
        advice: [.nextStep("check for a firewall or NetworkPolicy that blocks only some clients")],
        headline: "connections from \(failedNodes.formattedList()) fail")
  }

  private func connectionRefusedCheck(port: Int, owner: String) -> Check {
    let target = targetPort(for: port, isRefused: true)
    return Check(
      .connection, .failed, .connectionRefused,
      "connection to port \(port) via \(owner) was refused: the Pods are not listening on \(target.text)\(declaredPortsHint(for: port))",
      advice: target.advice.isEmpty ? [testPodsAdvice(port: port)] : target.advice,
      headline: "connections to port \(port) are refused")
  }

  /// Returns advice for testing whether the Pods are listening. The test bypasses the load balancer address.
  func testPodsAdvice(port: Int) -> Advice {
    .nextStep(
      "test whether the Pods listen on \(targetPort(for: port).text)",
      command: commands.kubectl(
        "port-forward service/\(service.name.name) :\(port)", in: namespace))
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

  /// Reports a connection timeout. A refused connection can also look like a timeout, because the rejection does not
  /// reach clients on the same link.
  ///
  /// - Parameter allPortsFailed: Whether connections to all other ports failed as well.
  private func connectionTimeoutCheck(port: Int, owner: String, allPortsFailed: Bool) -> Check {
    var advice = targetPort(for: port).advice + packetFilterAdvice(on: owner) + networkPolicyAdvice
    if !sourceRanges.isEmpty {
      advice.append(
        .nextStep(
          "check that the client is within loadBalancerSourceRanges (\(sourceRanges.formattedList()))"
        ))
    }
    if advice.isEmpty {
      advice = [
        testPodsAdvice(port: port),
        .nextStep(
          "if the Pods respond, check that kube-proxy is running on \(owner) and that no firewall drops the traffic"
        ),
      ]
    }
    return Check(
      .connection, .failed, .noReply,
      "connection to port \(port) via \(owner) timed out\(allPortsFailed ? "" : ", although other ports respond")\(declaredPortsHint(for: port))",
      advice: advice, headline: "connections to port \(port) time out")
  }

  /// Returns advice about packet filters that other software installed on the owner's node.
  private func packetFilterAdvice(on owner: String) -> [Advice] {
    (probeReport.responses[owner]?.filters ?? []).map { filter in
      let behavior =
        filter.address.map { "has a rule that drops packets to \($0)" }
        ?? "drops packets by default (Docker, for example, sets this policy)"
      return .nextStep(
        "nftables chain \"\(filter.chain)\" \(behavior); inspect the chain on \(owner)",
        command: "nft list chain \(filter.chain)")
    }
  }

  private var noTCPPortCheck: Check? {
    guard service.service.spec?.ports?.isEmpty == false, service.tcpPorts.isEmpty else {
      return nil
    }
    return Check(.connection, .unknown, .onlyTCP, "not tested: only TCP ports can be probed")
  }
}
