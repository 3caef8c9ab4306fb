import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import Logging
import ManualTime
import NIOCore
import ServiceLifecycle
import Synchronization
import Testing
import Timekeeping

@testable import ControllerRuntime

private let noOpLogger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }

@Suite(.timeLimit(.minutes(3))) struct ManagerTests {
  private struct ReconcileError: Error {}

  /// Records events in the order in which they happen.
  private final class EventLog: Sendable {
    private let entries = Mutex<[String]>([])

    var recordedEntries: [String] { entries.withLock { $0 } }

    func append(_ entry: String) { entries.withLock { $0.append(entry) } }

    func wait(for entry: String, count: Int = 1) async throws {
      while recordedEntries.count(where: { $0 == entry }) < count {
        try Task.checkCancellation()
        await Task.yield()
      }
    }
  }

  private struct KeyedReconciler: Reconciler {
    let queue: WorkQueue<String>
    var watches: [Watch<String>] = []
    var onReady: @Sendable () -> Void = {}
    let onReconcile: @Sendable (String) async throws -> Void

    func waitUntilReady() { onReady() }

    func reconcile(_ key: String) async throws -> ReconcileResult {
      try await onReconcile(key)
      return .done
    }
  }

  private struct EventLoopReconciler: Reconciler {
    let queue: WorkQueue<String>
    let log: EventLog
    let concurrency = ReconcileConcurrency(executor: EventLoopTaskExecutor.shared)

    func isLongRunning(_ key: String) -> Bool { key == "long" }

    func reconcile(_ key: String) -> ReconcileResult {
      log.append("\(key) on the loop: \(EventLoopTaskExecutor.shared.loop.inEventLoop)")
      log.append("done")
      return .done
    }
  }

  private struct KeylessReconciler: SingletonReconciler {
    let trigger: Trigger
    var watches: [Watch<Void>] = []
    let onReconcile: @Sendable () -> Void

    func reconcile() -> ReconcileResult {
      onReconcile()
      return .done
    }
  }

  private struct LoggingService: ServiceLifecycle.Service {
    let name: String
    let log: EventLog
    var onShutdown: @Sendable () -> Void = {}

    func run() async throws {
      log.append("start \(name)")
      try await gracefulShutdown()
      onShutdown()
      log.append("stop \(name)")
    }
  }

  /// Runs the manager while `body` runs, then shuts it down gracefully.
  private func withRunningManager(_ manager: Manager, _ body: () async throws -> Void) async throws
  {
    let group = ServiceGroup(services: [manager], logger: noOpLogger)
    try await withThrowingTaskGroup(of: Void.self) { tasks in
      tasks.addTask { try await group.run() }
      try await body()
      await group.triggerGracefulShutdown()
      try await tasks.waitForAll()
    }
  }

  /// Returns a watch that enqueues `key` immediately and reports that it has synced once `latch` opens.
  private func makeWatch(_ key: String, syncedBy latch: Latch, log: EventLog) -> Watch<String> {
    Watch(
      waitForSync: {
        log.append("sync \(key)")
        try await latch.wait()
      }, subscribe: { $0(key) })
  }

  private func makeElector(identity: String, cluster: TestCluster, log: EventLog) -> LeaderElector {
    LeaderElector(
      client: cluster.client, lease: NamespacedName(namespace: cluster.namespace, name: "lease"),
      identity: identity,
      timing: LeaseTiming(
        duration: .seconds(120), renewDeadline: .seconds(90), retryPeriod: .milliseconds(20)),
      logger: noOpLogger, onRoleChange: { log.append("\($0)") })
  }

  @Test(arguments: [false, true])
  func `only a long-running key leaves the event loop`(hasWatchdog: Bool) async throws {
    let (manager, log) = (Manager(logger: noOpLogger), EventLog())
    let reconciler = EventLoopReconciler(queue: manager.makeQueue(), log: log)
    manager.add(reconciler, name: "loop", watchdog: hasWatchdog ? Watchdog() : nil)
    for key in ["short", "long"] { reconciler.queue.add(key) }
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { try await manager.run() }
      try await log.wait(for: "done", count: 2)
      group.cancelAll()
    }
    #expect(
      log.recordedEntries == ["short on the loop: true", "done", "long on the loop: false", "done"])
  }

  @Test func `a reconciler waits only for the caches that it watches`() async throws {
    let (manager, log, synced) = (Manager(logger: noOpLogger), EventLog(), Latch())
    manager.add(
      KeyedReconciler(
        queue: manager.makeQueue(), watches: [makeWatch("slow", syncedBy: synced, log: log)],
        onReady: { log.append("ready") }, onReconcile: { log.append($0) }), name: "slow")
    let source = EventSource<Int>()
    manager.add(
      KeyedReconciler(
        queue: manager.makeQueue(), watches: [source.watch.compactMap { $0 > 1 ? "\($0)" : nil }],
        onReconcile: { log.append($0) }), name: "fast")
    try await withRunningManager(manager) {
      try await log.wait(for: "sync slow")
      for event in [1, 2] { source.send(event) }
      try await log.wait(for: "2")
      #expect(!manager.hasSynced)
      synced.open()
      try await log.wait(for: "slow")
      #expect(manager.hasSynced)
    }
    #expect(log.recordedEntries == ["sync slow", "2", "ready", "slow"])
  }

  @Test func `a serial manager waits for all caches and runs one reconcile at a time`() async throws
  {
    let (log, release) = (EventLog(), Latch())
    let manager = Manager(isSerial: true, logger: noOpLogger)
    let (queues, latches): ([WorkQueue<String>], _) = (
      [manager.makeQueue(), manager.makeQueue()], [Latch(), Latch()]
    )
    for (index, key) in ["a", "b"].enumerated() {
      manager.add(
        KeyedReconciler(
          queue: queues[index],
          watches: [makeWatch(key, syncedBy: latches[index], log: EventLog())],
          onReady: { #expect(latches.allSatisfy { $0.isOpen }) },
          onReconcile: { _ in
            log.append("begin")
            try await release.wait()
            log.append("end")
          }), name: key)
    }
    latches[0].open()
    try await withRunningManager(manager) {
      for _ in 0..<1000 { await Task.yield() }
      latches[1].open()
      // Wait until both workers have dequeued their keys.
      while queues.contains(where: { $0.count > 0 }) { await Task.yield() }
      release.open()
      try await log.wait(for: "end", count: 2)
    }
    #expect(log.recordedEntries == ["begin", "end", "begin", "end"])
  }

  @Test func `an isolated watch blocks only its own reconciler`() async throws {
    let clock = ManualClock()
    let log = EventLog()
    let synced = Latch()
    let manager = Manager(isSerial: true, time: TimeSource(clock: clock), logger: noOpLogger)
    let slow = KeyedReconciler(
      queue: manager.makeQueue(), watches: [makeWatch("slow", syncedBy: synced, log: log).isolated],
      onReady: { #expect(synced.isOpen) }, onReconcile: { log.append($0) })
    let other = KeyedReconciler(queue: manager.makeQueue()) { log.append($0) }
    manager.add(slow, name: "slow")
    manager.add(other, name: "other")
    other.queue.add("other")
    try await withRunningManager(manager) {
      await clock.waitForSleepers()
      clock.advance(by: Manager.optionalSyncTimeout)
      try await log.wait(for: "other")
      synced.open()
      try await log.wait(for: "slow")
    }
  }

  @Test func `a failed reconcile is reported, and retried on the manager's clock`() async throws {
    let (clock, log) = (ManualClock(), EventLog())
    let manager = Manager(
      isSerial: true, time: TimeSource(clock: clock), logger: noOpLogger,
      onReconcile: { log.append("\($0) \($1)") })
    let reconciler = KeyedReconciler(queue: manager.makeQueue()) { _ in
      if log.recordedEntries.isEmpty { throw ReconcileError() }
    }
    manager.add(reconciler, name: "test")
    reconciler.queue.add("a")
    try await withRunningManager(manager) {
      await clock.waitForSleepers()
      #expect(log.recordedEntries == ["test false"])
      clock.advance(by: .seconds(1))
      try await log.wait(for: "test true")
    }
  }

  @Test func `a debounced trigger coalesces requests, and can be scheduled again`() async throws {
    let (clock, log, source) = (ManualClock(), EventLog(), EventSource<Void>())
    let manager = Manager(time: TimeSource(clock: clock), logger: noOpLogger)
    let trigger = manager.makeTrigger(debounce: .seconds(2))
    manager.add(
      KeylessReconciler(trigger: trigger, watches: [source.watch]) { log.append("run") },
      name: "test")
    try await withRunningManager(manager) {
      for round in 1...2 {
        let due = clock.now.advanced(by: .seconds(2))
        source.send(())
        clock.advance(by: .seconds(1))
        source.send(())
        while clock.deadlines != [due] { await Task.yield() }
        #expect(log.recordedEntries.count == round - 1)
        clock.advance(to: due)
        try await log.wait(for: "run", count: round)
        while !trigger.queue.isIdle { await Task.yield() }
      }
    }
    #expect(log.recordedEntries.count == 2)
  }

  @Test func `a standby runs its services, but writes and reconciles only as the leader`()
    async throws
  {
    try await withTestCluster { cluster in
      let log = EventLog()
      let (other, elector) = (
        makeElector(identity: "other", cluster: cluster, log: EventLog()),
        makeElector(identity: "own", cluster: cluster, log: log)
      )
      let manager = Manager(elector: elector, logger: noOpLogger)
      manager.add(
        services: [LoggingService(name: "always", log: log) { #expect(elector.isLeader) }])
      manager.add(leaderServices: [LoggingService(name: "leader", log: log)])
      let reconciler = KeyedReconciler(queue: manager.makeQueue()) { log.append($0) }
      manager.add(reconciler, name: "test")
      reconciler.queue.add("key")
      let client = manager.guardingWrites(of: cluster.client)
      let object = ConfigMap(metadata: ObjectMeta(name: "a", namespace: cluster.namespace))

      try await withThrowingTaskGroup(of: Void.self) { tasks in
        tasks.addTask { try await other.run() }
        try await other.waitForLeadership()
        try await withRunningManager(manager) {
          try await log.wait(for: "standby")
          try await log.wait(for: "start always")
          await #expect(throws: KubernetesError.self) { try await client.create(object) }
          #expect(Set(log.recordedEntries) == ["candidate", "standby", "start always"])
          tasks.cancelAll()
          try await log.wait(for: "key")
          try await log.wait(for: "start leader")
          _ = try await client.create(object)
        }
      }
      #expect(log.recordedEntries[3] == "leader")
      #expect(log.recordedEntries.suffix(2) == ["stop leader", "stop always"])
      #expect(!elector.isLeader)
    }
  }

  @Test func `a new manager rejoins the election after the Lease is lost`() async throws {
    try await withTestCluster { cluster in
      let log = EventLog()
      try await withThrowingTaskGroup(of: Void.self) { tasks in
        tasks.addTask {
          try await Manager.runRejoiningElection {
            Manager(
              elector: makeElector(identity: "own", cluster: cluster, log: log), logger: noOpLogger)
          }
        }
        try await log.wait(for: "leader")
        _ = try await cluster.client.patch(
          Lease.self, "lease", namespace: cluster.namespace,
          .merge(["spec": ["holderIdentity": "other"]]))
        try await log.wait(for: "standby")
        tasks.cancelAll()
      }
      #expect(log.recordedEntries == ["candidate", "leader", "candidate", "standby"])
    }
  }
}
