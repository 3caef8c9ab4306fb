import LinuxNetwork
import Logging
import Membership
import NIOCore

/// Drives a `MembershipStateMachine`: passes it datagrams, stream bytes and timers, and performs its actions.
///
/// Use it only with the lock of its ``MembershipThread``.
final class MembershipDriver {
  /// A callback that receives the current view and the events since its previous call.
  typealias Observer = @Sendable (MembershipView, [MembershipStateMachine.Event]) -> Void

  enum Timer: Hashable {
    case stateMachine(MembershipStateMachine.Timer)
    case initialJoin
    case kernelProbePoll
  }

  let socket: GossipSocket
  /// The actions that the ``MembershipEventLoop`` has yet to perform, in order.
  var eventLoopActions = CircularBuffer<MembershipEventLoop.Action>()
  var pendingKernelProbes: [PendingKernelProbe] = []
  var kernelProbePollInterval = Duration.zero
  private var stateMachine: MembershipStateMachine
  /// The system random number generator, which is secure enough for nonces.
  private var generator = SystemRandomNumberGenerator()
  private let advertisedAddress: MemberAddress
  private var deadlines: [Timer: NIODeadline] = [:]
  private var initialJoin = InitialJoin()
  /// The events that have not been passed to the observer yet.
  private var pendingEvents: [MembershipStateMachine.Event] = []
  private var peers: Set<MemberAddress>?
  /// The peers that are unreachable because they use the other IP family.
  private var unreachablePeers: Set<MemberAddress> = []
  /// The value of ``MembershipView/peersWithOtherKey`` that the observer last received.
  private var peersWithOtherKey: Set<MemberAddress> = []
  private var addressesByName: [String: MemberAddress] = [:]
  private var metadata: [UInt8]?
  private var areKernelProbesEnabled = false
  private let metrics: MembershipMetrics
  private var eventLogger: MembershipEventLogger
  private var lastSeenTracker: LastSeenTracker
  private let observer: Observer

  /// Starts a member.
  init(
    _ configuration: MembershipConfiguration, sockets: MembershipSockets,
    metrics: MembershipMetrics, logger: Logger, observer: @escaping Observer
  ) throws(MembershipStateMachine.ConfigurationError) {
    socket = sockets.udpSocket
    advertisedAddress = sockets.advertisedMemberAddress
    stateMachine = try MembershipStateMachine(
      configuration.stateMachineConfiguration(address: advertisedAddress))
    self.metrics = metrics
    self.observer = observer
    eventLogger = MembershipEventLogger(logger: logger)
    lastSeenTracker = LastSeenTracker(probeInterval: configuration.parameters.probeInterval)
    eventLogger.logStarted(at: advertisedAddress)
    perform(stateMachine.start(now: .now, using: &generator))
  }

  func leave() { perform(stateMachine.leave(now: .now, using: &generator)) }

  // MARK: Desired state

  func apply(_ desired: MembershipDaemon.DesiredState) {
    if let keys = desired.keys { stateMachine.setKeys(keys) }
    // This cannot throw, because `MembershipDaemon` has already checked the metadata size.
    if let metadata = desired.metadata { try? setMetadata(metadata) }
    stateMachine.isFastRejoinEnabled = desired.isFastRejoinEnabled
    stateMachine.hasLostLink = desired.hasLostLink
    if let isEnabled = desired.areKernelProbesEnabled { setKernelProbesEnabled(isEnabled) }
    if let peers = desired.peers { setPeers(peers.addresses, names: peers.names) }
  }

  private func setPeers(_ peers: Set<MemberAddress>, names: [String: MemberAddress]) {
    // Do nothing if the peers are unchanged. The state machine already retries peers that have not joined.
    guard peers != self.peers || names != addressesByName else { return }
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
    perform(stateMachine.setPeers(peers, names: names, now: .now, using: &generator))
    if isNew { publishView() }
  }

  private func setMetadata(_ metadata: [UInt8]) throws(MembershipStateMachine.ConfigurationError) {
    guard metadata != self.metadata else { return }
    self.metadata = metadata
    perform(try stateMachine.setMetadata(metadata, now: .now, using: &generator))
    // The state machine reports no event for local metadata, but the metadata is part of the view.
    publishView()
  }

  private func setKernelProbesEnabled(_ isEnabled: Bool) {
    guard isEnabled != areKernelProbesEnabled else { return }
    areKernelProbesEnabled = isEnabled
    perform(stateMachine.setKernelProbesEnabled(isEnabled, now: .now, using: &generator))
  }

