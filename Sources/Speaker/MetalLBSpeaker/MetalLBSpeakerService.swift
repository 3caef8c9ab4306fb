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
///  configuration, Nodes, Pods ─┐                  ┌─▶ Layer2Reconciler ─▶ Layer2Backend ─▶ ARP, NDP, probes
///  Services, EndpointSlices ───┼─▶ CoreReconciler ┼─▶ BGPReconciler ────▶ BGPBackend ────▶ routers
///  gossip, probe results ──────┘                  └─▶ SpeakerGossip ────▶ metadata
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

    let core = SpeakerCore(
      manager: manager, settings: .init(options, toleratedOutage: gossip.toleratedOutage))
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

    let usesNftables =
      options.hasICMPReplies || options.hasConnectionHandover || options.hasReturnPaths
    let dataPlane = DataPlaneDetector(
      manager: manager, node: options.nodeName, informers: informers,
      keepsPolling: options.hasICMPReplies || options.hasReturnPaths)
    let nftables = NftablesSupport(
      node: options.nodeName, informers: informers, dataPlane: dataPlane, recorder: recorder,
      logger: logger)
    let hostRules =
      options.hasICMPReplies
      ? HostRulesReconciler(
        manager: manager, node: options.nodeName, nftables: nftables, core: core)
      : nil
    let handover =
      options.hasConnectionHandover
      ? HandoverReconciler(
        manager: manager, nftables: nftables, gossip: gossip, core: core, metrics: metricsFactory)
      : nil
    let bypass =
      options.hasConnectionHandover
      ? BypassReconciler(manager: manager, nftables: nftables, core: core) : nil
    let returnPaths =
      options.hasReturnPaths
      ? ReturnPathReconciler(manager: manager, options: options, nftables: nftables, core: core)
      : nil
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
      informers: informers, core: core, layer2: layer2, bgp: bgp, handover: handover,
      dataPlane: dataPlane, stateWriter: stateWriter)
    let configuration = ConfigurationReconciler(
      manager: manager, options: options, core: core, informers: informers,
      configurationCheck: .init(
        layer2: layer2, bgp: bgp, returnPaths: returnPaths,
        otherWarnings: { [hostRules?.warning].compactMap(\.self) },
        stateWriter: stateWriter), recorder: recorder, metrics: metrics)
    let coreReconciler = CoreReconciler(
      manager: manager, core: core, informers: informers, gossip: gossip, layer2: layer2, bgp: bgp,
      metrics: metrics, fetchProxyStatus: backends.fetchKubeProxySyncStatus)

    manager.add(services: layer2.backgroundServices + (bgp?.backgroundServices ?? []))
    manager.add(layer2.statusWriter.reconcilers + (bgp?.statusReconcilers ?? []), name: "status")
    if usesNftables {
      manager.add(services: [
        NftablesSupport.Cleanup(
          bypass: bypass, hostRules: hostRules, handover: handover, returnPaths: returnPaths,
          core: core,
          workload: workload)
      ])
    }
    manager.add(dataPlane, name: "dataPlane")
    if let hostRules { manager.add(hostRules, name: "hostRules") }
    if let handover { manager.add(handover, name: "handover") }
    if let bypass { manager.add(bypass, name: "bypass") }
    if let returnPaths { manager.add(returnPaths, name: "returnPaths") }
    manager.add(nodeState, name: "nodeState")
    manager.add(configuration, name: "configuration")
    manager.add(layer2, name: "layer2")
    if let bgp { manager.add(bgp, name: "bgp") }
    manager.add(coreReconciler, name: "core", watchdog: watchdog)
    manager.add(services: [
      SpeakerLifecycle(
        core: core, coreReconciler: coreReconciler, configuration: configuration, layer2: layer2,
        bgp: bgp, informers: informers,
        gossip: gossip, handover: handover, workload: workload, stateWriter: stateWriter,
        onReady: onReady)
    ])
    return manager
  }
}
