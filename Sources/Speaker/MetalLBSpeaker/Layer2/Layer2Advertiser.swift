import Announcement
import ClusterConfiguration
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import Layer2Transport
import MetalLBAPI
import ServiceLifecycle
import Timekeeping

/// Announces addresses with ARP and NDP.
///
/// ```
///  core  ──▶ ServiceAnnouncer ──▶ AddressAnnouncing ──▶ links
///               │  │    ▲              │ interfaces, reports
///               │  │    └──────────────┘ AnnouncingLinks
///               │  └─ queue ──▶ NodeStatusWriter ──▶ NodeStatuses
///               └─▶ MoveRecorder, Layer2News
/// ```
struct Layer2Advertiser: Advertiser {
  /// How long members get to agree on owners after a member has returned. This node then announces its addresses again.
  private static let debounceInterval = Duration.seconds(1)

  /// How long other speakers get to start answering on this speaker's behalf before it stops. The overlap is harmless
  /// because the replies are identical.
  private static let overlap = Duration.milliseconds(300)

  /// The timeout for removing status objects on shutdown.
  private static let farewell = Duration.seconds(2)

  let protocolName = "layer2"
  let services: [any ServiceLifecycle.Service]
  let announcer: any AddressAnnouncing
  let moves: MoveRecorder
  let serviceAnnouncer: ServiceAnnouncer
  let time: TimeSource
  private let node: String
  private let view: ViewFollower
  private let links: AnnouncingLinks
  private let writer: NodeStatusWriter<ServiceL2Status>
  private let owners: OwnerWatcher
  private let prober: ServingProber
  private let tenure: TenureTeller
  private let linkPublisher: AnnouncedLinkPublisher
  private let firstPass = Gate()

  init(_ context: AdvertiserContext, announcer: any AddressAnnouncing) {
    let (options, client, informers) = (context.options, context.client, context.informers)
    let (gossip, view, metrics) = (context.gossip, context.view, context.metricsFactory)
    let (time, logger) = (context.time, context.logger)
    let rules = Layer2Rules(
      node: options.nodeName, ignoresExclusionLabel: options.ignoresExclusionLabel,
      refreshInterval: options.gratuitousInterval)
    let statuses = NodeStatuses<ServiceL2Status>(
      of: .allNodes, options: options, client: client, time: time, logger: logger)
    let moves = MoveRecorder(
      rules: rules, statuses: statuses, gossip: gossip, metrics: metrics, time: time)
    let news = Layer2News(
      AnnouncementNews(
        protocolName: protocolName, node: options.nodeName, metrics: context.metrics,
        recorder: context.recorder, logger: logger),
      services: informers.services.store, metrics: metrics, time: time)
    let serviceAnnouncer = ServiceAnnouncer(
      rules: rules, loadBalancerClass: options.handledClass, announcer: announcer,
      queue: context.queue, informers: informers, statuses: statuses, gossip: gossip, moves: moves,
      news: news, time: time)
    let writer = NodeStatusWriter(
      statuses, source: serviceAnnouncer, after: firstPass, context)
    let reporter = NodeAddressReporter(context)
    let publisher = InterfacePublisher(
      announcer: announcer, gossipAddress: options.gossip?.bindAddress, time: time,
      send: { interfaces in gossip.tell { $0.tell(interfaces) } })
    let links = AnnouncingLinks(
      announcer: announcer, serviceAnnouncer: serviceAnnouncer, publisher: publisher, time: time,
      check: context.check, view: view, reporter: reporter)
    let owners = OwnerWatcher(announcer: announcer, metrics: metrics, time: time)
    let prober = ServingProber(context, announcer: announcer)
    let tenure = TenureTeller(gossip: gossip, time: time)
    let linkPublisher = AnnouncedLinkPublisher(context, announcer: announcer)
    let strictARPCheck = StrictARPCheck(
      node: options.nodeName, loadBalancerClass: options.handledClass, informers: informers,
      announcer: announcer, recorder: context.recorder, time: time, logger: logger)
    let doubts = WorkQueue<SingleKey>(time: time)

    // This handler runs before the speaker core queues the changed Service.
    informers.services.onChange { serviceAnnouncer.noteAddresses($0) }
    statuses.informer.onChange { change in
      if let service = change.new?.subject ?? change.old?.subject {
        serviceAnnouncer.noteRecords(of: service)
      }
      // A speaker that writes a status is alive.
      if let new = change.new, new.status != change.old?.status, let node = new.node {
        view.noteWrite(by: node)
      }
    }
    gossip.onDoubt { doubts.add(SingleKey("announcements"), after: Self.debounceInterval) }

    services =
      writer.services + [
        reporter,
        links,
        Controller(
          name: "interfacePublisher", queue: publisher.queue, logger: logger,
          reconcile: { _ in
            publisher.publish(now: time.now)
            return .done
          }),
        Controller(
          name: "tenure", queue: tenure.queue, logger: logger,
          reconcile: { _ in tenure.reconcile() }),
        Controller(
          name: "announcedLinks", queue: linkPublisher.queue, logger: logger,
          ready: { try await links.waitUntilKnown() },
          reconcile: { _ in try linkPublisher.reconcile() }),
        Controller(
          name: "owners", queue: serviceAnnouncer.ownersQueue, logger: logger,
          reconcile: { _ in
            if let cluster = view.current?.cluster { serviceAnnouncer.settleOwners(cluster) }
            return .done
          }),
        Controller(
          name: "gracefulRestart", queue: serviceAnnouncer.pause.queue, logger: logger,
          reconcile: { _ in serviceAnnouncer.pause.end() }),
        Controller(
          name: "doubts", queue: doubts, logger: logger,
          reconcile: { _ in
            serviceAnnouncer.announceAgain()
            return .done
          }),
        Controller(
          name: "ownerWatch", queue: owners.queue, logger: logger,
          ready: { try await links.waitUntilKnown() },
          reconcile: { _ in await owners.reconcile() }),
        Controller(
          name: "strictARP", queue: strictARPCheck.queue, logger: logger,
          ready: {
            try await informers.waitForSync()
            try await links.waitUntilKnown()
          },
          reconcile: { _ in strictARPCheck.reconcile() }),
      ] + prober.services
    self.announcer = announcer
    self.moves = moves
    self.serviceAnnouncer = serviceAnnouncer
    self.time = time
    node = options.nodeName
    self.view = view
    self.links = links
    self.writer = writer
    self.owners = owners
    self.prober = prober
    self.tenure = tenure
    self.linkPublisher = linkPublisher
  }

