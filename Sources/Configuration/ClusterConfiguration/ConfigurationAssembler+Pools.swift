import KubernetesAPI
import LegacyConfiguration
import MetalLBAPI
import NetworkAddresses

extension ConfigurationAssembler {
  /// Returns the accepted pools, keyed by object name.
  mutating func acceptPools(
    from sources: ConfigurationSources, legacy: LegacySource?,
    communities: [String: BGPCommunity], assessment: inout ConfigurationAssessment
  ) -> [String: AcceptedPool] {
    var candidates: [Candidate<PoolVersion>] = []
    if let legacy {
      candidates = legacy.document.pools.map {
        Candidate($0, objectName: legacy.poolNames[$0.name] ?? $0.name, in: legacy.configMap)
      }
      candidates += legacy.invalidCandidates(.legacyPool, accepted: pools, readable: candidates)
    }
    let addressPools = sources.addressPools.sortedByPrecedence.map {
      Contender($0, value: Candidate<PoolVersion>($0))
    }
    let ipAddressPools = sources.ipAddressPools.sortedByPrecedence.map {
      Contender($0, value: Candidate<PoolVersion>($0))
    }
    candidates += Contender.ranking(addressPools + ipAddressPools)

    var accepted = AcceptedPools(
      namespaces: NamespaceSelection(sources.namespaces), communities: communities)
    let problems = pools.accept(candidates, affectsPools: true) { accepted.admit($0, $1) }
    assessment.problems += problems
    let invalid = Set(
      problems.filter { !$0.object.isConfigMap }.compactMap(\.object.reference.name))
    assessment.invalidPoolNames = invalid.union(
      sources.ipAddressPools.filter { invalid.contains($0.metadata.name) }
        .flatMap { $0.spec.extensions?.replaces ?? [] })
    let stored =
      sources.ipAddressPools.map(\.metadata.name) + sources.addressPools.map(\.metadata.name)
    accepted.inheritFormerNames(storedNames: Set(stored))
    accepted.removeReplacedAddresses()
    pools.removeOrphanedEntries { accepted.pools[$0.version.objectName] == nil }
    assessment.warnings += accepted.warnings
    return accepted.pools
  }

  /// Attaches the advertisements implied by each legacy pool's `protocol` field.
  func attachLegacyAdvertisements(
    to pools: inout [String: AcceptedPool], communities: [String: BGPCommunity],
    _ assessment: inout ConfigurationAssessment
  ) {
    for (name, pool) in pools.sorted(by: { $0.key < $1.key }) where !pool.replacesDeletedEntry {
      pools[name]?.addImpliedAdvertisements(communities: communities, &assessment)
    }
  }

  /// Carries over the advertisements of a deleted ConfigMap entry to the pool that replaced it. This keeps the pool
  /// announced until an L2Advertisement or BGPAdvertisement selects it, since those may be created after the pool.
  mutating func attachDeletedConfigMapAdvertisements(
    to pools: inout [String: AcceptedPool], communities: [String: BGPCommunity],
    _ assessment: inout ConfigurationAssessment
  ) {
    for (name, pool) in pools.sorted(by: { $0.key < $1.key }) where pool.replacesDeletedEntry {
      if pool.advertisementSources.isEmpty {
        pools[name]?.addImpliedAdvertisements(communities: communities, &assessment)
      } else {
        self.pools.removeOrphanedEntries { $0.version.objectName == name }
      }
    }
  }
}

/// A pool that passed validation and the conflict checks.
struct AcceptedPool {
  /// The pool's definition. If several sources define the same pool, the lowest-precedence definition is stored.
  var version: PoolVersion
  var configured: ConfiguredPool
  /// The ConfigMap entry that announces the pool, and its source. Nil if only advertisements announce it.
  var legacyEntry: (pool: LegacyPool, source: ConfigurationObject)?
  /// Whether this pool is an IPAddressPool that replaces `legacyEntry`, whose ConfigMap was deleted.
  var replacesDeletedEntry = false

  /// Whether advertisements can select the pool. A legacy pool specifies its own protocol instead.
  var isSelectableByAdvertisements: Bool { version.legacy == nil }

