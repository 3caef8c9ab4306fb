/// Limits the number of `ServiceBGPStatus` objects in a cluster. Every node writes one object for each Service
/// that it announces, which could otherwise overload the API server.
struct ServiceBGPStatusLimit {
  static let maximumObjectCount = 20_000
  /// The lifetime of the cached object count. The count is incremented for each object that this speaker creates.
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
