import Announcement
import BFD
import BFDTransport
import BGP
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
/// Effect ──▶ CoreReconciler ───▶ BGPBackend.setRoutes ─┘   or FRRReconciler ─▶ FRR
///
/// peerReports ────────┬─▶ BGPEventRecorder ─▶ events
///                     ├─▶ reconcileSessions ─▶ BFDDaemon, BGPSessionState
///                     └─▶ Key.advertisedPeers ─▶ ServiceBGPStatus
/// ```
///
/// No method waits for a router. The backend holds the routes that are pending for a slow router.
final class BGPReconciler: Reconciler, ServiceLifecycle.Service {
  enum Key: Hashable, Sendable {
    /// A BFD session has changed state.
    case sessions
    /// The peers that have received the routes of some Services may have changed.
    case advertisedPeers
    /// Counts the IP families whose routes an established session does not carry.
    case unsentFamilies
  }

  struct State {
    /// The peers that select this node, sorted by name.
    var peers: [ConfiguredPeer] = []
    /// The BGP identifier. It is chosen only once, because changing it would reset every session.
    var routerID: IPv4Address?
    var sessionHistory = BGPSessionHistory()

    /// The Services whose `nodeAssigned` event is delayed until a peer has been sent one of their routes.
    var servicesAwaitingNodeAssignedEvent: Set<NamespacedName> = []
    var advertisedPeers = AdvertisedPeerTracker()
    var advertisedPeersSchedule = AdvertisedPeersSchedule()
    var statusLimit = ServiceBGPStatusLimit()

    /// The value that was last passed to the state machine.
    var areSessionsDown = false
    /// The parts of each session's status that can change without a change of its state, as last reported.
    var sessionDetails: (withheldFamilies: [[AddressFamily]], paths: [Bool?]) = ([], [])
  }

  let queue: WorkQueue<Key>
  let concurrency = ReconcileConcurrency(executor: EventLoopTaskExecutor.shared)
  let state = Mutex(State())
  let backend: any BGPBackend
  /// The BFD daemon, or nil if the backend runs BFD itself.
  let bfdDaemon: BFDDaemon?
  /// The BFD state. It has its own lock, because ``state`` stays locked during a check of all Services, and a path
  /// failure must be handled immediately.
  let bfdState = Mutex(BFDState())
  let options: SpeakerOptions
  let client: APIClient
  let informers: SpeakerInformers
  let core: SpeakerCore
  let events: BGPEventRecorder
  let time: TimeSource
  let serviceStatusCache: NodeStatusCache<ServiceBGPStatus>
  let serviceStatusWriter: NodeStatusWriter<ServiceBGPStatus>
  /// The writer of `BGPSessionState` objects, or nil if the backend writes them itself.
  let sessionStateWriter: NodeStatusWriter<BGPSessionState>?
  let sessionStateCache: NodeStatusCache<BGPSessionState>?
  /// Sends an event whenever ``sessionStatuses`` may have changed.
  let sessionChanges = EventSource<Void>()
  private let statusInformers: [any ServiceLifecycle.Service]
  private let frrK8sTakeover: FRRK8sTakeover
  let peersLoaded = Latch()
  /// Opens when ``FRRK8sTakeover`` has finished, so that sessions may start.
  let takeoverFinished = Latch()

  /// - Parameter connections: Returns this node's TCP connections.
  init(
    manager: Manager, backend: any BGPBackend, bfdDaemon: BFDDaemon?, options: SpeakerOptions,
    client: APIClient, informers: SpeakerInformers, core: SpeakerCore, statuses: StatusContext,
    events: AnnouncementEventRecorder,
    connections: @escaping @Sendable () -> KernelConnections
  ) {
    self.backend = backend
    self.bfdDaemon = bfdDaemon
    self.options = options
    self.client = client
    self.informers = informers
    self.core = core
    self.events = BGPEventRecorder(announcementRecorder: events, services: informers.services.store)

    time = manager.time
    queue = manager.makeQueue()
    frrK8sTakeover = FRRK8sTakeover(
      options: options, client: client, time: time, logger: manager.logger,
      readConnections: connections
    )

    serviceStatusCache = NodeStatusCache(
      of: .ownNode, options: options, client: client, time: time, logger: manager.logger)
    serviceStatusWriter = NodeStatusWriter(serviceStatusCache, context: statuses, manager: manager)
    if backend.writesSessionStates {
      sessionStateCache = nil
      sessionStateWriter = nil
      statusInformers = [serviceStatusCache.informer]
    } else {
      let sessionCache = NodeStatusCache<BGPSessionState>(
        of: .ownNode, options: options, client: client, time: time, logger: manager.logger)
      sessionStateCache = sessionCache
      sessionStateWriter = NodeStatusWriter(sessionCache, context: statuses, manager: manager)
      statusInformers = [sessionCache.informer, serviceStatusCache.informer]
    }
  }

  var backgroundServices: [any ServiceLifecycle.Service] {
    backend.backgroundServices + [self] + statusInformers
  }

  func isLongRunning(_ key: Key) -> Bool { informers.isClusterLarge }

  func reconcile(_ key: Key) async -> ReconcileResult {
    switch key {
    case .sessions: reconcileSessions()
    case .advertisedPeers:
      await reconcileAdvertisedPeers()
      // Only a missing family makes the count expensive.
      guard !uncarriedFamilies.isEmpty else { return await reconcile(.unsentFamilies) }
      queue.add(.unsentFamilies, after: .seconds(2))
    case .unsentFamilies:
      let count = unsentRouteFindings(of: nil).count
      events.announcementRecorder.metrics.recordUnsentFamilies(count)
      // A session can gain a next hop without changing its state.
      if count > 0 { return .requeue(after: .seconds(10)) }
    }
    return .done
  }

  var statusReconcilers: [any Reconciler] {
    serviceStatusWriter.reconcilers + (sessionStateWriter?.reconcilers ?? [])
  }

  /// Whether the backend has all peers and routes, so that the previous speaker's status objects may be deleted.
  var hasAllRoutes: Bool { state.withLock { $0.advertisedPeers.start != nil } }

  func completeInitialRoutes() {
    backend.completeInitialRoutes()
    let now = time.now
    state.withLock { $0.advertisedPeers.start = now }
    startStatusWriters()
    serviceStatusWriter.scheduleExistingObjects()
    sessionStateWriter?.scheduleExistingObjects()
  }

  func acceptPartialRoutes() {
    backend.acceptPartialRoutes()
    startStatusWriters()
  }

  private func startStatusWriters() {
    serviceStatusWriter.start(source: ServiceStatusSource(reconciler: self))
    sessionStateWriter?.start(source: SessionStateSource(reconciler: self))
    sessionChanges.send(())
  }

  func closeSessions(_ mode: BGPShutdownMode, within timeout: Duration) async {
    await backend.shutDown(mode, within: timeout)
    // BFD stops last. Otherwise, some routers drop the routes that they retain for graceful restart.
    await bfdDaemon?.shutDown(.adminDown)
    let announcements = core.read { $0.bgp }
    for service in announcements.announcedServices {
      events.announcementRecorder.updateAnnouncedMetric(
        for: service, from: announcements[service]?.announcement?.addresses ?? [], to: [])
    }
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
