import Logging
import Membership
import NIOCore
import Timekeeping

/// Manages the lifecycle and the TCP connections of a member. Its ``MembershipThread`` handles datagrams and timers.
///
/// The actor's executor is the event loop, so channel handlers can call it synchronously.
actor MembershipEventLoop {
  /// An action of the state machine that is performed without the driver's lock, because it can cause further events.
  enum Action {
    case openStream(StreamID, to: MemberAddress, sending: [UInt8])
    case finishStream(StreamID, sending: [UInt8])
    case closeStream(StreamID)
    case finishLeaving
  }

  nonisolated let eventLoop: any EventLoop
  nonisolated var unownedExecutor: UnownedSerialExecutor {
    eventLoop.executor.asUnownedSerialExecutor()
  }

  let metrics: MembershipMetrics
  var streams = StreamTable()
  private var configuration: MembershipConfiguration
  private let thread: MembershipThread
  private let logger: Logger
  private var listener: (any Channel)?
  private var reopenTimer: Scheduled<Void>?
  private var hasLeft = false
  private var closesAfterLeaving = false
  private var leaveWaiters: [CheckedContinuation<Void, Never>] = []
  private var isClosed = false

  init(
    _ configuration: MembershipConfiguration, eventLoop: any EventLoop, thread: MembershipThread,
    metrics: MembershipMetrics, logger: Logger
  ) {
    self.configuration = configuration
    self.eventLoop = eventLoop
    self.thread = thread
    self.metrics = metrics
    self.logger = logger
  }

  var streamTimeout: Duration { configuration.parameters.streamTimeout }

  // MARK: Lifecycle

  /// Opens the sockets and starts the member. Throws a ``MembershipError`` if that fails.
  func start(observer: @escaping MembershipDriver.Observer) async throws {
    let sockets = try await MembershipSockets.bind(configuration, on: eventLoop) { channel in
      self.assumeIsolated { $0.accept(channel) }
    }
    listener = sockets.tcpListener
    configuration.port = sockets.advertisedMemberAddress.port
    do {
      try thread.start { [configuration, metrics, logger] in
        try MembershipDriver(
          configuration, sockets: sockets, metrics: metrics, logger: logger, observer: observer)
      }
    } catch let error as MembershipStateMachine.ConfigurationError {
      throw MembershipError.invalidConfiguration(error)
    }
  }

  /// Runs the member until it is closed or the task is canceled.
  func run() async throws {
    try await withThrowingDiscardingTaskGroup { group in
      group.addTask { await self.maintainListener() }
      defer { close() }
      try await thread.run {
        self.eventLoop.execute { self.assumeIsolated { $0.performPendingActions() } }
      }
    }
  }

  /// Reopens the TCP socket with backoff whenever it is lost, until ``close()`` is called.
  private func maintainListener() async {
    let backoff = Backoff(initial: .milliseconds(100), cap: .seconds(5))
    var generator = SystemRandomNumberGenerator()
    var eventLogger = MembershipEventLogger(logger: logger)
    var failures = 0
    while !isClosed {
      if let listener {
        try? await listener.closeFuture.get()
        guard !isClosed else { return }
        self.listener = nil
        failures = 1
        metrics.recordSocketLoss()
        eventLogger.logListenerClosed()
      }
      let delay = backoff.delay(afterFailures: failures, using: &generator)
      reopenTimer = eventLoop.scheduleTask(in: TimeAmount(delay)) {}
      try? await reopenTimer?.futureResult.get()
      guard !isClosed else { return }
      do {
        let listener = try await MembershipSockets.listen(configuration, on: eventLoop) { channel in
          self.assumeIsolated { $0.accept(channel) }
        }
        guard !isClosed else { return listener.close(promise: nil) }
        self.listener = listener
        logger.info("reopened the memberlist TCP socket")
      } catch {
        failures += 1
        eventLogger.logListenFailure(
          .bindFailed(address: configuration.bindAddress, port: configuration.port, cause: error))
      }
    }
  }

  /// Leaves the cluster. Returns once the leave message has propagated, or after a timeout.
  func leave() async {
    guard !isClosed, !hasLeft else { return }
    await withCheckedContinuation { continuation in
      leaveWaiters.append(continuation)
      update { $0.leave() }
    }
  }

  /// Leaves the cluster, if ``leave()`` has not done so, and closes everything.
  func leaveAndClose() {
    guard !hasLeft else { return close() }
    closesAfterLeaving = true
    update { $0.leave() }
  }

  /// Closes everything without leaving the cluster.
  func close() {
    guard !isClosed else { return }
    isClosed = true
    finishLeaving()
    thread.stop()
    for channel in streams.removeAll() { channel.close(promise: nil) }
    reopenTimer?.cancel()
    listener?.close(promise: nil)
  }

  private func finishLeaving() {
    hasLeft = true
    for continuation in leaveWaiters { continuation.resume() }
    leaveWaiters = []
    // Defer the close, because the pending actions still have to be performed.
    if closesAfterLeaving { eventLoop.execute { self.assumeIsolated { $0.close() } } }
  }

  // MARK: Events and actions

  /// Passes an event to the driver, and performs the resulting actions. Returns nil if the member is not running.
  @discardableResult
  func update<Value: Sendable>(_ body: @Sendable (MembershipDriver) -> Value) -> Value? {
    defer { performPendingActions() }
    return thread.update(body)
  }

  private func performPendingActions() {
    // Taking one action at a time keeps their order when an action reenters this method.
    while let action = thread.takeEventLoopAction() {
      switch action {
      case .openStream(let id, let address, let bytes): open(id, to: address, sending: bytes)
      case .finishStream(let id, let bytes): finish(id, sending: bytes)
      case .closeStream(let id): close(id)
      case .finishLeaving: finishLeaving()
      }
    }
  }
}
