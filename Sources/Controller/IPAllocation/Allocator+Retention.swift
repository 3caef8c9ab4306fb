import Algorithms
package import NetworkAddresses

/// The addresses of a deleted Service, retained in case it is recreated with the same namespace and name.
package struct Retention: Sendable, Hashable {
  package var service: ServiceKey
  package var addresses: [IPAddress]
  /// The time at which the Service was deleted, measured from the Unix epoch.
  package var deletionTime: Duration

  package init(service: ServiceKey, addresses: [IPAddress], deletionTime: Duration) {
    self.service = service
    self.addresses = addresses
    self.deletionTime = deletionTime
  }
}

/// The Services that are associated with each address.
struct AddressIndex: Sendable {
  private var services: [IPAddress: Set<ServiceKey>] = [:]

  var addresses: some Collection<IPAddress> { services.keys }

  subscript(address: IPAddress) -> Set<ServiceKey> { services[address] ?? [] }

  mutating func insert(_ service: ServiceKey, at address: IPAddress) {
    services[address, default: []].insert(service)
  }

  mutating func remove(_ service: ServiceKey, at address: IPAddress) {
    services[address]?.remove(service)
    if services[address]?.isEmpty == true { services[address] = nil }
  }
}

// MARK: - Retained addresses

extension Allocator {
  /// The retention period for addresses that are no longer in any pool. They are kept in case the pool is restored.
  private static let retentionPeriodWithoutPool = Duration.seconds(30 * 86_400)

  /// Reserves addresses for a Service that currently has none. The retention ends when the Service gets any address.
  package mutating func retain(_ retention: Retention) {
    endRetention(of: retention.service)
    retentions[retention.service] = retention
    for address in retention.addresses {
      retainingServices.insert(retention.service, at: address)
      block(address)
    }
  }

  /// Releases the addresses that are retained for the Service.
  @discardableResult
  package mutating func endRetention(of service: ServiceKey) -> Retention? {
    guard let retention = retentions.removeValue(forKey: service) else { return nil }
    for address in retention.addresses {
      retainingServices.remove(service, at: address)
      unblock(address)
    }
    return retention
  }

  /// Returns the retention period of the pool that contains these addresses, or `nil` if there is no such pool or
  /// the pool does not retain addresses.
  package func retentionPeriod(of addresses: [IPAddress]) -> Duration? {
    addresses.first.flatMap { table.slot(of: $0) }.flatMap {
      table.pool(table.pool(of: $0)).retainFor
    }
  }

  /// Returns when a retention ends, measured from the Unix epoch.
  package func expiry(of retention: Retention) -> Duration {
    let hasPool = retention.addresses.first.flatMap { table.slot(of: $0) } != nil
    let period =
      hasPool ? retentionPeriod(of: retention.addresses) : Self.retentionPeriodWithoutPool
    return retention.deletionTime + (period ?? .zero)
  }

  /// Ends the retentions that expire at or before `now`, which is measured from the Unix epoch.
  package mutating func expireRetentions(now: Duration) {
    for retention in retentions.values where expiry(of: retention) <= now {
      endRetention(of: retention.service)
    }
  }

  /// Returns the other Services' retentions that would be canceled by a new claim on these addresses.
  func retentions(displacedBy service: ServiceKey, taking addresses: [IPAddress]) -> [Retention] {
    guard !retentions.isEmpty else { return [] }
    // Skip addresses that are also retained for this Service or that other Services still hold. Taking such a shared
    // address does not cancel the retentions of other Services.
    let taken = addresses.filter {
      !retainingServices[$0].contains(service) && services(on: $0).isEmpty
    }
    return Set(taken.flatMap { retainingServices[$0] }).sorted().compactMap { retentions[$0] }
  }

  /// Returns a placement that uses the longest-retained addresses of the Service's own namespace. This is the fallback
  /// when no pool has enough free addresses. The addresses of other namespaces are never used, because a tenant could
  /// otherwise get them by filling the pool.
  func placementFromRetainedAddresses(for request: ServiceRequest) -> Placement? {
    // Filter before sorting: a Service that keeps failing typically cannot use any retained address.
    let candidates = retentions.values.compactMap { retention in
      let slots = retention.addresses.compactMap { address -> PoolSlot? in
        guard retention.service.namespace == request.service.namespace,
          externalUsers[address].isEmpty,
          (try? checkNotWithheld(address, from: request.service, isRequested: true)) != nil
        else { return nil }
        return selectableSlot(of: address, for: request)
      }
      return slots.isEmpty
        ? nil : (order: (retention.deletionTime, retention.service), slots: slots)
    }
    let slots = candidates.sorted { $0.order < $1.order }.flatMap(\.slots)
    for pool in slots.map({ table.pool(of: $0) }).uniqued() {
      let found = request.families.families.compactMap { family in
        firstAvailableSlot(for: request, in: pool, family)
          ?? slots.first { table.pool(of: $0) == pool && table.address(at: $0).family == family }
      }
      if let placement = Placement(found), hasRequiredFamilies(placement, for: request) {
        return placement
      }
    }
    return nil
  }

  /// Returns an error that names the oldest retention whose release would give the Service an address.
  func retentionError(for request: ServiceRequest) -> AllocationError? {
    var oldest: (retention: Retention, address: IPAddress)?
    for retention in retentions.values
    where retention.service.namespace != request.service.namespace {
      if let known = oldest?.retention,
        (known.deletionTime, known.service) < (retention.deletionTime, retention.service)
      {
        continue
      }
      let address = retention.addresses.first { selectableSlot(of: $0, for: request) != nil }
      if let address { oldest = (retention, address) }
    }
    return oldest.map { .retained($0.address, for: $0.retention.service) }
  }
}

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
