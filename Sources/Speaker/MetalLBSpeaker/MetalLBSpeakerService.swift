import Announcement
import ConfigurationWatch
import ControllerRuntime
package import CoreMetrics
import KubernetesAPI
package import KubernetesClient
package import Logging
import ServiceLifecycle
package import Timekeeping

/// The speaker process, which announces the addresses of Services from its node.
///
/// ```
///  configuration, Nodes, gossip ─▶ SpeakerViewReconciler
///                                          ▼                  ┌─▶ Layer2Reconciler ─▶ Layer2Backend ─▶ ARP, NDP
///  Services, EndpointSlices ─────▶ AnnouncementCoordinator ───┤
///                                                             └─▶ BGPReconciler ────▶ BGPBackend ────▶ routers
/// ```
///
/// The components live as long as the process, so handlers may hold strong references to them.
///
/// Announcements start once all required objects have been read and the first attempt to join the other speakers has
/// finished. After that, announcements stay unchanged while the API server is unreachable.
///
/// On shutdown, the speaker first leaves the gossip cluster, so that other speakers take over or answer on its behalf
/// while it restarts. It then stops answering, removes its status objects and exits.
package struct MetalLBSpeakerService: ServiceLifecycle.Service {
  /// The conditions for readiness.
  package enum ReadinessCheck: String, Sendable, Hashable, CaseIterable {
    /// All required objects have been read.
    case caches
    /// A configuration has been applied.
    case configuration
    /// The interfaces are known, and sockets are open on the usable ones.
    case sockets
  }

  let options: SpeakerOptions
  let client: APIClient
  let metricsFactory: any MetricsFactory
  let metrics: SpeakerMetrics
  let backends: SpeakerBackends
  private let time: TimeSource
  private let logger: Logger
  private let onReady: @Sendable (ReadinessCheck) -> Void

  /// Creates the speaker. Throws if the excluded interfaces file or one of its regular expressions is invalid.
  ///
  /// - Parameter onReady: Called when a readiness check passes. A check never fails again after it has passed.
  package init(
    options: SpeakerOptions, client: APIClient, metrics factory: any MetricsFactory,
    time: TimeSource = .system, logger: Logger,
    onReady: @escaping @Sendable (ReadinessCheck) -> Void = { _ in }
  ) throws {
    self.init(
      options: options, client: client, metrics: factory,
      backends: try SpeakerBackends(options: options, metrics: factory, logger: logger), time: time,
      logger: logger, onReady: onReady)
  }

  init(
    options: SpeakerOptions, client: APIClient, metrics factory: any MetricsFactory,
    backends: SpeakerBackends, time: TimeSource = .system, logger: Logger,
    onReady: @escaping @Sendable (ReadinessCheck) -> Void = { _ in }
  ) {
    self.options = options
    self.client = client
    self.backends = backends
    self.time = time
    self.logger = logger
    self.onReady = onReady
    metricsFactory = factory
    metrics = SpeakerMetrics(factory: factory, node: options.nodeName)
  }

  /// Runs until graceful shutdown, and then withdraws all announcements and removes this node's status objects. Throws
  /// if this node cannot send packets or gossip cannot start.
  package func run() async throws {
    try await makeManager().run()
  }

  /// Builds the components. They stop in reverse order, so each component is added after its dependencies.
  private func makeManager() throws -> Manager {
    let manager = Manager(time: time, logger: logger)
    let recorder = EventRecorder(
      client: client, component: "metallb-speaker", host: options.nodeName, time: time,
      logger: logger)
    let informers = SpeakerInformers(client: client, options: options, time: time, logger: logger)
    let gossip = try SpeakerGossip(
      options: options, informers: informers, metrics: metricsFactory, time: time, logger: logger)
    let pod = CurrentPod(options.podName, namespace: options.namespace, client: client)
    manager.add(services: [recorder] + informers.backgroundServices + [gossip])

    let nodeStateQueue: WorkQueue<NodeStateReconciler.Key> = manager.makeQueue()
    let view = SpeakerViewStore(manager: manager, nodeStateQueue: nodeStateQueue)
    let kubeProxy = KubeProxyProber(
      node: options.nodeName, queue: nodeStateQueue, informers: informers, time: time,
      fetchSyncStatus: backends.fetchKubeProxySyncStatus, runProbe: backends.runProbe)
    let coordinator = AnnouncementCoordinator(
      informers: informers, viewStore: view, kubeProxy: kubeProxy, metrics: metrics, time: time)
    recorder.deferEvents { queued in
      coordinator.hasPendingServices
        || queued > AnnouncementBurst.backlogThreshold && coordinator.shouldPauseBacklogs
    }
    let stateWriter = ConfigurationStateWriter(
      .speaker(node: options.nodeName), namespace: options.namespace,
      states: informers.configurationStates.store, client: client, time: time, logger: logger,
      owner: { try await pod.reference() })
    let shutdown = ShutdownInspector(
      client: client, pod: pod, podName: options.podName, namespace: options.namespace,
      speakerPods: informers.speakerPods, time: time)

    let hostRules =
      options.hasHostRules || options.hasConnectionHandover
      ? HostRulesReconciler(
        manager: manager, options: options, informers: informers, gossip: gossip, viewStore: view,
        coordinator: coordinator, recorder: recorder, shutdownInspector: shutdown,
        metrics: metricsFactory) : nil
    let statuses = StatusReconciler(
      queue: manager.makeQueue(), client: client, pod: pod, coordinator: coordinator, time: time,
      logger: logger)
    let nodeState = NodeStateReconciler(
      manager: manager, queue: nodeStateQueue, options: options, client: client,
      informers: informers, gossip: gossip, viewStore: view, coordinator: coordinator,
      kubeProxy: kubeProxy,
      hostRules: hostRules, stateWriter: stateWriter, recorder: recorder)
    let layer2 = makeLayer2Reconciler(
      manager: manager, informers: informers, gossip: gossip, viewStore: view,
      coordinator: coordinator,
      statuses: statuses, recorder: recorder)
    let bgp = makeBGPReconciler(
      manager: manager, informers: informers, viewStore: view, coordinator: coordinator,
      statuses: statuses,
      recorder: recorder, pod: pod)
    let advertisers: [(any Advertiser)?] = [layer2, bgp]
    coordinator.advertisers =
      advertisers.compactMap(\.self) + backends.makeOtherAdvertisers(manager, coordinator)
    let clusterView = SpeakerViewReconciler(
      manager: manager, options: options, store: view, informers: informers, gossip: gossip,
      coordinator: coordinator,
      configurationCheck: .init(
        otherWarnings: { hostRules?.warnings ?? [] }, stateWriter: stateWriter),
      recorder: recorder, metrics: metrics)

    manager.add(services: coordinator.advertisers.flatMap { $0.backgroundServices })
    manager.add(statuses, name: "status")
    if let hostRules {
      manager.add(services: [HostRulesReconciler.Cleanup(reconciler: hostRules)])
      manager.add(hostRules, name: "hostRules")
    }
    manager.add(nodeState, name: "nodeState")
    manager.add(clusterView, name: "view")
    for advertiser in coordinator.advertisers {
      manager.add(advertiser, name: advertiser.protocolName)
    }
    manager.add(services: [
      AdvertiserLifecycle(
        coordinator: coordinator, viewReconciler: clusterView, informers: informers, gossip: gossip,
        hostRules: hostRules, shutdownInspector: shutdown, onReady: onReady)
    ])
    return manager
  }
}
