import Announcement
import BGP
import ClusterConfiguration
import ControllerRuntime
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses

/// Writes the logs, Kubernetes events and metrics for BGP announcements and sessions.
struct BGPEventRecorder: Sendable {
  let announcementRecorder: AnnouncementEventRecorder
  let services: Store<CachedService>

  /// Records a change in a Service's announcement.
  func record(_ change: BGPAnnouncementTracker.Change, of name: NamespacedName) {
    let (old, new) = (change.previousAddresses, change.addresses)
    announcementRecorder.updateAnnouncedMetric(for: name, from: old, to: new)
    switch change.outcome {
    case .announced(let announcement):
      if !announcement.ignoredEntries.isEmpty,
        announcement.ignoredEntries != change.previousOutcome?.announcement?.ignoredEntries
      {
        announcementRecorder.recordIgnoredLoadBalancerIngress(
          announcement.ignoredEntries, for: name, on: services.lookup(name).ifPresent)
      }
      let removed = old.filter { !new.contains($0) }
      if !removed.isEmpty {
        announcementRecorder.logWithdrawal(
          name, removed, reason: AnnouncementEventRecorder.addressChangedReason)
      }
      if old != new { announcementRecorder.logAnnounced(name, new, pool: announcement.pool) }
    case .draining(_, let reason, _):
      if case .announced = change.previousOutcome {
        announcementRecorder.logTransfer(name, new, reason: "\(reason)")
      }
    case .withheld(.kubeProxyPending) where !old.isEmpty:
      announcementRecorder.logWithdrawal(
        name, old, reason: AnnouncementEventRecorder.addressChangedReason)
    case .withheld(let reason):
      announcementRecorder.logWithdrawal(name, old, reason: "\(reason)")
      if reason.descriptor.severity == .warning {
        recordFailure(reason.descriptor.message, for: name)
      }
    }
  }

  func recordNodeAssigned(for name: NamespacedName) {
    announcementRecorder.recordNodeAssigned(on: services.lookup(name).ifPresent)
  }

  /// Records why this node cannot announce a Service.
  func recordFailure(_ message: String, for name: NamespacedName) {
    announcementRecorder.recordFailure(message, on: services.lookup(name).ifPresent)
  }

  /// Records the aggregates that were replaced by host routes.
  ///
  /// - Parameter isFirstAnnouncer: Returns whether this node records the events on behalf of all announcing nodes.
  func recordSuppressedAggregates(
    in change: BGPAnnouncementTracker.Change, for name: NamespacedName, isFirstAnnouncer: () -> Bool
  ) {
    let suppressed = change.outcome.announcement?.suppressedAggregates ?? []
    guard !suppressed.isEmpty,
      suppressed != change.previousOutcome?.announcement?.suppressedAggregates,
      isFirstAnnouncer()
    else { return }
    for aggregate in suppressed {
      switch aggregate.reason {
      case .localPolicy:
        announcementRecorder.record(
          .warning, .notAggregated, aggregate.explanation, on: services.lookup(name).ifPresent)
      case .containsNodeAddresses:
        record(.warning, .notAggregated, aggregate.explanation, on: aggregate.advertisement)
      }
    }
  }

  /// Records a session event on the session's BGPPeer.
  func record(_ event: PeerReport.Event, of peer: ConfiguredPeer) {
    func emit(_ type: EventType, _ reason: EventReason, _ text: String) {
      record(type, reason, "node \"\(announcementRecorder.node)\" \(text)", on: peer.source)
    }
    let router = peer.metricLabel
    switch event {
    case .established: emit(.normal, .sessionUp, "established a BGP session with \(router)")
    case .lost(let failure):
      emit(.warning, .sessionDown, "lost its BGP session with \(router): \(failure)")
    case .failed(let failure):
      emit(.warning, .sessionFailed, "cannot establish a BGP session with \(router): \(failure)")
    case .noNextHop(let family):
      emit(
        .warning, .noNextHop,
        "cannot advertise \(family) addresses to \(router): \(family.missingNextHopMessage)")
    // The configuration check reports `listenErrorChanged`.
    case .synchronized, .listenErrorChanged: break
    }
  }

  private func record(
    _ type: EventType, _ reason: EventReason, _ message: String, on object: ConfigurationObject
  ) {
    announcementRecorder.recorder.record(
      type, reason: reason.rawValue, message, on: object.reference)
  }
}

extension AddressFamily {
  /// A message that explains why routes of this family are not advertised and how to fix it.
  var missingNextHopMessage: String {
    "the node has no \(self) address to use as the next hop: add an \(self) address to the interface that connects to the router"
  }
}

extension ConfiguredPeer {
  /// The value of the `peer` metric label: `ADDRESS:PORT`, or the name of an interface.
  fileprivate var metricLabel: String {
    switch endpoint {
    case .address(.v4(let address)): "\(address):\(port)"
    case .address(.v6(let address)): "[\(address)]:\(port)"
    case .interface(let name): name
    }
  }
}
