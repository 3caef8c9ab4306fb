import NetworkAddresses

extension LegacyPool {
  /// Reads one item of `address-pools` in any version of the format.
  ///
  /// - Parameter mayUseEarlyFormat: Whether the rest of the document is consistent with versions 0.1 and 0.2, which had
  ///   no `protocol` key.
  init(reading mapping: inout LegacyMapping, mayUseEarlyFormat: Bool) throws(LegacyProblem) {
    let name = try mapping.readRequiredString("name")
    let usesCIDR = mapping.contains("cidr")
    let addresses = try Self.readAddresses(&mapping)
    let entries = try Self.readAdvertisements(&mapping)
    let autoAssign = try mapping.readBool("auto-assign")
    let avoidBuggyIPs = try mapping.readBool("avoid-buggy-ips")
    let arpNetwork = try mapping.readString("arp-network")

    guard let protocolName = try mapping.readString("protocol") else {
      let usesEarlyFormat =
        mayUseEarlyFormat && usesCIDR && autoAssign == nil && arpNetwork == nil
        && !mapping.contains("bgp-advertisements")
      guard usesEarlyFormat else {
        throw mapping.problem(
          .missingKey, "protocol", "protocol is required: set it to layer2 or bgp")
      }
      self.init(
        name: name, protocol: .bgp, addresses: addresses, avoidBuggyIPs: avoidBuggyIPs ?? false,
        advertisements: entries.isEmpty ? .none : .listed(entries))
      return
    }
    let announcement: AnnouncementProtocol
    switch protocolName {
    case "bgp": announcement = .bgp
    case "layer2", "arp", "ndp": announcement = .layer2
    default:
      throw mapping.problem(
        .invalidValue, "protocol", "unsupported protocol \"\(protocolName)\": must be layer2 or bgp"
      )
    }
    if announcement == .layer2, !entries.isEmpty {
      let key = mapping.contains("advertisements") ? "advertisements" : "bgp-advertisements"
      throw mapping.problem(
        .conflictingKeys, key,
        "a layer2 pool cannot have BGP advertisements: remove them, or set protocol to bgp")
    }
    self.init(
      name: name, protocol: announcement, addresses: addresses, autoAssign: autoAssign ?? true,
      avoidBuggyIPs: avoidBuggyIPs ?? false,
      advertisements: entries.isEmpty ? .implicit : .listed(entries),
      replaces: try mapping.readStrings("replaces") ?? [])
    // Only versions 0.3 and 0.4 honored `arp-network`. The `addresses` key implies 0.5, which ignored `arp-network`.
    if protocolName == "arp", usesCIDR {
      reservedAddresses = try Self.reservedAddresses(
        of: arpNetwork, around: addresses, in: mapping)
    }
  }

  /// Reads `addresses`, which was called `cidr` up to version 0.5.
  private static func readAddresses(
    _ mapping: inout LegacyMapping
  ) throws(LegacyProblem) -> [String] {
    let addresses = try mapping.readStrings("addresses")
    let blocks = try mapping.readStrings("cidr")
    if let problem = mapping.conflict(of: "addresses", withFormer: "cidr") { throw problem }
    guard let list = addresses ?? blocks, !list.isEmpty else {
      throw mapping.problem(
        .missingKey, "addresses", "the pool has no addresses: add a CIDR such as 192.0.2.0/24")
    }
    return list
  }

  /// Reads `bgp-advertisements`, which was called `advertisements` in versions 0.1 and 0.2.
  private static func readAdvertisements(
    _ mapping: inout LegacyMapping
  ) throws(LegacyProblem) -> [LegacyAdvertisement] {
    if let problem = mapping.conflict(of: "bgp-advertisements", withFormer: "advertisements") {
      throw problem
    }
    var entries: [LegacyAdvertisement] = []
    for key in ["advertisements", "bgp-advertisements"] {
      entries += try mapping.readItems(key, LegacyAdvertisement.init(reading:)) ?? []
    }
    return entries
  }

  /// Returns the first and last address of the ARP network used by versions 0.3 and 0.4. The network is set by
  /// `arp-network` and defaults to the /24 that contains the first CIDR. All CIDRs had to be inside that network.
  private static func reservedAddresses(
    of arpNetwork: String?, around addresses: [String], in mapping: LegacyMapping
  ) throws(LegacyProblem) -> [IPAddress] {
    var network: CIDRBlock?
    if let arpNetwork, !arpNetwork.isEmpty {
      network = CIDRBlock(arpNetwork)
      guard let network, network.family == .ipv4 else {
        throw mapping.problem(
          .invalidValue, "arp-network", "\"\(arpNetwork)\" is not an IPv4 CIDR")
      }
    }
    for text in addresses {
      // Invalid CIDRs are reported later, by validation.
      guard let block = CIDRBlock(text), block.family == .ipv4 else { continue }
      let around = network ?? CIDRBlock(block.first, prefixLength: 24)
      network = around
      if let around, !around.contains(block) {
        throw mapping.problem(
          .invalidValue, "cidr",
          "\(block) is outside the ARP network \(around): set arp-network to a network that contains all of the pool's addresses"
        )
      }
    }
    return network.map { [$0.first, $0.last] } ?? []
  }
}

extension LegacyAdvertisement {
  fileprivate init(reading mapping: inout LegacyMapping) throws(LegacyProblem) {
    self.init(
      aggregationLength: try mapping.readInteger("aggregation-length"),
      aggregationLengthV6: try mapping.readInteger("aggregation-length-v6").flatMap {
        $0 == 0 ? nil : $0
      },
      localPref: try mapping.readInteger("localpref"),
      communities: try mapping.readStrings("communities") ?? [])
  }
}
