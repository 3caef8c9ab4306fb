package import NetworkAddresses

// MARK: - Addresses that a status may still list

extension Allocator {
  /// Records the addresses that a Service's status may list although the Service has no claim on them. They are not
  /// allocated to other Services, not even for sharing. Existing claims and ``assign(_:to:)`` are not affected.
  package mutating func setLingeringAddresses(_ addresses: [IPAddress], of service: ServiceKey) {
    guard !addresses.isEmpty || !lingeringAddresses.isEmpty else { return }
    let old = lingeringAddresses[service] ?? []
    guard addresses != old else { return }
    lingeringAddresses[service] = addresses.isEmpty ? nil : addresses
    withhold(addresses, insteadOf: old, for: service, in: \.lingeringServices)
  }

  /// Returns an error if another Service's status may still list the address, or if the address is the replacement of
  /// other Services only. Services that have the same replacement do not block each other.
  func handoverError(for address: IPAddress, to service: ServiceKey) -> AllocationError? {
    guard !lingeringAddresses.isEmpty || !replacements.isEmpty else { return nil }
    let replacing = replacingServices[address]
    let peers = replacing.contains(service) ? replacing : [service]
    if let other = lingeringServices[address].subtracting(peers).min() {
      return .lingering(address, on: other)
    }
    return replacing.subtracting(peers).min().map { .setAside(address, for: $0) }
  }
}

// MARK: - Addresses that Services are about to move to

extension Allocator {
  /// Returns the addresses that are set aside for the Service.
  package func replacement(for service: ServiceKey) -> [IPAddress] { replacements[service] ?? [] }

  /// Returns whether the status of a Service that does not move to it may still list an address of the replacement.
  package func isReplacementLingering(for service: ServiceKey) -> Bool {
    replacement(for: service).contains {
      !lingeringServices[$0].isSubset(of: replacingServices[$0])
    }
  }

  /// Returns the Services for which the address is set aside.
  package func services(movingTo address: IPAddress) -> Set<ServiceKey> {
    replacingServices[address]
  }

  /// Sets addresses aside for the Service's next ``allocate(_:)``, which prefers them. They are not allocated to other
  /// Services, not even for sharing. Existing claims and ``assign(_:to:)`` are not affected.
  ///
  /// The caller must ensure that Services with the same replacement can share it.
  package mutating func setReplacement(_ addresses: [IPAddress], for service: ServiceKey) {
    let old = replacement(for: service)
    guard addresses != old else { return }
    replacements[service] = addresses.isEmpty ? nil : addresses
    withhold(addresses, insteadOf: old, for: service, in: \.replacingServices)
  }

  /// Updates a Service's entries in an index of addresses that other Services can neither get nor share.
  private mutating func withhold(
    _ addresses: [IPAddress], insteadOf old: [IPAddress], for service: ServiceKey,
    in index: WritableKeyPath<Allocator, AddressIndex>
  ) {
    for address in addresses {
      self[keyPath: index].insert(service, at: address)
      block(address)
    }
    for address in old where !addresses.contains(address) {
      self[keyPath: index].remove(service, at: address)
      unblock(address)
      // Other Services may be waiting to share the address or to move to it.
      let isAwaited = holders.isShareable(address) || !replacingServices[address].isEmpty
      if isAwaited { availabilityGeneration += 1 }
    }
  }
}

// MARK: - Addresses that other controllers assign

extension Allocator {
  /// The addresses that a Service uses without an allocation, such as its `externalIPs`. Includes the Service's labels
  /// for matching pool selectors.
  struct ExternalUse: Sendable, Equatable {
    var addresses: [IPAddress]
    var labels: [String: String]
  }

  /// Records the addresses that a Service uses without an allocation, such as its `externalIPs`.
  ///
  /// If this Service is allowed to use an address's pool, the address is not allocated to other Services. Existing
  /// claims are not affected.
  package mutating func setExternalUse(
    _ addresses: [IPAddress], by service: ServiceKey, labels: [String: String] = [:]
  ) {
    let new = addresses.isEmpty ? nil : ExternalUse(addresses: addresses, labels: labels)
    let old = externalUses[service]
    guard new != old else { return }
    externalUses[service] = new
    for address in old?.addresses ?? [] {
      externalUsers.remove(service, at: address)
      unblock(address)
    }
    if let new { indexExternalUse(new, by: service) }
  }

  mutating func indexExternalUse(_ use: ExternalUse, by service: ServiceKey) {
    for address in use.addresses {
      guard let slot = table.slot(of: address) else { continue }
      let allocation = table.pool(table.pool(of: slot)).serviceAllocation
      guard allocation?.matches(namespace: service.namespace) ?? true,
        allocation?.matches(labels: use.labels) ?? true
      else { continue }
      externalUsers.insert(service, at: address)
      block(address)
    }
  }

  /// Throws if another Service is moving from or to an address, or if an unclaimed address is retained for another
  /// Service or is used externally by another Service. The Service's own replacement counts as claimed.
  ///
  /// - Parameter isRequested: Whether the Service requests the address explicitly. Such a request overrides a retention
  ///   for the same namespace.
  func checkNotWithheld(
    _ address: IPAddress, from service: ServiceKey, isRequested: Bool
  ) throws(AllocationError) {
    if let error = handoverError(for: address, to: service) { throw error }
    guard !replacingServices[address].contains(service) else { return }
    let (retaining, users) = (retainingServices[address], externalUsers[address])
    guard !retaining.contains(service), services(on: address).isEmpty else { return }
    if let other = retaining.filter({ !isRequested || $0.namespace != service.namespace }).min() {
      throw .retained(address, for: other)
    }
    if let user = users.min(), !users.contains(service) { throw .usedExternally(address, by: user) }
  }
}
