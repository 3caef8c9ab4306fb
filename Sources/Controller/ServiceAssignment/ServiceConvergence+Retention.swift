package import ClusterConfiguration
import CompactCollections
import IPAllocation
package import KubernetesAPI
import NetworkAddresses

/// The rules that remember the addresses that a Service has released, in case it needs them again or is recreated.
extension ServiceConvergence {
  /// The number of bytes that the entries may use. A ConfigMap holds 1 MiB.
  private static let retentionCapacity = 1_000_000

  /// Forgets the releases that do not fit into the ConfigMap, and returns the entries to store.
  ///
  /// The namespace that uses the most space gives up entries first, so one tenant cannot displace those of another. It
  /// gives up its oldest preferences, then its oldest retentions, and then the entries of existing Services.
  ///
  /// - Parameter includesAllServices: Whether to add all existing Services, as far as there is room for them.
  package mutating func limitRetentions(includesAllServices: Bool = false) -> [RetainedAddresses] {
    var entries = limiting(retainedAddresses)
    guard includesAllServices else { return entries }
    var totalSize = entries.reduce(0) { $0 + $1.storedSize }
    for key in records.keys.sorted() where retainableAddresses(of: key) == nil {
      guard let addresses = allocator.assignment(of: key)?.addresses else { continue }
      let entry = RetainedAddresses(
        service: key.namespacedName, addresses: addresses, retainedSince: nil, kind: .preferred)
      totalSize += entry.storedSize
      if totalSize <= Self.retentionCapacity { entries.append(entry) }
    }
    return entries
  }

  private mutating func limiting(_ entries: [RetainedAddresses]) -> [RetainedAddresses] {
    guard entries.reduce(0, { $0 + $1.storedSize }) > Self.retentionCapacity else { return entries }
    var ranked: [(namespaceSize: Int, entry: RetainedAddresses)] = []
    var namespaceSizes: [String: Int] = [:]
    for entry in entries.sorted(by: { $0.importance > $1.importance }) {
      let size = namespaceSizes[entry.service.namespace, default: 0] + entry.storedSize
      namespaceSizes[entry.service.namespace] = size
      ranked.append((size, entry))
    }
    ranked.sort { ($0.namespaceSize, $0.entry.service) < ($1.namespaceSize, $1.entry.service) }
    var totalSize = 0
    var stored: [RetainedAddresses] = []
    for (_, entry) in ranked {
      totalSize += entry.storedSize
      if totalSize <= Self.retentionCapacity {
        stored.append(entry)
      } else {
        forgetRetention(entry)
      }
    }
    return stored
  }

  /// The entries for all retentions and releases, and for the existing Services whose pool retains addresses.
  var retainedAddresses: [RetainedAddresses] {
    var entries = allocator.retentions.values.map { retention in
      RetainedAddresses(
        service: retention.service.namespacedName, addresses: retention.addresses,
        retainedSince: Self.epoch.advanced(by: retention.deletionTime))
    }
    for (key, releases) in allocator.releases {
      let retained = allocator.retentions[key]?.addresses ?? []
      entries += releases.filter { $0.isRestored || !$0.addresses.allSatisfy(retained.contains) }
        .map {
          RetainedAddresses(
            service: key.namespacedName, addresses: $0.addresses,
            retainedSince: Self.epoch.advanced(by: $0.time),
            kind: $0.isRestored ? .restored : .preferred)
        }
    }
    guard configuration.pools.contains(where: { $0.extensions.retainFor != nil }) else {
      return entries
    }
    return entries
      + records.keys.compactMap { key in
        retainableAddresses(of: key).map {
          RetainedAddresses(service: key.namespacedName, addresses: $0, retainedSince: nil)
        }
      }
  }

  /// Ends the retentions and releases that have expired, and returns the time until the next one expires.
  package mutating func expireRetentions(now: Timestamp?) -> Duration? {
    guard let time = now?.duration(since: Self.epoch) else { return nil }
    return allocator.expireReleases(now: time).map { $0 - time }
  }

  /// Treats the addresses of an entry as if its Service had never had them.
  package mutating func forgetRetention(_ entry: RetainedAddresses) {
    let key = ServiceKey(entry.service)
    if entry.kind == .retained { allocator.endRetention(of: key) }
    allocator.forgetRelease(of: entry.addresses, by: key)
  }

  /// Returns whether the ConfigMap may keep an entry that the controller has forgotten. That saves a write when a Service
  /// gets a released address. The next controller discards the entry when it adopts that Service.
  ///
  /// The exception is a Service with a sharing key, which the next controller would treat as a former sharer. The entry
  /// must then be removed if it would let a Service of another namespace join.
  package func mayKeepForgotten(_ entry: RetainedAddresses, at now: Timestamp) -> Bool {
    let isCurrent = entry.retainedSince.map {
      entry.kind == .preferred && now.duration(since: $0) < Release.lifetime
    }
    return isCurrent != false
      && !entry.addresses.contains {
        allocator.isShareable($0, onlyOutside: entry.service.namespace)
      }
  }

