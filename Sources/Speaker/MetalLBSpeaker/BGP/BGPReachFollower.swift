import Announcement
import BGP
import ControllerRuntime
import KubernetesAPI
import MetalLBAPI
import Synchronization
import Timekeeping

/// Computes this node's `ServiceBGPStatus` objects, which list the peers that have actually been sent the routes of
/// each Service.
final class BGPReachFollower: NodeStatusSource {
  /// The debounce interval for changes of many Services.
  private static let delay = Duration.milliseconds(100)

  /// A single key, as all Services are checked together.
  let queue: WorkQueue<SingleKey>
  let statusQueue: WorkQueue<NamespacedName>
  private let speaker: any RouteAnnouncing
  private let announcer: BGPServiceAnnouncer
  private let limit: ServiceBGPStatusLimit
  private let node: String
  private let time: TimeSource
  private let reach: Mutex<BGPReach>
  private let news = Mutex(News())

  /// The pending checks. Checking thousands of Services after every change would delay the sessions too much.
  private struct News {
    var services: Set<NamespacedName> = []
    /// The time of each change that may not have reached all routers yet.
    var changes: [NamespacedName: ContinuousClock.Instant] = [:]
    /// Whether a router has caught up since the last check. This happens after every batch of UPDATE messages.
    var hasRouterCaughtUp = false
    /// The time at which to check all Services, after a change of a session.
    var allDue: ContinuousClock.Instant?
  }

  init(
    node: String, speaker: any RouteAnnouncing, announcer: BGPServiceAnnouncer,
    limit: ServiceBGPStatusLimit, time: TimeSource
  ) {
    self.speaker = speaker
    self.announcer = announcer
    self.limit = limit
    self.node = node
    self.time = time
    queue = WorkQueue(time: time)
    statusQueue = WorkQueue(time: time)
    reach = Mutex(BGPReach(start: time.now))
  }

  /// Schedules a check after a session has changed state or a router has received all pending changes.
  func schedule(after event: PeerReport.Event) {
    let now = time.now
    news.withLock { news in
      switch event {
      case .established, .lost, .failed, .noNextHop: news.allDue = now
      case .synchronized: news.hasRouterCaughtUp = true
      case .cannotAccept: return
      }
    }
    queue.add(Self.key, after: Self.delay)
  }

  /// Schedules a check after the routes of a Service may have changed.
  func schedule(_ service: NamespacedName) {
    let now = time.now
    news.withLock { news in
      news.services.insert(service)
      news.changes[service] = now
    }
    queue.add(Self.key, after: Self.delay)
  }

  /// The time within which a change is expected to reach a router. A slower router is picked up by the next check of
  /// all Services.
  private static let slowness = Duration.seconds(5)

  private static let key = SingleKey("routes")

  func reconcile() async -> ReconcileResult {
    let start = time.now
    let services = news.withLock { news -> Set<NamespacedName>? in
      let isAll = news.allDue.map { $0 <= start } ?? false
      if news.hasRouterCaughtUp {
        news.changes = news.changes.filter { start - $0.value < Self.slowness }
        if !isAll { news.services.formUnion(news.changes.keys) }
      }
      defer {
        (news.services, news.hasRouterCaughtUp) = ([], false)
        if isAll { news.allDue = nil }
      }
      return isAll ? nil : news.services
    }
    let announced =
      services.map { $0.filter { announcer.isAnnounced($0) == true } }
      ?? Set(announcer.announced)
    let sources = announced.map { RouteSource($0) }
    let present = await speaker.peers(announcing: sources)
    announcer.recordEvents(forAdvertised: present.filter { !$0.value.isEmpty }.map(\.key.service))
    let peers = speaker.peers
    let now = time.now
    let (changed, isWaiting) = reach.withLock { reach in
      reach.note(
        established: Set(peers.filter { $0.state == .established }.map(\.name)),
        among: Set(peers.map(\.name)), now: now)
      let found = Dictionary(
        uniqueKeysWithValues: sources.map { ($0.service, present[$0, default: []]) })
      return (reach.update(found, of: services, now: now), reach.isWaiting(now: now))
    }
    for service in changed { statusQueue.add(service) }
    // Routes that have reached every peer do not need to be checked again after each later change.
    let arrived = changed.filter { present[RouteSource($0)]?.count == peers.count }
    news.withLock { news in
      for service in arrived where news.changes[service, default: now] < start {
        news.changes[service] = nil
      }
    }
    // A slow router may get a route only after this check.
    guard isWaiting || services != nil else { return .done }
    let due = news.withLock { news in
      let due = news.allDue ?? now + BGPReach.timeout
      news.allDue = due
      return due
    }
    return .requeue(after: max(.milliseconds(1), due - now))
  }

  func desired(_ service: NamespacedName) -> NodeStatusWriter<ServiceBGPStatus>.Desired {
    switch announcer.isAnnounced(service) {
    case nil: return .undecided
    case false?: return .absent
    case true?:
      guard let peers = reach.withLock({ $0[service] }) else { return .undecided }
      guard !peers.isEmpty else { return .absent }
      return .contents(
        ServiceBGPStatus.Status(
          node: node, serviceName: service.name, serviceNamespace: service.namespace,
          peers: peers.sorted()))
    }
  }

  func mayCreate() async throws -> Bool { try await limit.takesOneMore() }
}
