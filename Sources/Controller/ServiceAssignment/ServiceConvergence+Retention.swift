package import ClusterConfiguration
import CompactCollections
import IPAllocation
package import KubernetesAPI
import NetworkAddresses

/// The rules that retain a deleted Service's addresses in case it is recreated.
extension ServiceConvergence {
  /// The number of bytes that the entries may use. A ConfigMap holds 1 MiB.
  private static let retentionCapacity = 1_000_000

  /// Ends the retentions that do not fit into the ConfigMap, and returns the entries to store.
  ///
  /// The namespace that uses the most space gives up entries first, so one tenant cannot displace those of another. It
  /// gives up its oldest retentions, and then the entries of existing Services.
  package mutating func limitRetentions() -> [RetainedAddresses] {
    let entries = retainedAddresses
    guard entries.reduce(0, { $0 + $1.storedSize }) > Self.retentionCapacity else { return entries }
    var ranked: [(namespaceSize: Int, entry: RetainedAddresses)] = []
    var namespaceSizes: [String: Int] = [:]
    for entry in entries.sorted(by: { $0.recency > $1.recency }) {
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
        endRetention(of: entry.service)
      }
    }
    return stored
  }

  /// The entries for all retentions, and for the existing Services whose pool retains addresses.
  var retainedAddresses: [RetainedAddresses] {
    let deleted = allocator.retentions.values.map { retention in
      RetainedAddresses(
        service: retention.service.namespacedName, addresses: retention.addresses,
        retainedSince: Timestamp(seconds: retention.deletionTime.components.seconds))
    }
    guard configuration.pools.contains(where: { $0.extensions.retainFor != nil }) else {
      return deleted
    }
    return deleted
      + records.keys.compactMap { key in
        retainableAddresses(of: key).map {
          RetainedAddresses(service: key.namespacedName, addresses: $0, retainedSince: nil)
        }
      }
  }

  /// Ends the retentions that have expired, and returns the time until the next one expires.
  package mutating func expireRetentions() -> Duration? {
    guard now != nil else { return nil }
    allocator.expireRetentions(now: timeSinceEpoch)
    return allocator.retentions.values.map { allocator.expiry(of: $0) - timeSinceEpoch }.min()
  }

  /// Releases the addresses retained for a deleted Service.
  package mutating func endRetention(of service: NamespacedName) {
    allocator.endRetention(of: ServiceKey(service))
  }

  /// Restores the retentions stored in the ConfigMap. ``adopt(_:)`` then ends the retentions of the Services that still
  /// exist.
  mutating func restoreRetentions(_ entries: [RetainedAddresses]) {
    for entry in entries {
      allocator.retain(
        Retention(
          service: ServiceKey(entry.service), addresses: entry.addresses,
          deletionTime: entry.retainedSince.map { .seconds($0.seconds) } ?? timeSinceEpoch))
    }
  }

  /// Releases the addresses of a Service that no longer needs them, and retains them if their pool sets `retainFor`.
  mutating func releaseAndRetain(_ key: ServiceKey) {
    let addresses = retainableAddresses(of: key)
    allocator.release(key)
    allocator.setLingeringAddresses([], of: key)
    endDisplacement(of: key)
    pendingRequests[key] = nil
    records[key] = nil
    guard let addresses else { return }
    allocator.retain(Retention(service: key, addresses: addresses, deletionTime: timeSinceEpoch))
  }

  /// Retains the addresses that Services lost when a pool with `retainFor` was deleted. Backup and GitOps tools may
  /// delete a pool before its Services. A retention ends as soon as its Service gets any address.
  mutating func retain(_ lostClaims: [Allocator.LostClaim], from before: Allocator) {
    for loss in lostClaims where before.retentionPeriod(of: loss.addresses) != nil {
      guard case .notInAnyPool = loss.cause else { continue }
      allocator.retain(
        Retention(service: loss.service, addresses: loss.addresses, deletionTime: timeSinceEpoch))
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

  private var timeSinceEpoch: Duration { .seconds(now?.seconds ?? 0) }
}

extension RetainedAddresses {
  /// The size in bytes, including the framing of a map entry in protobuf.
  fileprivate var storedSize: Int { key.utf8.count + value.utf8.count + 8 }

  fileprivate var recency: (Int64, NamespacedName) { (retainedSince?.seconds ?? .max, service) }
}
