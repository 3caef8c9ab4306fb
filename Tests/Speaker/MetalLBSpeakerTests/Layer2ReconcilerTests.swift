import Announcement
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import Logging
import ManualTime
import PrometheusMetrics
import Testing
import Timekeeping

@testable import MetalLBSpeaker

/// Tests the timers of a reconciler whose manager does not run, so that the test takes keys from the queue itself.
@Suite struct Layer2ReconcilerTests {
  private let clock = ManualClock()
  private let reconciler: Layer2Reconciler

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
    let view = SpeakerViewStore(manager: manager, nodeStateQueue: manager.makeQueue())
    let kubeProxy = KubeProxyProber(
      node: options.nodeName, queue: manager.makeQueue(), informers: informers, time: time,
      fetchSyncStatus: { nil }, runProbe: { _ in .notSent })
    let tracker = AnnouncementTracker(
      informers: informers, view: view, kubeProxy: kubeProxy, metrics: speaker.metrics, time: time)
    reconciler = speaker.layer2Reconciler(
      manager: manager, informers: informers,
      gossip: try SpeakerGossip(
        options: options, informers: informers, metrics: registry, time: time, logger: logger),
      view: view, tracker: tracker,
      statuses: StatusReconciler(
        queue: manager.makeQueue(), client: client,
        pod: CurrentPod("speaker", namespace: options.namespace, client: client), tracker: tracker,
        time: time, logger: logger),
      recorder: EventRecorder(
        client: client, component: "speaker", host: options.nodeName, time: time, logger: logger))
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

  @Test func `A repeating timer runs ahead of a backlog of Services`() async {
    let enqueue = { (name: String) in
      reconciler.queue.add(.service(NamespacedName(namespace: "default", name: name)))
    }
    enqueue("first")
    #expect(reconciler.reconcile(.publishTenure) == .done)
    clock.advance(by: TenureTracker.startupPeriod)
    // Adding a key also queues the timers that are due.
    enqueue("second")
    #expect(await reconciler.queue.next() == .publishTenure)
  }
}
