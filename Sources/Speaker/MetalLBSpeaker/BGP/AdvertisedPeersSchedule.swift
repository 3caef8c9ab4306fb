import Announcement
import CompactCollections
import KubernetesAPI

/// Decides when to check which peers have received each Service's routes. Querying the backend about thousands of
/// Services after every change would delay the BGP sessions too much.
struct AdvertisedPeersSchedule {
  /// How long a change is expected to take to reach a peer, at most. The next full check covers slower peers.
  private static let deliveryTimeout = Duration.seconds(5)

  /// Whether any peer has caught up since the last check. A peer catches up when it has been sent all pending
  /// changes, which happens after every batch of UPDATE messages.
  var hasPeerCaughtUp = false
  /// The Services that have changed since the last check.
  private var changedServices: Set<NamespacedName> = []
  /// The time of each Service's latest route change, kept until the change is assumed to have reached all peers.
  private var undeliveredChanges: CompactDictionary<NamespacedName, ContinuousClock.Instant> = [:]
  /// The time at which to check all Services.
  private var nextFullCheckTime: ContinuousClock.Instant?

  /// Records that the routes of a Service may have changed.
  mutating func recordChange(of service: NamespacedName, now: ContinuousClock.Instant) {
    changedServices.insert(service)
    undeliveredChanges[service] = now
  }

  /// Records that a session has changed state, which affects all Services.
  mutating func recordSessionChange(now: ContinuousClock.Instant) { nextFullCheckTime = now }

  /// Records that the routes of some Services have reached every peer.
  mutating func recordDelivery(of services: [NamespacedName]) {
    for service in services { undeliveredChanges[service] = nil }
  }

  /// Schedules a check of all Services unless one is already scheduled, and returns its time.
  mutating func scheduleFullCheck(now: ContinuousClock.Instant) -> ContinuousClock.Instant {
    let time = nextFullCheckTime ?? now + AdvertisedPeerTracker.sessionDownGracePeriod
    nextFullCheckTime = time
    return time
  }

  /// Returns the Services to check now, or nil for all Services.
  mutating func takeDueServices(now: ContinuousClock.Instant) -> Set<NamespacedName>? {
    defer { (changedServices, hasPeerCaughtUp) = ([], false) }
    let isFullCheckDue = nextFullCheckTime.map { $0 <= now } ?? false
    if hasPeerCaughtUp || isFullCheckDue {
      undeliveredChanges = undeliveredChanges.filter { now - $0.value < Self.deliveryTimeout }
    }
    if isFullCheckDue {
      nextFullCheckTime = nil
      return nil
    }
    return hasPeerCaughtUp ? changedServices.union(undeliveredChanges.keys) : changedServices
  }
}
