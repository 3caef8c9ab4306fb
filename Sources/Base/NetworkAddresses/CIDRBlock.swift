/// A CIDR block (RFC 4632, RFC 4291 §2.3). Host bits are always zero.
package struct CIDRBlock: Sendable, Hashable {
  /// The lowest address of the block.
  package let address: IPAddress
  /// The prefix length: 0 to 32 for IPv4, or 0 to 128 for IPv6.
  package let prefixLength: Int

  /// Creates the block that contains an address by clearing the host bits. Returns nil if the prefix length is out of
  /// range.
  package init?(_ address: IPAddress, prefixLength: Int) {
    guard 0...address.family.bitWidth ~= prefixLength else { return nil }
    let hostBits = UInt128(address.family.bitWidth - prefixLength)
    // Shifting by the full bit width yields zero, which is correct for an IPv6 /0.
    let masked = (address.number >> hostBits) << hostBits
    guard let first = IPAddress(family: address.family, number: masked) else { return nil }
    self.address = first
    self.prefixLength = prefixLength
  }

  /// Creates a `/32` or `/128` block that contains a single address.
  package init(_ address: IPAddress) {
    self.address = address
    prefixLength = address.family.bitWidth
  }

  /// Parses `address/length` and clears the host bits. Returns nil for any input that ``init(notation:)`` rejects.
  package init?(_ text: some StringProtocol) {
    guard let block = try? CIDRBlock(notation: String(text)) else { return nil }
    self = block
  }

  /// Parses `address/length` and clears the host bits. As with Go's `net.ParseCIDR`, the length may have leading zeros,
  /// and a block of IPv4-mapped addresses is an IPv4 block: `::ffff:10.0.0.0/120` is `10.0.0.0/24`.
  package init(notation text: String) throws(AddressParsingError) {
    let parts = text.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
    guard let part = parts.first, let address = IPAddress(part) else {
      throw .malformedAddress(String(parts.first ?? ""))
    }
    guard parts.count == 2 else { throw .missingPrefixLength(address) }
    guard parts[1].first?.isNumber == true, let length = Int(parts[1]),
      let block = CIDRBlock(address, prefixLength: length)
    else { throw .malformedPrefixLength(String(parts[1]), address.family) }
    // The first address of a block is IPv4-mapped only if the length is at least 96.
    let first = block.address.unmapped
    let removedBits = address.family.bitWidth - first.family.bitWidth
    self = CIDRBlock(first, prefixLength: length - removedBits) ?? block
  }

  package var family: AddressFamily { address.family }

  /// The lowest address.
  package var first: IPAddress { address }

  /// The highest address.
  package var last: IPAddress {
    IPAddress(family: family, number: address.number | hostMask) ?? address
  }

  /// The number of addresses in the block. For `::/0`, 2¹²⁸ is clamped to `UInt128.max`.
  package var count: UInt128 {
    hostMask == .max ? .max : hostMask + 1
  }

  package func contains(_ other: IPAddress) -> Bool {
    other.family == family && other.number & ~hostMask == address.number
  }

  /// Whether every address of the other block is in this one.
  package func contains(_ other: CIDRBlock) -> Bool {
    prefixLength <= other.prefixLength && contains(other.address)
  }

  package func overlaps(_ other: CIDRBlock) -> Bool {
    contains(other) || other.contains(self)
  }

  /// A mask with all host bits set.
  private var hostMask: UInt128 {
    (1 as UInt128) << UInt128(family.bitWidth - prefixLength) &- 1
  }
}

extension CIDRBlock: Comparable {
  /// Orders blocks by first address. If two blocks start at the same address, the larger block comes first.
  package static func < (left: Self, right: Self) -> Bool {
    (left.address, left.prefixLength) < (right.address, right.prefixLength)
  }
}

extension CIDRBlock: LosslessStringConvertible {
  package var description: String { "\(address)/\(prefixLength)" }
}
