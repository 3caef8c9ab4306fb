import Algorithms
import CompactCollections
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

/// The strict form of a ``Release``: pools with `retainFor` withhold the addresses from other Services for a while.
extension Allocator {
  /// The retention period for addresses that are no longer in any pool. They are kept in case the pool is restored.
  private static let retentionPeriodWithoutPool = Duration.seconds(30 * 86_400)

  /// Records a release, and reserves the addresses if the Service has no others and their pool may set `retainFor`. The
  /// retention ends when the Service gets any address.
  package mutating func retain(_ retention: Retention, isRestored: Bool = false) {
    recordRelease(
      of: retention.addresses, by: retention.service, at: retention.deletionTime,
      isRestored: isRestored)
    guard claims[retention.service] == nil, mayRetain(retention.addresses) else { return }
    endRetention(of: retention.service)
    retentions[retention.service] = retention
    for address in retention.addresses {
      retainingServices.insert(retention.service, at: address)
      block(address)
    }
  }

  /// Returns `false` if the addresses are in a pool without `retainFor`.
  func mayRetain(_ addresses: [IPAddress]) -> Bool {
    addresses.first.flatMap { table.slot(of: $0) } == nil || retentionPeriod(of: addresses) != nil
  }

  /// Lets other Services get the addresses that are retained for the Service. They still count as released.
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
    addresses.first.flatMap { table.pool(containing: $0)?.retainFor }
  }

  /// Returns when a retention ends, measured from the Unix epoch.
  package func expiry(of retention: Retention) -> Duration {
    let pool = retention.addresses.first.flatMap { table.pool(containing: $0) }
    let period = pool == nil ? Self.retentionPeriodWithoutPool : pool?.retainFor
    return retention.deletionTime + (period ?? .zero)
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
