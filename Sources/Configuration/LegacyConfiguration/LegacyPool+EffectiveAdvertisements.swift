package import NetworkAddresses

extension LegacyPool {
  /// One entry of `bgp-advertisements`, with the attributes that legacy MetalLB versions sent to routers.
  package struct EffectiveAdvertisement: Sendable, Hashable {
    /// The zero-based position in the list.
    package var index: Int
    package var advertisement: LegacyAdvertisement
  }

  /// The entries of `bgp-advertisements`, adjusted to match what legacy MetalLB versions sent to routers.
  ///
  /// A router receives one route per prefix. When several entries announced the same prefixes, the route had the
  /// LOCAL_PREF of the first entry and the communities of all entries. BGPAdvertisements reject conflicting LOCAL_PREF
  /// values.
  package var effectiveAdvertisements: [EffectiveAdvertisement] {
    guard case .listed(let entries) = advertisements else { return [] }
    let families = Set(addresses.compactMap { AddressRange($0)?.family })
    var effective: [EffectiveAdvertisement] = []
    for (index, entry) in entries.enumerated() {
      var current = EffectiveAdvertisement(index: index, advertisement: entry)
      let earlier = effective.first { other in
        (other.advertisement.localPref ?? 0) != (entry.localPref ?? 0)
          && families.contains {
            other.advertisement.effectiveAggregationLength(for: $0)
              == entry.effectiveAggregationLength(for: $0)
          }
      }
      if let earlier {
        current.advertisement.localPref = earlier.advertisement.localPref
        if effective.contains(where: { $0.advertisement == current.advertisement }) { continue }
      }
      effective.append(current)
    }
    return effective
  }
}

extension LegacyAdvertisement {
  /// The entry with each unset value replaced by its default, for comparison.
  package var withDefaults: LegacyAdvertisement {
    LegacyAdvertisement(
      aggregationLength: effectiveAggregationLength(for: .ipv4),
      aggregationLengthV6: effectiveAggregationLength(for: .ipv6),
      localPref: localPref ?? 0, communities: communities)
  }

  /// Returns the aggregation length for an address family. Defaults to a host route (/32 or /128).
  package func effectiveAggregationLength(for family: AddressFamily) -> Int {
    switch family {
    case .ipv4: aggregationLength ?? 32
    case .ipv6: aggregationLengthV6 ?? 128
    }
  }
}
