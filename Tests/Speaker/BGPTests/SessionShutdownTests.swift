import BGPSimulation
import BGPMessages
import NetworkAddresses
import Testing

@testable import BGP

/// Tests how the speaker closes sessions at shutdown and after a settings change.
struct SessionShutdownTests {
  /// Returns an established session. `retainsRoutes` determines whether the peer supports graceful restart.
  private func session(retainsRoutes: Bool = true, _ settings: PeerSettings = TestSession.settings)
    -> TestSession
  {
    var session = TestSession()
    session.announce("203.0.113.1/32")
    session.establish(settings, openMessage(retainsRoutes: retainsRoutes))
    _ = session.takeActions()
    return session
  }

  private func openMessage(retainsRoutes: Bool) -> OpenMessage {
    TestSession.openMessage(
      capabilities: TestSession.capabilities + (retainsRoutes ? [TestSession.gracefulRestart] : []))
  }

  // MARK: Shutdown

  @Test
  func `A restart closes the connection without a NOTIFICATION so that routers retain the routes`()
  {
    var session = session()
    session.perform { $0.shutDown(.restart, now: $1) }
    #expect(session.takeActions() == ["close"])
    #expect(session.stateMachine.isShutDown)
    #expect(session.status.state == .idle)
    #expect(session.timers.isEmpty)
  }

  @Test func `A restart sends a Cease to a router without graceful restart`() {
    var session = session(retainsRoutes: false)
    session.perform { $0.shutDown(.restart, now: $1) }
    #expect(session.takeActions() == ["6/2", "close"])
  }

  /// Any NOTIFICATION code other than Cease makes BIRD reject the speaker's connections for a minute.
  @Test func `A permanent shutdown sends a Cease so that no routes are retained`() {
    var session = session()
    session.perform { $0.shutDown(.withdraw, now: $1) }
    #expect(session.takeActions() == ["6/2", "close"])
  }

  @Test func `Draining lowers the preference of routes before closing the session`() {
    var session = session()
    session.perform { $0.shutDown(.drain, after: .seconds(5), now: $1) }
    let updates = session.takeUpdates()
    #expect(updates.map(\.announced.count) == [1])
    #expect(updates.first?.attributes.communities == [.standard(65535, 0)])
    #expect(updates.first?.attributes.asPath == ASPath(sequence: [64512, 64512]))
    #expect(session.timers[.drain] == .seconds(5)...(.seconds(5)))
    // Routes that are added during the drain also get the lower preference.
    session.announce("203.0.113.2/32")
    #expect(session.takeUpdates().first?.attributes.communities == [.standard(65535, 0)])
    #expect(!session.stateMachine.isShutDown)
    session.fire(.drain)
    #expect(session.takeActions() == ["6/2", "close"])
    #expect(session.stateMachine.isShutDown)
  }

  @Test func `Draining finishes immediately when there is no session`() {
    var session = TestSession()
    session.start()
    session.perform { $0.shutDown(.drain, after: .seconds(5), now: $1) }
    #expect(session.stateMachine.isShutDown)
  }

  @Test func `No connection is opened or accepted after shutdown`() {
    var session = session()
    session.perform { $0.shutDown(.withdraw, now: $1) }
    _ = session.takeActions()
    var other = TestSession.settings
    other.name = "other"
    session.perform { $0.setPeers([TestSession.settings, other], now: $1) }
    session.perform { $0.networkChanged(now: $1) }
    session.accept()
    session.announce("203.0.113.3/32")
    #expect(session.takeActions().isEmpty)
  }

  /// FRR may reject connections from a dynamic neighbor in a listen range while it retains that neighbor's routes.
  @Test func `A restart is still graceful after the peer rejected earlier connections`() {
    var session = TestSession()
    session.start()
    for _ in 0...10 {
      session.simulateConnect()
      session.simulateClose()
      session.now += .seconds(1)
      session.fire(.connectRetry(session.connection.peer))
    }
    session.completeHandshake(openMessage(retainsRoutes: true))
    _ = session.takeActions()
    session.perform { $0.shutDown(.restart, now: $1) }
    #expect(session.takeActions() == ["close"])
  }

  // MARK: Settings

  struct Change: Sendable, CustomTestStringConvertible {
    var testDescription: String
    var closesSession: Bool
    var apply: @Sendable (inout PeerSettings) -> Void

    init(
      _ name: String, closesSession: Bool,
      _ apply: @escaping @Sendable (inout PeerSettings) -> Void
    ) {
      testDescription = name
      self.closesSession = closesSession
      self.apply = apply
    }
  }

