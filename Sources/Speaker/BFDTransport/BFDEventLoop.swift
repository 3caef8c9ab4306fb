import BFD
import LinuxNetwork
import NetworkAddresses
import Synchronization

/// The thread of a ``BFDDaemon``, which owns the sessions and their sockets.
///
/// It blocks only to wait for packets, requests and the next deadline. ``BFDEventRecorder`` writes the logs and
/// metrics.
final class BFDEventLoop {
  private let daemon: BFDDaemon
  private let poller: Poller
  private var stateMachine = BFDStateMachine()
  private var controlSockets = ControlSockets()
  private var echoSockets = EchoSockets()
  private var generator = SystemRandomNumberGenerator()
  private var actions: [Action] = []
  private var requestedSettings: [SessionSettings] = []
  /// The settings of the state machine's sessions: ``requestedSettings``, adjusted for the host's forwarding state.
  private var settings: [SessionSettings] = []
  private var isShuttingDown = false
  /// Whether the last session has been removed and has finished notifying its peer. The thread then exits.
  private var isIdle = false
  private var nextMaintenance: ContinuousClock.Instant
  private var socketErrorMessages: [SessionKey: String] = [:]

  private static let signalToken = UInt64.max
  private static let maintenanceInterval = Duration.seconds(1)

  init(_ daemon: BFDDaemon) throws(LinuxError) {
    self.daemon = daemon
    poller = try Poller()
    nextMaintenance = ContinuousClock.now
    try poller.add(daemon.signal.descriptor, token: Self.signalToken)
  }

  func run() throws(LinuxError) {
    if daemon.configuration.usesRealTimeScheduling { requestRealTimeScheduling() }
    var buffers = ReceiveBuffers()
    var tokens: [UInt64] = []
    while applyPendingRequests(), !isIdle {
      let deadline = min(stateMachine.deadline ?? nextMaintenance, nextMaintenance)
      try poller.wait(timeout: deadline - ContinuousClock.now, into: &tokens)
      // Read pending packets before running timers, so that a delay on a busy host is not mistaken for a failure of the
      // peer.
      let now = ContinuousClock.now
      try poller.wait(timeout: .zero, into: &tokens)
      for token in tokens { handleReadable(token: token, buffers: &buffers) }
      stateMachine.advance(now: now, using: &generator, into: &actions)
      performActions()
      if now >= nextMaintenance { performMaintenance(now: now) }
    }
  }

  private func requestRealTimeScheduling() {
    do throws(LinuxError) {
      try NetworkThread.requestRealTimeScheduling()
    } catch {
      daemon.eventContinuation.yield(.realTimeUnavailable("\(error)"))
    }
  }

  // MARK: Requests

  /// Applies pending requests. Returns whether the thread should keep running.
  private func applyPendingRequests() -> Bool {
    let (new, shutdownMode) = daemon.state.withLock { state in
      defer { state.pendingSettings = nil }
      return (state.pendingSettings, state.shutdownMode)
    }
    if shutdownMode == .silent || daemon.signal.isStopped { return false }
    let now = ContinuousClock.now
    if shutdownMode == .adminDown {
      isShuttingDown = true
      stateMachine.shutDown(now: now, using: &generator, into: &actions)
      performActions()
      return !stateMachine.isEmpty
    }
    guard let new else { return true }
    requestedSettings = new
    performMaintenance(now: now)
    return true
  }

  /// Returns the requested settings, adjusted for the host's IP forwarding state. The peer may send echo packets only
  /// if forwarding is enabled, because the kernel cannot loop them back otherwise.
  private func effectiveSettings() -> [SessionSettings] {
    let forwardedFamilies = Set(requestedSettings.map(\.key.peer.family)).filter { family in
      let parameter = family == .ipv4 ? "net/ipv4/ip_forward" : "net/ipv6/conf/all/forwarding"
      return (try? KernelParameter.readInteger(parameter)) == 1
    }
    return requestedSettings.map { settings in
      var settings = settings
      settings.loopsBackEchoes = forwardedFamilies.contains(settings.key.peer.family)
      return settings
    }
  }

