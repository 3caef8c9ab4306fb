import CompactCollections
package import IPAllocation
import KubernetesAPI
import MetalLBAPI

/// The rules that determine which Services a configuration change cannot affect.
extension ServiceConvergence {
  /// Returns whether the last decision for a Service has been written and still holds after ``configure(_:now:)``. A change
  /// to the Service itself always needs a new decision.
  package func isSettled(_ key: ServiceKey) -> Bool {
    guard let record = records[key] else { return false }
    return record.decidingPool != nil && !record.isStatusStale && !record.needsStatusWrite
  }

  /// Returns the Service's pool if the Service has all that it asks for, and refers to nothing outside that pool.
  func decidingPool(of outcome: ServiceDecision.Outcome, _ context: DecisionContext) -> String? {
    guard case .assigned(let assignment) = outcome else { return nil }
    let isSatisfied =
      pendingRequests[context.key] == nil && records[context.key]?.pending.event == nil
    let namesOtherPool = context.intent.annotations.pool ?? assignment.pool != assignment.pool
    let hasExternalIPs = context.service.spec?.externalIPs?.isEmpty == false
    return isSatisfied && !namesOtherPool && !hasExternalIPs ? assignment.pool : nil
  }

  /// Marks the Services that need a new decision. The allocator must already have the new pools.
  mutating func unsettleServices(affectedByChangeFrom old: [Pool], to new: [Pool]) {
    let oldPools = Dictionary(old.map { ($0.name, $0) }) { first, _ in first }
    let intactPools = Set(
      new.filter { oldPools[$0.name]?.admitsSameServices(as: $0) == true }.map(\.name))
    let affected: [ServiceKey] = records.values.compactMap { record in
      let key = record.creationOrder.key
      guard let claim = allocator.assignment(of: key), claim.pool == record.decidingPool,
        intactPools.contains(claim.pool), clusterUseWarning(for: claim.addresses) == nil
      else { return key }
      return nil
    }
    for key in affected { records[key]?.decidingPool = nil }
  }
}

extension Pool {
  /// Returns whether both pools have the same rules for which Services may hold and share an address.
  func admitsSameServices(as other: Pool) -> Bool {
    serviceAllocation == other.serviceAllocation && allowsLocalSharing == other.allowsLocalSharing
  }
}
