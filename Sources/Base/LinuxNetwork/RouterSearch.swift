import NetworkAddresses

/// Finds the router at the other end of one link, and schedules our advertisements there. ``LinkRouterLoop`` drives it.
struct RouterSearch: Hashable, Sendable {
  private(set) var router: IPv6Address?
  /// Whether the router is only a guess, because it is the link's only neighbor but has not sent an advertisement.
  private var isGuess = false
  /// The number of advertisements from other routers since the current router's last advertisement.
  private var foreignAdvertisements = 0

  private(set) var nextAdvertisement: ContinuousClock.Instant
  private var lastAdvertisement: ContinuousClock.Instant?
  private var sent = 0

  /// A router waits for the first advertisement before it opens a session, so the first ones come quickly.
  private static let earlyInterval = Duration.seconds(1)
  private static let earlyCount = 3
  private static let interval = Duration.seconds(10)
  /// MIN_DELAY_BETWEEN_RAS of RFC 4861 §10.
  private static let leastInterval = Duration.seconds(3)

  init(now: ContinuousClock.Instant) {
    nextAdvertisement = now
  }

  /// Handles an advertisement. A different router replaces the current router only after three advertisements with none
  /// from the current router, which prevents flapping between two routers on one link.
  mutating func advertised(by source: IPv6Address) {
    if source == router {
      (isGuess, foreignAdvertisements) = (false, 0)
      return
    }
    foreignAdvertisements += 1
    if router == nil || isGuess || foreignAdvertisements >= 3 {
      (router, isGuess, foreignAdvertisements) = (source, false, 0)
    }
  }

  /// Assumes that the link's only neighbor is the router, because some routers send no advertisements.
  mutating func consider(_ neighbors: [IPv6Address]) {
    guard router == nil, neighbors.count == 1, let only = neighbors.first else { return }
    (router, isGuess) = (only, true)
  }

  /// Handles a router solicitation.
  mutating func solicited(now: ContinuousClock.Instant) {
    let earliest = lastAdvertisement.map { $0 + Self.leastInterval } ?? now
    nextAdvertisement = min(nextAdvertisement, max(now, earliest))
  }

  /// Returns whether an advertisement is due, and if so, records it as sent.
  mutating func takeAdvertisement(now: ContinuousClock.Instant) -> Bool {
    guard now >= nextAdvertisement else { return false }
    sent += 1
    lastAdvertisement = now
    nextAdvertisement = now + (sent < Self.earlyCount ? Self.earlyInterval : Self.interval)
    return true
  }
}
