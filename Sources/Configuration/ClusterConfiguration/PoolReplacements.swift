import KubernetesAPI
import MetalLBAPI

/// Resolves `spec.extensions.replaces`, which renames a pool without interruption.
///
/// A replaced pool is ignored, and its name becomes an alias of the new pool. An invalid pool replaces nothing. If two
/// pools replace each other, or replace the same pool, the newer one wins.
struct PoolReplacements {
  /// Maps the name of each replaced pool to the name of its replacement.
  private var aliases: [String: String] = [:]

  init(_ pools: [IPAddressPool]) {
    let replacing = pools.filter { $0.spec.extensions?.replaces != nil }
    let predecessors = Dictionary(
      replacing.map { ($0.metadata.name, $0.spec.extensions?.replaces ?? "") }
    ) { first, _ in first }
    var replacements: Set<String> = []
    for pool in replacing.sortedByPrecedence.reversed() {
      let name = pool.metadata.name
      guard aliases[name] == nil, (try? ParsedPool(pool)) != nil else { continue }
      replacements.insert(name)
      var next = predecessors[name]
      while let old = next, aliases[old] == nil, !replacements.contains(old) {
        aliases[old] = name
        next = predecessors[old]
      }
    }
  }

  /// The names of the pools that replace another pool.
  var replacingPools: Set<String> { Set(aliases.values) }

  /// Returns the pool's aliases, sorted.
  func formerNames(of pool: String) -> [String] {
    aliases.filter { $0.value == pool }.keys.sorted()
  }

  /// Removes the replaced pools, and points advertisements to their replacements.
  /// - Returns: A warning for each replaced pool that still exists.
  func apply(to sources: inout ConfigurationSources) -> [ConfigurationWarning] {
    guard !aliases.isEmpty else { return [] }
    let warnings = sources.ipAddressPools.sortedByPrecedence.compactMap { pool in
      aliases[pool.metadata.name].map { replacement in
        ConfigurationWarning(
          object: ConfigurationObject(pool), reason: .poolReplaced,
          "the pool has no effect because pool \"\(replacement)\" replaces it: delete it")
      }
    }
    sources.ipAddressPools.removeAll { aliases[$0.metadata.name] != nil }
    for index in sources.l2Advertisements.indices {
      let names = resolvingAliases(in: sources.l2Advertisements[index].spec?.ipAddressPools)
      sources.l2Advertisements[index].spec?.ipAddressPools = names
    }
    for index in sources.bgpAdvertisements.indices {
      let names = resolvingAliases(in: sources.bgpAdvertisements[index].spec?.ipAddressPools)
      sources.bgpAdvertisements[index].spec?.ipAddressPools = names
    }
    return warnings
  }

  /// Resolves aliases. An advertisement may list both the old and the new name.
  private func resolvingAliases(in names: [String]?) -> [String]? {
    guard let names else { return nil }
    return names.reduce(into: []) { result, name in
      guard let new = aliases[name] else { return result.append(name) }
      if !names.contains(new), !result.contains(new) { result.append(new) }
    }
  }
}
