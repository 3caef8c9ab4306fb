import HeapModule

/// A simulation's event queue, ordered by time. Events with the same time are returned in insertion order.
struct EventQueue<Entry> {
  private struct Key: Comparable {
    var time: ContinuousClock.Instant
    var sequenceNumber: Int

    static func < (left: Self, right: Self) -> Bool {
      left.time == right.time ? left.sequenceNumber < right.sequenceNumber : left.time < right.time
    }
  }

  /// The keys are stored separately from the entries, which are more expensive to move.
  private var heap = Heap<Key>()
  private var entries: [Int: Entry] = [:]
  private var lastSequenceNumber = 0

  var nextTime: ContinuousClock.Instant? { heap.min?.time }

  mutating func insert(_ entry: Entry, at time: ContinuousClock.Instant) {
    lastSequenceNumber += 1
    entries[lastSequenceNumber] = entry
    heap.insert(Key(time: time, sequenceNumber: lastSequenceNumber))
  }

  mutating func popFirst() -> (time: ContinuousClock.Instant, entry: Entry)? {
    guard let first = heap.popMin(), let entry = entries.removeValue(forKey: first.sequenceNumber)
    else {
      return nil
    }
    return (first.time, entry)
  }
}
