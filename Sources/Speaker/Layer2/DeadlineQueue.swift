import Algorithms
import CompactCollections

/// A queue ordered by deadline. Elements with the same deadline are dequeued in FIFO order.
///
/// Most elements are inserted at the end, because each kind of timer has a fixed duration. Other insertions use
/// a binary search.
struct DeadlineQueue<Element: Sendable>: Sendable {
  private var entries: [(due: ContinuousClock.Instant, element: Element)] = []
  private var head = 0

  var first: (due: ContinuousClock.Instant, element: Element)? {
    head < entries.count ? entries[head] : nil
  }

  mutating func insert(_ element: Element, due: ContinuousClock.Instant) {
    guard let last = entries.last, head < entries.count, due < last.due else {
      entries.append((due, element))
      return
    }
    entries.insert((due, element), at: entries[head...].partitioningIndex { $0.due > due })
  }

  @discardableResult
  mutating func popFirst() -> Element? {
    guard let entry = first else { return nil }
    head += 1
    if head * 2 >= entries.count {
      entries.removeFirst(head)
      entries.shrinkIfSparse()
      head = 0
    }
    return entry.element
  }
}
