import KubernetesAPI
package import MetalLBAPI
package import NetworkAddresses

/// One entry of `address-pools`: addresses together with the protocol that announces them.
package struct LegacyPool: Sendable, Hashable {
  package enum AnnouncementProtocol: String, Sendable, Hashable {
    case bgp
    /// Includes the protocols `arp` and `ndp` of older versions.
    case layer2
  }

  package var name: String
  package var `protocol`: AnnouncementProtocol
  /// The CIDRs, hyphenated ranges and single addresses, as written in the document.
  package var addresses: [String]
  package var autoAssign = true
  /// Whether IPv4 addresses that end in `.0` or `.255` stay unused.
  package var avoidBuggyIPs = false
  /// The BGP advertisements. Each address is advertised once per entry.
  package var advertisements = Advertisements.implicit
  /// The network and broadcast address of an `arp-network` (versions 0.3 and 0.4). They are never assigned, even if the
  /// pool contains them.
  package var reservedAddresses: [IPAddress] = []
  /// The value of an AddressPool's `spec.extensions.replaces`. Upstream's format does not have this key.
  package var replaces: [String] = []

  package enum Advertisements: Sendable, Hashable {
    /// The key is absent, which implies one advertisement with default values.
    case implicit
    /// One or more entries.
    case listed([LegacyAdvertisement])
    /// Addresses are assigned but not announced. Versions 0.1 and 0.2 did this when `advertisements` was absent.
    case none
  }
}

/// One entry of `bgp-advertisements`.
package struct LegacyAdvertisement: Sendable, Hashable {
  /// The IPv4 aggregation length. Defaults to 32.
  package var aggregationLength: Int?
  /// The IPv6 aggregation length. Defaults to 128.
  package var aggregationLengthV6: Int?
  /// Nil or 0 means that no LOCAL_PREF is set.
  package var localPref: UInt32?
  /// Community names or `16bit:16bit` literals.
  package var communities: [String] = []
}

extension LegacyPool {
  /// Creates the ConfigMap entry for an `AddressPool` object.
  /// - Throws: An error if the protocol is neither `layer2` nor `bgp`, or if a `layer2` pool has BGP advertisements.
  package init(_ pool: AddressPool) throws(LegacyProblem) {
    let entry = LegacyProblem.Entry.pool(pool.metadata.name)
    guard let announcement = AnnouncementProtocol(rawValue: pool.spec.protocol) else {
      throw LegacyProblem(
        .invalidValue, entry: entry, path: "spec.protocol",
        message: "unsupported protocol \"\(pool.spec.protocol)\": must be layer2 or bgp")
    }
    let advertisements = (pool.spec.bgpAdvertisements ?? []).map {
      LegacyAdvertisement(
        aggregationLength: $0.aggregationLength,
        aggregationLengthV6: $0.aggregationLengthV6 == 0 ? nil : $0.aggregationLengthV6,
        localPref: $0.localPref, communities: $0.communities ?? [])
    }
    guard announcement == .bgp || advertisements.isEmpty else {
      throw LegacyProblem(
        .conflictingKeys, entry: entry, path: "spec.bgpAdvertisements",
        message: "a layer2 pool cannot have BGP advertisements: remove them, or set protocol to bgp"
      )
    }
    self.init(
      name: pool.metadata.name, protocol: announcement, addresses: pool.spec.addresses,
      autoAssign: pool.spec.autoAssign ?? true,
      advertisements: advertisements.isEmpty ? .implicit : .listed(advertisements),
      replaces: pool.spec.extensions?.replaces ?? [])
  }

  /// The address ranges with the reserved addresses removed. Malformed entries are left unchanged, so that validation
  /// reports them.
  package var usableAddresses: [String] { addresses.flatMap(removingReservedAddresses) }

  /// Converts the pool to an IPAddressPool.
  package func ipAddressPool(namespace: String) -> IPAddressPool {
    var pool = IPAddressPool(
      metadata: ObjectMeta(name: name, namespace: namespace),
      spec: IPAddressPool.Spec(
        addresses: usableAddresses, autoAssign: autoAssign ? nil : false,
        avoidBuggyIPs: avoidBuggyIPs ? true : nil))
    if !replaces.isEmpty { pool.spec.extensions = .replacing(replaces) }
    return pool
  }

  private func removingReservedAddresses(_ entry: String) -> [String] {
    guard !reservedAddresses.isEmpty, let range = AddressRange(entry) else { return [entry] }
    var parts = [range]
    for reserved in reservedAddresses.compactMap({ AddressRange($0, $0) }) {
      parts = parts.flatMap { $0.subtracting(reserved) }
    }
    return parts == [range] ? [entry] : parts.map(\.description)
  }
}