  /// The objects that announce the pool.
  var advertisementSources: [ConfigurationObject] {
    configured.l2Advertisements.map(\.source) + configured.bgpAdvertisements.map(\.source)
  }

  /// Returns whether `source` is the ConfigMap entry that announces the pool. An equivalent L2Advertisement or
  /// BGPAdvertisement replaces the advertisement that the entry implies.
  func isAnnouncedByEntry(_ source: ConfigurationObject) -> Bool { legacyEntry?.source == source }

  fileprivate mutating func addImpliedAdvertisements(
    communities: [String: BGPCommunity], _ assessment: inout ConfigurationAssessment
  ) {
    guard let legacyEntry else { return }
    let advertisements = ImpliedAdvertisements(
      legacyEntry.pool, of: version.pool, source: legacyEntry.source, communities: communities)
    configured.l2Advertisements = advertisements.l2
    configured.bgpAdvertisements = advertisements.bgp
    assessment.problems += advertisements.errors.map {
      ConfigurationProblem(object: legacyEntry.source, error: $0, consequence: .excluded)
    }
  }
}

/// Accumulates the accepted pools as sources are admitted in order of precedence.
private struct AcceptedPools {
  /// The pools, keyed by object name.
  private(set) var pools: [String: AcceptedPool] = [:]
  private(set) var warnings: [ConfigurationWarning] = []
  private var claims = PoolClaims()
  /// Maps the effective name of each pool to its key in `pools`.
  private var keysByPoolName: [String: String] = [:]
  private var namespaces: NamespaceSelection
  private let communities: [String: BGPCommunity]

  init(namespaces: NamespaceSelection, communities: [String: BGPCommunity]) {
    self.namespaces = namespaces
    self.communities = communities
  }

  mutating func admit(
    _ version: PoolVersion, _ object: ConfigurationObject
  ) -> FieldError? {
    let (key, pool) = (version.objectName, version.pool)
    if let existingKey = keysByPoolName[pool.name], existingKey != key {
      return duplicateNameError(for: pool, existingKey: existingKey)
    }
    if let other = pools[key] {
      if object.isConfigMap { return addOrphanedEntry(version, object, for: other) }
      guard let entry = other.legacyEntry, !other.isSelectableByAdvertisements else {
        return duplicateNameError(for: pool, existingKey: key)
      }
      if let difference = difference(of: version, from: other) {
        return difference.conflictError(owner: entry.source)
      }
      warnings.append(.duplicateDefinition(by: entry.source, and: object))
      keysByPoolName[other.configured.name] = nil
    } else {
      if let overlap = claims.overlap(of: pool, named: key) {
        return overlapError(for: pool, overlap, isEntry: object.isConfigMap)
      }
      claims.insert(pool, named: key)
    }
    keysByPoolName[pool.name] = key
    let legacy = version.legacy.map { (pool: $0, source: object) } ?? pools[key]?.legacyEntry
    pools[key] = AcceptedPool(
      version: version, configured: pool.configuredPool(source: object, namespaces: &namespaces),
      legacyEntry: legacy)
    return nil
  }

  /// Records the pools that each pool replaces, and the names that it inherits from them.
  ///
  /// - Parameter storedNames: The names of all pool resources, including those that were not accepted.
  mutating func inheritFormerNames(storedNames: Set<String>) {
    for (key, pool) in pools where !pool.version.pool.replaces.isEmpty {
      let former = namesReplaced(by: key) { _ in true }
      // The remainder of a split cannot be distinguished from an unrelated pool that reuses the name. Their ages would
      // differ, but not after a restore.
      let inherited = namesReplaced(by: key) { name in
        guard let other = pools[name]?.version.pool else { return !storedNames.contains(name) }
        return other.ranges.contains { range in
          pool.version.pool.ranges.contains { $0.overlaps(range) }
        }
      }
      pools[key]?.configured.formerNames = former
      pools[key]?.configured.inheritedNames = inherited
    }
  }

