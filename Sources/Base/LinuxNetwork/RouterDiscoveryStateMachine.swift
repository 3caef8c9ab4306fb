import NetworkAddresses

/// Selects the router at the other end of a link and schedules this node's router advertisements. It is driven by
/// ``RouterDiscoveryEventLoop``.
struct RouterDiscoveryStateMachine: Hashable, Sendable {
  private(set) var router: IPv6Address?
  /// Whether the link's only neighbor is assumed to be the router, even though it has not sent an advertisement.
  private var isRouterInferred = false
  /// The number of advertisements from other routers since the current router's last advertisement.
  private var otherRouterAdvertisementCount = 0

  private(set) var nextAdvertisementTime: ContinuousClock.Instant
  private var lastAdvertisementTime: ContinuousClock.Instant?
  private var advertisementCount = 0

  /// The interval between the first few advertisements. It is short because a router does not open a BGP session
  /// until it receives an advertisement.
  private static let initialAdvertisementInterval = Duration.seconds(1)
  private static let initialAdvertisementCount = 3
  private static let advertisementInterval = Duration.seconds(10)
  /// MIN_DELAY_BETWEEN_RAS of RFC 4861 §10.
  private static let minimumAdvertisementInterval = Duration.seconds(3)

  init(now: ContinuousClock.Instant) {
    nextAdvertisementTime = now
  }

  /// Handles an advertisement. The current router is replaced only after three consecutive advertisements from other
  /// routers, which prevents flapping between two routers on one link.
  mutating func handleAdvertisement(from source: IPv6Address) {
    if source == router {
      (isRouterInferred, otherRouterAdvertisementCount) = (false, 0)
      return
    }
    otherRouterAdvertisementCount += 1
    if router == nil || isRouterInferred || otherRouterAdvertisementCount >= 3 {
      (router, isRouterInferred, otherRouterAdvertisementCount) = (source, false, 0)
    }
  }

  /// Assumes that the link's only neighbor is the router, because some routers send no advertisements.
  mutating func inferRouter(from neighbors: [IPv6Address]) {
    guard router == nil, neighbors.count == 1, let only = neighbors.first else { return }
    (router, isRouterInferred) = (only, true)
  }

  /// Handles a router solicitation.
  mutating func handleSolicitation(now: ContinuousClock.Instant) {
    let earliest = lastAdvertisementTime.map { $0 + Self.minimumAdvertisementInterval } ?? now
    nextAdvertisementTime = min(nextAdvertisementTime, max(now, earliest))
  }

  /// Returns whether an advertisement is due, and if so, records it as sent.
  mutating func takeDueAdvertisement(now: ContinuousClock.Instant) -> Bool {
    guard now >= nextAdvertisementTime else { return false }
    advertisementCount += 1
    lastAdvertisementTime = now
    nextAdvertisementTime =
      now
      + (advertisementCount < Self.initialAdvertisementCount
        ? Self.initialAdvertisementInterval : Self.advertisementInterval)
    return true
  }
}
