import KubernetesAPI
import MetalLBAPI
import NetworkAddresses

/// A `BGPAdvertisement` that is valid on its own, with its communities resolved.
struct ParsedBGPAdvertisement: Sendable, Hashable {
  var poolSelection: PoolSelection
  var configured: ConfiguredBGPAdvertisement

  /// - Parameter communities: The named communities that the advertisement can refer to.
  /// - Throws: The first error, in field order.
  init(
    _ advertisement: BGPAdvertisement, communities: [String: BGPCommunity]
  ) throws(FieldError) {
    let spec = advertisement.spec ?? BGPAdvertisement.Spec()
    // Upstream's schema allows 0 only for IPv6.
    let lengthV6 = spec.aggregationLengthV6 == 0 ? nil : spec.aggregationLengthV6
    let lengths = (spec.aggregationLength ?? 32, lengthV6 ?? 128)
    try AggregationLength.check(lengths.0, .ipv4, field: "spec.aggregationLength")
    try AggregationLength.check(lengths.1, .ipv6, field: "spec.aggregationLengthV6")
    try checkUnique(spec.communities, "community", .duplicateEntry, field: "spec.communities")
    let resolved = try Self.resolveCommunities(
      spec.communities ?? [], among: communities, field: "spec.communities")
    poolSelection = try PoolSelection(
      names: spec.ipAddressPools ?? [], selectors: spec.ipAddressPoolSelectors ?? [])
    try SelectorValidation.check(spec.nodeSelectors, field: "spec.nodeSelectors")
    try checkUnique(spec.peers, "peer", .duplicateEntry, field: "spec.peers")
    try SelectorValidation.check(spec.serviceSelectors, field: "spec.serviceSelectors")
    guard (spec.serviceSelectors ?? []).isEmpty || lengths == (32, 128) else {
      throw FieldError(
        .invalidAggregationLength, field: "spec.serviceSelectors",
        "serviceSelectors and aggregationLength are mutually exclusive: remove one of them")
    }
    configured = ConfiguredBGPAdvertisement(
      source: ConfigurationObject(advertisement), aggregationLength: lengths.0,
      aggregationLengthV6: lengths.1, communities: resolved,
      nodeSelectors: spec.nodeSelectors ?? [], peers: spec.peers ?? [],
      serviceSelectors: spec.serviceSelectors ?? [])
    configured.attributes.localPref = spec.localPref.flatMap { $0 == 0 ? nil : $0 }
    try checkRange(spec.asPathPrepend, 0...10, .invalidASPathPrepend, field: "spec.asPathPrepend")
    configured.attributes.asPathPrepend = spec.asPathPrepend ?? 0
    if let extensions = spec.extensions { try configured.apply(extensions) }
  }

  /// Converts community names and literals to values. A string that is both is treated as a name.
  /// - Throws: An error for the first string that is neither a name nor a literal.
  static func resolveCommunities(
    _ texts: [String], among names: [String: BGPCommunity], field: String
  ) throws(FieldError) -> [BGPCommunity] {
    var communities: [BGPCommunity] = []
    for (index, text) in texts.enumerated() {
      if let community = names[text] {
        communities.append(community)
        continue
      }
      do {
        communities.append(try BGPCommunity(text))
      } catch .invalidFormat where !text.contains(":") {
        throw FieldError(
          .unknownCommunity, field: "\(field)[\(index)]",
          "\"\(text)\" is not a community value or a known community name: correct it, or define the name in a Community resource"
        )
      } catch {
        throw FieldError(
          .invalidCommunity, field: "\(field)[\(index)]", "\"\(text)\": \(error)")
      }
    }
    return communities
  }
}

