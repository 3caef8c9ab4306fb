/// A simulation's event queue, ordered by time. Events with the same time are returned in insertion order.
struct EventQueue<Entry> {
  private struct Key: Comparable {
    var time: ContinuousClock.Instant
    var sequenceNumber: Int

    static func < (left: Self, right: Self) -> Bool {
      left.time == right.time ? left.sequenceNumber < right.sequenceNumber : left.time < right.time
    }
  }

  /// A min-heap of the keys. They are stored separately from the entries, which are more expensive to move.
  private var heap: [Key] = []
  private var entries: [Int: Entry] = [:]
  private var lastSequenceNumber = 0

  var nextTime: ContinuousClock.Instant? { heap.first?.time }

  mutating func insert(_ entry: Entry, at time: ContinuousClock.Instant) {
    lastSequenceNumber += 1
    entries[lastSequenceNumber] = entry
    heap.append(Key(time: time, sequenceNumber: lastSequenceNumber))
    var child = heap.count - 1
    while child > 0, heap[child] < heap[(child - 1) / 2] {
      heap.swapAt(child, (child - 1) / 2)
      child = (child - 1) / 2
    }
  }

  mutating func popFirst() -> (time: ContinuousClock.Instant, entry: Entry)? {
    guard let first = heap.first, let entry = entries.removeValue(forKey: first.sequenceNumber)
    else {
      return nil
    }
    heap.swapAt(0, heap.count - 1)
    heap.removeLast()
    var parent = 0
    while 2 * parent + 1 < heap.count {
      var child = 2 * parent + 1
      if child + 1 < heap.count, heap[child + 1] < heap[child] { child += 1 }
      guard heap[child] < heap[parent] else { break }
      heap.swapAt(parent, child)
      parent = child
    }
    return (first.time, entry)
  }
}
