import Announcement
import ClusterConfiguration
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import MetalLBAPI
import NetworkAddresses
import Synchronization
import Timekeeping

extension Layer2Reconciler: NodeStatusSource {
  /// Handles a change to any node's status object.
  func handleStatusChange(_ change: Change<ServiceL2Status>) {
    guard let name = change.new?.subject ?? change.old?.subject else { return }
    let writer = change.new?.status == change.old?.status ? nil : change.new?.status?.node
    core.submit(.statuses(name, statusCache.objects(for: name), writer: writer))
  }

  func desiredStatus(of service: NamespacedName) -> NodeStatusWriter<ServiceL2Status>.DesiredStatus
  {
    let (now, mayExist) = (time.now, !informers.services.store.lookup(service).isAbsent)
    let hasRecord = statusCache.objects(for: service).contains(where: \.recordsOwners)
    let (status, conflicts, addresses) = core.read {
      (
        $0.desiredLayer2Status(of: service, exists: mayExist, hasRecord: hasRecord, now: now),
        $0.layer2.conflicts(of: service, now: now), $0.layer2.addresses(of: service)
      )
    }
    switch status {
    case .announced(let announcement, let terms):
      return .present(
        ServiceL2Status.makeStatus(
          of: announcement, for: service, node: node,
          usableInterfaces: backend.usableInterfaces(for: announcement.addresses),
          conflicts: conflicts.map { ServiceL2Status.Conflict($0.address, $0.conflict) },
          previous: previousOwner(of: service, addresses), terms: terms))
    case .standby(let terms):
      let standby = ServiceL2Status.makeStandbyStatus(for: service, node: node, terms: terms)
      // The previous speaker's record already has these terms, and this one is about to announce the Service again.
      let isStarting = core.read { $0.layer2[service] == .withheld(.starting) }
      let stored = statusCache.ownStatus(of: service)?.extensions?.addresses
      return isStarting && stored == standby.extensions?.addresses ? .unknown : .present(standby)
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
    let (isNew, move) = moveHistory.withLock {
      (
        $0.recordInitialOwner(of: service, addresses: addresses, previous: otherNode)
          != nil, $0[service]
      )
    }
    guard let move else { return statusCache.ownStatus(of: service)?.extensions?.previous }
    if isNew { events.recordMove(move) }
    return ServiceL2Status.PreviousOwner(
      node: move.previousOwner, at: move.time.truncatedToSeconds, cause: move.cause,
      gapMilliseconds: move.gapMilliseconds)
  }

  func lifetime(of service: NamespacedName) -> StatusLifetime {
    let now = time.now
    return core.read { $0.layer2.hasPersistentStatus(service, now: now) } ? .daemonSet : .speaker
  }

  func cleanupAction(
    for object: ServiceL2Status, subject service: NamespacedName
  ) -> NodeStatusWriter<ServiceL2Status>.CleanupAction {
    let (recordsOwners, missing) = core.read {
      ($0.layer2.owners.recordsOwners(for: service), $0.missingConfiguration(of: service))
    }
    guard recordsOwners else {
      // The record may be for an advertisement that this speaker lacks.
      return object.recordsOwners && missing.contains(.layer2) ? .checkLater : .delete
    }
    guard let record = AddressOwners.Record(object) else { return .checkLater }
    guard core.read({ $0.layer2.owners.isOutdated(record, for: service) }) else {
      return .keep
    }
    // Do not delete the status object of a ready node. Normally, that node deletes the object itself. If the node
    // is only partitioned, it needs the ownership record when it returns.
    switch informers.nodes.store.lookup(name: record.node) {
    case .present(let node): return node.isReady ? .checkLater : .delete
    case .absent: return .delete
    case .unknown: return .checkLater
    }
  }

  /// Writes the final status objects before the process exits.
  func updateStatuses(of services: [NamespacedName], within timeout: Duration) async {
    _ = try? await time.withTimeout(timeout) {
      for name in services { _ = try await self.statusWriter.reconcile(name, source: self) }
    }
  }

  func didLoseAccess() { core.submit(.statusAccess(false)) }

  func didGainAccess() { core.submit(.statusAccess(true)) }
}

extension ServiceL2Status {
  fileprivate var recordsOwners: Bool { AddressOwners.Record(self)?.terms != nil }
}

extension Layer2Move {
  var gapMilliseconds: Int64? { outage.map { Int64($0 / .milliseconds(1)) } }
}
