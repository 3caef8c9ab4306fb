import BGP
import BGPMessages
import ClusterConfiguration
import KubernetesAPI
import NetworkAddresses
import ServiceLifecycle
import Synchronization
import Timekeeping

@testable import MetalLBSpeaker

/// A fake BGP backend that records what routers should receive. Every peer receives every route immediately.
final class FakeBGPBackend: BGPBackend {
  struct State: Sendable {
    var peers: [PeerSettings] = []
    var routes: [RouteSource: [RouteAnnouncement]] = [:]
    /// The sources whose routes have been marked as draining at any time.
    var drainedSources: Set<RouteSource> = []
    var hasAllRoutes = false
    var hasPartialRoutes = false
    /// The session failure of each peer that is down, keyed by peer name.
    var failures: [String: SessionFailure] = [:]
    var notifications: [String: NotificationMessage] = [:]
    var withheldFamilies: [String: Set<AddressFamily>] = [:]
    /// The BFD state of each peer that uses BFD.
    var isBFDUpByPeer: [String: Bool] = [:]
    var shutdownMode: BGPShutdownMode?
    /// The reason why peers cannot connect to this node, if any.
    var listenError: ListenFailure?
  }

  struct TimeoutError: Error, CustomStringConvertible {
    var state: State
    var description: String { "timed out in state \(state)" }
  }

  let peerReports: AsyncStream<PeerReport>
  private let reportContinuation: AsyncStream<PeerReport>.Continuation
  private let state = Mutex(State())
  private let waiters = Mutex<[AsyncStream<State>.Continuation]>([])
  private let start = ContinuousClock.now

  init() { (peerReports, reportContinuation) = AsyncStream.makeStream() }

  var current: State { state.withLock { $0 } }

  /// Returns the prefixes that are advertised for a Service.
  func prefixes(of service: NamespacedName) -> [String] {
    current.routes[RouteSource(service), default: []].map(\.prefix.description)
  }

  private func update(_ body: (inout State) -> Void) {
    let state = state.withLock { state in
      body(&state)
      return state
    }
    for waiter in waiters.withLock({ $0 }) { waiter.yield(state) }
  }

  /// Waits until the condition holds. Throws after 30 seconds.
  func eventually(_ condition: @escaping @Sendable (State) -> Bool) async throws {
    let (stream, continuation) = AsyncStream<State>.makeStream()
    waiters.withLock { $0.append(continuation) }
    continuation.yield(current)
    let done = try await TimeSource.system.withTimeout(.seconds(30)) {
      for await state in stream where condition(state) { return true }
      return false
    }
    if done != true { throw TimeoutError(state: current) }
  }

  /// Takes a session down, or brings it back up if `failure` is nil.
  ///
  /// - Parameter notification: The NOTIFICATION that the router sent earlier.
  func setSession(
    _ peer: String, failure: SessionFailure?, after notification: NotificationMessage? = nil
  ) {
    update {
      $0.failures[peer] = failure
      $0.notifications[peer] = notification
    }
    if let failure {
      reportContinuation.yield(PeerReport(peer: peer, event: .lost(failure)))
    } else {
      reportContinuation.yield(PeerReport(peer: peer, event: .established(nil)))
      reportContinuation.yield(PeerReport(peer: peer, event: .synchronized))
    }
  }

  /// Simulates a change of a peer's BFD state.
  func setBFDState(of peer: String, isUp: Bool) {
    update { $0.isBFDUpByPeer[peer] = isUp }
    reportContinuation.yield(PeerReport(peer: peer, event: .synchronized))
  }

  /// Simulates a failure to listen, or with nil, its end.
  func simulateListenFailure(_ problem: ListenFailure?) {
    update { $0.listenError = problem }
    for peer in current.peers {
      reportContinuation.yield(PeerReport(peer: peer.name, event: .listenErrorChanged))
    }
  }

  /// Simulates a missing next-hop address for an IP family.
  func simulateMissingNextHop(for family: AddressFamily, peer: String) {
    update { $0.withheldFamilies[peer] = [family] }
    reportContinuation.yield(PeerReport(peer: peer, event: .noNextHop(family)))
  }

  // MARK: BGPBackend

  var backgroundServices: [any ServiceLifecycle.Service] { [] }

  var peers: [PeerStatus] {
    let state = current
    return state.peers.map { peer in
      let failure = state.failures[peer.name]
      var status = PeerStatus(
        name: peer.name, port: peer.port, state: failure == nil ? .established : .active,
        stateChangedAt: start)
      status.lastFailure = failure
      status.isPathUp = state.isBFDUpByPeer[peer.name]
      status.listenError = state.listenError
      status.withheldFamilies = state.withheldFamilies[peer.name] ?? []
      status.lastNotification = state.notifications[peer.name]
      status.failingSince = failure.map { _ in start }
      return status
    }
  }

  func setPeers(_ peers: [ConfiguredPeer], identifier: IPv4Address) {
    let peers = peers.map { PeerSettings($0, identifier: identifier) }
    let old = Set(current.peers.map(\.name))
    update { $0.peers = peers }
    for peer in peers where !old.contains(peer.name) {
      reportContinuation.yield(PeerReport(peer: peer.name, event: .synchronized))
    }
  }

  func setRoutes(_ announcements: [RouteAnnouncement], of source: RouteSource) {
    update {
      $0.routes[source] = announcements.isEmpty ? nil : announcements
      if announcements.first?.attributes.isDraining == true { $0.drainedSources.insert(source) }
    }
  }

  func setNodeAndPoolAddresses(_ ownership: NodeAndPoolAddresses) {}

  func bfdChanged(peer: String, to update: PathChange) {}

  func acceptPartialRoutes() { update { $0.hasPartialRoutes = true } }

  func completeInitialRoutes() { update { $0.hasAllRoutes = true } }

  func peers(receivingRoutesFrom sources: [RouteSource]) -> [RouteSource: Set<String>] {
    let state = current
    let established = Set(state.peers.map(\.name)).subtracting(state.failures.keys)
    return Dictionary(uniqueKeysWithValues: sources.map { ($0, established) })
  }

  func announcedRoutes() -> [String: [AnnouncedRoute]] {
    let state = current
    let sources = state.routes.sorted { $0.key.name < $1.key.name }
    let routes = sources.flatMap { source, announcements in
      announcements.map {
        AnnouncedRoute(prefix: $0.prefix, nextHop: nil, sources: [source])
      }
    }
    let established = state.peers.filter { state.failures[$0.name] == nil }
    return Dictionary(uniqueKeysWithValues: established.map { ($0.name, routes) })
  }

  func shutDown(_ shutdown: BGPShutdownMode, within duration: Duration) {
    update { $0.shutdownMode = $0.shutdownMode ?? shutdown }
  }
}
