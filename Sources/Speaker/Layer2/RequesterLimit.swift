import NetworkAddresses

/// The rate limit for replies to one requester, so that a single flooding host cannot monopolize this node.
///
/// Well-behaved hosts stay far below the limit: they request an address once per second, and a router that has lost its
/// table requests each address once. The default exceeds the rate at which one CPU can reply to a busy client, so it
/// throttles only floods.
package struct RequesterLimit: Hashable, Sendable {
  package var answersPerSecond = 200_000
  /// The number of replies that may be sent back to back.
  package var burst = 50_000

  package init() {}
}

/// Tracks replies per requester in a fixed-size table, so that a flood of forged MAC addresses uses no extra memory.
///
/// Each slot stores the theoretical arrival time of the generic cell rate algorithm. Two requesters that share a slot
/// overwrite each other, because an extra reply is better than denying one to a well-behaved host.
struct RequesterLimiter: Sendable {
  private static let slotCount = 1024

  private struct Slot {
    var requester = MACAddress.zero
    var time: ContinuousClock.Instant
  }

  private let limit: RequesterLimit
  private let interval: Duration
  /// Empty before the first requester.
  private var slots: [Slot] = []

  init(_ limit: RequesterLimit) {
    self.limit = limit
    interval = .seconds(1) / max(1, limit.answersPerSecond)
  }

  /// Returns whether the requester may get a reply now, and if so counts the reply.
  mutating func allows(_ requester: MACAddress, now: ContinuousClock.Instant) -> Bool {
    if slots.isEmpty { slots = Array(repeating: Slot(time: now), count: Self.slotCount) }
    var hasher = Hasher()
    hasher.combine(requester)
    let index = Int(UInt(bitPattern: hasher.finalize()) % UInt(Self.slotCount))
    if slots[index].requester != requester { slots[index] = Slot(requester: requester, time: now) }
    let time = max(slots[index].time, now)
    guard time - now <= interval * (max(1, limit.burst) - 1) else { return false }
    slots[index].time = time + interval
    return true
  }
}
