import Announcement
import BFDTransport
import BGP
import ClusterConfiguration
import ControllerRuntime
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import ServiceLifecycle
import Timekeeping

/// Announces addresses to routers over BGP.
///
/// ```
///  core  ──▶ BGPServiceAnnouncer, BGPSessions ──▶ RouteAnnouncing ──▶ routers
///                                                       │ reports, states
///        events, metrics, BGPSessionState  ◀── BGPSessionReporter
///                         ServiceBGPStatus ◀── BGPReachFollower
/// ```
///
/// Nothing here blocks on a router. Routes that are pending for a slow router stay in the engine.
struct BGPAdvertiser: Advertiser {
  /// The timeout for closing all sessions, including the time that routers need to shift traffic to other nodes.
  private static let endingTime = Duration.seconds(3)
  /// The part of `endingTime` in which routers shift traffic to other nodes.
  private static let drainTime = Duration.milliseconds(2500)

  let protocolName = "bgp"
  let services: [any ServiceLifecycle.Service]
  let speaker: any RouteAnnouncing
  private let sessions: BGPSessions
  private let announcer: BGPServiceAnnouncer
  let reporter: BGPSessionReporter
  private let reach: BGPReachFollower
  private let paths: BGPPathWatch?
  private let view: ViewFollower
  private let node: String
  private let pod: OwnPod
  private let isNative: Bool
  private let time: TimeSource
  private let firstPass = Gate()

  /// Creates the advertiser and its components.
  ///
  /// - Parameters:
  ///   - paths: The BFD daemon that monitors the paths to peers, or nil if BFD is not used.
  ///   - connections: Returns this node's TCP connections.
  ///   - networks: Returns the networks on this node's links.
  init(
    _ context: AdvertiserContext, speaker: any RouteAnnouncing, paths: BFDDaemon? = nil,
    connections: @escaping @Sendable () -> KernelConnections = { .present },
    networks: @escaping @Sendable () -> [CIDRBlock] = { LinkNetworks.present }
  ) {
    let (options, client, informers) = (context.options, context.client, context.informers)
    let (check, recorder) = (context.check, context.recorder)
    let (time, logger) = (context.time, context.logger)
    let sessions = BGPSessions(speaker: speaker)
    let paths = paths.map { BGPPathWatch(paths: $0, speaker: speaker, sessions: sessions) }
    let news = AnnouncementNews(
      protocolName: protocolName, node: options.nodeName, metrics: context.metrics,
      recorder: recorder, logger: logger)
    let announcer = BGPServiceAnnouncer(
      options, speaker: speaker, queue: context.queue, informers: informers, news: news, time: time,
      networks: networks)
    let limit = ServiceBGPStatusLimit(
      namespace: options.namespace, client: client, time: time, logger: logger)
    let reach = BGPReachFollower(
      node: options.nodeName, speaker: speaker, announcer: announcer, limit: limit, time: time)
    let serviceWriter = NodeStatusWriter<ServiceBGPStatus>(
      NodeStatuses(of: .ownNode, options: options, client: client, time: time, logger: logger),
      source: reach, after: firstPass, context)
    let reporter = BGPSessionReporter(
      node: options.nodeName, speaker: speaker, sessions: sessions, paths: paths, reach: reach,
      check: check, recorder: recorder, time: time)
    let sessionWriter = NodeStatusWriter<BGPSessionState>(
      NodeStatuses(of: .ownNode, options: options, client: client, time: time, logger: logger),
      source: reporter, after: firstPass, context)
    let takeover = BGPTakeover(
      node: options.nodeName, ownNamespace: options.frrK8sNamespace, sessions: sessions,
      client: client, time: time, logger: logger, connections: connections)

    var services: [any ServiceLifecycle.Service] = [speaker, reporter, takeover]
    if let paths { services.append(paths) }
    if !speaker.hasSessionStates { services += sessionWriter.services }
    services += serviceWriter.services
    services.append(
      Controller(
        name: "routes", queue: reach.queue, logger: logger,
        reconcile: { _ in await reach.reconcile() }))
    self.services = services
    self.speaker = speaker
    self.paths = paths
    self.sessions = sessions
    self.announcer = announcer
    self.reporter = reporter
    self.reach = reach
    view = context.view
    node = options.nodeName
    pod = context.pod
    isNative = options.bgpType == .native
    self.time = time
  }

