package import BGP
package import CoreMetrics
package import LinuxNetwork
package import Logging
import NIOCore
import NIOPosix
import NetworkAddresses
import ServiceLifecycle
import Synchronization
import Timekeeping

/// Advertises routes to routers over BGP.
///
/// All sessions run on one dedicated event loop, and setters return immediately. A slow peer never blocks other
/// peers: instead of waiting, the daemon records which prefixes have changed for the slow peer. The event loop starts
/// when the first peer is set.
///
/// ```
/// setPeers, setRoutes …            at any time, even before run()
/// completeInitialRoutes            after startup, once the routes of all sources have been set
/// shutDown                         for a restart, a drain or a withdrawal
/// ```
package final class BGPDaemon: ServiceLifecycle.Service {
  package struct Configuration: Sendable {
    /// The listening port, or nil to disable listening. The port is open only while a peer is allowed to connect.
    package var listeningPort: UInt16? = 179
    /// The network namespace for all sockets, or nil to use the namespace of the process.
    package var namespace: NetworkNamespace?
    /// The name of a lock that keeps two daemons from running at once, since they would reset each other's sessions.
    package var lockName: String? = "metallb-bgp"

    package init() {}
  }

  /// The changes that the event loop has not applied yet.
  private struct DesiredState {
    var peers: [PeerSettings]?
    var nodeAndPoolAddresses: NodeAndPoolAddresses?
    var routes = PendingRoutes()
    var hasAllRoutes = false
    var pathChanges: [(peer: String, change: PathChange)] = []
    /// The delay of the scheduled task that applies the changes, or nil if no task is scheduled.
    var scheduledDelay: TimeAmount?
    var loop: BGPEventLoop?
    /// True until ``completeInitialRoutes()`` is called.
    var isStarting = true
    /// Whether the daemon was shut down before its event loop started. It then ignores all peers.
    var isCanceled = false
  }

  /// The delay for batching route changes during startup. Thousands of routes arrive one by one at startup, and
  /// without batching each would need a separate UPDATE.
  private static let startupBatchDelay = TimeAmount.milliseconds(20)

  /// The peer events, for a single consumer. A slow consumer loses the oldest events, but ``peers`` is always current.
  package let peerReports: AsyncStream<PeerReport>
  private let reportContinuation: AsyncStream<PeerReport>.Continuation
  private let configuration: Configuration
  private let metrics: any MetricsFactory
  private let logger: Logger
  private let desiredState = Mutex(DesiredState())
  private let hasPeers = Latch()
  private let statuses = Mutex<[PeerStatus]>([])

  package init(
    _ configuration: Configuration = Configuration(), metrics: any MetricsFactory, logger: Logger
  ) {
    self.configuration = configuration
    self.metrics = metrics
    self.logger = logger
    (peerReports, reportContinuation) = AsyncStream.makeStream(
      bufferingPolicy: .bufferingNewest(1024))
  }

  /// All peers, sorted by name. Session states are current, but counters may be up to 250 ms old.
  package var peers: [PeerStatus] { statuses.withLock { $0 } }

  // MARK: Desired state

  /// Replaces the settings of all peers. Sessions of removed peers are closed. Other sessions are reset only if the
  /// change affects their connection or OPEN.
  package func setPeers(_ peers: [PeerSettings]) {
    updateDesiredState { $0.peers = $0.isCanceled ? nil : peers }
    if !peers.isEmpty { hasPeers.open() }
  }

  /// Sets the node's addresses and the pool ranges, which are used to select next hops.
  package func setNodeAndPoolAddresses(_ nodeAndPoolAddresses: NodeAndPoolAddresses) {
    updateDesiredState { $0.nodeAndPoolAddresses = nodeAndPoolAddresses }
  }

  /// Replaces all routes of a source; an empty list withdraws them.
  package func setRoutes(_ announcements: [RouteAnnouncement], of source: RouteSource) {
    updateDesiredState(startupDelay: Self.startupBatchDelay) {
      if $0.loop == nil, announcements.isEmpty {
        $0.routes.remove(source)
      } else {
        $0.routes.set(announcements, of: source)
      }
    }
  }

  /// Records that the routes of every source have been set. Each router then receives End-of-RIB, even if there are no
  /// routes, and drops the stale routes of the previous process.
  package func completeInitialRoutes() {
    updateDesiredState { ($0.hasAllRoutes, $0.isStarting) = (true, false) }
  }

  /// Handles a BFD state change. `down` closes the BGP session, and `up` triggers an immediate connection attempt. A
  /// BFD session that the peer disabled (AdminDown) does not count as down.
  package func bfdChanged(peer: String, to change: PathChange) {
    updateDesiredState { $0.pathChanges.append((peer, change)) }
  }

  /// Records a change. The event loop applies all recorded changes together.
  private func updateDesiredState(
    startupDelay: TimeAmount = .zero, _ change: (inout DesiredState) -> Void
  ) {
    let call: (BGPEventLoop, TimeAmount)? = desiredState.withLock { desiredState in
      change(&desiredState)
      let delay = desiredState.isStarting ? startupDelay : .zero
      guard let loop = desiredState.loop, desiredState.scheduledDelay.map({ delay < $0 }) ?? true
      else {
        return nil
      }
      desiredState.scheduledDelay = delay
      return (loop, delay)
    }
    guard let (loop, delay) = call else { return }
    loop.eventLoop.scheduleTask(in: delay) {
      loop.assumeIsolated { self.applyDesiredState(to: $0) }
    }
  }

  /// Applies all pending changes and returns the loop, or nil if the loop is not running.
  private func applyPendingChanges() async -> BGPEventLoop? {
    guard let loop = desiredState.withLock(\.loop) else { return nil }
    await applyDesiredState(to: loop)
    return loop
  }

  private func applyDesiredState(to loop: isolated BGPEventLoop) {
    let new = desiredState.withLock { desiredState in
      defer {
        desiredState = DesiredState(
          loop: desiredState.loop, isStarting: desiredState.isStarting,
          isCanceled: desiredState.isCanceled)
      }
      return desiredState
    }
    if let nodeAndPoolAddresses = new.nodeAndPoolAddresses {
      loop.setNodeAndPoolAddresses(nodeAndPoolAddresses)
    }
    if let peers = new.peers { loop.setPeers(peers) }
    if !new.routes.changes.isEmpty { loop.dispatch { $0.setRoutes(new.routes.changes, now: $1) } }
    if new.hasAllRoutes { loop.dispatch { $0.completeInitialRoutes(now: $1) } }
    for (peer, change) in new.pathChanges {
      loop.dispatch { $0.bfdChanged(peer: peer, to: change, now: $1) }
    }
  }

  // MARK: Queries

  /// Returns peer names, keyed by source. A peer is listed if it receives at least one of the source's routes.
  package func peers(receivingRoutesFrom sources: [RouteSource]) async -> [RouteSource: Set<String>]
  {
    await applyPendingChanges()?.peers(receivingRoutesFrom: sources) ?? [:]
  }

  /// Returns the advertised routes, keyed by peer name.
  package func announcedRoutes() async -> [String: [AnnouncedRoute]] {
    await applyPendingChanges()?.stateMachine.announcedRoutes ?? [:]
  }

  /// Closes all sessions and stops opening new ones. Returns when they are closed or `duration` has elapsed.
  ///
  /// BFD must keep running until this method returns. Some routers drop the routes that they would otherwise retain if
  /// BFD stops before the connection is closed.
  package func shutDown(_ mode: BGPShutdownMode, within duration: Duration) async {
    desiredState.withLock { if $0.loop == nil { ($0.isCanceled, $0.peers) = (true, nil) } }
    await applyPendingChanges()?.shutDown(mode, within: duration)
  }

  // MARK: Lifecycle

  /// Runs the sessions until graceful shutdown, then closes any that are still open, using `BGPShutdownMode.restart`.
  ///
  /// Throws if the network namespace cannot be entered.
  package func run() async throws {
    defer { reportContinuation.finish() }
    do { try await cancelWhenGracefulShutdown { [hasPeers] in try await hasPeers.wait() } } catch {
      return
    }
    // A new thread inherits the namespace of the thread that starts it.
    let group = try await NetworkThread.run(name: "bgp", in: configuration.namespace) {
      MultiThreadedEventLoopGroup(numberOfThreads: 1)
    }
    let loop = BGPEventLoop(eventLoop: group.next(), metrics: metrics, logger: logger) {
      [self] peers, events in
      statuses.withLock { $0 = peers }
      for report in events { reportContinuation.yield(report) }
    }
    await loop.start(with: configuration)
    updateDesiredState { $0.loop = loop }
    await withTaskGroup { tasks in
      tasks.addTask { await loop.discoveryDemand.run { await loop.discoverRouters() } }
      tasks.addTask { await loop.addressDemand.run { await loop.watchAddresses() } }
      // This throws if the task is canceled. Cancellation closes the sessions just as a graceful shutdown does.
      try? await gracefulShutdown()
      await loop.shutDown(.restart, within: Self.shutdownTimeout)
      await loop.close()
      tasks.cancelAll()
    }
    desiredState.withLock { $0.loop = nil }
    try await group.shutdownGracefully()
  }

  /// The timeout for sending buffered data at shutdown.
  private static let shutdownTimeout = Duration.seconds(1)
}
