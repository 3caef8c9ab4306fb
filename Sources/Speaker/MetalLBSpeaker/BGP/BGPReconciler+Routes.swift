import Announcement
import BGP
import CompactCollections
import KubernetesAPI
import NetworkAddresses
import Synchronization

extension BGPReconciler {
  /// Reports a change in this node's announcement of a Service, whose routes the backend already has.
  func record(_ change: BGPAnnouncementTracker.Change, of name: NamespacedName) {
    let isAtStartup = [nil, .withheld(.node(.starting))].contains(change.previousOutcome)
    // The previous speaker on this node has already recorded the event for a Service that has a status.
    let isReported = isAtStartup && serviceStatusCache.ownStatus(of: name) != nil
    state.withLock { state in
      if change.addresses.isEmpty {
        state.servicesAwaitingNodeAssignedEvent.remove(name)
        state.servicesAwaitingNodeAssignedEvent.shrinkIfSparse()
      } else if case .announced = change.outcome, change.addresses != change.previousAddresses,
        !isReported
      {
        state.servicesAwaitingNodeAssignedEvent.insert(name)
      }
    }
    // The tracker may not know the Service yet, and then misses the withdrawal of an inherited status.
    let isWithdrawn = change.addresses.isEmpty && !change.previousAddresses.isEmpty
    if isWithdrawn, serviceStatusCache.ownStatus(of: name) != nil {
      serviceStatusWriter.schedule(name)
    }
    events.record(change, of: name)
    events.recordSuppressedAggregates(in: change, for: name) {
      core.read { $0.bgp.policy.isFirstAnnouncer(of: $0.snapshot(of: name), cluster: $0.cluster) }
    }
    scheduleAdvertisedPeersCheck { $0.recordChange(of: name, now: $1) }
  }
}

extension BGPAnnouncementTracker.Change {
  var addresses: [IPAddress] { outcome.announcement?.addresses ?? [] }
  var previousAddresses: [IPAddress] { previousOutcome?.announcement?.addresses ?? [] }
}

extension RouteSource {
  init(_ service: NamespacedName) {
    self.init(namespace: service.namespace, name: service.name)
  }

  var service: NamespacedName { NamespacedName(namespace: namespace, name: name) }
}
