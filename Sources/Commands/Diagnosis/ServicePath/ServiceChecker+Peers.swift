import Announcement
import ClusterConfiguration
import ClusterModel
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses

/// Checks how a Service is announced to BGP peers, with one check per peer.
extension ServiceChecker {
  /// Returns one check per peer, followed by checks of the traffic path. Empty if no BGPAdvertisement selects the
  /// Service.
  func bgpChecks() -> [Finding] {
    guard let pool = addressChecker.pool else { return [] }
    let advertisements = pool.bgpAdvertisements(selecting: service.service)
    guard let first = advertisements.first else { return [] }
    let headline = "no router receives a route to \(formattedAddresses)"
    func failure(_ reason: FindingReason, _ message: String, _ advice: Advice) -> [Finding] {
      [Finding(at: .peer, .failed, reason, message, advice: [advice], headline: headline)]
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
    let eligibility = BGPEligibility(of: service, in: cluster)
    let announcement = announcements[service]
    sessions = eligibility.sessions(in: report)
    let selectedPeers = peers.filter { peer in advertisements.contains { $0.selectsPeer(peer.name) }
    }
    let disabledFamilyAddress = addressChecker.addresses.first { address in
      !selectedPeers.contains { $0.families.contains(address.family) }
    }
    var checks = peers.map { peer in
      var check = peerCheck(
        peer, advertisements: advertisements.filter { $0.selectsPeer(peer.name) }, report: report,
        eligibility: eligibility, announcement: announcement,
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
        checks[index].state = .warning
        checks[index].headline = nil
      }
    }
    return checks + proxyChecks(on: eligibility.peersByNode.keys.sorted())
      + [
        trafficCheck(ingressNodes: eligibility.peersByNode.keys),
        staleRouteCheck() ?? manualRouterCheck,
      ].compactMap(
        \.self)
  }

  /// - Parameter disabledFamilyAddress: An address whose IP family is not enabled for any selected peer.
  private func peerCheck(
    _ peer: ConfiguredPeer, advertisements: [ConfiguredBGPAdvertisement],
    report: SessionReport, eligibility: BGPEligibility, announcement: ServiceModel,
    disabledFamilyAddress: IPAddress?
  ) -> Finding {
    let name = peer.name
    guard let first = advertisements.first else {
      return Finding(at: .peer, .skipped, "no BGPAdvertisement selects this peer")
    }
    let carried = addressChecker.addresses.filter { peer.families.contains($0.family) }
    if let disabledFamilyAddress {
      return Finding(
        at: .peer, .failed, .familyNotCarried,
        "the session does not carry \(disabledFamilyAddress.family) routes; set dualStackAddressFamily on the BGPPeer",
        advice: [commands.editAdvice(for: peer.source.reference)],
        headline: "no router receives a route to \(disabledFamilyAddress)")
    }
    guard !carried.isEmpty else {
      return Finding(at: .peer, .skipped, "the session carries only the other IP family")
    }
    let reportingNodes = announcement.nodesWithRoutes(for: name).names
    let nodes = eligibility.nodes(announcingTo: name).union(reportingNodes)
    guard !nodes.isEmpty else { return noAnnouncingNodeCheck(for: peer, eligibility: eligibility) }
    let sessions = report.sessions.filter { $0.peer == name && nodes.contains($0.node) }
    let established = sessions.filter(\.isEstablished).map(\.node).sorted()
    let up = established.filter(reportingNodes.contains)
    let traced = up.compactMap { probeReport.responses[$0]?.path }
    let unsent = traced.compactMap { $0.findings.first { $0.peer == name } }
    if let first = unsent.first, unsent.count == traced.count {
      return Finding(at: .peer, .failed, first.reason, first.message, advice: first.advice)
    }
    if !up.isEmpty {
      var details: [String] = []
      if let preference = first.attributes.localPref {
        details.append("local preference \(preference)")
      }
      if !first.communities.isEmpty {
        details.append("community \(first.communities.map(\.description).formattedList())")
      }
      let prefixes = eligibility.prefixes(announcedTo: name)
      let sent = prefixes.isEmpty ? carried.map { "\($0)" } : prefixes
      // A status object lists a peer that receives any of the Service's routes.
      let mayLackFamily = Set(carried.map(\.family)).count > 1
      let mayBeOutdated = !probeReport.unresponsiveNodes.isDisjoint(with: up)
      if traced.isEmpty, mayLackFamily || mayBeOutdated {
        return Finding(
          at: .peer, .unknown, .routeUnverified,
          "session last reported as established from \(up.commaSeparatedNodes), but no speaker confirmed that it carries \(sent.formattedList())"
        )
      }
      let isOnlyConfigured = sessions.contains {
        up.contains($0.node) && cluster.knowsOnlyConfiguredRoutes(of: $0)
      }
      var message =
        if isOnlyConfigured {
          "configured frr-k8s to advertise \(sent.formattedList()) from \(up.commaSeparatedNodes)"
        } else {
          "advertised \(sent.formattedList()) from \(up.commaSeparatedNodes)"
        }
      if !details.isEmpty { message += "; \(details.joined(separator: ", "))" }
      return Finding(at: .peer, .ok, message)
    }
    guard established.isEmpty else {
      if let error = sessions.lazy.filter(\.isEstablished).compactMap(\.reportedState?.error).first
      {
        return Finding(
          at: .peer, .failed, .familyNotCarried, error.message,
          headline: "\(name) receives no route to \(formattedAddresses)")
      }
      return Finding(
        at: .peer, .unknown, .sessionUnknown,
        "session established from \(established.commaSeparatedNodes), but no node reports advertising the route yet"
      )
    }
    // If the state is unknown, the session may be established.
    guard !sessions.isEmpty,
      sessions.allSatisfy({ $0.reportedState != nil || $0.lastError != nil })
    else {
      return Finding(at: .peer, .unknown, .sessionUnknown, unknownSessionReason)
    }
    // Prefer an error that a speaker reported directly, because it is the most precise.
    let failing = sessions.first { $0.reportedState?.error != nil } ?? sessions[0]
    return Finding(
      at: .peer, .failed, .sessionDown,
      "session not established: \(failing.failureText)",
      advice: [commands.repairAdvice(for: failing)],
      headline: "no BGP session with \(peer.name) is established")
  }

  private func noAnnouncingNodeCheck(for peer: ConfiguredPeer, eligibility: BGPEligibility)
    -> Finding
  {
    guard cluster.nodes != nil else { return readFailureCheck(.peer, "nodes", Node.resource) }
    let reasons = eligibility.withholdReasons.mapValues(\.descriptor)
    var advice = advice(
      forRejections: reasons, advertisement: addressChecker.pool?.bgpAdvertisements.first?.source
    ) {
      !BGPEligibility(of: $0, $1, in: cluster, $2).nodes(announcingTo: peer.name).isEmpty
    }
    let groups = Dictionary(grouping: reasons, by: \.value.message).mapValues {
      $0.map(\.key).sorted()
    }
    if reasons.isEmpty {
      advice = [commands.editAdvice(for: peer.source.reference)]
    } else if advice.isEmpty {
      advice = [.nextStep("check the nodes", command: commands.metallb("status nodes"))]
    }
    return Finding(
      at: .peer, .failed, .noNode, "no node advertises the Service to this peer",
      details: groups.sorted { $0.key < $1.key }.map { reason, nodes in
        Finding.Detail(nodes.formattedList(limit: 10), reason)
      },
      advice: advice,
      headline: "no node is announcing \(formattedAddresses)")
  }

  /// The reason why no session state is available.
  private var unknownSessionReason: String {
    if !cluster.canReadSessions {
      return cluster.readFailureMessage("BGP session states", BGPSessionState.resource)
    }
    if cluster.distribution == .upstream {
      return "upstream MetalLB reports session state only through metrics in native and FRR modes"
    }
    return "no speaker has reported its session state yet"
  }

  private var manualRouterCheck: Finding? {
    guard let address = addressChecker.addresses.first else { return nil }
    let family = address.family == .ipv6 ? "ipv6" : "ipv4"
    return Finding(
      at: .router, .unknown, .routeUnverified,
      "to verify that the route is installed, run this command on the router: show bgp \(family) unicast \(address)"
    )
  }
}
