import KubernetesAPI
import MetalLBAPI
import NetworkAddresses

extension ConfigurationAssembler {
  mutating func attachL2Advertisements(
    from sources: ConfigurationSources, to pools: inout [String: AcceptedPool],
    nodes: inout NodeSelection, assessment: inout ConfigurationAssessment
  ) {
    // No L2Advertisement excludes another, so the order only decides which of two equal advertisements is kept.
    let candidates = sources.l2Advertisements.sorted { $0.namespacedName < $1.namespacedName }
      .map { Candidate($0, .l2Advertisement, ParsedL2Advertisement.init(_:)) }
    let successors = pools.successors
    let storedPools = Set(sources.ipAddressPools.map(\.metadata.name)).union(successors.keys)
    assessment.problems += l2Advertisements.accept(candidates) { parsed, object in
      let configured = parsed.configured
      let selected = parsed.poolSelection.selectedPoolNames(in: pools, successors: successors)
      for name in selected {
        guard let pool = pools[name] else { continue }
        if let index = pool.configured.l2Advertisements.firstIndex(where: configured.isEquivalent) {
          // Prefer the L2Advertisement to an equal ConfigMap entry, because the entry may be deleted later.
          guard pool.isAnnouncedByEntry(pool.configured.l2Advertisements[index].source) else {
            continue
          }
          pools[name]?.configured.l2Advertisements[index] = configured
        } else {
          pools[name]?.configured.l2Advertisements.append(configured)
        }
      }
      assessment.warnings += parsed.poolSelection.warnings(
        for: object, selected: selected, pools: pools, stored: storedPools)
      assessment.warnings += nodes.warnings(for: object, selectors: configured.nodeSelectors)
      return nil
    }
    assessment.problems += Self.removeConflictingGateways(
      from: &pools, of: sources.l2Advertisements, nodes: &nodes)
  }

  /// Removes the gateways of each advertisement that conflicts with an older one. The advertisement itself stays, so
  /// that no address moves.
  private static func removeConflictingGateways(
    from pools: inout [String: AcceptedPool], of advertisements: [L2Advertisement],
    nodes: inout NodeSelection
  ) -> [ConfigurationProblem] {
    let order = advertisements.sortedByPrecedence.map { ConfigurationObject($0) }
    let names = pools.filter { _, pool in
      pool.configured.l2Advertisements.count { !$0.gateways.isEmpty } > 1
    }.keys
    var problems: [ConfigurationProblem] = []
    for name in names.sorted() {
      let attached = pools[name]?.configured.l2Advertisements ?? []
      var accepted: [ConfiguredL2Advertisement] = []
      for index in order.compactMap({ source in attached.firstIndex { $0.source == source } }) {
        guard let error = attached[index].gatewayConflict(with: accepted, pool: name, nodes: &nodes)
        else {
          accepted.append(attached[index])
          continue
        }
        pools[name]?.configured.l2Advertisements[index].gateways = []
        problems.append(
          ConfigurationProblem(
            object: attached[index].source, error: error, consequence: .exceptGateways(pool: name)))
      }
    }
    return problems
  }

  mutating func attachBGPAdvertisements(
    from sources: ConfigurationSources, to pools: inout [String: AcceptedPool],
    communities: [String: BGPCommunity], peers: [ConfiguredPeer], nodes: inout NodeSelection,
    assessment: inout ConfigurationAssessment
  ) {
    let candidates = sources.bgpAdvertisements.sortedByPrecedence.map { advertisement in
      Candidate(advertisement, .bgpAdvertisement) { (advertisement) throws(FieldError) in
        try ParsedBGPAdvertisement(advertisement, communities: communities)
      }
    }
    // FRR does not support BFD echo mode for IPv6.
    let echoModePeers =
      sources.backend.usesFRR ? peers.filter { $0.bfdProfile?.echoMode == true } : []
    let peerNames = Set(peers.map(\.name))
    let storedPeers = sources.bgpPeers.map { Set($0.map(\.metadata.name)) }
    let successors = pools.successors
    let storedPools = Set(sources.ipAddressPools.map(\.metadata.name)).union(successors.keys)
    let poolTimes = sources.ipAddressPools.creationTimes
    let advertisementTimes = sources.bgpAdvertisements.creationTimes
    var poolProblems: [ConfigurationProblem] = []
    assessment.problems += bgpAdvertisements.accept(candidates) { parsed, object in
      var configured = parsed.configured
      configured.source = object
      let selected = parsed.poolSelection.selectedPoolNames(in: pools, successors: successors)
        .sorted()
      var conflicts: [String: FieldError] = [:]
      for name in selected {
        guard let pool = pools[name]?.configured,
          let error = Self.attributeConflict(for: configured, on: pool, nodes: &nodes)
        else { continue }
        // If a newer pool causes the conflict, the advertisement keeps working for its other pools.
        guard
          poolTimes[name] ?? .min > advertisementTimes[configured.source.reference.name ?? ""]
            ?? .max
        else { return error }
        conflicts[name] = error
      }
      for name in selected {
        guard let pool = pools[name] else { continue }
        var configured = configured
        var error =
          conflicts[name]
          ?? AggregationLength.validationError(of: configured, on: pool.version.pool)
        if error == nil,
          let echoError = Self.echoModeError(
            for: configured, on: pool.configured, echoModePeers: echoModePeers)
        {
          // Keep advertising to the other peers, so that adding a peer never withdraws a route.
          let others = peerNames.subtracting(echoModePeers.map(\.name)).filter(
            configured.selectsPeer)
          configured.peers = others.sorted()
          if others.isEmpty {
            error = echoError
          } else {
            poolProblems.append(
              ConfigurationProblem(
                object: object, error: echoError, consequence: .exceptEchoModePeers))
          }
        }
        if let error {
          poolProblems.append(
            ConfigurationProblem(object: object, error: error, consequence: .exceptPool(name)))
        } else if let index = pool.configured.bgpAdvertisements.firstIndex(where: {
          pool.isAnnouncedByEntry($0.source) && $0.isEquivalent(to: configured)
        }) {
          pools[name]?.configured.bgpAdvertisements[index] = configured
        } else {
          pools[name]?.configured.bgpAdvertisements.append(configured)
        }
      }
      assessment.warnings += parsed.poolSelection.warnings(
        for: object, selected: selected, pools: pools, stored: storedPools)
      assessment.warnings += nodes.warnings(for: object, selectors: configured.nodeSelectors)
      if let storedPeers {
        for name in configured.peers where !peerNames.contains(name) && !storedPeers.contains(name)
        {
          assessment.warnings.append(
            ConfigurationWarning(
              object: object, reason: .unknownPeer,
              "peer \"\(name)\" does not exist: correct the name in spec.peers, or create the BGPPeer"
            )
          )
        }
        if peerNames.isEmpty, storedPeers.isEmpty {
          assessment.warnings.append(
            ConfigurationWarning(
              object: object, reason: .noPeer,
              "no BGPPeer exists, so the addresses are not advertised to any router: create a BGPPeer"
            ))
        }
      }
      return nil
    }
    assessment.problems += poolProblems
  }

