import Announcement
import KubernetesAPI
import KubernetesTesting
import Logging
import ManualTime
import MetalLBAPI
import PrometheusMetrics
import ServiceLifecycleTestKit
import Synchronization
import Testing
import Timekeeping

@testable import ControllerRuntime
@testable import KubernetesClient
@testable import MetalLBSpeaker

/// Tests the status writer. The manager is not started, so each test dequeues keys itself.
@Suite(.timeLimit(.minutes(3))) struct NodeStatusWriterTests {
  private typealias Writer = NodeStatusWriter<ServiceL2Status>

  /// A status source that records the reconcile order of its subjects, and can make the write for one subject fail.
  private final class RecordingSource<Object: NodeStatusObject>: NodeStatusSource {
    struct Failure: Error {}

    let subjects = Mutex<[Object.Subject]>([])
    private let failingWrite: (subject: Object.Subject, status: Object.Status)?

    init(failingWrite: (subject: Object.Subject, status: Object.Status)? = nil) {
      self.failingWrite = failingWrite
    }

    func desiredStatus(of subject: Object.Subject) -> NodeStatusWriter<Object>.DesiredStatus {
      subjects.withLock { $0.append(subject) }
      guard let failingWrite, failingWrite.subject == subject else { return .absent }
      return .present(failingWrite.status)
    }

    func lifetime(of subject: Object.Subject) -> StatusLifetime { .pod }

    func mayCreate() async throws -> Bool { throw Failure() }
  }

  /// A status source that has a status for every Service.
  private struct StandbySource: NodeStatusSource {
    typealias Object = ServiceL2Status

    var willWrite: @Sendable () -> Void = {}

    func lifetime(of service: NamespacedName) -> StatusLifetime { .pod }

    func cleanupAction(for object: Object, subject: NamespacedName) -> Writer.CleanupAction {
      .delete
    }

    func desiredStatus(of service: NamespacedName) -> Writer.DesiredStatus {
      willWrite()
      return .present(ServiceL2Status.makeStandbyStatus(for: service, node: "node1", terms: [:]))
    }
  }

  private let clock = ManualClock()
  /// Enough Services to exceed the backlog threshold.
  private let backlogServices = (0...AnnouncementBurst.backlogThreshold).map {
    NamespacedName(namespace: "default", name: "other-\($0)")
  }

  private func makeReconciler(_ options: SpeakerOptions, client: APIClient) throws
    -> StatusReconciler
  {
    let manager = Manager(time: TimeSource(clock: clock), logger: Logger(label: "speaker"))
    let (time, logger) = (manager.time, manager.logger)
    return StatusReconciler(
      queue: manager.makeQueue(), client: client,
      pod: CurrentPod("", namespace: options.namespace, client: client),
      ownState: nil, core: .idle(manager: manager, options: options),
      time: time,
      logger: logger)
  }

  private func makeCache<Object>(_ fixture: SpeakerFixture) -> NodeStatusCache<Object> {
    NodeStatusCache(
      of: .ownNode, options: fixture.options(node: fixture.nodes[0]), client: fixture.client,
      time: .system, logger: Logger(label: "speaker"))
  }

  /// Reconciles keys until none is queued.
  private func drain(_ reconciler: StatusReconciler) async throws {
    while reconciler.queue.count > 0, let key = await reconciler.queue.next() {
      _ = try await reconciler.reconcile(key)
      reconciler.queue.done(key)
    }
  }

  /// Schedules the Services on a new writer, and runs it until it stops. Returns the writer's client.
  private func write(
    _ services: [NamespacedName], from source: StandbySource, isPaused: Bool = false,
    _ fixture: SpeakerFixture
  ) async throws -> APIClient {
    let client = APIClient(configuration: fixture.cluster.configuration).withConnections(.shared)
    let reconciler = try makeReconciler(fixture.options(node: fixture.nodes[0]), client: client)
    let cache: NodeStatusCache<ServiceL2Status> = makeCache(fixture)
    let writer = reconciler.makeWriter(for: cache)
    async let _ = cache.informer.run()
    if isPaused {
      reconciler.core.started.open()
      reconciler.core.recordAnnouncementChange()
    }
    for service in services { writer.schedule(service) }
    writer.start(source: source)
    try await drain(reconciler)
    return client
  }

  @Test(arguments: [false, true])
  func `Only a backlog opens dedicated connections`(isBacklog: Bool) async throws {
    try await SpeakerFixture.with(nodes: 1) { fixture in
      let services = isBacklog ? backlogServices : [fixture.service]
      let client = try await write(services, from: StandbySource(), fixture)
      #expect(client.transport.currentPools.withLock { $0[.dedicated] != nil } == isBacklog)
    }
  }

  @Test(arguments: [false, true])
  func `A shutdown does not wait for the backlog`(isPaused: Bool) async throws {
    try await SpeakerFixture.with(nodes: 1) { fixture in
      _ = try await testGracefulShutdown { trigger in
        let source = StandbySource { trigger.triggerGracefulShutdown() }
        async let client = write(backlogServices, from: source, isPaused: isPaused, fixture)
        if isPaused {
          await clock.waitForSleepers()
          trigger.triggerGracefulShutdown()
          clock.advance(by: .seconds(2))
        }
        return try await client
      }
      let written = try await fixture.client.list(
        ServiceL2Status.self, namespace: fixture.namespace)
      #expect(written.items.count == (isPaused ? 0 : 1))
    }
  }

  @Test func `A failed write is removed from the backlog and retried separately`() async throws {
    try await SpeakerFixture.with(nodes: 1) { fixture in
      let reconciler = try makeReconciler(
        fixture.options(node: fixture.nodes[0]), client: fixture.client)
      let cache: NodeStatusCache<ServiceL2Status> = makeCache(fixture)
      let writer = reconciler.makeWriter(for: cache)
      async let _ = cache.informer.run()

      let status = ServiceL2Status.makeStandbyStatus(
        for: fixture.service, node: "node1", terms: [:])
      let source = RecordingSource<ServiceL2Status>(failingWrite: (fixture.service, status))
      let subjects = [fixture.service] + backlogServices
      for subject in subjects { writer.schedule(subject) }
      writer.start(source: source)
      try await drain(reconciler)
      #expect(source.subjects.withLock { $0 } == subjects)

      async let _ = reconciler.queue.run()
      await clock.waitForSleepers()
      clock.advance(by: .seconds(1))
      let key = await reconciler.queue.next()
      #expect(key?.work as? Writer.WorkItem == .due(fixture.service))
      writer.schedule(fixture.service)
      try await drain(reconciler)
      #expect(source.subjects.withLock { $0 } == subjects + [fixture.service])
    }
  }

  @Test func `Another node's object is deleted only once, although the cache lags`() async throws {
    try await SpeakerFixture.with(nodes: 1) { fixture in
      let options = fixture.options(node: fixture.nodes[0])
      let metadata = ObjectMeta(
        name: "old", namespace: options.namespace,
        labels: ServiceL2Status.labels(for: fixture.service, node: "dead"))
      _ = try await fixture.client.create(ServiceL2Status(metadata: metadata, status: nil))
      let cache = NodeStatusCache<ServiceL2Status>(
        of: .allNodes, options: options, client: fixture.client, time: .system,
        logger: Logger(label: "speaker"))
      // A stopped informer keeps its objects.
      try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask { try await cache.informer.run() }
        try await cache.informer.waitForSync()
        group.cancelAll()
      }
      let requestCount = Atomic(0)
      let client = fixture.client.guardingWrites { requestCount.add(1, ordering: .relaxed) }
      let writer = try makeReconciler(options, client: client).makeWriter(for: cache)
      for _ in 0..<2 { _ = try await writer.reconcile(fixture.service, source: StandbySource()) }
      // The writer creates its own object, writes the status, and deletes the old object.
      let count = requestCount.load(ordering: .relaxed)
      #expect(count == 3)
    }
  }

  @Test func `Stalled writes of one kind do not delay another kind`() async throws {
    try await SpeakerFixture.with(nodes: 1) { fixture in
      let reconciler = try makeReconciler(
        fixture.options(node: fixture.nodes[0]), client: fixture.client)
      let layer2Cache: NodeStatusCache<ServiceL2Status> = makeCache(fixture)
      let bgpCache: NodeStatusCache<ServiceBGPStatus> = makeCache(fixture)
      let layer2 = reconciler.makeWriter(for: layer2Cache)
      let bgp = reconciler.makeWriter(for: bgpCache)
      async let _ = layer2Cache.informer.run()
      async let _ = bgpCache.informer.run()
      let source = RecordingSource<ServiceL2Status>()
      layer2.start(source: source)
      bgp.start(source: RecordingSource<ServiceBGPStatus>())
      try await drain(reconciler)

      // Simulate stalled writes by dequeuing keys and never marking them as done.
      for subject in backlogServices { bgp.schedule(subject) }
      #expect(reconciler.queue.count == StatusReconciler.workersPerPriority)
      while reconciler.queue.count > 0 { _ = await reconciler.queue.next() }

      layer2.schedule(fixture.service)
      let key = try #require(await reconciler.queue.next())
      #expect(key.work as? Writer.WorkItem == .write(.immediate, worker: 0))
      _ = try await reconciler.reconcile(key)
      #expect(source.subjects.withLock { $0 } == [fixture.service])
    }
  }
}
