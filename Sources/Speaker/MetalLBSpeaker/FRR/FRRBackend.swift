import BGP
import ClusterConfiguration
import ConfigurationWatch
import ControllerRuntime
import FRR
import FRRControl
import KubernetesAPI
import Logging
import NetworkAddresses
import ServiceLifecycle
import Synchronization
import Timekeeping

/// A BGP backend that collects peers and routes and applies them to FRR as one configuration.
///
/// ```
/// peers, routes, extras ──▶ IntegratedConfiguration ──▶ FRRHost ──▶ FRR ──▶ routers
///                                problems ◀── outcome ◀────┘ │
///                   reports, peers ◀── FRRSessionBook ◀──────┘ sessions
/// ```
///
/// FRR keeps its configuration while no speaker is running. A new speaker therefore waits until its first configuration
/// is complete before applying it, so that sessions stay up.
final class FRRBackend: RouteAnnouncing {
  /// The retry interval for a rejected configuration. The rejection may have been caused by another object.
  private static let refusalDelay = Duration.seconds(30)
  /// The retry interval when FRR does not respond.
  private static let silenceDelay = Duration.seconds(1)
  /// The retry interval when FRR has not responded for a long time. It is longer because each attempt starts a process.
  private static let longSilenceDelay = Duration.seconds(10)
  /// How long FRR may take to start before its failure to respond is reported.
  private static let startTimeout = Duration.seconds(30)

  private struct State {
    var peers: [ConfiguredPeer] = []
    /// Whether the peers have been set. A configuration without them would make FRR close its sessions.
    var hasPeers = false
    var identifier: IPv4Address?
    var routes: [RouteSource: [RouteAnnouncement]] = [:]
    var hasAllRoutes = false
    var ending: BGPShutdown?
    /// The last configuration that FRR accepted. Nil when FRR may have lost it.
    var taken: IntegratedConfiguration?
    var held = HeldRoutes()
    var book = FRRSessionBook()
    var problems: [ConfigurationProblem] = []
    /// The time of the last attempt to apply a configuration.
    var lastTime: ContinuousClock.Instant?
    var silentSince: ContinuousClock.Instant?
  }

  let reports: AsyncStream<PeerReport>
  private let reporting: AsyncStream<PeerReport>.Continuation
  private let host: any FRRHost
  private let hostname: String
  private let logLevel: IntegratedConfiguration.LogLevel
  private let informers: ConfigurationInformers
  private let extrasObject: ConfigurationObject
  private let news: FRRNews
  /// The check to schedule when the problems change.
  private let check: ConfigurationCheck
  private let time: TimeSource
  private let logger: Logger
  private let queue: WorkQueue<SingleKey>
  private let hasEnded = Gate()
  private let state = Mutex(State())

