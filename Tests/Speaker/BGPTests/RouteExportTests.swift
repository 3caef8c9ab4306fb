import BGPMessages
import NetworkAddresses
import Testing

@testable import BGP

struct RouteExportTests {
  private static let globalAddress = IPv6Address("2001:db8::1") ?? .unspecified
  private static let otherGlobalAddress = IPv6Address("2001:db8::5") ?? .unspecified
  private static let linkLocal = IPv6Address("fe80::1") ?? .unspecified
  private static let router = IPAddress("2001:db8::2") ?? .v4(.unspecified)

  private func export(
    _ addresses: ConnectionAddresses = TestSession.addresses, isInternal: Bool = false,
    _ capabilities: [Capability] = []
  ) throws -> RouteExport {
    var settings = TestSession.settings
    settings.families = [.ipv4, .ipv6]
    if isInternal { settings.remoteAS = .internal }
    let open = TestSession.openMessage(
      asNumber: isInternal ? 64512 : 64513,
      capabilities: AddressFamily.allCases.map { .multiprotocol(RouteFamily($0)) } + capabilities)
    let negotiated = try settings.negotiate(with: open, isOverIPv6: addresses.isOverIPv6)
    return RouteExport(negotiated, localAS: 64512, addresses: addresses)
  }

  // MARK: Next hops

  struct Row: Sendable, CustomTestStringConvertible {
    var testDescription: String
    var addresses: ConnectionAddresses
    var capabilities: [Capability] = []
    var expectedIPv4NextHop: NextHop?
    var expectedIPv6NextHop: NextHop?
  }

  @Test(arguments: [
    Row(
      testDescription: "over IPv4, without IPv6", addresses: TestSession.addresses,
      expectedIPv4NextHop: .ipv4(TestSession.localAddress)),
    Row(
      testDescription: "over IPv4, on the link",
      addresses: ConnectionAddresses(
        local: .v4(TestSession.localAddress), remote: .v4(TestSession.routerAddress),
        ipv4: TestSession.localAddress,
        ipv6: globalAddress, linkLocal: linkLocal),
      // The extended next hop capability has no effect on a session over IPv4.
      capabilities: [.extendedNextHop], expectedIPv4NextHop: .ipv4(TestSession.localAddress),
      expectedIPv6NextHop: .ipv6(globalAddress, linkLocal: linkLocal)),
    Row(
      testDescription: "over IPv6, several hops away",
      addresses: ConnectionAddresses(
        local: .v6(globalAddress), remote: router, ipv6: otherGlobalAddress),
      expectedIPv6NextHop: .ipv6(globalAddress)),
    Row(
      testDescription: "over IPv6, on the link",
      addresses: ConnectionAddresses(
        local: .v6(globalAddress), remote: router, ipv4: TestSession.localAddress,
        ipv6: otherGlobalAddress,
        linkLocal: linkLocal),
      expectedIPv4NextHop: .ipv4(TestSession.localAddress),
      expectedIPv6NextHop: .ipv6(globalAddress, linkLocal: linkLocal)),
    Row(
      testDescription: "over IPv6, with IPv6 next hops for IPv4",
      addresses: ConnectionAddresses(
        local: .v6(globalAddress), remote: router, ipv4: TestSession.localAddress),
      capabilities: [.extendedNextHop], expectedIPv4NextHop: .ipv6(globalAddress),
      expectedIPv6NextHop: .ipv6(globalAddress)),
    Row(
      testDescription: "unnumbered",
      addresses: ConnectionAddresses(
        local: .v6(linkLocal), remote: router, ipv6: globalAddress, linkLocal: linkLocal),
      capabilities: [.extendedNextHop], expectedIPv4NextHop: .ipv6(linkLocal, linkLocal: linkLocal),
      expectedIPv6NextHop: .ipv6(linkLocal, linkLocal: linkLocal)),
  ])
  func `The next hop is an address that the peer can reach`(row: Row) throws {
    let export = try export(row.addresses, row.capabilities)
    #expect(export.nextHop(for: .ipv4) == row.expectedIPv4NextHop)
    #expect(export.nextHop(for: .ipv6) == row.expectedIPv6NextHop)
    #expect(export.families.contains(.ipv6) == (row.expectedIPv6NextHop != nil))
    #expect(!export.usesNLRIField(for: .ipv6))
    // IPv4 routes without a next hop are withdrawn in the Withdrawn Routes field.
    let usesOwnField = if case .ipv6? = row.expectedIPv4NextHop { false } else { true }
    #expect(export.usesNLRIField(for: .ipv4) == usesOwnField)
  }

  // MARK: Attributes

  @Test func `eBGP routes have the local AS in the path and no LOCAL_PREF`() throws {
    let attributes = AnnouncementAttributes(
      localPref: 150, multiExitDiscriminator: 7, asPathPrepend: 2,
      communities: [.large(1, 2, 3), .standard(1, 2), .standard(1, 2)], linkBandwidth: 3)
    #expect(
      try export().pathAttributes(attributes)
        == PathAttributes(
          asPath: ASPath(sequence: [64512, 64512, 64512]), multiExitDiscriminator: 7,
          communities: [.standard(1, 2), .large(1, 2, 3)],
          extendedCommunities: [.linkBandwidth(375_000, asNumber: 64512)]))
  }

  @Test func `iBGP routes always have an empty AS path and a LOCAL_PREF`() throws {
    let export = try export(isInternal: true)
    let plain = export.pathAttributes(AnnouncementAttributes(asPathPrepend: 2))
    #expect(plain == PathAttributes(localPref: 100))
    #expect(export.pathAttributes(AnnouncementAttributes(localPref: 0)).localPref == 0)
  }

  @Test func `Draining uses every mechanism for lowering a route's preference`() throws {
    let attributes = AnnouncementAttributes(
      localPref: 150, communities: [.standard(1, 2)], isDraining: true)
    #expect(
      try export().pathAttributes(attributes)
        == PathAttributes(
          asPath: ASPath(sequence: [64512, 64512]),
          communities: [.standard(1, 2), .standard(65535, 0)]))
    #expect(
      try export(isInternal: true).pathAttributes(attributes)
        == PathAttributes(localPref: 0, communities: [.standard(1, 2), .standard(65535, 0)]))
  }

  @Test func `Merging the attributes of a prefix is order-independent`() {
    var left = AnnouncementAttributes(
      localPref: 50, multiExitDiscriminator: 9, asPathPrepend: 1, communities: [.standard(1, 1)],
      linkBandwidth: 1, isDraining: true)
    let right = AnnouncementAttributes(
      localPref: 70, asPathPrepend: 3, communities: [.standard(1, 2), .standard(1, 1)],
      linkBandwidth: 2)
    var joined = right
    joined.formUnion(left)
    left.formUnion(right)
    #expect(left == joined)
    #expect(
      left
        == AnnouncementAttributes(
          localPref: 70, multiExitDiscriminator: 9, asPathPrepend: 1,
          communities: [.standard(1, 1), .standard(1, 2)], linkBandwidth: 2))
  }
}
