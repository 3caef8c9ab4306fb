package import ClusterConfiguration
package import NetworkAddresses

/// The recently replaced configurations, which keep addresses announced during the controller's grace period.
///
/// A tool that splits or recreates a pool changes several objects, one after another. In between, an address can be in
/// no pool, or in a new pool that no advertisement selects yet. Its Service is then announced as it was before.
package struct FormerConfigurations: Sendable, Hashable {
  /// How long a configuration is kept. The margin gives the controller time to write the Service's new address.
  static let lifetime = ValidatedConfiguration.gracePeriod + .seconds(5)
  private static let maximumCount = 32

  private struct Entry: Hashable {
    var configuration: ValidatedConfiguration
    var expiry: ContinuousClock.Instant
  }

  /// The configurations, oldest first.
  private var entries: [Entry] = []

  package init() {}

  /// Keeps `old` if `new` removes or changes one of its pools, and discards the expired configurations.
  /// - Returns: The time at which to call this method again, or `nil` if no configuration is kept.
  package mutating func update(
    from old: ValidatedConfiguration?, to new: ValidatedConfiguration, now: ContinuousClock.Instant
  ) -> ContinuousClock.Instant? {
    entries.removeAll { $0.expiry <= now }
    if let old, entries.count < Self.maximumCount,
      old.pools.contains(where: { new.pool(named: $0.name)?.ranges != $0.ranges })
    {
      entries.append(Entry(configuration: old, expiry: now + Self.lifetime))
    }
    return entries.first?.expiry
  }

  /// Returns the configuration that applies to a Service with these addresses.
  package func configuration(
    for addresses: [IPAddress], current: ValidatedConfiguration
  ) -> ValidatedConfiguration {
    guard !entries.isEmpty else { return current }
    let pools = addresses.map { current.pool(containing: $0) }
    let isSplit = Set(pools.compactMap { $0?.name }).count > 1
    let former = entries.last { entry in
      let formerPools = addresses.map { entry.configuration.pool(containing: $0) }
      let pairs = zip(formerPools, pools)
      // An address that only the current configuration covers has just been assigned.
      guard Set(formerPools.compactMap { $0?.name }).count == 1,
        !pairs.contains(where: { $0 == nil && $1 != nil })
      else { return false }
      return isSplit
        || pairs.contains { former, pool in
          guard let former, former.name != pool?.name else { return false }
          return pool.map { $0.l2Advertisements.isEmpty && $0.bgpAdvertisements.isEmpty } ?? true
        }
    }
    return former?.configuration ?? current
  }
}
