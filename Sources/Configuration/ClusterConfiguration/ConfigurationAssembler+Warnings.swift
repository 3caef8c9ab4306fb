import KubernetesAPI
import LegacyConfiguration
import MetalLBAPI

extension ConfigurationAssembler {
  /// Returns warnings about likely mistakes in valid pools.
  func warnings(
    about pools: [String: AcceptedPool], peers: [ConfiguredPeer], sources: ConfigurationSources
  ) -> [ConfigurationWarning] {
    let hasPeers = !peers.isEmpty || sources.bgpPeers?.isEmpty != true
    let sorted = pools.values.sorted { $0.configured.name < $1.configured.name }
    return sorted.flatMap(\.addressWarnings) + sorted.flatMap(\.ownershipWarnings)
      + sorted.compactMap { $0.unadvertisedFamilyWarning(peers: peers) }
      + sorted.compactMap { pool in
        guard !sources.areSpeakersDisabled else { return nil }
        let configured = pool.configured
        let isUnadvertised =
          configured.l2Advertisements.isEmpty && configured.bgpAdvertisements.isEmpty
        if pool.isSelectableByAdvertisements, isUnadvertised {
          return ConfigurationWarning(
            object: configured.source, reason: .poolNotAdvertised,
            "no advertisement selects this pool, so its addresses are not announced: create an L2Advertisement or a BGPAdvertisement"
          )
        }
        if pool.isSelectableByAdvertisements, let entry = pool.legacyEntry?.source,
          pool.advertisementSources.allSatisfy({ $0 == entry })
        {
          return ConfigurationWarning(
            object: configured.source, reason: .poolNotAdvertised,
            "this pool is advertised only by \(entry): create an L2Advertisement or a BGPAdvertisement before you delete the legacy definition"
          )
        }
        if let legacy = pool.legacyEntry?.pool, legacy.protocol == .bgp, !isUnadvertised, !hasPeers
        {
          return ConfigurationWarning(
            object: configured.source, reason: .noPeer,
            "no BGP peer is configured, so the addresses are not advertised to any router: add a peer"
          )
        }
        return nil
      }
  }
}

extension AcceptedPool {
  fileprivate var addressWarnings: [ConfigurationWarning] {
    let object = configured.source
    let field = object.isConfigMap ? "addresses" : "spec.addresses"
    return version.pool.suspiciousAddresses.map { index, message in
      ConfigurationWarning(
        object: object, reason: .suspiciousAddresses, "\(field)[\(index)]: \(message)")
    }
  }

  /// Returns a warning if an address family of the pool is announced neither over BGP nor on layer 2.
  fileprivate func unadvertisedFamilyWarning(peers: [ConfiguredPeer]) -> ConfigurationWarning? {
    guard configured.l2Advertisements.isEmpty else { return nil }
    let selectedPeers = peers.filter { peer in
      configured.bgpAdvertisements.contains { $0.selectsPeer(peer.name) }
    }
    let missing = configured.families.subtracting(selectedPeers.flatMap(\.families))
    guard let peer = selectedPeers.first, let family = missing.first else { return nil }
    return ConfigurationWarning(
      object: configured.source, reason: .familyNotCarried,
      "the pool's \(family) addresses are not advertised to any router: set spec.dualStackAddressFamily to true in \(peer.source), or add a BGPPeer with an \(family) address"
    )
  }

  /// Warnings about advertisements that apply to the same Services but have different ownership settings. Each pair of
  /// objects is reported once per pool.
  fileprivate var ownershipWarnings: [ConfigurationWarning] {
    var warnings: [ConfigurationWarning] = []
    let advertisements = configured.l2Advertisements
    for (index, advertisement) in advertisements.enumerated() {
      if !advertisement.respondsToAddressResolution, advertisement.floatingIPHook == nil {
        warnings.append(
          ConfigurationWarning(
            object: advertisement.source, reason: .nothingMovesAddresses,
            "spec.extensions.addressResolution is Disabled and no floatingIPHook is set, so clients cannot reach the addresses: add a floatingIPHook, or remove addressResolution"
          ))
      }
      let conflicts = advertisements[..<index].lazy.compactMap { other in
        other.ownershipConflict(with: advertisement).map { (other, $0) }
      }
      guard let (other, consequence) = conflicts.first else { continue }
      warnings.append(
        ConfigurationWarning(
          object: advertisement.source, reason: .differentOwnership,
          "\(other.source) selects the same Services in pool \"\(configured.name)\" with different spec.extensions, so \(consequence): use the same settings in both advertisements"
        ))
    }
    return warnings
  }
}

extension ConfiguredL2Advertisement {
  /// Describes what happens when two advertisements with different ownership settings apply to the same Services.
  fileprivate func ownershipConflict(with other: Self) -> String? {
    guard source != other.source, overlaps(other) else { return nil }
    if isBalanced != other.isBalanced { return "placement: Hash applies" }
    if respondsToAddressResolution != other.respondsToAddressResolution {
      return "nodes respond to ARP and NDP requests"
    }
    guard let floatingIPHook, let otherHook = other.floatingIPHook, floatingIPHook != otherHook
    else { return nil }
    return "only the floatingIPHook of the first advertisement is called"
  }