  /// Adds entries of the ConfigMap. They have no effect on the addresses that Services hold, or that ``adopt(_:now:)`` then
  /// claims for them.
  package mutating func restoreRetentions(_ entries: [RetainedAddresses], now: Timestamp?) {
    let latest = releaseTime(now)
    for entry in entries {
      let key = ServiceKey(entry.service)
      let time = entry.retainedSince?.duration(since: Self.epoch) ?? latest
      if entry.kind == .retained {
        allocator.retain(
          Retention(service: key, addresses: entry.addresses, deletionTime: time),
          isRestored: entry.retainedSince == nil)
      } else {
        allocator.recordRelease(
          of: entry.addresses, by: key, at: time, isRestored: entry.kind == .restored)
      }
    }
  }

  /// Releases the addresses of a Service that no longer needs them, and retains them if their pool sets `retainFor`.
  mutating func releaseAndRetain(_ key: ServiceKey, now: Timestamp?) {
    let isRetained = retainableAddresses(of: key) != nil
    let claimed = allocator.release(key)?.addresses ?? []
    let listed = records[key]?.listedAddresses.all ?? []
    records[key]?.listedAddresses = ListedAddresses()
    recordRelease(of: listed.filter { !claimed.contains($0) }, by: key, now: now)
    if isRetained {
      allocator.retain(
        Retention(service: key, addresses: claimed, deletionTime: releaseTime(now)))
    } else if !claimed.isEmpty {
      allocator.recordRelease(of: claimed, by: key, at: releaseTime(now))
    }
    allocator.setLingeringAddresses([], of: key)
    endDisplacement(of: key)
    pendingRequests[key] = nil
    records[key] = nil
  }

  /// Records the release of the addresses that the Service's status may have listed, and no longer does. The addresses
  /// of other load balancers are ignored.
  mutating func recordRelease(of previous: [IPAddress], by key: ServiceKey, now: Timestamp?) {
    guard let record = records[key] else { return }
    let released = previous.filter { address in
      !record.listedAddresses.all.contains(address)
        && (allocator.pool(of: address) != nil || record.formerAddresses.contains(address))
    }
    guard !released.isEmpty else { return }
    allocator.recordRelease(of: released, by: key, at: releaseTime(now))
  }

  /// Retains the addresses that Services lost when a pool with `retainFor` was deleted. Backup and GitOps tools may
  /// delete a pool before its Services. A retention ends as soon as its Service gets any address.
  mutating func retain(_ lostClaims: [Allocator.LostClaim], from before: Allocator, now: Timestamp?)
  {
    for loss in lostClaims where before.retentionPeriod(of: loss.addresses) != nil {
      guard case .notInAnyPool = loss.cause else { continue }
      allocator.retain(
        Retention(service: loss.service, addresses: loss.addresses, deletionTime: releaseTime(now)))
    }
  }

  /// Returns an event for each retention that ended because its addresses were assigned to the requesting Service.
  func retentionOverrideEvents(for request: ServiceRequest) -> [ServiceEvent] {
    let cause =
      request.requestedAddresses.isEmpty
      ? "the pool has no free addresses" : "this Service requests it"
    return (allocator.displacedRetentions[request.service] ?? []).map { retention in
      ServiceEvent(
        .retentionOverridden,
        "\(retention.addresses.commaSeparated) is no longer retained for the deleted Service \(retention.service), because \(cause)"
      )
    }
  }

  func retainableAddresses(of key: ServiceKey) -> [IPAddress]? {
    guard let addresses = allocator.assignment(of: key)?.addresses,
      allocator.retentionPeriod(of: addresses) != nil
    else { return nil }
    return addresses
  }

  private static let epoch = Timestamp(seconds: 0)

  /// The time to record for a release. A dry run has no clock, so its releases follow all known ones.
  private func releaseTime(_ now: Timestamp?) -> Duration {
    now?.duration(since: Self.epoch) ?? allocator.latestReleaseTime + .microseconds(1)
  }
}

extension RetainedAddresses {
  /// The size in bytes, including the framing of a map entry in protobuf.
  fileprivate var storedSize: Int { key.utf8.count + value.utf8.count + 8 }

  /// Sorts the entries that are given up first before the others.
  fileprivate var importance: (Int, Int64, NamespacedName) {
    (kind == .retained ? 1 : 0, retainedSince?.microseconds ?? .max, service)
  }
}
