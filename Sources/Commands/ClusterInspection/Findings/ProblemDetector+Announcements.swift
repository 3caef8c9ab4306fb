import Announcement
import ClusterConfiguration
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses

/// Reports the Services that no node announces, with one problem for each cause.
extension ProblemDetector {
  /// The unannounced Services. The announcement of a new Service may not have begun yet.
  private var unannouncedRows: [ServiceInventory.Row] {
    guard !cluster.configuration.pools.isEmpty else { return [] }
    return (inventory?.rows ?? []).filter {
      $0.state == .notAnnounced && !isYounger($0.service, than: ServiceChecker.convergenceTime)
    }
  }

  /// The objects that the unannounced Services depend on. A warning that predicts this failure would repeat it.
  var unannouncedObjects: Set<ConfigurationObject> {
    Set(unannouncedRows.compactMap(\.configuredPool).flatMap(objects(announcing:)))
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
    (inventory?.rows ?? []).contains { row in
      guard let pool = row.configuredPool, pool.source == source else { return false }
      return !Set(row.addresses.map(\.family)).isSubset(of: peers(of: pool).flatMap(\.families))
    }
  }

  /// Adds each unannounced Service to the problem that causes it, or else to a new problem.
  func addUnannouncedServices(to problems: inout [Problem]) {
    let liveNodes = cluster.liveSpeakerNodes
    var rowsByCause: [Int: [ServiceInventory.Row]] = [:]
    var others: [ServiceInventory.Row] = []
    for row in unannouncedRows {
      if let index = problems.firstIndex(where: { $0.prevents(row, liveNodes: liveNodes) }) {
        rowsByCause[index, default: []].append(row)
      } else {
        others.append(row)
      }
    }
    for (index, rows) in rowsByCause {
      problems[index].message += "; as a result, no node is announcing \(rows.subject)"
    }
    problems += others.groups(by: reason(for:)).map { reason, rows in
      let addresses = Set(rows.flatMap(\.addresses)).sorted().map(\.description)
      return Problem(
        .failed, .noOwner, "service \(rows[0].name)",
        "no node is announcing \(addresses.formattedList(limit: 3)) for \(rows.subject)"
          + (reason.map { ": \($0)" } ?? ""),
        advice: [explainAdvice(for: rows[0].name)])
    }
  }

  private func reason(for row: ServiceInventory.Row) -> String? {
    guard row.unannouncedReason == nil, let pool = row.configuredPool else {
      return row.unannouncedReason
    }
    guard cluster.canRead(L2Advertisement.resource, BGPAdvertisement.resource, BGPPeer.resource)
    else { return nil }
    let objects = objects(announcing: pool)
    let warning = cluster.assessment.warnings.first {
      $0.predictsNoAnnouncement && objects.contains($0.object)
    }
    return UnannouncedReason.missingAdvertisementMessage(for: pool)
      ?? warning.map { Problem($0, commands: commands).message }
  }
}

extension Problem {
  /// Returns whether this problem is the reason why no node announces the Service.
  fileprivate func prevents(_ row: ServiceInventory.Row, liveNodes: Set<String>) -> Bool {
    guard state == .failed, let pool = row.configuredPool, pool.isAdvertised else { return false }
    let affectsCandidate = !row.candidates.isDisjoint(with: nodes)
    let stopsSpeakers = reason == .componentNotReady && row.candidates.isDisjoint(with: liveNodes)
    let stopsRoutes = reason == .sessionDown && pool.l2Advertisements.isEmpty
    return reason == .noNode || affectsCandidate && (stopsSpeakers || stopsRoutes)
  }
}

extension ConfigurationWarning {
  var predictsNoAnnouncement: Bool {
    [.poolNotAdvertised, .noNodeSelected, .noPeer, .unknownPeer, .familyNotCarried].contains(reason)
  }
}
