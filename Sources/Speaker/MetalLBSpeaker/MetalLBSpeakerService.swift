import Announcement
import BGPTransport
import BFDTransport
import ConfigurationWatch
import ControllerRuntime
package import CoreMetrics
import KubernetesAPI
package import KubernetesClient
import Layer2Transport
package import Logging
import ServiceLifecycle
package import Timekeeping

/// The speaker process, which announces the addresses of Services from its node.
///
/// ```
///  pools, advertisements, ConfigMap ─┐
///  Nodes, SpeakerGossip ─────────────┼─▶ ViewFollower ──┐
///  Services, EndpointSlices ─────────┴──────────────────┼─▶ AdvertiserLane ─▶ Layer2Advertiser ─▶ links
///                                                       └─▶ one lane for each further Advertiser
/// ```
///
/// The speaker core is protocol-independent. It watches the cluster, makes the decisions that are common to all
/// protocols, and runs each ``Advertiser`` in its own lane.
///
/// The components are built from top to bottom and live as long as the process, so handlers may hold strong references
/// to them.
///
/// Announcements start once all required objects have been read and the first attempt to join the other speakers has
/// finished. After that, announcements stay unchanged while the API server is unreachable.
///
/// On shutdown, the speaker first leaves the gossip cluster, so that other speakers take over or answer on its behalf
/// while it restarts. It then stops answering, removes its status objects and exits.
package struct MetalLBSpeakerService: ServiceLifecycle.Service {
  /// The conditions for readiness.
  package enum Check: String, Sendable, Hashable, CaseIterable {
    /// All needed objects have been read.
    case caches
    /// A configuration has been applied.
    case configuration
    /// The interfaces are known, and sockets are open on those that can be used.
    case sockets
  }

  typealias AdvertiserMaker = @Sendable (AdvertiserContext) throws -> any Advertiser

  private let options: SpeakerOptions
  private let client: APIClient
  private let metrics: SpeakerMetrics
  private let metricsFactory: any MetricsFactory
  private let makers: [AdvertiserMaker]
  private let time: TimeSource
  private let logger: Logger
  private let onReady: @Sendable (Check) -> Void
  private let askProxy: @Sendable () async -> ProxyReport?
  private let runProbe: TCPProbe.Runner

  /// Creates the speaker. Throws if the excluded interfaces file or one of its regular expressions is invalid.
  ///
  /// - Parameter onReady: Called when a readiness check passes. A check never fails again after it has passed.
  package init(
    options: SpeakerOptions, client: APIClient, metrics factory: any MetricsFactory,
    time: TimeSource = .system, logger: Logger,
    onReady: @escaping @Sendable (Check) -> Void = { _ in }
  ) throws {
    let announcer = try Layer2Announcer(options: options, metrics: factory, logger: logger)
    var advertisers: [AdvertiserMaker] = [{ Layer2Advertiser($0, announcer: announcer) }]
    switch options.bgpType {
    case .native:
      var sessions = BGPDaemon.Configuration()
      sessions.monitoringStation = MonitoringStation(
        options.bmpCollector, systemName: options.nodeName, version: options.version)
      let speaker = BGPDaemon(sessions, metrics: factory, logger: logger)
      var configuration = BFDDaemon.Configuration()
      configuration.isRealTime = options.runsBFDInRealTime
      let paths = try BFDDaemon(
        configuration: configuration, logger: logger, metricsFactory: factory)
      advertisers.append { BGPAdvertiser($0, speaker: speaker, paths: paths) }
    case .frr:
      let host = FRRContainer(options, time: time)
      advertisers.append { BGPAdvertiser($0, speaker: FRRBackend($0, host: host)) }
    case .frrK8s:
      advertisers.append { BGPAdvertiser($0, speaker: FRRBackend($0, host: FRRK8sNode($0))) }
    }
    self.init(
      options: options, client: client, metrics: factory, advertisers: advertisers, time: time,
      logger: logger, onReady: onReady)
  }

  init(
    options: SpeakerOptions, client: APIClient, metrics factory: any MetricsFactory,
    advertisers: [AdvertiserMaker], time: TimeSource = .system, logger: Logger,
    onReady: @escaping @Sendable (Check) -> Void = { _ in },
    askProxy: @escaping @Sendable () async -> ProxyReport? = KubeProxy().report,
    runProbe: @escaping TCPProbe.Runner = { await $0.run() }
  ) {
    self.options = options
    self.client = client
    makers = advertisers
    self.time = time
    self.logger = logger
    self.onReady = onReady
    self.askProxy = askProxy
    self.runProbe = runProbe
    metricsFactory = factory
    metrics = SpeakerMetrics(factory: factory, node: options.nodeName)
  }

  /// Runs until graceful shutdown, and then withdraws all announcements and removes this node's status objects. Throws
  /// if this node cannot send packets or gossip cannot start.
  package func run() async throws {
    try await ServiceGroup(parts: try services(), logger: logger).run()
  }

  /// The services of the process. Services on which others depend come first, so that they stop last.
  private func services() throws -> [any ServiceLifecycle.Service] {
    let recorder = EventRecorder(
      client: client, component: "metallb-speaker", host: options.nodeName, time: time,
      logger: logger)
    let informers = SpeakerInformers(client: client, options: options, time: time, logger: logger)
    let gossip = try SpeakerGossip(
      options: options, informers: informers, metrics: metricsFactory, time: time, logger: logger)
    let pod = OwnPod(options.podName, namespace: options.namespace, client: client)
    let stateWriter = ConfigurationStateWriter(
      .speaker(node: options.nodeName), namespace: options.namespace,
      states: informers.states.store, client: client, time: time, logger: logger,
      owner: { try await pod.reference() })
    let stateQueue = WorkQueue<String>(time: time)
    informers.states.enqueue(into: stateQueue) { _ in "state" }
    stateWriter.reports.subscribe { stateQueue.add("state") }
    let check = ConfigurationCheck(
      node: options.nodeName, nodes: informers.nodes.store, stateWriter: stateWriter,
      recorder: recorder, time: time, logger: logger)
    let view = ViewFollower(
      informers: informers, gossip: gossip, check: check, node: options.nodeName,
      bgpType: options.bgpType.rawValue, recorder: recorder, metrics: metrics, time: time,
      logger: logger)
    let proxy = ProxyWatch(
      node: options.nodeName, time: time, logger: logger, ask: askProxy)
    let changes = AnnouncementChanges(time: time)
    let lanes = try makers.map { maker in
      let context = AdvertiserContext(
        options: options, client: client, informers: informers, gossip: gossip, view: view,
        pod: pod, recorder: recorder, metrics: metrics, metricsFactory: metricsFactory,
        time: time, logger: logger, changes: changes, queue: WorkQueue(time: time), check: check,
        runProbe: runProbe)
      return AdvertiserLane(
        try maker(context), queue: context.queue, informers: informers, view: view, proxy: proxy,
        changes: changes,
        loadBalancerClass: options.handledClass, metrics: metrics, logger: logger)
    }
    let ending = SpeakerEnding(
      client: client, pod: pod, podName: options.podName, namespace: options.namespace,
      speakers: informers.speakers, time: time)
    let hostRules =
      options.hasHostRules
      ? HostRulesKeeper(
        options, informers: informers, view: view, lanes: lanes, check: check, recorder: recorder,
        time: time, logger: logger, ending: ending) : nil
    let deadNodes: (any ServiceLifecycle.Service)? =
      options.reportsDeadNodes
      ? DeadNodeReport(
        options, states: informers.states, gossip: gossip, client: client, time: time,
        logger: logger) : nil
    let proxyFailures = ProxyFailureReporter(
      options, informers: informers, gossip: gossip, client: client, recorder: recorder, time: time,
      logger: logger)
    let proxyMonitor = ProxyMonitor(
      node: options.nodeName, informers: informers, time: time, runProbe: runProbe,
      isAnnounced: { service in lanes.contains { $0.answer(about: service) == .announced } },
      onChange: { proxyFailures.setOwnFailure($0) })
    recorder.makeWay { waiting in
      lanes.contains(where: \.isBusy)
        || waiting > AnnouncementChanges.backlog && changes.haveRightOfWay
    }
    let advertisers = lanes.map(\.advertiser)
    let review = ServiceReview(
      options: options, informers: informers, view: view, lanes: lanes,
      unannounced: UnannouncedServices(
        informers: informers, recorder: recorder, time: time, logger: logger),
      metrics: metrics, time: time)
    let follow = { @Sendable (view: SpeakerView) in
      for lane in lanes { lane.follow(view) }
      review.schedule()
    }
    let answerer = QuestionAnswerer(
      options: options, client: client, states: informers.states.store, view: view,
      advertisers: advertisers, time: time, logger: logger)
    informers.states.onChange { _ in answerer.schedule() }
    let waitForAdvertisers = { @Sendable () async throws in
      for advertiser in advertisers { try await advertiser.waitUntilReady() }
      onReady(.sockets)
    }
    return [recorder] + informers.all + [
      gossip,
      Controller(
        name: "configurationState", queue: stateQueue, logger: logger,
        ready: { try await informers.states.waitForSync() },
        reconcile: { _ in try await stateWriter.reconcile() }),
    ] + advertisers.flatMap(\.services) + [hostRules, deadNodes].compactMap(\.self) + [
      Controller(
        name: "configuration", queue: check.queue, logger: logger, ready: waitForAdvertisers,
        reconcile: { _ in check.reconcile(advertisers, and: hostRules?.warnings ?? []) }),
      Controller(
        name: "questions", queue: answerer.queue, logger: logger,
        ready: { try await informers.states.waitForSync() },
        reconcile: { _ in try await answerer.reconcile() }),
      Controller(
        name: "review", queue: review.queue, logger: logger,
        ready: { try await informers.waitForSync() }, reconcile: { review.reconcile($0) }),
      Controller(
        name: "proxy", queue: proxy.queue, logger: logger,
        reconcile: { _ in await proxy.reconcile() }),
      Controller(
        name: "proxyFailures", queue: proxyFailures.queue, logger: logger,
        ready: { try await informers.waitForSync() },
        reconcile: { _ in try await proxyFailures.reconcile() }),
      Controller(
        name: "proxyMonitor", queue: proxyMonitor.queue, logger: logger,
        ready: { try await informers.waitForSync() },
        reconcile: { _ in await proxyMonitor.reconcile() }),
      Controller(
        name: "view", queue: view.queue, logger: logger,
        ready: { try await informers.waitForSync() },
        reconcile: { view.reconcile($0, tell: follow) }),
      AdvertiserLanes(
        lanes: lanes, view: view, gossip: gossip, ending: ending, time: time, logger: logger,
        load: {
          try await informers.waitForSync()
          onReady(.caches)
          try await gossip.waitUntilKnown()
          view.load(tell: follow)
          onReady(.configuration)
        }),
    ]
  }
}
