import BGP
import ClusterConfiguration
import ConfigurationWatch
import ControllerRuntime
import FRR
import KubernetesAPI
import Logging
import NetworkAddresses
import ServiceLifecycle
import Synchronization
import Timekeeping

/// A BGP backend that collects peers and routes and applies them to FRR as one configuration.
///
/// ```
/// setPeers, setRoutes, extras ─▶ Key.configuration ─▶ IntegratedConfiguration ─▶ FRRInstance ─▶ FRR ─▶ routers
///              reports, peers ◀─ FRRSessionTracker ◀─ Key.sessions ◀─────────────────────┘
/// ```
///
/// FRR keeps its configuration while no speaker is running. A new speaker therefore waits until its first configuration
/// is complete before applying it, so that sessions stay up. If part of it is missing, an
/// `InheritedConfiguration` stands in for that part.
final class FRRReconciler: Reconciler, BGPBackend {
  enum Key: Hashable, Sendable {
    /// The desired configuration may have changed, or a retry is due.
    case configuration
    /// The configuration must be reapplied, because FRR may have lost it or reported a new result for it.
    case resync
    /// The sessions may have changed.
    case sessions
  }

  struct State {
    /// The peers, or nil until they have been set. Applying a configuration without them would make FRR close its
    /// sessions.
    var peers: [ConfiguredPeer]?
    var routerID: IPv4Address?
    var routes: AppliedRoutes.Routes = [:]
    var hasInitialRoutes = false
    /// Whether the routes are as complete as the readable part of the configuration permits.
    var hasPartialRoutes = false
    /// The previous speaker's configuration, while the routes are only partial.
    var inherited: InheritedConfiguration?
    var shutdownMode: BGPShutdownMode?

    /// The last configuration that FRR accepted. Nil when FRR may have lost it.
    var appliedConfiguration: IntegratedConfiguration?
    /// The number of resyncs so far, used to detect a resync that arrives while a configuration is being applied.
    var resyncCount = 0
    var appliedRoutes = AppliedRoutes()
    /// The time of the last attempt to apply a configuration.
    var lastApplyTime: ContinuousClock.Instant?
    var unresponsiveSince: ContinuousClock.Instant?
    var problems: [ConfigurationProblem] = []
    var warnings: [ConfigurationWarning] = []
    /// The last error, and the Services that have received an event about it.
    var reportedError: (message: String, services: Set<RouteSource>)?

    /// The sessions as FRR reports them, or nil if they are unknown.
    var sessions: [FRRSessionState]?
    var sessionTracker = FRRSessionTracker()

    var establishedPeers: [ConfiguredPeer] {
      let names = Set(sessionTracker.peers.filter { $0.state == .established }.map(\.name))
      return (peers ?? []).filter { names.contains($0.name) }
    }
  }

  let queue: WorkQueue<Key>
  /// The second worker keeps the sessions up to date during a reload, which can take many seconds.
  let concurrency = ReconcileConcurrency(workers: 2)
  let state = Mutex(State())
  let peerReports: AsyncStream<PeerReport>
  let reportContinuation: AsyncStream<PeerReport>.Continuation
  let frr: any FRRInstance
  let options: SpeakerOptions
  let informers: ConfigurationInformers
  let core: SpeakerCore
  let events: BGPEventRecorder
  let time: TimeSource
  /// Opens when FRR has applied the final configuration at shutdown.
  let shutdownComplete = Latch()

  init(
    manager: Manager, frr: any FRRInstance, options: SpeakerOptions, informers: SpeakerInformers,
    core: SpeakerCore, events: AnnouncementEventRecorder
  ) {
    self.frr = frr
    self.options = options
    self.informers = informers.configuration
    self.events = BGPEventRecorder(announcementRecorder: events, services: informers.services.store)
    self.core = core
    time = manager.time
    (peerReports, reportContinuation) = AsyncStream.makeStream(
      bufferingPolicy: .bufferingNewest(1024))
    queue = manager.makeQueue()
    queue.add(.sessions)
  }

  var watches: [Watch<Key>] {
    frr.watches + [Watch { [informers] enqueue in informers.onChange { enqueue(.configuration) } }]
  }

