import InMemoryLogging
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import Logging
import ManualTime
import ServiceLifecycle
import Synchronization
import Testing
import Timekeeping

@testable import ControllerRuntime

private let noOpLogger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }

@Suite(.timeLimit(.minutes(3))) struct ControllerTests {
  private struct Failure: Error {}

  /// Runs the controller while `body` runs.
  private func withRunningController<Key>(
    _ controller: Controller<Key>, _ body: () async throws -> Void
  ) async throws {
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { try await controller.run() }
      try await body()
      group.cancelAll()
    }
  }

  @Test func `keys are reconciled, and failures are retried with backoff`() async throws {
    let clock = ManualClock()
    let (runs, run) = AsyncStream.makeStream(of: String.self)
    let attempts = Mutex(0)
    let queue = WorkQueue<String>(
      baseDelay: .seconds(1), maximumDelay: .seconds(60), time: TimeSource(clock: clock))
    let controller = Controller(name: "test", queue: queue, logger: noOpLogger) { key in
      let attempt = attempts.withLock { attempts in
        attempts += 1
        return attempts
      }
      run.yield(key)
      if attempt < 3 { throw Failure() }
      return .done
    }
    try await withRunningController(controller) {
      var seen = runs.makeAsyncIterator()
      queue.add("a")
      #expect(await seen.next() == "a")
      for seconds in [1, 2] {
        let due = clock.now.advanced(by: .seconds(seconds))
        while clock.deadlines != [due] { await Task.yield() }
        clock.advance(to: due)
        #expect(await seen.next() == "a")
      }
      while !queue.isIdle { await Task.yield() }
      #expect(queue.failureCount(for: "a") == 0)
    }
  }

  @Test func `failed keys wait for Retry-After, and only the first ones cause a warning`()
    async throws
  {
    let clock = ManualClock()
    let log = InMemoryLogHandler()
    let queue = WorkQueue<Int>(time: TimeSource(clock: clock))
    let controller = Controller(
      name: "test", queue: queue, logger: Logger(label: "test") { _ in log }
    ) { _ in
      throw KubernetesError(.tooManyRequests, retryAfter: .seconds(40))
    }
    for key in 0..<1000 { queue.add(key) }
    try await withRunningController(controller) {
      while queue.failureCount(for: 999) == 0 || clock.deadlines.isEmpty { await Task.yield() }
      #expect(clock.deadlines.allSatisfy { $0 == clock.start + .seconds(40) })
      #expect(log.entries.count { $0.level == .warning } == 20)
    }
  }

  @Test func `workers that never suspend leave time for the requests on their thread`() async throws
  {
    let queue = WorkQueue<Int>()
    let hasResponse = Latch()
    // The workers stop by themselves, because nothing could interrupt them if the test fails.
    let deadline = ContinuousClock.now + .seconds(60)
    let controller = Controller(
      name: "test", queue: queue,
      concurrency: .init(workers: 16, executor: EventLoopTaskExecutor.shared), logger: noOpLogger
    ) { _ in
      hasResponse.isOpen || .now > deadline ? .done : .requeue(after: .zero)
    }
    for key in 0..<100 { queue.add(key) }
    try await ScriptedServer.run { _, response in
      try await response.send(200)
    } _: { server in
      try await withRunningController(controller) {
        defer { hasResponse.open() }
        while queue.count == 100 { await Task.yield() }
        _ = try await APIClient(configuration: server.configuration).getJSON("/")
        #expect(.now < deadline)
      }
    }
  }

  @Test func `a reconcile can requeue its key after a delay`() async throws {
    let clock = ManualClock()
    let (runs, run) = AsyncStream.makeStream(of: Void.self)
    let queue = WorkQueue<String>(time: TimeSource(clock: clock))
    let controller = Controller(name: "test", queue: queue, logger: noOpLogger) { _ in
      run.yield()
      return .requeue(after: .seconds(30))
    }
    try await withRunningController(controller) {
      var seen = runs.makeAsyncIterator()
      queue.add("a")
      await seen.next()
      for _ in 0..<3 {
        await clock.waitForSleepers()
        clock.advance(by: .seconds(30))
        await seen.next()
      }
    }
  }

  @Test func `different keys are reconciled concurrently, but the same key is not`() async throws {
    let running = Mutex<[String: Int]>([:])
    let latch = Latch()
    let (starts, started) = AsyncStream.makeStream(of: String.self)
    let controller = Controller<String>(
      name: "test", queue: WorkQueue(), concurrency: .init(workers: 4), logger: noOpLogger
    ) { key in
      running.withLock { $0[key, default: 0] += 1 }
      #expect(running.withLock { $0[key] } == 1)
      started.yield(key)
      try await latch.wait()
      running.withLock { $0[key, default: 0] -= 1 }
      return .done
    }
    try await self.withRunningController(controller) {
      var starts = starts.makeAsyncIterator()
      controller.queue.add("a")
      controller.queue.add("b")
      #expect(Set([await starts.next(), await starts.next()]) == ["a", "b"])
      controller.queue.add("a")
      latch.open()
      #expect(await starts.next() == "a")
      while !controller.queue.isIdle { await Task.yield() }
    }
  }

  @Test func `no key is reconciled before the controller is ready`() async throws {
    let latch = Latch()
    let (runs, run) = AsyncStream.makeStream(of: Bool.self)
    let controller = Controller<String>(
      name: "test", queue: WorkQueue(), logger: noOpLogger,
      waitUntilReady: { try await latch.wait() }
    ) { _ in
      run.yield(latch.isOpen)
      return .done
    }
    try await withRunningController(controller) {
      controller.queue.add("a")
      latch.open()
      var runs = runs.makeAsyncIterator()
      #expect(await runs.next() == true)
    }
  }

  @Test func `graceful shutdown lets in-flight reconciles finish`() async throws {
    let latch = Latch()
    let (starts, started) = AsyncStream.makeStream(of: Void.self)
    let finished = Mutex<[String]>([])
    let controller = Controller<String>(name: "test", queue: WorkQueue(), logger: noOpLogger) {
      key in
      started.yield()
      try await latch.wait()
      finished.withLock { $0.append(key) }
      return .done
    }
    let group = ServiceGroup(services: [controller], logger: noOpLogger)
    try await withThrowingTaskGroup(of: Void.self) { tasks in
      tasks.addTask { try await group.run() }
      controller.queue.add("a")
      controller.queue.add("b")
      var starts = starts.makeAsyncIterator()
      await starts.next()
      await group.triggerGracefulShutdown()
      while !controller.queue.isShutDown { await Task.yield() }
      latch.open()
      try await tasks.waitForAll()
    }
    #expect(finished.withLock { $0 } == ["a"])
  }

  @Test func `graceful shutdown stops a controller that is not ready yet`() async throws {
    let (waits, waiting) = AsyncStream.makeStream(of: Void.self)
    let never = Latch()
    let controller = Controller<String>(
      name: "test", queue: WorkQueue(), logger: noOpLogger,
      waitUntilReady: {
        waiting.yield()
        try await never.wait()
      }
    ) { _ in .done }
    let group = ServiceGroup(services: [controller], logger: noOpLogger)
    try await withThrowingTaskGroup(of: Void.self) { tasks in
      tasks.addTask { try await group.run() }
      for await _ in waits { break }
      await group.triggerGracefulShutdown()
      try await tasks.waitForAll()
    }
  }
}
