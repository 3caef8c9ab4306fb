import BGPSimulation
import NetworkAddresses
import SeededRandomness
import Testing

@testable import BGPMessages

struct UpdateMessageTests {
  struct Fixture: Sendable, CustomTestStringConvertible {
    var testDescription: String
    var format = MessageFormat()
    var body: [UInt8]
    var message: UpdateMessage
  }

  private static func message(_ change: (inout UpdateMessage) -> Void) -> UpdateMessage {
    var message = UpdateMessage()
    change(&message)
    return message
  }

  private static let hostAddress = IPv4Address(rawValue: 0x0a62_000e)
  private static let ipv4Prefixes = ["203.0.113.1/32", "198.51.100.0/25", "0.0.0.0/0"].compactMap {
    CIDRBlock($0)
  }
  private static let ipv6Prefixes = ["2001:db8::1/128", "2001:db8::/33"].compactMap {
    CIDRBlock($0)
  }
  private static let globalAddress = IPv6Address("2001:db8:9::e") ?? .unspecified
  private static let linkLocal = IPv6Address("fe80::e") ?? .unspecified

  private static let fixtures = [
    Fixture(
      testDescription: "eBGP with communities of each kind",
      body: hex(
        """
        0000 0044 40010100 40020a 0202 0000fc00 fa56ea01 400304 0a62000e 800404 00000007
        c00808 fde90064 ffffff01 c01008 0004fc0048742400 c0200c 0000fc00 00000001 00000002
        20 cb007101 19 c6336400 00
        """),
      message: message {
        $0.attributes = PathAttributes(
          asPath: ASPath(sequence: [64512, 4_200_000_001]), nextHop: hostAddress,
          multiExitDiscriminator: 7,
          communities: [
            .standard(65001, 100), .standard(0xffff, 0xff01), .large(64512, 1, 2),
          ], extendedCommunities: [.linkBandwidth(250_000, asNumber: 64512)])
        $0.announced = PrefixList(.ipv4, ipv4Prefixes)
      }),
    Fixture(
      testDescription: "iBGP",
      body: hex("0000 0015 40010100 400200 400304 0a62000e 400504 00000064 00"),
      message: message {
        $0.attributes = PathAttributes(nextHop: hostAddress, localPref: 100)
        $0.announced = PrefixList(.ipv4, [ipv4Prefixes[2]])
      }),
    Fixture(
      testDescription: "a peer that supports only two-octet ASNs",
      format: MessageFormat(hasFourOctetASNumbers: false),
      body: hex(
        """
        0000 0021 40010100 400206 0202 fc00 5ba0 400304 0a62000e
        c0110a 0202 0000fc00 fa56ea01 00
        """),
      message: message {
        $0.attributes = PathAttributes(
          asPath: ASPath(sequence: [64512, 4_200_000_001]), nextHop: hostAddress)
        $0.announced = PrefixList(.ipv4, [ipv4Prefixes[2]])
      }),
    Fixture(
      testDescription: "withdrawn", body: hex("000b 20 cb007101 19 c6336400 00 0000"),
      message: message { $0.withdrawn = PrefixList(.ipv4, ipv4Prefixes) }),
    Fixture(
      testDescription: "IPv6 from a peer on the link",
      body: hex(
        """
        0000 004c 800e3c 0002 01 20 20010db8000900000000000000 00000e fe80000000000000000000000000000e 00
        80 20010db8000000000000000000000001 21 20010db800 40010100 400206 0201 0000fc00
        """),
      message: message {
        $0.attributes = PathAttributes(asPath: ASPath(sequence: [64512]))
        $0.reachable = .init(
          nextHop: .ipv6(globalAddress, linkLocal: linkLocal),
          prefixes: PrefixList(.ipv6, ipv6Prefixes))
      }),
    Fixture(
      testDescription: "IPv4 with an IPv6 next hop",
      body: hex(
        """
        0000 002a 800e1a 0001 01 10 20010db800090000000000000000000e 00 20 cb007101
        40010100 400206 0201 0000fc00
        """),
      message: message {
        $0.attributes = PathAttributes(asPath: ASPath(sequence: [64512]))
        $0.reachable = .init(
          nextHop: .ipv6(globalAddress), prefixes: PrefixList(.ipv4, [ipv4Prefixes[0]]))
      }),
    Fixture(
      testDescription: "IPv6 withdrawn", body: hex("0000 000c 800f09 0002 01 21 20010db800"),
      message: message { $0.unreachable = PrefixList(.ipv6, [ipv6Prefixes[1]]) }),
    Fixture(
      testDescription: "End-of-RIB of IPv4", body: hex("0000 0000"), message: .endOfRIB(.ipv4)),
    Fixture(
      testDescription: "End-of-RIB of IPv6", body: hex("0000 0006 800f03 000201"),
      message: .endOfRIB(.ipv6)),
  ]

  @Test(arguments: fixtures)
  func `UPDATE messages match the expected wire format`(fixture: Fixture) throws {
    var bytes: [UInt8] = []
    fixture.message.encode(fixture.format, into: &bytes)
    #expect(Array(bytes.dropFirst(19)) == fixture.body)
    var expected = fixture.message
    if !fixture.format.hasFourOctetASNumbers {
      expected.attributes.asPath = ASPath(sequence: [64512, .asTrans])
    }
    #expect(try decodeUpdate(bytes, fixture.format) == expected)
  }

  @Test func `Prefix lists round-trip`() {
    var generator = SeededGenerator(seed: 3)
    for family in AddressFamily.allCases {
      let prefixes = (0..<500).compactMap { _ -> CIDRBlock? in
        let number = UInt128.random(in: 0...UInt128.max, using: &generator)
        return IPAddress(family: family, number: number >> UInt128(128 - family.bitWidth)).flatMap {
          CIDRBlock($0, prefixLength: .random(in: 0...family.bitWidth, using: &generator))
        }
      }
      let list = PrefixList(family, prefixes)
      #expect(prefixes.count == 500 && list.count == 500)
      #expect(Array(list) == prefixes)
    }
  }
}
