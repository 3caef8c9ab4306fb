package import NetworkAddresses

/// The connection handover section of a speaker's gossip metadata. Peers use it to forward packets to that node.
///
/// ```
/// number of links | each: address length, address, prefix length | length of the bitmap (0 or 8 to 128) | bitmap |
/// revision | one bit for each unverified link | one bit for each failed link (optional)
/// ```
package struct HandoverStatus: Sendable, Hashable {
  /// The maximum number of links that are published.
  package static let linkLimit = 6
  /// The maximum number of nodes that a forwarded packet visits. Each of them needs a distinct tag in the TTL.
  package static let chainLimit = 64

  /// The addresses at which the node receives forwarded packets. The primary interface's addresses come first.
  package var allLinks: [LinkAddress]
  /// The links on which forwarded packets are not known to arrive. See `HandoverProbe`.
  package var unverifiedLinks: Set<LinkAddress> = []
  /// Those of ``unverifiedLinks`` on which forwarded packets are known not to arrive.
  package var failedLinks: Set<LinkAddress> = []
  /// The addresses that the node announces or holds connections for. Nil while the speaker is starting.
  package var addresses: AddressBitmap?
  /// A counter that is changed only to force gossip to broadcast the status again.
  package var revision: UInt8

  package init(links: [LinkAddress] = [], addresses: AddressBitmap? = nil, revision: UInt8 = 0) {
    self.revision = revision
    allLinks = links
    self.addresses = addresses
  }

  /// The links on which forwarded packets are known to arrive.
  package var links: [LinkAddress] { allLinks.filter { !unverifiedLinks.contains($0) } }

  /// Encodes the status with the largest bitmap that fits, or else with the smallest.
  func encoded(within limit: Int) -> [UInt8] {
    let links = allLinks.prefix(Self.linkLimit)
    let masks = [unverifiedLinks, failedLinks].map { subset in
      links.reversed().reduce(UInt8(0)) { $0 << 1 | (subset.contains($1) ? 1 : 0) }
    }
    let (head, tail) = ([UInt8(links.count)] + links.flatMap(\.encoded), [revision] + masks)
    var bitmap: [UInt8] = []
    for length in AddressBitmap.lengths {
      bitmap = (addresses?.folded(to: length) ?? []).lengthPrefixed
      if head.count + bitmap.count + tail.count <= limit { break }
    }
    return head + bitmap + tail
  }

  /// Decodes the status and removes it from `bytes`. Returns nil if it is malformed.
  init?(consuming bytes: inout ArraySlice<UInt8>) {
    guard let links = bytes.popLinks(), let bitmap = bytes.popLengthPrefixed(),
      let revision = bytes.popFirst(), let unverified = bytes.popFirst()
    else { return nil }
    self.init(links: links, addresses: AddressBitmap(folded: Array(bitmap)), revision: revision)
    func subset(_ mask: UInt8) -> Set<LinkAddress> {
      Set(links.indices.filter { mask >> $0 & 1 != 0 }.map { links[$0] })
    }
    unverifiedLinks = subset(unverified)
    failedLinks = subset(bytes.popFirst() ?? 0)
  }
}

extension [LinkAddress] {
  /// Returns the link to use when forwarding packets for a Service address. This is the link whose subnet contains
  /// the address. Falls back to the primary link of the same address family.
  package func link(for address: IPAddress) -> LinkAddress? {
    first { $0.subnet.contains(address) } ?? first { $0.address.family == address.family }
  }
}

/// A fixed-size set of IP addresses whose lookups can return false positives.
///
/// Addresses in the same aligned block of 1,024 never share a bit, so the set is exact for a typical pool. A false
/// positive only adds a node to a `HandoverChain`.
package struct AddressBitmap: Sendable, Hashable {
  private static let bitCount = 1024
  /// The lengths of an encoded bitmap, in bytes. Each shorter one has more false positives.
  fileprivate static let lengths = [128, 64, 32, 16, 8]

  private var bytes = [UInt8](repeating: 0, count: bitCount / 8)

  package init(_ addresses: some Sequence<IPAddress>) {
    for bit in addresses.map(Self.bit) { bytes[bit / 8] |= 1 << (bit % 8) }
  }

  fileprivate init?(folded: [UInt8]) {
    guard Self.lengths.contains(folded.count) else { return nil }
    for index in bytes.indices { bytes[index] = folded[index % folded.count] }
  }

  fileprivate func folded(to length: Int) -> [UInt8] {
    var folded = [UInt8](repeating: 0, count: length)
    for index in bytes.indices { folded[index % length] |= bytes[index] }
    return folded
  }

  package func contains(_ address: IPAddress) -> Bool { contains(bit: Self.bit(of: address)) }

  /// Returns whether the set contains the addresses with this ``bit(of:)``.
  package func contains(bit: Int) -> Bool { bytes[bit / 8] & 1 << (bit % 8) != 0 }

  package func bits(differingFrom other: Self) -> [Int] {
    self == other ? [] : (0..<Self.bitCount).filter { contains(bit: $0) != other.contains(bit: $0) }
  }

  package func isSubset(of other: Self) -> Bool {
    zip(bytes, other.bytes).allSatisfy { $0 & ~$1 == 0 }
  }

  /// Returns the position of the address in its block, rotated by the FNV-1a hash of the block number.
  package static func bit(of address: IPAddress) -> Int {
    let (block, position) = address.number.quotientAndRemainder(dividingBy: UInt128(bitCount))
    var hash: UInt32 = 0x811c_9dc5
    for shift in stride(from: 0, to: 128, by: 8) {
      hash = (hash ^ UInt32(UInt8(truncatingIfNeeded: block >> shift))) &* 0x0100_0193
    }
    return (Int(hash >> 16) + Int(position)) % bitCount
  }
}
