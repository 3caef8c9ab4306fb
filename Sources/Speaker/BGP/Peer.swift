import BGPMessages
import NetworkAddresses

/// The state of one peer: its connections, the routes advertised to it, and the last failure.
///
/// Each ``Connection`` has its own state machine (RFC 4271 §8.2.1, §8.2.2). This type decides when to connect, which of
/// two connections to keep, and how long to wait after a failure.
struct Peer: Sendable {
  /// Built-in timeouts and delays.
  enum Timeouts {
    /// The connect timeout. The kernel retransmits a SYN after 1 s and 3 s, so a recovered peer is detected quickly.
    static let connect = Duration.seconds(5)
    /// The period after session establishment in which an incoming connection still counts as a collision. The peer's
    /// SYN may have been in flight, and the kernel retransmits a SYN after 1 s and 3 s.
    static let collisionWindow = Duration.seconds(5)
    /// The time to wait for the peer to send its OPEN first.
    static let openDelay = Duration.seconds(2)
    /// The timeout for the peer's OPEN. RFC 4271 §8.2.2 suggests 4 minutes, which is too long if the peer has just
    /// failed.
    static let open = Duration.seconds(30)
    /// The expected maximum delay between the peer's OPEN and its KEEPALIVE. A longer delay is reported in the status,
    /// but only the hold timer closes the connection.
    static let openConfirm = Duration.seconds(3)
    /// The default delay between connection attempts. It is short because most failures are transient.
    static let connectRetry = Duration.milliseconds(500)...(.seconds(1))
    /// The delay between connection attempts after a failure that a user has to resolve.
    static let connectRetryAfterConfigurationError = Duration.seconds(3)...(.seconds(5))
    /// The minimum send hold time. The timer is also at least twice the hold time (RFC 9687 §3.2).
    static let sendHold = Duration.seconds(480)
  }

  let id: PeerID
  var settings: PeerSettings
  /// Whether the peer has been started. Connections are initiated and accepted only while this is true.
  var isRunning = false
  var connections: [Connection] = []
  var lastConnectionNumber: UInt32 = 0
  var rib = AdjRIBOut()
  /// The next hops and path attribute settings for the peer's routes. Set only while the session is Established.
  var export: RouteExport?
  var hasSentEndOfRIB = false
  /// Whether UPDATEs were written since the last ``PeerReport/Event/synchronized``.
  var hasUnreportedUpdates = false
  /// Whether the peer may still have routes that the previous speaker process advertised.
  var isRestarting = true
  /// The last reported failure, used to suppress duplicate reports.
  var lastReportedFailure: SessionFailure?
  var status: PeerStatus

  init(_ id: PeerID, _ settings: PeerSettings, now: ContinuousClock.Instant) {
    self.id = id
    self.settings = settings
    status = PeerStatus(name: settings.name, port: settings.port, state: .idle, stateChangedAt: now)
  }

  // MARK: State

  func index(of connection: ConnectionID) -> Int? {
    connections.firstIndex { $0.id == connection }
  }

  var establishedIndex: Int? { connections.firstIndex(where: \.isEstablished) }

  /// The state of the most advanced connection.
  var state: SessionState {
    guard isRunning else { return .idle }
    return SessionState.allCases.last(where: connections.map(\.sessionState).contains) ?? .active
  }

  /// Updates the status after an event.
  mutating func updateStatus(now: ContinuousClock.Instant) {
    let state = state
    if state != status.state {
      status.state = state
      status.stateChangedAt = now
    }
    status.name = settings.name
    status.port = settings.port
    status.announcedPrefixCount = rib.announcedCount
    status.pendingPrefixCount = establishedIndex == nil ? 0 : rib.pendingCount
    if let address = connections.first(where: { $0.addresses != nil })?.addresses?.remote {
      status.address = address
    } else if case .address(let address, _) = settings.endpoint {
      status.address = address
    }
  }

  mutating func report(_ event: PeerReport.Event, _ context: inout BGPEventContext) {
    context.append(.report(PeerReport(peer: settings.name, event: event)))
  }

  // MARK: Sending

  mutating func send(_ bytes: [UInt8], on index: Int, _ context: inout BGPEventContext) {
    if connections[index].unsentByteCount == 0 { connections[index].lastSendTime = context.now }
    connections[index].unsentByteCount += bytes.count
    context.append(.send(bytes, on: connections[index].id))
  }

  mutating func sendKeepalive(on index: Int, _ context: inout BGPEventContext) {
    var bytes: [UInt8] = []
    KeepaliveMessage.encode(into: &bytes)
    status.counters.sent.keepalives += 1
    send(bytes, on: index, &context)
  }
}
