/// A binary min-heap that holds each slot's next deadline. Each slot appears at most once.
struct DeadlineHeap: Sendable {
  typealias Instant = ContinuousClock.Instant

  private var entries: [(due: Instant, slot: Int)] = []
  /// The position of each slot in `entries`, or -1 for a slot without a deadline.
  private var positions: [Int] = []

  var first: (due: Instant, slot: Int)? { entries.first }

  /// Replaces the deadline of a slot; nil removes it.
  mutating func set(_ slot: Int, due: Instant?) {
    while positions.count <= slot { positions.append(-1) }
    let position = positions[slot]
    switch (position, due) {
    case (-1, nil):
      break
    case (-1, let due?):
      entries.append((due, slot))
      positions[slot] = entries.count - 1
      siftUp(entries.count - 1)
    case (_, let due?):
      entries[position].due = due
      siftUp(position)
      siftDown(positions[slot])
    case (_, nil):
      let last = entries.count - 1
      swap(position, last)
      entries.removeLast()
      positions[slot] = -1
      guard position < last else { return }
      let moved = entries[position].slot
      siftUp(position)
      siftDown(positions[moved])
    }
  }

  private mutating func swap(_ left: Int, _ right: Int) {
    entries.swapAt(left, right)
    positions[entries[left].slot] = left
    positions[entries[right].slot] = right
  }

  private mutating func siftUp(_ start: Int) {
    var position = start
    while position > 0 {
      let parent = (position - 1) / 2
      guard entries[position].due < entries[parent].due else { return }
      swap(position, parent)
      position = parent
    }
  }

  private mutating func siftDown(_ start: Int) {
    var position = start
    while true {
      var least = position
      for child in [2 * position + 1, 2 * position + 2] where child < entries.count {
        if entries[child].due < entries[least].due { least = child }
      }
      guard least != position else { return }
      swap(position, least)
      position = least
    }
  }
}
