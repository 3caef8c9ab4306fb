import Announcement
import ControllerRuntime
import KubernetesAPI
import Logging
import MetalLBAPI
import Timekeeping

extension ClusterViewReconciler {
  /// The state of ``Key/review(_:)``.
  struct ServiceReviews {
    fileprivate var electionCache = ElectionCache()
    fileprivate var states: [NamespacedName: ServiceAnnouncementState] = [:]
    fileprivate var counts: [ServiceAnnouncementState: Int] = [:]
    /// The Services that no node announces, with the time at which each is reported next.
    fileprivate var unannounced:
      [NamespacedName: (reason: UnannouncedReason, due: ContinuousClock.Instant)] = [:]
  }

  /// How long a Service must stay unannounced before it is reported, because related objects are rarely created at the
  /// same time.
  private static let reportDelay = Duration.seconds(5)
  /// The interval at which the report is repeated, because events expire after an hour.
  private static let reportInterval = Duration.seconds(2700)

  /// Does the low-priority work for a Service shortly after a change. It counts the cluster's Services by state,
  /// reports those that no node announces, and lets advertisers check the Services of other nodes.
  func review(_ service: NamespacedName) {
    guard let view = store.current else { return }
    let snapshot = informers.snapshot(of: service, in: view)
    let reason = UnannouncedReason(
      snapshot, cluster: view.cluster, ignoresExclusionLabel: options.ignoresExclusionLabel,
      cache: &reviews.electionCache)
    let announcementState = snapshot.announcementState(reason: reason)
    let old = exchange(&reviews.states[service], with: announcementState)
    if old != announcementState {
      if let old { reviews.counts[old, default: 0] -= 1 }
      if let announcementState { reviews.counts[announcementState, default: 0] += 1 }
      metrics.recordServiceCounts(reviews.counts)
    }
    for advertiser in tracker.advertisers { advertiser.review(snapshot, in: view) }
    // The first member in alphabetical order reports for the whole cluster.
    if let reason, view.cluster.members.min() == view.node, !tracker.isAnnounced(service) {
      reportWhenDue(reason, of: service)
    } else {
      reviews.unannounced[service] = nil
    }
  }

  /// Reports why no node announces a Service if the report is due, and schedules the next check.
  private func reportWhenDue(_ reason: UnannouncedReason, of key: NamespacedName) {
    let now = time.now
    let scheduled = reviews.unannounced[key].flatMap { $0.reason == reason ? $0.due : nil }
    var due = scheduled ?? now + Self.reportDelay
    if due <= now {
      due = now + Self.reportInterval
      if let service = informers.services.store[key] {
        logger.warning(
          "no node is announcing the Service",
          metadata: [LogKey.service: "\(key)", LogKey.reason: "\(reason)"])
        recorder.record(
          .warning, reason: EventReason.notAnnounced.rawValue,
          "no node is announcing the Service: \(reason)", on: service)
      }
    }
    reviews.unannounced[key] = (reason, due)
    store.scheduleReview(of: key, after: due - now)
  }
}
