import BGPSimulation
import BGPMessages
import NetworkAddresses
import Testing

@testable import BGP

/// Tests active opens, passive opens and connection collisions.
struct ConnectionTests {
  private let peer = PeerID(number: 1)

  // MARK: Retries

  @Test(arguments: [
    SessionFailure.ConnectionError.refused, .unreachable, .timedOut, .noNeighbor,
    .noSourceAddress(.v4(TestSession.localAddress)),
  ])
  func `A failed attempt is retried within a second, regardless of the number of failures`(
    error: SessionFailure.ConnectionError
  ) {
    var session = TestSession()
    session.start()
    for _ in 0..<20 {
      session.simulateClose(nil, error)
      #expect(session.timers[.connectRetry(peer)] == .milliseconds(500)...(.seconds(1)))
      session.fire(.connectRetry(peer))
    }
    #expect(session.status.lastFailure == .notConnected(error))
    #expect(session.status.failingSince == session.now)
    // The repeated failure is reported only once.
    #expect(session.takeReports() == [.failed(.notConnected(error))])
  }

  @Test func `A configured connect retry time is used`() {
    var settings = TestSession.settings
    settings.connectRetryTime = .seconds(20)
    var session = TestSession()
    session.start(settings)
    session.simulateClose()
    #expect(session.timers[.connectRetry(peer)] == .seconds(15)...(.seconds(20)))
  }

  @Test func `Retries slow down after the peer rejects the OPEN with a NOTIFICATION`() {
    var session = TestSession()
    session.start()
    session.simulateConnect()
    session.receive(.badPeerAS)
    #expect(session.timers[.connectRetry(peer)] == .seconds(3)...(.seconds(5)))
    #expect(session.status.lastNotification == .badPeerAS)
    #expect(session.status.lastFailure == .notification(.badPeerAS))
    // The peer now closes connections silently, but its earlier NOTIFICATION still explains the failure.
    session.fire(.connectRetry(peer))
    session.simulateConnect()
    session.simulateClose()
    #expect(session.timers[.connectRetry(peer)] == .milliseconds(500)...(.seconds(1)))
    #expect(session.status.lastFailure == .rejected)
    #expect(session.status.mostRelevantFailure == .notification(.badPeerAS))
    // An established session shows that the problem was fixed.
    session.fire(.connectRetry(peer))
    session.completeHandshake()
    session.simulateClose()
    #expect(session.status.mostRelevantFailure == .connectionLost)
  }

  @Test func `A network change or BFD coming up triggers an immediate connection attempt`() {
    var session = TestSession()
    session.start()
    session.simulateClose()
    _ = session.takeActions()
    session.perform { $0.networkChanged(now: $1) }
    #expect(session.takeActions() == ["connect"])
    // An earlier attempt may be stuck because its SYN was lost.
    session.perform { $0.bfdChanged(peer: "router", to: .up, now: $1) }
    #expect(session.takeActions() == ["close", "connect"])
    session.simulateConnect()
    _ = session.takeActions()
    session.perform { $0.networkChanged(now: $1) }
    session.perform { $0.bfdChanged(peer: "router", to: .up, now: $1) }
    #expect(session.takeActions().isEmpty)
  }

  @Test func `A restart of the peer's BFD session triggers a KEEPALIVE and keeps the session up`() {
    var session = TestSession()
    session.establish()
    _ = session.takeActions()
    session.perform { $0.bfdChanged(peer: "router", to: .restarted, now: $1) }
    #expect(session.takeActions() == ["KEEPALIVE"])
    #expect(session.status.state == .established)
  }

  // MARK: Passive open

  @Test func `An incoming connection is accepted while waiting to retry`() {
    var session = TestSession()
    session.start()
    session.simulateClose()
    _ = session.takeActions()
    session.accept()
    #expect(session.takeActions() == ["OPEN"])
    #expect(session.timers[.connectRetry(peer)] == nil)
    session.receive(TestSession.openMessage())
    session.receiveKeepalive()
    #expect(session.status.state == .established)
  }

