package import BGP
import BGPMessages
import HeapModule
import NetworkAddresses
import SeededRandomness

/// Simulates speakers that run the real state machine on a virtual clock, one router that peers with all of them, and
/// the network between them. A run is deterministic for a given seed.
package struct BGPSimulation {
  /// The state of one node: its host, its speaker process, and the routes that it should announce.
  struct Node {
    var isHostUp = true
    /// Incremented on every start, so that events for an earlier process never reach a later process.
    var processGeneration = 0
    var stateMachine: BGPStateMachine?
    var timerGenerations: [BGPStateMachine.Timer: Int] = [:]
    var isLinkUp = true
    /// The desired routes, keyed by Service number.
    var desiredRoutes: [Int: AnnouncementAttributes] = [:]
  }

  /// A TCP connection. Bytes arrive in order and are queued while the link is down.
  struct TCPConnection {
    var node: Int
    var processGeneration: Int
    var connectionID: ConnectionID?
    var isOpenAtNode = true
    var isOpenAtRouter = false
    var queuedSegments: [(segment: Segment, isToRouter: Bool)] = []
    var lastArrivalByDirection: [Bool: ContinuousClock.Instant] = [:]
  }

  enum Segment {
    case connect
    case accept
    case data([UInt8])
    /// A FIN or RST from either side.
    case end
  }

  private struct Event: Comparable {
    var time: ContinuousClock.Instant
    var sequenceNumber: Int
    var kind: EventKind

    static func < (left: Self, right: Self) -> Bool {
      (left.time, left.sequenceNumber) < (right.time, right.sequenceNumber)
    }
    static func == (left: Self, right: Self) -> Bool { left.sequenceNumber == right.sequenceNumber }
  }

  private enum EventKind {
    case arrival(tcpConnection: Int, Segment, isToRouter: Bool)
    case timer(node: Int, process: Int, BGPStateMachine.Timer, generation: Int)
    /// The kernel accepted bytes for sending.
    case sent(node: Int, process: Int, ConnectionID, Int)
    case tick
  }

  package let start = ContinuousClock.now
  package private(set) var now: ContinuousClock.Instant
  var generator: SeededGenerator
  private(set) var nodes: [Node]
  private(set) var router: ModelRouter
  private var tcpConnections: [Int: TCPConnection] = [:]
  private var eventQueue = Heap<Event>()
  private var lastSequenceNumber = 0
  /// Called with the simulation after each 100 ms tick.
  private let onTick: (inout BGPSimulation) throws -> Void
  private var failure: (any Error)?

  package static let restartTime = Duration.seconds(15)
  /// Whether speakers accept incoming connections from the router. A change applies only to speakers that start later.
  package var acceptsConnections = false

  package init(
    nodes count: Int, router behavior: RouterBehavior, seed: UInt64,
    onTick: @escaping (inout BGPSimulation) throws -> Void = { _ in }
  ) {
    now = start
    generator = SeededGenerator(seed: seed)
    nodes = Array(repeating: Node(), count: count)
    router = ModelRouter(behavior, nodes: count)
    self.onTick = onTick
    enqueue(.tick, after: .milliseconds(100))
  }

  package var elapsed: Duration { now - start }

  static func prefix(of service: Int) -> CIDRBlock {
    CIDRBlock(.v4(IPv4Address(rawValue: 0xcb00_7100 + UInt32(service))))
  }

  /// Returns the Services for which the router has a route through the node.
  package func routes(of node: Int) -> Set<Int> {
    Set(router.neighbors[node].routes.keys.map { Int($0.address.number & 0xff) })
  }

  // MARK: Time

  package mutating func run(for duration: Duration) throws {
    let end = now + duration
    while let next = eventQueue.min, next.time <= end {
      eventQueue.removeMin()
      now = max(now, next.time)
      handle(next.kind)
      if let failure { throw failure }
    }
    now = end
  }

  private mutating func enqueue(_ kind: EventKind, after delay: Duration) {
    enqueue(kind, at: now + delay)
  }

  private mutating func enqueue(_ kind: EventKind, at time: ContinuousClock.Instant) {
    lastSequenceNumber += 1
    eventQueue.insert(Event(time: time, sequenceNumber: lastSequenceNumber, kind: kind))
  }

  private mutating func randomDuration(in range: ClosedRange<Duration>) -> Duration {
    let span = Int64((range.upperBound - range.lowerBound) / .microseconds(1))
    return range.lowerBound + .microseconds(Int64.random(in: 0...span, using: &generator))
  }

  private mutating func handle(_ kind: EventKind) {
    switch kind {
    case .tick:
      enqueue(.tick, after: .milliseconds(100))
      router.tick(now: now)
      performRouterOutput()
      let watch = onTick
      do { try watch(&self) } catch { failure = error }
    case .timer(let node, let process, let timer, let generation):
      guard nodes[node].processGeneration == process,
        nodes[node].timerGenerations[timer] == generation
      else {
        return
      }
      nodes[node].timerGenerations[timer] = nil
      updateStateMachine(node) { $0.timerFired(timer, now: $1) }
    case .sent(let node, let process, let connection, let count):
      guard nodes[node].processGeneration == process else { return }
      updateStateMachine(node) { $0.sent(count, on: connection, now: $1) }
    case .arrival(let tcpConnection, let segment, let isToRouter):
      if isToRouter {
        arriveAtRouter(segment, tcpConnection)
      } else {
        arriveAtNode(segment, tcpConnection)
      }
      if let state = tcpConnections[tcpConnection], !state.isOpenAtNode, !state.isOpenAtRouter,
        state.queuedSegments.isEmpty
      {
        tcpConnections[tcpConnection] = nil
      }
    }
  }

  // MARK: The network

  private mutating func send(_ segment: Segment, on tcpConnection: Int, isToRouter: Bool) {
    guard let node = tcpConnections[tcpConnection]?.node else { return }
    guard nodes[node].isLinkUp else {
      // Data on an existing connection is queued until the link is back, but a connection attempt is lost.
      if case .connect = segment { return }
      tcpConnections[tcpConnection]?.queuedSegments.append((segment, isToRouter))
      return
    }
    let earliest = max(
      now + randomDuration(in: .microseconds(100)...(.milliseconds(2))),
      tcpConnections[tcpConnection]?.lastArrivalByDirection[isToRouter] ?? now)
    tcpConnections[tcpConnection]?.lastArrivalByDirection[isToRouter] = earliest
    enqueue(.arrival(tcpConnection: tcpConnection, segment, isToRouter: isToRouter), at: earliest)
  }

  private mutating func arriveAtRouter(_ segment: Segment, _ id: Int) {
    guard let tcpConnection = tcpConnections[id] else { return }
    switch segment {
    case .connect:
      tcpConnections[id]?.isOpenAtRouter = true
      send(.accept, on: id, isToRouter: false)
      if !router.handleConnect(id, node: tcpConnection.node, isIncoming: true, now: now) {
        closeAtRouter(id)
      }
    case .accept:
      guard router.handleConnect(id, node: tcpConnection.node, isIncoming: false, now: now) else {
        return closeAtRouter(id)
      }
    case .data(let bytes):
      guard tcpConnection.isOpenAtRouter else { return send(.end, on: id, isToRouter: false) }
      router.receive(bytes, on: id, node: tcpConnection.node, now: now)
    case .end:
      tcpConnections[id]?.isOpenAtRouter = false
      router.handleClose(id, node: tcpConnection.node, now: now)
    }
    performRouterOutput()
  }

  private mutating func arriveAtNode(_ segment: Segment, _ id: Int) {
    guard let tcpConnection = tcpConnections[id], nodes[tcpConnection.node].isHostUp else { return }
    let isSameProcess =
      nodes[tcpConnection.node].processGeneration == tcpConnection.processGeneration
      && nodes[tcpConnection.node].stateMachine != nil
    let (address, router) = (self.address(of: tcpConnection.node), Self.routerAddress)
    let addresses = ConnectionAddresses(local: .v4(address), remote: .v4(router), ipv4: address)
    switch segment {
    case .connect:
      guard isSameProcess else { return send(.end, on: id, isToRouter: true) }
      var accepted: ConnectionID?
      var actions: [BGPStateMachine.Action] = []
      if let response = nodes[tcpConnection.node].stateMachine?.accept(
        addresses, interface: nil, device: nil, now: now)
      {
        (accepted, actions) = response
      }
      guard let accepted else { return send(.end, on: id, isToRouter: true) }
      tcpConnections[id]?.connectionID = accepted
      send(.accept, on: id, isToRouter: true)
      perform(actions, of: tcpConnection.node)
    case .accept, .data, .end:
      // The host responds with a RST if the process has exited.
      guard isSameProcess, tcpConnection.isOpenAtNode, let connection = tcpConnection.connectionID
      else {
        if case .end = segment { return }
        return send(.end, on: id, isToRouter: true)
      }
      switch segment {
      case .connect: break
      case .accept:
        updateStateMachine(tcpConnection.node) { $0.connected(connection, addresses, now: $1) }
      case .data(let bytes):
        updateStateMachine(tcpConnection.node) { $0.received(bytes, on: connection, now: $1) }
      case .end:
        tcpConnections[id]?.isOpenAtNode = false
        updateStateMachine(tcpConnection.node) { $0.closed(connection, now: $1) }
      }
    }
  }

  private static let routerAddress = IPv4Address(rawValue: 0x0a00_00fe)
  private func address(of node: Int) -> IPv4Address {
    IPv4Address(rawValue: 0x0a00_0001 + UInt32(node))
  }

  private mutating func closeAtRouter(_ tcpConnection: Int) {
    guard tcpConnections[tcpConnection]?.isOpenAtRouter == true else { return }
    tcpConnections[tcpConnection]?.isOpenAtRouter = false
    send(.end, on: tcpConnection, isToRouter: false)
  }

  private mutating func performRouterOutput() {
    for output in router.takeOutput() {
      switch output {
      case .send(let bytes, let tcpConnection):
        send(.data(bytes), on: tcpConnection, isToRouter: false)
      case .close(let tcpConnection): closeAtRouter(tcpConnection)
      case .connect(let node):
        lastSequenceNumber += 1
        tcpConnections[lastSequenceNumber] = TCPConnection(
          node: node, processGeneration: nodes[node].processGeneration, isOpenAtRouter: true)
        send(.connect, on: lastSequenceNumber, isToRouter: false)
      }
    }
  }

  // MARK: The speakers

  private mutating func updateStateMachine(
    _ node: Int,
    _ event: (inout BGPStateMachine, ContinuousClock.Instant) -> [BGPStateMachine.Action]
  ) {
    guard var stateMachine = nodes[node].stateMachine else { return }
    nodes[node].stateMachine = nil
    let actions = event(&stateMachine, now)
    nodes[node].stateMachine = stateMachine
    perform(actions, of: node)
  }

  private mutating func perform(_ actions: [BGPStateMachine.Action], of node: Int) {
    for action in actions {
      switch action {
      case .connect(let connection, _):
        lastSequenceNumber += 1
        tcpConnections[lastSequenceNumber] = TCPConnection(
          node: node, processGeneration: nodes[node].processGeneration, connectionID: connection)
        send(.connect, on: lastSequenceNumber, isToRouter: true)
      case .send(let bytes, let connection):
        guard let tcpConnection = tcpConnection(of: connection, node) else { continue }
        send(.data(bytes), on: tcpConnection, isToRouter: true)
        enqueue(
          .sent(node: node, process: nodes[node].processGeneration, connection, bytes.count),
          after: randomDuration(in: .zero...(.milliseconds(1))))
      case .close(let connection):
        guard let tcpConnection = tcpConnection(of: connection, node) else { continue }
        tcpConnections[tcpConnection]?.isOpenAtNode = false
        send(.end, on: tcpConnection, isToRouter: true)
      case .setTimer(let timer, let delay):
        lastSequenceNumber += 1
        nodes[node].timerGenerations[timer] = lastSequenceNumber
        enqueue(
          .timer(
            node: node, process: nodes[node].processGeneration, timer,
            generation: lastSequenceNumber),
          after: randomDuration(in: delay))
      case .cancelTimer(let timer): nodes[node].timerGenerations[timer] = nil
      case .report: break
      }
    }
  }

  private func tcpConnection(of connection: ConnectionID, _ node: Int) -> Int? {
    tcpConnections.first {
      $0.value.connectionID == connection && $0.value.node == node && $0.value.isOpenAtNode
        && $0.value.processGeneration == nodes[node].processGeneration
    }?.key
  }

  // MARK: Scenario events

  /// Starts the speaker on a node.
  package mutating func boot(_ node: Int) {
    guard nodes[node].stateMachine == nil else { return }
    nodes[node].isHostUp = true
    nodes[node].processGeneration += 1
    nodes[node].timerGenerations = [:]
    nodes[node].stateMachine = BGPStateMachine()
    var settings = PeerSettings(
      name: "router", endpoint: .address(.v4(Self.routerAddress)), localAS: 64512,
      remoteAS: .number(ModelRouter.asNumber), identifier: address(of: node), families: [.ipv4])
    settings.restartTime = Self.restartTime
    settings.acceptsConnections = acceptsConnections
    updateStateMachine(node) { $0.setPeers([settings], now: $1) }
    updateStateMachine(node) { $0.start(now: $1) }
    // Services are added one by one, and then the initial set is marked as complete.
    for service in nodes[node].desiredRoutes.keys.sorted() { publishRoute(of: service, node) }
    updateStateMachine(node) { $0.completeInitialRoutes(now: $1) }
  }

  private mutating func publishRoute(of service: Int, _ node: Int) {
    let announcements = nodes[node].desiredRoutes[service].map {
      [RouteAnnouncement(prefix: Self.prefix(of: service), attributes: $0)]
    }
    let source = RouteSource(namespace: "", name: "\(service)")
    updateStateMachine(node) { $0.setRoutes([(source, announcements ?? [])], now: $1) }
  }

  /// Sets the desired route for a Service on a node. Passing nil withdraws the route.
  package mutating func setRoute(
    _ attributes: AnnouncementAttributes?, for service: Int, on node: Int
  ) {
    nodes[node].desiredRoutes[service] = attributes
    publishRoute(of: service, node)
  }

  package mutating func shutDown(
    _ shutdown: BGPShutdownMode, after duration: Duration = .zero, on node: Int
  ) {
    updateStateMachine(node) { $0.shutDown(shutdown, after: duration, now: $1) }
  }

  /// Kills the speaker process. The kernel closes its connections.
  package mutating func kill(_ node: Int) {
    nodes[node].stateMachine = nil
    for (id, tcpConnection) in tcpConnections.sorted(by: { $0.key < $1.key })
    where tcpConnection.node == node && tcpConnection.isOpenAtNode {
      tcpConnections[id]?.isOpenAtNode = false
      send(.end, on: id, isToRouter: true)
    }
  }

  /// Powers off the host without closing its connections.
  package mutating func cutPower(_ node: Int) {
    nodes[node].stateMachine = nil
    nodes[node].isHostUp = false
    for (id, tcpConnection) in tcpConnections where tcpConnection.node == node {
      tcpConnections[id]?.isOpenAtNode = false
    }
  }

  package mutating func setLink(of node: Int, isUp: Bool) {
    nodes[node].isLinkUp = isUp
    guard isUp else { return }
    for id in tcpConnections.keys.sorted() where tcpConnections[id]?.node == node {
      let waiting = tcpConnections[id]?.queuedSegments ?? []
      tcpConnections[id]?.queuedSegments = []
      for (segment, isToRouter) in waiting { send(segment, on: id, isToRouter: isToRouter) }
    }
  }

  package mutating func restartRouter() {
    router.restart()
    for id in tcpConnections.keys.sorted() { closeAtRouter(id) }
  }

  /// Whether the node's speaker is running and has not shut down.
  package func isRunning(_ node: Int) -> Bool { nodes[node].stateMachine?.isShutDown == false }

  /// Whether the node is reachable and should announce the Service.
  package func shouldAnnounce(_ service: Int, on node: Int) -> Bool {
    isRunning(node) && nodes[node].isLinkUp && nodes[node].desiredRoutes[service] != nil
  }

  package func isEstablished(_ node: Int) -> Bool {
    nodes[node].stateMachine?.statuses.first?.state == .established
  }
}
