package import ClusterConfiguration

/// The reason why no node announces a Service over any protocol, phrased to complete a sentence about the Service.
///
/// Each speaker normally decides only for its own node, so one speaker evaluates this for the whole cluster.
package struct UnannouncedReason: Sendable, Hashable, CustomStringConvertible {
  package var description: String
  /// Whether the Service's other addresses may be announced.
  package private(set) var concernsOneAddress = false

  init(ofOneAddress description: String) {
    self.description = description
    concernsOneAddress = true
  }

  /// Determines why no node announces a Service.
  ///
  /// - Parameters:
  ///   - exemptNodes: The nodes that announce despite the exclusion label.
  ///   - cache: A cache shared by Services that have the same candidates.
  /// - Returns: Nil if a node announces the Service, or if this installation does not handle it.
  package init?(
    _ snapshot: ServiceSnapshot, cluster: ClusterView, exemptNodes: ExemptNodes = .noNodes,
    cache: inout ElectionCache
  ) {
    let service: EligibleService
    switch snapshot.eligibility {
    case .success(let eligible): service = eligible
    case .failure(let reason):
      guard reason.descriptor.severity != .intentional else { return nil }
      description = reason.descriptor.message
      return
    }
    let layer2 = service.l2Advertisements
    let bgp = service.bgpAdvertisements
    guard !layer2.isEmpty || !bgp.isEmpty else {
      description =
        Self.missingAdvertisementMessage(for: service.pool)
        ?? "the Service does not match the serviceSelectors of any advertisement for pool \(service.pool.name)"
      return
    }
    guard snapshot.endpoints.hasAny else {
      description = Layer2WithholdReason.noUsableEndpoint.descriptor.message
      return
    }
    var reasons: [String: ReasonDescriptor] = [:]
    if !layer2.isEmpty {
      let policy = Layer2Policy(node: "", exemptNodes: exemptNodes)
      guard !cache.hasCandidate(for: service, snapshot.endpoints, cluster, policy),
        let eligibility = try? policy.eligibility(of: snapshot, cluster: cluster),
        eligibility.order.isEmpty
      else { return nil }
      reasons = eligibility.rejections.mapValues(\.descriptor)
    }
    if !bgp.isEmpty {
      for (node, state) in cluster.nodes where state.isMember {
        let policy = BGPAnnouncementPolicy(node: node, exemptNodes: exemptNodes)
        switch policy.decide(snapshot, cluster: cluster) {
        case .announce: return nil
        // A node normally defers to another node that announces the Service. With a shared address, that node may
        // announce only the other Services.
        case .drain where service.sharingRanks == nil: return nil
        case .withhold(let reason), .drain(_, let reason):
          reasons[node] = reasons[node] ?? reason.descriptor
        }
      }
    }
    let sharedElsewhere = NodeRejection.sharedAddressElsewhere.descriptor.code
    guard !reasons.values.contains(where: { $0.code == sharedElsewhere }) else {
      description =
        "the nodes that announce the shared address \(service.primaryAddress) have no ready Pod of this Service, and externalTrafficPolicy is Local: \(NodeRejection.podAffinityAdvice)"
      return
    }
    description = Self.summary(of: reasons.mapValues(\.message))
  }

  /// Returns a message if no advertisement selects the pool, and nil otherwise.
  package static func missingAdvertisementMessage(for pool: ConfiguredPool) -> String? {
    guard pool.l2Advertisements.isEmpty, pool.bgpAdvertisements.isEmpty else { return nil }
    return "no L2Advertisement or BGPAdvertisement selects pool \(pool.name)"
  }

  /// Groups the nodes by reason, for example `worker-1, worker-2 are not eligible (…); worker-3 is not eligible (…)`.
  private static func summary(of reasons: [String: String]) -> String {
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
