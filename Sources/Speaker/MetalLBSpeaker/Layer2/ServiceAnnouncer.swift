import Announcement
import ControllerRuntime
import KubernetesAPI
import Layer2
import MetalLBAPI
import NetworkAddresses
import Synchronization
import Timekeeping

/// Reconciles this node's layer 2 announcements with the cluster, one Service at a time. This is the I/O layer around
/// ``Layer2Ownership``.
///
/// Nothing here blocks. Decisions read only the stores, announcements update a table that the packet thread reads, and
/// API writes go through a queue. A slow API server therefore does not delay failover.
///
/// ``MoveRecorder`` records the moves of Services, and ``Layer2News`` reports to users.
final class ServiceAnnouncer: Sendable {
  let statusQueue: WorkQueue<NamespacedName>
  /// The queue that triggers ``settleOwners(_:)``.
  let ownersQueue: WorkQueue<SingleKey>
  let pause: GracefulRestartPause
  private let queue: WorkQueue<NamespacedName>
  private let announcer: any AddressAnnouncing
  private let services: Store<KubernetesAPI.Service>
  private let nodes: Store<Node>
  private let statuses: NodeStatuses<ServiceL2Status>
  private let gossip: SpeakerGossip
  private let moves: MoveRecorder
  private let news: Layer2News
  /// The class of Services to handle; nil for those without a class.
  private let loadBalancerClass: String?
  private let time: TimeSource
  private let ownership: Mutex<Layer2Ownership>
  private let departure = Gate()

  /// The debounce interval before owners are chosen, so that one decision covers simultaneous changes.
  private static let debounceInterval = Duration.milliseconds(20)

  /// - Parameters:
  ///   - queue: The Services to reconcile next.
  ///   - statuses: The status objects of all nodes, which contain the recorded owners.
  init(
    rules: Layer2Rules, loadBalancerClass: String?, announcer: any AddressAnnouncing,
    queue: WorkQueue<NamespacedName>, informers: SpeakerInformers,
    statuses: NodeStatuses<ServiceL2Status>, gossip: SpeakerGossip, moves: MoveRecorder,
    news: Layer2News, time: TimeSource
  ) {
    self.loadBalancerClass = loadBalancerClass
    self.announcer = announcer
    self.queue = queue
    services = informers.services.store
    nodes = informers.nodes.store
    self.statuses = statuses
    self.gossip = gossip
    self.moves = moves
    self.news = news
    self.time = time
    statusQueue = WorkQueue(time: time)
    ownersQueue = WorkQueue(time: time)
    pause = GracefulRestartPause(time: time) { isOffered in
      gossip.tell {
        $0.capabilities.remove(.gracefulRestart)
        if isOffered { $0.capabilities.insert(.gracefulRestart) }
      }
    }
    ownership = Mutex(Layer2Ownership(rules: rules))
  }

  /// Records the old and new addresses of a changed Service before it is reconciled.
  func noteAddresses(_ change: Change<KubernetesAPI.Service>) {
    // Another load balancer may use the same addresses, for example on another network.
    let addresses = { [loadBalancerClass] (service: KubernetesAPI.Service?) in
      service.map(ServiceFacts.init).map {
        $0.loadBalancerClass == loadBalancerClass ? $0.addresses : []
      }
    }
    let now = time.now
    ownership.withLock {
      $0.updateAddresses(from: addresses(change.old), to: addresses(change.new) ?? [], now: now)
    }
  }

  // MARK: Services

