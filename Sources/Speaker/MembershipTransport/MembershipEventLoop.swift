import LinuxNetwork
import Logging
import Membership
import NIOCore
import NetworkAddresses
import Timekeeping

/// Drives a `MembershipStateMachine` on an event loop: passes it datagrams, stream bytes and timers, and performs its
/// actions.
///
/// The member outlives its sockets. A datagram that cannot be sent is dropped, and closed sockets are reopened. While
/// the sockets are closed, other members may declare this member dead.
///
/// The actor's executor is the event loop, so channel handlers and timers can call it synchronously.
actor MembershipEventLoop {
  /// A callback that receives the current view and the events since its previous call.
  typealias Observer = @Sendable (MembershipView, [MembershipStateMachine.Event]) -> Void

  nonisolated let eventLoop: any EventLoop
  nonisolated var unownedExecutor: UnownedSerialExecutor {
    eventLoop.executor.asUnownedSerialExecutor()
  }

  private var stateMachine: MembershipStateMachine?
  /// The system random number generator, which is secure enough for nonces.
  private var generator = SystemRandomNumberGenerator()
  private var sockets: MembershipSockets?
  /// The advertised address, which is kept while the sockets are closed.
  private var advertisedAddress: MemberAddress?
  private var reopenTimer: Scheduled<Void>?
  private var timers: [MembershipStateMachine.Timer: NIOScheduledCallback] = [:]
  /// The failure detector's timer, which every heartbeat postpones. Without it, that timer is scheduled like the others.
  private var watchdog: WatchdogTimer?
  private var initialJoin = InitialJoin()
  private var initialJoinTimer: Scheduled<Void>?
  /// The events that have not been passed to the observer yet.
  private var pendingEvents: [MembershipStateMachine.Event] = []
  private var peers: Set<MemberAddress>?
  /// The peers that are unreachable because they use the other IP family.
  private var unreachablePeers: Set<MemberAddress> = []
  private var addressesByName: [String: MemberAddress] = [:]
  private var metadata: [UInt8]?
  private var areKernelProbesEnabled = false
  private var hasLeft = false
  private var closesAfterLeaving = false
  private var leaveWaiters: [CheckedContinuation<Void, Never>] = []
  private var isClosed = false
  let metrics: MembershipMetrics
  private var eventLogger: MembershipEventLogger
  private var lastSeenTracker: LastSeenTracker
  private let observer: Observer
  var streams = StreamTable()
  var pendingKernelProbes: [PendingKernelProbe] = []
  var kernelProbePollTimer: Scheduled<Void>?
  let streamTimeout: Duration

  init(
    _ configuration: MembershipConfiguration, eventLoop: any EventLoop,
    metrics: MembershipMetrics, logger: Logger, observer: @escaping Observer
  ) {
    self.eventLoop = eventLoop
    self.metrics = metrics
    self.observer = observer
    eventLogger = MembershipEventLogger(logger: logger)
    lastSeenTracker = LastSeenTracker(probeInterval: configuration.parameters.probeInterval)
    streamTimeout = configuration.parameters.streamTimeout
  }

  // MARK: Lifecycle

  /// Opens the sockets and starts the member. Throws if that fails. ``maintainSockets(_:)`` recovers from later
  /// failures.
  func start(_ configuration: MembershipConfiguration) async throws(MembershipError) {
    watchdog = try? await WatchdogTimer(on: eventLoop) {
      self.assumeIsolated { $0.timerFired(.failureDetector) }
    }
    let sockets = try await openSockets(configuration)
    guard !isClosed else { return sockets.close() }
    do {
      stateMachine = try MembershipStateMachine(
        configuration.stateMachineConfiguration(address: sockets.advertisedMemberAddress))
    } catch {
      sockets.close()
      throw .invalidConfiguration(error)
    }
    self.sockets = sockets
    advertisedAddress = sockets.advertisedMemberAddress
    eventLogger.logStarted(at: sockets.advertisedMemberAddress)
    perform(stateMachine?.start(now: .now, using: &generator))
  }

  private func openSockets(
    _ configuration: MembershipConfiguration
  ) async throws(MembershipError) -> MembershipSockets {
    try await MembershipSockets.bind(
      configuration, on: eventLoop,
      acceptStream: { channel in self.assumeIsolated { $0.accept(channel) } },
      receiver: { DatagramReceiver(loop: self) })
  }

  /// Reopens the sockets with backoff whenever they are lost, until ``close()`` is called.
  func maintainSockets(_ configuration: MembershipConfiguration) async {
    var configuration = configuration
    configuration.port = advertisedAddress?.port ?? configuration.port
    configuration.advertisedAddress = advertisedAddress.flatMap {
      IPAddress(bytes: $0.unmappedBytes)
    }
    let backoff = Backoff(initial: .milliseconds(100), cap: .seconds(5))
    var failures = 0
    while !isClosed {
      if let sockets {
        try? await sockets.closeFuture.get()
        guard !isClosed else { return }
        // Close the remaining socket, which would otherwise keep the port in use.
        sockets.close()
        self.sockets = nil
        failures = 1
        metrics.recordSocketLoss()
        eventLogger.logSocketsClosed()
      }
      let delay = backoff.delay(afterFailures: failures, using: &generator)
      reopenTimer = eventLoop.scheduleTask(in: TimeAmount(delay)) {}
      try? await reopenTimer?.futureResult.get()
      guard !isClosed else { return }
      do throws(MembershipError) {
        let sockets = try await openSockets(configuration)
        guard !isClosed else { return sockets.close() }
        self.sockets = sockets
        eventLogger.logStarted(at: sockets.advertisedMemberAddress)
      } catch {
        failures += 1
        eventLogger.logListenFailure(error)
      }
    }
  }

  /// Leaves the cluster. Returns once the leave message has propagated, or after a timeout.
  func leave() async {
    guard stateMachine != nil, !isClosed, !hasLeft else { return }
    await withCheckedContinuation { continuation in
      leaveWaiters.append(continuation)
      perform(stateMachine?.leave(now: .now, using: &generator))
    }
  }

  /// Leaves the cluster, if ``leave()`` has not done so, and closes everything.
  func leaveAndClose() {
    guard stateMachine != nil, !hasLeft else { return close() }
    closesAfterLeaving = true
    perform(stateMachine?.leave(now: .now, using: &generator))
  }

  /// Closes everything without leaving the cluster.
  func close() {
    guard !isClosed else { return }
    isClosed = true
    finishLeaving()
    initialJoinTimer?.cancel()
    for timer in timers.values { timer.cancel() }
    timers = [:]
    watchdog?.channel.close(promise: nil)
    kernelProbePollTimer?.cancel()
    pendingKernelProbes = []
    for channel in streams.removeAll() { channel.close(promise: nil) }
    stateMachine = nil
    reopenTimer?.cancel()
    sockets?.close()
  }

  private func finishLeaving() {
    hasLeft = true
    for continuation in leaveWaiters { continuation.resume() }
    leaveWaiters = []
    // Defer the close, because the pending actions still have to be performed.
    if closesAfterLeaving { eventLoop.execute { self.assumeIsolated { $0.close() } } }
  }

  // MARK: Desired state

  func apply(_ desired: MembershipDaemon.DesiredState) {
    if let keys = desired.keys { stateMachine?.setKeys(keys) }
    // This cannot throw, because `MembershipDaemon` has already checked the metadata size.
    if let metadata = desired.metadata { try? setMetadata(metadata) }
    stateMachine?.isFastRejoinEnabled = desired.isFastRejoinEnabled
    if let isEnabled = desired.areKernelProbesEnabled { setKernelProbesEnabled(isEnabled) }
    if let peers = desired.peers { setPeers(peers.addresses, names: peers.names) }
  }

  private func setPeers(_ peers: Set<MemberAddress>, names: [String: MemberAddress]) {
    // Do nothing if the peers are unchanged. The state machine already retries peers that have not joined.
    guard let advertisedAddress, stateMachine != nil,
      peers != self.peers || names != self.addressesByName
    else {
      return
    }
    self.peers = peers
    self.addressesByName = names
    let unreachable = peers.filter { !$0.hasSameFamily(as: advertisedAddress) }
    if !unreachable.isSubset(of: unreachablePeers) { eventLogger.logUnreachablePeers(unreachable) }
    let isNew = unreachable != unreachablePeers
    unreachablePeers = unreachable
    metrics.recordUnreachablePeers(unreachable.count)
    // Begin the initial join before setting the peers, because existing members are reported as joined immediately.
    advanceInitialJoin(
      initialJoin.begin(peers.subtracting(unreachable).subtracting([advertisedAddress])))
    perform(stateMachine?.setPeers(peers, names: names, now: .now, using: &generator))
    if isNew { publishView() }
  }

  private func setMetadata(_ metadata: [UInt8]) throws(MembershipStateMachine.ConfigurationError) {
    guard stateMachine != nil, metadata != self.metadata else { return }
    self.metadata = metadata
    perform(try stateMachine?.setMetadata(metadata, now: .now, using: &generator))
    // The state machine reports no event for local metadata, but the metadata is part of the view.
    publishView()
  }

  private func setKernelProbesEnabled(_ isEnabled: Bool) {
    guard stateMachine != nil, isEnabled != areKernelProbesEnabled else { return }
    areKernelProbesEnabled = isEnabled
    perform(stateMachine?.setKernelProbesEnabled(isEnabled, now: .now, using: &generator))
  }

  // MARK: Datagrams and timers

  func receive(_ datagram: [UInt8], from sender: MemberAddress) {
    metrics.recordReceived(bytes: datagram.count)
    lastSeenTracker.recordDatagram(from: sender, now: .now)
    perform(stateMachine?.receive(datagram: datagram, from: sender, now: .now, using: &generator))
  }

  func handleKernelProbeResult(_ result: KernelProbeResult, for id: KernelProbeID) {
    perform(stateMachine?.kernelProbeCompleted(result, for: id, now: .now, using: &generator))
  }

  fileprivate func timerFired(_ timer: MembershipStateMachine.Timer) {
    timers[timer] = nil
    collectKernelProbeResults()
    perform(stateMachine?.timerFired(timer, now: .now, using: &generator))
  }

  // MARK: Streams

  /// Registers an inbound stream. Returns nil if there are too many.
  func acceptStream() -> StreamID? {
    guard let (id, actions) = stateMachine?.acceptStream(now: .now, using: &generator) else {
      return nil
    }
    perform(actions)
    return id
  }

  func receive(_ bytes: [UInt8], on stream: StreamID) {
    perform(stateMachine?.receive(bytes, on: stream, now: .now, using: &generator))
  }

  func streamEnded(_ stream: StreamID) {
    _ = streams.remove(stream)
    metrics.recordOpenStreams(streams.count)
    perform(stateMachine?.streamClosed(stream, now: .now, using: &generator))
  }

  // MARK: Actions

  private func perform(_ actions: [MembershipStateMachine.Action]?) {
    for action in actions ?? [] { perform(action) }
    if !pendingEvents.isEmpty { publishView() }
  }

  private func perform(_ action: MembershipStateMachine.Action) {
    switch action {
    case .send(let bytes, let address): send(bytes, to: address)
    case .openStream(let id, let address, let bytes): open(id, to: address, sending: bytes)
    case .finishStream(let id, let bytes): finish(id, sending: bytes)
    case .closeStream(let id): close(id)
    case .probeKernel(let id, let address): startKernelProbe(id, at: address)
    case .setTimer(.failureDetector, let delay) where watchdog?.channel.isActive == true:
      watchdog?.start(after: delay)
    case .setTimer(let timer, let delay):
      timers[timer]?.cancel()
      // Scheduling fails only after the event loop has shut down.
      timers[timer] = try? eventLoop.scheduleCallback(
        in: TimeAmount(delay), handler: TimerHandler(loop: self, timer: timer))
    case .cancelTimer(let timer): timers.removeValue(forKey: timer)?.cancel()
    case .report(let event): handle(event)
    }
  }

  private func send(_ bytes: [UInt8], to address: MemberAddress) {
    guard let socket = sockets?.udpSocket, socket.channel.isActive else {
      return metrics.recordSendFailure()
    }
    do throws(LinuxError) {
      try socket.send(bytes, to: address)
      metrics.recordSent(bytes: bytes.count)
    } catch {
      // The protocol tolerates lost datagrams.
      metrics.recordSendFailure()
      eventLogger.logSendFailure(to: address, error: error)
    }
  }

  private func handle(_ event: MembershipStateMachine.Event) {
    eventLogger.record(event)
    lastSeenTracker.record(event, now: .now)
    switch event {
    case .joined, .updated, .left, .suspected, .refuted, .stalled, .nodeHealthChanged:
      pendingEvents.append(event)
    case .peerJoined(let address): advanceInitialJoin(initialJoin.peerResponded(address))
    case .peerFailed(let address, _):
      metrics.recordJoinFailure()
      advanceInitialJoin(initialJoin.peerFailed(address))
    case .ignored(let reason, _): metrics.recordIgnoredMessage(reason)
    case .hasLeft: finishLeaving()
    case .conflict, .reachableOnlyOverTCP: break
    }
  }

  // MARK: Initial join

  private func advanceInitialJoin(_ step: InitialJoin.NextStep) {
    switch step {
    case .wait: break
    case .waitAtMost(let delay):
      initialJoinTimer?.cancel()
      initialJoinTimer = eventLoop.scheduleTask(in: TimeAmount(delay)) {
        self.assumeIsolated { $0.advanceInitialJoin($0.initialJoin.timedOut()) }
      }
    case .complete:
      initialJoinTimer?.cancel()
      publishView()
    }
  }

  private func publishView() {
    guard let stateMachine else { return }
    let events = pendingEvents
    pendingEvents = []
    var view = MembershipView()
    view.members = stateMachine.members.sorted { $0.name < $1.name }
    view.nodeHealth = stateMachine.nodeHealth
    view.departedMemberMetadata = stateMachine.departedMemberMetadata
    view.lastSeen = lastSeenTracker.pruneAndEstimateLastSeen(of: view.members)
      .merging(view.deadNodes, uniquingKeysWith: max)
    view.unreachablePeers = unreachablePeers
    view.isInitialJoinComplete = initialJoin.isComplete
    view.healthScore = stateMachine.healthScore
    metrics.record(view)
    observer(view, events)
  }
}

/// Forwards an expired timer to the ``MembershipEventLoop``. Unlike a scheduled task, it needs no promise that fails
/// whenever a heartbeat moves the timer.
private struct TimerHandler: NIOScheduledCallbackHandler, Sendable {
  let loop: MembershipEventLoop
  let timer: MembershipStateMachine.Timer

  func handleScheduledCallback(eventLoop: some EventLoop) {
    loop.assumeIsolated { $0.timerFired(timer) }
  }
}
