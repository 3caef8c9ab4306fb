import BGPMessages
import NetworkAddresses
import Testing

@testable import BGP

/// Dialling, passive opening, and two connections at once.
struct ConnectionTests {
  private let peer = PeerID(number: 1)

  // MARK: Retries

  @Test(arguments: [
    SessionFailure.ConnectionError.refused, .unreachable, .timedOut, .noNeighbor,
    .noSourceAddress(.v4(TestSession.own)),
  ])
  func `A failed attempt is followed by another within a second, however many there were`(
    error: SessionFailure.ConnectionError
  ) {
    var session = TestSession()
    session.start()
    for _ in 0..<20 {
      session.closed(nil, error)
      #expect(session.timers[.connectRetry(peer)] == .milliseconds(500)...(.seconds(1)))
      session.fire(.connectRetry(peer))
    }
    #expect(session.status.lastFailure == .notConnected(error))
    #expect(session.status.failingSince == session.now)
    // One report for all of them.
    #expect(session.takeReports() == [.failed(.notConnected(error))])
  }

  @Test func `The user's time between attempts is kept`() {
    var settings = TestSession.settings
    settings.connectRetryTime = .seconds(20)
    var session = TestSession()
    session.start(settings)
    session.closed()
    #expect(session.timers[.connectRetry(peer)] == .seconds(15)...(.seconds(20)))
  }

  @Test func `A peer that says why it refuses us is asked less often`() {
    var session = TestSession()
    session.start()
    session.connected()
    session.receive(.badPeerAS)
    #expect(session.timers[.connectRetry(peer)] == .seconds(3)...(.seconds(5)))
    #expect(session.status.lastNotification == .badPeerAS)
    #expect(session.status.lastFailure == .notification(.badPeerAS))
    // It goes on without a word. What explains it is still there.
    session.fire(.connectRetry(peer))
    session.connected()
    session.closed()
    #expect(session.timers[.connectRetry(peer)] == .milliseconds(500)...(.seconds(1)))
    #expect(session.status.lastFailure == .rejected)
    #expect(session.status.explainingFailure == .notification(.badPeerAS))
    // A session says that somebody mended it.
    session.fire(.connectRetry(peer))
    session.finishOpening()
    session.closed()
    #expect(session.status.explainingFailure == .connectionLost)
  }

  @Test func `News from the network or BFD let us dial at once`() {
    var session = TestSession()
    session.start()
    session.closed()
    _ = session.takeActions()
    session.perform { $0.networkChanged(now: $1) }
    #expect(session.takeActions() == ["connect"])
    // An attempt that began before may wait for a lost SYN.
    session.perform { $0.bfdChanged(peer: "router", to: .up, now: $1) }
    #expect(session.takeActions() == ["close", "connect"])
    session.connected()
    _ = session.takeActions()
    session.perform { $0.networkChanged(now: $1) }
    session.perform { $0.bfdChanged(peer: "router", to: .up, now: $1) }
    #expect(session.takeActions().isEmpty)
  }

  @Test func `A session outlives the restart of the peer's BFD, and is put to the test`() {
    var session = TestSession()
    session.establish()
    _ = session.takeActions()
    session.perform { $0.bfdChanged(peer: "router", to: .restarted, now: $1) }
    #expect(session.takeActions() == ["KEEPALIVE"])
    #expect(session.status.state == .established)
  }

  // MARK: Passive opening

  @Test func `A peer that dials is let in while we wait`() {
    var session = TestSession()
    session.start()
    session.closed()
    _ = session.takeActions()
    session.accept()
    #expect(session.takeActions() == ["OPEN"])
    #expect(session.timers[.connectRetry(peer)] == nil)
    session.receive(TestSession.open())
    session.receiveKeepalive()
    #expect(session.status.state == .established)
  }