  // MARK: Datagrams and timers

  func receive(_ datagram: [UInt8], from sender: MemberAddress) {
    metrics.recordReceived(bytes: datagram.count)
    let now = ContinuousClock.now
    lastSeenTracker.recordDatagram(from: sender, now: now)
    perform(stateMachine.receive(datagram: datagram, from: sender, now: now, using: &generator))
  }

  func handleKernelProbeResult(_ result: KernelProbeResult, for id: KernelProbeID) {
    perform(stateMachine.kernelProbeCompleted(result, for: id, now: .now, using: &generator))
  }

  func setTimer(_ timer: Timer, after delay: Duration) {
    deadlines[timer] = .now() + TimeAmount(delay)
  }

  /// Fires the expired timers in the order of their deadlines, and returns the next deadline.
  func fireExpiredTimers() -> NIODeadline {
    let now = NIODeadline.now()
    while let (timer, deadline) = deadlines.min(by: { $0.value < $1.value }) {
      guard deadline <= now else { return deadline }
      deadlines[timer] = nil
      switch timer {
      case .stateMachine(let timer):
        collectKernelProbeResults()
        perform(stateMachine.timerFired(timer, now: .now, using: &generator))
      case .initialJoin: advanceInitialJoin(initialJoin.timedOut())
      case .kernelProbePoll: pollKernelProbes()
      }
    }
    return .distantFuture
  }

  // MARK: Streams

  /// Registers an inbound stream. Returns nil if there are too many.
  func acceptStream() -> StreamID? {
    let (id, actions) = stateMachine.acceptStream(now: .now, using: &generator)
    perform(actions)
    return id
  }

  func receive(_ bytes: [UInt8], on stream: StreamID) {
    perform(stateMachine.receive(bytes, on: stream, now: .now, using: &generator))
  }

  func streamEnded(_ stream: StreamID) {
    perform(stateMachine.streamClosed(stream, now: .now, using: &generator))
  }

  // MARK: Actions

  private func perform(_ actions: [MembershipStateMachine.Action]) {
    for action in actions { perform(action) }
    if !pendingEvents.isEmpty || peersWithOtherKey != stateMachine.peersWithOtherKey {
      publishView()
    }
  }

  private func perform(_ action: MembershipStateMachine.Action) {
    switch action {
    case .send(let bytes, let address): send(bytes, to: address)
    case .openStream(let id, let address, let bytes):
      eventLoopActions.append(.openStream(id, to: address, sending: bytes))
    case .finishStream(let id, let bytes):
      eventLoopActions.append(.finishStream(id, sending: bytes))
    case .closeStream(let id): eventLoopActions.append(.closeStream(id))
    case .probeKernel(let id, let address): startKernelProbe(id, at: address)
    case .setTimer(let timer, let delay): setTimer(.stateMachine(timer), after: delay)
    case .cancelTimer(let timer): deadlines[.stateMachine(timer)] = nil
    case .report(let event): handle(event)
    }
  }

  private func send(_ bytes: [UInt8], to address: MemberAddress) {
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
    case .hasLeft: eventLoopActions.append(.finishLeaving)
    case .conflict, .reachableOnlyOverTCP: break
    }
  }

  // MARK: Initial join

  private func advanceInitialJoin(_ step: InitialJoin.NextStep) {
    switch step {
    case .wait: break
    case .waitAtMost(let delay): setTimer(.initialJoin, after: delay)
    case .complete:
      deadlines[.initialJoin] = nil
      publishView()
    }
  }

  private func publishView() {
    let events = pendingEvents
    pendingEvents = []
    var view = MembershipView()
    view.members = stateMachine.members.sorted { $0.name < $1.name }
    view.nodeHealth = stateMachine.nodeHealth
    view.departedMemberMetadata = stateMachine.departedMemberMetadata
    view.lastSeen = lastSeenTracker.pruneAndEstimateLastSeen(of: view.members)
      .merging(view.deadNodes, uniquingKeysWith: max)
    view.unreachablePeers = unreachablePeers
    peersWithOtherKey = stateMachine.peersWithOtherKey
    view.peersWithOtherKey = peersWithOtherKey
    view.isInitialJoinComplete = initialJoin.isComplete
    view.healthScore = stateMachine.healthScore
    metrics.record(view)
    observer(view, events)
  }
}
