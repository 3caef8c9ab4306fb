package import NetworkAddresses

/// Prefixes of one family in wire format: a length in bits followed by the significant address bytes (RFC 4271 §4.3).
package struct PrefixList: Sendable, Hashable {
  package let family: AddressFamily
  package private(set) var bytes: [UInt8] = []

  package init(_ family: AddressFamily) {
    self.family = family
  }

  package var isEmpty: Bool { bytes.isEmpty }

  /// Returns the encoded length of a prefix in bytes.
  static func encodedLength(of prefix: CIDRBlock) -> Int { 1 + (prefix.prefixLength + 7) / 8 }

  /// Adds a prefix of the list's family.
  package mutating func append(_ prefix: CIDRBlock) {
    let length = (prefix.prefixLength + 7) / 8
    bytes.append(UInt8(truncatingIfNeeded: prefix.prefixLength))
    let leftAligned = prefix.address.number << UInt128(128 - family.bitWidth)
    withUnsafeBytes(of: leftAligned.bigEndian) { bytes.append(contentsOf: $0.prefix(length)) }
  }

  mutating func removeAll() {
    bytes.removeAll(keepingCapacity: true)
  }
}
