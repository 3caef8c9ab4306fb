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
    var open: OpenMessage?
    var holdDeadline: ContinuousClock.Instant
    var nextKeepalive: ContinuousClock.Instant
  }

  struct Neighbor {
    var sessions: [Int: Session] = [:]
    var routes: [CIDRBlock: Route] = [:]
    var staleUntil: ContinuousClock.Instant?
    var refusedUntil: ContinuousClock.Instant?
    var nextDial: ContinuousClock.Instant?

    var established: Int? { sessions.first { $0.value.phase == .established }?.key }
  }

  enum Output {
    case send([UInt8], wire: Int)
    case close(wire: Int)
    case dial(node: Int)
  }

  let behavior: BGPSimulation.Behavior
  private(set) var neighbors: [Neighbor]
  private(set) var output: [Output] = []

  static let asNumber: ASNumber = 64513
  static let holdTime = Duration.seconds(9)
  private static let identifier = IPv4Address(rawValue: 0x0a00_00fe)

  init(_ behavior: BGPSimulation.Behavior, nodes: Int) {
    self.behavior = behavior
    neighbors = Array(repeating: Neighbor(), count: nodes)
  }

  mutating func takeOutput() -> [Output] {
    defer { output = [] }
    return output
  }

  // MARK: Connections

  /// Handles a new TCP connection. Returns false to reject it.
  mutating func connected(
    _ wire: Int, node: Int, isIncoming: Bool, now: ContinuousClock.Instant
  ) -> Bool {
    let neighbor = neighbors[node]
    if let until = neighbor.refusedUntil, now < until { return false }
    if behavior.refusesWhileKeeping, neighbor.staleUntil != nil { return false }
    neighbors[node].sessions[wire] = Session(
      isIncoming: isIncoming, holdDeadline: now + .seconds(60), nextKeepalive: now + .seconds(60))
    var bytes: [UInt8] = []
    var capabilities: [Capability] = [.multiprotocol(RouteFamily(.ipv4)), .routeRefresh]
    if behavior.keepsRoutes {
      capabilities.append(
        .gracefulRestart(.init(isRestarting: false, restartTime: 120, families: [])))
    }
    OpenMessage(
      asNumber: Self.asNumber, holdTime: 9, identifier: Self.identifier, capabilities: capabilities
    ).encode(into: &bytes)
    output.append(.send(bytes, wire: wire))
    return true
  }

  /// The other side closed the connection, or it broke.
  mutating func closed(_ wire: Int, node: Int, now: ContinuousClock.Instant) {
    guard let session = neighbors[node].sessions.removeValue(forKey: wire) else { return }
    if session.phase == .established { lose(node, session, keeping: true, now) }
  }

  private mutating func end(
    _ wire: Int, node: Int, _ notification: NotificationMessage?, now: ContinuousClock.Instant
  ) {
    guard let session = neighbors[node].sessions.removeValue(forKey: wire) else { return }
    if let notification {
      var bytes: [UInt8] = []
      notification.encode(into: &bytes)
      output.append(.send(bytes, wire: wire))
    }
    output.append(.close(wire: wire))
    if session.phase == .established { lose(node, session, keeping: false, now) }
  }

  private mutating func lose(
    _ node: Int, _ session: Session, keeping: Bool, _ now: ContinuousClock.Instant
  ) {
    guard keeping, behavior.keepsRoutes, let restart = session.open?.gracefulRestart else {
      neighbors[node].routes = [:]
      neighbors[node].staleUntil = nil
      return
    }
    // Routes that were already stale are not retained a second time (RFC 4724 §4.2).
    neighbors[node].routes = neighbors[node].routes.filter { !$0.value.isStale }
    for prefix in neighbors[node].routes.keys { neighbors[node].routes[prefix]?.isStale = true }
    neighbors[node].staleUntil = now + .seconds(Int(restart.restartTime))
  }

  // MARK: Messages

  mutating func receive(
    _ bytes: [UInt8], on wire: Int, node: Int, now: ContinuousClock.Instant
  ) {
    neighbors[node].sessions[wire]?.stream.append(bytes)
    while let session = neighbors[node].sessions[wire] {
      let format = MessageFormat()
      guard let raw = try? neighbors[node].sessions[wire]?.stream.next(format),
        let message = try? BGPMessage(decoding: raw, format: format)
      else { return }
      neighbors[node].sessions[wire]?.holdDeadline = now + Self.holdTime
      switch (session.phase, message) {
      case (.openSent, .open(let open)): take(open, on: wire, node: node, now: now)
      case (.openConfirm, .keepalive): establish(wire, node: node)
      case (.established, .update(let update)): learn(update.message, node: node)
      case (.established, .keepalive): break
      case (_, .notification(let notification)):
        if notification.code != 6 { neighbors[node].refusedUntil = now + behavior.penalty }
        end(wire, node: node, nil, now: now)
      default: end(wire, node: node, NotificationMessage(code: 5, subcode: 0), now: now)
      }
    }
  }

  private mutating func take(
    _ open: OpenMessage, on wire: Int, node: Int, now: ContinuousClock.Instant
  ) {
    let isIncoming = neighbors[node].sessions[wire]?.isIncoming == true
    for (other, session) in neighbors[node].sessions.sorted(by: { $0.key < $1.key })
    where other != wire {
      switch session.phase {
      case .openSent: break
      case .openConfirm:
        // RFC 4271 §6.8: the router has the higher identifier, so the connection that it initiated is kept.
        end(isIncoming ? wire : other, node: node, .cease(.connectionCollision), now: now)
      case .established:
        guard behavior.replacesSessions, open.gracefulRestart != nil else {
          end(wire, node: node, .cease(.connectionCollision), now: now)
          return
        }
        output.append(.close(wire: other))
        closed(other, node: node, now: now)
      }
    }
    guard neighbors[node].sessions[wire] != nil else { return }
    neighbors[node].sessions[wire]?.open = open
    neighbors[node].sessions[wire]?.phase = .openConfirm
    neighbors[node].sessions[wire]?.nextKeepalive = now + Self.holdTime / 3
    sendKeepalive(on: wire)
  }

  private mutating func sendKeepalive(on wire: Int) {
    var bytes: [UInt8] = []
    KeepaliveMessage.encode(into: &bytes)
    output.append(.send(bytes, wire: wire))
  }

  private mutating func establish(_ wire: Int, node: Int) {
    neighbors[node].sessions[wire]?.phase = .established
    // RFC 4724 §4.2: if the node did not preserve its forwarding state, its routes are removed immediately.
    let families = neighbors[node].sessions[wire]?.open?.gracefulRestart?.families ?? []
    if !families.contains(where: { $0.preservesForwarding }) { neighbors[node].routes = [:] }
    // From now on, stale routes are removed by End-of-RIB instead of the restart timer.
    neighbors[node].staleUntil = nil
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

  /// Called ten times a second.
  mutating func tick(now: ContinuousClock.Instant) {
    for node in neighbors.indices {
      if let until = neighbors[node].staleUntil, now >= until {
        neighbors[node].routes = neighbors[node].routes.filter { !$0.value.isStale }
        neighbors[node].staleUntil = nil
      }
      for (wire, session) in neighbors[node].sessions.sorted(by: { $0.key < $1.key }) {
        if now >= session.holdDeadline {
          if session.phase == .established {
            neighbors[node].refusedUntil = now + behavior.penalty
          }
          end(wire, node: node, .holdTimerExpired, now: now)
        } else if now >= session.nextKeepalive {
          neighbors[node].sessions[wire]?.nextKeepalive = now + Self.holdTime / 3
          sendKeepalive(on: wire)
        }
      }
      if behavior.dials, neighbors[node].sessions.isEmpty,
        neighbors[node].refusedUntil ?? now <= now,
        neighbors[node].nextDial ?? now <= now
      {
        neighbors[node].nextDial = now + .seconds(5)
        output.append(.dial(node: node))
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
