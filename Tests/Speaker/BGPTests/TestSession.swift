import BGPMessages
import BGPSimulation
import NetworkAddresses
import Testing

@testable import BGP

/// A test harness with a state machine, a manual clock, and the remote end of the state machine's connections.
struct TestSession {
  var stateMachine = BGPStateMachine()
  var now = ContinuousClock.now
  /// The last connection that the state machine initiated or accepted.
  private(set) var connection = ConnectionID(peer: PeerID(number: 1), number: 0)
  /// The actions recorded since the last call to `takeActions` or `takeUpdates`.
  private(set) var actions: [BGPStateMachine.Action] = []
  /// The delays of the pending timers.
  private(set) var timers: [BGPStateMachine.Timer: ClosedRange<Duration>] = [:]
  private(set) var reports: [PeerReport.Event] = []

  static let localAddress = IPv4Address(rawValue: 0x0a00_0001)
  static let routerAddress = IPv4Address(rawValue: 0x0a00_0002)
  static let addresses = ConnectionAddresses(
    local: .v4(localAddress), remote: .v4(routerAddress), ipv4: localAddress)

  /// The settings for an eBGP session between AS 64512 and AS 64513, in which either side may connect.
  static let settings = {
    var settings = PeerSettings(
      name: "router", endpoint: .address(.v4(routerAddress)), localAS: 64512,
      remoteAS: .number(64513),
      identifier: localAddress, families: [.ipv4])
    settings.acceptsConnections = true
    return settings
  }()

  static let capabilities: [Capability] = [.multiprotocol(RouteFamily(.ipv4)), .routeRefresh]
  static let gracefulRestart = Capability.gracefulRestart(
    .init(isRestarting: false, restartTime: 120, families: []))

  static func openMessage(
    asNumber: ASNumber = 64513, holdTime: UInt16 = 90, identifier: IPv4Address = routerAddress,
    capabilities: [Capability] = capabilities
  ) -> OpenMessage {
    OpenMessage(
      asNumber: asNumber, holdTime: holdTime, identifier: identifier, capabilities: capabilities)
  }

  // MARK: Events

  mutating func perform(
    _ event: (inout BGPStateMachine, ContinuousClock.Instant) -> [BGPStateMachine.Action]
  ) {
    let new = event(&stateMachine, now)
    actions += new
    for action in new {
      switch action {
      case .connect(let id, _): connection = id
      case .setTimer(let timer, let delay): timers[timer] = delay
      case .cancelTimer(let timer): timers[timer] = nil
      case .report(let report): reports.append(report.event)
      case .send, .close: break
      }
    }
  }

  mutating func start(_ settings: PeerSettings = settings) {
    perform { $0.setPeers([settings], now: $1) }
    perform { $0.start(now: $1) }
  }

  mutating func simulateConnect(_ addresses: ConnectionAddresses = addresses) {
    let id = connection
    perform { $0.connected(id, addresses, now: $1) }
  }

  mutating func accept(_ addresses: ConnectionAddresses = addresses) {
    var accepted: ConnectionID?
    perform { stateMachine, now in
      let result = stateMachine.accept(addresses, interface: "eth0", device: nil, now: now)
      accepted = result?.connection
      return result?.actions ?? []
    }
    if let accepted { connection = accepted }
  }

  mutating func simulateClose(
    _ id: ConnectionID? = nil, _ error: SessionFailure.ConnectionError? = nil
  ) {
    let id = id ?? connection
    perform { $0.closed(id, error, now: $1) }
  }

  mutating func receive(_ bytes: [UInt8], on id: ConnectionID? = nil) {
    let id = id ?? connection
    perform { $0.received(bytes, on: id, now: $1) }
  }

  mutating func receive(_ open: OpenMessage, on id: ConnectionID? = nil) {
    var bytes: [UInt8] = []
    open.encode(into: &bytes)
    receive(bytes, on: id)
  }

  mutating func receiveKeepalive(on id: ConnectionID? = nil) {
    var bytes: [UInt8] = []
    KeepaliveMessage.encode(into: &bytes)
    receive(bytes, on: id)
  }

  mutating func receive(_ notification: NotificationMessage, on id: ConnectionID? = nil) {
    var bytes: [UInt8] = []
    notification.encode(into: &bytes)
    receive(bytes, on: id)
  }

  mutating func fire(_ timer: BGPStateMachine.Timer) {
    timers[timer] = nil
    perform { $0.timerFired(timer, now: $1) }
  }

  /// Starts the state machine and takes the session to Established.
  mutating func establish(_ settings: PeerSettings = settings, _ open: OpenMessage = openMessage())
  {
    start(settings)
    completeHandshake(open)
  }

  mutating func completeHandshake(_ open: OpenMessage = openMessage()) {
    simulateConnect()
    receive(open)
    receiveKeepalive()
  }

  mutating func announce(_ prefixes: String..., attributes: AnnouncementAttributes = .init()) {
    let announcements = prefixes.compactMap { CIDRBlock($0) }.map {
      RouteAnnouncement(prefix: $0, attributes: attributes)
    }
    perform { $0.setRoutes([(Self.service, announcements)], now: $1) }
  }

  static let service = RouteSource(namespace: "default", name: "web")

  // MARK: Results

  var status: PeerStatus {
    stateMachine.statuses.first
      ?? PeerStatus(name: "none", port: 0, state: .idle, stateChangedAt: now)
  }

  /// Returns and clears the recorded actions as strings, omitting timers and reports.
  mutating func takeActions() -> [String] {
    defer { actions = [] }
    return actions.flatMap { action -> [String] in
      switch action {
      case .connect: ["connect"]
      case .close: ["close"]
      case .send(let bytes, _): Self.messageSummaries(in: bytes)
      case .setTimer, .cancelTimer, .report: []
      }
    }
  }

  mutating func takeReports() -> [PeerReport.Event] {
    defer { reports = [] }
    return reports
  }

  private static func messageSummaries(in bytes: [UInt8]) -> [String] {
    rawMessages(bytes).compactMap { raw -> String? in
      switch try? BGPMessage(decoding: raw) {
      case .open: "OPEN"
      case .keepalive: "KEEPALIVE"
      case .notification(let notification): "\(notification.code)/\(notification.subcode)"
      case .routeRefresh: "ROUTE-REFRESH"
      case .update:
        UpdateMessage(decoding: raw, format: MessageFormat())?.endOfRIB.map { "End-of-RIB \($0)" }
          ?? "UPDATE"
      case nil: nil
      }
    }
  }

  static func messages(_ bytes: [UInt8]) -> [BGPMessage] {
    rawMessages(bytes).compactMap { try? BGPMessage(decoding: $0) }
  }

  private static func rawMessages(_ bytes: [UInt8]) -> [RawMessage] {
    var stream = MessageStream()
    stream.append(bytes)
    var messages: [RawMessage] = []
    while let raw = try? stream.next(MessageFormat()) { messages.append(raw) }
    return messages
  }

  /// Returns the recorded UPDATEs and clears all recorded actions.
  mutating func takeUpdates() -> [UpdateMessage] {
    defer { actions = [] }
    return actions.flatMap { action -> [RawMessage] in
      guard case .send(let bytes, _) = action else { return [] }
      return Self.rawMessages(bytes)
    }.compactMap { UpdateMessage(decoding: $0, format: MessageFormat()) }
  }
}
