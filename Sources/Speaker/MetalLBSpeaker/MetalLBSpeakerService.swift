import Announcement
import ConfigurationWatch
import ControllerRuntime
package import CoreMetrics
import KubernetesAPI
package import KubernetesClient
package import Logging
import NodeRules
import ServiceLifecycle
package import Timekeeping

/// The speaker process, which announces the addresses of Services from its node.
///
/// ```
///  configuration, Nodes, Pods ─┐                  ┌─▶ Layer2Reconciler ─▶ Layer2Backend ─▶ ARP, NDP, probes
///  Services, EndpointSlices ───┼─▶ CoreReconciler ┼─▶ BGPReconciler ────▶ BGPBackend ────▶ routers
///  gossip, probe results ──────┘                  ├─▶ SpeakerGossip ────▶ metadata
///                                                 └─▶ NodeRulesReconciler ─▶ KernelRules ─▶ nftables
/// ```
///
/// The components live as long as the process, so handlers may hold strong references to them.
///
/// Announcements start once all required objects have been read and the first attempt to join the other speakers has
/// finished. After that, announcements stay unchanged while the API server is unreachable.
///
/// On shutdown, the speaker first leaves the gossip cluster, so that other speakers take over or answer on its behalf
/// while it restarts. It then stops answering, removes its status objects unless it is being replaced, and exits.
package struct MetalLBSpeakerService: ServiceLifecycle.Service {
  /// The conditions for readiness.
  package enum ReadinessCheck: String, Sendable, Hashable, CaseIterable {
    /// All required objects have been read, and no assigned address depends on an invalid one.
    case caches
    /// A configuration has been applied.
    case configuration
    /// The interfaces are known, and sockets are open on the usable ones.
    case sockets
  }

  /// Watches the loop that decides what to announce. The caller runs it.
  package let watchdog = Watchdog()
  let options: SpeakerOptions
  let client: APIClient
  let metricsFactory: any MetricsFactory
  let metrics: SpeakerMetrics
  let backends: SpeakerBackends
  private let metricsEndpoint = MetricsEndpointState()
  private let time: TimeSource
  private let logger: Logger
  private let onReady: @Sendable (ReadinessCheck) -> Void

  /// Creates the speaker. Throws if the excluded interfaces file or one of its regular expressions is invalid.
  ///
  /// - Parameter onReady: Called when a readiness check passes. A check never fails again after it has passed.
  package init(
    options: SpeakerOptions, client: APIClient, metrics factory: any MetricsFactory,
    time: TimeSource = .eventLoop, logger: Logger,
    onReady: @escaping @Sendable (ReadinessCheck) -> Void = { _ in }
  ) throws {
    self.init(
      options: options, client: client, metrics: factory,
      backends: try SpeakerBackends(options: options, metrics: factory, logger: logger), time: time,
      logger: logger, onReady: onReady)
  }

  init(
    options: SpeakerOptions, client: APIClient, metrics factory: any MetricsFactory,
    backends: SpeakerBackends, time: TimeSource = .eventLoop, logger: Logger,
    onReady: @escaping @Sendable (ReadinessCheck) -> Void = { _ in }
  ) {
    self.options = options
    self.client = client.withConnections(.shared)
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

  /// Publishes why the metrics endpoint is closed in the `ConfigurationState`. Pass nil once the endpoint listens.
  package func reportMetricsFailure(_ failure: String?) { metricsEndpoint.report(failure: failure) }

  /// Builds the components. They stop in reverse order, so each component is added after its dependencies.
  private func makeManager() -> Manager {
    let manager = Manager(time: time, logger: logger)
    let recorder = EventRecorder(
      client: client, component: "metallb-speaker", host: options.nodeName, time: time,
      logger: logger)
    let informers = SpeakerInformers(client: client, options: options, time: time, logger: logger)
    let gossip = SpeakerGossip(
      options: options, informers: informers, metrics: metricsFactory, time: time, logger: logger)
    let pod = CurrentPod(options.podName, namespace: options.namespace, client: client)
    manager.add(services: [recorder] + informers.backgroundServices + [gossip])

    let inheritance = KernelRules.inheritance(of: options.nodeFeatures)
    var settings = SpeakerStateMachine.Settings(options, toleratedOutage: gossip.toleratedOutage)
    settings.inheritsHandoverRules = inheritance.hasHandoverTables
    let core = SpeakerCore(manager: manager, settings: settings)
    recorder.deferEvents { queued in
      core.isBusy || queued > AnnouncementBurst.backlogThreshold && core.shouldPauseBacklogs
    }
    let stateWriter = ConfigurationStateWriter(
      .speaker(node: options.nodeName), namespace: options.namespace,
      states: informers.configurationStates.store, metricsEndpoint: metricsEndpoint, client: client,
      time: time, logger: logger,
      owner: { try await pod.reference() })
    let workload = WorkloadReader(
      client: client, pod: pod, podName: options.podName, nodeName: options.nodeName,
      namespace: options.namespace,
      speakerPods: informers.speakerPods, time: time)

    let kubeProxy = KubeProxyClient { [node = options.nodeName] in
      informers.node(named: node).map { NodeState($0).addresses } ?? []
    }
    let reporter = NodeRulesReporter(
      node: options.nodeName, informers: informers, recorder: recorder, metrics: metricsFactory,
      hasHandover: options.hasConnectionHandover, configurationChecks: core.configurationChecks,
      logger: logger)
    let nodeRules = NodeRulesReconciler(
      manager: manager, options: options, inheritance: inheritance, informers: informers,
      kubeProxy: kubeProxy,
      reporter: reporter, submitToSpeaker: { core.submit($0) })
    let statuses = StatusContext(
      client: client, pod: pod,
      ownState: OwnConfigurationState(
        options.configurationStateName, informer: informers.configurationStates), core: core,
      time: time, logger: logger)

    let layer2 = makeLayer2Reconciler(
      manager: manager, informers: informers, gossip: gossip, core: core,
      statuses: statuses, recorder: recorder)
    let bgp = makeBGPReconciler(
      manager: manager, informers: informers, core: core,
      statuses: statuses,
      recorder: recorder)
    let nodeState = NodeStateReconciler(
      manager: manager, options: options, client: client,
      informers: informers, core: core, layer2: layer2, bgp: bgp, gossip: gossip,
      nodeRules: nodeRules,
      stateWriter: stateWriter)
    let configuration = ConfigurationReconciler(
      manager: manager, options: options, core: core, informers: informers,
      configurationCheck: .init(
        layer2: layer2, bgp: bgp, nodeRules: reporter,
        stateWriter: stateWriter), recorder: recorder, metrics: metrics)
    let coreReconciler = CoreReconciler(
      manager: manager, core: core, informers: informers, gossip: gossip, layer2: layer2, bgp: bgp,
      nodeRules: nodeRules, metrics: metrics,
      fetchProxyStatus: backends.fetchKubeProxySyncStatus ?? kubeProxy.fetchSyncStatus)

    manager.add(services: layer2.backgroundServices + (bgp?.backgroundServices ?? []))
    manager.add(layer2.statusWriter.reconcilers + (bgp?.statusReconcilers ?? []), name: "status")
    manager.add(services: [NodeRulesReconciler.Cleanup(reconciler: nodeRules, workload: workload)])
    manager.add(nodeRules, name: "nodeRules")
    manager.add(nodeState, name: "nodeState")
    manager.add(configuration, name: "configuration")
    manager.add(layer2, name: "layer2")
    if let bgp { manager.add(bgp, name: "bgp") }
    manager.add(coreReconciler, name: "core", watchdog: watchdog)
    manager.add(services: [
      SpeakerLifecycle(
        core: core, coreReconciler: coreReconciler, configuration: configuration, layer2: layer2,
        bgp: bgp, informers: informers,
        gossip: gossip, nodeRules: nodeRules, workload: workload, stateWriter: stateWriter,
        onReady: onReady)
    ])
    return manager
  }
}
