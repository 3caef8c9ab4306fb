package import ClusterConfiguration

/// The reason why no node announces a Service by any protocol: the end of a sentence about the Service.
///
/// Speakers know only their own part of the announcement, so one of them asks this about the whole cluster.
package struct AnnouncementObstacle: Sendable, Hashable, CustomStringConvertible {
  package var description: String

  /// - Parameters:
  ///   - ignoresExclusionLabel: whether the speakers run with `--ignore-exclude-lb`.
  ///   - memory: a cache for Services that the same nodes may announce.
  /// - Returns: nil when a node announces the Service, or when this MetalLB does not serve it.
  package init?(
    _ situation: ServiceSituation, cluster: ClusterView, ignoresExclusionLabel: Bool = false,
    memory: inout ElectionMemory
  ) {
    let service: EligibleService
    switch situation.eligibility {
    case .success(let eligible): service = eligible
    case .failure(let reason):
      guard reason.row.weight != .wanted else { return nil }
      description = reason.row.sentence
      return
    }
    let layer2 = service.l2Advertisements
    let bgp = service.pool.bgpAdvertisements.filter {
      $0.selectsService(labels: service.facts.labels)
    }
    guard !layer2.isEmpty || !bgp.isEmpty else {
      description =
        Self.lackOfAdvertisement(service.pool)
        ?? "the Service does not match the serviceSelectors of any advertisement for pool \(service.pool.name)"
      return
    }
    guard situation.endpoints.exist else {
      description = WithholdReason.noUsableEndpoint.row.sentence
      return
    }
    var reasons: [String: String] = [:]
    if !layer2.isEmpty {
      let rules = Layer2Rules(node: "", ignoresExclusionLabel: ignoresExclusionLabel)
      // The cache holds only Services whose addresses belong to no node.
      let isPlain = cluster.owners(of: service.addresses).isEmpty
      guard !isPlain || !memory.hasCandidate(for: service, situation.endpoints, cluster, rules),
        let standing = try? rules.standing(of: situation, cluster: cluster), standing.order.isEmpty
      else { return nil }
      reasons = standing.refusals.mapValues(\.row.sentence)
    }
    if !bgp.isEmpty {
      for node in cluster.members {
        let rules = BGPRules(node: node, ignoresExclusionLabel: ignoresExclusionLabel)
        guard case .withhold(let reason) = rules.decide(situation, cluster: cluster) else {
          return nil
        }
        reasons[node] = reasons[node] ?? reason.row.sentence
      }
    }
    description = Self.text(reasons)
  }

  /// Why no node announces the addresses of a pool; nil where an advertisement selects it.
  package static func lackOfAdvertisement(_ pool: ConfiguredPool) -> String? {
    guard pool.l2Advertisements.isEmpty, pool.bgpAdvertisements.isEmpty else { return nil }
    return "no L2Advertisement or BGPAdvertisement selects pool \(pool.name)"
  }

  /// `worker-1, worker-2 may not (…); worker-3 may not (…)`
  private static func text(_ reasons: [String: String]) -> String {
    guard !reasons.isEmpty else { return "no node in the cluster runs a speaker" }
    let groups = Dictionary(grouping: reasons.keys.sorted()) { reasons[$0, default: ""] }
      .sorted { ($0.value.count, $1.value[0]) > ($1.value.count, $0.value[0]) }
    let shown = groups.prefix(3).map { reason, nodes in
      let names = nodes.prefix(3).joined(separator: ", ")
      let others = nodes.count > 3 ? " and \(nodes.count - 3) more" : ""
      return "\(names)\(others) \(nodes.count == 1 ? "is" : "are") not eligible (\(reason))"
    }
    return shown.joined(separator: "; ")
  }
}
