import Algorithms

/// The available addresses of one pool and family that a Service has released recently.
struct ReleasedSlots: Sendable {
  private var times: [PoolSlot: Duration] = [:]
  /// The slots in descending order of their release, so that the next one to use is cheap to remove.
  private var order: [(time: Duration, slot: PoolSlot)] = []

  /// The slot that was released first.
  var oldest: PoolSlot? { order.last?.slot }

  func contains(_ slot: PoolSlot) -> Bool { !times.isEmpty && times[slot] != nil }

  /// Adds a slot that is not in the set.
  mutating func insert(_ slot: PoolSlot, releasedAt time: Duration) {
    times[slot] = time
    order.insert((time, slot), at: position(of: slot, time))
  }

  mutating func remove(_ slot: PoolSlot) {
    guard !times.isEmpty, let time = times.removeValue(forKey: slot) else { return }
    order.remove(at: position(of: slot, time))
  }

  private func position(of slot: PoolSlot, _ time: Duration) -> Int {
    order.partitioningIndex { $0 <= (time, slot) }
  }
}
