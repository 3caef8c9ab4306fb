import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import Logging
import ServiceLifecycle
import Synchronization
import Timekeeping

/// Tracks the Pods of all speakers. It watches the Pods if RBAC permits, and otherwise polls them. Upstream's RBAC
/// rules permit only polling.
final class SpeakerPodTracker: ServiceLifecycle.Service {
  private struct State {
    /// The result of the last list request, or nil while the Pods are being watched.
    var polledPods: [Pod]?
    /// Whether RBAC forbids both watching and listing Pods, and no earlier list is available.
    var isForbidden = false
  }

  private let informer: Informer<Pod>
  private let client: APIClient
  private let namespace: String
  private let labelSelector: String
  /// The polling interval if Pods cannot be watched.
  private let pollInterval: Duration
  private let time: TimeSource
  private let backoff: Backoff
  private let initialSyncLatch = Latch()
  private let pollEvents = EventSource<Void>()
  private let state = Mutex(State())

  init(
    client: APIClient, namespace: String, labelSelector: String, pollInterval: Duration,
    listPolicy: ListPolicy, time: TimeSource,
    logger: Logger
  ) {
    self.client = client
    self.namespace = namespace
    self.labelSelector = labelSelector
    self.pollInterval = pollInterval
    self.time = time
    backoff = Backoff(initial: .milliseconds(200), cap: pollInterval, jitter: 0.5)
    informer = Informer(
      client: client, namespace: namespace, labelSelector: labelSelector, isOptional: true,
      listPolicy: listPolicy, time: time,
      logger: logger
    ) { $0.dropUnusedFields() }
  }

  /// The last known speaker Pods, or nil if the speaker has never been permitted to read them.
  var all: [Pod]? {
    guard !isWatching else { return watchedPods }
    return state.withLock { $0.isForbidden ? nil : $0.polledPods ?? watchedPods }
  }

  private var isWatching: Bool { informer.store.availability == .listed }

  private var watchedPods: [Pod] {
    informer.store.list().partial + informer.store.unknownObjects.map(Pod.init(standingInFor:))
  }

  /// Whether the initial list of Pods has been loaded into ``all``.
  var hasSynced: Bool { initialSyncLatch.isOpen }

  /// Registers a handler that is called after each watch event and each poll.
  func onChange(_ handler: @escaping @Sendable () -> Void) {
    informer.onChange { _ in handler() }
    informer.onReadabilityChange(handler)
    pollEvents.subscribe { handler() }
  }

  /// Waits until the initial list of Pods has been loaded. Throws `CancellationError` if the task is canceled.
  func waitForSync() async throws { try await initialSyncLatch.wait() }

  /// Watches or polls the Pods until graceful shutdown or cancellation.
  func run() async throws {
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { try await self.informer.run() }
      group.addTask {
        do {
          try await cancelWhenGracefulShutdown { try await self.pollIfWatchIsForbidden() }
        } catch is CancellationError {
          return
        }
      }
      // Return as soon as either task ends, so that its end is noticed.
      try await group.next()
      group.cancelAll()
    }
  }

  private func pollIfWatchIsForbidden() async throws {
    try await informer.waitForSync()
    var failures = 0
    while true {
      var retryDelay = Duration.zero
      if isWatching {
        state.withLock { ($0.polledPods, $0.isForbidden) = (nil, false) }
        initialSyncLatch.open()
      } else {
        do {
          let pods = try await listPods()
          failures = 0
          publishPollResult(pods)
        } catch let error as KubernetesError {
          if error.isForbidden { publishPollResult(nil) } else { failures += 1 }
          retryDelay = error.retryDelay
        }
      }
      var generator = SystemRandomNumberGenerator()
      let delay = backoff.delay(afterFailures: failures, using: &generator)
      try await time.sleep(for: failures > 0 ? max(delay, retryDelay) : pollInterval)
    }
  }

  private func listPods() async throws -> [Pod] {
    let options = ListOptions(labelSelector: labelSelector)
    let list = try await client.listSeparately(Pod.self, namespace: namespace, options: options)
    return list.objects + list.undecodable.map(Pod.init(standingInFor:))
  }

  /// - Parameter pods: The Pods, or nil if the request was forbidden. In that case, the last known Pods stay in use,
  ///   because a speaker without Pods ignores gossip and may move addresses.
  private func publishPollResult(_ pods: [Pod]?) {
    state.withLock { state in
      state.polledPods = pods ?? state.polledPods
      state.isForbidden = state.polledPods == nil && watchedPods.isEmpty
    }
    initialSyncLatch.open()
    pollEvents.send(())
  }
}

extension Pod {
  fileprivate mutating func dropUnusedFields() {
    metadata.annotations = [:]
    var kept = PodSpec()
    kept.nodeName = spec?.nodeName
    spec = kept
  }
}
