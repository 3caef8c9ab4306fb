import Announcement
import ConfigurationWatch
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import Logging
import ManualTime
import PrometheusMetrics
import Testing
import Timekeeping

@testable import MetalLBSpeaker

/// Tests the reconciler's timers. The manager is not started, so each test dequeues keys itself.
@Suite struct Layer2ReconcilerTests {
  private let clock = ManualClock()
  private let reconciler: Layer2Reconciler
  private let nodeState: NodeStateReconciler

  init() throws {
    let (time, logger) = (TimeSource(clock: clock), Logger(label: "speaker"))
    let manager = Manager(time: time, logger: logger)
    let options = SpeakerOptions(namespace: "metallb-system", nodeName: "node1")
    let client = APIClient(configuration: ClientConfiguration(server: "http://127.0.0.1:1"))
    let registry = PrometheusRegistry.withHelpTexts()
    let speaker = MetalLBSpeakerService(
      options: options, client: client, metrics: registry,
      backends: SpeakerBackends(layer2: FakeLayer2Daemon()), time: time, logger: logger)
    let informers = SpeakerInformers(client: client, options: options, time: time, logger: logger)
    let nodeStateQueue: WorkQueue<NodeStateReconciler.Key> = manager.makeQueue()
    let view = SpeakerViewStore(manager: manager, nodeStateQueue: nodeStateQueue)
    let kubeProxy = KubeProxyProber(
      node: options.nodeName, queue: manager.makeQueue(), informers: informers, time: time,
      fetchSyncStatus: { nil }, runProbe: { _ in .notSent })
    let coordinator = AnnouncementCoordinator(
      informers: informers, viewStore: view, kubeProxy: kubeProxy, metrics: speaker.metrics,
      time: time)
    let gossip = try SpeakerGossip(
      options: options, informers: informers, metrics: registry, time: time, logger: logger)
    let recorder = EventRecorder(
      client: client, component: "speaker", host: options.nodeName, time: time, logger: logger)
    reconciler = speaker.makeLayer2Reconciler(
      manager: manager, informers: informers, gossip: gossip, viewStore: view,
      coordinator: coordinator,
      statuses: StatusReconciler(
        queue: manager.makeQueue(), client: client,
        pod: CurrentPod("speaker", namespace: options.namespace, client: client),
        coordinator: coordinator,
        time: time, logger: logger),
      recorder: recorder)
    nodeState = NodeStateReconciler(
      manager: manager, queue: nodeStateQueue, options: options, client: client,
      informers: informers, gossip: gossip, viewStore: view, coordinator: coordinator,
      kubeProxy: kubeProxy,
      hostRules: nil,
      stateWriter: ConfigurationStateWriter(
        .speaker(node: options.nodeName), namespace: options.namespace,
        states: informers.configurationStates.store, client: client, time: time, logger: logger,
        owner: { nil }),
      recorder: recorder)
  }

  private var offersGracefulRestart: Bool {
    var isOffered = false
    reconciler.gossip.updateMetadata { isOffered = $0.capabilities.contains(.gracefulRestart) }
    return isOffered
  }

  @Test func `Graceful restart is enabled again ten minutes after missed replies`() async throws {
    reconciler.gossip.updateMetadata { $0.capabilities.insert(.gracefulRestart) }
    reconciler.pauseGracefulRestart()
    #expect(!offersGracefulRestart)
    async let _ = reconciler.queue.run()
    await clock.waitForSleepers()
    #expect(clock.deadlines == [clock.start + .seconds(600)])
    clock.advance(by: .seconds(600))
    let key = try #require(await reconciler.queue.next())
    #expect(reconciler.reconcile(key) == .done)
    #expect(offersGracefulRestart)
  }

  @Test func `A timer runs ahead of a backlog of Services`() async {
    let enqueue = { (name: String) in
      reconciler.queue.add(.service(NamespacedName(namespace: "default", name: name)))
    }
    enqueue("first")
    reconciler.pauseGracefulRestart()
    clock.advance(by: .seconds(600))
    // Adding a key also queues the timers that are due.
    enqueue("second")
    #expect(await reconciler.queue.next() == .resumeGracefulRestart)
  }

  @Test func `The speaker's tenure advances even before any cache has synced`() async throws {
    var tenure: SpeakerMetadata.Tenure?
    reconciler.gossip.updateMetadata { tenure = $0.tenure }
    #expect(tenure == .starting)
    #expect(await nodeState.queue.next() == .tenure)
    #expect(try await nodeState.reconcile(.tenure) == .requeue(after: TenureTracker.startupPeriod))
    clock.advance(by: TenureTracker.startupPeriod)
    _ = try await nodeState.reconcile(.tenure)
    reconciler.gossip.updateMetadata { tenure = $0.tenure }
    #expect(tenure == .new)
  }
}
