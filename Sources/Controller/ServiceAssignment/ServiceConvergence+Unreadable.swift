package import ClusterConfiguration
import CompactCollections
package import IPAllocation
package import KubernetesAPI

/// The rules that protect addresses while a Service or the record of retained addresses cannot be read.
extension ServiceConvergence {
  /// Keeps other Services from getting the addresses in the status of a Service that cannot be decoded. This lasts
  /// until the Service is passed to ``converge(_:now:)`` or ``forget(_:now:)``.
  package mutating func withholdAddresses(_ ingressIPs: [String], ofUnreadable metadata: ObjectMeta)
  {
    var status = Service.Status()
    status.loadBalancer = Service.LoadBalancerStatus(
      ingress: ingressIPs.map { Service.LoadBalancerIngress(ip: $0) })
    let service = Service(metadata: metadata, spec: nil, status: status)
    let order = creationOrder(of: service)
    records[order.key, default: Record(creationOrder: order)].listedAddresses.include(service)
    pendingRequests[order.key] = nil
    withholdListedAddresses(of: order.key)
  }

  /// Restarts the retention period of a Service that has existed until now, but has no claim because it is unreadable.
  package mutating func renewRetention(of service: NamespacedName, now: Timestamp) {
    guard let addresses = allocator.retentions[ServiceKey(service)]?.addresses else { return }
    let entry = RetainedAddresses(service: service, addresses: addresses, retainedSince: now)
    restoreRetentions([entry], now: now)
  }

  /// Returns whether the Service has new, unwritten addresses from a pool with `retainFor`. Until the retentions are
  /// restored, these addresses may be retained for another Service.
  package func mayTakeRetainedAddresses(_ key: ServiceKey) -> Bool {
    records[key]?.needsStatusWrite == true && retainableAddresses(of: key) != nil
  }

  /// Undoes a claim that has not been written, without retaining its addresses.
  package mutating func withdrawClaim(of key: ServiceKey) {
    allocator.release(key)
    allocator.setLingeringAddresses([], of: key)
    pendingRequests[key] = nil
    records[key] = nil
  }

  /// Restores retentions after the first configuration has been applied. Existing claims and retentions take precedence.
  ///
  /// - Parameter withdrawsClaims: Whether to undo the claims for which ``mayTakeRetainedAddresses(_:)`` is true. The
  ///   caller must not have tried to write them.
  /// - Returns: The Services whose claims were undone. The caller must adopt and reconcile them.
  package mutating func restoreRetentions(
    _ entries: [RetainedAddresses], withdrawsClaims: Bool, now: Timestamp
  )
    -> [ServiceKey]
  {
    let withdrawn = records.values.map(\.creationOrder).sorted().map(\.key)
      .filter { withdrawsClaims && mayTakeRetainedAddresses($0) }
    for key in withdrawn { withdrawClaim(of: key) }
    restoreRetentions(
      entries.filter {
        $0.kind != .retained || allocator.retentions[ServiceKey($0.service)] == nil
      },
      now: now)
    return withdrawn
  }
}