  @Test func `Only configured peers are let in`() {
    var session = TestSession()
    session.start()
    let stranger = ConnectionAddresses(
      local: .v4(TestSession.own), remote: .v4(IPv4Address(rawValue: 0x0a00_0003)))
    #expect(
      session.engine.accept(stranger, interface: "eth0", device: nil, now: session.now) == nil)
    let neighbor = ConnectionAddresses(
      local: .v6(IPv6Address(rawValue: 0xfe80 << 112 | 1)),
      remote: .v6(IPv6Address(rawValue: 0xfe80 << 112 | 2)))
    #expect(
      session.engine.accept(neighbor, interface: "eth0", device: nil, now: session.now) == nil)
    var settings = TestSession.settings
    settings.endpoint = .interface("eth0")
    session.perform { $0.setPeers([settings], now: $1) }
    #expect(
      session.engine.accept(neighbor, interface: "eth1", device: nil, now: session.now) == nil)
    #expect(
      session.engine.accept(neighbor, interface: "eth0", device: nil, now: session.now) != nil)
  }

  @Test func `A peer that is only dialled is not let in`() {
    var session = TestSession()
    var settings = TestSession.settings
    settings.acceptsConnections = false
    session.start(settings)
    let answer = session.engine.accept(
      TestSession.addresses, interface: "eth0", device: nil, now: session.now)
    #expect(answer == nil)
  }

  @Test func `In another VRF the same address is another host`() {
    var session = TestSession()
    var settings = TestSession.settings
    settings.connection.device = "red"
    session.start(settings)
    for (device, isPeer) in [(nil, false), ("blue", false), ("red", true)] {
      let answer = session.engine.accept(
        TestSession.addresses, interface: "eth0", device: device, now: session.now)
      #expect((answer != nil) == isPeer)
    }
  }

  @Test func `Beside an attempt of ours the peer speaks first, but not for ever`() {
    var session = TestSession()
    session.start()
    let ours = session.connection
    session.accept()
    let theirs = session.connection
    #expect(session.takeActions() == ["connect"])
    #expect(session.status.state == .active)
    session.fire(.openDelay(theirs))
    #expect(session.takeActions() == ["OPEN"])
    session.receive(TestSession.open())
    session.receiveKeepalive()
    #expect(session.takeActions() == ["KEEPALIVE", "close"])
    // The answer to our attempt comes too late.
    session.perform { $0.connected(ours, TestSession.addresses, now: $1) }
    #expect(session.takeActions() == ["close"])
    #expect(session.status.state == .established)
  }

  // MARK: Collisions (RFC 4271 §6.8, RFC 6286 §2.3)

  struct Collision: Sendable, CustomTestStringConvertible {
    var identifier: IPv4Address
    var asNumber: ASNumber = 64513
    /// Whether the connection that we opened stays.
    var staysOurs: Bool
    var testDescription: String { "\(identifier) in \(asNumber)" }
  }

  @Test(
    arguments: [
      Collision(identifier: IPv4Address(rawValue: 0x0a00_0002), staysOurs: false),
      Collision(identifier: IPv4Address(rawValue: 0x0900_0002), staysOurs: true),
      Collision(identifier: IPv4Address(rawValue: 0xff00_0000), staysOurs: false),
      Collision(identifier: TestSession.own, staysOurs: false),
      Collision(identifier: TestSession.own, asNumber: 64511, staysOurs: true),
    ], [true, false])
  func `Of two connections one stays`(collision: Collision, ourOpenIsFirst: Bool) {
    var settings = TestSession.settings
    settings.remoteAS = .external
    var session = TestSession()
    session.start(settings)
    let ours = session.connection
    session.connected()
    session.accept()
    let theirs = session.connection
    let open = TestSession.open(asNumber: collision.asNumber, identifier: collision.identifier)
    let order = ourOpenIsFirst ? [ours, theirs] : [theirs, ours]
    session.receive(open, on: order[0])
    #expect(!session.actions.contains { if case .close = $0 { true } else { false } })
    session.receive(open, on: order[1])
    let (winner, loser) = collision.staysOurs ? (ours, theirs) : (theirs, ours)
    #expect(session.actions.contains(.close(loser)))
    #expect(!session.actions.contains(.close(winner)))
    #expect(session.takeActions().contains("6/7"))
    session.receiveKeepalive(on: winner)
    #expect(session.status.state == .established)
    #expect(session.status.failingSince == nil)
  }

  /// GoBGP leaves it open for ever.
  @Test func `A connection that lost and says nothing is closed by us`() {
    var session = TestSession()
    session.start()
    let ours = session.connection
    session.connected()
    session.accept()
    session.receive(TestSession.open())
    session.receiveKeepalive()
    #expect(session.actions.contains(.close(ours)))
    #expect(session.status.state == .established)
  }

  @Test func `A new connection ends no session of a peer that cannot restart gracefully`() {
    var session = TestSession()
    session.establish()
    let old = session.connection
    _ = session.takeActions()
    session.accept()
    // Were the old session dead, this would be answered with a RST.
    #expect(session.takeActions() == ["KEEPALIVE"])
    session.receive(TestSession.open())
    #expect(session.takeActions() == ["6/7", "close"])
    session.receiveKeepalive(on: old)
    #expect(session.status.state == .established)
    // One that never speaks.
    session.accept()
    _ = session.takeActions()
    session.fire(.openDelay(session.connection))
    #expect(session.takeActions() == ["6/7", "close"])
  }

  @Test func `A peer that restarts gracefully takes the place of its old session (RFC 4724 §5)`() {
    var session = TestSession()
    let open = TestSession.open(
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

  /// Its SYN was on its way when the session began, and may have been repeated.
  @Test(arguments: [0, 1, 3])
  func `A peer that restarts gracefully and dialled at the same moment keeps its session`(
    seconds: Int
  ) {
    var session = TestSession()
    let open = TestSession.open(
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

  // MARK: What a silence means

  @Test func `A peer that closes every connection after a farewell may have forgotten us`() {
    var session = TestSession()
    session.establish()
    session.receive(.cease(.administrativeShutdown))
    #expect(
      session.status.explainingFailure == .notification(.cease(.administrativeShutdown)))
    session.fire(.connectRetry(peer))
    session.connected()
    session.closed()
    #expect(session.status.explainingFailure == .rejectedSince(.cease(.administrativeShutdown)))
  }

  @Test func `A text that somebody wrote to a farewell explains the silence after it`() {
    var session = TestSession()
    session.establish()
    let farewell = NotificationMessage.cease(.administrativeShutdown, text: "maintenance")
    session.receive(farewell)
    session.fire(.connectRetry(peer))
    session.connected()
    session.closed()
    #expect(session.status.explainingFailure == .notification(farewell))
  }

  @Test func `What a program said is forgotten with it`() {
    var session = TestSession()
    session.establish()
    session.receive(.cease(.administrativeShutdown))
    session.fire(.connectRetry(peer))
    session.closed(nil, .refused)
    session.fire(.connectRetry(peer))
    session.connected()
    session.closed()
    #expect(session.status.explainingFailure == .rejected)
  }

  /// TTL security drops what comes from a peer without it, and lets it connect.
  @Test func `A peer that does not hear our OPEN is told of before the hold time is over`() {
    var session = TestSession()
    session.start()
    session.connected()
    session.receive(TestSession.open())
    session.now += .seconds(2)
    session.fire(.keepalive(session.connection))
    #expect(session.takeReports().isEmpty)
    session.now += .seconds(25)
    session.fire(.keepalive(session.connection))
    #expect(session.status.state == .openConfirm)
    #expect(session.status.explainingFailure == .noAnswer)
    session.now += .seconds(63)
    session.fire(.hold(session.connection))
    #expect(session.takeReports() == [.failed(.noAnswer)])
    session.fire(.connectRetry(peer))
    session.connected()
    session.now += .seconds(30)
    session.fire(.hold(session.connection))
    #expect(session.status.lastFailure == .noOpen)
  }

  @Test func `A session in which the peer never says more is told from one that breaks`() {
    for (wasHeard, failure) in [(false, SessionFailure.noAnswer), (true, .holdTimerExpired)] {
      var session = TestSession()
      session.establish()
      session.now += .seconds(30)
      if wasHeard { session.receiveKeepalive() }
      session.now += .seconds(90)
      session.fire(.hold(session.connection))
      #expect(session.status.lastFailure == failure)
      // BIRD puts a node off after that.
      session.fire(.connectRetry(peer))
      session.connected()
      session.closed()
      #expect(session.status.explainingFailure == (wasHeard ? .rejected : .noAnswer))
    }
  }

  // MARK: Hold timers

  @Test func `A peer that goes on talking is never given up`() {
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

  @Test func `Without a hold time there are no timers and no KEEPALIVEs`() {
    var session = TestSession()
    session.establish(TestSession.settings, TestSession.open(holdTime: 0))
    let connection = session.connection
    #expect(session.timers[.hold(connection)] == nil)
    #expect(session.timers[.keepalive(connection)] == nil)
  }

  @Test func `A peer that stops reading is given up after eight minutes (RFC 9687)`() {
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