  /// Follows chains of replacements, so that references to the first pool of a chain reach the last one.
  ///
  /// - Parameter isIncluded: Returns whether to include a name, and to follow its replacements.
  private func namesReplaced(by key: String, isIncluded: (String) -> Bool) -> [String] {
    var names: Set<String> = []
    var pending = pools[key]?.version.pool.replaces ?? []
    while let name = pending.popLast() {
      let other = pools[name]?.version.pool
      if name != key, isIncluded(name), names.insert(name).inserted {
        pending += other?.replaces ?? []
      }
    }
    return names.sorted()
  }

  /// Removes from each pool the addresses that another pool takes over, and drops the pools that have none left.
  mutating func removeReplacedAddresses() {
    for (key, takeovers) in claims.takeovers.sorted(by: { $0.key < $1.key }) {
      guard let pool = pools[key]?.configured, let winner = takeovers.first?.pool else { continue }
      let ranges = takeovers.reduce(pool.ranges) { ranges, claim in
        ranges.flatMap { $0.subtracting(claim.range) }
      }
      let message: String
      if ranges.isEmpty {
        pools[key] = nil
        message = "the pool has no effect because pool \"\(winner)\" replaces it: delete it"
      } else {
        pools[key]?.configured.ranges = ranges
        message =
          "pool \"\(winner)\" has taken over some of the pool's addresses: remove them from spec.addresses"
      }
      warnings.append(ConfigurationWarning(object: pool.source, reason: .poolReplaced, message))
    }
  }

  /// Attaches an entry from a deleted ConfigMap to the matching IPAddressPool. Returns an error if the two differ.
  private mutating func addOrphanedEntry(
    _ version: PoolVersion, _ object: ConfigurationObject, for other: AcceptedPool
  ) -> FieldError? {
    guard other.isSelectableByAdvertisements,
      other.version.pool.difference(from: version.pool) == nil,
      let legacy = version.legacy
    else { return duplicateNameError(for: version.pool, existingKey: version.objectName) }
    pools[version.objectName]?.legacyEntry = (legacy, object)
    pools[version.objectName]?.replacesDeletedEntry = true
    return nil
  }

  private func difference(
    of version: PoolVersion, from entry: AcceptedPool
  ) -> EntryDifference? {
    if let difference = version.pool.difference(from: entry.version.pool) { return difference }
    guard let legacy = version.legacy, let (otherLegacy, source) = entry.legacyEntry else {
      return nil
    }
    let advertisements = [legacy, otherLegacy].map {
      ImpliedAdvertisements($0, of: version.pool, source: source, communities: communities)
    }
    if legacy.protocol != otherLegacy.protocol {
      return EntryDifference(
        field: "spec.protocol", entryValue: .text(otherLegacy.protocol.rawValue))
    }
    guard !advertisements[0].isEquivalent(to: advertisements[1]) else { return nil }
    return EntryDifference(field: "spec.bgpAdvertisements", entryValue: .other)
  }

  private func duplicateNameError(for pool: ParsedPool, existingKey key: String) -> FieldError {
    let owner = pools[key].map { "\($0.configured.source)" } ?? key
    return FieldError(
      .duplicateName, field: "metadata.name", rival: pools[key]?.configured.source,
      "pool \"\(pool.name)\" already exists as \(owner): rename one of them")
  }

  private func overlapError(
    for pool: ParsedPool, _ overlap: PoolClaims.Overlap, isEntry: Bool
  ) -> FieldError {
    let index = overlap.rangeIndex
    let claim = overlap.claim
    let field = "spec.addresses[\(index)]"
    let other = pools[claim.pool]
    let owner = other.map { " (\($0.configured.source))" } ?? ""
    return FieldError(
      .overlappingAddresses, field: isEntry ? field.legacyKeyPath : field,
      rival: other?.configured.source,
      "CIDR \"\(pool.notations[index])\" in pool \"\(pool.name)\" overlaps with already defined CIDR \"\(claim.notation)\" of pool \"\(other?.configured.name ?? claim.pool)\"\(owner): \(overlap.advice(canReplace: !isEntry))"
    )
  }
}