  @Test func `Only configured peers are accepted`() {
    var session = TestSession()
    session.start()
    let unknownPeer = ConnectionAddresses(
      local: .v4(TestSession.localAddress), remote: .v4(IPv4Address(rawValue: 0x0a00_0003)))
    #expect(
      session.stateMachine.accept(unknownPeer, interface: "eth0", device: nil, now: session.now)
        == nil)
    let neighbor = ConnectionAddresses(
      local: .v6(IPv6Address(rawValue: 0xfe80 << 112 | 1)),
      remote: .v6(IPv6Address(rawValue: 0xfe80 << 112 | 2)))
    #expect(
      session.stateMachine.accept(neighbor, interface: "eth0", device: nil, now: session.now) == nil
    )
    var settings = TestSession.settings
    settings.endpoint = .interface("eth0")
    session.perform { $0.setPeers([settings], now: $1) }
    #expect(
      session.stateMachine.accept(neighbor, interface: "eth1", device: nil, now: session.now) == nil
    )
    #expect(
      session.stateMachine.accept(neighbor, interface: "eth0", device: nil, now: session.now) != nil
    )
  }

  @Test func `An incoming connection is rejected unless the peer is allowed to connect`() {
    var session = TestSession()
    var settings = TestSession.settings
    settings.acceptsConnections = false
    session.start(settings)
    let result = session.stateMachine.accept(
      TestSession.addresses, interface: "eth0", device: nil, now: session.now)
    #expect(result == nil)
  }

  @Test func `An incoming connection is accepted only in the peer's VRF`() {
    var session = TestSession()
    var settings = TestSession.settings
    settings.connection.device = "red"
    session.start(settings)
    for (device, isPeer) in [(nil, false), ("blue", false), ("red", true)] {
      let result = session.stateMachine.accept(
        TestSession.addresses, interface: "eth0", device: device, now: session.now)
      #expect((result != nil) == isPeer)
    }
  }

  @Test
  func
    `The OPEN on an incoming connection is delayed briefly while an outgoing attempt is pending`()
  {
    var session = TestSession()
    session.start()
    let ours = session.connection
    session.accept()
    let theirs = session.connection
    #expect(session.takeActions() == ["connect"])
    #expect(session.status.state == .active)
    session.fire(.openDelay(theirs))
    #expect(session.takeActions() == ["OPEN"])
    session.receive(TestSession.openMessage())
    session.receiveKeepalive()
    #expect(session.takeActions() == ["KEEPALIVE", "close"])
    // The outgoing attempt completes too late.
    session.perform { $0.connected(ours, TestSession.addresses, now: $1) }
    #expect(session.takeActions() == ["close"])
    #expect(session.status.state == .established)
  }

  // MARK: Collisions (RFC 4271 §6.8, RFC 6286 §2.3)

  struct Collision: Sendable, CustomTestStringConvertible {
    var identifier: IPv4Address
    var asNumber: ASNumber = 64513
    /// Whether the connection that we initiated is kept.
    var keepsOutgoingConnection: Bool
    var testDescription: String { "\(identifier) in \(asNumber)" }
  }

  @Test(
    arguments: [
      Collision(identifier: IPv4Address(rawValue: 0x0a00_0002), keepsOutgoingConnection: false),
      Collision(identifier: IPv4Address(rawValue: 0x0900_0002), keepsOutgoingConnection: true),
      Collision(identifier: IPv4Address(rawValue: 0xff00_0000), keepsOutgoingConnection: false),
      Collision(identifier: TestSession.localAddress, keepsOutgoingConnection: false),
      Collision(
        identifier: TestSession.localAddress, asNumber: 64511, keepsOutgoingConnection: true),
    ], [true, false])
  func `A connection collision keeps exactly one connection`(
    collision: Collision, ourOpenIsFirst: Bool
  ) {
    var settings = TestSession.settings
    settings.remoteAS = .external
    var session = TestSession()
    session.start(settings)
    let ours = session.connection
    session.simulateConnect()
    session.accept()
    let theirs = session.connection
    let open = TestSession.openMessage(
      asNumber: collision.asNumber, identifier: collision.identifier)
    let order = ourOpenIsFirst ? [ours, theirs] : [theirs, ours]
    session.receive(open, on: order[0])
    #expect(!session.actions.contains { if case .close = $0 { true } else { false } })
    session.receive(open, on: order[1])
    let (winner, loser) = collision.keepsOutgoingConnection ? (ours, theirs) : (theirs, ours)
    #expect(session.actions.contains(.close(loser)))
    #expect(!session.actions.contains(.close(winner)))
    #expect(session.takeActions().contains("6/7"))
    session.receiveKeepalive(on: winner)
    #expect(session.status.state == .established)
    #expect(session.status.failingSince == nil)
  }

  /// GoBGP leaves the losing connection open indefinitely.
  @Test func `The speaker closes an idle connection that lost a collision`() {
    var session = TestSession()
    session.start()
    let ours = session.connection
    session.simulateConnect()
    session.accept()
    session.receive(TestSession.openMessage())
    session.receiveKeepalive()
    #expect(session.actions.contains(.close(ours)))
    #expect(session.status.state == .established)
  }

  @Test func `A new connection does not replace the session of a peer without graceful restart`() {
    var session = TestSession()
    session.establish()
    let old = session.connection
    _ = session.takeActions()
    session.accept()
    // If the old session were dead, the peer would respond to this KEEPALIVE with a RST.
    #expect(session.takeActions() == ["KEEPALIVE"])
    session.receive(TestSession.openMessage())
    #expect(session.takeActions() == ["6/7", "close"])
    session.receiveKeepalive(on: old)
    #expect(session.status.state == .established)
    // The peer opens another connection but never sends anything on it.
    session.accept()
    _ = session.takeActions()
    session.fire(.openDelay(session.connection))
    #expect(session.takeActions() == ["6/7", "close"])
  }

  @Test
  func
    `A new connection replaces the session of a gracefully restarting peer (RFC 4724 section 5)`()
  {
    var session = TestSession()
    let open = TestSession.openMessage(
      capabilities: TestSession.capabilities + [TestSession.gracefulRestart])
    session.establish(TestSession.settings, open)
    session.announce("203.0.113.1/32")
    let old = session.connection
    _ = session.takeActions()
    _ = session.takeReports()
    session.now += .seconds(10)
    session.accept()
    session.receive(open)
    #expect(session.actions.contains(.close(old)))
    #expect(session.takeActions() == ["KEEPALIVE", "close", "OPEN", "KEEPALIVE"])
    session.receiveKeepalive()
    #expect(session.takeActions() == ["UPDATE"])
    #expect(session.takeReports().first == .lost(.replacedByPeer))
  }

  /// The peer's SYN was in flight when the session was established, and may have been retransmitted.
  @Test(arguments: [0, 1, 3])
  func `A simultaneous connection from a peer with graceful restart does not replace the session`(
    seconds: Int
  ) {
    var session = TestSession()
    let open = TestSession.openMessage(
      capabilities: TestSession.capabilities + [TestSession.gracefulRestart])
    session.establish(TestSession.settings, open)
    let first = session.connection
    _ = session.takeActions()
    _ = session.takeReports()
    session.now += .seconds(seconds)
    session.accept()
    session.receive(open)
    #expect(session.takeActions() == ["KEEPALIVE", "6/7", "close"])
    #expect(session.takeReports().isEmpty)
    session.receiveKeepalive(on: first)
    #expect(session.status.state == .established)
    #expect(session.status.sessionCount == 1)
  }

  // MARK: Diagnosing silent failures

  @Test func `Rejections that follow a plain Cease are reported together with that Cease`() {
    var session = TestSession()
    session.establish()
    session.receive(.cease(.administrativeShutdown))
    #expect(
      session.status.mostRelevantFailure == .notification(.cease(.administrativeShutdown)))
    session.fire(.connectRetry(peer))
    session.simulateConnect()
    session.simulateClose()
    #expect(
      session.status.mostRelevantFailure == .rejectedAfterCease(.cease(.administrativeShutdown)))
  }

  @Test func `A shutdown communication is reported as the reason for later rejections`() {
    var session = TestSession()
    session.establish()
    let cease = NotificationMessage.cease(.administrativeShutdown, text: "maintenance")
    session.receive(cease)
    session.fire(.connectRetry(peer))
    session.simulateConnect()
    session.simulateClose()
    #expect(session.status.mostRelevantFailure == .notification(cease))
  }

  @Test func `The last NOTIFICATION is cleared once the peer's process has exited`() {
    var session = TestSession()
    session.establish()
    session.receive(.cease(.administrativeShutdown))
    session.fire(.connectRetry(peer))
    session.simulateClose(nil, .refused)
    session.fire(.connectRetry(peer))
    session.simulateConnect()
    session.simulateClose()
    #expect(session.status.mostRelevantFailure == .rejected)
  }

  /// If only the router uses TTL security, it completes the TCP handshake but then drops the speaker's packets.
  @Test func `A peer that does not confirm our OPEN is reported before the hold timer expires`() {
    var session = TestSession()
    session.start()
    session.simulateConnect()
    session.receive(TestSession.openMessage())
    session.now += .seconds(2)
    session.fire(.keepalive(session.connection))
    #expect(session.takeReports().isEmpty)
    session.now += .seconds(25)
    session.fire(.keepalive(session.connection))
    #expect(session.status.state == .openConfirm)
    #expect(session.status.mostRelevantFailure == .noResponse)
    session.now += .seconds(63)
    session.fire(.hold(session.connection))
    #expect(session.takeReports() == [.failed(.noResponse)])
    session.fire(.connectRetry(peer))
    session.simulateConnect()
    session.now += .seconds(30)
    session.fire(.hold(session.connection))
    #expect(session.status.lastFailure == .noOpen)
  }

  @Test
  func `A peer that is silent from the start is distinguished from a session that times out later`()
  {
    for (hasReceivedMessage, failure) in [
      (false, SessionFailure.noResponse), (true, .holdTimerExpired),
    ] {
      var session = TestSession()
      session.establish()
      session.now += .seconds(30)
      if hasReceivedMessage { session.receiveKeepalive() }
      session.now += .seconds(90)
      session.fire(.hold(session.connection))
      #expect(session.status.lastFailure == failure)
      // BIRD rejects the node's connections for a while afterward.
      session.fire(.connectRetry(peer))
      session.simulateConnect()
      session.simulateClose()
      #expect(session.status.mostRelevantFailure == (hasReceivedMessage ? .rejected : .noResponse))
    }
  }

  // MARK: Hold timers

  @Test func `The hold timer does not expire while the peer keeps sending`() {
    var session = TestSession()
    session.establish()
    let connection = session.connection
    for _ in 0..<10 {
      session.now += .seconds(60)
      session.receiveKeepalive()
      session.now += .seconds(30)
      session.fire(.hold(connection))
      #expect(session.timers[.hold(connection)] == .seconds(60)...(.seconds(60)))
    }
    session.now += .seconds(60)
    session.fire(.hold(connection))
    #expect(session.status.lastFailure == .holdTimerExpired)
    #expect(session.takeActions().suffix(2) == ["4/0", "close"])
  }

  @Test func `A hold time of zero disables the hold and keepalive timers`() {
    var session = TestSession()
    session.establish(TestSession.settings, TestSession.openMessage(holdTime: 0))
    let connection = session.connection
    #expect(session.timers[.hold(connection)] == nil)
    #expect(session.timers[.keepalive(connection)] == nil)
  }

  @Test func `The session is closed eight minutes after the peer stops reading (RFC 9687)`() {
    var session = TestSession()
    session.establish()
    let connection = session.connection
    func unsent() -> Int {
      session.actions.reduce(0) { count, action in
        if case .send(let bytes, connection) = action { count + bytes.count } else { count }
      }
    }
    let count = unsent()
    session.perform { $0.sent(count, on: connection, now: $1) }
    session.now += .seconds(480)
    session.fire(.sendHold(connection))
    #expect(session.status.state == .established)
    session.announce("203.0.113.1/32")
    session.now += .seconds(479)
    session.fire(.sendHold(connection))
    #expect(session.timers[.sendHold(connection)] == .seconds(1)...(.seconds(1)))
    session.now += .seconds(1)
    session.fire(.sendHold(connection))
    #expect(session.status.lastFailure == .sendHoldTimerExpired)
  }
}
