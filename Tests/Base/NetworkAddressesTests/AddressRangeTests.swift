import GoldenFiles
import NetworkAddresses
import SeededRandomness
import Testing

@Suite struct AddressRangeTests {
  @Test(
    arguments: [
      ("10.0.0.1-10.0.0.1", ["10.0.0.1/32"]),
      ("10.0.0.5", ["10.0.0.5/32"]),
      ("2001:db8::5", ["2001:db8::5/128"]),
      ("10.0.0.77/24", ["10.0.0.0/24"]),
      ("10.0.0.0-10.0.0.255", ["10.0.0.0/24"]),
      ("::ffff:10.0.0.0-::ffff:a00:ff", ["10.0.0.0/24"]),
      ("10.0.0.0-::ffff:10.0.0.255", ["10.0.0.0/24"]),
      ("::ffff:10.0.0.7/120", ["10.0.0.0/24"]),
      ("::ffff:10.0.0.7/96", ["0.0.0.0/0"]),
      ("::ffff:10.0.0.7/95", ["::fffe:0:0/95"]),
      ("10.0.0.0/0024", ["10.0.0.0/24"]),
      ("  10.0.0.1 -  10.0.0.6  ", ["10.0.0.1/32", "10.0.0.2/31", "10.0.0.4/31", "10.0.0.6/32"]),
      (
        "10.0.0.250-10.0.1.4",
        [
          "10.0.0.250/31", "10.0.0.252/30", "10.0.1.0/30", "10.0.1.4/32",
        ]
      ),
      ("0.0.0.0-255.255.255.255", ["0.0.0.0/0"]),
      (
        "0.0.0.0-255.255.255.254",
        (1...32).map { length in
          let first = IPAddress(family: .ipv4, number: (1 << 32) - (1 << UInt128(33 - length)))
          return "\(first.map(\.description) ?? "")/\(length)"
        }
      ),
      ("::-ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff", ["::/0"]),
      (
        "ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff-ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff",
        [
          "ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff/128"
        ]
      ),
      ("2001:db8::1-2001:db8::3", ["2001:db8::1/128", "2001:db8::2/127"]),
    ] as [(String, [String])])
  func `Splits into the fewest blocks`(text: String, blocks: [String]) throws {
    let range = try AddressRange(notation: text)
    #expect(range.blocks.map(\.description) == blocks)
  }

  /// The characters are those of Go's `unicode.IsSpace`.
  @Test func `Exactly the whitespace that Go trims may surround the ends of a range`() {
    let spaces: [UInt32] =
      Array(0x09...0x0D) + [0x20, 0x85, 0xA0, 0x1680] + Array(0x2000...0x200A)
      + [0x2028, 0x2029, 0x202F, 0x205F, 0x3000]
    let candidates = (Array<UInt32>(0...0x3100) + [0xFEFF]).compactMap { Unicode.Scalar($0) }
    let accepted = candidates.filter {
      AddressRange("\($0)10.0.0.1\($0)-\($0)10.0.0.9\($0)")?.description == "10.0.0.1-10.0.0.9"
    }
    #expect(accepted.map(\.value) == spaces)
    #expect(AddressRange("10.0.0.1 -\r\n10.0.0.9\r\n")?.count == 9)
  }

  static func invalidEntries() throws -> [(text: String, error: AddressParsingError)] {
    func address(_ text: String) throws -> IPAddress { try #require(IPAddress(text)) }
    return try [
      ("", .malformedAddress("")),
      ("-", .malformedAddress("")),
      ("10.0.0.1-", .malformedAddress("")),
      ("10.0.0.1 10.0.0.2", .malformedAddress("10.0.0.1 10.0.0.2")),
      ("10.0.0.1-10.0.0.2-10.0.0.3", .malformedAddress("10.0.0.2-10.0.0.3")),
      ("10.0.0.9-10.0.0.1", .reversedRange(address("10.0.0.9"), address("10.0.0.1"))),
      ("10.0.0.1-::1", .mixedFamilies(address("10.0.0.1"), address("::1"))),
      ("::1-10.0.0.1", .mixedFamilies(address("::1"), address("10.0.0.1"))),
      ("10.0.0.0/33", .malformedPrefixLength("33", .ipv4)),
      ("fe80::1%eth0-fe80::2", .malformedAddress("fe80::1%eth0")),
      ("10.0.0.1\u{2013}10.0.0.9", .malformedAddress("10.0.0.1\u{2013}10.0.0.9")),
      ("10.0.0.1\u{a0}/32", .malformedAddress("10.0.0.1\u{a0}")),
      ("10.0.0.0/2\u{ff14}", .malformedPrefixLength("2\u{ff14}", .ipv4)),
    ]
  }

  @Test(arguments: try invalidEntries())
  func `An invalid entry is rejected with the cause`(text: String, error: AddressParsingError) {
    #expect(throws: error) { try AddressRange(notation: text) }
    #expect(AddressRange(text) == nil)
  }

  @Test func `Error messages match the golden file`() throws {
    try expectGolden(Self.invalidEntries().map { "\($0.error)\n" }.joined(), "range-errors.txt")
  }

  @Test func `The address count saturates instead of overflowing`() throws {
    #expect(AddressRange("::/0")?.count == .max)
    #expect(AddressRange("0.0.0.0/0")?.count == 1 << 32)
    #expect(AddressRange("10.0.0.1-10.0.0.1")?.count == 1)
  }

  @Test func `A range round-trips through its description`() throws {
    let range = try #require(AddressRange("10.0.0.1 - 10.0.0.9"))
    #expect(range.description == "10.0.0.1-10.0.0.9")
    #expect(AddressRange(range.description) == range)
  }

  @Test(arguments: [
    ("10.0.0.1-10.0.0.5", "10.0.0.5-10.0.0.9", true),
    ("10.0.0.1-10.0.0.5", "10.0.0.6-10.0.0.9", false),
    ("0.0.0.0/0", "::/0", false), ("::/0", "::5", true),
  ])
  func `Detects overlapping ranges`(left: String, right: String, expected: Bool) throws {
    let left = try #require(AddressRange(left))
    let right = try #require(AddressRange(right))
    #expect(left.overlaps(right) == expected)
    #expect(right.overlaps(left) == expected)
  }

  @Test func `Random ranges are covered exactly, in order, by blocks that cannot be merged`() throws
  {
    var generator = SeededGenerator(seed: 4632)
    for round in 0..<5_000 {
      let family: AddressFamily = round.isMultiple(of: 2) ? .ipv4 : .ipv6
      let width = UInt128(Int.random(in: 1...family.bitWidth, using: &generator))
      let limit: UInt128 = family == .ipv4 ? 0xffff_ffff : .max
      let start = UInt128.random(in: 0...limit, using: &generator)
      let span = UInt128.random(in: 0...((1 << width) &- 1), using: &generator)
      let (sum, overflow) = start.addingReportingOverflow(span)
      let end = overflow ? limit : min(sum, limit)
      let first = try #require(IPAddress(family: family, number: start))
      let last = try #require(IPAddress(family: family, number: end))
      let range = try #require(AddressRange(first, last))
      let blocks = range.blocks
      try #require(blocks.first?.first == first)
      try #require(blocks.last?.last == last)
      for (left, right) in zip(blocks, blocks.dropFirst()) {
        try #require(left.last.advanced(by: 1) == right.first)
        // Two adjacent blocks of the same length with a common parent should have been merged.
        let parent = CIDRBlock(left.address, prefixLength: left.prefixLength - 1)
        try #require(left.prefixLength != right.prefixLength || parent?.contains(right) == false)
      }
    }
  }
}
