import BGP
import CoreMetrics
import LinuxNetwork
import Logging
import NIOCore
import NetworkAddresses

/// Drives a `BGPStateMachine` on an event loop. It feeds connection events, received bytes and timer expirations
/// to the state machine and performs the resulting actions.
///
/// The event loop is the actor's executor, so channel handlers and timers can call the actor synchronously.
actor BGPEventLoop {
  nonisolated let eventLoop: any EventLoop
  nonisolated var unownedExecutor: UnownedSerialExecutor {
    eventLoop.executor.asUnownedSerialExecutor()
  }

  /// Receives the status of all peers, and the events since the last call.
  typealias Observer = @Sendable ([PeerStatus], [PeerReport]) -> Void

  private(set) var stateMachine = BGPStateMachine()
  private var timers: [BGPStateMachine.Timer: Scheduled<Void>] = [:]
  /// Actions that are queued behind earlier actions.
  private var pendingActions: [BGPStateMachine.Action] = []
  private var isPerformingActions = false
  private var pendingReports: [PeerReport] = []
  private var publishTask: Scheduled<Void>?
  private var metrics: BGPMetrics
  let log: BGPEventLogger
  private let observer: Observer
  private var shutdownWaiters: [CheckedContinuation<Void, Never>] = []
  var connections = ConnectionTable()
  /// The configuration, or nil until ``start(with:)`` is called.
  var configuration: BGPDaemon.Configuration?
  var lock: NamespaceLock?
  /// The scheduled retry for acquiring `lock`.
  var lockRetryTask: Scheduled<Void>?
  /// Whether the loop connects to peers. True only if peers are configured and this speaker holds the lock.
  var isActive = false
  /// The listeners, keyed by VRF name. The nil key is the default VRF. A VRF has a listener only if one of its
  /// peers is allowed to connect.
  var listeners: [String?: BGPListener] = [:]
  /// Whether the kernel delivers connections from all VRFs to a single listener (`net.ipv4.tcp_l3mdev_accept`).
  var acceptsFromAllVRFs = false
  private(set) var peers: [PeerSettings] = []
  var nodeAndPoolAddresses = NodeAndPoolAddresses()
  /// The node's addresses are watched while there are peers, and routers are discovered while there are unnumbered peers.
  nonisolated let addressDemand = Demand()
  nonisolated let discoveryDemand = Demand()
  var routerDiscovery: RouterDiscoveryDaemon?
  /// The router discovery state of each unnumbered link, keyed by interface name.
  var unnumberedLinks: [String: RouterDiscoveryDaemon.LinkState] = [:]
  private(set) var isClosed = false

  /// The maximum age of published counters. Session events are published immediately.
  private static let publishingInterval = TimeAmount.milliseconds(250)

  init(
    eventLoop: any EventLoop, metrics: any MetricsFactory, logger: Logger,
    observer: @escaping Observer
  ) {
    self.eventLoop = eventLoop
    self.observer = observer
    self.metrics = BGPMetrics(factory: metrics)
    log = BGPEventLogger(logger: logger)
  }

  // MARK: Lifecycle

  /// Closes all sessions. Returns when they are closed or `duration` has elapsed.
  func shutDown(_ mode: BGPShutdownMode, within duration: Duration) async {
    guard !isClosed else { return }
    // End the drain 500 ms early, so that the connections have time to close.
    let drainPeriod = max(.zero, duration - .milliseconds(500))
    dispatch { $0.shutDown(mode, after: drainPeriod, now: $1) }
    let limit = eventLoop.scheduleTask(in: TimeAmount(duration)) {
      self.assumeIsolated { $0.resumeShutdownWaiters() }
    }
    await withCheckedContinuation { continuation in
      shutdownWaiters.append(continuation)
      completeShutdownIfDone()
    }
    limit.cancel()
  }

  /// Closes all connections without a NOTIFICATION.
  func close() {
    isClosed = true
    for timer in timers.values { timer.cancel() }
    timers = [:]
    lockRetryTask?.cancel()
    publishTask?.cancel()
    for device in listeners.keys { listeners[device]?.close() }
    for channel in connections.removeAll() { channel.close(promise: nil) }
    lock = nil
    resumeShutdownWaiters()
  }

  func completeShutdownIfDone() {
    if stateMachine.isShutDown, connections.isEmpty { resumeShutdownWaiters() }
  }

  private func resumeShutdownWaiters() {
    for continuation in shutdownWaiters { continuation.resume() }
    shutdownWaiters = []
  }

  // MARK: Events

  func setPeers(_ peers: [PeerSettings]) {
    self.peers = peers
    updateListeners()
    addressDemand.set(isNeeded: !peers.isEmpty)
    discoveryDemand.set(isNeeded: !unnumberedInterfaces.isEmpty)
    routerDiscovery?.setInterfaces(unnumberedInterfaces)
    dispatch { $0.setPeers(peers, now: $1) }
    if peers.isEmpty { pause() } else { activateIfPossible() }
  }

  func peers(receivingRoutesFrom sources: [RouteSource]) -> [RouteSource: Set<String>] {
    Dictionary(sources.map { ($0, stateMachine.peers(receivingRoutesFrom: $0)) }) { first, _ in
      first
    }
  }

  /// Passes an event to the state machine and performs the resulting actions after any that are already queued.
  func dispatch(
    _ event: (inout BGPStateMachine, ContinuousClock.Instant) -> [BGPStateMachine.Action]
  ) {
    guard !isClosed else { return }
    pendingActions += event(&stateMachine, .now)
    guard !isPerformingActions else { return }
    isPerformingActions = true
    // An action may trigger another event, which appends more actions.
    var next = 0
    while next < pendingActions.count {
      perform(pendingActions[next])
      next += 1
    }
    pendingActions = []
    isPerformingActions = false
    if pendingReports.isEmpty { schedulePublish() } else { publishStatuses() }
    completeShutdownIfDone()
  }

  // MARK: Actions

  private func perform(_ action: BGPStateMachine.Action) {
    switch action {
    case .connect(let id, let settings): connect(id, settings)
    case .send(let bytes, let id): send(bytes, on: id)
    case .close(let id): closeGracefully(id)
    case .setTimer(let timer, let delay):
      timers[timer]?.cancel()
      let span = (delay.upperBound - delay.lowerBound) / .nanoseconds(1)
      let nanoseconds = span > 0 ? Int64.random(in: 0...Int64(span)) : 0
      timers[timer] = eventLoop.scheduleTask(
        in: TimeAmount(delay.lowerBound + .nanoseconds(nanoseconds))
      ) {
        self.assumeIsolated { $0.timerFired(timer) }
      }
    case .cancelTimer(let timer): timers.removeValue(forKey: timer)?.cancel()
    case .report(let report):
      log.record(report)
      pendingReports.append(report)
    }
  }

  private func timerFired(_ timer: BGPStateMachine.Timer) {
    timers[timer] = nil
    dispatch { $0.timerFired(timer, now: $1) }
  }

  private func schedulePublish() {
    guard publishTask == nil else { return }
    publishTask = eventLoop.scheduleTask(in: Self.publishingInterval) {
      self.assumeIsolated { $0.publishStatuses() }
    }
  }

  /// Publishes events that do not originate in the state machine.
  func report(_ events: [PeerReport]) {
    pendingReports += events
    publishStatuses()
  }

  private func publishStatuses() {
    publishTask?.cancel()
    publishTask = nil
    let events = pendingReports
    pendingReports = []
    var statuses = stateMachine.statuses
    var interfaces: [String: String] = [:]
    for peer in peers {
      if case .interface(let name) = peer.endpoint { interfaces[peer.name] = name }
      guard let failure = listenError(of: peer),
        let index = statuses.firstIndex(where: { $0.name == peer.name })
      else { continue }
      statuses[index].listenError = failure
    }
    metrics.update(statuses, interfaces: interfaces)
    observer(statuses, events)
  }
}