extension ConfiguredBGPAdvertisement {
  /// Applies the fields that upstream does not have.
  /// - Throws: The first error, in field order.
  fileprivate mutating func apply(
    _ extensions: BGPAdvertisement.Extensions
  ) throws(FieldError) {
    let field = "spec.extensions"
    attributes.med = extensions.med
    attributes.linkBandwidth = extensions.linkBandwidth.flatMap(RouteAttributes.LinkBandwidth.init)
    maxNextHops = extensions.maxNextHops
    try checkRange(
      maxNextHops, 1...Int(Int32.max), .invalidExtension, field: "\(field).maxNextHops")
    extendedCommunities = try Self.parseExtendedCommunities(
      extensions.extendedCommunities ?? [], field: "\(field).extendedCommunities")
    // Per-Service settings cannot apply to an aggregate, because it covers several Services, each with its own
    // endpoints and next hops.
    guard aggregationLength < 32 || aggregationLengthV6 < 128 else { return }
    for (name, isSet) in [
      ("linkBandwidth", attributes.linkBandwidth != nil), ("maxNextHops", maxNextHops != nil),
    ] where isSet {
      throw FieldError(
        .invalidAggregationLength, field: "\(field).\(name)",
        "\(name) and aggregationLength are mutually exclusive: remove one of them")
    }
  }

  private static func parseExtendedCommunities(
    _ texts: [String], field: String
  ) throws(FieldError) -> [BGPExtendedCommunity] {
    try checkUnique(texts, "community", .duplicateEntry, field: field)
    var communities: Set<BGPExtendedCommunity> = []
    for (index, text) in texts.enumerated() {
      do {
        communities.insert(try BGPExtendedCommunity(text))
      } catch {
        throw FieldError(
          .invalidCommunity, field: "\(field)[\(index)]", "\"\(text)\": \(error)")
      }
    }
    return communities.sorted()
  }
}

/// The pools that an advertisement selects.
struct PoolSelection: Sendable, Hashable {
  /// The pool names, in the order written.
  var names: [String]
  var selectors: [LabelSelector]

  /// - Throws: An error for a duplicate name or selector, and for a malformed selector.
  init(names: [String], selectors: [LabelSelector]) throws(FieldError) {
    try checkUnique(names, "pool", .duplicatePool, field: "spec.ipAddressPools")
    try SelectorValidation.check(selectors, field: "spec.ipAddressPoolSelectors")
    self.names = names
    self.selectors = selectors
  }

  /// Whether all pools are selected. This is the default when no names or selectors are specified.
  var selectsAllPools: Bool { names.isEmpty && selectors.isEmpty }

  func selects(name: String, labels: [String: String]) -> Bool {
    selectsAllPools || names.contains(name) || selectors.contains { $0.matches(labels) }
  }
}

/// The rules for aggregation lengths.
enum AggregationLength {
  static func check(
    _ length: Int, _ family: AddressFamily, field: String
  ) throws(FieldError) {
    guard 1...family.bitWidth ~= length else {
      throw FieldError(
        .invalidAggregationLength, field: field,
        "invalid aggregation length \(length) for \(family): must be between 1 and \(family.bitWidth)"
      )
    }
  }

  /// Returns an error if an aggregate would cover addresses outside the pool. For each range in the pool, the
  /// aggregate must be no larger than the range's largest CIDR block.
  static func validationError(
    of advertisement: ConfiguredBGPAdvertisement, on pool: ParsedPool
  ) -> FieldError? {
    guard advertisement.aggregationLength < 32 || advertisement.aggregationLengthV6 < 128 else {
      return nil
    }
    for (range, notation) in zip(pool.ranges, pool.notations) {
      let length = advertisement.aggregationLength(for: range.family)
      guard let shortest = range.blocks.map(\.prefixLength).min(), length < shortest else {
        continue
      }
      // The message starts with upstream's wording, because scripts and tests match on it.
      return FieldError(
        .invalidAggregationLength,
        field: range.family == .ipv4 ? "spec.aggregationLength" : "spec.aggregationLengthV6",
        "invalid aggregation length \(length): prefix \(shortest) in this pool is more specific than the aggregation length for addresses \(notation) (pool \"\(pool.name)\"): use a length of at least \(shortest)"
      )
    }
    return nil
  }
}
