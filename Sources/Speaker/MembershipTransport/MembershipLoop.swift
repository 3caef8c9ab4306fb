import LinuxNetwork
import Logging
import Membership
import NIOCore
import NetworkAddresses
import Timekeeping

/// Drives a `Memberlist` on an event loop: passes it datagrams, stream bytes and timers, and performs its actions.
///
/// The member outlives its sockets. A datagram that cannot be sent is dropped, and closed sockets are reopened. While
/// the sockets are closed, other members may declare this member dead.
///
/// The actor's executor is the event loop, so channel handlers and timers can call it synchronously.
actor MembershipLoop {
  /// Receives the events since the last call.
  typealias Observer = @Sendable (MembershipView, [Memberlist.Event]) -> Void

  nonisolated let eventLoop: any EventLoop
  nonisolated var unownedExecutor: UnownedSerialExecutor {
    eventLoop.executor.asUnownedSerialExecutor()
  }

  private let name: String
  private var core: Memberlist?
  /// The system's generator, which is safe for nonces.
  private var generator = SystemRandomNumberGenerator()
  private var sockets: MembershipSockets?
  /// The advertised address, also while the sockets are lost.
  private var address: MemberAddress?
  private var reopening: Scheduled<Void>?
  private var timers: [Memberlist.Timer: Scheduled<Void>] = [:]
  private var firstJoin: FirstJoin
  private var firstJoinTimer: Scheduled<Void>?
  /// The events that have not been passed to the observer yet.
  private var news: [Memberlist.Event] = []
  /// The suspected members in the last published view.
  private var suspects: Set<String> = []
  private var peers: Set<MemberAddress>?
  /// The peers to which this member cannot send.
  private var peersOutOfReach: Set<MemberAddress> = []
  private var names: [String: MemberAddress] = [:]
  private var metadata: [UInt8]?
  private var watchesNodes = false
  private var hasLeft = false
  private var closesAfterLeaving = false
  private var waitingForLeave: [CheckedContinuation<Void, Never>] = []
  private var isClosed = false
  let metrics: MembershipMetrics
  private var log: MembershipLog
  private var signs: SignsOfLife
  private let observer: Observer
  var streams = StreamTable()
  var questions: [OpenQuestion] = []
  var questionPoll: Scheduled<Void>?
  let streamTimeout: Duration

  init(
    _ configuration: MembershipConfiguration, eventLoop: any EventLoop,
    metrics: MembershipMetrics, logger: Logger, observer: @escaping Observer
  ) {
    self.eventLoop = eventLoop
    self.metrics = metrics
    self.observer = observer
    name = configuration.name
    log = MembershipLog(logger: logger)
    signs = SignsOfLife(probeInterval: configuration.parameters.probeInterval)
    streamTimeout = configuration.parameters.streamTimeout
    // A running peer responds within a few round trips.
    firstJoin = FirstJoin(
      timeouts: .init(afterFirstAnswer: .milliseconds(500), total: .seconds(3)))
  }

  // MARK: Lifecycle

  /// Opens the sockets and starts the member. Throws if that fails. ``keepSockets(_:)`` recovers from later failures.
  func start(_ configuration: MembershipConfiguration) async throws(MembershipError) {
    let sockets = try await openSockets(configuration)
    guard !isClosed else { return sockets.close() }
    do {
      core = try Memberlist(configuration.core(at: sockets.advertised))
    } catch {
      sockets.close()
      throw .badConfiguration(error)
    }
    self.sockets = sockets
    address = sockets.advertised
    log.began(at: sockets.advertised)
    perform(core?.start(now: .now, using: &generator))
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
  func keepSockets(_ configuration: MembershipConfiguration) async {
    var configuration = configuration
    configuration.port = address?.port ?? configuration.port
    configuration.advertisedAddress = address.flatMap { IPAddress(bytes: $0.shortestBytes) }
    let backoff = Backoff(initial: .milliseconds(100), cap: .seconds(5))
    var failures = 0
    while !isClosed {
      if let sockets {
        try? await sockets.lost.get()
        guard !isClosed else { return }
        // The remaining socket would block the port.
        sockets.close()
        self.sockets = nil
        failures = 1
        metrics.socketsLost()
        log.lostSockets(now: .now)
      }
      let delay = backoff.delay(afterFailures: failures, using: &generator)
      reopening = eventLoop.scheduleTask(in: TimeAmount(delay)) {}
      try? await reopening?.futureResult.get()
      guard !isClosed else { return }
      do throws(MembershipError) {
        let sockets = try await openSockets(configuration)
        guard !isClosed else { return sockets.close() }
        self.sockets = sockets
        log.began(at: sockets.advertised)
      } catch {
        failures += 1
        log.cannotListen(error, now: .now)
      }
    }
  }

  /// Leaves the cluster. Returns once the leave message has spread, or after a timeout.
  func leave() async {
    guard core != nil, !isClosed, !hasLeft else { return }
    await withCheckedContinuation { continuation in
      waitingForLeave.append(continuation)
      perform(core?.leave(now: .now, using: &generator))
    }
  }

  /// Leaves the cluster, if ``leave()`` has not done so, and closes everything.
  func leaveAndClose() {
    guard core != nil, !hasLeft else { return close() }
    closesAfterLeaving = true
    perform(core?.leave(now: .now, using: &generator))
  }

  /// Closes everything without leaving the cluster.
  func close() {
    guard !isClosed else { return }
    isClosed = true
    finishLeaving()
    firstJoinTimer?.cancel()
    for timer in timers.values { timer.cancel() }
    timers = [:]
    questionPoll?.cancel()
    questions = []
    for channel in streams.removeAll() { channel.close(promise: nil) }
    core = nil
    reopening?.cancel()
    sockets?.close()
  }

  private func finishLeaving() {
    hasLeft = true
    for continuation in waitingForLeave { continuation.resume() }
    waitingForLeave = []
    // Defer the close, because the pending actions still have to be performed.
    if closesAfterLeaving { eventLoop.execute { self.assumeIsolated { $0.close() } } }
  }

  // MARK: Desired state

  func setPeers(_ peers: Set<MemberAddress>, names: [String: MemberAddress]) {
    // The state machine retries missing peers on its own.
    guard let address, core != nil, peers != self.peers || names != self.names else { return }
    self.peers = peers
    self.names = names
    let outOfReach = peers.filter { !$0.isOfSameFamily(as: address) }
    if !outOfReach.isSubset(of: peersOutOfReach) { log.outOfReach(outOfReach) }
    let isNews = outOfReach != peersOutOfReach
    peersOutOfReach = outOfReach
    metrics.peersOutOfReach(outOfReach.count)
    // This must come first, because peers that are already members are reported as joined immediately.
    advanceFirstJoin(firstJoin.begin(peers.subtracting(outOfReach).subtracting([address])))
    perform(core?.setPeers(peers, names: names, now: .now, using: &generator))
    if isNews { publish() }
  }

  func setMetadata(_ metadata: [UInt8]) throws(Memberlist.ConfigurationError) {
    guard core != nil, metadata != self.metadata else { return }
    self.metadata = metadata
    perform(try core?.setMetadata(metadata, now: .now, using: &generator))
    // The state machine reports no event for local metadata, but the metadata is part of the view.
    publish()
  }

  /// See ``MembershipNode/watchNodes(_:)``.
  func watchNodes(_ isOn: Bool) {
    guard core != nil, isOn != watchesNodes else { return }
    watchesNodes = isOn
    perform(core?.watchNodes(isOn, now: .now, using: &generator))
  }

  func setLinkAddresses(_ addresses: [String: Set<MemberAddress>]) {
    core?.setLinkAddresses(addresses)
  }

  func setFastFailover(_ isEnabled: Bool) {
    core?.setFastFailover(isEnabled)
  }

  func setKeys(_ keys: [GossipKey]) {
    core?.setKeys(keys)
  }

  // MARK: Datagrams and timers

  func receive(_ datagram: [UInt8], from sender: MemberAddress) {
    metrics.received(datagram.count)
    signs.noteDatagram(from: sender, now: .now)
    perform(core?.receive(datagram: datagram, from: sender, now: .now, using: &generator))
  }

  func noteAnswer(_ answer: KernelAnswer, to question: KernelQuestion) {
    perform(core?.kernelAnswered(answer, to: question, now: .now, using: &generator))
  }

  private func timerFired(_ timer: Memberlist.Timer) {
    timers[timer] = nil
    readAnswers()
    perform(core?.timerFired(timer, now: .now, using: &generator))
  }

  // MARK: Streams

  /// Registers an inbound stream. Returns nil if there are too many.
  func acceptStream() -> StreamID? {
    guard let (id, actions) = core?.acceptStream(now: .now, using: &generator) else { return nil }
    perform(actions)
    return id
  }

  func receive(_ bytes: [UInt8], on stream: StreamID) {
    perform(core?.receive(bytes, on: stream, now: .now, using: &generator))
  }

  func streamEnded(_ stream: StreamID) {
    _ = streams.remove(stream)
    metrics.streamsOpen(streams.count)
    perform(core?.streamClosed(stream, now: .now, using: &generator))
  }

  // MARK: Actions

  private func perform(_ actions: [Memberlist.Action]?) {
    for action in actions ?? [] { perform(action) }
    // The state machine reports no event when a member refutes a suspicion, but the suspicion is part of the view.
    let isRefuted = suspects.contains { core?.isAlive($0) == true }
    guard !news.isEmpty || isRefuted else { return }
    publish()
  }

  private func perform(_ action: Memberlist.Action) {
    switch action {
    case .send(let bytes, let address): send(bytes, to: address)
    case .openStream(let id, let address, let bytes): open(id, to: address, sending: bytes)
    case .finishStream(let id, let bytes): finish(id, sending: bytes)
    case .closeStream(let id): close(id)
    case .askKernel(let question, let address): ask(question, of: address)
    case .setTimer(let timer, let delay):
      timers[timer]?.cancel()
      timers[timer] = eventLoop.scheduleTask(in: TimeAmount(delay)) {
        self.assumeIsolated { $0.timerFired(timer) }
      }
    case .cancelTimer(let timer): timers.removeValue(forKey: timer)?.cancel()
    case .report(let event): note(event)
    }
  }

  private func send(_ bytes: [UInt8], to address: MemberAddress) {
    guard let datagrams = sockets?.datagrams, datagrams.channel.isActive else {
      return metrics.unsendable()
    }
    do throws(LinuxError) {
      try datagrams.send(bytes, to: address)
      metrics.sent(bytes.count)
    } catch {
      // The protocol tolerates lost datagrams.
      metrics.unsendable()
      log.cannotSend(to: address, error, now: .now)
    }
  }

  private func note(_ event: Memberlist.Event) {
    log.note(event, now: .now)
    signs.note(event, now: .now)
    switch event {
    case .joined, .updated, .left, .suspected, .refuted, .paused, .judged: news.append(event)
    case .peerJoined(let address): advanceFirstJoin(firstJoin.answered(address))
    case .peerFailed(let address, _):
      metrics.joinFailed()
      advanceFirstJoin(firstJoin.failed(address))
    case .ignored(let reason, _): metrics.ignored(reason)
    case .hasLeft: finishLeaving()
    case .conflict, .answersOnlyStreams: break
    }
  }

  // MARK: The first join

  private func advanceFirstJoin(_ step: FirstJoin.Step) {
    switch step {
    case .wait: break
    case .waitAtMost(let delay):
      firstJoinTimer?.cancel()
      firstJoinTimer = eventLoop.scheduleTask(in: TimeAmount(delay)) {
        self.assumeIsolated { $0.advanceFirstJoin($0.firstJoin.timeIsOver()) }
      }
    case .settled:
      firstJoinTimer?.cancel()
      publish()
    }
  }

  private func publish() {
    guard let core else { return }
    let events = news
    news = []
    var view = MembershipView()
    view.members = core.members.sorted { $0.name < $1.name }
    view.verdicts = core.verdicts
    view.earlierDepartures = core.earlierDepartures
    view.lastSigns = signs.last(of: view.members).merging(view.deadNodes) { max($0, $1) }
    view.outOfReach = peersOutOfReach
    view.isSettled = firstJoin.isSettled
    view.healthScore = core.healthScore
    suspects = view.suspects
    metrics.view(view)
    observer(view, events)
  }
}
