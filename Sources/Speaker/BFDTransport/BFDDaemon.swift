package import BFD
package import LinuxNetwork
package import Logging
package import Metrics
import ServiceLifecycle
import Synchronization

/// Monitors the paths to peers with BFD and reports when they fail.
///
/// `BFDStateMachine` implements the protocol. A dedicated thread, ``BFDEventLoop``, owns the state machine and all
/// sockets, so that no other work in the process delays a packet. Callers store their requests under a lock and wake
/// the thread. The thread runs only while there are sessions.
package final class BFDDaemon: Service {
  package struct Configuration: Sendable {
    /// The network namespace of the sessions. Defaults to the namespace of the process.
    package var namespace: NetworkNamespace?
    /// Whether to request real-time scheduling for the BFD thread. Without the SYS_NICE capability, the thread runs
    /// at normal priority.
    package var usesRealTimeScheduling = false
    /// How long a port must stay free before the daemon binds it. Applies only after a port conflict with another
    /// process.
    package var portReuseDelay = Duration.seconds(10)

    package init() {}
  }

  /// Specifies whether the daemon notifies its peers when it shuts down.
  package enum ShutdownMode: Hashable, Sendable {
    /// Each peer is sent AdminDown three times within 100 ms.
    case adminDown
    /// No further packets are sent.
    case silent
  }

  struct State {
    /// The pending settings, or nil once the thread has applied them.
    var pendingSettings: [SessionSettings]?
    var shutdownMode: ShutdownMode?
    var statuses: [SessionStatus] = []
    var isRunning = false
    /// The callers that are waiting for the thread to exit.
    var waiters: [CheckedContinuation<Void, Never>] = []
  }

  let state = Mutex(State())
  let signal: ThreadSignal
  let configuration: Configuration
  private let logger: Logger
  private let metricsFactory: any MetricsFactory
  let transitionContinuation: AsyncStream<SessionTransition>.Continuation
  let eventContinuation: AsyncStream<BFDEvent>.Continuation
  private let events: AsyncStream<BFDEvent>
  /// Yields when the sessions have been set, and finishes at shutdown.
  private let requests = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
  let socketErrorContinuation: AsyncStream<Void>.Continuation

  /// Yields when a local socket fails or recovers. ``statuses`` has the details.
  ///
  /// The stream supports one consumer and finishes when ``run()`` returns.
  package let socketErrorChanges: AsyncStream<Void>

  /// Yields a transition whenever a session comes up or goes down.
  ///
  /// The stream supports one consumer and finishes when ``run()`` returns. It drops the oldest transitions if the
  /// consumer falls more than 4096 transitions behind. ``statuses`` always has the current state.
  package let transitions: AsyncStream<SessionTransition>

  /// Creates the daemon. Throws if the process is out of file descriptors.
  package init(
    configuration: Configuration = Configuration(), logger: Logger,
    metricsFactory: any MetricsFactory
  ) throws(LinuxError) {
    self.configuration = configuration
    self.logger = logger
    self.metricsFactory = metricsFactory
    signal = try ThreadSignal()
    (transitions, transitionContinuation) = AsyncStream.makeStream(
      bufferingPolicy: .bufferingNewest(4096))
    (socketErrorChanges, socketErrorContinuation) = AsyncStream.makeStream(
      bufferingPolicy: .bufferingNewest(1))
    (events, eventContinuation) = AsyncStream.makeStream(
      bufferingPolicy: .bufferingNewest(1024))
  }

  /// Replaces the settings of all sessions.
  ///
  /// A session with the same key and kind keeps its state, even if its intervals change. Peers of removed sessions are
  /// sent AdminDown, after which most routers also close the BGP session.
  package func setSessions(_ sessions: [SessionSettings]) {
    state.withLock { $0.pendingSettings = sessions }
    requests.continuation.yield()
    signal.wake()
  }

  /// Sets the unnumbered peers. Their metrics exist even while they have no session because their address is unknown.
  package func setUnnumberedPeers(_ peers: Set<BFDMetricLabels>) {
    eventContinuation.yield(.unnumberedPeers(peers))
  }

  /// The status of all sessions, sorted by peer. It is at most one second old.
  package var statuses: [SessionStatus] { state.withLock { $0.statuses } }

  /// Shuts down all sessions and waits for ``run()`` to return. A later call to ``run()`` returns immediately.
  ///
  /// With BGP graceful restart, close the BGP connection first. Routers that receive AdminDown before the FIN drop the
  /// routes.
  package func shutDown(_ shutdownMode: ShutdownMode) async {
    await withCheckedContinuation { continuation in
      let isRunning = state.withLock { state in
        state.shutdownMode = state.shutdownMode ?? shutdownMode
        if state.isRunning { state.waiters.append(continuation) }
        return state.isRunning
      }
      requests.continuation.finish()
      if isRunning { signal.wake() } else { continuation.resume() }
    }
  }

  /// Runs until ``shutDown(_:)`` is called, the task is canceled, or a graceful shutdown is triggered. A graceful
  /// shutdown sends AdminDown to the peers. Call this method only once.
  ///
  /// Throws only if the thread cannot start. Socket errors are counted and do not stop the daemon.
  package func run() async throws {
    state.withLock { $0.isRunning = true }
    defer { finish() }
    try await withGracefulShutdownHandler {
      try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask { [self] in
          defer { eventContinuation.finish() }
          for await _ in requests.stream where needsThread {
            try await NetworkThread.run(
              name: "bfd", in: configuration.namespace, signal: signal
            ) { try BFDEventLoop(self).run() }
          }
        }
        group.addTask { [self] in
          var recorder = BFDEventRecorder(logger: logger, metricsFactory: metricsFactory)
          for await event in events { recorder.handle(event) }
        }
        try await group.waitForAll()
      }
    } onGracefulShutdown: { [self] in
      state.withLock { $0.shutdownMode = $0.shutdownMode ?? .adminDown }
      requests.continuation.finish()
      signal.wake()
    }
  }

  private var needsThread: Bool {
    state.withLock { $0.shutdownMode == nil && $0.pendingSettings?.isEmpty == false }
  }

  private func finish() {
    transitionContinuation.finish()
    socketErrorContinuation.finish()
    let waiters = state.withLock { state in
      state.isRunning = false
      defer { state.waiters = [] }
      return state.waiters
    }
    for waiter in waiters { waiter.resume() }
  }
}
