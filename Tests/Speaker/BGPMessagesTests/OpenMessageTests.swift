import NetworkAddresses
import Testing

@testable import BGPMessages

struct OpenMessageTests {
  struct Fixture: Sendable, CustomTestStringConvertible {
    var testDescription: String
    var open: OpenMessage
    var body: [UInt8]
  }

  private static let identifier = IPv4Address(rawValue: 0x0a62_000e)

  @Test(arguments: [
    Fixture(
      testDescription: "upstream's native speaker",
      open: OpenMessage(
        asNumber: 64512, holdTime: 9, identifier: identifier,
        capabilities: [
          .multiprotocol(RouteFamily(.ipv4)), .multiprotocol(RouteFamily(.ipv6)),
        ]),
      body: hex("04 fc00 0009 0a62000e 14 02 12 0104 0001 0001 0104 0002 0001 4104 0000fc00")),
    Fixture(
      testDescription: "a four-octet ASN",
      open: OpenMessage(
        asNumber: 4_200_000_001, holdTime: 0, identifier: identifier, capabilities: []),
      body: hex("04 5ba0 0000 0a62000e 08 02 06 4104 fa56ea01")),
    Fixture(
      testDescription: "all capabilities",
      open: OpenMessage(
        asNumber: 1, holdTime: 90, identifier: identifier,
        capabilities: [
          .routeRefresh, .extendedMessage, .extendedNextHop,
          .gracefulRestart(
            Capability.GracefulRestart(
              isRestarting: true, supportsNotification: true, restartTime: 5000,
              families: [
                .init(RouteFamily(.ipv4), preservesForwarding: true),
                .init(RouteFamily(.ipv6), preservesForwarding: false),
              ])),
          .additionalPaths([.init(family: RouteFamily(.ipv4), direction: 1)]),
          .other(code: 73, value: [1, 0x72, 0]),
        ]),
      body: hex(
        """
        04 0001 005a 0a62000e 2b 02 29 0200 0600 0506 0001 0001 0002 400a cfff 00010180 00020100
        4504 00010101 4903 017200 4104 00000001
        """)),
  ])
  func `OPEN messages match the expected wire format`(fixture: Fixture) throws {
    var bytes: [UInt8] = []
    fixture.open.encode(into: &bytes)
    #expect(bytes == message(1, fixture.body))
    #expect(try decode(bytes) == .open(fixture.open))
  }

  @Test func `Optional parameters may use extended lengths (RFC 9072)`() throws {
    let body = hex("04 fc00 005a 0a62000e ff ff 0009 02 0006 4104 0000fc00")
    guard case .open(let open)? = try decode(message(1, body)) else {
      Issue.record("no OPEN")
      return
    }
    #expect(open.capabilities == [.fourOctetASNumber(64512)])
  }

  @Test func `The AS number in the capability takes precedence (RFC 6793)`() throws {
    let body = hex("04 fde7 005a 0a62000e 08 02 06 4104 0000fc01")
    guard case .open(let open)? = try decode(message(1, body)) else {
      Issue.record("no OPEN")
      return
    }
    #expect(open.asNumber == 64513)
    #expect(open.twoOctetASNumber == 64999)
  }

  @Test(arguments: [
    // code, value
    "01 03 000101", "02 01 00", "05 05 0001000100", "05 06 000200010002", "06 01 00", "40 01 00",
    "40 04 00780001", "41 03 0000fc", "45 03 000101",
  ])
  func `A malformed capability is treated as unknown`(capability: String) throws {
    let capability = hex(capability)
    let length = UInt8(capability.count)
    let body = hex("04 fc00 005a 0a62000e") + [length + 2, 2, length] + capability
    guard case .open(let open)? = try decode(message(1, body)) else {
      Issue.record("no OPEN")
      return
    }
    #expect(open.capabilities == [.other(code: capability[0], value: Array(capability[2...]))])
  }

  @Test(
    arguments: [
      ("03 fc00 005a 0a62000e 00", .unsupportedVersion),
      ("05 fc00 005a 0a62000e 00", .unsupportedVersion),
      ("04 0000 005a 0a62000e 00", .badPeerAS),
      ("04 5ba0 005a 0a62000e 08 02 06 4104 00000000", .badPeerAS),
      ("04 fc00 005a 00000000 00", .badIdentifier),
      ("04 fc00 0001 0a62000e 00", .unacceptableHoldTime),
      ("04 fc00 0002 0a62000e 00", .unacceptableHoldTime),
      ("04 fc00 005a 0a62000e 02 01 00", .unsupportedOptionalParameter),
      // Inconsistent lengths
      ("04 fc00 005a 0a62000e 01", .malformedOpen),
      ("04 fc00 005a 0a62000e 00 02", .malformedOpen),
      ("04 fc00 005a 0a62000e 01 02", .malformedOpen),
      ("04 fc00 005a 0a62000e 02 02 01", .malformedOpen),
      ("04 fc00 005a 0a62000e 03 02 01 41", .malformedOpen),
      ("04 fc00 005a 0a62000e 04 02 02 41 04", .malformedOpen),
      ("04 fc00 005a 0a62000e ff ff 0008 02 0006 4104 0000fc00", .malformedOpen),
    ] as [(String, NotificationMessage)])
  func `An invalid OPEN produces the matching NOTIFICATION (RFC 4271 section 6.2)`(
    body: String, notification: NotificationMessage
  ) {
    #expect(throws: notification) { try decode(message(1, hex(body))) }
  }
}
