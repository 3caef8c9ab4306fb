import Announcement
import ControllerRuntime
import CoreMetrics
import KubernetesAPI
import KubernetesClient
import Layer2Transport
import MetalLBAPI
import NetworkAddresses
import ServiceLifecycle
import Synchronization
import Timekeeping

/// Announces the addresses of Services with ARP and NDP.
///
/// ```
///  Service ─▶ Layer2Reconciler ─▶ Layer2Ownership ─▶ commands ─▶ Layer2Backend ─▶ Layer2Responder ─▶ ARP reply
///               │ │ │   ▲                                             │
///               │ │ │   └─────────── interfaces, address events ──────┘
///               │ │ └─▶ NodeStatusWriter ────▶ ServiceL2Status
///               │ └───▶ Layer2EventRecorder ─▶ logs, events, metrics
///               └─────▶ Layer2Prober ────────▶ probes of other nodes
/// ```
///
/// This reconciler never blocks. Decisions read only caches, commands update a table that the packet thread reads, and
/// API requests and probes run on other workers. A slow API server therefore does not delay a failover.
final class Layer2Reconciler: Advertiser {
  enum Key: Hashable, Sendable {
    case service(NamespacedName)
    /// Choose owners for the addresses that have none.
    case assignOwners
    /// Resend gratuitous ARP or unsolicited neighbor advertisements for all addresses, because another node may have
    /// announced these addresses for a while.
    case reannounce
    /// Publish an interface update that was delayed because of a carrier loss.
    case publishInterfaces
    /// Advertise the graceful restart capability again after ``pauseGracefulRestart()``.
    case resumeGracefulRestart
  }

  struct State {
    var ownership: Layer2Ownership
    var moveHistory: Layer2MoveHistory
    var carrierLossDebouncer = CarrierLossDebouncer()
    /// The Services that this node stopped announcing because of a split brain, with the start time and whether the
    /// split brain has been reported.
    var yieldedServices: [NamespacedName: (since: ContinuousClock.Instant, isReported: Bool)] = [:]
    /// The backend's interfaces, with a cached `LocalInterfaces` value that is reused for every Service.
    var interfaces = (statuses: [InterfaceStatus](), local: LocalInterfaces([:]))
  }

  /// The delay before reannouncing this node's addresses after a possible split brain. It gives members time to
  /// agree on owners.
  private static let reannounceDelay = Duration.seconds(1)
  private static let gracefulRestartPauseDuration = Duration.seconds(600)

  let queue: WorkQueue<Key>
  let coordinator: AnnouncementCoordinator
  /// The reconciler that runs the probes. The caller must add it to the manager separately.
  let prober: Layer2Prober
  let backend: any Layer2Backend
  let policy: Layer2Policy
  let informers: SpeakerInformers
  let gossip: SpeakerGossip
  let gossipAddress: IPAddress?
  let viewStore: SpeakerViewStore
  /// The status objects of all nodes, which contain the recorded owners.
  let statusCache: NodeStatusCache<ServiceL2Status>
  let statusWriter: NodeStatusWriter<ServiceL2Status>
  let events: Layer2EventRecorder
  let time: TimeSource
  /// Opens once the backend has read the interfaces.
  let interfacesLoaded = Latch()
  /// Opens during shutdown, once no address handovers are pending.
  let handoverComplete = Latch()
  let state: Mutex<State>

  init(
    manager: Manager, backend: any Layer2Backend, options: SpeakerOptions, client: APIClient,
    informers: SpeakerInformers, gossip: SpeakerGossip, viewStore: SpeakerViewStore,
    coordinator: AnnouncementCoordinator, statuses: StatusReconciler,
    events: AnnouncementEventRecorder,
    metrics: any MetricsFactory, runProbe: @escaping TCPProbe.Runner
  ) {
    self.backend = backend
    self.informers = informers
    self.gossip = gossip
    self.viewStore = viewStore
    self.coordinator = coordinator
    self.events = Layer2EventRecorder(events, informers: informers, metrics: metrics)
    queue = manager.makeQueue()
    time = manager.time
    gossipAddress = options.gossip?.bindAddress
    policy = Layer2Policy(
      node: options.nodeName, ignoresExclusionLabel: options.ignoresExclusionLabel,
      refreshInterval: options.gratuitousARPInterval)
    statusCache = NodeStatusCache(
      of: .allNodes, options: options, client: client, time: time, logger: manager.logger)
    statusWriter = statuses.makeWriter(for: statusCache)
    prober = Layer2Prober(
      manager: manager, backend: backend, interfacesLoaded: interfacesLoaded, options: options,
      informers: informers, gossip: gossip, viewStore: viewStore, events: self.events,
      runProbe: runProbe)
    state = Mutex(
      State(
        ownership: Layer2Ownership(policy: policy),
        moveHistory: Layer2MoveHistory(startTime: time.wallClock)))
  }

  static func key(for service: NamespacedName) -> Key { .service(service) }

  var protocolName: String { events.announcementRecorder.protocolName }

  var backgroundServices: [any ServiceLifecycle.Service] {
    [statusCache.informer, BackendRunner(reconciler: self)]
  }

  var watches: [Watch<Key>] {
    [
      .handling(statusCache.informer, waitsForSync: false) { self.handleStatusChange($0) },
      .handling(gossip.possibleSplitBrains) {
        self.schedule(.reannounce, after: Self.reannounceDelay)
      },
    ]
  }

  func waitUntilBackendIsReady() async throws {
    try await interfacesLoaded.wait()
    try await statusCache.informer.waitForSync()
    if statusCache.informer.unavailableError != nil { didLoseAccess() }
  }

  func apply(_ view: SpeakerView) {
    prober.queue.add(.linkAddresses)
    // Assign owners before the Services are queued, so that each Service is reconciled only once.
    assignOwners(in: view.cluster)
    let nodes = view.nodeAddresses.filter { !view.nodesWithoutSpeaker.contains($0.key) }
    backend.setPeers(view.peerMetadata.peers(of: view.node, nodes: nodes))
  }

  func reconcile(_ key: Key) -> ReconcileResult {
    switch key {
    case .service(let name):
      coordinator.reconcile(name, with: self)
    case .assignOwners:
      if let cluster = viewStore.current?.cluster { assignOwners(in: cluster) }
    case .reannounce:
      for address in state.withLock(\.ownership.announcedAddresses) { backend.defend(address) }
    case .publishInterfaces:
      publishInterfaces()
    case .resumeGracefulRestart:
      gossip.updateMetadata { $0.capabilities.insert(.gracefulRestart) }
    }
    return .done
  }

  /// Queues a key ahead of all Services, so that a backlog of Services does not delay timers.
  func schedule(_ key: Key, after delay: Duration = .zero) {
    queue.add(key, after: delay, priority: 1)
  }

  /// Temporarily disables graceful restart in the whole cluster. Called when replies sent on behalf of a restarting
  /// speaker are lost.
  ///
  /// Switches with dynamic ARP inspection always drop such replies. The pause is only temporary because a briefly
  /// overloaded node causes the same symptom.
  func pauseGracefulRestart() {
    gossip.updateMetadata { $0.capabilities.remove(.gracefulRestart) }
    schedule(.resumeGracefulRestart, after: Self.gracefulRestartPauseDuration)
  }
}
