/// An inclusive range of addresses in one family.
package struct AddressRange: Sendable, Hashable {
  package let first: IPAddress
  package let last: IPAddress

  /// Creates a range. Returns nil if the families differ or `first` is greater than `last`.
  package init?(_ first: IPAddress, _ last: IPAddress) {
    guard first.family == last.family, first <= last else { return nil }
    self.first = first
    self.last = last
  }

  package init(_ block: CIDRBlock) {
    first = block.first
    last = block.last
  }

  /// Like ``init(notation:)``, but returns nil instead of throwing.
  package init?(_ text: some StringProtocol) {
    guard let range = try? AddressRange(notation: String(text)) else { return nil }
    self = range
  }

  /// Parses one entry of a pool's `addresses`: `address/length` (host bits are cleared), `first-last` (whitespace
  /// around either address is allowed), or a single address. An IPv4-mapped address counts as IPv4.
  package init(notation text: String) throws(AddressParsingError) {
    if text.contains("/") {
      self.init(try CIDRBlock(notation: text))
      return
    }
    let ends = text.split(separator: "-", maxSplits: 1, omittingEmptySubsequences: false)
    guard ends.count == 2 else {
      let address = try Self.parseAddress(text)
      self.init(CIDRBlock(address))
      return
    }
    let first = try Self.parseAddress(ends[0].trimmingSpaces)
    let last = try Self.parseAddress(ends[1].trimmingSpaces)
    guard first.family == last.family else { throw .mixedFamilies(first, last) }
    guard let range = AddressRange(first, last) else { throw .reversedRange(first, last) }
    self = range
  }

  private static func parseAddress(
    _ text: some StringProtocol
  ) throws(AddressParsingError) -> IPAddress {
    guard let address = IPAddress(text) else { throw .malformedAddress(String(text)) }
    return address.unmapped
  }

  package var family: AddressFamily { first.family }

  /// The number of addresses in the range. For the entire IPv6 space, 2¹²⁸ is clamped to `UInt128.max`.
  package var count: UInt128 {
    let span = last.number - first.number
    return span == .max ? .max : span + 1
  }

  package func contains(_ address: IPAddress) -> Bool {
    first <= address && address <= last
  }

  package func overlaps(_ other: AddressRange) -> Bool {
    family == other.family && first <= other.last && other.first <= last
  }

  /// The shortest list of CIDR blocks that covers exactly this range, in ascending order.
  package var blocks: [CIDRBlock] {
    var blocks: [CIDRBlock] = []
    let end = last.number
    var start = first.number
    while true {
      // Find the largest block that is aligned at `start` and does not extend past the end of the range.
      let aligned = min(start.trailingZeroBitCount, family.bitWidth)
      let span = end - start
      let fitting = span == .max ? 128 : 127 - (span + 1).leadingZeroBitCount
      let hostBits = min(aligned, fitting)
      if let address = IPAddress(family: family, number: start),
        let block = CIDRBlock(address, prefixLength: family.bitWidth - hostBits)
      {
        blocks.append(block)
      }
      let blockEnd = start + ((1 as UInt128) << UInt128(hostBits) &- 1)
      guard blockEnd < end else { return blocks }
      start = blockEnd + 1
    }
  }
}

extension AddressRange: LosslessStringConvertible {
  package var description: String { "\(first)-\(last)" }
}

extension AddressRange {
  /// Returns the parts of this range that are outside `other`, in ascending order. There are at most two.
  package func subtracting(_ other: AddressRange) -> [AddressRange] {
    guard overlaps(other) else { return [self] }
    let before =
      first < other.first ? IPAddress(family: family, number: other.first.number - 1) : nil
    let after = other.last.advanced(by: 1)
    return [
      before.flatMap { AddressRange(first, $0) }, after.flatMap { AddressRange($0, last) },
    ].compactMap(\.self)
  }
}
