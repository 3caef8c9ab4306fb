import NetworkAddresses
import Timekeeping

/// The rate limit for replies to one requester, so that a single flooding host cannot monopolize this node.
///
/// Well-behaved hosts stay far below the limit: they request an address once per second, and a router that has lost its
/// table requests each address once. The default exceeds the rate at which one CPU can reply to a busy client, so it
/// throttles only floods.
package struct ReplyRateLimit: Hashable, Sendable {
  package var repliesPerSecond = 200_000
  /// The number of replies that may be sent back to back.
  package var burst = 50_000

  package init() {}
}

/// Tracks replies per requester in a fixed-size table, so that a flood of forged MAC addresses uses no extra
/// memory.
///
/// On a hash collision, the new requester takes over the slot with a fresh limit. Sending an extra reply is better
/// than throttling a well-behaved host.
struct ReplyRateLimiter: Sendable {
  private static let slotCount = 1024

  /// The initial limiter state for a new requester.
  private let initialLimiter: RateLimiter
  /// The hash table of requesters, which is allocated when the first request arrives.
  private var slots: [(requester: MACAddress, limiter: RateLimiter)] = []

  init(_ limit: ReplyRateLimit) {
    initialLimiter = RateLimiter(
      burst: limit.burst, interval: .seconds(1) / max(1, limit.repliesPerSecond))
  }

  /// Returns whether the requester may get a reply now, and if so counts the reply.
  mutating func tryAcquire(for requester: MACAddress, now: ContinuousClock.Instant) -> Bool {
    if slots.isEmpty { slots = Array(repeating: (.zero, initialLimiter), count: Self.slotCount) }
    let index = Int(UInt(bitPattern: requester.hashValue) % UInt(Self.slotCount))
    if slots[index].requester != requester { slots[index] = (requester, initialLimiter) }
    return slots[index].limiter.tryAcquire(at: now)
  }
}
