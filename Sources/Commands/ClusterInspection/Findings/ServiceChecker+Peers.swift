import Announcement
import ClusterConfiguration
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses

/// Checks how a Service is announced to BGP peers, with one check per peer.
extension ServiceChecker {
  /// Returns one check per peer, followed by checks of the traffic path. Empty if no BGPAdvertisement selects the
  /// Service.
  mutating func bgpChecks() -> [Check] {
    let advertisements = addressChecker.pool?.bgpAdvertisements(selecting: service.service) ?? []
    guard let first = advertisements.first else { return [] }
    let headline = "no router receives a route to \(formattedAddresses)"
    func failure(_ reason: FindingReason, _ message: String, _ advice: Advice) -> [Check] {
      [Check(.peer, .failed, reason, message, advice: [advice], headline: headline)]
    }
    let peers = cluster.configuration.peers
    guard !peers.isEmpty else {
      guard cluster.canRead(BGPPeer.resource) else {
        return [readFailureCheck(.peer, "BGPPeers", BGPPeer.resource)]
      }
      if let invalid = cluster.invalidPeers.first {
        let advice = commands.editAdvice(for: invalid.object.reference)
        return failure(.objectRejected, "\(invalid)", advice)
      }
      let advice = commands.createPeerAdvice(in: cluster.location.namespace)
      return failure(.noPeer, "no BGPPeer is configured", advice)
    }
    let report = SessionReport(cluster, responses: probeReport.responses)
    let announcers = BGPAnnouncers(of: service, in: cluster)
    sessions = announcers.sessions(in: report)
    let selectedPeers = peers.filter { peer in advertisements.contains { $0.selectsPeer(peer.name) }
    }
    let disabledFamilyAddress = addressChecker.addresses.first { address in
      !selectedPeers.contains { $0.families.contains(address.family) }
    }
    var checks = peers.map { peer in
      var check = peerCheck(
        peer, advertisements: advertisements.filter { $0.selectsPeer(peer.name) }, report: report,
        announcers: announcers,
        disabledFamilyAddress: disabledFamilyAddress)
      check.peer = peer.name
      return check
    }
    guard !checks.allSatisfy({ $0.state == .skipped }) else {
      let advice = commands.editAdvice(for: first.source.reference)
      return failure(.noPeer, "the BGPAdvertisements do not select any existing BGPPeer", advice)
    }
    if checks.contains(where: { $0.reason == .sessionDown }),
      sessions.contains(where: \.isStarting)
    {
      isConverging = true
    }
    // Downgrade failures to warnings if another router has the route, or may have it because its state is unknown.
    if checks.contains(where: { [.ok, .unknown].contains($0.state) }) {
      for index in checks.indices where checks[index].state == .failed {
        (checks[index].state, checks[index].headline) = (.warning, nil)
      }
    }
    return checks + proxyChecks(on: announcers.peersByNode.keys.sorted())
      + [trafficCheck(ingressNodes: announcers.peersByNode.keys), manualRouterCheck].compactMap(
        \.self)
  }

