import BGPSimulation
import BGPMessages
import NetworkAddresses
import SeededRandomness
import Testing

@testable import BGP

/// Tests which routes are sent to a peer, and when.
struct RouteAdvertisementTests {
  private func prefixes(_ texts: String...) -> PrefixList {
    PrefixList(.ipv4, texts.compactMap { CIDRBlock($0) })
  }

  @Test
  func `A new session receives all routes, then End-of-RIB once the initial routes are complete`() {
    var session = TestSession()
    session.announce("203.0.113.1/32", "203.0.113.2/32")
    session.establish()
    #expect(session.takeActions() == ["connect", "OPEN", "KEEPALIVE", "UPDATE"])
    session.perform { $0.completeInitialRoutes(now: $1) }
    #expect(session.takeActions() == ["End-of-RIB IPv4"])
    // Every new session gets its own End-of-RIB.
    session.simulateClose()
    session.fire(.connectRetry(session.connection.peer))
    session.completeHandshake()
    #expect(
      session.takeActions() == ["connect", "OPEN", "KEEPALIVE", "UPDATE", "End-of-RIB IPv4"])
    #expect(session.status.announcedPrefixCount == 2)
  }

  /// Without End-of-RIB, routers wait for minutes and use none of the routes in the meantime.
  @Test func `End-of-RIB is sent for every negotiated family, even without routes or a next hop`() {
    var settings = TestSession.settings
    settings.families = [.ipv4, .ipv6]
    var session = TestSession()
    session.perform { $0.completeInitialRoutes(now: $1) }
    session.establish(
      settings,
      TestSession.openMessage(
        capabilities: AddressFamily.allCases.map { .multiprotocol(RouteFamily($0)) }))
    #expect(session.takeActions().suffix(2) == ["End-of-RIB IPv4", "End-of-RIB IPv6"])
    #expect(session.status.familiesWithoutNextHop == [.ipv6])
  }

  @Test func `The restart bit is set only until the first End-of-RIB after startup`() throws {
    var session = TestSession()
    session.start()
    func isRestarting() -> Bool? {
      for case .send(let bytes, _) in session.actions.reversed() {
        for case .open(let open) in TestSession.messages(bytes) {
          for case .gracefulRestart(let restart) in open.capabilities {
            return restart.isRestarting
          }
        }
      }
      return nil
    }
    session.simulateConnect()
    #expect(isRestarting() == true)
    // The first session is lost before the initial routes are complete.
    session.receive(TestSession.openMessage())
    session.receiveKeepalive()
    session.simulateClose()
    session.fire(.connectRetry(session.connection.peer))
    session.completeHandshake()
    #expect(isRestarting() == true)
    session.perform { $0.completeInitialRoutes(now: $1) }
    session.simulateClose()
    session.fire(.connectRetry(session.connection.peer))
    session.simulateConnect()
    #expect(isRestarting() == false)
  }

  @Test func `Only changed routes are sent`() {
    var session = TestSession()
    session.establish()
    session.announce("203.0.113.1/32", "203.0.113.2/32")
    #expect(
      session.takeUpdates().map(\.announced) == [prefixes("203.0.113.1/32", "203.0.113.2/32")])
    session.announce("203.0.113.1/32", "203.0.113.2/32")
    #expect(session.takeUpdates().isEmpty)
    session.announce("203.0.113.2/32", "203.0.113.3/32")
    let updates = session.takeUpdates()
    // Announcements come first, because a new route may replace a withdrawn route.
    #expect(updates.map(\.announced) == [prefixes("203.0.113.3/32"), prefixes()])
    #expect(updates.map(\.withdrawn) == [prefixes(), prefixes("203.0.113.1/32")])
    session.announce(
      "203.0.113.2/32", "203.0.113.3/32", attributes: .init(communities: [.standard(1, 2)]))
    #expect(
      session.takeUpdates().map(\.announced) == [prefixes("203.0.113.2/32", "203.0.113.3/32")])
    session.announce()
    #expect(
      session.takeUpdates().map(\.withdrawn) == [prefixes("203.0.113.2/32", "203.0.113.3/32")])
    #expect(session.status.announcedPrefixCount == 0)
  }

  /// FRR and GoBGP drop a route that is both withdrawn and announced in the same UPDATE.
  @Test func `Changes made while the peer is not reading are coalesced into the final state`() {
    var session = TestSession()
    session.establish()
    session.announce("203.0.113.1/32")
    _ = session.takeUpdates()
    let connection = session.connection
    // Fill the send window with other routes.
    let others = (0..<80_000).compactMap { index in
      IPAddress(family: .ipv4, number: 0x0a00_0000 + UInt128(index)).map {
        RouteAnnouncement(prefix: CIDRBlock($0))
      }
    }
    session.perform {
      $0.setRoutes([(RouteSource(namespace: "default", name: "many"), others)], now: $1)
    }
    #expect(session.status.pendingPrefixCount > 0)
    session.announce()
    session.announce("203.0.113.1/32", attributes: .init(communities: [.standard(1, 2)]))
    session.announce()
    session.announce("203.0.113.1/32", "203.0.113.2/32")
    var updates = session.takeUpdates()
    while session.status.pendingPrefixCount > 0 {
      session.perform { $0.sent(1 << 17, on: connection, now: $1) }
      updates += session.takeUpdates()
    }
    let own = CIDRBlock("203.0.113.0/24")
    let announced = updates.flatMap { Array($0.announced) }
    #expect(announced.filter { own?.contains($0) == true } == Array(prefixes("203.0.113.2/32")))
    #expect(announced.count == 80_001)
    #expect(updates.allSatisfy { $0.withdrawn.isEmpty })
  }

  @Test func `A slow peer has a bounded backlog and does not delay other peers`() {
    var session = TestSession()
    var quick = TestSession.settings
    quick.name = "quick"
    quick.endpoint = .address(.v4(IPv4Address(rawValue: 0x0a00_0003)))
    session.perform { $0.setPeers([TestSession.settings, quick], now: $1) }
    session.perform { $0.start(now: $1) }
    let connections = session.actions.compactMap { action in
      if case .connect(let id, _) = action { id } else { nil }
    }
    for connection in connections {
      session.perform { $0.connected(connection, TestSession.addresses, now: $1) }
      session.receive(TestSession.openMessage(), on: connection)
      session.receiveKeepalive(on: connection)
    }
    let routes = (0..<100_000).compactMap { index in
      IPAddress(family: .ipv4, number: 0x0a00_0000 + UInt128(index)).map {
        RouteAnnouncement(prefix: CIDRBlock($0))
      }
    }
    _ = session.takeActions()
    session.perform { $0.setRoutes([(TestSession.service, routes)], now: $1) }
    func bytes(on connection: ConnectionID) -> Int {
      session.actions.reduce(0) { count, action in
        if case .send(let bytes, connection) = action { count + bytes.count } else { count }
      }
    }
    #expect(bytes(on: connections[0]) < 400 << 10)
    #expect(bytes(on: connections[0]) == bytes(on: connections[1]))
    while session.stateMachine.statuses.contains(where: {
      $0.name == "quick" && $0.pendingPrefixCount > 0
    }) {
      session.perform { $0.sent(1 << 16, on: connections[1], now: $1) }
    }
    #expect(bytes(on: connections[0]) < 400 << 10)
    #expect(bytes(on: connections[1]) > 450_000)
  }

  @Test func `A peer receives only the routes selected for it, merged across sources`() {
    var session = TestSession()
    session.establish()
    let prefix = CIDRBlock("203.0.113.1/32")
    func announcement(_ community: UInt16, _ peers: NameSelection) -> [RouteAnnouncement] {
      prefix.map { prefix in
        [
          RouteAnnouncement(
            prefix: prefix, attributes: .init(communities: [.standard(1, community)]),
            peers: peers)
        ]
      } ?? []
    }
    let sources = (1...3).map { RouteSource(namespace: "default", name: "\($0)") }
    session.perform { $0.setRoutes([(sources[0], announcement(1, .named(["other"])))], now: $1) }
    #expect(session.takeUpdates().isEmpty)
    session.perform {
      $0.setRoutes(
        [(sources[1], announcement(2, .all)), (sources[2], announcement(3, .named(["router"])))],
        now: $1)
    }
    #expect(
      session.takeUpdates().map(\.attributes.communities) == [[.standard(1, 2), .standard(1, 3)]])
    #expect(session.stateMachine.peers(receivingRoutesFrom: sources[1]) == ["router"])
    session.perform { $0.setRoutes([(sources[1], [])], now: $1) }
    #expect(session.takeUpdates().map(\.attributes.communities) == [[.standard(1, 3)]])
    #expect(session.stateMachine.peers(receivingRoutesFrom: sources[1]).isEmpty)
    session.perform { $0.setRoutes([(sources[2], [])], now: $1) }
    #expect(session.takeUpdates().map(\.withdrawn.count) == [1])
  }

  @Test func `A route refresh request resends all routes of the family`() {
    var session = TestSession()
    session.establish()
    session.announce("203.0.113.1/32", "203.0.113.2/32")
    _ = session.takeUpdates()
    func requestRefresh(_ family: RouteFamily, subtype: UInt8 = 0) {
      var bytes: [UInt8] = []
      RouteRefreshMessage(family: family, subtype: subtype).encode(into: &bytes)
      session.receive(bytes)
    }
    requestRefresh(RouteFamily(.ipv4))
    #expect(session.takeUpdates().map(\.announced.count) == [2])
    requestRefresh(RouteFamily(.ipv6))
    requestRefresh(RouteFamily(afi: 1, safi: 128))
    requestRefresh(RouteFamily(.ipv4), subtype: 1)
    #expect(session.takeUpdates().isEmpty)
    #expect(session.status.announcedPrefixCount == 2)
  }

  @Test func `Routes whose attributes do not fit in a message are withdrawn`() {
    var session = TestSession()
    session.establish()
    session.announce("203.0.113.1/32")
    _ = session.takeUpdates()
    let communities = (0..<1100).map { BGPCommunity.standard(1, UInt16($0)) }
    session.announce("203.0.113.1/32", attributes: .init(communities: communities))
    #expect(session.takeUpdates().map(\.withdrawn) == [prefixes("203.0.113.1/32")])
    #expect(session.status.announcedPrefixCount == 0)
    #expect(session.stateMachine.peers(receivingRoutesFrom: TestSession.service).isEmpty)
    session.announce("203.0.113.1/32")
    #expect(session.takeUpdates().map(\.announced) == [prefixes("203.0.113.1/32")])
  }

  @Test func `The synchronized event is reported once after all changes are written`() {
    var session = TestSession()
    session.establish()
    #expect(session.takeReports().last == .synchronized)
    session.announce("203.0.113.1/32")
    #expect(session.takeReports() == [.synchronized])
    session.announce("203.0.113.1/32")
    session.receiveKeepalive()
    #expect(session.takeReports().isEmpty)
  }

  @Test(
    arguments: [
      // An IPv6 withdrawal with the NEXT_HOP 0.0.0.0, which a receiver must ignore (RFC 4760 §3).
      [0, 0, 0, 16, 0x80, 15, 6, 0, 2, 1, 16, 0x20, 0x01, 0x40, 3, 4, 0, 0, 0, 0],
      // The length of the attributes runs past the end of the message.
      [0, 0, 0, 9],
    ] as [[UInt8]])
  func `The contents of a received UPDATE do not affect the session`(body: [UInt8]) {
    var session = TestSession()
    session.establish()
    session.receive(Array(repeating: 0xff, count: 16) + [0, UInt8(19 + body.count), 2] + body)
    #expect(session.status.counters.received.updates == 1)
    #expect(session.status.state == .established)
  }

  @Suite struct Long {
    /// After thousands of random changes, reconnects and slow reads, the peer has exactly the desired routes.
    @Test(arguments: 0..<sampleSize(of: 20 as UInt64))
    func `A peer converges on the desired routes after random events`(
      seed: UInt64
    ) {
      var generator = SeededGenerator(seed: seed)
      var session = TestSession()
      session.establish()
      var desiredRoutes: [RouteSource: [RouteAnnouncement]] = [:]
      var learnedRoutes: [CIDRBlock: [BGPCommunity]] = [:]
      func learn() {
        for update in session.takeUpdates() {
          for prefix in update.withdrawn { learnedRoutes[prefix] = nil }
          for prefix in update.announced { learnedRoutes[prefix] = update.attributes.communities }
        }
      }
      for _ in 0..<2000 {
        switch Int.random(in: 0..<100, using: &generator) {
        case 0:
          session.simulateClose()
          learnedRoutes = [:]
          session.fire(.connectRetry(session.connection.peer))
          session.completeHandshake()
        case 1..<40:
          let connection = session.connection
          session.perform { $0.sent(100, on: connection, now: $1) }
        default:
          let source = RouteSource(
            namespace: "", name: "\(Int.random(in: 0..<30, using: &generator))")
          let routes = (0..<Int.random(in: 0...3, using: &generator)).compactMap { _ in
            CIDRBlock("10.0.0.\(Int.random(in: 0..<40, using: &generator))/32").map {
              RouteAnnouncement(
                prefix: $0,
                attributes: .init(communities: [.standard(1, .random(in: 0...2, using: &generator))]
                ),
                peers: Int.random(in: 0...4, using: &generator) == 0 ? .named(["x"]) : .all)
            }
          }
          desiredRoutes[source] = routes
          session.perform { $0.setRoutes([(source, routes)], now: $1) }
        }
        learn()
      }
      var expected: [CIDRBlock: Set<BGPCommunity>] = [:]
      for route in desiredRoutes.values.joined() where route.peers == .all {
        expected[route.prefix, default: []].formUnion(route.attributes.communities)
      }
      #expect(learnedRoutes == expected.mapValues { $0.sorted() })
      #expect(session.status.announcedPrefixCount == expected.count)
    }
  }
}
