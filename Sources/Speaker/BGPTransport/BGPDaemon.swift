package import BGP
package import CoreMetrics
package import LinuxNetwork
package import Logging
import NIOCore
import NIOPosix
import NetworkAddresses
import ServiceLifecycle
import Synchronization

/// Announces routes to routers over BGP.
///
/// All sessions live on one event loop of their own. Every call returns at once, and no peer waits for another: for a slow
/// peer, the daemon keeps a list of changed prefixes.
///
/// ```
/// setPeers, setRoutes …            at any time, also before run()
/// completeInitialRoutes            once all sources have been named after the start of the process
/// end(.restart | .drain | .goodbye)
/// ```
package final class BGPDaemon: ServiceLifecycle.Service {
  package struct Configuration: Sendable {
    /// The port on which the daemon listens while a peer may connect. Nil never listens.
    package var listeningPort: UInt16? = 179
    /// The network namespace of all sockets; nil for the process's own.
    package var namespace: NetworkNamespace?
    /// Daemons with the same name exclude each other, as they would end each other's sessions.
    package var lockName: String? = "metallb-bgp"
    /// The station that gets a copy of all routes (BMP, RFC 7854). Nil for none.
    package var monitoringStation: MonitoringStation?

    package init() {}
  }

  /// The changes that the event loop has not taken yet.
  private struct Wishes {
    var peers: [PeerSettings]?
    var mobility: AddressMobility?
    var routes: [(source: RouteSource, announcements: [RouteAnnouncement])] = []
    var hasAllRoutes = false
    var pathChanges: [(peer: String, change: PathChange)] = []
    /// The delay with which the event loop was asked to take them; nil if it was not.
    var delay: TimeAmount?
    var loop: BGPLoop?
    /// Until ``completeInitialRoutes()``.
    var isStarting = true
  }

  /// The time for which routes are collected at a start. Thousands come one by one then, and each would be an UPDATE of its own.
  private static let initialBatchTime = TimeAmount.milliseconds(20)

  /// The events of peers, for one consumer. A slow consumer loses the oldest; ``peers`` always has the present state.
  package let reports: AsyncStream<PeerReport>
  private let reporting: AsyncStream<PeerReport>.Continuation
  private let configuration: Configuration
  private let metrics: any MetricsFactory
  private let logger: Logger
  private let wishes = Mutex(Wishes())
  private let statuses = Mutex<[PeerStatus]>([])

  package init(
    _ configuration: Configuration = Configuration(), metrics: any MetricsFactory, logger: Logger
  ) {
    self.configuration = configuration
    self.metrics = metrics
    self.logger = logger
    (reports, reporting) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1024))
  }

  /// All peers, sorted by name. States are up to date, counters may be a quarter of a second old.
  package var peers: [PeerStatus] { statuses.withLock { $0 } }

  // MARK: Wishes

  /// Replaces the settings of all peers. Sessions of removed peers end. Of the others, only those reconnect whose
  /// connection or OPEN changes.
  package func setPeers(_ peers: [PeerSettings]) {
    wish { $0.peers = peers }
  }

  /// Sets which addresses belong to this node and which may move, for the choice of next hops.
  package func setAddressMobility(_ mobility: AddressMobility) {
    wish { $0.mobility = mobility }
  }

  /// Replaces all routes of a source; an empty list withdraws them.
  package func setRoutes(_ announcements: [RouteAnnouncement], of source: RouteSource) {
    wish(delayAtStart: Self.initialBatchTime) { $0.routes.append((source, announcements)) }
  }

  /// Notes that the routes of every source are known. Each router then gets End-of-RIB, also without routes, and drops
  /// the stale routes of the previous process.
  package func completeInitialRoutes() {
    wish { ($0.hasAllRoutes, $0.isStarting) = (true, false) }
  }

  /// Handles a change of a BFD session. Down ends the BGP session; up only starts the next attempt to connect at once. A
  /// session that the other side disabled (AdminDown) is not down.
  package func bfdChanged(peer: String, to change: PathChange) {
    wish { $0.pathChanges.append((peer, change)) }
  }

  /// Records a change. The event loop takes all recorded changes together.
  private func wish(delayAtStart: TimeAmount = .zero, _ change: (inout Wishes) -> Void) {
    let call: (BGPLoop, TimeAmount)? = wishes.withLock { wishes in
      change(&wishes)
      let delay = wishes.isStarting ? delayAtStart : .zero
      guard let loop = wishes.loop, wishes.delay.map({ delay < $0 }) ?? true else { return nil }
      wishes.delay = delay
      return (loop, delay)
    }
    guard let (loop, delay) = call else { return }
    loop.eventLoop.scheduleTask(in: delay) { loop.assumeIsolated { self.grant($0) } }
  }

  /// The loop, once it has taken all changes so far; nil while it does not run.
  private func updatedLoop() async -> BGPLoop? {
    guard let loop = wishes.withLock(\.loop) else { return nil }
    await grant(loop)
    return loop
  }

  private func grant(_ loop: isolated BGPLoop) {
    let new = wishes.withLock { wishes in
      defer { wishes = Wishes(loop: wishes.loop, isStarting: wishes.isStarting) }
      return wishes
    }
    if let mobility = new.mobility { loop.setAddressMobility(mobility) }
    if let peers = new.peers { loop.setPeers(peers) }
    if !new.routes.isEmpty { loop.setRoutes(new.routes) }
    if new.hasAllRoutes { loop.completeInitialRoutes() }
    for (peer, change) in new.pathChanges { loop.bfdChanged(peer: peer, to: change) }
  }

  // MARK: Answers

  /// The peers that have at least one route of each source.
  package func peers(announcing sources: [RouteSource]) async -> [RouteSource: Set<String>] {
    await updatedLoop()?.peers(announcing: sources) ?? [:]
  }

  /// The routes that each peer has from us, by its name.
  package func announcedRoutes() async -> [String: [AnnouncedRoute]] {
    await updatedLoop()?.announcedRoutes ?? [:]
  }

  /// Ends all sessions in one of three ways, and begins no new ones. Returns when that is done, or the time is up.
  ///
  /// BFD must not end before this returns: some routers drop the routes that they keep for us when BFD ends before the
  /// connection.
  package func end(_ ending: BGPShutdown, within duration: Duration) async {
    await updatedLoop()?.end(ending, within: duration)
  }

  // MARK: Life

  /// Holds the sessions until graceful shutdown. Sessions that ``end(_:within:)`` has not ended then end as for a restart.
  ///
  /// Throws when the network namespace cannot be entered.
  package func run() async throws {
    // A new thread inherits the namespace of the thread that starts it.
    let group = try await NetworkThread.run(name: "bgp", in: configuration.namespace) {
      MultiThreadedEventLoopGroup(numberOfThreads: 1)
    }
    let discovery = try LinkRouterDiscovery(namespace: configuration.namespace)
    let addresses = try InterfaceWatch(namespace: configuration.namespace)
    let loop = BGPLoop(
      eventLoop: group.next(), discovery: discovery, metrics: metrics, logger: logger
    ) { [self] peers, news in
      statuses.withLock { $0 = peers }
      for report in news { reporting.yield(report) }
    }
    await loop.open(configuration)
    wish { $0.loop = loop }
    await withTaskGroup { tasks in
      tasks.addTask { await loop.findRouters() }
      tasks.addTask { await loop.followAddresses(addresses) }
      // Throws when the task is cancelled, which ends the sessions in the same way.
      try? await gracefulShutdown()
      await loop.end(.restart, within: Self.endingTime)
      await loop.close()
      tasks.cancelAll()
    }
    wishes.withLock { $0.loop = nil }
    reporting.finish()
    try await group.shutdownGracefully()
  }

  /// For the last bytes to leave.
  private static let endingTime = Duration.seconds(1)
}