  /// - Parameter disabledFamilyAddress: An address whose IP family is not enabled for any selected peer.
  private func peerCheck(
    _ peer: ConfiguredPeer, advertisements: [ConfiguredBGPAdvertisement],
    report: SessionReport, announcers: BGPAnnouncers, disabledFamilyAddress: IPAddress?
  ) -> Check {
    let name = peer.name
    guard let first = advertisements.first else {
      return Check(.peer, .skipped, "no BGPAdvertisement selects this peer")
    }
    let carried = addressChecker.addresses.filter { peer.families.contains($0.family) }
    if let disabledFamilyAddress {
      return Check(
        .peer, .failed, .familyNotCarried,
        "the session does not carry \(disabledFamilyAddress.family) routes; set dualStackAddressFamily on the BGPPeer",
        advice: [commands.editAdvice(for: peer.source.reference)],
        headline: "no router receives a route to \(disabledFamilyAddress)")
    }
    guard !carried.isEmpty else {
      return Check(.peer, .skipped, "the session carries only the other IP family")
    }
    let reportingNodes = nodesReportingRoutes(to: peer)
    let nodes = announcers.nodes(announcingTo: name).union(reportingNodes ?? [])
    guard !nodes.isEmpty else { return noAnnouncingNodeCheck(for: peer, announcers: announcers) }
    let sessions = report.sessions.filter { $0.peer == name && nodes.contains($0.node) }
    let established = sessions.filter(\.isEstablished).map(\.node).sorted()
    let up = established.filter { reportingNodes?.contains($0) ?? true }
    let traced = up.compactMap { probeReport.responses[$0]?.path }
    let unsent = traced.compactMap { $0.findings.first { $0.peer == name } }
    if let first = unsent.first, unsent.count == traced.count {
      return Check(.peer, .failed, first.reason, first.message, advice: first.advice)
    }
    if !up.isEmpty {
      let details = [
        first.attributes.localPref.map { "local preference \($0)" },
        first.communities.isEmpty
          ? nil : "community \(first.communities.map(\.description).formattedList())",
      ].compactMap(\.self)
      let prefixes = announcers.prefixes(announcedTo: name)
      let sent = prefixes.isEmpty ? carried.map { "\($0)" } : prefixes
      // A status object lists a peer that receives any of the Service's routes.
      let mayLackFamily = Set(carried.map(\.family)).count > 1
      let mayBeOutdated = !probeReport.unresponsiveNodes.isDisjoint(with: up)
      if traced.isEmpty, mayLackFamily || mayBeOutdated {
        return Check(
          .peer, .unknown, .routeUnverified,
          "session last reported as established from \(up.commaSeparatedNodes), but no speaker confirmed that it carries \(sent.formattedList())"
        )
      }
      let suffix = details.isEmpty ? "" : "; \(details.joined(separator: ", "))"
      return Check(
        .peer, .ok, "advertised \(sent.formattedList()) from \(up.commaSeparatedNodes)\(suffix)")
    }
    guard established.isEmpty else {
      if let error = sessions.lazy.filter(\.isEstablished).compactMap(\.reportedState?.error).first
      {
        return Check(
          .peer, .failed, .familyNotCarried, error.message,
          headline: "\(name) receives no route to \(formattedAddresses)")
      }
      return Check(
        .peer, .unknown, .sessionUnknown,
        "session established from \(established.commaSeparatedNodes), but no node reports advertising the route yet"
      )
    }
    // If the state is unknown, the session may be established.
    guard !sessions.isEmpty,
      sessions.allSatisfy({ $0.reportedState != nil || $0.lastError != nil })
    else {
      return Check(.peer, .unknown, .sessionUnknown, unknownSessionReason)
    }
    // Prefer an error that a speaker reported directly, because it is the most precise.
    let failing = sessions.first { $0.reportedState?.error != nil } ?? sessions.first
    return Check(
      .peer, .failed, .sessionDown,
      "session not established: \(failing?.lastError ?? failing?.reportedState?.state.rawValue ?? "down")",
      advice: [
        failing?.nextStep.map { .nextStep($0) } ?? commands.inspectAdvice(peer: peer.name)
      ],
      headline: "no BGP session with \(peer.name) is established")
  }

  /// Returns the nodes that report advertising the Service's routes to the peer. Returns nil if the BGP status
  /// objects cannot be listed.
  private func nodesReportingRoutes(to peer: ConfiguredPeer) -> Set<String>? {
    cluster.bgpStatuses.value.map { statuses in
      let matching = statuses.filter { status in
        status.status?.serviceName == service.name.name
          && status.status?.serviceNamespace == service.name.namespace
          && status.status?.peers?.contains(peer.name) == true
      }
      return Set(matching.compactMap { $0.status?.node }).subtracting(cluster.nodesWithStoppedBGP)
    }
  }

  private func noAnnouncingNodeCheck(for peer: ConfiguredPeer, announcers: BGPAnnouncers) -> Check {
    guard cluster.nodes != nil else { return readFailureCheck(.peer, "nodes", Node.resource) }
    let reasons = announcers.withholdReasons.mapValues(\.descriptor)
    let advice = advice(
      forRejections: reasons, advertisement: addressChecker.pool?.bgpAdvertisements.first?.source
    ) {
      !BGPAnnouncers(of: $0, $1, in: cluster, $2).nodes(announcingTo: peer.name).isEmpty
    }
    let groups = Dictionary(grouping: reasons.keys.sorted()) { reasons[$0]?.message ?? "" }
    let fallback: Advice =
      groups.isEmpty
      ? commands.editAdvice(for: peer.source.reference)
      : .nextStep("check the nodes", command: commands.metallb("status nodes"))
    return Check(
      .peer, .failed, .noNode, "no node advertises the Service to this peer",
      details: groups.sorted { $0.key < $1.key }.map { reason, nodes in
        Check.Detail(nodes.formattedList(limit: 10), reason)
      },
      advice: advice.isEmpty ? [fallback] : advice,
      headline: "no node is announcing \(formattedAddresses)")
  }

  /// The reason why no session state is available.
  private var unknownSessionReason: String {
    if cluster.bgpSessionStates.isUnreadable {
      return cluster.readFailureMessage("BGP session states", BGPSessionState.resource)
    }
    return cluster.distribution == .upstream
      ? "upstream MetalLB reports session state only through metrics in native and FRR modes"
      : "no speaker has reported its session state yet"
  }

  private var manualRouterCheck: Check {
    let family = addressChecker.addresses.first?.family == .ipv6 ? "ipv6" : "ipv4"
    return Check(
      .router, .unknown, .routeUnverified,
      "to verify that the route is installed, run this command on the router: show bgp \(family) unicast \(addressChecker.addresses.first.map { "\($0)" } ?? "")"
    )
  }
}

extension CommandBuilder {
  func inspectAdvice(peer: String) -> Advice {
    .nextStep("inspect the sessions", command: metallb("peers \(peer.quotedForShell)"))
  }
}
