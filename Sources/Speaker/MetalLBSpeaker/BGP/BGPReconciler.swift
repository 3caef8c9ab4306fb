import Announcement
import BFD
import BFDTransport
import ClusterConfiguration
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import MetalLBAPI
import NetworkAddresses
import ServiceLifecycle
import Synchronization
import Timekeeping

/// Announces the addresses of Services to routers over BGP.
///
/// ```
/// BGPPeer ─▶ updatePeers ──────▶ BGPBackend.setPeers ──┬─▶ BGPDaemon ─▶ BGPStateMachine ─▶ OPEN, UPDATE
/// Service ─▶ reconcile(_:in:) ─▶ BGPBackend.setRoutes ─┘   or FRRReconciler ─▶ FRR
///
/// peerReports ────────┬─▶ BGPEventRecorder ─▶ events
///                     ├─▶ reconcileSessions ─▶ BFDDaemon, BGPSessionState
///                     └─▶ Key.advertisedPeers ─▶ ServiceBGPStatus
/// ```
///
/// No method waits for a router. The backend holds the routes that are pending for a slow router.
final class BGPReconciler: Advertiser, ServiceLifecycle.Service {
  enum Key: Hashable, Sendable {
    /// A Service has changed, or its drain time has expired.
    case service(NamespacedName)
    /// A BFD session has changed state.
    case sessions
    /// The peers that have received the routes of some Services may have changed.
    case advertisedPeers
  }

  /// Queue priorities for work that must run ahead of a backlog of changed Services, which have priority 0.
  enum Priority {
    static let drainTimer = 1
    static let sessionsAndStatus = 2
  }

  struct State {
    /// The peers that select this node, sorted by name.
    var peers: [ConfiguredPeer] = []
    /// The BGP identifier. It is chosen only once, because changing it would reset every session.
    var routerID: IPv4Address?
    /// Whether ``FRRK8sTakeover`` has finished.
    var canStartSessions = false
    var sessionHistory = BGPSessionHistory()

    var announcements: BGPAnnouncementTracker
    /// The Services whose `nodeAssigned` event is delayed until a peer has been sent one of their routes.
    var servicesAwaitingNodeAssignedEvent: Set<NamespacedName> = []
    var advertisedPeers: AdvertisedPeerTracker
    var advertisedPeersSchedule = AdvertisedPeersSchedule()
    var statusLimit = ServiceBGPStatusLimit()

    var isShuttingDown = false
    /// The view captured when shutdown begins, before this node leaves the gossip cluster.
    var viewAtShutdown: SpeakerView?
  }

  let protocolName = "bgp"
  let queue: WorkQueue<Key>
  let state: Mutex<State>
  let backend: any BGPBackend
  /// The BFD daemon, or nil if the backend runs BFD itself.
  let bfdDaemon: BFDDaemon?
  /// The BFD state. It has its own lock, because ``state`` stays locked during a check of all Services, and a path
  /// failure must be handled immediately.
  let bfdState = Mutex(BFDState())
  let options: SpeakerOptions
  let client: APIClient
  let informers: SpeakerInformers
  let viewStore: SpeakerViewStore
  let coordinator: AnnouncementCoordinator
  let events: BGPEventRecorder
  let pod: CurrentPod
  let time: TimeSource
  let serviceStatusWriter: NodeStatusWriter<ServiceBGPStatus>
  /// The writer of `BGPSessionState` objects, or nil if the backend writes them itself.
  let sessionStateWriter: NodeStatusWriter<BGPSessionState>?
  private let statusInformers: [any ServiceLifecycle.Service]
  private let frrK8sTakeover: FRRK8sTakeover
  private let peersLoaded = Latch()

  /// - Parameter connections: Returns this node's TCP connections.
  init(
    manager: Manager, backend: any BGPBackend, bfdDaemon: BFDDaemon?, options: SpeakerOptions,
    client: APIClient, informers: SpeakerInformers, view: SpeakerViewStore,
    coordinator: AnnouncementCoordinator, statuses: StatusReconciler,
    events: AnnouncementEventRecorder,
    pod: CurrentPod, connections: @escaping @Sendable () -> KernelConnections
  ) {
    self.backend = backend
    self.bfdDaemon = bfdDaemon
    self.options = options
    self.client = client
    self.informers = informers
    self.coordinator = coordinator
    self.events = BGPEventRecorder(announcementRecorder: events, services: informers.services.store)
    self.pod = pod
    viewStore = view
    time = manager.time
    queue = manager.makeQueue()
    frrK8sTakeover = FRRK8sTakeover(
      options: options, client: client, time: time, logger: manager.logger,
      readConnections: connections
    )

    let serviceCache = NodeStatusCache<ServiceBGPStatus>(
      of: .ownNode, options: options, client: client, time: time, logger: manager.logger)
    serviceStatusWriter = statuses.makeWriter(for: serviceCache)
    if backend.writesSessionStates {
      (sessionStateWriter, statusInformers) = (nil, [serviceCache.informer])
    } else {
      let sessionCache = NodeStatusCache<BGPSessionState>(
        of: .ownNode, options: options, client: client, time: time, logger: manager.logger)
      sessionStateWriter = statuses.makeWriter(for: sessionCache)
      statusInformers = [sessionCache.informer, serviceCache.informer]
    }

    var policy = BGPAnnouncementPolicy(
      node: options.nodeName, ignoresExclusionLabel: options.ignoresExclusionLabel)
    policy.localNetworks = Self.readConnectedSubnets()
    state = Mutex(
      State(
        announcements: BGPAnnouncementTracker(policy: policy),
        advertisedPeers: AdvertisedPeerTracker(start: time.now)))
  }

  var backgroundServices: [any ServiceLifecycle.Service] {
    backend.backgroundServices + [self] + statusInformers
  }
  var configurationProblems: [ConfigurationProblem] { backend.configurationProblems }

  static func key(for service: NamespacedName) -> Key { .service(service) }

  func reconcile(_ key: Key) async -> ReconcileResult {
    switch key {
    case .service(let name): coordinator.reconcile(name, with: self)
    case .sessions: reconcileSessions()
    case .advertisedPeers: await reconcileAdvertisedPeers()
    }
    return .done
  }

  func apply(_ view: SpeakerView) {
    updatePeers(from: view)
    peersLoaded.open()
    updateConnectedSubnets(from: view)
  }

  func didCompleteInitialSync() {
    backend.completeInitialRoutes()
    serviceStatusWriter.start(source: ServiceStatusSource(reconciler: self))
    sessionStateWriter?.start(source: SessionStateSource(reconciler: self))
  }

  /// Starts the sessions and handles the events of the backend and of BFD until graceful shutdown.
  func run() async throws {
    try await withThrowingDiscardingTaskGroup { group in
      if let bfdDaemon { group.addTask { try await self.runBFD(bfdDaemon) } }
      group.addTask { [self] in
        // The takeover throws only if it is canceled.
        try? await cancelWhenGracefulShutdown { [self] in
          try await frrK8sTakeover.perform {
            try await peersLoaded.wait()
            return peers
          }
          startSessions()
        }
      }
      for await report in backend.peerReports.cancelOnGracefulShutdown() { handle(report) }
    }
  }
}
