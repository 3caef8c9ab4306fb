import BGPMessages
import NetworkAddresses

/// A model of the externally visible behavior of a router that peers with all nodes. It opens and maintains sessions,
/// learns routes, and retains the routes of restarting nodes (RFC 4724).
struct ModelRouter {
  struct Route: Hashable {
    var attributes: PathAttributes
    var isStale = false
  }

  /// The router's end of one connection.
  struct Session {
    enum Phase { case openSent, openConfirm, established }

    var isIncoming: Bool
    var phase = Phase.openSent
    var stream = MessageStream()
    var receivedOpen: OpenMessage?
    var holdDeadline: ContinuousClock.Instant
    var nextKeepalive: ContinuousClock.Instant
  }

  struct Neighbor {
    var sessions: [Int: Session] = [:]
    var routes: [CIDRBlock: Route] = [:]
    var staleRouteDeadline: ContinuousClock.Instant?
    var idleHoldDeadline: ContinuousClock.Instant?
    var nextConnectTime: ContinuousClock.Instant?

    var establishedConnection: Int? { sessions.first { $0.value.phase == .established }?.key }
  }

  enum Output {
    case send([UInt8], tcpConnection: Int)
    case close(tcpConnection: Int)
    case connect(node: Int)
  }

  let behavior: BGPSimulation.RouterBehavior
  private(set) var neighbors: [Neighbor]
  private(set) var output: [Output] = []

  static let asNumber: ASNumber = 64513
  static let holdTime = Duration.seconds(9)
  private static let identifier = IPv4Address(rawValue: 0x0a00_00fe)

  init(_ behavior: BGPSimulation.RouterBehavior, nodes: Int) {
    self.behavior = behavior
    neighbors = Array(repeating: Neighbor(), count: nodes)
  }

  mutating func takeOutput() -> [Output] {
    defer { output = [] }
    return output
  }

  // MARK: Connections

  /// Handles a new TCP connection. Returns false to reject it.
  mutating func handleConnect(
    _ tcpConnection: Int, node: Int, isIncoming: Bool, now: ContinuousClock.Instant
  ) -> Bool {
    let neighbor = neighbors[node]
    if let until = neighbor.idleHoldDeadline, now < until { return false }
    if behavior.rejectsWhileRetainingRoutes, neighbor.staleRouteDeadline != nil { return false }
    neighbors[node].sessions[tcpConnection] = Session(
      isIncoming: isIncoming, holdDeadline: now + .seconds(60), nextKeepalive: now + .seconds(60))
    var bytes: [UInt8] = []
    var capabilities: [Capability] = [.multiprotocol(RouteFamily(.ipv4)), .routeRefresh]
    if behavior.retainsRoutes {
      capabilities.append(
        .gracefulRestart(.init(isRestarting: false, restartTime: 120, families: [])))
    }
    OpenMessage(
      asNumber: Self.asNumber, holdTime: 9, identifier: Self.identifier, capabilities: capabilities
    ).encode(into: &bytes)
    output.append(.send(bytes, tcpConnection: tcpConnection))
    return true
  }

  /// Handles a connection that failed or that the node closed.
  mutating func handleClose(_ tcpConnection: Int, node: Int, now: ContinuousClock.Instant) {
    guard let session = neighbors[node].sessions.removeValue(forKey: tcpConnection) else { return }
    if session.phase == .established {
      handleSessionLoss(node, session, retainingRoutes: true, now)
    }
  }

  private mutating func closeSession(
    _ tcpConnection: Int, node: Int, _ notification: NotificationMessage?,
    now: ContinuousClock.Instant
  ) {
    guard let session = neighbors[node].sessions.removeValue(forKey: tcpConnection) else { return }
    if let notification {
      var bytes: [UInt8] = []
      notification.encode(into: &bytes)
      output.append(.send(bytes, tcpConnection: tcpConnection))
    }
    output.append(.close(tcpConnection: tcpConnection))
    if session.phase == .established {
      handleSessionLoss(node, session, retainingRoutes: false, now)
    }
  }

  private mutating func handleSessionLoss(
    _ node: Int, _ session: Session, retainingRoutes: Bool, _ now: ContinuousClock.Instant
  ) {
    guard retainingRoutes, behavior.retainsRoutes,
      let restart = session.receivedOpen?.gracefulRestart
    else {
      neighbors[node].routes = [:]
      neighbors[node].staleRouteDeadline = nil
      return
    }
    // Routes that were already stale are not retained a second time (RFC 4724 §4.2).
    neighbors[node].routes = neighbors[node].routes.filter { !$0.value.isStale }
    for prefix in neighbors[node].routes.keys { neighbors[node].routes[prefix]?.isStale = true }
    neighbors[node].staleRouteDeadline = now + .seconds(Int(restart.restartTime))
  }

  // MARK: Messages

