import Announcement
import ControllerRuntime
import KubernetesAPI
import Logging
import MetalLBAPI
import Timekeeping

extension SpeakerViewReconciler {
  /// The state of ``Key/deferredChecks(_:)``.
  struct DeferredCheckState {
    fileprivate var electionCache = ElectionCache()
    fileprivate var statesByService: [NamespacedName: ServiceAnnouncementState] = [:]
    fileprivate var countsByState: [ServiceAnnouncementState: Int] = [:]
    /// The Services that no node announces, each with the reason and the time when its next report is due.
    fileprivate var unannouncedServices:
      [NamespacedName: (reason: UnannouncedReason, due: ContinuousClock.Instant)] = [:]
  }

  /// The grace period before an unannounced Service is reported. It avoids false alarms while related objects are
  /// still being created.
  private static let unannouncedReportDelay = Duration.seconds(5)
  /// How often an unannounced Service is reported again. Kubernetes events expire after an hour.
  private static let unannouncedReportInterval = Duration.seconds(2700)

  /// Does the low-priority work for a Service shortly after a change. It counts the cluster's Services by state,
  /// reports those that no node announces, and lets advertisers check the Services of other nodes.
  func performDeferredChecks(for service: NamespacedName) {
    guard let view = store.current else { return }
    let snapshot = informers.snapshot(of: service, in: view)
    let reason = UnannouncedReason(
      snapshot, cluster: view.cluster, ignoresExclusionLabel: options.ignoresExclusionLabel,
      cache: &deferredCheckState.electionCache)
    let announcementState = snapshot.announcementState(reason: reason)
    let old = exchange(&deferredCheckState.statesByService[service], with: announcementState)
    if old != announcementState {
      if let old { deferredCheckState.countsByState[old, default: 0] -= 1 }
      if let announcementState {
        deferredCheckState.countsByState[announcementState, default: 0] += 1
      }
      metrics.recordServiceCounts(deferredCheckState.countsByState)
    }
    for advertiser in coordinator.advertisers {
      advertiser.performDeferredChecks(for: snapshot, in: view)
    }
    // To avoid duplicate events, only the alphabetically first member reports unannounced Services.
    if let reason, view.cluster.members.min() == view.node, !coordinator.isAnnounced(service) {
      reportUnannouncedIfDue(reason, for: service)
    } else {
      deferredCheckState.unannouncedServices[service] = nil
    }
  }

  /// If a report is due, reports why no node announces the Service. Then schedules the next check.
  private func reportUnannouncedIfDue(_ reason: UnannouncedReason, for key: NamespacedName) {
    let now = time.now
    let scheduled = deferredCheckState.unannouncedServices[key].flatMap {
      $0.reason == reason ? $0.due : nil
    }
    var due = scheduled ?? now + Self.unannouncedReportDelay
    if due <= now {
      due = now + Self.unannouncedReportInterval
      if let service = informers.services.store[key] {
        logger.warning(
          "no node is announcing the Service",
          metadata: [LogKey.service: "\(key)", LogKey.reason: "\(reason)"])
        recorder.record(
          .warning, reason: EventReason.notAnnounced.rawValue,
          "no node is announcing the Service: \(reason)", on: service)
      }
    }
    deferredCheckState.unannouncedServices[key] = (reason, due)
    store.scheduleDeferredChecks(for: key, after: due - now)
  }
}
