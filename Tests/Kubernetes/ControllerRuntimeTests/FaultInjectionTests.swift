import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import LabCluster
import Logging
import Synchronization
import TestEnvironment
import Testing

@testable import ControllerRuntime

private let noOpLogger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }

/// Tests informers and leader election against a server with injected faults.
@Suite(.timeLimit(.minutes(3)), .faultInjection)
struct FaultInjectionTests {
  @Test func `A store converges with the server despite dropped watches, 410, 500, 429 and resets`()
    async throws
  {
    try await withTestCluster { cluster in
      let client = cluster.client
      let namespace = cluster.namespace
      let mine = ["configmaps"]
      try cluster.inject(.closeWatch(afterEvents: 3), mine, .init(every: 2))
      try cluster.inject(.gone, mine, .init(every: 3))
      try cluster.inject(.status(500), mine, verbs: ["list", "watch"], .init(every: 4))
      try cluster.inject(
        .status(429, retryAfter: 1), mine, verbs: ["list"], .init(after: 1, count: 1))
      try cluster.inject(.reset(), mine, verbs: ["watch", "list"], .init(every: 5))

      let informer = Informer<ConfigMap>(
        client: client, namespace: namespace, labelSelector: "app=x", logger: noOpLogger)
      // The changes delivered to handlers must add up to the contents of the store.
      let delivered = Mutex<[String: String]>([:])
      let (changes, signal) = AsyncStream.makeStream(of: Void.self)
      informer.onChange { change in
        delivered.withLock { $0[change.key.name] = change.new.map { $0.data?["n"] ?? "" } }
        signal.yield()
      }
      try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask { try await informer.run() }
        for number in 0..<60 {
          let name = "map-\(number % 20)"
          let map = ConfigMap(
            metadata: ObjectMeta(name: name, namespace: namespace, labels: ["app": "x"]),
            data: ["n": String(number)])
          if number % 7 == 6, number >= 20 {
            try await client.delete(ConfigMap.self, name, namespace: namespace)
          }
          _ = try await client.apply(map, fieldManager: "test")
        }
        try await client.delete(ConfigMap.self, "map-3", namespace: namespace)
        var expected: [String: String] = [:]
        // The faults also affect this list, so retry it.
        while expected.isEmpty {
          let list = try? await client.list(
            ConfigMap.self, namespace: namespace, options: ListOptions(labelSelector: "app=x"))
          for item in list?.items ?? [] { expected[item.metadata.name] = item.data?["n"] }
        }
        #expect(expected.count == 19)
        for await _ in changes where delivered.withLock({ $0 == expected }) { break }
        #expect(
          Dictionary(
            uniqueKeysWithValues: informer.store.list().partial.map {
              ($0.metadata.name, $0.data?["n"] ?? "")
            }) == expected)
        group.cancelAll()
      }
    }
  }

  private struct Writer: SingletonReconciler {
    let trigger: Trigger
    let write: @Sendable () -> Void

    func reconcile() -> ReconcileResult {
      write()
      return .done
    }
  }

  @Test func `The leader does not write between an outage and its next renewal`() async throws {
    try await withTestCluster { cluster in
      let elector = LeaderElector(
        client: cluster.client, lease: NamespacedName(namespace: cluster.namespace, name: "lease"),
        identity: "a",
        timing: LeaseTiming(
          duration: .seconds(45), renewDeadline: .seconds(30), retryPeriod: .milliseconds(50)),
        logger: noOpLogger)
      var mayWrite: Bool { (try? elector.checkLeadership()) != nil }
      let manager = Manager(elector: elector, logger: noOpLogger)
      let (results, result) = AsyncStream.makeStream(of: Bool.self)
      let writer = Writer(trigger: manager.makeTrigger()) {
        result.yield((try? elector.checkLeadership()) != nil)
      }
      manager.add(writer, name: "writer")
      try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask { try await manager.run() }
        try await elector.waitForLeadership()
        let outage = try cluster.inject(.status(500), ["leases"], .init(every: 1))
        while mayWrite { try await Task.sleep(for: .milliseconds(20)) }
        try #require(elector.isLeader)
        // A reconcile waits for the renewal instead of failing.
        writer.trigger.schedule()
        let failures = outage.counts.affected
        try await pollUntil("more renewals have failed") { outage.counts.affected > failures + 2 }
        outage.remove()
        #expect(await results.first { _ in true } == true)
        group.cancelAll()
      }
    }
  }

  @Test func `There is at most one leader during faults, and exactly one afterward`()
    async throws
  {
    try await withTestCluster { cluster in
      let timing = LeaseTiming(
        duration: .seconds(3), renewDeadline: .seconds(2), retryPeriod: .milliseconds(50))
      let electors = ["a", "b", "c"].map { identity in
        LeaderElector(
          client: cluster.client,
          lease: NamespacedName(namespace: cluster.namespace, name: "lease"),
          identity: identity, timing: timing, logger: noOpLogger)
      }
      let leases = ["leases"]
      let faults = [
        try cluster.inject(.status(500), leases, .init(probability: 0.3, seed: 1)),
        try cluster.inject(.conflict, leases, .init(every: 3)),
        try cluster.inject(
          .reset(afterProcessing: true), leases, verbs: ["update", "create"], .init(every: 4)),
        try cluster.inject(.latency(.milliseconds(100)), leases, .init(every: 2)),
      ]
      try await withThrowingTaskGroup(of: Void.self) { group in
        for elector in electors {
          group.addTask {
            // An elector that loses the lease rejoins the election, as a restarted process would.
            while !Task.isCancelled {
              do {
                try await elector.run()
              } catch let error as LeaderElectionError where error == .lost(lease: elector.lease) {}
            }
          }
        }
        // Check all electors at the same instant: two unexpired deadlines mean two leaders.
        func leaders() -> [String] {
          let now = ContinuousClock.now
          return electors.filter { $0.isLeader(at: now) }.map(\.identity)
        }
        var transitions: Set<String> = []
        for round in 0..<40 {
          let name = "round-\(round)"
          _ = try await cluster.client.create(
            ConfigMap(metadata: ObjectMeta(name: name, namespace: cluster.namespace)))
          let leaders = leaders()
          #expect(leaders.count <= 1)
          transitions.formUnion(leaders)
        }
        for fault in faults { fault.remove() }
        var finalLeaders = leaders()
        while finalLeaders.isEmpty {
          try await Task.sleep(for: .milliseconds(20))
          finalLeaders = leaders()
        }
        #expect(finalLeaders.count == 1)
        group.cancelAll()
      }
    }
  }
}
