import Announcement
import ControllerRuntime
import CoreMetrics
import KubernetesAPI
import KubernetesClient
import Logging
import Synchronization
import Timekeeping

/// The work queue and the worker of one advertiser.
final class AdvertiserLane: Sendable {
  let advertiser: any Advertiser
  /// Opens when the advertiser has reconciled every Service in the initial list.
  let isComplete = Gate()
  private let queue: WorkQueue<NamespacedName>
  private let informers: SpeakerInformers
  private let view: ViewFollower
  private let proxy: ProxyWatch
  private let changes: AnnouncementChanges
  private let loadBalancerClass: String?
  private let metrics: SpeakerMetrics
  private let logger: Logger
  private let state = Mutex(State())

  private struct State {
    /// Whether the first pass over all Services has started. Changes before that do not need to be queued.
    var hasBegun = false
    var answers: [NamespacedName: AdvertiserAnswer] = [:]
    var handlers: [@Sendable (NamespacedName) -> Void] = []
  }

  /// - Parameter queue: the Services that the advertiser reconciles next.
  init(
    _ advertiser: any Advertiser, queue: WorkQueue<NamespacedName>, informers: SpeakerInformers,
    view: ViewFollower, proxy: ProxyWatch, changes: AnnouncementChanges, loadBalancerClass: String?,
    metrics: SpeakerMetrics,
    logger: Logger
  ) {
    self.advertiser = advertiser
    self.queue = queue
    self.informers = informers
    self.view = view
    self.proxy = proxy
    self.changes = changes
    self.loadBalancerClass = loadBalancerClass
    self.metrics = metrics
    self.logger = logger
    informers.onServiceChange { [self] in
      if state.withLock(\.hasBegun) { queue.add($0) }
    }
    proxy.onServed { queue.add($0) }
  }

  /// Whether Services are waiting to be reconciled.
  var isBusy: Bool { queue.count > 0 || state.withLock(\.hasBegun) && !isComplete.isOpen }

  /// Returns the advertiser's last result for a Service, or nil if the Service was deleted or has not been reconciled.
  func answer(about service: NamespacedName) -> AdvertiserAnswer? {
    state.withLock { $0.answers[service] }
  }

  /// Registers a handler that is called whenever the advertiser's result for a Service changes.
  func onAnswer(_ handler: @escaping @Sendable (NamespacedName) -> Void) {
    state.withLock { $0.handlers.append(handler) }
  }

  func follow(_ view: SpeakerView) {
    advertiser.follow(view)
    guard state.withLock(\.hasBegun) else { return }
    for key in informers.services.store.keys { queue.add(key) }
  }

  /// Reconciles until graceful shutdown or cancellation.
  ///
  /// - Parameter isLoaded: opens once the view is complete.
  func run(after isLoaded: Gate) async throws {
    let controller = Controller(
      name: advertiser.protocolName, queue: queue, logger: logger,
      ready: { [self] in
        try await isLoaded.wait()
        try await advertiser.waitUntilReady()
        try await passOverAll()
      },
      reconcile: { [self] in try await reconcile($0, isOld: false) })
    try await controller.run()
  }

  /// - Parameter isOld: Whether the Service existed before this process started.
  private func reconcile(_ key: NamespacedName, isOld: Bool) async throws -> ReconcileResult {
    guard let view = view.current else { return .done }
    metrics.updates.increment()
    var situation = informers.situation(of: key, in: view, loadBalancerClass)
    situation.unserved = proxy.unservedAddresses(of: situation, isOld: isOld)
    let answer = try await advertiser.reconcile(situation, in: view)
    let handlers = state.withLock { state in
      let old = state.answers[key]
      state.answers[key] = situation.facts == nil ? nil : answer
      if !isOld, (old == .announced) != (answer == .announced) { changes.note() }
      return state.answers[key] == old ? [] : state.handlers
    }
    for handler in handlers { handler(key) }
    return .done
  }

  /// Reconciles every Service in the initial list. Services that fail are added to the queue, whose worker reports
  /// their errors.
  private func passOverAll() async throws {
    state.withLock { $0.hasBegun = true }
    for key in informers.services.store.keys {
      try Task.checkCancellation()
      do { _ = try await reconcile(key, isOld: true) } catch { queue.add(key) }
    }
    try Task.checkCancellation()
    advertiser.finishFirstPass()
    isComplete.open()
  }
}
