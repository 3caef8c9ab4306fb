import Announcement
import ClusterConfiguration
import ClusterModel
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses

/// Reports the Services that no node announces, with one problem for each cause.
extension ClusterRules {
  /// The unannounced Services. The announcement of a new Service may not have begun yet.
  private var unannouncedRows: [ServiceInventory.Row] {
    guard !cluster.configuration.pools.isEmpty else { return [] }
    return services.filter {
      $0.state == .notAnnounced && !isYounger($0.service, than: Layer2Owners.convergenceTime)
    }
  }

  /// Returns a pool, its advertisements and their peers.
  private func objects(announcing pool: ConfiguredPool) -> [ConfigurationObject] {
    [pool.source] + pool.l2Advertisements.map(\.source) + pool.bgpAdvertisements.map(\.source)
      + peers(of: pool).map(\.source)
  }

  private func peers(of pool: ConfiguredPool) -> [ConfiguredPeer] {
    cluster.configuration.peers.filter { peer in
      pool.bgpAdvertisements.contains { $0.selectsPeer(peer.name) }
    }
  }

  /// Returns whether a Service has an address from the pool in an IP family that no BGP session carries.
  func hasUncarriedAddress(in source: ConfigurationObject) -> Bool {
    services.contains { row in
      guard let pool = row.configuredPool, pool.source == source else { return false }
      return !Set(row.addresses.map(\.family)).isSubset(of: peers(of: pool).flatMap(\.families))
    }
  }

  /// Adds the findings about unannounced Services, and names each Service in the finding that explains it.
  func addingUnannouncedServices(to findings: [Finding]) -> [Finding] {
    let index = CauseIndex(findings)
    let liveNodes = cluster.liveSpeakerNodes
    let unreported = unannouncedRows.filter(lacksOnlyRouteReport)
    var findings = findings + unreportedRouteProblems(of: unreported)
    for (cause, rows) in unannouncedRows.filter({ !lacksOnlyRouteReport($0) }).groups(by: {
      index.cause(of: unannouncedProblem(of: [$0], liveNodes: liveNodes))
    }) {
      if let cause {
        findings[cause].message += "; as a result, no node is announcing \(rows.subject)"
        findings[cause].affects += rows.compactMap(\.pool).map { .pool($0) }
      }
      findings += rows.groups(by: reason(for:)).map {
        unannouncedProblem(of: $0.members, liveNodes: liveNodes)
      }
    }
    return findings
  }

  /// Returns whether only BGP announces the Service, and one of its sessions may carry the route.
  private func lacksOnlyRouteReport(_ row: ServiceInventory.Row) -> Bool {
    guard let pool = row.configuredPool, row.unannouncedReason == nil,
      pool.l2Advertisements(selecting: row.service).isEmpty
    else { return false }
    let advertisements = pool.bgpAdvertisements(selecting: row.service)
    return sessions.contains { session in
      let mayWork = session.isEstablished || session.reportedState == nil
      return mayWork && session.lastError == nil && row.candidates.contains(session.node)
        && advertisements.contains { $0.selectsPeer(session.peer) }
        && row.addresses.contains { session.settings.families.contains($0.family) }
    }
  }

  private func unreportedRouteProblems(of rows: [ServiceInventory.Row]) -> [Finding] {
    guard let first = rows.first else { return [] }
    var finding = Finding(
      .warning, .sessionUnknown, .service(first.name),
      "no node reports advertising a route for \(rows.subject)",
      advice: [.nextStep("check the routes of the sessions", command: commands.metallb("peers"))],
      affects: rows.map { .service($0.name) } + rows.compactMap(\.pool).map { .pool($0) })
    finding.headline = "no node reports advertising a route"
    return [finding]
  }

  /// - Parameter rows: Services that are unannounced for the same reason.
  private func unannouncedProblem(of rows: [ServiceInventory.Row], liveNodes: Set<String>)
    -> Finding
  {
    let first = rows[0]
    let addresses = Set(rows.flatMap(\.addresses)).sorted().map(\.description)
    var finding = Finding(
      .failed, .noOwner, .service(first.name),
      "no node is announcing \(addresses.formattedList(limit: 3)) for \(rows.subject)",
      advice: [explainAdvice(for: first.name)],
      affects: rows.compactMap(\.configuredPool).flatMap(objects(announcing:)).map {
        .configuration($0)
      })
    finding.affects += rows.map { .service($0.name) }
    if let reason = reason(for: first) { finding.message += ": \(reason)" }
    // Without an advertisement, working speakers would not help.
    guard let pool = first.configuredPool, pool.isAdvertised else { return finding }
    finding.dependsOn = [.allNodes, .component(.speaker)]
    if first.candidates.isDisjoint(with: liveNodes) {
      finding.dependsOn += first.candidates.map { .speaker(node: $0) }
    }
    if pool.l2Advertisements.isEmpty {
      finding.dependsOn += first.candidates.map { .bgpSessions(node: $0) }
    }
    return finding
  }

  private func reason(for row: ServiceInventory.Row) -> String? {
    guard row.unannouncedReason == nil, let pool = row.configuredPool else {
      return row.unannouncedReason
    }
    guard cluster.canRead(L2Advertisement.resource, BGPAdvertisement.resource, BGPPeer.resource)
    else { return nil }
    if let message = UnannouncedReason.missingAdvertisementMessage(for: pool) { return message }
    let objects = objects(announcing: pool)
    let warning = cluster.assessment.warnings.first {
      $0.predictsNoAnnouncement && objects.contains($0.object)
    }
    return warning.map { Finding($0, commands: commands).message }
  }
}

extension ConfigurationWarning {
  var predictsNoAnnouncement: Bool {
    [.poolNotAdvertised, .noNodeSelected, .noPeer, .unknownPeer, .familyNotCarried].contains(reason)
  }
}