  /// Brings the sessions and their sockets up to date, and publishes the session statuses. This is repeated because
  /// interfaces, free ports and the forwarding state can change at any time.
  private func performMaintenance(now: ContinuousClock.Instant) {
    nextMaintenance = now + Self.maintenanceInterval
    let previous = settings
    if !isShuttingDown { settings = effectiveSettings() }
    var interfaces: [String: Int32] = [:]
    for name in Set(settings.compactMap(\.key.interface)) {
      interfaces[name] = NetworkInterface.index(of: name)
    }
    stateMachine.interfaceIndices = interfaces
    controlSockets.listen(
      for: settings.map(\.key), portReuseDelay: daemon.configuration.portReuseDelay, now: now,
      poller)
    if settings != previous {
      stateMachine.setSessions(settings, now: now, using: &generator, into: &actions)
      performActions()
    }
    echoSockets.closeUnused(poller) { stateMachine.isSendingEchoes(session: $0) }
    publishStatuses()
    isIdle = requestedSettings.isEmpty && stateMachine.isEmpty
  }

  // MARK: Packets

  private struct ReceiveBuffers: ~Copyable {
    var datagrams = ReceivedDatagrams()
    var frames = ReceivedFrames()
  }

  private func handleReadable(token: UInt64, buffers: inout ReceiveBuffers) {
    if token == Self.signalToken {
      daemon.signal.clear()
    } else if let listener = controlSockets.listener(forToken: token) {
      readControlPackets(listener, &buffers.datagrams)
    } else {
      echoSockets.receive(token, &buffers.frames) { session in
        stateMachine.recordReturnedEcho(session: session, now: ContinuousClock.now)
      }
    }
  }

  private func readControlPackets(
    _ listener: ControlSockets.Listener, _ received: inout ReceivedDatagrams
  ) {
    repeat {
      do throws(LinuxError) {
        try listener.socket.receive(into: &received)
      } catch {
        // A receive error is transient: the socket reports it once when an interface goes down.
        return
      }
      let now = ContinuousClock.now
      for index in 0..<received.count {
        guard let origin = received.metadata(at: index) else { continue }
        let metadata = BFDStateMachine.PacketMetadata(
          source: origin.source.address, destination: origin.destination,
          kind: listener.key.kind, interfaceIndex: origin.interfaceIndex,
          timeToLive: origin.timeToLive,
          vrf: listener.key.vrf)
        stateMachine.receive(
          received.bytes(at: index), metadata, now: now, using: &generator, into: &actions)
      }
    } while received.isFull
  }

  // MARK: Actions

  private func performActions() {
    guard !actions.isEmpty else { return }
    var transitions: [SessionTransition] = []
    for action in actions {
      switch action {
      case .send(let packet, let session, let kind):
        controlSockets.send(
          packet, session: session, key: stateMachine.key(ofSession: session), kind: kind)
      case .sendEcho(let session):
        if let key = stateMachine.key(ofSession: session),
          let interface = stateMachine.interfaceIndex(ofSession: session),
          echoSockets.send(session: session, to: key.peer, interface: interface, poller)
        {
          continue
        }
        stateMachine.recordEchoSendFailure(session: session)
      case .report(let transition):
        transitions.append(transition)
      case .close(let session):
        controlSockets.close(session)
      }
    }
    actions.removeAll(keepingCapacity: true)
    guard !transitions.isEmpty else { return }
    // Publish the statuses first, so that they are up to date when a consumer receives a transition.
    publishStatuses()
    for transition in transitions {
      daemon.transitionContinuation.yield(transition)
      daemon.eventContinuation.yield(.transition(transition))
    }
  }

  private func publishStatuses() {
    var statuses = stateMachine.statuses
    for index in statuses.indices {
      let socketErrors = controlSockets.socketErrors(of: statuses[index].key, statuses[index].kind)
      statuses[index].counters.controlPacketsSent -= socketErrors.sendFailureCount
      statuses[index].socketError = socketErrors.message
      statuses[index].conflictingPort = socketErrors.conflictingPort
    }
    let socketErrorMessages = Dictionary(
      statuses.compactMap { status in status.socketError.map { (status.key, $0) } }
    ) { first, _ in first }
    let hasChanged = socketErrorMessages != self.socketErrorMessages
    self.socketErrorMessages = socketErrorMessages
    daemon.state.withLock { $0.statuses = statuses }
    daemon.eventContinuation.yield(.statuses(statuses, dropped: stateMachine.dropCounts))
    if hasChanged { daemon.socketErrorContinuation.yield() }
  }
}
