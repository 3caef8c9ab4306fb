package import Announcement

/// Decides when a node sends its ``HandoverProbes`` and reads its probe counters, and which of its links work.
///
/// ```
///  pending ─▶ verified ◀─▶ failed
///     └──────────────────────▲
/// ```
///
/// Packets are forwarded on a pending link, so that the restart of a speaker resets no connection. The checks are
/// frequent after a change, which both ends of a path learn of through gossip, and then become rare.
package struct PathVerifier: Sendable {
  private struct Path {
    var sender: String?
    /// The time by which the next probe must arrive.
    var deadline: ContinuousClock.Instant
    var probeCount: UInt64?
    /// Whether probes arrive, or nil while the link is pending.
    var works: Bool?

    var canFail: Bool { sender != nil && works != false }
  }

  /// The interval between checks, from right after a change to at rest.
  package static let intervals = Duration.milliseconds(500)...Duration.seconds(30)
  /// How long a probe counts. This tolerates the loss of one probe at rest.
  package static let lifetime = Duration.seconds(70)
  /// How long a link waits for the first probe of a new sender, or for the first probe after an outage.
  package static let timeout = Duration.seconds(10)

  private var probes = HandoverProbes()
  private var paths: [LinkAddress: Path] = [:]
  private var lastChangeTime: ContinuousClock.Instant?
  private var lastCheckTime: ContinuousClock.Instant?

  package init() {}

  package var verifiedLinks: Set<LinkAddress> { Set(paths.filter { $0.value.works == true }.keys) }
  package var failedLinks: Set<LinkAddress> { Set(paths.filter { $0.value.works == false }.keys) }

  /// Returns the time until the next check. A check sends the probes and calls ``record(_:now:)``.
  package func timeUntilCheck(now: ContinuousClock.Instant) -> Duration {
    guard let lastCheckTime else { return .zero }
    let age = lastChangeTime.map { lastCheckTime - $0 } ?? Self.lifetime
    let interval = min(max(age / 2, Self.intervals.lowerBound), Self.intervals.upperBound)
    let next = paths.values.filter(\.canFail).map(\.deadline).reduce(lastCheckTime + interval, min)
    return max(next - now, .zero)
  }

  /// Sets the probes to send and to expect.
  ///
  /// - Parameter isDisrupted: Whether an outage would explain missing probes. No link fails meanwhile, because handover
  ///   matters most when the outage ends.
  package mutating func update(
    _ new: HandoverProbes, isDisrupted: Bool, now: ContinuousClock.Instant
  ) {
    guard new != probes || isDisrupted else { return }
    (probes, lastChangeTime) = (new, now)
    paths = paths.filter { new.destinations[$0.key] != nil }
    let deadline = now + Self.timeout
    for link in new.destinations.keys {
      var path = paths[link] ?? Path(deadline: deadline)
      if path.sender != new.senders[link] || isDisrupted && path.deadline < deadline {
        (path.sender, path.deadline) = (new.senders[link], deadline)
      }
      paths[link] = path
    }
  }

  /// Records the values of the kernel's probe counters, which may have been inherited or reset.
  package mutating func record(_ counts: [LinkAddress: UInt64], now: ContinuousClock.Instant) {
    lastCheckTime = now
    for (link, var path) in paths {
      if let count = counts[link], let previous = path.probeCount, count > previous {
        (path.works, path.deadline) = (true, now + Self.lifetime)
      } else if path.canFail, path.deadline <= now {
        (path.works, lastChangeTime) = (false, now)
      }
      path.probeCount = counts[link]
      paths[link] = path
    }
  }
}