  func waitUntilReady() async throws {
    try await links.waitUntilKnown()
    try await writer.waitUntilKnown()
  }

  func follow(_ view: SpeakerView) {
    tenure.note(hasCompany: view.hasOtherMembers)
    linkPublisher.schedule()
    // Settle the owners before Services are reconciled, so that each Service is reconciled only once.
    serviceAnnouncer.settleOwners(view.cluster)
    let nodes = view.addresses.filter { !view.nodesWithoutSpeaker.contains($0.key) }
    announcer.setPeers(view.memory.peers(of: view.node, nodes: nodes))
  }

  func reconcile(_ service: ServiceSituation, in view: SpeakerView) -> AdvertiserAnswer {
    serviceAnnouncer.reconcile(service, cluster: view.cluster)
  }

  func review(_ service: ServiceSituation, in view: SpeakerView) {
    let owner = serviceAnnouncer.review(service, cluster: view.cluster)
    owners.follow(service, owner: owner)
    prober.follow(service, owner: owner, in: view.cluster)
  }

  func finishFirstPass() {
    serviceAnnouncer.noteCompleteness()
    firstPass.open()
  }

  /// The interfaces in advertisements that are missing or unusable on this node.
  func warnings(
    about configuration: ValidatedConfiguration, labels: [String: String]
  ) -> [ConfigurationWarning] {
    let interfaces = LocalInterfaces(announcer.interfaces)
    let unusable = interfaces.abilities.keys.compactMap { name in
      interfaces.obstacle(name).map { (name, "\($0)") }
    }
    return configuration.unknownInterfaces(
      node: node, labels: labels, interfaces: Set(interfaces.abilities.keys),
      unusable: Dictionary(unusable) { first, _ in first })
  }

  func leave(within duration: Duration, because cause: SpeakerEnding.Cause) {
    serviceAnnouncer.leave(within: duration, isComingBack: isComingBack(cause))
  }

  /// Whether this node keeps its addresses while its speaker restarts.
  private func isComingBack(_ cause: SpeakerEnding.Cause) -> Bool {
    guard cause == .departure(.comesBack), let view = view.current else { return false }
    return view.hasOtherMembers && view.cluster.extensions.contains(.gracefulRestart)
  }

  func finish(within duration: Duration, because cause: SpeakerEnding.Cause) async {
    if isComingBack(cause) { try? await time.sleep(for: Self.overlap) }
    await serviceAnnouncer.untilHandedOver(within: duration + .seconds(1))
    let announced = serviceAnnouncer.stop(isLast: view.current?.hasOtherMembers != true)
    _ = try? await time.limit(Self.farewell) { [writer] in
      for service in announced { _ = try await writer.reconcile(service) }
    }
  }
}
