import BGPSimulation
import BGPMessages
import NetworkAddresses
import Testing

@testable import BGP

/// Tests how a dual-stack session over IPv4 handles changes to the node's addresses.
struct NextHopChangeTests {
  private static let firstNextHop = IPv6Address("2001:db8::1") ?? .unspecified
  private static let secondNextHop = IPv6Address("2001:db8::2") ?? .unspecified

  private func session(_ prefixes: String...) -> TestSession {
    var settings = TestSession.settings
    settings.families = [.ipv4, .ipv6]
    var session = TestSession()
    for (index, prefix) in prefixes.enumerated() {
      let routes = CIDRBlock(prefix).map { [RouteAnnouncement(prefix: $0)] } ?? []
      let source = RouteSource(namespace: "default", name: "\(index)")
      session.perform { $0.setRoutes([(source, routes)], now: $1) }
    }
    session.establish(
      settings,
      TestSession.openMessage(
        capabilities: AddressFamily.allCases.map { .multiprotocol(RouteFamily($0)) }))
    return session
  }

  private func setIPv6Address(on session: inout TestSession, to ipv6: IPv6Address?) {
    var addresses = TestSession.addresses
    addresses.ipv6 = ipv6
    let id = session.connection
    session.perform { $0.updateLocalAddresses(of: id, to: addresses, now: $1) }
  }

  @Test func `Routes without a next hop are reported once`() {
    var session = session("203.0.113.1/32", "2001:db8:1::1/128")
    #expect(session.takeUpdates().map(\.announced.count) == [1])
    #expect(session.takeReports().filter { $0 == .noNextHop(.ipv6) }.count == 1)
    #expect(session.status.withheldFamilies == [.ipv6])
    session.announce("2001:db8:1::2/128")
    #expect(!session.takeReports().contains(.noNextHop(.ipv6)))
  }

  @Test func `A missing next hop is not reported for a family without routes`() {
    var session = session("203.0.113.1/32")
    #expect(!session.takeReports().contains(.noNextHop(.ipv6)))
    #expect(session.status.familiesWithoutNextHop == [.ipv6])
    #expect(session.status.withheldFamilies.isEmpty)
  }

  @Test func `A next hop that is briefly missing withdraws no route`() {
    var session = session("2001:db8:1::1/128")
    setIPv6Address(on: &session, to: Self.firstNextHop)
    _ = session.takeUpdates()
    setIPv6Address(on: &session, to: nil)
    setIPv6Address(on: &session, to: Self.firstNextHop)
    session.fire(.nextHopLoss(session.connection))
    #expect(session.takeUpdates().isEmpty)
  }

  @Test func `Next hops follow the node's addresses without resetting the session`() {
    var session = session("203.0.113.1/32", "2001:db8:1::1/128")
    _ = session.takeUpdates()
    setIPv6Address(on: &session, to: Self.firstNextHop)
    let appeared = session.takeUpdates()
    #expect(appeared.map(\.reachable?.nextHop) == [.ipv6(Self.firstNextHop, linkLocal: nil)])
    #expect(appeared.map(\.announced.count) == [0])
    #expect(session.status.withheldFamilies.isEmpty)
    #expect(session.status.announcedPrefixCount == 2)

    setIPv6Address(on: &session, to: Self.firstNextHop)
    #expect(session.takeUpdates().isEmpty)

    setIPv6Address(on: &session, to: Self.secondNextHop)
    #expect(
      session.takeUpdates().map(\.reachable?.nextHop) == [.ipv6(Self.secondNextHop, linkLocal: nil)]
    )

    setIPv6Address(on: &session, to: nil)
    session.fire(.nextHopLoss(session.connection))
    #expect(session.takeUpdates().map(\.unreachable?.count) == [1])
    #expect(session.takeReports().last == .synchronized)
    #expect(session.status.withheldFamilies == [.ipv6])
    #expect(session.status.announcedPrefixCount == 1)
    #expect(session.status.sessionCount == 1)
    #expect(session.status.state == .established)
  }
}