  /// Checks for conflicting route attributes. Advertisements with Service selectors are skipped, because the speakers
  /// compare those for each Service.
  private static func attributeConflict(
    for advertisement: ConfiguredBGPAdvertisement, on pool: ConfiguredPool,
    nodes: inout NodeSelection
  ) -> FieldError? {
    guard advertisement.serviceSelectors.isEmpty else { return nil }
    let families = pool.families
    for other in pool.bgpAdvertisements where other.serviceSelectors.isEmpty {
      let isCompatible = advertisement.hasCompatibleAttributes(with: other, families: families) {
        // If the nodes are unknown, assume that the selectors may match different nodes.
        nodes.haveCommonNode(advertisement.nodeSelectors, other.nodeSelectors) != true
      }
      if !isCompatible,
        let (field, value, otherValue) = advertisement.attributes.difference(from: other.attributes)
      {
        return FieldError(
          field == "localPref" ? .conflictingLocalPref : .conflictingAttribute,
          field: "spec.\(field)", rival: other.source,
          "\(value) conflicts with the value in \(other.source) (\(otherValue)) for pool \"\(pool.name)\": use the same value, or use different peers, nodes or aggregation lengths"
        )
      }
    }
    return nil
  }

  private static func echoModeError(
    for advertisement: ConfiguredBGPAdvertisement, on pool: ConfiguredPool,
    echoModePeers: [ConfiguredPeer]
  ) -> FieldError? {
    guard !echoModePeers.isEmpty, pool.families.contains(.ipv6),
      let peer = echoModePeers.first(where: { advertisement.selectsPeer($0.name) })
    else { return nil }
    return FieldError(
      .echoWithIPv6, field: "spec.peers",
      "pool \"\(pool.name)\" has IPv6 addresses and peer \"\(peer.name)\" uses BFD echo mode, which FRR supports only for IPv4: disable echoMode, or exclude the peer from this advertisement"
    )
  }
}

extension ConfiguredL2Advertisement {
  /// Returns an error if another advertisement of the pool has a different gateway for the same interface and node.
  fileprivate func gatewayConflict(with others: [Self], pool: String, nodes: inout NodeSelection)
    -> FieldError?
  {
    for other in others
    where interfaces.isEmpty || other.interfaces.isEmpty
      || interfaces.contains(where: other.interfaces.contains)
    {
      for gateway in gateways {
        guard
          let rival = other.gateways.first(where: { $0.subnet.family == gateway.subnet.family }),
          rival != gateway, nodes.haveCommonNode(nodeSelectors, other.nodeSelectors) == true
        else { continue }
        return FieldError(
          .conflictingGateways, field: Gateway.field, rival: other.source,
          "\(gateway) conflicts with gateway \(rival) of \(other.source) for pool \"\(pool)\": use the same gateway, or select different interfaces or nodes"
        )
      }
    }
    return nil
  }
}

extension Array where Element: KubernetesResource {
  /// The creation time of each object in microseconds, keyed by name. An object that has not been stored yet is the
  /// newest.
  fileprivate var creationTimes: [String: Int64] {
    Dictionary(map { ($0.metadata.name, $0.metadata.creationTimestamp?.microseconds ?? .max) }) {
      $1
    }
  }
}

extension [String: AcceptedPool] {
  /// The names of the pools that inherit a name, keyed by the inherited name.
  fileprivate var successors: [String: [String]] {
    reduce(into: [:]) { successors, pool in
      for name in pool.value.configured.inheritedNames {
        successors[name, default: []].append(pool.key)
      }
    }
  }
}

extension PoolSelection {
  /// Returns the names of the selected pools. A name also selects the pools that inherit it.
  fileprivate func selectedPoolNames(
    in pools: [String: AcceptedPool], successors: [String: [String]]
  ) -> [String] {
    let named = Set(names + names.flatMap { successors[$0] ?? [] })
    // If pools are selected only by name, there is no need to scan all pools.
    let candidates = !names.isEmpty && selectors.isEmpty ? Array(named) : Array(pools.keys)
    return candidates.filter { name in
      guard let pool = pools[name], pool.isSelectableByAdvertisements else { return false }
      return named.contains(name) || selects(name: name, labels: pool.version.pool.labels)
    }
  }
}