  /// Returns whether both advertisements can apply to the same Service. Different selectors are assumed to select
  /// different Services.
  private func overlaps(_ other: Self) -> Bool {
    serviceSelectors.isEmpty || other.serviceSelectors.isEmpty
      || serviceSelectors == other.serviceSelectors
  }
}

extension PoolSelection {
  /// Returns warnings for pool names that do not exist or are inherited, and for selectors that match no pool.
  ///
  /// - Parameter stored: The names of all IPAddressPools, including invalid ones.
  func warnings(
    for object: ConfigurationObject, selected: [String], pools: [String: AcceptedPool],
    stored: Set<String>
  ) -> [ConfigurationWarning] {
    var warnings: [ConfigurationWarning] = []
    for name in names {
      if let pool = pools[name] {
        guard !pool.isSelectableByAdvertisements else { continue }
        warnings.append(
          ConfigurationWarning(
            object: object, reason: .selfAnnouncedPool,
            "pool \"\(name)\" is already advertised by its own definition in \(pool.configured.source): remove the name from spec.ipAddressPools"
          ))
      } else if !stored.contains(name) {
        warnings.append(
          ConfigurationWarning(
            object: object, reason: .unknownPool,
            "pool \"\(name)\" does not exist: correct the name in spec.ipAddressPools, or create the pool"
          ))
      }
    }
    for name in selected.sorted() {
      guard let pool = pools[name],
        let inherited = pool.configured.inheritedNames.first(where: names.contains),
        !selects(name: name, labels: pool.version.pool.labels)
      else { continue }
      warnings.append(
        ConfigurationWarning(
          object: object, reason: .inheritedAdvertisement,
          "the advertisement applies to pool \"\(name)\" only because that pool replaces \"\(inherited)\": add \"\(name)\" to spec.ipAddressPools, or remove \"\(inherited)\" from the pool's spec.extensions.replaces"
        ))
    }
    if selected.isEmpty, !selectors.isEmpty {
      warnings.append(
        ConfigurationWarning(
          object: object, reason: .noPoolSelected,
          "spec.ipAddressPoolSelectors does not match any pool: correct the selectors, or label a pool"
        ))
    }
    return warnings
  }
}

extension NodeSelection {
  /// Returns a warning if the node selectors of an advertisement or peer match no node.
  mutating func warnings(
    for object: ConfigurationObject, selectors: [LabelSelector],
    consequence: String = "the advertisement has no effect"
  ) -> [ConfigurationWarning] {
    guard matchesNoNode(selectors) else { return [] }
    let field = object.isConfigMap ? "node-selectors" : "spec.nodeSelectors"
    return [
      ConfigurationWarning(
        object: object, reason: .noNodeSelected,
        "\(field) does not match any node, so \(consequence): correct the selectors, or label a node"
      )
    ]
  }
}

extension ValidatedConfiguration {
  /// Returns warnings if an advertisement lists interfaces that are missing or unusable on a selected node.
  ///
  /// - Parameters:
  ///   - node: The node's name, used in the message.
  ///   - labels: The node's labels.
  ///   - interfaces: All of the node's interfaces, except the excluded ones.
  ///   - unusable: The unusable interfaces, each with the reason.
  package func interfaceWarnings(
    node: String, labels: [String: String], interfaces: Set<String>,
    unusable: [String: String] = [:]
  ) -> [ConfigurationWarning] {
    var warnings: [ConfigurationWarning] = []
    var seen: Set<ConfigurationObject> = []
    for advertisement in pools.lazy.flatMap(\.l2Advertisements) {
      guard advertisement.selectsNode(labels: labels), seen.insert(advertisement.source).inserted
      else { continue }
      let reasons = advertisement.interfaces.map { name in
        interfaces.contains(name) ? unusable[name] : "the node has no interface \"\(name)\""
      }
      let hasUsableInterface = reasons.isEmpty || reasons.contains(nil)
      guard hasUsableInterface else {
        let reason = reasons.compactMap(\.self).joined(separator: ", and ")
        warnings.append(
          ConfigurationWarning(
            object: advertisement.source, reason: .noInterface,
            "node \(node) cannot announce addresses for this advertisement because \(reason): correct spec.interfaces, or select other nodes"
          ))
        continue
      }
      for case (let name, let reason?) in zip(advertisement.interfaces, reasons) {
        warnings.append(
          ConfigurationWarning(
            object: advertisement.source, reason: .unknownInterface,
            field: Self.interfaceField(name),
            "node \(node) cannot use a listed interface because \(reason): correct spec.interfaces, unless the interface is meant for other nodes"
          ))
      }
    }
    return warnings
  }

  /// Returns the field of an L2Advertisement that a warning about one of its interfaces names.
  package static func interfaceField(_ name: String) -> String { "spec.interfaces[\(name)]" }
}
