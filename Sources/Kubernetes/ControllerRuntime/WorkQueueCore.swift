internal import CompactCollections
internal import DequeModule
internal import HeapModule

/// A heap entry for a delayed key. It stores a sequence number instead of the key, because a heap with a generic
/// element type is many times slower.
private struct DelayedEntry: Comparable {
  var dueTime: ContinuousClock.Instant
  var sequenceNumber: UInt64

  static func < (left: DelayedEntry, right: DelayedEntry) -> Bool {
    left.dueTime != right.dueTime
      ? left.dueTime < right.dueTime : left.sequenceNumber < right.sequenceNumber
  }
}

/// The logic of a work queue. It never blocks or reads a clock.
///
/// - A key is queued at most once, no matter how often it is added.
/// - A key that is added while it is being processed is queued when processing finishes.
/// - If a key is added twice with a delay, the earlier time wins.
/// - Keys are dequeued by priority, then in the order in which they became ready.
/// - Each failure doubles a key's delay, until the key is forgotten.
struct WorkQueueCore<Key: Hashable & Sendable> {
  typealias Instant = ContinuousClock.Instant

  /// A FIFO queue of ready keys that have the same priority.
  private struct PriorityBucket {
    var priority: Int
    var keys: Deque<(order: UInt64, key: Key)> = []
  }

  private enum Phase {
    case queued(order: UInt64, priority: Int)
    case processing
    /// The key was added during processing and must be requeued.
    case processingAndDirty(priority: Int)
  }

  /// The largest capacity, in keys, that an empty queue retains.
  private static var maximumIdleCapacity: Int { 256 }

  let baseDelay: Duration
  let maximumDelay: Duration
  private var phases: [Key: Phase] = [:]
  /// The ready keys, highest priority first.
  private var readyBuckets: [PriorityBucket] = []
  private var delayHeap = Heap<DelayedEntry>()
  /// The current heap entry for each delayed key. Any other entries in the heap are stale.
  private var delayedEntries: [Key: DelayedEntry] = [:]
  private var delayedKeys: [UInt64: (key: Key, priority: Int)] = [:]
  private var failureCounts: [Key: Int] = [:]
  private var lastSequenceNumber: UInt64 = 0
  private(set) var queuedCount = 0

  init(baseDelay: Duration, maximumDelay: Duration) {
    self.baseDelay = baseDelay
    self.maximumDelay = maximumDelay
  }

  var processingCount: Int { phases.count - queuedCount }
  var delayedCount: Int { delayedEntries.count }

  mutating func add(_ key: Key, priority: Int) {
    switch phases[key] {
    case nil: enqueue(key, priority: priority)
    case .queued(_, let existing):
      // The key is queued again at the higher priority. ``next()`` skips the outdated entry.
      if priority > existing { enqueue(key, priority: priority, isNew: false) }
    case .processing: phases[key] = .processingAndDirty(priority: priority)
    case .processingAndDirty(let existing):
      phases[key] = .processingAndDirty(priority: max(existing, priority))
    }
  }

  private mutating func enqueue(_ key: Key, priority: Int, isNew: Bool = true) {
    lastSequenceNumber += 1
    if isNew { queuedCount += 1 }
    phases[key] = .queued(order: lastSequenceNumber, priority: priority)
    let index = readyBuckets.firstIndex { $0.priority <= priority } ?? readyBuckets.count
    if index == readyBuckets.count || readyBuckets[index].priority != priority {
      readyBuckets.insert(PriorityBucket(priority: priority), at: index)
    }
    readyBuckets[index].keys.append((lastSequenceNumber, key))
  }

  mutating func add(_ key: Key, due: Instant, priority: Int) {
    if let existing = delayedEntries[key] {
      guard due < existing.dueTime else { return }
      delayedKeys[existing.sequenceNumber] = nil
    }
    lastSequenceNumber += 1
    let entry = DelayedEntry(dueTime: due, sequenceNumber: lastSequenceNumber)
    delayedEntries[key] = entry
    delayedKeys[lastSequenceNumber] = (key, priority)
    delayHeap.insert(entry)
  }

  /// Records a failure and returns the key's delay: 1, 2, 4… times the base delay, up to the maximum.
  mutating func recordFailure(of key: Key) -> Duration {
    let count = failureCounts[key, default: 0]
    failureCounts[key] = count + 1
    guard count < 40 else { return maximumDelay }
    return min(baseDelay * (1 << count), maximumDelay)
  }

  func failureCount(for key: Key) -> Int { failureCounts[key, default: 0] }

  mutating func forget(_ key: Key) {
    // Skip hashing the key in the common case of no failures.
    if !failureCounts.isEmpty { failureCounts[key] = nil }
  }

  /// Queues every delayed key that is due. Returns the next due time, or `nil` if no delayed keys remain.
  mutating func advance(to now: Instant) -> Instant? {
    while let first = delayHeap.min {
      guard let (key, priority) = delayedKeys[first.sequenceNumber] else {
        delayHeap.removeMin()  // The key was rescheduled for an earlier time.
        continue
      }
      guard first.dueTime <= now else { return first.dueTime }
      delayHeap.removeMin()
      (delayedEntries[key], delayedKeys[first.sequenceNumber]) = (nil, nil)
      add(key, priority: priority)
    }
    return nil
  }

  /// Dequeues the next key and marks it as being processed until ``done(_:)`` is called.
  mutating func next() -> Key? {
    while let index = readyBuckets.firstIndex(where: { !$0.keys.isEmpty }) {
      let candidate = readyBuckets[index].keys.removeFirst()
      guard case .queued(let order, _) = phases[candidate.key], order == candidate.order else {
        continue
      }
      phases[candidate.key] = .processing
      queuedCount -= 1
      return candidate.key
    }
    return nil
  }

  mutating func done(_ key: Key) {
    switch phases[key] {
    case .processing: phases[key] = nil
    case .processingAndDirty(let priority): enqueue(key, priority: priority)
    case .queued, nil: assertionFailure("done(_:) was called for a key that is not being processed")
    }
    // Release the storage for the thousands of keys that arrive at startup, which can take megabytes.
    if phases.isEmpty, phases.capacity > Self.maximumIdleCapacity {
      (phases, readyBuckets) = ([:], [])
    }
    if delayedEntries.shrinkIfSparse() {
      delayedKeys.shrinkIfSparse()
      delayHeap = Heap(delayedEntries.values)
    }
  }
}