  func reconcile(_ situation: ServiceSituation, cluster: ClusterView) -> AdvertiserAnswer {
    let interfaces = LocalInterfaces(announcer.interfaces)
    let now = time.now
    let key = situation.key
    let records =
      situation.remembersOwners
      ? statuses.objects(about: key).compactMap { AddressOwners.Record($0) } : []
    let (change, isUnsettled, isRecordNews) = ownership.withLock { ownership in
      let isRecordNews = ownership.setRecords(records, for: key)
      let change = ownership.reconcile(
        situation, cluster: cluster, interfaces: interfaces, now: now)
      // Hold the lock so that no address is announced after ``stop()``.
      perform(change?.commands ?? [])
      return (change, ownership.owners.isStale, isRecordNews)
    }
    // This node's own record may be outdated.
    if isRecordNews { statusQueue.add(key) }
    if isUnsettled { ownersQueue.add(Self.ownersKey, after: Self.debounceInterval) }
    guard let change else { return .withheld(reason: "speakerStopped") }
    moves.note(change, of: situation, in: cluster)
    news.tell(change, of: key)
    // The first decision also updates any existing status objects. Most Services have none.
    if change.previous?.announcement != change.outcome.announcement
      || change.previousAddresses != change.addresses || change.togglesOwnerRecording
      || change.previous == nil && !statuses.objects(about: key).isEmpty
    {
      statusQueue.add(key)
    }
    if change.isVerifyingReplies { queue.add(key, after: GracefulRestartHelper.replyTimeout) }
    if change.repliesWereLost { pause.begin() }
    if !change.outcome.watched.isEmpty {
      // By then, the other node may have stopped answering.
      queue.add(key, after: SplitBrainResolver.recheckDelay)
    }
    return change.outcome.reason.map { AdvertiserAnswer.withheld(reason: $0.word) } ?? .announced
  }

  // MARK: Recorded owners

  private static let ownersKey = SingleKey("owners")

  /// Records that every Service has been reconciled at least once.
  func noteCompleteness() {
    ownership.withLock { $0.finishInitialSync() }
    ownersQueue.add(Self.ownersKey)
  }

  /// Reconciles a Service after a node has changed its record.
  func noteRecords(of service: NamespacedName) {
    if ownership.withLock({ $0.owners.knows(service) }) { queue.add(service) }
  }

  /// Chooses owners for addresses without one, and reconciles the Services that this changes.
  func settleOwners(_ cluster: ClusterView) {
    for service in ownership.withLock({ $0.assignOwners(cluster) }) { queue.add(service) }
  }

  /// Reconciles Services after a change of interfaces.
  func noteInterfaceChange() {
    for (service, outcome) in ownership.withLock({ $0.outcomes }) {
      switch outcome {
      case .announced(let announcement):
        queue.add(service)
        // The status lists the interfaces that an advertisement names.
        if announcement.terms.interfaces != .all { statusQueue.add(service) }
      case .interfacesMissing: queue.add(service)
      case .withheld, .yielded: break
      }
    }
  }

  /// Repeats the gratuitous frames of all addresses, as another node may have announced them for a while.
  func announceAgain() {
    for address in ownership.withLock({ $0.announcedAddresses }) { announcer.defend(address) }
  }

  private func perform(_ commands: [Layer2Ownership.Command]) {
    for command in commands {
      switch command {
      case .announce(let address, let interfaces, let options):
        announcer.announce(address, interfaces: interfaces, options: options)
      case .withdraw(let address): announcer.withdraw(address)
      case .handOver(let address, let duration): announcer.handOver(address, within: duration)
      case .watch(let address, let interfaces): announcer.watch(address, interfaces: interfaces)
      case .defend(let address): announcer.defend(address)
      case .assist(let address, let interfaces, let owner):
        announcer.assist(address, interfaces: interfaces, as: owner)
      case .endAssistance(let address, let duration):
        announcer.endAssistance(address, within: duration)
      }
    }
  }

  // MARK: The link

  /// Handles a report about an address.
  func handle(_ report: AddressReport) {
    let now = time.now
    let (reaction, hasLeft) = ownership.withLock { ownership in
      let reaction = ownership.handle(report, now: now)
      perform(reaction.commands)
      return (reaction, ownership.isHandoverComplete)
    }
    for service in reaction.services {
      queue.add(service)
      statusQueue.add(service)
    }
    if let (services, delay) = reaction.requeue {
      for service in services {
        queue.add(service, after: delay)
        statusQueue.add(service, after: delay)
      }
    }
    if hasLeft { departure.open() }
    news.tell(report, reaction)
  }

  // MARK: Shutdown

