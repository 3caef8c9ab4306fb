/// Limits the number of `ServiceBGPStatus` objects in a cluster to protect the API server, because every node writes
/// one for each Service that it announces.
struct ServiceBGPStatusLimit {
  static let maximumObjectCount = 20_000
  /// The time for which a count is cached. Objects that this speaker creates in the meantime are added to it.
  private static let countLifetime = Duration.seconds(10)

  private var objectCount = 0
  private var countExpiry: ContinuousClock.Instant?
  /// Whether the last call to ``reserveSlot()`` failed.
  private(set) var isReached = false

  func isCountStale(now: ContinuousClock.Instant) -> Bool { countExpiry.map { now >= $0 } ?? true }

  mutating func setCount(_ count: Int, now: ContinuousClock.Instant) {
    (self.objectCount, countExpiry) = (count, now + Self.countLifetime)
  }

  /// Returns whether one more object may be created and, if so, counts it.
  mutating func reserveSlot() -> Bool {
    isReached = objectCount >= Self.maximumObjectCount
    if !isReached { objectCount += 1 }
    return !isReached
  }
}