  /// Returns immediately, because the engine holds routes until sessions are established.
  func waitUntilReady() {}

  func follow(_ view: SpeakerView) {
    sessions.follow(view)
    announcer.follow(view)
    reporter.refresh()
  }

  func reconcile(_ service: ServiceSituation, in view: SpeakerView) -> AdvertiserAnswer {
    let answer = announcer.reconcile(service, cluster: view.cluster)
    reach.schedule(service.key)
    return answer
  }

  func finishFirstPass() {
    speaker.completeInitialRoutes()
    firstPass.open()
  }

  func warnings(
    about configuration: ValidatedConfiguration, labels: [String: String]
  ) -> [ConfigurationWarning] {
    let problems = Dictionary(speaker.peers.map { ($0.name, $0.listeningProblem) }) { $1 }
    let peers = configuration.peers.filter { $0.selectsNode(labels: labels) }
    let portWarnings = peers.flatMap { peer in
      [
        problems[peer.name]?.map {
          "\($0), so the speaker cannot accept connections from the router: stop that process and restart the speaker, or remove spec.extensions.acceptConnections"
        },
        paths?.problem(of: peer.name, isLasting: true).map {
          "\($0), so BFD is not monitoring the path to the router: stop that process, or remove spec.bfdProfile"
        },
      ].compactMap { text in
        text.map {
          ConfigurationWarning(
            object: peer.source, reason: .portTaken, "on node \(node), \($0)")
        }
      }
    }
    return portWarnings + peers.compactMap(\.emptyPasswordWarning)
  }

  var problems: [ConfigurationProblem] { speaker.problems }

  func leave(within duration: Duration, because cause: SpeakerEnding.Cause) {
    announcer.leave(view.current)
  }

  func finish(within duration: Duration, because cause: SpeakerEnding.Cause) async {
    await speaker.end(await ending(cause), within: Self.endingTime)
    await paths?.end()
    announcer.finish()
  }

  /// Decides how to close the sessions.
  private func ending(_ cause: SpeakerEnding.Cause) async -> BGPShutdown {
    switch cause {
    case .uninstalled: return .goodbye
    case .departure(.goesAway): return .drain
    case .departure(.comesBack):
      return await mayBeRebooting() ? await drainSharedRoutes() : .restart
    case .departure(.leaves): return await drainSharedRoutes()
    }
  }

  /// Returns whether the native speaker is being stopped although its Pod is not being deleted.
  ///
  /// That is the only sign of a reboot of a node that was not cordoned, and graceful restart would make routers send
  /// traffic to the node for the whole restart time. A failed liveness probe looks the same, in which case the routes
  /// are withdrawn until the speaker is back, as with upstream's native backend. FRR outlives the speaker process.
  private func mayBeRebooting() async -> Bool {
    guard isNative else { return false }
    let result = try? await time.limit(.seconds(1)) { [pod] in
      try await pod.existsAndIsNotTerminating()
    }
    return result == true
  }

  /// Withdraws the routes that other nodes also announce, and returns how to close the sessions so that the other
  /// routes remain.
  private func drainSharedRoutes() async -> BGPShutdown {
    let shared = announcer.sharedServices()
    guard !shared.isEmpty else { return .restart }
    guard shared.count < announcer.announced.count else { return .drain }
    announcer.drain(shared)
    try? await time.sleep(for: Self.drainTime)
    announcer.withdraw(shared)
    return .restart
  }
}
