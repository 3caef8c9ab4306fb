import Announcement
import BGP
import ClusterConfiguration
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import Logging
import MetalLBAPI
import NetworkAddresses
import Synchronization
import Timekeeping

/// Reconciles this node's routes with the cluster, one Service at a time. This is the I/O layer around
/// ``BGPAnnouncements``.
final class BGPServiceAnnouncer: Sendable {
  private struct State {
    var announcements: BGPAnnouncements
    /// The Services whose `nodeAssigned` event is delayed until a peer has been sent one of their routes.
    var pendingEvents: Set<NamespacedName> = []
    var isStopped = false
    /// The last view in which this node is a member. Set during shutdown.
    var lastView: SpeakerView?
  }

  private let speaker: any RouteAnnouncing
  private let queue: WorkQueue<NamespacedName>
  private let informers: SpeakerInformers
  private let services: Store<KubernetesAPI.Service>
  private let loadBalancerClass: String?
  private let news: AnnouncementNews
  private let time: TimeSource
  private let state: Mutex<State>
  /// Reads the networks of this node's links.
  private let networks: @Sendable () -> [CIDRBlock]

  init(
    _ options: SpeakerOptions, speaker: any RouteAnnouncing, queue: WorkQueue<NamespacedName>,
    informers: SpeakerInformers, news: AnnouncementNews, time: TimeSource,
    networks: @escaping @Sendable () -> [CIDRBlock]
  ) {
    self.speaker = speaker
    self.news = news
    self.networks = networks
    self.queue = queue
    self.informers = informers
    services = informers.services.store
    loadBalancerClass = options.handledClass
    self.time = time
    var rules = BGPRules(
      node: options.nodeName, ignoresExclusionLabel: options.ignoresExclusionLabel)
    rules.networks = networks()
    state = Mutex(State(announcements: BGPAnnouncements(rules: rules)))
  }

  /// The Services that have routes, in no particular order.
  var announced: [NamespacedName] { state.withLock { $0.announcements.announced } }

  /// Whether this node announces the Service. Nil before the first decision and once shutdown has started.
  func isAnnounced(_ service: NamespacedName) -> Bool? {
    let (outcome, isStopped) = state.withLock { ($0.announcements[service], $0.isStopped) }
    guard !isStopped else { return nil }
    guard let outcome else { return services[service] == nil ? false : nil }
    return outcome.announcement != nil
  }

  /// Applies a new view. The link networks are read only if the configuration has aggregates.
  func follow(_ view: SpeakerView) {
    guard view.configuration.hasAggregates else { return }
    let (own, networks) = (view.addresses[view.node] ?? [], networks())
    state.withLock { state in
      // A node address that is missing for a moment must not change routes.
      let isComplete = own.contains { address in networks.contains { $0.contains(address) } }
      guard isComplete else { return }
      state.announcements.rules.networks = networks
    }
  }

  func reconcile(_ situation: ServiceSituation, cluster: ClusterView) -> AdvertiserAnswer {
    let now = time.now
    let change = state.withLock { state -> BGPAnnouncements.Change? in
      guard !state.isStopped else { return nil }
      let change = state.announcements.reconcile(situation, cluster: cluster, now: now)
      // Hold the lock so that no route is announced after shutdown has started.
      if change.isRouteChange {
        speaker.setRoutes(change.routes, of: RouteSource(situation.key))
      }
      return change
    }
    guard let change else { return .withheld(reason: "speakerStopped") }
    if change.before != change.outcome {
      tell(change, situation.key)
      tellDeclined(change, situation, cluster)
    }
    switch change.outcome {
    case .announced: return .announced
    case .leaving(_, let reason, let end):
      queue.add(situation.key, after: end - now)
      return .withheld(reason: "\(reason)")
    case .withheld(let reason): return .withheld(reason: "\(reason)")
    }
  }

  /// Records the pending `nodeAssigned` events of Services whose routes have been sent to a peer.
  func recordEvents(forAdvertised advertised: [NamespacedName]) {
    let due = state.withLock { state in
      advertised.compactMap { state.pendingEvents.remove($0) }
    }
    for service in due { news.recordNodeAssigned(on: services[service]) }
  }

