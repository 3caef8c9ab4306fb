import BGP
import BGPTransport
import ClusterConfiguration
import NetworkAddresses
import ServiceLifecycle

/// The implementation that runs this node's BGP sessions: the native `BGPDaemon`, or FRR through ``FRRReconciler``.
///
/// Synchronous methods only record the change. They never block or call back, so callers may hold a lock.
protocol BGPBackend: Sendable {
  /// The services that must run while the backend is in use.
  var backgroundServices: [any ServiceLifecycle.Service] { get }
  /// A stream of peer events. It supports a single consumer.
  var peerReports: AsyncStream<PeerReport> { get }
  /// The current status of all peers.
  var peers: [PeerStatus] { get }
  /// Replaces all peers of this node.
  ///
  /// - Parameter identifier: The node's BGP identifier, used for peers that do not configure one.
  func setPeers(_ peers: [ConfiguredPeer], identifier: IPv4Address)
  /// Sets this node's addresses and the pool ranges, which the backend needs to choose next hops.
  func setNodeAndPoolAddresses(_ addresses: NodeAndPoolAddresses)
  /// Replaces all routes of a Service.
  func setRoutes(_ announcements: [RouteAnnouncement], of source: RouteSource)
  /// Reports that the path to a peer has failed or recovered.
  func bfdChanged(peer: String, to change: PathChange)
  /// Signals that the routes of every Service have been set.
  func completeInitialRoutes()
  /// Signals that all routes have been set except for those that depend on missing configuration. They may be
  /// announced, but must not replace the routes of a previous speaker.
  func acceptPartialRoutes()
  /// Returns the peers that each Service is advertised to. A peer counts if at least one of the Service's routes is
  /// advertised to it.
  func peers(receivingRoutesFrom sources: [RouteSource]) async -> [RouteSource: Set<String>]
  /// Returns the routes advertised to each peer, keyed by peer name.
  func announcedRoutes() async -> [String: [AnnouncedRoute]]
  /// Closes all sessions, and returns when they have closed or the timeout expires.
  func shutDown(_ shutdown: BGPShutdownMode, within duration: Duration) async
  /// The parts of a valid configuration that are not applied on this node.
  var configurationProblems: [ConfigurationProblem] { get }
  /// The settings of peers that have no effect on this node.
  var configurationWarnings: [ConfigurationWarning] { get }
  /// Whether frr-k8s writes the `BGPSessionState` objects of this node.
  var writesSessionStates: Bool { get }
}

extension BGPBackend {
  var configurationProblems: [ConfigurationProblem] { [] }
  var configurationWarnings: [ConfigurationWarning] { [] }
  var writesSessionStates: Bool { false }
  func acceptPartialRoutes() {}
}

extension BGPDaemon: BGPBackend {
  var backgroundServices: [any ServiceLifecycle.Service] { [self] }

  func setPeers(_ peers: [ConfiguredPeer], identifier: IPv4Address) {
    setPeers(peers.map { PeerSettings($0, identifier: identifier) })
  }
}