  mutating func receive(
    _ bytes: [UInt8], on tcpConnection: Int, node: Int, now: ContinuousClock.Instant
  ) {
    neighbors[node].sessions[tcpConnection]?.stream.append(bytes)
    while let session = neighbors[node].sessions[tcpConnection] {
      let format = MessageFormat()
      guard let raw = try? neighbors[node].sessions[tcpConnection]?.stream.next(format),
        let message = try? BGPMessage(decoding: raw)
      else { return }
      neighbors[node].sessions[tcpConnection]?.holdDeadline = now + Self.holdTime
      switch (session.phase, message) {
      case (.openSent, .open(let open)): handleOpen(open, on: tcpConnection, node: node, now: now)
      case (.openConfirm, .keepalive): establish(tcpConnection, node: node)
      case (.established, .update):
        if let update = UpdateMessage(decoding: raw, format: format) { learn(update, node: node) }
      case (.established, .keepalive): break
      case (_, .notification(let notification)):
        if notification.code != 6 { neighbors[node].idleHoldDeadline = now + behavior.idleHoldTime }
        closeSession(tcpConnection, node: node, nil, now: now)
      default:
        closeSession(tcpConnection, node: node, NotificationMessage(code: 5, subcode: 0), now: now)
      }
    }
  }

  private mutating func handleOpen(
    _ open: OpenMessage, on tcpConnection: Int, node: Int, now: ContinuousClock.Instant
  ) {
    let isIncoming = neighbors[node].sessions[tcpConnection]?.isIncoming == true
    for (other, session) in neighbors[node].sessions.sorted(by: { $0.key < $1.key })
    where other != tcpConnection {
      switch session.phase {
      case .openSent: break
      case .openConfirm:
        // RFC 4271 §6.8: the router has the higher identifier, so the connection that it initiated is kept.
        closeSession(
          isIncoming ? tcpConnection : other, node: node, .cease(.connectionCollision), now: now)
      case .established:
        guard behavior.replacesSessions, open.gracefulRestart != nil else {
          closeSession(tcpConnection, node: node, .cease(.connectionCollision), now: now)
          return
        }
        output.append(.close(tcpConnection: other))
        handleClose(other, node: node, now: now)
      }
    }
    guard neighbors[node].sessions[tcpConnection] != nil else { return }
    neighbors[node].sessions[tcpConnection]?.receivedOpen = open
    neighbors[node].sessions[tcpConnection]?.phase = .openConfirm
    neighbors[node].sessions[tcpConnection]?.nextKeepalive = now + Self.holdTime / 3
    sendKeepalive(on: tcpConnection)
  }

  private mutating func sendKeepalive(on tcpConnection: Int) {
    var bytes: [UInt8] = []
    KeepaliveMessage.encode(into: &bytes)
    output.append(.send(bytes, tcpConnection: tcpConnection))
  }

  private mutating func establish(_ tcpConnection: Int, node: Int) {
    neighbors[node].sessions[tcpConnection]?.phase = .established
    // RFC 4724 §4.2: if the node did not preserve its forwarding state, its routes are removed immediately.
    let families =
      neighbors[node].sessions[tcpConnection]?.receivedOpen?.gracefulRestart?.families ?? []
    if !families.contains(where: { $0.preservesForwarding }) { neighbors[node].routes = [:] }
    // From now on, stale routes are removed by End-of-RIB instead of the restart timer.
    neighbors[node].staleRouteDeadline = nil
  }

  private mutating func learn(_ update: UpdateMessage, node: Int) {
    for prefix in update.withdrawn { neighbors[node].routes[prefix] = nil }
    for prefix in update.announced {
      neighbors[node].routes[prefix] = Route(attributes: update.attributes)
    }
    if update.endOfRIB == .ipv4 {
      neighbors[node].routes = neighbors[node].routes.filter { !$0.value.isStale }
    }
  }

  // MARK: Time

  /// Processes the timers that are due. The simulation calls this ten times a second.
  mutating func tick(now: ContinuousClock.Instant) {
    for node in neighbors.indices {
      if let until = neighbors[node].staleRouteDeadline, now >= until {
        neighbors[node].routes = neighbors[node].routes.filter { !$0.value.isStale }
        neighbors[node].staleRouteDeadline = nil
      }
      for (tcpConnection, session) in neighbors[node].sessions.sorted(by: { $0.key < $1.key }) {
        if now >= session.holdDeadline {
          if session.phase == .established {
            neighbors[node].idleHoldDeadline = now + behavior.idleHoldTime
          }
          closeSession(tcpConnection, node: node, .holdTimerExpired, now: now)
        } else if now >= session.nextKeepalive {
          neighbors[node].sessions[tcpConnection]?.nextKeepalive = now + Self.holdTime / 3
          sendKeepalive(on: tcpConnection)
        }
      }
      if behavior.initiatesConnections, neighbors[node].sessions.isEmpty,
        neighbors[node].idleHoldDeadline ?? now <= now,
        neighbors[node].nextConnectTime ?? now <= now
      {
        neighbors[node].nextConnectTime = now + .seconds(5)
        output.append(.connect(node: node))
      }
    }
  }

  /// Restarts the router process. A real router's kernel would briefly keep the routes, but that is not modeled.
  mutating func restart() {
    self = ModelRouter(behavior, nodes: neighbors.count)
  }
}

extension OpenMessage {
  fileprivate var gracefulRestart: Capability.GracefulRestart? {
    for case .gracefulRestart(let restart) in capabilities { return restart }
    return nil
  }
}