  // MARK: Shutdown

  /// Stops making new announcements. Existing routes remain until the sessions close.
  ///
  /// - Parameter view: The last view in which this node is a member.
  func leave(_ view: SpeakerView?) {
    state.withLock { ($0.isStopped, $0.lastView) = (true, view) }
  }

  /// Returns the Services whose routes may be withdrawn on shutdown because other nodes also announce them.
  func sharedServices() -> Set<NamespacedName> {
    let (view, rules) = state.withLock { ($0.lastView, $0.announcements.rules) }
    guard let view else { return [] }
    return Set(
      announced.filter { service in
        rules.isAnnouncedElsewhere(
          informers.situation(of: service, in: view, loadBalancerClass), cluster: view.cluster)
      })
  }

  /// Asks routers to prefer other nodes for some Services.
  func drain(_ services: Set<NamespacedName>) {
    for service in services {
      let announcement = state.withLock { $0.announcements[service]?.announcement }
      speaker.setRoutes(announcement?.draining.routes ?? [], of: RouteSource(service))
    }
  }

  /// Withdraws the routes of some Services.
  func withdraw(_ services: Set<NamespacedName>) {
    for service in services { speaker.setRoutes([], of: RouteSource(service)) }
  }

  /// Resets the metrics after all sessions have closed.
  func finish() {
    for service in announced {
      let addresses = state.withLock { $0.announcements[service]?.announcement?.addresses ?? [] }
      news.count(service, from: addresses, to: [])
    }
  }

  /// Reports aggregates that were replaced by host routes.
  private func tellDeclined(
    _ change: BGPAnnouncements.Change, _ situation: ServiceSituation, _ cluster: ClusterView
  ) {
    let declined = change.outcome.announcement?.declinedAggregates ?? []
    guard !declined.isEmpty, declined != change.before?.announcement?.declinedAggregates,
      state.withLock(\.announcements.rules).isFirstAnnouncer(of: situation, cluster: cluster)
    else { return }
    for aggregate in declined {
      switch aggregate.reason {
      case .localPolicy:
        news.record(
          .warning, .notAggregated, aggregate.explanation, on: services[situation.key])
      case .holdsNodes:
        news.recorder.record(
          .warning, reason: EventReason.notAggregated.rawValue, aggregate.explanation,
          on: aggregate.advertisement.reference)
      }
    }
  }

  private func tell(_ change: BGPAnnouncements.Change, _ key: NamespacedName) {
    let service = services[key]
    let before = change.before?.announcement?.addresses ?? []
    let addresses = change.outcome.announcement?.addresses ?? []
    news.count(key, from: before, to: addresses)
    if addresses.isEmpty { state.withLock { _ = $0.pendingEvents.remove(key) } }
    switch change.outcome {
    case .announced(let announcement):
      if !announcement.ignoredEntries.isEmpty,
        announcement.ignoredEntries != change.before?.announcement?.ignoredEntries
      {
        news.tellIgnored(announcement.ignoredEntries, of: key, service)
      }
      let lost = before.filter { !addresses.contains($0) }
      if !lost.isEmpty { news.noteWithdrawal(key, lost, reason: AnnouncementNews.addressChanged) }
      guard before != addresses else { return }
      news.logAnnounced(key, addresses, pool: announcement.pool)
      state.withLock { _ = $0.pendingEvents.insert(key) }
    case .leaving(_, let reason, _):
      guard case .announced = change.before else { return }
      news.noteLeaving(key, addresses, reason: "\(reason)")
    case .withheld(.notServedYet) where !before.isEmpty:
      news.noteWithdrawal(key, before, reason: AnnouncementNews.addressChanged)
    case .withheld(let reason):
      news.noteWithdrawal(key, before, reason: "\(reason)")
      guard reason.row.weight == .fault else { return }
      news.record(
        .warning, .announceFailed,
        "cannot announce from node \"\(news.node)\" with protocol \"bgp\": \(reason.row.sentence)",
        on: service)
    }
  }
}

extension RouteSource {
  init(_ service: NamespacedName) {
    self.init(namespace: service.namespace, name: service.name)
  }

  var service: NamespacedName { NamespacedName(namespace: namespace, name: name) }
}
