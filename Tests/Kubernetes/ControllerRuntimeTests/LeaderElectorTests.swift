import InMemoryLogging
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import Logging
import ManualTime
import ServiceLifecycle
import Synchronization
import TestEnvironment
import Testing
import Timekeeping

@testable import ControllerRuntime

private let noOpLogger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }

@Suite(.timeLimit(.minutes(3))) struct LeaderElectorTests {
  private static let leaseNotFound: JSONValue = [
    "kind": "Status", "reason": "NotFound", "details": ["name": "lease"],
  ]

  private func makeElector(
    _ identity: String, in cluster: TestCluster, time: TimeSource = .system,
    timing: LeaseTiming = LeaseTiming()
  ) -> LeaderElector {
    LeaderElector(
      client: cluster.client, lease: NamespacedName(namespace: cluster.namespace, name: "lease"),
      identity: identity, timing: timing, time: time, logger: noOpLogger)
  }

  @Test func `one of two candidates leads, and the other takes over when it stops`() async throws {
    try await withTestCluster { cluster in
      let timing = LeaseTiming(
        duration: .seconds(600), renewDeadline: .seconds(300), retryPeriod: .milliseconds(20))
      let (a, b) = (
        makeElector("a", in: cluster, timing: timing), makeElector("b", in: cluster, timing: timing)
      )
      #expect(throws: LeaderElectionError.notLeading(lease: a.lease)) { try a.checkLeadership() }
      let first = ServiceGroup(services: [a], logger: noOpLogger)
      try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask { try await first.run() }
        try await a.waitForLeadership()
        #expect(a.isLeader)
        try a.checkLeadership()
        group.addTask { try await b.run() }
        while b.holder == nil { await Task.yield() }
        #expect(b.holder == "a" && !b.isLeader)

        await first.triggerGracefulShutdown()
        // The lease was released, so this does not wait for the lease to expire.
        try await b.waitForLeadership()
        #expect(b.isLeader && !a.isLeader)
        let lease = try await cluster.client.get(
          Lease.self, "lease", namespace: cluster.namespace)
        #expect(lease.spec?.holderIdentity == "b")
        #expect(lease.spec?.leaseTransitions == 1)
        group.cancelAll()
      }
    }
  }

  @Test func `a leader whose renewals time out steps down by the renew deadline`() async throws {
    let clock = ManualClock()
    let stored = LeaseCreateStub()
    try await ScriptedServer.run { request, response in
      if request.method == "POST" {
        try await response.send(201, stored.response(to: request.body))
      } else if request.method == "GET" {
        try await response.send(404, Self.leaseNotFound)
      } else {
        try await response.hang()
      }
    } _: { server in
      let elector = LeaderElector(
        client: APIClient(
          configuration: server.configuration, time: TimeSource(clock: clock)),
        lease: NamespacedName(namespace: "ns", name: "lease"), identity: "a",
        time: TimeSource(clock: clock), logger: noOpLogger)
      try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask {
          await #expect(throws: LeaderElectionError.lost(lease: elector.lease)) {
            try await elector.run()
          }
        }
        try await elector.waitForLeadership()
        let renewDeadline = clock.now.advanced(by: .seconds(10))
        let guarded = APIClient(configuration: server.configuration).guardingWrites {
          try elector.checkLeadership()
        }
        // Advance to each deadline in turn: a retry delay, a request timeout, another retry delay, and so on.
        // The last request timeout is later than the renew deadline, and its timer may start first.
        while clock.now < renewDeadline {
          #expect(elector.isLeader)
          await clock.waitForSleepers()
          if let next = clock.deadlines.first { clock.advance(to: min(next, renewDeadline)) }
        }
        #expect(!elector.isLeader)
        let error = await #expect(throws: KubernetesError.self) {
          try await guarded.delete(
            Lease.resource, "lease", namespace: "ns")
        }
        #expect(error?.failure == .writeRefused)
        // The elector stops although the clock does not advance beyond the deadline.
        try await group.waitForAll()
      }
    }
  }

  @Test func `a slow lease retries a failed renewal at the usual pace`() async throws {
    let clock = ManualClock()
    let start = clock.now
    let stored = LeaseCreateStub()
    let renewals = Mutex<[Duration]>([])
    try await ScriptedServer.run { request, response in
      if request.method == "GET" { return try await response.send(404, Self.leaseNotFound) }
      if request.method == "PUT" { renewals.withLock { $0.append(start.duration(to: clock.now)) } }
      if renewals.withLock({ $0.count }) == 1 {
        try await response.send(403, ["kind": "Status", "reason": "Forbidden"])
      } else {
        try await response.send(200, stored.response(to: request.body))
      }
    } _: { server in
      let elector = LeaderElector(
        client: APIClient(configuration: server.configuration),
        lease: NamespacedName(namespace: "ns", name: "lease"), identity: "a",
        timing: LeaseTiming(
          duration: .seconds(600), renewDeadline: .seconds(300), renewInterval: .seconds(12)),
        time: TimeSource(clock: clock), logger: noOpLogger)
      try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask { try await elector.run() }
        for seconds in [12, 14, 26] {
          let next = start.advanced(by: .seconds(seconds))
          while !clock.deadlines.contains(next) {
            try Task.checkCancellation()
            await Task.yield()
          }
          if seconds < 26 { clock.advance(to: next) }
        }
        #expect(renewals.withLock { $0 } == [.seconds(12), .seconds(14)])
        group.cancelAll()
      }
    }
  }

  /// The delay exceeds the timeout of a request, so the client does not repeat the request by itself.
  @Test(arguments: ["POST", "PUT"])
  func `a rejected write of the lease waits for Retry-After`(method: String) async throws {
    let clock = ManualClock()
    let stored = LeaseCreateStub()
    let log = InMemoryLogHandler()
    try await ScriptedServer.run { request, response in
      switch request.method {
      case "GET": try await response.send(404, Self.leaseNotFound)
      case method: try await response.fail(429, headers: ["Retry-After": "200"])
      default: try await response.send(200, stored.response(to: request.body))
      }
    } _: { server in
      let elector = LeaderElector(
        client: APIClient(configuration: server.configuration),
        lease: NamespacedName(namespace: "ns", name: "lease"), identity: "a",
        timing: LeaseTiming(
          duration: .seconds(600), renewDeadline: .seconds(300), renewInterval: .seconds(12)),
        time: TimeSource(clock: clock), logger: Logger(label: "test") { _ in log })
      try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask { try await elector.run() }
        if method == "PUT" {
          try await pollUntil("the renewal is scheduled") {
            clock.deadlines.contains(clock.start + .seconds(12))
          }
          clock.advance(by: .seconds(12))
        }
        // The timeout of a renewal also sleeps on the clock, until the renew deadline.
        func delays() -> [Duration] {
          clock.deadlines.map { $0 - clock.now }.filter { $0 < .seconds(250) }
        }
        try await pollUntil("the next attempt is scheduled") {
          log.entries.contains { $0.level == .warning } && !delays().isEmpty
        }
        #expect(delays() == [.seconds(200)])
        group.cancelAll()
      }
    }
  }

  @Test func `a lease is released at shutdown even if its create response is lost`() async throws {
    let stored = Mutex<JSONValue?>(nil)
    let (creations, created) = AsyncStream<Void>.makeStream()
    let (releases, release) = AsyncStream<JSONValue>.makeStream()
    try await ScriptedServer.run { request, response in
      switch request.method {
      case "POST":
        let lease = try LeaseCreateStub().response(to: request.body)
        stored.withLock { $0 = lease }
        created.yield()
        try await response.hang()
      case "PUT":
        release.yield(try JSONValue(parsing: request.body))
        try await response.send(200, try JSONValue(parsing: request.body))
      default:
        if let lease = stored.withLock({ $0 }) {
          try await response.send(200, lease)
        } else {
          try await response.send(404, Self.leaseNotFound)
        }
      }
    } _: { server in
      let elector = LeaderElector(
        client: APIClient(configuration: server.configuration),
        lease: NamespacedName(namespace: "ns", name: "lease"), identity: "a",
        timing: LeaseTiming(duration: .seconds(600), renewDeadline: .seconds(300)),
        logger: noOpLogger)
      let group = ServiceGroup(services: [elector], logger: noOpLogger)
      try await withThrowingTaskGroup(of: Void.self) { tasks in
        tasks.addTask {
          try await group.run()
          release.finish()
        }
        for await _ in creations { break }
        await group.triggerGracefulShutdown()
        var holder: String?
        for await lease in releases {
          holder = lease[path: ["spec", "holderIdentity"]]?.stringValue
        }
        #expect(holder == "")
        try await tasks.waitForAll()
      }
    }
  }

  @Test func `forbidden access to the lease throws a typed error`() async throws {
    try await ScriptedServer.run { _, response in
      try await response.fail(403, reason: "Forbidden", message: "leases are forbidden")
    } _: { server in
      let client = APIClient(configuration: server.configuration)
      let name = NamespacedName(namespace: "ns", name: "lease")
      let strict = LeaderElector(client: client, lease: name, identity: "a", logger: noOpLogger)
      let error = await #expect(throws: LeaderElectionError.self) { try await strict.run() }
      guard case .forbidden(name, let cause) = error else {
        Issue.record("\(String(describing: error))")
        return
      }
      #expect(cause.message == "leases are forbidden")

      let lenient = LeaderElector(
        client: client, lease: name, identity: "a", logger: noOpLogger,
        mayLeadWithoutLease: { true })
      try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask { try await lenient.run() }
        try await lenient.waitForLeadership()
        #expect(lenient.isLeader)
        #expect(lenient.isLeader(at: .now.advanced(by: .seconds(1_000_000))))
        group.cancelAll()
      }
    }
  }

  @Test func `leadership is lost immediately when another process takes the lease`() async throws {
    try await withTestCluster { cluster in
      let timing = LeaseTiming(
        duration: .seconds(15), renewDeadline: .seconds(10), retryPeriod: .milliseconds(20))
      let elector = makeElector("a", in: cluster, timing: timing)
      try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask {
          await #expect(throws: LeaderElectionError.lost(lease: elector.lease)) {
            try await elector.run()
          }
        }
        try await elector.waitForLeadership()
        _ = try await cluster.client.patch(
          Lease.self, "lease", namespace: cluster.namespace,
          .merge(["spec": ["holderIdentity": "thief"]]))
        try await group.waitForAll()
        #expect(!elector.isLeader)
      }
    }
  }
}

/// Responds to a create request by echoing its body with a resource version.
private struct LeaseCreateStub: Sendable {
  func response(to body: String) throws -> JSONValue {
    var lease = try JSONValue(parsing: body)
    lease[path: ["metadata", "resourceVersion"]] = "1"
    return lease
  }
}
