import KubernetesAPI
import KubernetesTesting
import Logging
import ManualTime
import ServiceLifecycle
import Synchronization
import Testing
import Timekeeping

@testable import ControllerRuntime
@testable import KubernetesClient

private let noOpLogger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }

@Suite(.timeLimit(.minutes(3))) struct EventRecorderTests {
  private func service(_ namespace: String) -> KubernetesAPI.Service {
    KubernetesAPI.Service(metadata: ObjectMeta(name: "svc", namespace: namespace, uid: "u"))
  }

  /// Sends the queued events by running the recorder and shutting it down gracefully.
  private func flush(_ recorder: EventRecorder) async throws {
    let group = ServiceGroup(services: [recorder], logger: noOpLogger)
    try await withThrowingTaskGroup(of: Void.self) { tasks in
      tasks.addTask { try await group.run() }
      await group.triggerGracefulShutdown()
      try await tasks.waitForAll()
    }
  }

  @Test func `repeated events increment the count of a single Event`() async throws {
    try await withTestCluster { cluster in
      // With a manual clock, the two-second flush deadline at shutdown never expires.
      let recorder = EventRecorder(
        client: cluster.client, component: "metallb-controller",
        time: TimeSource(clock: ManualClock()), logger: noOpLogger)
      let group = ServiceGroup(services: [recorder], logger: noOpLogger)
      try await withThrowingTaskGroup(of: Void.self) { tasks in
        tasks.addTask { try await group.run() }
        for _ in 0..<3 {
          recorder.record(
            .normal, reason: "IPAllocated", "Assigned IP [\"192.0.2.1\"]",
            on: service(cluster.namespace))
        }
        recorder.record(.warning, reason: "AllocationFailed", "no", on: service(cluster.namespace))
        // Graceful shutdown flushes the queued events.
        await group.triggerGracefulShutdown()
        try await tasks.waitForAll()
      }
      let events = try await cluster.client.list(Event.self, namespace: cluster.namespace).items
        .filter { $0.involvedObject.name == "svc" }
        .sorted { ($0.count ?? 0) > ($1.count ?? 0) }
      #expect(events.map(\.reason) == ["IPAllocated", "AllocationFailed"])
      #expect(events.map(\.count) == [3, 1])
      #expect(events.first?.source?.component == "metallb-controller")
      #expect(events.first?.message == "Assigned IP [\"192.0.2.1\"]")
      #expect(recorder.droppedCount == 0)
    }
  }

  @Test(arguments: [(count: 3, isBacklog: false), (count: 40, isBacklog: true)])
  func `only a backlog opens a dedicated connection`(count: Int, isBacklog: Bool) async throws {
    try await withTestCluster { cluster in
      let client = APIClient(configuration: cluster.configuration).withConnections(.shared)
      let recorder = EventRecorder(
        client: client, component: "c", time: TimeSource(clock: ManualClock()), logger: noOpLogger)
      for _ in 0..<count {
        recorder.record(.normal, reason: "R", "m", on: service(cluster.namespace))
      }
      try await flush(recorder)
      #expect(client.transport.currentPools.withLock { $0[.dedicated] != nil } == isBacklog)
    }
  }

  @Test func `recording never blocks, and overflowing events are dropped and counted`() {
    let recorder = EventRecorder(
      client: APIClient(configuration: ClientConfiguration(server: "http://127.0.0.1:1")),
      component: "c", capacity: 3, logger: noOpLogger)
    for index in 0..<5 {
      recorder.record(.normal, reason: "R", "\(index)", on: service("ns"))
    }
    #expect(recorder.droppedCount == 2)
  }

  @Test func `a warning displaces a Normal event when the queue is full`() async throws {
    try await withTestCluster { cluster in
      let recorder = EventRecorder(
        client: cluster.client, component: "c", capacity: 2,
        time: TimeSource(clock: ManualClock()), logger: noOpLogger)
      for reason in ["First", "Second"] {
        recorder.record(.normal, reason: reason, "m", on: service(cluster.namespace))
      }
      recorder.record(.warning, reason: "Failed", "m", on: service(cluster.namespace))
      recorder.record(.normal, reason: "Third", "m", on: service(cluster.namespace))
      #expect(recorder.droppedCount == 2)
      try await flush(recorder)
      let events = try await cluster.client.list(Event.self, namespace: cluster.namespace).items
      #expect(Set(events.compactMap(\.reason)) == ["First", "Failed"])
    }
  }

  @Test func `events are deferred for a limited time while the process is busy`() async throws {
    try await withTestCluster { cluster in
      let clock = ManualClock()
      let recorder = EventRecorder(
        client: cluster.client, component: "c", time: TimeSource(clock: clock), logger: noOpLogger)
      recorder.deferEvents { _ in true }
      try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask { try await recorder.run() }
        recorder.record(.normal, reason: "R", "m", on: service(cluster.namespace))
        await clock.waitForSleepers(1)
        let early = try await cluster.client.list(Event.self, namespace: cluster.namespace).items
        #expect(early.isEmpty)
        clock.advance(by: .seconds(5))
        #expect(try await waitForEventName(in: cluster, except: "") != "")
        group.cancelAll()
      }
    }
  }

  @Test func `an event that the server has deleted is recreated`() async throws {
    try await withTestCluster { cluster in
      let recorder = EventRecorder(client: cluster.client, component: "c", logger: noOpLogger)
      try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask { try await recorder.run() }
        let object = service(cluster.namespace)
        recorder.record(.normal, reason: "R", "m", on: object)
        let first = try await waitForEventName(in: cluster, except: "")
        try await cluster.client.delete(Event.self, first, namespace: cluster.namespace)
        recorder.record(.normal, reason: "R", "m", on: object)
        let second = try await waitForEventName(in: cluster, except: first)
        #expect(second != first)
        group.cancelAll()
      }
    }
  }

  /// Waits for an Event about the Service and returns its name, skipping the Event named `except`.
  private func waitForEventName(in cluster: TestCluster, except: String) async throws -> String {
    let events = try await cluster.client.watch(Event.resource, namespace: cluster.namespace)
    for try await case .added(let object) in events {
      let name = object.identity.key.name
      if name.hasPrefix("svc."), name != except { return name }
    }
    return ""
  }

  @Test func `a 403 response suppresses events for a minute`() async throws {
    let clock = ManualClock()
    try await ScriptedServer.run { _, response in
      try await response.fail(403, reason: "Forbidden")
    } _: { server in
      let recorder = EventRecorder(
        client: APIClient(configuration: server.configuration), component: "c",
        time: TimeSource(clock: clock), logger: noOpLogger)
      await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask { try await recorder.run() }
        for (index, requests) in [(0, 1), (1, 1), (2, 1)] {
          recorder.record(.normal, reason: "R", "\(index)", on: service("ns"))
          while recorder.droppedCount <= index { await Task.yield() }
          #expect(server.requests.count == requests)
        }
        clock.advance(by: .seconds(60))
        recorder.record(.normal, reason: "R", "3", on: service("ns"))
        while recorder.droppedCount < 4 { await Task.yield() }
        #expect(server.requests.count == 2)
        group.cancelAll()
      }
    }
  }

  @Test func `an event is retried after a server error`() async throws {
    let clock = ManualClock()
    try await ScriptedServer.run { request, response in
      if request.number == 0 {
        try await response.fail(500)
      } else {
        try await response.send(201, try JSONValue(parsing: request.body))
      }
    } _: { server in
      let recorder = EventRecorder(
        client: APIClient(configuration: server.configuration), component: "c",
        time: TimeSource(clock: clock), logger: noOpLogger)
      let group = ServiceGroup(services: [recorder], logger: noOpLogger)
      async let running: Void = group.run()
      recorder.record(.normal, reason: "R", "m", on: service("ns"))
      await clock.waitForSleepers()
      clock.advance(by: .seconds(1))
      // The recorder stops once it has read the response.
      await group.triggerGracefulShutdown()
      try await running
      #expect(server.requests.count == 2)
      #expect(server.requests.first?.body == server.requests.last?.body)
      #expect(recorder.droppedCount == 0)
    }
  }
}
