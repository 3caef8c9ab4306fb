import Announcement
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import Synchronization
import Timekeeping

/// Does the low-priority work for each Service shortly after a change. It counts the cluster's Services by state,
/// reports those that no node announces, and lets advertisers check the Services of other nodes.
final class ServiceReview: Sendable {
  /// The delay that gives the controller time to assign an address and other nodes time to take over.
  private static let delay = Duration.seconds(2)

  let queue: WorkQueue<NamespacedName>
  private let options: SpeakerOptions
  private let informers: SpeakerInformers
  private let view: ViewFollower
  private let lanes: [AdvertiserLane]
  private let unannounced: UnannouncedServices
  private let metrics: SpeakerMetrics
  private let state = Mutex(State())
  private let memory = Mutex(ElectionMemory())

  private struct State {
    /// Whether a view has arrived. The first view schedules all Services, so earlier changes are not queued.
    var hasView = false
    var presences: [NamespacedName: ServicePresence] = [:]
    var counts: [ServicePresence: Int] = [:]
  }

  init(
    options: SpeakerOptions, informers: SpeakerInformers, view: ViewFollower,
    lanes: [AdvertiserLane], unannounced: UnannouncedServices, metrics: SpeakerMetrics,
    time: TimeSource
  ) {
    self.options = options
    self.informers = informers
    self.view = view
    self.lanes = lanes
    self.unannounced = unannounced
    self.metrics = metrics
    queue = WorkQueue(time: time)
    informers.onServiceChange { [self] in
      if state.withLock(\.hasView) { queue.add($0, after: Self.delay) }
    }
  }

  /// Schedules all Services after a new view.
  func schedule() {
    state.withLock { $0.hasView = true }
    for key in informers.services.store.keys { queue.add(key, after: Self.delay) }
  }

  func reconcile(_ key: NamespacedName) -> ReconcileResult {
    guard let view = view.current else { return .requeue(after: Self.delay) }
    let situation = informers.situation(of: key, in: view, options.handledClass)
    let obstacle = memory.withLock { memory in
      AnnouncementObstacle(
        situation, cluster: view.cluster, ignoresExclusionLabel: options.ignoresExclusionLabel,
        memory: &memory)
    }
    let presence = situation.presence(with: obstacle)
    let counts = state.withLock { state -> [ServicePresence: Int]? in
      let old = state.presences[key]
      guard old != presence else { return nil }
      state.presences[key] = presence
      if let old { state.counts[old, default: 0] -= 1 }
      if let presence { state.counts[presence, default: 0] += 1 }
      return state.counts
    }
    if let counts { metrics.countServices(counts) }
    for lane in lanes { lane.advertiser.review(situation, in: view) }
    let isSpokenForHere =
      obstacle != nil && view.cluster.members.min() == view.node
      && !lanes.contains { $0.answer(about: key) == .announced }
    return unannounced.note(isSpokenForHere ? obstacle : nil, of: key).map { .requeue(after: $0) }
      ?? .done
  }
}
