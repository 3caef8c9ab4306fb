import Announcement
import ClusterConfiguration
import ConfigurationWatch
import KubernetesAPI
import KubernetesClient
import Layer2
import Logging
import ManualTime
import NetworkAddresses
import PrometheusMetrics
import Testing
import Timekeeping

@testable import ControllerRuntime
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

  /// Reconciles a Service whose owner is restarting. This node is third in the election order, so it verifies that
  /// the second node's replies arrive.
  private func reconcileServiceOfRestartingNode() throws {
    let key = NamespacedName(namespace: "default", name: "web")
    let source = ConfigurationObject(
      reference: ObjectReference(apiVersion: "v1", kind: "Test", name: "test"))
    let configuration = ValidatedConfiguration(pools: [
      ConfiguredPool(
        name: "gold", source: source, ranges: [try #require(AddressRange("192.0.2.0/24"))],
        l2Advertisements: [ConfiguredL2Advertisement(source: source)])
    ])
    let nodes = ["node1", "node2", "node3"]
    var cluster = ClusterView(
      nodes: Dictionary(uniqueKeysWithValues: nodes.map { ($0, NodeInfo()) }), members: Set(nodes))
    cluster.restartingMembers = [
      "node3": NodeMACAddresses(["eth0": try #require(MACAddress("02:00:00:00:00:03"))])
    ]
    _ = reconciler.reconcile(
      ServiceSnapshot(
        key, ServiceInfo(key: key, addresses: [try #require(IPAddress("192.0.2.1"))]),
        endpoints: UsableEndpoints(hasAny: true, nodes: []), configuration: configuration),
      in: SpeakerView(
        node: "node1", configuration: configuration, cluster: cluster,
        peerMetadata: PeerMetadataCache(), nodeAddresses: [:]))
  }

  @Test func `Graceful restart is enabled again ten minutes after missed replies`() async throws {
    func processDueKeys() async throws {
      // Adding a key also queues the timers that are due. They have a higher priority than a Service.
      let last = Layer2Reconciler.Key.service(NamespacedName(namespace: "last", name: "last"))
      reconciler.queue.add(last)
      while let key = await reconciler.queue.next() {
        defer { reconciler.queue.done(key) }
        if key == last { return }
        if case .service = key { continue }
        _ = reconciler.reconcile(key)
      }
    }
    reconciler.gossip.updateMetadata { $0.capabilities.insert(.gracefulRestart) }
    try reconcileServiceOfRestartingNode()
    #expect(offersGracefulRestart)
    clock.advance(by: GracefulRestartHelper.replyTimeout)
    try reconcileServiceOfRestartingNode()
    #expect(!offersGracefulRestart)
    clock.advance(by: .seconds(599))
    try await processDueKeys()
    #expect(!offersGracefulRestart)
    clock.advance(by: .seconds(1))
    try await processDueKeys()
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
