import KubernetesAPI
package import MetalLBAPI
package import NetworkAddresses

/// An `IPAddressPool` that is valid on its own.
package struct ParsedPool: Sendable, Hashable {
  package var name: String
  package var labels: [String: String]
  package var ranges: [AddressRange]
  /// Each range as written in the source object.
  package var notations: [String]
  package var autoAssign: Bool
  package var avoidBuggyIPs: Bool
  package var serviceAllocation: IPAddressPool.ServiceAllocation?
  package var extensions = ConfiguredPool.Extensions()
  /// The names in `spec.extensions.replaces`.
  var replaces: [String]

  /// Validates a pool on its own, without considering other objects.
  /// - Throws: The first error, in field order.
  package init(_ pool: IPAddressPool) throws(FieldError) {
    guard !pool.metadata.name.isEmpty else {
      throw FieldError(
        .missingName, field: "metadata.name", "the pool has no name: specify a name")
    }
    guard !pool.spec.addresses.isEmpty else {
      throw FieldError(
        .noAddresses, field: "spec.addresses",
        "the pool has no addresses: add a CIDR such as 192.0.2.0/24, or an address range")
    }
    name = pool.metadata.name
    labels = pool.metadata.labels
    ranges = []
    notations = pool.spec.addresses
    autoAssign = pool.spec.autoAssign ?? true
    avoidBuggyIPs = pool.spec.avoidBuggyIPs ?? false
    serviceAllocation = pool.spec.serviceAllocation
    replaces = pool.spec.extensions?.replaces ?? []

    var space = AddressSpace()
    for (index, text) in pool.spec.addresses.enumerated() {
      let field = "spec.addresses[\(index)]"
      let range: AddressRange
      do {
        range = try AddressRange(notation: text)
      } catch {
        throw FieldError(
          .invalidAddress, field: field,
          "invalid CIDR or range \"\(text)\": \(error)")
      }
      if let other = space.claims(overlapping: range).last {
        throw FieldError(
          .overlappingAddresses, field: field,
          "CIDR \"\(text)\" in pool \"\(name)\" overlaps with already defined CIDR \"\(other.notation)\" of the same pool: remove one of them"
        )
      }
      space.insert(AddressSpace.Claim(range: range, notation: text, pool: name))
      ranges.append(range)
    }
    if let serviceAllocation { try Self.check(serviceAllocation) }
    if let specified = pool.spec.extensions {
      extensions = try Self.parse(specified.withoutUnknownValues)
    }
  }

  private static func parse(
    _ specified: IPAddressPool.Extensions
  ) throws(FieldError) -> ConfiguredPool.Extensions {
    var extensions = ConfiguredPool.Extensions()
    if let text = specified.retainFor {
      guard let duration = Duration(goDuration: text), duration >= .zero else {
        throw FieldError(
          .invalidTimer, field: "spec.extensions.retainFor",
          "\"\(text)\" is not a valid duration: use hours, minutes or seconds, such as 24h or 30m")
      }
      extensions.retainFor = duration > .zero ? duration : nil
    }
    extensions.externalIPs = specified.externalIPs.flatMap { .init(rawValue: $0) } ?? .ignore
    extensions.announceForClasses = Set(specified.announceForClasses ?? [])
    extensions.allowsLocalSharing = specified.localSharing == .enabled
    return extensions
  }

  private static func check(
    _ allocation: IPAddressPool.ServiceAllocation
  ) throws(FieldError) {
    let field = "spec.serviceAllocation"
    try checkUnique(
      allocation.namespaces, "namespace", .duplicateNamespace, field: "\(field).namespaces")
    try SelectorValidation.check(
      allocation.namespaceSelectors, field: "\(field).namespaceSelectors")
    try SelectorValidation.check(allocation.serviceSelectors, field: "\(field).serviceSelectors")
  }

  /// Resolves the pool against the given Namespaces. Advertisements are attached later.
  func configuredPool(
    source: ConfigurationObject, namespaces: inout NamespaceSelection
  ) -> ConfiguredPool {
    var pool = ConfiguredPool(
      name: name, source: source, ranges: ranges, autoAssign: autoAssign,
      avoidBuggyIPs: avoidBuggyIPs,
      serviceAllocation: serviceAllocation.map { $0.resolved(in: &namespaces) })
    pool.extensions = extensions
    return pool
  }
}

extension IPAddressPool.ServiceAllocation {
  fileprivate func resolved(
    in existing: inout NamespaceSelection
  ) -> ConfiguredPool.ServiceAllocation {
    var names: Set<String>?
    let (named, selectors) = (namespaces ?? [], namespaceSelectors ?? [])
    if !selectors.isEmpty { names = existing.names(matching: selectors) }
    if !named.isEmpty { names = (names ?? []).union(named) }
    return ConfiguredPool.ServiceAllocation(
      priority: priority ?? 0, namespaces: names, serviceSelectors: serviceSelectors ?? [])
  }
}
