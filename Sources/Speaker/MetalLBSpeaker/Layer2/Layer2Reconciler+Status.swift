import Announcement
import ControllerRuntime
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import Synchronization
import Timekeeping

extension Layer2Reconciler: NodeStatusSource {
  /// Handles a change to any node's status object.
  func handleStatusChange(_ change: Change<ServiceL2Status>) {
    if let name = change.new?.subject ?? change.old?.subject,
      state.withLock({ $0.ownership.owners.isOwnerRecordingConfigured(for: name) })
    {
      queue.add(.service(name))
    }
    if let new = change.new, new.status != change.old?.status, let node = new.node {
      viewStore.recordStatusWrite(nodeLabel: node)
    }
  }

  func desiredStatus(of service: NamespacedName) -> NodeStatusWriter<ServiceL2Status>.DesiredStatus
  {
    let now = time.now
    let exists = informers.services.store[service] != nil
    let (status, conflicts, addresses) = state.withLock { state in
      (
        state.ownership.desiredStatus(of: service, exists: exists, now: now),
        state.ownership.conflicts(of: service, now: now), state.ownership.addresses(of: service)
      )
    }
    switch status {
    case .announced(let announcement, let terms):
      return .present(
        ServiceL2Status.makeStatus(
          of: announcement, for: service, node: policy.node,
          usableInterfaces: backend.usableInterfaces(for: announcement.addresses),
          conflicts: conflicts.map { ServiceL2Status.Conflict($0.address, $0.conflict) },
          previous: previousOwner(of: service, addresses), terms: terms))
    case .standby(let terms):
      return .present(
        ServiceL2Status.makeStandbyStatus(for: service, node: policy.node, terms: terms))
    case .absent: return .absent
    case .unchanged: return .unknown
    }
  }

  /// Returns the previous owner of a Service that this node announces. If the Service moved here when this speaker
  /// started, the first call reads the owner from the status objects of other nodes.
  private func previousOwner(
    of service: NamespacedName, _ addresses: [IPAddress]
  ) -> ServiceL2Status.PreviousOwner? {
    let otherNode = statusCache.otherNodes(for: service).first
    let (isNew, move) = state.withLock {
      (
        $0.moveHistory.recordInitialOwner(of: service, addresses: addresses, previous: otherNode)
          != nil, $0.moveHistory[service]
      )
    }
    guard let move else { return nil }
    if isNew { events.recordMove(move) }
    return ServiceL2Status.PreviousOwner(
      node: move.previousOwner, at: move.time.truncatedToSeconds, cause: move.cause,
      gapMilliseconds: move.gapMilliseconds)
  }

  /// Returns whether the Service's status objects hold ownership records, which must outlive the speaker Pods.
  func outlivesPod(_ service: NamespacedName) -> Bool {
    state.withLock { $0.ownership.owners.recordsOwners(for: service) }
  }

  func cleanupAction(
    for object: ServiceL2Status, subject service: NamespacedName
  ) -> NodeStatusWriter<ServiceL2Status>.CleanupAction {
    guard outlivesPod(service) else { return .delete }
    guard let record = AddressOwners.Record(object) else { return .checkLater }
    guard state.withLock({ $0.ownership.owners.isOutdated(record, for: service) }) else {
      return .keep
    }
    // Do not delete the status object of a ready node. Normally, that node deletes the object itself. If the node
    // is only partitioned, it needs the ownership record when it returns.
    let node = informers.node(named: record.node)
    return node?.isReady == true ? .checkLater : .delete
  }

  /// Disables balanced ownership. Owners cannot be recorded without status objects, so all speakers must follow
  /// upstream's election order.
  func didLoseAccess() { gossip.updateMetadata { $0.capabilities.remove(.balancedOwnership) } }

  func didGainAccess() { gossip.updateMetadata { $0.capabilities.formUnion(.balancedOwnership) } }
}

extension Layer2Move {
  var gapMilliseconds: Int64? { outage.map { Int64($0 / .milliseconds(1)) } }
}
