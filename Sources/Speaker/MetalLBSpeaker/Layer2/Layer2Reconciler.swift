import Announcement
import ControllerRuntime
import CoreMetrics
import KubernetesAPI
import KubernetesClient
import MetalLBAPI
import ServiceLifecycle
import Synchronization
import Timekeeping

/// Connects the state machine to the links: announcements with ARP and NDP, and probes of other nodes.
///
/// ```
///  CoreReconciler ─────────▶ Layer2Reconciler ─┬─▶ Layer2Backend ───────▶ ARP, NDP, probes
///       ▲                                      ├─▶ NodeStatusWriter ────▶ ServiceL2Status
///       └─ interfaces, claims, probe results ──┴─▶ Layer2EventRecorder ─▶ logs, events, metrics
/// ```
///
/// Commands update a table that the packet thread reads, and API requests and probes run on other workers. A slow API
/// server therefore does not delay a failover.
final class Layer2Reconciler: Reconciler {
  typealias Probe = Announcement.Probe

  enum Key: Hashable, Sendable {
    case probe(Probe)
    /// Report a split brain if this node still yields the Service.
    case yielded(NamespacedName)
    /// Check whether the kernel answers ARP requests for Service addresses.
    case strictARP
  }

  private static let splitBrainReportDelay = Duration.seconds(3)

  let queue: WorkQueue<Key>
  /// Enough workers for the probes of several nodes that fail together.
  let concurrency = ReconcileConcurrency(workers: 16)
  let core: SpeakerCore
  let backend: any Layer2Backend
  let node: String
  let informers: SpeakerInformers
  /// The status objects of all nodes, which contain the recorded owners.
  let statusCache: NodeStatusCache<ServiceL2Status>
  let statusWriter: NodeStatusWriter<ServiceL2Status>
  let events: Layer2EventRecorder
  let time: TimeSource
  let runProbe: TCPProbe.Runner
  /// Opens once the backend has read the interfaces.
  let interfacesLoaded = Latch()
  let moveHistory: Mutex<Layer2MoveHistory>
  /// Opens once the status objects have been listed, or are known to be forbidden or not installed.
  private let statusAccessKnown = Latch()
  let gossip: SpeakerGossip

  init(
    manager: Manager, backend: any Layer2Backend, options: SpeakerOptions, client: APIClient,
    informers: SpeakerInformers, gossip: SpeakerGossip, core: SpeakerCore,
    statuses: StatusContext, events: AnnouncementEventRecorder, metrics: any MetricsFactory,
    runProbe: @escaping TCPProbe.Runner
  ) {
    self.backend = backend
    self.informers = informers
    self.gossip = gossip
    self.core = core
    self.runProbe = runProbe
    self.events = Layer2EventRecorder(events, informers: informers, core: core, metrics: metrics)
    (node, queue, time) = (options.nodeName, manager.makeQueue(), manager.time)
    statusCache = NodeStatusCache(
      of: .allNodes, options: options, client: client, time: time, logger: manager.logger)
    statusWriter = NodeStatusWriter(statusCache, context: statuses, manager: manager)
    moveHistory = Mutex(Layer2MoveHistory(startTime: time.wallClock))
    statusCache.informer.onChange { [self] in handleStatusChange($0) }
    statusCache.informer.onReadabilityChange { [self] in checkStatusAccess() }
  }

  var backgroundServices: [any ServiceLifecycle.Service] {
    [statusCache.informer, BackendRunner(reconciler: self)]
  }

  /// Waits for the status objects. The wait is limited unless they record the owners of Services, whose addresses would
  /// otherwise move. Throws `CancellationError`.
  func waitForRecordedOwners() async throws {
    let informer = statusCache.informer
    if !informer.hasSynced {
      _ = try await time.withTimeout(Manager.optionalSyncTimeout) {
        try await informer.waitForSync()
      }
    }
    if !statusAccessKnown.isOpen, recordsOwners { try await statusAccessKnown.wait() }
  }

  private var recordsOwners: Bool {
    informers.readableServices.contains { service in
      core.read { (try? $0.snapshot(of: service).eligibility.get())?.recordsOwners == true }
    }
  }

  /// Evaluates the first conclusive response. After that, the cache has the records, and only failed writes count.
  private func checkStatusAccess() {
    guard !statusAccessKnown.isOpen else { return }
    switch statusCache.informer.store.availability {
    case .notListed: return
    // The records may exist, so turning Balanced placement off could move addresses.
    case .rejected(let error) where error.isNotFound: return
    case .rejected, .notInstalled: didLoseAccess()
    case .listed: break
    }
    statusAccessKnown.open()
  }

  func didCompleteInitialSync() {
    statusWriter.start(source: self)
    queue.add(.strictARP)
  }

  func reconcile(_ key: Key) async -> ReconcileResult {
    switch key {
    case .probe(let probe): core.submit(.probeResult(probe, await send(probe)))
    case .yielded(let service):
      if case .yielded(_, let winner) = core.read({ $0.layer2[service] }) {
        events.recordYield(of: service, to: winner)
      }
    case .strictARP: return checkStrictARP()
    }
    return .done
  }

  /// Updates the move history and reports the change in logs, events and metrics.
  func record(_ change: Layer2Ownership.Change, of service: NamespacedName) {
    let now = (time.now, time.wallClock)
    var known = change
    if let owner = change.lastOwner, core.read({ $0.hasNeverJoined(owner) }) {
      known.previousOutcome = nil
    }
    let move = moveHistory.withLock { [change = known] history in
      history.record(change, of: service, now: now, departure: departure) { previous in
        core.read {
          let eligibility = try? $0.layer2.policy.eligibility(
            of: $0.snapshot(of: service), cluster: $0.cluster)
          return eligibility?.rejections[previous] == .draining
        }
      }
    }
    if let move { events.recordMove(move) }
    let inherited = change.isAtStartup ? statusCache.ownStatus(of: service) : nil
    let isReported =
      inherited != nil && inherited?.extensions?.announced != false
      && inherited?.extensions?.conflicts == nil
    events.record(change, of: service, isReported: isReported)
    // Objects from before this process started may have to be removed.
    if change.previousOutcome == nil, !statusCache.objects(for: service).isEmpty {
      statusWriter.schedule(service)
    }
    // A returning node answers on the link shortly before it rejoins gossip, so only a lasting split brain is reported.
    if case .yielded = change.outcome {
      queue.add(.yielded(service), after: Self.splitBrainReportDelay)
    }
  }

  /// Returns how a previous owner left, or nil if it is still a working member.
  private func departure(of name: String) -> Layer2Move.Departure? {
    let node = core.read { $0.cluster.nodes[name] }
    if node?.gossip == .alive, node?.metadata?.flags.contains(.leaving) == true {
      return Layer2Move.Departure(isGraceful: true, lastSeen: time.now)
    }
    // A restarting member counts as departed, because its addresses move if `onRestart` is `Move`.
    let isWorking = node?.speaker == .running || node?.speaker == .starting
    return isWorking ? nil : gossip.departure(of: name)
  }
}