  /// Stops announcing new addresses and starts handing over the current ones.
  ///
  /// This node keeps answering for each address until its next owner announces it or the timeout expires. Wait for that
  /// with ``untilHandedOver(within:)``, and then call ``stop(isLast:)``.
  ///
  /// - Parameter isComingBack: Whether other speakers will answer on this node's behalf, so that most addresses stay.
  func leave(within duration: Duration, isComingBack: Bool) {
    let count = ownership.withLock { ownership in
      let commands = ownership.beginShutdown(within: duration, isRestarting: isComingBack)
      perform(commands)
      if commands.isEmpty { departure.open() }
      return commands.count
    }
    if count > 0 { news.tellLeaving(count) }
  }

  /// Waits until every address has been handed over or the timeout expires.
  func untilHandedOver(within duration: Duration) async {
    _ = try? await time.limit(duration) { [departure] in try await departure.wait() }
  }

  /// Withdraws everything; nothing is announced afterwards. Returns the Services that were announced.
  ///
  /// - Parameter isLast: whether no other speaker is alive.
  func stop(isLast: Bool) -> [NamespacedName] {
    let announced = ownership.withLock { ownership in
      let (commands, announced) = ownership.stop()
      perform(commands)
      return announced
    }
    news.tellEnd(of: announced, isLast: isLast)
    return announced.keys.sorted()
  }

  /// Returns the last outcome, or nil if the Service was deleted or has not been reconciled.
  func outcome(of service: NamespacedName) -> Layer2Ownership.Outcome? {
    ownership.withLock { $0[service] }
  }

  /// Finds the owner of a Service.
  ///
  /// - Returns: the owner when this node is next in the election, else nil.
  func review(_ situation: ServiceSituation, cluster: ClusterView) -> String? {
    let now = time.now
    return ownership.withLock { $0.ownerToMonitor(of: situation, cluster: cluster, now: now) }
  }
}

extension ServiceAnnouncer: NodeStatusSource {
  func desired(_ service: NamespacedName) -> NodeStatusWriter<ServiceL2Status>.Desired {
    let now = time.now
    let exists = services[service] != nil
    let (status, conflicts, addresses) = ownership.withLock { ownership in
      (
        ownership.desiredStatus(of: service, exists: exists, now: now),
        ownership.conflicts(of: service, now: now), ownership.addresses(of: service)
      )
    }
    switch status {
    case .announced(let announcement, let terms):
      return .contents(
        ServiceL2Status.contents(
          of: announcement, for: service, node: statuses.node,
          usableInterfaces: announcer.usableInterfaces(for: announcement.addresses),
          conflicts: conflicts.map { ServiceL2Status.Conflict($0.address, $0.conflict) },
          previous: moves.previous(of: service, addresses), terms: terms))
    case .standby(let terms):
      return .contents(ServiceL2Status.standby(for: service, node: statuses.node, terms: terms))
    case .absent: return .absent
    case .unchanged: return .undecided
    }
  }

  /// Recorded owners outlive the Pods of all speakers.
  func outlivesPod(_ service: NamespacedName) -> Bool {
    ownership.withLock { $0.owners.remembers(service) }
  }

  func fate(
    of object: ServiceL2Status, about service: NamespacedName
  ) -> NodeStatusWriter<ServiceL2Status>.Fate {
    guard let record = AddressOwners.Record(object) else {
      return outlivesPod(service) ? .waits : .goes
    }
    let isOutdated = ownership.withLock { ownership -> Bool? in
      guard ownership.owners.remembers(service) else { return nil }
      return ownership.owners.isOutdated(record, about: service)
    }
    guard let isOutdated else { return .goes }
    guard isOutdated else { return .stays }
    // A live node removes its own object. A node that is merely partitioned needs its record when it returns.
    let node = nodes[NamespacedName(namespace: "", name: record.node)]
    return node?.isReady == true ? .waits : .goes
  }

  /// Without these objects, no owner can be recorded, and all speakers follow upstream's order.
  func noteRefusal() { gossip.tell { $0.capabilities.remove(.balancedOwnership) } }
}