  @Test(arguments: [
    Change("nothing", closesSession: false) { _ in },
    Change("name", closesSession: false) { $0.name = "peer1" },
    Change("hold time", closesSession: false) { $0.holdTime = .seconds(30) },
    Change("keepalive interval", closesSession: false) { $0.keepaliveInterval = .seconds(3) },
    Change("connect time", closesSession: false) { $0.connectRetryTime = .seconds(3) },
    Change("restart time", closesSession: false) { $0.restartTime = .seconds(30) },
    Change("incoming connections", closesSession: false) { $0.acceptsConnections = false },
    Change("another password", closesSession: false) { $0.connection.password = .init("new") },
    Change("any external AS", closesSession: false) { $0.remoteAS = .external },
    Change("another AS", closesSession: true) { $0.remoteAS = .number(64514) },
    Change("local AS", closesSession: true) { $0.localAS = 64500 },
    Change("router ID", closesSession: true) { $0.identifier = IPv4Address(rawValue: 9) },
    Change("families", closesSession: true) { $0.families = [.ipv4, .ipv6] },
    Change("graceful restart", closesSession: true) { $0.restartTime = nil },
    Change("no password", closesSession: true) { $0.connection.password = nil },
    Change("GTSM", closesSession: true) { $0.connection.ttlSecurityHops = 1 },
    Change("source address", closesSession: true) {
      $0.connection.sourceAddress = .v4(TestSession.localAddress)
    },
    Change("VRF", closesSession: true) { $0.connection.device = "red" },
    Change("port", closesSession: true) { $0.port = 1179 },
    Change("address", closesSession: true) {
      $0.endpoint = .address(.v4(IPv4Address(rawValue: 0x0a00_0009)))
    },
  ])
  func `A settings change resets the session only if it is incompatible`(change: Change) {
    var settings = TestSession.settings
    settings.connection.password = BGPPassword("old")
    var session = session(settings)
    change.apply(&settings)
    session.perform { $0.setPeers([settings], now: $1) }
    // No NOTIFICATION is sent, so the peer retains the routes while the session is reestablished.
    #expect(session.takeActions() == (change.closesSession ? ["close", "connect"] : []))
    #expect(session.status.state == (change.closesSession ? .connect : .established))
  }

  private func session(_ settings: PeerSettings) -> TestSession {
    session(retainsRoutes: true, settings)
  }

  @Test func `A settings change sends a Cease to a peer without graceful restart`() {
    var session = session(retainsRoutes: false)
    var settings = TestSession.settings
    settings.localAS = 64500
    session.perform { $0.setPeers([settings], now: $1) }
    #expect(session.takeActions() == ["6/6", "close", "connect"])
  }

  @Test func `Sessions stay up when peer names are reassigned to other routers`() {
    var session = session()
    var renamed = TestSession.settings
    renamed.name = "second"
    var inserted = TestSession.settings
    inserted.endpoint = .address(.v4(IPv4Address(rawValue: 0x0a00_0009)))
    session.perform { $0.setPeers([inserted, renamed], now: $1) }
    #expect(session.takeActions() == ["connect"])
    #expect(session.stateMachine.statuses.map(\.state) == [.connect, .established])
    #expect(session.stateMachine.peers(receivingRoutesFrom: TestSession.service) == ["second"])
  }

  @Test func `A renamed peer receives the routes that select its new name`() throws {
    let (old, new) = (
      try #require(CIDRBlock("203.0.113.1/32")), try #require(CIDRBlock("203.0.113.2/32"))
    )
    var session = session()
    let routes = [
      RouteAnnouncement(prefix: old, attributes: .init(), peers: .named(["router"])),
      RouteAnnouncement(prefix: new, attributes: .init(), peers: .named(["renamed"])),
    ]
    session.perform { $0.setRoutes([(TestSession.service, routes)], now: $1) }
    var settings = TestSession.settings
    settings.name = "renamed"
    session.perform { $0.setPeers([settings], now: $1) }
    #expect(session.stateMachine.announcedRoutes["renamed"]?.map(\.prefix) == [new])
  }

  @Test func `A removed peer receives a Peer De-configured NOTIFICATION`() {
    var session = session()
    session.perform { $0.setPeers([], now: $1) }
    #expect(session.takeActions() == ["6/3", "close"])
    #expect(session.stateMachine.statuses.isEmpty)
    #expect(session.timers.isEmpty)
    // Deliver events that were already in flight when the peer was removed.
    session.receiveKeepalive()
    session.simulateClose()
    session.simulateConnect()
    #expect(session.takeActions() == ["close"])
  }

  @Test func `A settings change immediately restarts a pending attempt`() {
    var session = TestSession()
    session.start()
    session.simulateConnect()
    _ = session.takeActions()
    var settings = TestSession.settings
    settings.connection.password = BGPPassword("right")
    session.perform { $0.setPeers([settings], now: $1) }
    #expect(session.takeActions() == ["6/6", "close", "connect"])
  }
}
