import LegacyConfiguration
import NetworkAddresses

/// The implicit advertisements of a ConfigMap entry or an AddressPool, derived from its `protocol` field.
struct ImpliedAdvertisements {
  private(set) var l2: [ConfiguredL2Advertisement] = []
  private(set) var bgp: [ConfiguredBGPAdvertisement] = []
  /// The errors of advertisements that were excluded. The pool's addresses are still assigned.
  private(set) var errors: [FieldError] = []

  /// - Parameters:
  ///   - pool: The parsed form of `legacy`.
  ///   - source: The ConfigMap entry or AddressPool that defines the pool.
  init(
    _ legacy: LegacyPool, of pool: ParsedPool, source: ConfigurationObject,
    communities: [String: BGPCommunity]
  ) {
    switch (legacy.protocol, legacy.advertisements) {
    case (.layer2, _): l2 = [ConfiguredL2Advertisement(source: source)]
    case (.bgp, .implicit): bgp = [ConfiguredBGPAdvertisement(source: source)]
    case (.bgp, .none): break
    case (.bgp, .listed):
      for entry in legacy.effectiveAdvertisements {
        do throws(FieldError) {
          let field =
            (source.isConfigMap ? "bgp-advertisements" : "spec.bgpAdvertisements")
            + "[\(entry.index)]"
          let configured = try ConfiguredBGPAdvertisement(
            entry.advertisement, field: field, of: pool, source: source, communities: communities)
          if bgp.contains(configured) {
            throw FieldError(
              .invalidAdvertisement, field: field,
              "duplicates another advertisement: remove one of them")
          }
          bgp.append(configured)
        } catch {
          errors.append(error)
        }
      }
    }
  }

  func isEquivalent(to other: Self) -> Bool {
    l2.isEmpty == other.l2.isEmpty && bgp.count == other.bgp.count
      && bgp.allSatisfy { advertisement in other.bgp.contains { $0.isEquivalent(to: advertisement) }
      }
  }
}

extension ConfiguredBGPAdvertisement {
  /// - Throws: An error for an invalid aggregation length or an unknown community.
  fileprivate init(
    _ entry: LegacyAdvertisement, field: String, of pool: ParsedPool, source: ConfigurationObject,
    communities: [String: BGPCommunity]
  ) throws(FieldError) {
    func fieldPath(_ name: String) -> String {
      "\(field).\(source.isConfigMap ? name.legacyKeyPath : name)"
    }
    let lengths = (entry.aggregationLength ?? 32, entry.aggregationLengthV6 ?? 128)
    try AggregationLength.check(lengths.0, .ipv4, field: fieldPath("aggregationLength"))
    try AggregationLength.check(lengths.1, .ipv6, field: fieldPath("aggregationLengthV6"))
    var attributes = RouteAttributes()
    attributes.localPref = entry.localPref.flatMap { $0 == 0 ? nil : $0 }
    self.init(
      source: source, aggregationLength: lengths.0, aggregationLengthV6: lengths.1,
      attributes: attributes,
      communities: try ParsedBGPAdvertisement.resolveCommunities(
        entry.communities, among: communities, field: "\(field).communities"))
    if let error = AggregationLength.validationError(of: self, on: pool) {
      throw FieldError(
        error.reason, field: fieldPath(error.field.replacing("spec.", with: "")), error.message)
    }
  }
}
