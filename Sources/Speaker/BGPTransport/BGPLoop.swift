import BGP
import CoreMetrics
import LinuxNetwork
import Logging
import NIOCore
import NetworkAddresses

/// Drives one `BGPEngine` on one event loop: passes it connections, bytes and timers, and performs its actions.
///
/// The actor's executor is the event loop, so that channel handlers and timers call it without waiting.
actor BGPLoop {
  nonisolated let eventLoop: any EventLoop
  nonisolated var unownedExecutor: UnownedSerialExecutor {
    eventLoop.executor.asUnownedSerialExecutor()
  }

  /// Receives the status of all peers, and the events since the last call.
  typealias Observer = @Sendable ([PeerStatus], [PeerReport]) -> Void

  private var engine = BGPEngine()
  private var generator = SystemRandomNumberGenerator()
  private var timers: [BGPEngine.Timer: Scheduled<Void>] = [:]
  /// Actions that are queued behind earlier actions.
  private var actions: [BGPEngine.Action] = []
  private var isPerforming = false
  private var reports: [PeerReport] = []
  private var publishing: Scheduled<Void>?
  private var metrics: BGPMetrics
  let log: BGPLog
  private let observer: Observer
  private var waitingForEnd: [CheckedContinuation<Void, Never>] = []
  var connections = ConnectionTable()
  /// Nil until ``open(_:)``.
  var configuration: BGPDaemon.Configuration?
  var lock: NamespaceLock?
  /// The next attempt to get the lock.
  var waiting: Scheduled<Void>?
  /// Whether the loop connects to peers, which requires that peers exist and that this speaker holds the lock.
  var isLooking = false
  /// The listeners, keyed by VRF, with nil for the default VRF. A VRF has no listener unless a peer in it may connect.
  var listeners: [String?: BGPListener] = [:]
  /// Whether the kernel delivers connections from all VRFs to a single listener (`net.ipv4.tcp_l3mdev_accept`).
  var acceptsFromAllVRFs = false
  private(set) var peers: [PeerSettings] = []
  var mobility = AddressMobility()
  let discovery: LinkRouterDiscovery
  /// The routers at the other ends of unnumbered links, by interface.
  var links: [String: LinkRouterDiscovery.Link] = [:]
  private(set) var isClosed = false
  var monitoring: MonitoringExport?

  /// The maximum age of published counters. Session events are published immediately.
  private static let publishingInterval = TimeAmount.milliseconds(250)

  init(
    eventLoop: any EventLoop, discovery: LinkRouterDiscovery, metrics: any MetricsFactory,
    logger: Logger,
    observer: @escaping Observer
  ) {
    self.eventLoop = eventLoop
    self.discovery = discovery
    self.observer = observer
    self.metrics = BGPMetrics(factory: metrics)
    log = BGPLog(logger: logger)
  }

  // MARK: Lifecycle

  /// Closes all sessions. Returns when they are closed or `duration` has elapsed.
  func end(_ ending: BGPShutdown, within duration: Duration) async {
    guard !isClosed else { return }
    // Connections need a moment to close.
    let drainTime = max(.zero, duration - .milliseconds(500))
    tell { $0.end(ending, after: drainTime, now: $1) }
    let limit = eventLoop.scheduleTask(in: TimeAmount(duration)) {
      self.assumeIsolated { $0.resumeWaiting() }
    }
    await withCheckedContinuation { continuation in
      waitingForEnd.append(continuation)
      checkEnd()
    }
    limit.cancel()
  }

  /// Closes all connections without a NOTIFICATION.
  func close() {
    isClosed = true
    for timer in timers.values { timer.cancel() }
    timers = [:]
    waiting?.cancel()
    publishing?.cancel()
    endMonitoring()
    for device in listeners.keys { listeners[device]?.close() }
    for channel in connections.removeAll() { channel.close(promise: nil) }
    lock = nil
    resumeWaiting()
  }

  var hasEnded: Bool { engine.hasEnded }

  func checkEnd() {
    if engine.hasEnded, connections.isEmpty { resumeWaiting() }
  }

  private func resumeWaiting() {
    for continuation in waitingForEnd { continuation.resume() }
    waitingForEnd = []
  }

  // MARK: Events

  func setPeers(_ peers: [PeerSettings]) {
    self.peers = peers
    updateListeners()
    discovery.setInterfaces(
      Set(
        peers.compactMap { peer in
          if case .interface(let name) = peer.endpoint { name } else { nil }
        }))
    tell { $0.setPeers(peers, now: $1) }
    if peers.isEmpty { pause() } else { begin() }
  }

  func setRoutes(_ changes: [(source: RouteSource, announcements: [RouteAnnouncement])]) {
    tell { $0.setRoutes(changes, now: $1) }
  }

  func completeInitialRoutes() {
    tell { $0.completeInitialRoutes(now: $1) }
  }

  func bfdChanged(peer: String, to change: PathChange) {
    tell { $0.bfdChanged(peer: peer, to: change, now: $1) }
  }

  /// Returns the addresses and settings of a connection, or nil if it is not yet connected or already closed.
  func end(of id: ConnectionID) -> (addresses: ConnectionAddresses, settings: PeerSettings)? {
    guard let addresses = engine.addresses(of: id), let settings = engine.settings(of: id.peer)
    else { return nil }
    return (addresses, settings)
  }

  func monitoredSession(of peer: String) -> MonitoredSession? {
    engine.monitoredSession(of: peer)
  }

  /// Returns the Established sessions, each with the UPDATEs for the routes advertised on it.
  func monitoredRoutes() -> [(session: MonitoredSession, updates: [UInt8])] {
    engine.statuses.compactMap { peer in
      engine.monitoredSession(of: peer.name).map {
        ($0, engine.announcedUpdates(to: peer.name))
      }
    }
  }

  func peers(announcing sources: [RouteSource]) -> [RouteSource: Set<String>] {
    Dictionary(sources.map { ($0, engine.peers(announcing: $0)) }) { first, _ in first }
  }

  var announcedRoutes: [String: [AnnouncedRoute]] { engine.announcedRoutes }

  /// Passes an event to the engine and performs the resulting actions after any that are already queued.
  func tell(_ event: (inout BGPEngine, ContinuousClock.Instant) -> [BGPEngine.Action]) {
    guard !isClosed else { return }
    actions += event(&engine, .now)
    guard !isPerforming else { return }
    isPerforming = true
    // An action may trigger another event, which appends more actions.
    var next = 0
    while next < actions.count {
      perform(actions[next])
      next += 1
    }
    actions = []
    isPerforming = false
    if reports.isEmpty { publishSoon() } else { publish() }
    checkEnd()
  }

  // MARK: Actions

  private func perform(_ action: BGPEngine.Action) {
    switch action {
    case .connect(let id, let settings): connect(id, settings)
    case .send(let bytes, let id):
      send(bytes, on: id)
      tellStation(bytes, on: id)
    case .close(let id): finish(id)
    case .setTimer(let timer, let delay):
      timers[timer]?.cancel()
      let span = (delay.upperBound - delay.lowerBound) / .nanoseconds(1)
      let nanoseconds = span > 0 ? Int64.random(in: 0...Int64(span), using: &generator) : 0
      timers[timer] = eventLoop.scheduleTask(
        in: TimeAmount(delay.lowerBound + .nanoseconds(nanoseconds))
      ) {
        self.assumeIsolated { $0.timerFired(timer) }
      }
    case .cancelTimer(let timer): timers.removeValue(forKey: timer)?.cancel()
    case .report(let report):
      log.note(report)
      reports.append(report)
      tellStation(report)
    }
  }

  private func timerFired(_ timer: BGPEngine.Timer) {
    timers[timer] = nil
    tell { $0.timerFired(timer, now: $1) }
  }

  private func publishSoon() {
    guard publishing == nil else { return }
    publishing = eventLoop.scheduleTask(in: Self.publishingInterval) {
      self.assumeIsolated { $0.publish() }
    }
  }

  /// Publishes events that do not originate in the engine.
  func report(_ news: [PeerReport]) {
    reports += news
    publish()
  }

  private func publish() {
    publishing?.cancel()
    publishing = nil
    let news = reports
    reports = []
    var statuses = engine.statuses
    for peer in peers {
      guard let problem = listeningProblem(of: peer),
        let index = statuses.firstIndex(where: { $0.name == peer.name })
      else { continue }
      statuses[index].listeningProblem = problem
    }
    metrics.update(statuses)
    observer(statuses, news)
  }
}
