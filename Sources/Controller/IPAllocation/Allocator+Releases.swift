import CompactCollections
package import NetworkAddresses

/// Addresses that a Service gave up at the same time.
///
/// Automatic allocation returns them to a Service with the same namespace and name, if a new Service would get a pool of
/// the same ``Pool/Rank``. Other Services get them only on request, or if no pool of that rank has an unused address.
package struct Release: Sendable, Hashable {
  /// How long a release is remembered.
  package static let lifetime = Duration.seconds(86_400)

  /// The addresses, in the order of the Service's status.
  package var addresses: [IPAddress]
  /// The time of the release, measured from the Unix epoch.
  package var time: Duration
  /// Whether the addresses come from a backup. The Service's next allocation then ignores ranks and `autoAssign`.
  package var isRestored: Bool
}

extension Allocator {
  /// The number of releases that are remembered for one Service, whose owner can cause any number of them.
  private static let maximumReleaseCount = 16

  /// Records that a Service has given up addresses. Ignores those that it still holds, and those that another Service
  /// holds exclusively.
  package mutating func recordRelease(
    of addresses: [IPAddress], by service: ServiceKey, at time: Duration, isRestored: Bool = false
  ) {
    let later = releases[service, default: []].filter { $0.time > time }.flatMap(\.addresses)
    let released = addresses.filter { address in
      !later.contains(address) && claims[service]?.addresses.contains(address) != true
        && !holders.isExclusive(address)
    }
    guard !released.isEmpty else { return }
    forgetRelease(of: released, by: service)
    var all = releases[service] ?? []
    let release = Release(addresses: released, time: time, isRestored: isRestored)
    all.insert(release, at: all.count { $0.time > time })
    releases[service] = all
    latestReleaseTime = max(latestReleaseTime, time)
    for address in released {
      formerHolders.insert(service, at: address, releasedAt: time)
      updateReleaseTime(of: address)
    }
    forgetRelease(of: all.dropFirst(Self.maximumReleaseCount).flatMap(\.addresses), by: service)
  }

  /// Treats addresses as if the Service had never had them. A retention is not affected.
  package mutating func forgetRelease(of addresses: [IPAddress], by service: ServiceKey) {
    guard !releases.isEmpty, var all = releases[service] else { return }
    for index in all.indices { all[index].addresses.removeAll(where: addresses.contains) }
    all.removeAll { $0.addresses.isEmpty }
    releases[service] = all.isEmpty ? nil : all
    for address in addresses {
      formerHolders.remove(service, at: address)
      updateReleaseTime(of: address)
    }
  }

  /// Ends the retentions and forgets the releases that expire at or before `now`, measured from the Unix epoch.
  ///
  /// - Returns: The time of the next expiry.
  package mutating func expireReleases(now: Duration) -> Duration? {
    for retention in retentions.values where expiry(of: retention) <= now {
      endRetention(of: retention.service)
    }
    let oldestTime = now - Release.lifetime
    for (service, all) in releases.filter({ $0.value.contains { $0.time <= oldestTime } }) {
      forgetRelease(of: all.filter { $0.time <= oldestTime }.flatMap(\.addresses), by: service)
    }
    let times = releases.values.compactMap(\.last).map { $0.time + Release.lifetime }
    return (times + retentions.values.map(expiry)).min()
  }

  /// Returns the addresses that the Service had last, in the order of its status.
  package func previousAddresses(for request: ServiceRequest) -> [IPAddress] {
    if let retention = retentions[request.service] { return retention.addresses }
    guard request.preferredAddresses.isEmpty else { return request.preferredAddresses }
    let all = releases[request.service] ?? []
    return (all.first(where: \.isRestored) ?? all.first)?.addresses ?? []
  }

  /// Returns the addresses that a backup lists for the Service, in its annotation or in the record of releases.
  func restoredAddresses(for request: ServiceRequest) -> [IPAddress] {
    let recorded = releases.isEmpty ? [] : releases[request.service] ?? []
    return (request.isRestored ? request.preferredAddresses : [])
      + recorded.filter(\.isRestored).flatMap(\.addresses)
  }

  /// Turns the addresses from a backup into ordinary releases.
  mutating func endRestore(of service: ServiceKey) {
    guard !releases.isEmpty, let all = releases[service] else { return }
    releases[service] = all.map {
      Release(addresses: $0.addresses, time: $0.time, isRestored: false)
    }
  }

  /// Returns all addresses that the Service has released, the most recent first.
  func releasedAddresses(of service: ServiceKey) -> [IPAddress] {
    releases.isEmpty ? [] : releases[service]?.flatMap(\.addresses) ?? []
  }

  /// Forgets the releases of addresses that a Service has claimed. The releases of other Services are kept if
  /// those Services can share the address when they return.
  mutating func forgetReleases(supersededBy claim: Claim, of service: ServiceKey) {
    guard !releases.isEmpty else { return }
    for address in claim.addresses {
      let superseded = claim.sharing == nil ? formerHolders[address] : [service]
      for holder in superseded { forgetRelease(of: [address], by: holder) }
    }
  }

  /// Forgets the releases of the unassigned addresses that a Service gets although they belonged only to others.
  mutating func forgetReleases(of addresses: [IPAddress], takenBy service: ServiceKey) {
    guard !releases.isEmpty else { return }
    for address in addresses
    where !formerHolders.contains(service, at: address) && services(on: address).isEmpty {
      for holder in formerHolders[address] { forgetRelease(of: [address], by: holder) }
    }
  }

  /// Returns whether the address is held by Services with a sharing key, and none of them is in the namespace.
  package func isShareable(_ address: IPAddress, onlyOutside namespace: String) -> Bool {
    holders.isShareable(address) && holders.allSharers(of: address) { $0.namespace != namespace }
  }

  /// Moves a free address to its place in the order of allocation.
  mutating func updateReleaseTime(of address: IPAddress) {
    guard let slot = table.slot(of: address), table.isFree(slot) else { return }
    table.markUsed(slot)
    table.markFree(slot, releasedAt: formerHolders.releaseTime(of: address))
  }
}
