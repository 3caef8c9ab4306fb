import BGPMessages
import NetworkAddresses

/// A BGP speaker that advertises routes but accepts none. It is the pure logic of `BGPTransport`'s `BGPDaemon`.
///
/// This is a value type with no clock, sockets or tasks. Each event is a method call that takes the current time
/// and returns actions, which the caller must perform in order.
///
/// ```
///  setRoutes ─▶ RouteTable ─▶ AdjRIBOut ─▶ UPDATEs ─┐
///                (shared)      (per peer)           ├─▶ connection ─▶ peer
///  messages, timers ─▶ Peer, Connection ─▶ others ──┘
/// ```
///
/// | RFC | What is implemented |
/// |---|---|
/// | 4271, 6286 | the state machine with passive open, delayed OPEN, collision detection and automatic restart |
/// | 4724 | graceful restart as the restarting speaker; there are no received routes to retain |
/// | 2918 | responding to route refresh requests |
/// | 8326 | draining (graceful shutdown) |
/// | 9687 | closing the session when a peer stops reading |
///
/// Where routers deviate from the RFCs, or the RFCs leave a case unspecified, a comment describes what routers do.
package struct BGPStateMachine: Sendable {
  private enum Phase: Sendable, Hashable {
    case notStarted
    case running
    /// Routes are advertised with a lower preference. Sessions stay up until the drain timer fires.
    case draining
    case shutDown
  }

  private var phase = Phase.notStarted
  private var peers: [Peer] = []
  private var lastPeerNumber: UInt32 = 0
  private var routes = RouteTable()
  private var hasAllRoutes = false

  package init() {}

  // MARK: State

  /// All peers, sorted by name.
  package var statuses: [PeerStatus] { peers.map(\.status).sorted { $0.name < $1.name } }

  package func settings(of peer: PeerID) -> PeerSettings? {
    peers.first { $0.id == peer }?.settings
  }

  /// Returns the addresses of a connection, or nil if the connection is still being set up or has been closed.
  package func addresses(of connection: ConnectionID) -> ConnectionAddresses? {
    let peer = peers.first { $0.id == connection.peer }
    return peer?.connections.first { $0.id == connection }?.addresses
  }

  /// Whether the speaker has shut down permanently.
  package var isShutDown: Bool { phase == .shutDown }

  /// Returns the names of the peers whose Adj-RIB-Out contains at least one route from `source`.
  package func peers(receivingRoutesFrom source: RouteSource) -> Set<String> {
    let slots = routes.slots(of: source)
    // Iterate by index, because copying a peer is expensive.
    let peerIndices = peers.indices.filter { index in
      slots.contains { peers[index].rib.isAdvertised($0) }
    }
    return Set(peerIndices.map { peers[$0].settings.name })
  }

  /// The advertised routes, keyed by peer name.
  package var announcedRoutes: [String: [AnnouncedRoute]] {
    let sources = routes.sourcesBySlot
    let all = peers.map { ($0.settings.name, $0.announcedRoutes(routes, sources: sources)) }
    return Dictionary(all) { first, _ in first }
  }

  // MARK: Lifecycle

  /// Starts connecting to peers.
  package mutating func start(now: ContinuousClock.Instant) -> [Action] {
    guard phase == .notStarted else { return [] }
    phase = .running
    return forEachPeer(now: now) { peer, context in peer.start(&context) }
  }

  /// Suspends connection attempts until the next call to ``start(now:)``. Has no effect if any peers are configured.
  package mutating func pause() {
    if phase == .running, peers.isEmpty { phase = .notStarted }
  }

  /// Closes all sessions.
  ///
  /// - Parameter duration: For ``BGPShutdownMode/drain``, how long routers have to move traffic to other nodes.
  package mutating func shutDown(
    _ mode: BGPShutdownMode, after duration: Duration = .zero, now: ContinuousClock.Instant
  ) -> [Action] {
    guard phase != .shutDown else { return [] }
    if mode == .drain, phase == .running, peers.contains(where: { $0.establishedIndex != nil }) {
      phase = .draining
      routes.isDraining = true
      for index in peers.indices { peers[index].rib.markAllDirty(in: routes) }
      var context = BGPEventContext(now: now)
      context.setTimer(.drain, after: duration)
      return sendPendingUpdates(toPeersAt: peers.indices, context)
    }
    phase = .shutDown
    return forEachPeer(now: now) { peer, context in
      peer.stop(
        sending: .cease(.administrativeShutdown, text: mode.shutdownCommunication),
        willRestart: mode == .restart,
        &context)
    } + [.cancelTimer(.drain)]
  }

  // MARK: Desired state

  /// Replaces the settings of all peers. A peer that is only renamed keeps its session.
  package mutating func setPeers(
    _ settings: [PeerSettings], now: ContinuousClock.Instant
  ) -> [Action] {
    var context = BGPEventContext(now: now)
    let (updated, added) = matchPeers(to: settings)
    for index in peers.indices where updated[peers[index].id] == nil {
      peers[index].stop(sending: .cease(.peerDeconfigured), willRestart: false, &context)
    }
    peers.removeAll { updated[$0.id] == nil }
    for index in peers.indices {
      guard let settings = updated[peers[index].id] else { continue }
      if settings.name != peers[index].settings.name {
        peers[index].rename(to: settings.name, routes)
      }
      peers[index].updateSettings(settings, &context)
    }
    for settings in added {
      lastPeerNumber += 1
      var peer = Peer(PeerID(number: lastPeerNumber), settings, now: now)
      if phase == .running || phase == .draining { peer.start(&context) }
      peers.append(peer)
    }
    return sendPendingUpdates(toPeersAt: peers.indices, context)
  }

  /// Matches new settings to existing peers. Settings without a match belong to new peers and are returned
  /// separately.
  ///
  /// Matching by router address takes precedence over matching by name, because names are not stable. A name changes
  /// when one definition of a router replaces another. Peers in the legacy ConfigMap are named by position, so
  /// inserting an entry there also changes names.
  private func matchPeers(
    to settings: [PeerSettings]
  ) -> (updated: [PeerID: PeerSettings], added: [PeerSettings]) {
    var updated: [PeerID: PeerSettings] = [:]
    var unmatched = settings
    func pair(where isMatch: (PeerSettings, PeerSettings) -> Bool) {
      for peer in peers where updated[peer.id] == nil {
        guard let index = unmatched.firstIndex(where: { isMatch(peer.settings, $0) }) else {
          continue
        }
        updated[peer.id] = unmatched.remove(at: index)
      }
    }
    pair { $0.name == $1.name && $0.connectsToSameRouter(as: $1) }
    pair { $0.connectsToSameRouter(as: $1) }
    pair { $0.name == $1.name }
    return (updated, unmatched)
  }

  /// Replaces all routes of the given sources.
  package mutating func setRoutes(
    _ changes: [(source: RouteSource, announcements: [RouteAnnouncement])],
    now: ContinuousClock.Instant
  ) -> [Action] {
    for (source, announcements) in changes {
      let slots = routes.setRoutes(announcements, of: source)
      for index in peers.indices where peers[index].establishedIndex != nil {
        peers[index].rib.markDirty(slots)
      }
    }
    if routes.needsGarbageCollection { routes.collectGarbage(ribs: peers.map(\.rib)) }
    return sendPendingUpdates(toPeersAt: peers.indices, BGPEventContext(now: now))
  }

  /// Records that the routes of every source have been set, so that End-of-RIB can be sent.
  package mutating func completeInitialRoutes(now: ContinuousClock.Instant) -> [Action] {
    hasAllRoutes = true
    return sendPendingUpdates(toPeersAt: peers.indices, BGPEventContext(now: now))
  }

  // MARK: Network events

  /// Handles a new interface, address or neighbor by immediately connecting to peers that have no connection.
  package mutating func networkChanged(now: ContinuousClock.Instant) -> [Action] {
    forEachPeer(now: now) { peer, context in peer.connectImmediately(&context) }
  }

  package mutating func bfdChanged(
    peer name: String, to change: PathChange, now: ContinuousClock.Instant
  ) -> [Action] {
    guard let peer = peers.first(where: { $0.settings.name == name }) else { return [] }
    return withPeer(peer.id, now: now) { peer, _, context in
      switch (change, peer.establishedIndex) {
      // Some routers do not accept a BGP session until BFD is up.
      case (.up, _): peer.connectImmediately(&context)
      case (.down, let index?): peer.closeConnection(at: index, reason: .bfdDown, &context)
      // Send a KEEPALIVE. If the peer has lost the BGP session, it responds with a RST, which closes the session
      // immediately.
      case (.restarted, let index?): peer.sendKeepalive(on: index, &context)
      case (.down, nil), (.restarted, nil): break
      }
    }
  }

  package mutating func connected(
    _ connection: ConnectionID, _ addresses: ConnectionAddresses, now: ContinuousClock.Instant
  ) -> [Action] {
    // The peer was removed while the connection was being opened.
    guard peers.contains(where: { $0.id == connection.peer }) else { return [.close(connection)] }
    return withPeer(connection.peer, now: now) { peer, _, context in
      peer.handleConnected(connection, addresses, &context)
    }
  }

  /// Accepts an incoming connection. Returns nil if no peer with this address is allowed to connect.
  ///
  /// - Parameters:
  ///   - interface: The interface on which the connection arrived, used to match unnumbered peers.
  ///   - device: The VRF in which the connection arrived, or nil for the default VRF.
  package mutating func accept(
    _ addresses: ConnectionAddresses, interface: String?, device: String?,
    now: ContinuousClock.Instant
  ) -> (connection: ConnectionID, actions: [Action])? {
    let known = peers.first {
      $0.settings.acceptsConnections && $0.isRunning
        && $0.settings.matches(addresses.remote, interface: interface, device: device)
    }
    guard let known else { return nil }
    var connection: ConnectionID?
    let actions = withPeer(known.id, now: now) { peer, _, context in
      connection = peer.accept(addresses, &context)
    }
    return connection.map { ($0, actions) }
  }

  /// Updates this node's addresses, and therefore the next hops, without resetting the session.
  package mutating func updateLocalAddresses(
    of connection: ConnectionID, to addresses: ConnectionAddresses, now: ContinuousClock.Instant
  ) -> [Action] {
    withPeer(connection.peer, now: now) { peer, routes, context in
      peer.updateAddresses(addresses, of: connection, routes, &context)
    }
  }

  package mutating func received(
    _ bytes: [UInt8], on connection: ConnectionID, now: ContinuousClock.Instant
  ) -> [Action] {
    withPeer(connection.peer, now: now) { peer, routes, context in
      peer.receive(bytes, on: connection, routes, &context)
    }
  }

  /// Records that the kernel has accepted `count` bytes for sending on a connection.
  package mutating func sent(
    _ count: Int, on connection: ConnectionID, now: ContinuousClock.Instant
  ) -> [Action] {
    withPeer(connection.peer, now: now) { peer, _, _ in
      guard let index = peer.index(of: connection) else { return }
      peer.connections[index].unsentByteCount -= count
      peer.connections[index].lastSendTime = now
    }
  }

  /// Handles a connection that closed or failed.
  package mutating func closed(
    _ connection: ConnectionID, _ error: SessionFailure.ConnectionError? = nil,
    now: ContinuousClock.Instant
  ) -> [Action] {
    withPeer(connection.peer, now: now) { peer, _, context in
      peer.handleClosed(connection, error, &context)
    }
  }

  package mutating func timerFired(_ timer: Timer, now: ContinuousClock.Instant) -> [Action] {
    switch timer {
    case .connectRetry(let peer):
      withPeer(peer, now: now) { peer, _, context in peer.connectRetryTimerFired(&context) }
    case .openDelay(let connection):
      withPeer(connection.peer, now: now) { $0.openDelayTimerFired(connection, &$2) }
    case .hold(let connection):
      withPeer(connection.peer, now: now) { $0.holdTimerFired(connection, &$2) }
    case .keepalive(let connection):
      withPeer(connection.peer, now: now) { $0.keepaliveTimerFired(connection, &$2) }
    case .sendHold(let connection):
      withPeer(connection.peer, now: now) { $0.sendHoldTimerFired(connection, &$2) }
    case .nextHopLoss(let connection):
      withPeer(connection.peer, now: now) { peer, routes, _ in
        peer.applyPendingAddresses(of: connection, routes)
      }
    case .drain: shutDown(.drain, now: now)
    }
  }

  // MARK: Event handling

  private mutating func withPeer(
    _ id: PeerID, now: ContinuousClock.Instant,
    _ event: (inout Peer, RouteTable, inout BGPEventContext) -> Void
  ) -> [Action] {
    guard let index = peers.firstIndex(where: { $0.id == id }) else { return [] }
    var context = BGPEventContext(now: now)
    event(&peers[index], routes, &context)
    return sendPendingUpdates(toPeersAt: index..<index + 1, context)
  }

  private mutating func forEachPeer(
    now: ContinuousClock.Instant, _ event: (inout Peer, inout BGPEventContext) -> Void
  ) -> [Action] {
    var context = BGPEventContext(now: now)
    for index in peers.indices { event(&peers[index], &context) }
    return sendPendingUpdates(toPeersAt: peers.indices, context)
  }

  /// Writes as many UPDATEs as the peers can currently accept, and returns all actions.
  private mutating func sendPendingUpdates(
    toPeersAt changed: Range<Int>, _ context: BGPEventContext
  ) -> [Action] {
    var context = context
    for index in changed {
      peers[index].sendPendingUpdates(&routes, hasAllRoutes: hasAllRoutes, &context)
      peers[index].updateStatus(now: context.now)
    }
    return context.actions
  }
}

extension BGPShutdownMode {
  /// The shutdown communication for the router's operators (RFC 9003).
  fileprivate var shutdownCommunication: String {
    switch self {
    case .restart: "the speaker is restarting"
    case .drain: "the node is being taken out of service"
    case .withdraw: "the speaker was removed"
    }
  }
}

extension PeerSettings {
  fileprivate func connectsToSameRouter(as other: PeerSettings) -> Bool {
    endpoint == other.endpoint && port == other.port && connection.device == other.connection.device
      && connection.sourceAddress == other.connection.sourceAddress
  }

  fileprivate func matches(_ remote: IPAddress, interface: String?, device: String?) -> Bool {
    switch endpoint {
    case .address(let address, let wanted):
      // The same address may belong to a different host in another VRF.
      address == remote && (wanted ?? interface) == interface
        && (remote.isLinkLocal || device == connection.device)
    case .interface(let name): remote.isLinkLocal && name == interface
    }
  }
}