  func reconcile(_ key: Key) async throws -> ReconcileResult {
    switch key {
    case .configuration: return try await reconcileConfiguration()
    case .resync:
      updateStateAndEnqueue { state in
        state.appliedConfiguration = nil
        state.resyncCount += 1
      }
      return .done
    case .sessions:
      let sessions = try await frr.readSessions()
      if state.withLock({ exchange(&$0.sessions, with: sessions) }) != sessions {
        reportSessionChanges()
      }
      return frr.sessionPollInterval.map { .requeue(after: $0) } ?? .done
    }
  }

  /// Updates the state and queues a configuration update.
  private func updateStateAndEnqueue(_ change: (inout State) -> Void) {
    state.withLock { change(&$0) }
    queue.add(.configuration)
  }

  private func reportSessionChanges() {
    let (now, sinceEpoch) = (time.now, time.timeSinceEpoch)
    let reports = state.withLock {
      $0.sessionTracker.update(
        $0.sessions ?? [], of: $0.peers ?? [], now: now, timeSinceEpoch: sinceEpoch)
    }
    for report in reports { reportContinuation.yield(report) }
  }

  // MARK: BGPBackend

  var backgroundServices: [any ServiceLifecycle.Service] { frr.backgroundServices }
  var writesSessionStates: Bool { frr.mode == .frrK8s }
  var peers: [PeerStatus] { state.withLock { $0.sessionTracker.peers } }
  var configurationProblems: [ConfigurationProblem] { state.withLock { $0.problems } }
  var configurationWarnings: [ConfigurationWarning] { state.withLock { $0.warnings } }

  func setPeers(_ peers: [ConfiguredPeer], identifier: IPv4Address) {
    // Omit the router ID with frr-k8s. Another FRRConfiguration may set one, and frr-k8s rejects all objects if the IDs
    // differ.
    let identifier = frr.mode == .frr ? identifier : nil
    updateStateAndEnqueue { ($0.peers, $0.routerID) = (peers, identifier) }
    reportSessionChanges()
  }

  func setRoutes(_ announcements: [RouteAnnouncement], of source: RouteSource) {
    updateStateAndEnqueue { $0.routes[source] = announcements.isEmpty ? nil : announcements }
  }

  func completeInitialRoutes() {
    updateStateAndEnqueue { ($0.hasInitialRoutes, $0.inherited) = (true, nil) }
  }

  func acceptPartialRoutes() { updateStateAndEnqueue { $0.hasPartialRoutes = true } }

  /// Does nothing, because FRR chooses next hops itself.
  func setNodeAndPoolAddresses(_ addresses: NodeAndPoolAddresses) {}

  /// Does nothing, because FRR runs BFD itself.
  func bfdChanged(peer: String, to change: PathChange) {}

  /// Returns the configured routes. Next hops are omitted, because FRR chooses them.
  func announcedRoutes() -> [String: [AnnouncedRoute]] {
    let (peers, applied) = state.withLock { ($0.establishedPeers, $0.appliedRoutes.routes) }
    let sources = applied.sorted { $0.key < $1.key }
    var result: [String: [AnnouncedRoute]] = [:]
    for peer in peers {
      var routes: [CIDRBlock: AnnouncedRoute] = [:]
      for (source, announcements) in sources {
        for route in announcements where peer.isAdvertisedByFRR(route) {
          let first = AnnouncedRoute(
            prefix: route.prefix, nextHop: nil, localPref: route.attributes.localPref,
            communities: route.attributes.communities)
          routes[route.prefix, default: first].sources.append(source)
        }
      }
      result[peer.name] = routes.values.sorted { $0.prefix < $1.prefix }
    }
    return result
  }

  func peers(receivingRoutesFrom sources: [RouteSource]) -> [RouteSource: Set<String>] {
    // While the session states are unknown, include every peer that should have the routes.
    let (peers, applied) = state.withLock {
      ($0.sessions == nil ? $0.peers ?? [] : $0.establishedPeers, $0.appliedRoutes.routes)
    }
    return sources.reduce(into: [:]) { result, source in
      let routes = applied[source] ?? []
      result[source] = Set(
        peers.filter { routes.contains(where: $0.isAdvertisedByFRR) }.map(\.name))
    }
  }

  func shutDown(_ shutdown: BGPShutdownMode, within duration: Duration) async {
    // On a restart, FRR keeps announcing and the next speaker takes over its configuration.
    guard shutdown != .restart else { return }
    updateStateAndEnqueue { $0.shutdownMode = shutdown }
    _ = try? await time.withTimeout(duration) { [shutdownComplete] in
      try await shutdownComplete.wait()
    }
  }
}
