import BFD
import LinuxNetwork
import NetworkAddresses
import Synchronization

/// The thread of a ``BFDDaemon``, which owns the sessions and their sockets.
///
/// It blocks only to wait for packets, requests and the next deadline. ``BFDObserver`` writes the logs and metrics.
final class BFDLoop {
  private let daemon: BFDDaemon
  private let poller: Poller
  private var table = SessionTable()
  private var sockets = ControlSockets()
  private var echoes = EchoLinks()
  private var generator = SystemRandomNumberGenerator()
  private var actions: [Action] = []
  private var settings: [SessionSettings] = []
  private var nextUpkeep: ContinuousClock.Instant
  private var problems: [SessionKey: String] = [:]

  private static let signalToken = UInt64.max
  private static let upkeepInterval = Duration.seconds(1)

  init(_ daemon: BFDDaemon) throws(LinuxError) {
    self.daemon = daemon
    poller = try Poller()
    nextUpkeep = ContinuousClock.now
    try poller.add(daemon.signal.descriptor, token: Self.signalToken)
  }

  func run() throws(LinuxError) {
    if daemon.configuration.isRealTime { requestRealTime() }
    var buffers = ReceiveBuffers()
    var tokens: [UInt64] = []
    while takeOrders() {
      let deadline = min(table.deadline ?? nextUpkeep, nextUpkeep)
      try poller.wait(timeout: deadline - ContinuousClock.now, into: &tokens)
      // Read pending packets before running timers, so that a delay on a busy host is not mistaken for a failure of the
      // peer.
      let now = ContinuousClock.now
      try poller.wait(timeout: .zero, into: &tokens)
      for token in tokens { read(token, &buffers) }
      table.advance(now: now, using: &generator, into: &actions)
      perform()
      if now >= nextUpkeep { keepUp(now) }
    }
  }

  private func requestRealTime() {
    do throws(LinuxError) {
      try NetworkThread.requestRealTime()
    } catch {
      daemon.observationContinuation.yield(.missingRight("\(error)"))
    }
  }

  // MARK: Requests

  /// Applies pending requests. Returns whether the thread should keep running.
  private func takeOrders() -> Bool {
    let (new, ending) = daemon.state.withLock { state in
      defer { state.settings = nil }
      return (state.settings, state.ending)
    }
    if ending == .silent || daemon.signal.isStopped { return false }
    let now = ContinuousClock.now
    if ending == .adminDown {
      table.end(now: now, using: &generator, into: &actions)
      perform()
      return !table.isEmpty
    }
    guard let new else { return true }
    settings = new.map(adapted)
    keepUp(now)
    table.setSessions(settings, now: now, using: &generator, into: &actions)
    perform()
    publish()
    return true
  }

  /// Allows the peer to send echo packets only if IP forwarding is enabled, because the kernel loops them back.
  private func adapted(_ settings: SessionSettings) -> SessionSettings {
    var settings = settings
    let parameter =
      settings.key.peer.family == .ipv4
      ? "net/ipv4/ip_forward" : "net/ipv6/conf/all/forwarding"
    settings.returnsEchoes = (try? KernelParameter.integer(parameter)) == 1
    return settings
  }

  /// Opens missing sockets, as interfaces and ports may appear late, and publishes the states.
  private func keepUp(_ now: ContinuousClock.Instant) {
    nextUpkeep = now + Self.upkeepInterval
    var interfaces: [String: Int32] = [:]
    for name in Set(settings.compactMap(\.key.interface)) {
      interfaces[name] = NetworkInterface.index(of: name)
    }
    table.setInterfaces(interfaces)
    sockets.listen(
      for: settings.map(\.key), portDelay: daemon.configuration.portDelay, now: now, poller)
    echoes.closeUnused(poller)
    publish()
  }

  // MARK: Packets

  private struct ReceiveBuffers: ~Copyable {
    var datagrams = ReceivedDatagrams()
    var frames = ReceivedFrames()
  }

  private func read(_ token: UInt64, _ buffers: inout ReceiveBuffers) {
    if token == Self.signalToken {
      daemon.signal.clear()
    } else if let listener = sockets.listener(token) {
      readControlPackets(listener, &buffers.datagrams)
    } else {
      echoes.receive(token, &buffers.frames) { session in
        table.receivedEcho(session: session, now: ContinuousClock.now)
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
        // The socket reports this error once, when an interface goes down.
        return
      }
      let now = ContinuousClock.now
      for index in 0..<received.count {
        guard let origin = received.origin(index) else { continue }
        let arrival = SessionTable.Arrival(
          source: origin.source.address, destination: origin.destination,
          kind: listener.key.kind, interface: origin.interface, timeToLive: origin.timeToLive,
          vrf: listener.key.vrf)
        table.receive(
          received.bytes(index), arrival, now: now, using: &generator, into: &actions)
      }
    } while received.isFull
  }

  // MARK: Actions

  private func perform() {
    guard !actions.isEmpty else { return }
    var reports: [SessionTransition] = []
    for action in actions {
      switch action {
      case .send(let packet, let session, let kind):
        sockets.send(packet, session: session, key: table.key(of: session), kind: kind)
      case .sendEcho(let session):
        if let key = table.key(of: session), let interface = table.interface(of: session),
          echoes.send(session: session, to: key.peer, interface: interface, poller)
        {
          continue
        }
        table.couldNotEcho(session: session)
      case .report(let report):
        reports.append(report)
      case .close(let session):
        sockets.close(session)
      }
    }
    actions.removeAll(keepingCapacity: true)
    guard !reports.isEmpty else { return }
    // The states are published first, so that they match the reports.
    publish()
    for report in reports {
      daemon.reportContinuation.yield(report)
      daemon.observationContinuation.yield(.report(report))
    }
  }

  private func publish() {
    var statuses = table.statuses
    for index in statuses.indices {
      let faults = sockets.faults(of: statuses[index].key, statuses[index].kind)
      statuses[index].counters.controlPacketsSent -= faults.count
      statuses[index].problem = faults.problem
      statuses[index].takenPort = faults.takenPort
    }
    let problems = Dictionary(
      statuses.compactMap { status in status.problem.map { (status.key, $0) } }
    ) { first, _ in first }
    let isNews = problems != self.problems
    self.problems = problems
    daemon.state.withLock { $0.statuses = statuses }
    daemon.observationContinuation.yield(.statuses(statuses, dropped: table.dropped))
    if isNews { daemon.problemContinuation.yield() }
  }
}
