import NetworkAddresses
import Testing

struct BGPExtendedCommunityTests {
  @Test(
    arguments: [
      ("rt:64512:7", 0x0002_FC00_0000_0007), ("rt:0:4294967295", 0x0002_0000_FFFF_FFFF),
      ("soo:65535:1", 0x0003_FFFF_0000_0001), ("rt:65536:1", 0x0202_0001_0000_0001),
      ("rt:4294967295:65535", 0x0202_FFFF_FFFF_FFFF), ("rt:192.0.2.1:7", 0x0102_C000_0201_0007),
    ] as [(String, UInt64)])
  func `The global administrator determines the layout (RFC 4360, RFC 5668)`(
    text: String, value: UInt64
  ) throws {
    #expect(try BGPExtendedCommunity(text).rawValue == value)
  }

  @Test(arguments: [
    "", "rt", "64512:7", "rt:64512", "rt:64512:7:1", "RT:64512:7", "rt:64512:4294967296",
    "rt:65536:65536", "rt:192.0.2.1:65536", "rt:4294967296:1", "rt:+1:1", "rt::1", "rt:192.0.2:1",
  ])
  func `Invalid extended communities are rejected`(text: String) {
    #expect(throws: BGPExtendedCommunity.ParsingError.self) { try BGPExtendedCommunity(text) }
  }
}
