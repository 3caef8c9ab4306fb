/// An IPv6 address, stored as an integer whose most significant byte is the first octet.
///
/// Parsing follows RFC 4291 §2.2, and formatting follows RFC 5952. Zones (`fe80::1%eth0`) are rejected, because an
/// address of this type is independent of any interface.
package struct IPv6Address: Sendable, Hashable, RawRepresentable {
  package var rawValue: UInt128

  package init(rawValue: UInt128) {
    self.rawValue = rawValue
  }

  /// Parses an address in RFC 4291 §2.2 notation, which has eight hexadecimal groups. A single `::` may replace one
  /// or more zero groups, and the last 32 bits may be written as an IPv4 address.
  package init?(_ text: some StringProtocol) {
    self.init(utf8: Array(text.utf8)[...])
  }

  init?(utf8 text: ArraySlice<UInt8>) {
    let colon = UInt8(ascii: ":")
    var groups: [UInt16] = []
    /// The number of groups before `::`.
    var compressedAt: Int?
    var rest = text
    if rest.starts(with: [colon, colon]) {
      compressedAt = 0
      rest = rest.dropFirst(2)
    } else if rest.isEmpty {
      return nil
    }
    while !rest.isEmpty {
      let group = rest.prefix { $0 != colon }
      rest = rest.dropFirst(group.count)
      if group.contains(UInt8(ascii: ".")) {
        guard rest.isEmpty, let address = IPv4Address(utf8: group) else { return nil }
        groups.append(UInt16(truncatingIfNeeded: address.rawValue >> 16))
        groups.append(UInt16(truncatingIfNeeded: address.rawValue))
        break
      }
      guard groups.count < 8, let value = parseHexadecimal(group, digits: 1...4) else { return nil }
      groups.append(value)
      guard !rest.isEmpty else { break }
      rest = rest.dropFirst()
      guard let next = rest.first else { return nil }
      if next == colon {
        guard compressedAt == nil else { return nil }
        compressedAt = groups.count
        rest = rest.dropFirst()
      }
    }
    if let compressedAt {
      guard groups.count < 8 else { return nil }
      groups.insert(
        contentsOf: repeatElement(0, count: 8 - groups.count), at: compressedAt)
    }
    guard groups.count == 8 else { return nil }
    rawValue = groups.reduce(0) { $0 << 16 | UInt128($1) }
  }

  /// Creates an address from 16 octets in network byte order.
  package init?(bytes: some Collection<UInt8>) {
    guard bytes.count == 16 else { return nil }
    rawValue = UInt128(bigEndianBytes: bytes)
  }

  /// The sixteen octets in network order.
  package var bytes: [UInt8] {
    (0..<16).map { UInt8(truncatingIfNeeded: rawValue >> (120 - 8 * $0)) }
  }

  /// The embedded IPv4 address, or nil if this address is not in `::ffff:0:0/96` (RFC 4291 §2.5.5.2).
  package var mappedIPv4: IPv4Address? {
    rawValue >> 32 == 0xffff ? IPv4Address(rawValue: UInt32(truncatingIfNeeded: rawValue)) : nil
  }

  /// `::`
  package static let unspecified = IPv6Address(rawValue: 0)

  package var isLoopback: Bool { rawValue == 1 }
  /// Whether the address is in `fe80::/10` (RFC 4291 §2.5.6).
  package var isLinkLocal: Bool { rawValue >> 118 == 0xfe80 >> 6 }
  /// Whether the address is in `ff00::/8` (RFC 4291 §2.7).
  package var isMulticast: Bool { rawValue >> 120 == 0xff }
}

extension IPv6Address: Comparable {
  package static func < (left: Self, right: Self) -> Bool { left.rawValue < right.rawValue }
}

extension IPv6Address: LosslessStringConvertible {
  /// The canonical RFC 5952 form: lowercase, no leading zeros, `::` for the longest run of two or more zero groups (the
  /// first run in a tie), and dotted decimal for IPv4-mapped addresses (§5).
  package var description: String {
    if let mappedIPv4 { return "::ffff:\(mappedIPv4)" }
    let groups = (0..<8).map { UInt16(truncatingIfNeeded: rawValue >> (112 - 16 * $0)) }
    var longest = 0..<0
    var start = 0
    while start < groups.count {
      let end: Int = groups[start...].firstIndex { $0 != 0 } ?? groups.endIndex
      if end - start > longest.count { longest = start..<end }
      start = end + 1
    }
    let text = { (part: ArraySlice<UInt16>) in
      part.map { String($0, radix: 16) }.joined(separator: ":")
    }
    guard longest.count >= 2 else { return text(groups[...]) }
    return text(groups[..<longest.lowerBound]) + "::" + text(groups[longest.upperBound...])
  }
}
