import SeededRandomness
import Testing

@testable import ControllerRuntime

@Suite struct WorkQueueCoreTests {
  private let startTime = ContinuousClock.now
  private func makeQueue() -> WorkQueueCore<String> {
    WorkQueueCore(baseDelay: .milliseconds(5), maximumDelay: .seconds(1))
  }

  @Test func `a key that is added repeatedly is dequeued once`() {
    var queue = makeQueue()
    for key in ["a", "b", "a", "a"] { queue.add(key, priority: 0) }
    #expect(queue.queuedCount == 2)
    #expect(queue.next() == "a")
    #expect(queue.next() == "b")
    #expect(queue.next() == nil)
    #expect(queue.processingCount == 2)
  }

  @Test func `a key that is added during processing is requeued when processing finishes`() {
    var queue = makeQueue()
    queue.add("a", priority: 0)
    #expect(queue.next() == "a")
    queue.add("a", priority: 0)
    queue.add("a", priority: 0)
    #expect(queue.next() == nil)
    queue.done("a")
    #expect(queue.next() == "a")
    queue.done("a")
    #expect(queue.next() == nil)
    #expect(queue.processingCount == 0)
  }

  @Test func `keys are dequeued by priority, then in FIFO order`() {
    var queue = makeQueue()
    queue.add("low", priority: -1)
    queue.add("a", priority: 0)
    queue.add("b", priority: 0)
    queue.add("high", priority: 5)
    #expect([queue.next(), queue.next(), queue.next(), queue.next()] == ["high", "a", "b", "low"])
  }

  @Test func `the priority of a queued key can be raised but not lowered`() {
    var queue = makeQueue()
    for key in ["a", "b", "c"] { queue.add(key, priority: 0) }
    queue.add("c", priority: 1)
    queue.add("c", priority: -1)
    #expect(queue.queuedCount == 3)
    #expect([queue.next(), queue.next(), queue.next(), queue.next()] == ["c", "a", "b", nil])
  }

  @Test func `a key that is added during processing keeps its highest priority`() {
    var queue = makeQueue()
    queue.add("a", priority: 0)
    _ = queue.next()
    queue.add("a", priority: 3)
    queue.add("a", priority: 1)
    queue.add("b", priority: 2)
    queue.done("a")
    #expect(queue.next() == "a")
  }

  @Test func `delayed keys are queued when they are due, earliest first`() {
    var queue = makeQueue()
    queue.add("late", due: startTime.advanced(by: .seconds(2)), priority: 0)
    queue.add("early", due: startTime.advanced(by: .seconds(1)), priority: 0)
    #expect(queue.advance(to: startTime) == startTime.advanced(by: .seconds(1)))
    #expect(queue.next() == nil)
    #expect(queue.delayedCount == 2)
    #expect(
      queue.advance(to: startTime.advanced(by: .seconds(1))) == startTime.advanced(by: .seconds(2)))
    #expect(queue.next() == "early")
    #expect(queue.advance(to: startTime.advanced(by: .seconds(5))) == nil)
    #expect(queue.next() == "late")
    #expect(queue.delayedCount == 0)
  }

  @Test func `the earliest of several delayed additions wins`() {
    var queue = makeQueue()
    queue.add("a", due: startTime.advanced(by: .seconds(5)), priority: 0)
    queue.add("a", due: startTime.advanced(by: .seconds(1)), priority: 0)
    queue.add("a", due: startTime.advanced(by: .seconds(3)), priority: 0)
    #expect(queue.delayedCount == 1)
    #expect(queue.advance(to: startTime.advanced(by: .seconds(1))) == nil)
    #expect(queue.next() == "a")
    queue.done("a")
    #expect(queue.advance(to: startTime.advanced(by: .seconds(10))) == nil)
    #expect(queue.next() == nil)
  }

  @Test func `a delayed key that becomes due during processing is processed again`() {
    var queue = makeQueue()
    queue.add("a", priority: 0)
    _ = queue.next()
    queue.add("a", due: startTime, priority: 0)
    _ = queue.advance(to: startTime)
    #expect(queue.next() == nil)
    queue.done("a")
    #expect(queue.next() == "a")
  }

  @Test func `failures double the delay of each key independently, up to the maximum`() {
    var queue = makeQueue()
    let delays = (0..<10).map { _ in queue.recordFailure(of: "a") }
    let expected = [5, 10, 20, 40, 80, 160, 320, 640, 1000, 1000].map {
      Duration.milliseconds($0)
    }
    #expect(delays == expected)
    #expect(queue.recordFailure(of: "b") == .milliseconds(5))
    queue.forget("a")
    #expect(queue.recordFailure(of: "a") == .milliseconds(5))
    for _ in 0..<100 { _ = queue.recordFailure(of: "a") }
    #expect(queue.recordFailure(of: "a") == .seconds(1))
  }

  /// Compares the queue with a naive model under random operations from a seeded generator.
  @Test(arguments: 0..<20) func `random operations match a naive model`(seed: UInt64) {
    var random = SeededGenerator(seed: seed)
    var queue = makeQueue()
    var waiting: [String] = []
    var processing: Set<String> = []
    var again: Set<String> = []
    for _ in 0..<2000 {
      let key = ["a", "b", "c", "d", "e", "f"][Int.random(in: 0..<6, using: &random)]
      switch Int.random(in: 0..<3, using: &random) {
      case 0:
        queue.add(key, priority: 0)
        if processing.contains(key) {
          again.insert(key)
        } else if !waiting.contains(key) {
          waiting.append(key)
        }
      case 1:
        let expected = waiting.isEmpty ? nil : waiting.removeFirst()
        if let expected { processing.insert(expected) }
        #expect(queue.next() == expected)
      default:
        guard processing.remove(key) != nil else { continue }
        queue.done(key)
        if again.remove(key) != nil { waiting.append(key) }
      }
      #expect(queue.queuedCount == waiting.count)
      #expect(queue.processingCount == processing.count)
    }
  }
}
