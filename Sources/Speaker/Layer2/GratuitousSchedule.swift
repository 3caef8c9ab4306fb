import CompactCollections
import Timekeeping

/// Schedules gratuitous frames, which announce the owner of an address.
///
/// A round is one transmission of a target's gratuitous frames. Each target gets a burst: one round immediately and
/// further rounds one period apart. A rate limit shared by all targets on a link keeps a failover of thousands of
/// addresses from flooding switches. First rounds take priority over repetitions, because clients are waiting for them.
///
/// Gateways police ARP and NDP at about 500 frames a second, so they drop most frames of a large failover. The last
/// rounds of the bursts are therefore spread out, which gets each target through at least once.
package struct GratuitousSchedule<Target: Hashable & Sendable>: Sendable {
  package struct Timing: Hashable, Sendable {
    /// The interval between two rounds for one target.
    package var period: Duration = .milliseconds(1100)
    /// The number of rounds in a burst. The defaults match upstream: rounds at 0, 1.1, 2.2, 3.3 and 4.4 s.
    package var rounds = 5
    /// The number of rounds, across all targets, that may be sent back to back.
    package var rateLimitBurst = 64
    /// The interval between rounds once ``rateLimitBurst`` is used up.
    ///
    /// A round has three frames of 84 bytes each, including the preamble and interframe gap. The default keeps this
    /// traffic below 1.5% of a 1 Gbit/s link, to avoid triggering broadcast storm control on switches.
    package var rateLimitInterval: Duration = .microseconds(150)

    package init() {}
  }

  private struct Burst {
    var roundsLeft: Int
    /// The interval between rounds after the burst, or nil to send none.
    var refreshInterval: Duration?
    /// Identifies the current queue entry. Entries with another generation are stale.
    var generation: UInt64
  }

  private struct Entry {
    var target: Target
    var generation: UInt64
    /// For the last round of a burst, the time until the last round of another target may follow.
    var pause = Duration.zero
  }

  private let timing: Timing
  private var bursts: CompactDictionary<Target, Burst> = [:]
  private var firstRounds = DeadlineQueue<Entry>()
  private var repeatRounds = DeadlineQueue<Entry>()
  private var lastRounds = DeadlineQueue<Entry>()
  private var lastRoundsPausedUntil: ContinuousClock.Instant?
  private var refreshRounds = DeadlineQueue<Entry>()
  private var lastGeneration: UInt64 = 0
  private var limiter: RateLimiter

  package init(timing: Timing = Timing()) {
    self.timing = timing
    limiter = RateLimiter(burst: timing.rateLimitBurst, interval: timing.rateLimitInterval)
  }

  /// Starts or restarts a burst.
  ///
  /// - Parameter refreshInterval: The interval between rounds after the burst, for networks whose hosts miss the burst
  ///   or expire their cache entries. Nil sends no further rounds.
  package mutating func start(
    _ target: Target, refreshInterval: Duration? = nil, now: ContinuousClock.Instant
  ) {
    guard timing.rounds > 0 else { return }
    lastGeneration += 1
    bursts[target] = Burst(
      roundsLeft: timing.rounds, refreshInterval: refreshInterval, generation: lastGeneration)
    firstRounds.insert(Entry(target: target, generation: lastGeneration), due: now)
  }

  /// Ends a burst; nothing more is sent for the target.
  package mutating func stop(_ target: Target) {
    bursts[target] = nil
  }

  /// Returns whether a burst is in progress for the target.
  package func isBursting(_ target: Target) -> Bool {
    bursts[target].map { $0.roundsLeft > 0 } ?? false
  }

  /// Dequeues and returns the targets whose next round is due, in order and subject to the rate limit.
  ///
  /// Call this method until it returns no targets, and again at ``nextDeadline(now:)``.
  package mutating func takeDueRounds(now: ContinuousClock.Instant) -> [Target] {
    var rounds: [Target] = []
    while limiter.allows(at: now), let entry = nextEntry(now: now) {
      rounds.append(entry.target)
      limiter.record(at: now)
      scheduleNextRound(after: entry, now: now)
    }
    return rounds
  }

  private mutating func scheduleNextRound(after entry: Entry, now: ContinuousClock.Instant) {
    guard var burst = bursts[entry.target] else { return }
    burst.roundsLeft = max(0, burst.roundsLeft - 1)
    bursts[entry.target] = burst
    if burst.roundsLeft == 1 {
      var entry = entry
      entry.pause = pauseBetweenLastRounds
      lastRounds.insert(entry, due: now + timing.period)
    } else if burst.roundsLeft > 0 {
      repeatRounds.insert(entry, due: now + timing.period)
    } else if let interval = burst.refreshInterval {
      refreshRounds.insert(entry, due: now + interval)
    } else {
      bursts[entry.target] = nil
    }
  }

  /// Spreads the last rounds over five periods. With the default period, the pause is from 10 ms, which makes 300 frames
  /// a second, to 220 ms. A node with few targets is slow because other nodes share the gateway during a failover.
  private var pauseBetweenLastRounds: Duration {
    timing.period * 5 / min(max(bursts.count, 25), 550)
  }

  private var nextLastRoundTime: ContinuousClock.Instant? {
    lastRounds.first.map { max($0.due, lastRoundsPausedUntil ?? $0.due) }
  }

  /// Returns the time of the next round, or nil if none is scheduled.
  package mutating func nextDeadline(now: ContinuousClock.Instant) -> ContinuousClock.Instant? {
    dropStaleEntries()
    let times = [
      firstRounds.first?.due, repeatRounds.first?.due, nextLastRoundTime, refreshRounds.first?.due,
    ]
    guard let due = times.compactMap({ $0 }).min() else { return nil }
    return max(due, limiter.nextAllowedTime ?? due)
  }

  private mutating func nextEntry(now: ContinuousClock.Instant) -> Entry? {
    dropStaleEntries()
    if let first = firstRounds.first, first.due <= now { return firstRounds.popFirst() }
    if let first = repeatRounds.first, first.due <= now { return repeatRounds.popFirst() }
    if let due = nextLastRoundTime, due <= now, let entry = lastRounds.popFirst() {
      lastRoundsPausedUntil = now + entry.pause
      return entry
    }
    if let first = refreshRounds.first, first.due <= now { return refreshRounds.popFirst() }
    return nil
  }

  /// Removes stale entries from the front of each queue. An entry is stale if its burst has ended or restarted.
  private mutating func dropStaleEntries() {
    while let first = firstRounds.first, isStale(first.element) { firstRounds.popFirst() }
    while let first = repeatRounds.first, isStale(first.element) { repeatRounds.popFirst() }
    while let first = lastRounds.first, isStale(first.element) { lastRounds.popFirst() }
    while let first = refreshRounds.first, isStale(first.element) { refreshRounds.popFirst() }
  }

  private func isStale(_ entry: Entry) -> Bool {
    bursts[entry.target]?.generation != entry.generation
  }
}
