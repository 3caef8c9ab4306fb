import LegacyConfiguration
import NetworkAddresses

/// The announcements of a pool that specifies its own protocol: a ConfigMap entry or an AddressPool.
struct LegacyAnnouncements {
  private(set) var l2: [ConfiguredL2Advertisement] = []
  private(set) var bgp: [ConfiguredBGPAdvertisement] = []
  /// The errors of advertisements that were excluded. The pool's addresses are still assigned.
  private(set) var faults: [ConfigurationFault] = []

  /// - Parameters:
  ///   - pool: the addresses of `legacy`.
  ///   - source: the source of the pool.
  init(
    _ legacy: LegacyPool, of pool: ParsedPool, source: ConfigurationObject,
    communities: [String: BGPCommunity]
  ) {
    switch (legacy.protocol, legacy.advertisements) {
    case (.layer2, _): l2 = [ConfiguredL2Advertisement(source: source)]
    case (.bgp, .standard): bgp = [ConfiguredBGPAdvertisement(source: source)]
    case (.bgp, .none): break
    case (.bgp, .listed):
      for entry in legacy.heardAdvertisements {
        do throws(ConfigurationFault) {
          let field =
            (source.isConfigMap ? "bgp-advertisements" : "spec.bgpAdvertisements")
            + "[\(entry.index)]"
          let configured = try ConfiguredBGPAdvertisement(
            entry.advertisement, field: field, of: pool, source: source, communities: communities)
          if bgp.contains(configured) {
            throw ConfigurationFault(
              .invalidAdvertisement, field: field,
              "duplicates another advertisement: remove one of them")
          }
          bgp.append(configured)
        } catch {
          faults.append(error)
        }
      }
    }
  }

  func isSame(as other: Self) -> Bool {
    l2.isEmpty == other.l2.isEmpty && bgp.count == other.bgp.count
      && bgp.allSatisfy { own in other.bgp.contains { $0.announcesSame(as: own) } }
  }
}

extension ConfiguredBGPAdvertisement {
  /// - Throws: An error for an invalid aggregation length or an unknown community.
  fileprivate init(
    _ entry: LegacyAdvertisement, field: String, of pool: ParsedPool, source: ConfigurationObject,
    communities: [String: BGPCommunity]
  ) throws(ConfigurationFault) {
    func place(_ name: String) -> String {
      "\(field).\(source.isConfigMap ? name.legacyKeys : name)"
    }
    let lengths = (entry.aggregationLength ?? 32, entry.aggregationLengthV6 ?? 128)
    try AggregationLength.check(lengths.0, .ipv4, field: place("aggregationLength"))
    try AggregationLength.check(lengths.1, .ipv6, field: place("aggregationLengthV6"))
    var attributes = RouteAttributes()
    attributes.localPref = entry.localPref.flatMap { $0 == 0 ? nil : $0 }
    self.init(
      source: source, aggregationLength: Int(lengths.0), aggregationLengthV6: Int(lengths.1),
      attributes: attributes,
      communities: try ParsedBGPAdvertisement.resolve(
        entry.communities, among: communities, field: "\(field).communities"))
    if let fault = AggregationLength.fault(of: self, on: pool) {
      throw ConfigurationFault(
        fault.reason, field: place(fault.field.replacing("spec.", with: "")), fault.message)
    }
  }
}
