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

@Suite(.timeLimit(.minutes(3))) struct NodeStatusWriterTests {
  private typealias Writer = NodeStatusWriter<ServiceL2Status>

  /// A status source that records its reconciles, and can make writes fail or stall.
  private final class RecordingSource<Object: NodeStatusObject>: NodeStatusSource {
    struct Failure: Error {}

    private let subjects = Mutex<[Object.Subject]>([])
    private let recorded = AsyncStream<Void>.makeStream()
    private let desired: @Sendable (Object.Subject) -> Object.Status?
    private let stall: Latch?

    /// The writes for subjects with a status wait for `stall`, and then fail.
    init(
      stall: Latch? = nil,
      desired: @escaping @Sendable (Object.Subject) -> Object.Status? = { _ in nil }
    ) {
      self.stall = stall
      self.desired = desired
    }

    func desiredStatus(of subject: Object.Subject) -> NodeStatusWriter<Object>.DesiredStatus {
      subjects.withLock { $0.append(subject) }
      recorded.continuation.yield()
      return desired(subject).map { .present($0) } ?? .absent
    }

    /// Waits for `count` reconciles in total, and returns their subjects.
    func subjects(atLeast count: Int) async -> [Object.Subject] {
      var changes = recorded.stream.makeAsyncIterator()
      while subjects.withLock(\.count) < count, await changes.next() != nil {}
      return subjects.withLock { $0 }
    }

    func lifetime(of subject: Object.Subject) -> StatusLifetime { .pod }

    func mayCreate() async throws -> Bool {
      try await stall?.wait()
      throw Failure()
    }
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

  private func makeManager() -> Manager {
    Manager(time: TimeSource(clock: clock), logger: Logger(label: "speaker"))
  }

  private func makeContext(_ fixture: SpeakerFixture, client: APIClient, manager: Manager)
    -> StatusContext
  {
    let options = fixture.options(node: fixture.nodes[0])
    return StatusContext(
      client: client, pod: CurrentPod("", namespace: options.namespace, client: client),
      ownState: nil, core: .idle(manager: manager, options: options), time: manager.time,
      logger: manager.logger)
  }

  /// Returns a writer that the manager runs, along with its informer.
  private func addWriter<Object>(
    of _: Object.Type, to manager: Manager, _ fixture: SpeakerFixture
  ) -> NodeStatusWriter<Object> {
    let cache: NodeStatusCache<Object> = makeCache(fixture)
    let context = makeContext(fixture, client: fixture.client, manager: manager)
    let writer = NodeStatusWriter(cache, context: context, manager: manager)
    manager.add(services: [cache.informer])
    manager.add(writer.reconcilers, name: "status")
    return writer
  }

  private func makeCache<Object>(_ fixture: SpeakerFixture) -> NodeStatusCache<Object> {
    NodeStatusCache(
      of: .ownNode, options: fixture.options(node: fixture.nodes[0]), client: fixture.client,
      time: .system, logger: Logger(label: "speaker"))
  }

  /// Reconciles one key at a time until none is queued.
  private func drain(_ reconciler: some Reconciler) async throws {
    try await reconciler.waitUntilReady()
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
    let manager = makeManager()
    let context = makeContext(fixture, client: client, manager: manager)
    let cache: NodeStatusCache<ServiceL2Status> = makeCache(fixture)
    let writer = Writer(cache, context: context, manager: manager)
    async let _ = cache.informer.run()
    if isPaused {
      context.core.started.open()
      context.core.recordAnnouncementChange()
    }
    for service in services { writer.schedule(service) }
    writer.start(source: source)
    for reconciler in writer.reconcilers { try await drain(reconciler) }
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

  @Test func `A failed write does not block the backlog, and is retried separately`() async throws {
    try await SpeakerFixture.with(nodes: 1) { fixture in
      let (manager, failing) = (makeManager(), fixture.service)
      let writer = addWriter(of: ServiceL2Status.self, to: manager, fixture)
      let source = RecordingSource<ServiceL2Status> { $0 == failing ? Self.status(of: $0) : nil }
      let subjects = [failing] + backlogServices
      for subject in subjects { writer.schedule(subject) }
      writer.start(source: source)
      async let _ = manager.run()
      #expect(await source.subjects(atLeast: subjects.count).sorted() == subjects.sorted())

      await clock.waitForSleepers()
      clock.advance(by: .seconds(1))
      let retried = await source.subjects(atLeast: subjects.count + 1).dropFirst(subjects.count)
      #expect(Array(retried) == [failing])
    }
  }

  @Test func `A subject is not written by both queues at once`() async throws {
    try await SpeakerFixture.with(nodes: 1) { fixture in
      let (manager, stalled, stall) = (makeManager(), fixture.service, Latch())
      let cache: NodeStatusCache<ServiceL2Status> = makeCache(fixture)
      let context = makeContext(fixture, client: fixture.client, manager: manager)
      let writer = Writer(cache, context: context, manager: manager)
      let (immediate, backlog) = (writer.reconcilers[0], writer.reconcilers[1])
      async let _ = cache.informer.run()
      let source = RecordingSource<ServiceL2Status>(stall: stall) { Self.status(of: $0) }
      for subject in [stalled] + backlogServices { writer.schedule(subject) }
      writer.start(source: source)
      try await drain(immediate)
      let backlogWrite = Task { try await drain(backlog) }
      #expect(await source.subjects(atLeast: 1) == [stalled])

      writer.schedule(stalled)
      try await drain(immediate)
      #expect(await source.subjects(atLeast: 1) == [stalled])

      stall.open()
      _ = await backlogWrite.result
      try? await drain(immediate)
      #expect(await source.subjects(atLeast: 1) == [stalled, stalled])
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
      let manager = makeManager()
      let context = makeContext(fixture, client: client, manager: manager)
      let writer = Writer(cache, context: context, manager: manager)
      for _ in 0..<2 { _ = try await writer.reconcile(fixture.service, source: StandbySource()) }
      // The writer creates its own object, writes the status, and deletes the old object.
      let count = requestCount.load(ordering: .relaxed)
      #expect(count == 3)
    }
  }

  @Test func `Stalled writes of one kind do not delay another kind`() async throws {
    try await SpeakerFixture.with(nodes: 1) { fixture in
      let manager = makeManager()
      let layer2 = addWriter(of: ServiceL2Status.self, to: manager, fixture)
      let bgp = addWriter(of: ServiceBGPStatus.self, to: manager, fixture)
      let stalled = RecordingSource<ServiceL2Status>(stall: Latch()) { Self.status(of: $0) }
      let source = RecordingSource<ServiceBGPStatus>()
      for subject in backlogServices.prefix(8) { layer2.schedule(subject) }
      layer2.start(source: stalled)
      bgp.start(source: source)
      async let _ = manager.run()
      _ = await stalled.subjects(atLeast: 4)

      bgp.schedule(fixture.service)
      #expect(await source.subjects(atLeast: 1) == [fixture.service])
      #expect(await stalled.subjects(atLeast: 4).count == 4)
    }
  }

  private static func status(of service: NamespacedName) -> ServiceL2Status.Status {
    ServiceL2Status.makeStandbyStatus(for: service, node: "node1", terms: [:])
  }
}