  init(_ context: AdvertiserContext, host: any FRRHost) {
    (reports, reporting) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1024))
    self.host = host
    hostname = context.options.nodeName
    logLevel = context.options.frr.logLevel
    informers = context.informers.configuration
    extrasObject = ConfigurationObject(
      reference: ObjectReference(
        apiVersion: "v1", kind: "ConfigMap", namespace: context.options.namespace,
        name: ConfigurationInformers.frrExtrasName))
    news = FRRNews(
      node: hostname, services: context.informers.services.store, recorder: context.recorder)
    check = context.check
    time = context.time
    logger = context.logger
    queue = WorkQueue(time: context.time)
    informers.onChange { [queue] in queue.add(Self.key) }
  }

  // MARK: RouteAnnouncing

  var hasSessionStates: Bool { host.keeper == .frrK8s }

  var peers: [PeerStatus] { state.withLock { $0.book.peers } }

  var problems: [ConfigurationProblem] { state.withLock { $0.problems } }

  func setPeers(_ peers: [ConfiguredPeer], identifier: IPv4Address) {
    state.withLock { state in
      (state.peers, state.hasPeers) = (peers, true)
      // Another object may also set an identifier, and frr-k8s rejects all objects if two identifiers differ.
      state.identifier = host.keeper == .frr ? identifier : nil
    }
    lookAtSessions()
    schedule()
  }

  func setRoutes(_ announcements: [RouteAnnouncement], of source: RouteSource) {
    state.withLock { $0.routes[source] = announcements.isEmpty ? nil : announcements }
    schedule()
  }

  func completeInitialRoutes() {
    state.withLock { $0.hasAllRoutes = true }
    schedule()
  }

  /// Does nothing, because FRR runs BFD itself.
  func bfdChanged(peer: String, to change: PathChange) {}

  /// The configured routes, without next hops, which FRR chooses.
  func announcedRoutes() -> [String: [AnnouncedRoute]] {
    let state = state.withLock { $0 }
    let held = state.held.routes.sorted { $0.key < $1.key }
    let established = Set(state.book.peers.filter { $0.state == .established }.map(\.name))
    return Dictionary(
      state.peers.filter { established.contains($0.name) }.map { peer in
        var routes: [CIDRBlock: AnnouncedRoute] = [:]
        for (source, announcements) in held {
          for route in announcements where peer.frrHears(route) {
            var known =
              routes[route.prefix]
              ?? AnnouncedRoute(
                prefix: route.prefix, nextHop: nil, localPref: route.attributes.localPref,
                communities: route.attributes.communities)
            known.sources.append(source)
            routes[route.prefix] = known
          }
        }
        return (peer.name, routes.values.sorted { $0.prefix < $1.prefix })
      }
    ) { first, _ in first }
  }

  func peers(announcing sources: [RouteSource]) -> [RouteSource: Set<String>] {
    let state = state.withLock { $0 }
    let established = Set(
      state.book.peers.filter { $0.state == .established }.map(\.name))
    // While the session states are unknown, include every peer that should have the routes.
    let peers =
      host.sessions == nil ? state.peers : state.peers.filter { established.contains($0.name) }
    return Dictionary(
      sources.map { source in
        let routes = state.held.routes[source] ?? []
        let hearers = peers.filter { peer in routes.contains { peer.frrHears($0) } }
        return (source, Set(hearers.map(\.name)))
      }
    ) { first, _ in first }
  }

  func end(_ ending: BGPShutdown, within duration: Duration) async {
    // On a restart, FRR keeps announcing and the next speaker takes over its configuration.
    guard ending != .restart else { return }
    state.withLock { $0.ending = ending }
    queue.add(Self.key)
    _ = try? await time.limit(duration) { [hasEnded] in try await hasEnded.wait() }
  }

  func run() async throws {
    let controller = Controller(
      name: "frr", queue: queue, logger: logger,
      ready: { [host] in try await host.waitUntilReady() },
      reconcile: { [self] _ in try await reconcile() })
    let (changes, continuation) = AsyncStream.makeStream(of: FRRChange.self)
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { try await controller.run() }
      group.addTask { [host] in
        defer { continuation.finish() }
        try await host.run(continuation)
      }
      for await change in changes {
        switch change {
        case .sessions: lookAtSessions()
        case .configuration:
          state.withLock { $0.taken = nil }
          schedule()
        }
      }
      try await group.waitForAll()
    }
    reporting.finish()
  }

  // MARK: Configuration

  private static let key = SingleKey("configuration")

  private func schedule() { queue.add(Self.key) }

  private func reconcile() async throws -> ReconcileResult {
    let state = state.withLock { $0 }
    let isComplete = state.hasPeers && state.hasAllRoutes
    guard isComplete || state.ending != nil, !hasEnded.isOpen else { return .done }
    let rest = state.lastTime.map { $0 + host.pace - time.now } ?? .zero
    if rest > .zero, state.ending == nil { return .requeue(after: rest) }
    if state.ending == .goodbye {
      try await host.forget()
      hasEnded.open()
      return .done
    }
    let routes = state.ending == nil ? state.routes : [:]
    let extras = informers.frrExtras
    let configuration = IntegratedConfiguration(
      hostname: hostname, logLevel: logLevel, peers: state.peers, identifier: state.identifier,
      announcements: routes.values.flatMap { $0 }, extras: extras, keeper: host.keeper)
    let outcome =
      configuration == state.taken ? .applied : try await host.take(configuration)
    // frr-k8s validates a configuration later, so its result is not known yet.
    if outcome == .applied, configuration != state.taken, host.keeper == .frr {
      logger.info(
        "FRR reloaded the configuration successfully",
        metadata: [
          LogKey.event: "frrReloaded", LogKey.peers: "\(state.peers.map(\.name))",
          LogKey.services: "\(routes.count)",
          // Upstream's speaker marks the result of a reload with this value.
          LogKey.operation: "reload-validate",
        ])
    }
    var problems = configuration.problems
    if let fault = note(outcome, configuration, routes) {
      news.tell(fault, about: waiting(for: routes))
      problems.append(problem(fault, extras: extras))
    } else if outcome == .applied {
      news.forget()
      if state.held.routes != routes, let peer = state.peers.first {
        reporting.yield(PeerReport(peer: peer.name, event: .synchronized))
      }
    }
    if host.keeper == .frrK8s, extras.contains(where: { !$0.isWhitespace }) {
      problems.append(
        ConfigurationProblem(
          object: extrasObject,
          fault: ConfigurationFault(
            .refusedByFRR, field: "data.extras",
            "extra FRR configuration is not supported with frr-k8s: move it to spec.raw of your own FRRConfiguration"
          ),
          consequence: .excluded, concernsPools: false))
    }
    set(problems: problems)
    switch outcome {
    case .applied:
      if state.ending != nil { hasEnded.open() }
      return .done
    case .refused: return .requeue(after: Self.refusalDelay)
    case .unheard:
      let since = self.state.withLock(\.silentSince) ?? time.now
      let isLong = time.now - since >= Self.startTimeout
      return .requeue(after: isLong ? Self.longSilenceDelay : Self.silenceDelay)
    }
  }

  /// Records the outcome of a configuration. Returns the problem for users, if any.
  private func note(
    _ outcome: FRRHandover.Outcome, _ configuration: IntegratedConfiguration,
    _ routes: [RouteSource: [RouteAnnouncement]]
  ) -> String? {
    let now = time.now
    return state.withLock { state in
      state.lastTime = now
      switch outcome {
      case .applied:
        state.taken = configuration
        state.held.take(routes, now: now, judgementTime: host.judgementTime)
        state.silentSince = nil
        return nil
      case .refused(let message):
        state.held.refuse(now: now)
        state.silentSince = nil
        return "FRR rejected the configuration and is keeping the previous one: \(message)"
      case .unheard(let message):
        let since = state.silentSince ?? now
        state.silentSince = since
        return now - since < Self.startTimeout ? nil : "cannot configure FRR: \(message)"
      }
    }
  }

  /// The Services whose routes are not up to date in FRR.
  private func waiting(for routes: [RouteSource: [RouteAnnouncement]]) -> [RouteSource] {
    let held = state.withLock(\.held.routes)
    return routes.keys.filter { routes[$0] != held[$0] }
  }

  private func problem(_ text: String, extras: String) -> ConfigurationProblem {
    // The extras are the only part of the configuration that a user writes directly.
    let isTheirs = host.keeper == .frr && extras.contains { !$0.isWhitespace }
    return ConfigurationProblem(
      object: isTheirs ? extrasObject : host.subject,
      fault: ConfigurationFault(.refusedByFRR, field: "", text),
      consequence: .lastValidVersion, concernsPools: false)
  }

  private func set(problems: [ConfigurationProblem]) {
    let isNew = state.withLock { state in
      defer { state.problems = problems }
      return state.problems != problems
    }
    if isNew { check.schedule() }
  }

  // MARK: Sessions

  private func lookAtSessions() {
    let sessions = host.sessions ?? []
    let (now, sinceEpoch) = (time.now, time.sinceEpoch)
    let reports = state.withLock { state in
      state.book.update(sessions, of: state.peers, now: now, sinceEpoch: sinceEpoch)
    }
    for report in reports { reporting.yield(report) }
  }
}
