import Announcement
import ControllerRuntime
import CoreMetrics
import KubernetesAPI
import Synchronization
import Timekeeping

/// Passes Services to the advertisers and tracks which of them this node announces.
///
/// This is the part of reconciling a Service that is the same for all protocols: mapping changes to Services, the
/// initial sync, and waiting for kube-proxy's rules.
final class AnnouncementCoordinator: Sendable {
  private struct State {
    var advertisers: [any Advertiser] = []
    /// The advertisers whose initial sync has started. Changes are queued only for these advertisers.
    var activeAdvertisers: [any Advertiser] = []
    /// The names of the protocols whose initial sync is complete.
    var syncedProtocols: Set<String> = []
    /// The last result for each Service, grouped by protocol name.
    var resultsByProtocol: [String: [NamespacedName: AnnouncementResult]] = [:]
    var burst = AnnouncementBurst()
    var isStopped = false
    var changeHandlers: [@Sendable (NamespacedName) -> Void] = []
  }

  private let informers: SpeakerInformers
  private let viewStore: SpeakerViewStore
  private let kubeProxy: KubeProxyProber
  private let metrics: SpeakerMetrics
  private let time: TimeSource
  private let startLatch = Latch()
  private let initialSyncLatch = Latch()
  private let state = Mutex(State())

  init(
    informers: SpeakerInformers, viewStore: SpeakerViewStore, kubeProxy: KubeProxyProber,
    metrics: SpeakerMetrics, time: TimeSource
  ) {
    self.informers = informers
    self.viewStore = viewStore
    self.kubeProxy = kubeProxy
    self.metrics = metrics
    self.time = time
    // Changes that arrive before the first view are not queued, because the initial sync reconciles every Service.
    informers.services.onChange { [self] change in
      for advertiser in advertisers { advertiser.prepare(for: change) }
      guard viewStore.current != nil else { return }
      informers.services(affectedBy: change).forEach(handleChange)
    }
    informers.endpointSlices.onChange { [self] change in
      guard viewStore.current != nil else { return }
      let (old, new) = (change.old?.service, change.new?.service)
      if let old, old != new { handleChange(of: old) }
      if let new { handleChange(of: new) }
    }
  }

  /// The advertisers of this speaker. Set them before the informers start.
  var advertisers: [any Advertiser] {
    get { state.withLock(\.advertisers) }
    set { state.withLock { $0.advertisers = newValue } }
  }

  /// Lets the advertisers start their initial sync. The view must be complete.
  func start() { startLatch.open() }

  /// Stops reconciling Services because the process is shutting down.
  func stop() { state.withLock { $0.isStopped = true } }

  // MARK: Results

  /// Registers a handler for changes to a Service, its endpoints or its announcement results.
  func onChange(_ handler: @escaping @Sendable (NamespacedName) -> Void) {
    state.withLock { $0.changeHandlers.append(handler) }
  }

  /// Returns whether this node announces a Service over any protocol.
  func isAnnounced(_ service: NamespacedName) -> Bool {
    state.withLock { $0.resultsByProtocol.values.contains { $0[service] == .announced } }
  }

  /// Whether every advertiser has reconciled every Service in the initial list.
  var hasSynced: Bool { initialSyncLatch.isOpen }

  /// Returns once ``hasSynced`` is true. Throws `CancellationError`.
  func waitForInitialSync() async throws { try await initialSyncLatch.wait() }

  /// Whether Services are waiting to be reconciled.
  var hasPendingServices: Bool {
    let (active, synced) = state.withLock { ($0.activeAdvertisers, $0.syncedProtocols) }
    return active.count > synced.count || active.contains { $0.hasQueuedKeys }
  }

  /// Whether to defer backlogged status writes and events because announcements are changing. See
  /// ``AnnouncementBurst``.
  var shouldPauseBacklogs: Bool { state.withLock(\.burst).shouldPauseBacklogs(now: time.now) }

  // MARK: Queuing

  /// Queues a Service for all advertisers.
  func enqueue(_ service: NamespacedName) {
    for advertiser in state.withLock(\.activeAdvertisers) { advertiser.enqueue(service) }
  }

  /// Passes a new view to all advertisers and queues all Services.
  func apply(_ view: SpeakerView) {
    for advertiser in advertisers {
      advertiser.apply(view)
      let active = state.withLock(\.activeAdvertisers)
      guard active.contains(where: { $0.protocolName == advertiser.protocolName }) else { continue }
      for service in informers.services.store.keys { advertiser.enqueue(service) }
    }
  }

  private func handleChange(of service: NamespacedName) {
    enqueue(service)
    viewStore.scheduleDeferredChecks(for: service)
    for handler in state.withLock(\.changeHandlers) { handler(service) }
  }

  // MARK: Reconciling

  /// Waits for the view and the advertiser's backend, and then reconciles every Service in the initial list.
  func performInitialSync(of advertiser: some Advertiser) async throws {
    try await startLatch.wait()
    try await advertiser.waitUntilBackendIsReady()
    state.withLock { $0.activeAdvertisers.append(advertiser) }
    for service in informers.services.store.keys {
      try Task.checkCancellation()
      reconcile(service, with: advertiser, isInitial: true)
    }
    try Task.checkCancellation()
    // If `stop()` was called, Services may have been skipped, leaving the set of announced Services incomplete.
    guard !state.withLock(\.isStopped) else { return }
    advertiser.didCompleteInitialSync()
    let name = advertiser.protocolName
    let isLast = state.withLock { state in
      state.syncedProtocols.insert(name)
      return state.syncedProtocols.count == state.advertisers.count
    }
    if isLast { initialSyncLatch.open() }
  }

  /// Reconciles a Service for one advertiser. Does nothing after ``stop()``.
  ///
  /// - Parameter isInitial: Whether the Service is part of the initial list.
  func reconcile(
    _ service: NamespacedName, with advertiser: some Advertiser, isInitial: Bool = false
  ) {
    guard !state.withLock(\.isStopped), let view = viewStore.current else { return }
    metrics.reconcileCounter.increment()
    var snapshot = informers.snapshot(of: service, in: view)
    snapshot.pendingAddresses = kubeProxy.addressesWithoutRules(of: snapshot, isInitial: isInitial)
    let result = advertiser.reconcile(snapshot, in: view)
    let (name, new) = (advertiser.protocolName, snapshot.info == nil ? nil : result)
    let handlers = state.withLock { state in
      let old = exchange(&state.resultsByProtocol[name, default: [:]][service], with: new)
      if !isInitial, (old == .announced) != (result == .announced) {
        state.burst.recordChange(now: time.now)
      }
      return new == old ? [] : state.changeHandlers
    }
    for handler in handlers { handler(service) }
  }
}

extension Advertiser {
  fileprivate var hasQueuedKeys: Bool { queue.count > 0 }
  fileprivate func enqueue(_ service: NamespacedName) { queue.add(Self.key(for: service)) }
}
