import BGPSimulation
import NetworkAddresses
import SeededRandomness
import Testing

@testable import BGPMessages

struct UpdatePackerTests {
  private let ipv4NextHop = NextHop.ipv4(IPv4Address(rawValue: 0x0a62_000e))
  private let ipv6NextHop = NextHop.ipv6(IPv6Address(rawValue: 0x2001_0db8 << 96 | 1))

  private func hostRoutes(_ count: Int, _ family: AddressFamily) -> [CIDRBlock] {
    let first = family == .ipv4 ? 0x0a00_0000 : 0x2001_0db8 << 96 as UInt128
    return (0..<count).compactMap { index in
      IPAddress(family: family, number: first + UInt128(index)).map { CIDRBlock($0) }
    }
  }

  private func prefixes(
    _ updates: [(length: Int, message: UpdateMessage)],
    _ lists: (UpdateMessage) -> [PrefixList?]
  ) -> [CIDRBlock] {
    updates.flatMap { lists($0.message).compactMap(\.self).flatMap(Array.init) }
  }

  private func updates(
    _ packer: UpdatePacker, _ format: MessageFormat
  ) throws -> [(length: Int, message: UpdateMessage)] {
    var stream = MessageStream()
    stream.append(packer.bytes)
    var updates: [(Int, UpdateMessage)] = []
    while let raw = try stream.next(format) {
      let update = try #require(UpdateMessage(decoding: raw, format: format))
      updates.append((raw.body.count + 19, update))
    }
    #expect(updates.count == packer.messageCount)
    return updates
  }

  struct Case: Sendable, CustomTestStringConvertible {
    var family: AddressFamily
    var usesNLRIField: Bool
    var isExtended: Bool
    var expectedMessageCount: Int
    var testDescription: String {
      "\(family), \(usesNLRIField ? "own field" : "attribute"), \(isExtended ? 65535 : 4096) bytes"
    }
  }

  @Test(arguments: [
    Case(family: .ipv4, usesNLRIField: true, isExtended: false, expectedMessageCount: 25),
    Case(family: .ipv4, usesNLRIField: false, isExtended: false, expectedMessageCount: 25),
    Case(family: .ipv6, usesNLRIField: false, isExtended: false, expectedMessageCount: 85),
    Case(family: .ipv4, usesNLRIField: true, isExtended: true, expectedMessageCount: 2),
    Case(family: .ipv6, usesNLRIField: false, isExtended: true, expectedMessageCount: 6),
  ])
  func `Messages are filled up to the maximum length`(row: Case) throws {
    let format = MessageFormat(hasExtendedMessages: row.isExtended)
    let prefixes = hostRoutes(20_000, row.family)
    let longest = 1 + row.family.bitWidth / 8
    let attributes = PathAttributes(asPath: ASPath(sequence: [64512]))
    var packer = UpdatePacker(format)
    let isWritten = packer.announce(
      prefixes, of: row.family, attributes: attributes,
      nextHop: row.usesNLRIField ? ipv4NextHop : ipv6NextHop)
    #expect(isWritten)
    let announced = try updates(packer, format)
    #expect(self.prefixes(announced) { [$0.announced, $0.reachable?.prefixes] } == prefixes)
    #expect(announced.count == row.expectedMessageCount)

    packer = UpdatePacker(format)
    packer.withdraw(prefixes, of: row.family, usesNLRIField: row.usesNLRIField)
    let withdrawn = try updates(packer, format)
    #expect(self.prefixes(withdrawn) { [$0.withdrawn, $0.unreachable] } == prefixes)
    for (length, _) in announced.dropLast() + withdrawn.dropLast() {
      // An attribute header may be one byte shorter than the packer assumes.
      #expect(format.maximumLength - longest...format.maximumLength ~= length)
    }
  }

  @Test func `Attributes that leave no room for a prefix are rejected`() throws {
    var packer = UpdatePacker(MessageFormat())
    func announce(_ communities: Int) -> Bool {
      packer.announce(
        hostRoutes(1, .ipv4), of: .ipv4,
        attributes: PathAttributes(communities: (0..<communities).map { .standard(1, UInt16($0)) }),
        nextHop: ipv4NextHop)
    }
    #expect(!announce(1015))
    #expect(packer.bytes.isEmpty && packer.messageCount == 0)
    // 23 bytes for an empty UPDATE, 14 for other attributes, 4 for the communities header, and 5 for the prefix
    #expect(announce(1012))
    #expect(packer.bytes.count == 23 + 14 + 4 + 4 * 1012 + 5)
  }

  @Test func `No message is written for an empty list of prefixes`() {
    var packer = UpdatePacker(MessageFormat())
    let isWritten = packer.announce(
      [], of: .ipv4, attributes: PathAttributes(), nextHop: ipv4NextHop)
    #expect(isWritten)
    packer.withdraw([], of: .ipv6, usesNLRIField: false)
    #expect(packer.bytes.isEmpty && packer.messageCount == 0)
  }
}
