package import NetworkAddresses

/// Prefixes of one family in wire format: a length in bits followed by the significant address bytes (RFC 4271 §4.3).
package struct PrefixList: Sendable, Hashable {
  package let family: AddressFamily
  package private(set) var count = 0
  private(set) var bytes: [UInt8] = []

  package init(_ family: AddressFamily) {
    self.family = family
  }

  /// Creates a list from the prefixes that belong to `family`, ignoring all others.
  package init(_ family: AddressFamily, _ prefixes: some Sequence<CIDRBlock>) {
    self.family = family
    for prefix in prefixes where prefix.family == family { append(prefix) }
  }

  package var isEmpty: Bool { count == 0 }

  /// Returns the encoded length of a prefix in bytes.
  static func encodedLength(of prefix: CIDRBlock) -> Int { 1 + (prefix.prefixLength + 7) / 8 }

  /// Adds a prefix of the list's family.
  mutating func append(_ prefix: CIDRBlock) {
    let length = (prefix.prefixLength + 7) / 8
    bytes.append(UInt8(truncatingIfNeeded: prefix.prefixLength))
    switch prefix.address {
    case .v4(let address):
      withUnsafeBytes(of: address.rawValue.bigEndian) {
        bytes.append(contentsOf: $0.prefix(length))
      }
    case .v6(let address):
      withUnsafeBytes(of: address.rawValue.bigEndian) {
        bytes.append(contentsOf: $0.prefix(length))
      }
    }
    count += 1
  }

  mutating func removeAll() {
    bytes.removeAll(keepingCapacity: true)
    count = 0
  }
}

extension PrefixList: Sequence {
  package struct Iterator: IteratorProtocol {
    fileprivate let list: PrefixList
    fileprivate var position = 0

    package mutating func next() -> CIDRBlock? {
      guard position < list.bytes.count else { return nil }
      let width = list.family.bitWidth
      let length = Int(list.bytes[position])
      let octets = (length + 7) / 8
      // The length and address were validated when the list was created.
      let number = UInt128(bigEndianBytes: list.bytes[position + 1..<position + 1 + octets])
      position += 1 + octets
      return IPAddress(family: list.family, number: number << UInt128(width - 8 * octets))
        .flatMap { CIDRBlock($0, prefixLength: length) }
    }
  }

  package func makeIterator() -> Iterator { Iterator(list: self) }
  package var underestimatedCount: Int { count }
}
