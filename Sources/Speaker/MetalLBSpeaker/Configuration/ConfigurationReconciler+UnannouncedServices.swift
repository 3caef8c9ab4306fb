import Announcement
import ClusterConfiguration
import CompactCollections
import ControllerRuntime
import KubernetesAPI
import Logging
import MetalLBAPI
import Timekeeping

extension ConfigurationReconciler {
  /// The state of ``Key/deferredChecks(_:)``.
  struct DeferredCheckState {
    fileprivate var labelsByService:
      CompactDictionary<NamespacedName, SpeakerMetrics.ServiceLabels> = [:]
    fileprivate var counts: [SpeakerMetrics.ServiceLabels: Int] = [:]
    /// The Services that no node announces, each with the reason and the time when its next report is due.
    fileprivate var unannouncedServices:
      CompactDictionary<NamespacedName, (reason: UnannouncedReason, due: ContinuousClock.Instant)> =
        [:]
  }

  /// The grace period before an unannounced Service is reported. It avoids false alarms while related objects are
  /// still being created.
  private static let unannouncedReportDelay = Duration.seconds(5)
  /// How often an unannounced Service is reported again. Kubernetes events expire after an hour.
  private static let unannouncedReportInterval = Duration.seconds(2700)

  /// Does the low-priority work for a Service shortly after a change. It counts the cluster's Services by state,
  /// and reports those that no node announces.
  func performDeferredChecks(for service: NamespacedName) {
    guard core.view != nil else { return }
    let (snapshot, reason) = core.read {
      ($0.snapshot(of: service), $0.unannouncedReason(of: service))
    }
    let labels = snapshot.announcementState(reason: reason).map { state in
      SpeakerMetrics.ServiceLabels(
        state: state, pool: state == .unannounced ? try? snapshot.eligibility.get().pool.name : nil)
    }
    let old = exchange(&deferredCheckState.labelsByService[service], with: labels)
    if old != labels {
      if let old { changeCount(for: old, by: -1) }
      if let labels { changeCount(for: labels, by: 1) }
    }
    // To avoid duplicate events, only the alphabetically first member reports unannounced Services.
    if let reason, core.view?.cluster.members.min() == options.nodeName {
      reportUnannouncedIfDue(reason, for: service)
    } else {
      deferredCheckState.unannouncedServices[service] = nil
    }
  }

  private func changeCount(for labels: SpeakerMetrics.ServiceLabels, by difference: Int) {
    let count = deferredCheckState.counts[labels, default: 0] + difference
    deferredCheckState.counts[labels] = count == 0 ? nil : count
    metrics.recordServiceCount(count, for: labels)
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
      if let service = informers.services.store.lookup(key).ifPresent {
        let subject = reason.concernsOneAddress ? "an address of the Service" : "the Service"
        logger.warning(
          "no node is announcing \(subject)",
          metadata: [LogKey.service: "\(key)", LogKey.reason: "\(reason)"])
        recorder.record(
          .warning, reason: EventReason.notAnnounced.rawValue,
          "no node is announcing \(subject): \(reason)", on: service)
      }
    }
    deferredCheckState.unannouncedServices[key] = (reason, due)
    scheduleDeferredChecks(for: key, after: due - now)
  }
}
