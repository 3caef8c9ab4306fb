/// A 48-bit IEEE 802 address.
package struct MACAddress: Sendable, Hashable {
  /// The address as a 48-bit integer whose most significant byte is the first octet.
  package let number: UInt64

  private init(_ number: UInt64) {
    self.number = number
  }

  /// Creates an address from a 48-bit integer whose most significant byte is the first octet. Returns nil if the
  /// value is too large.
  package init?(number: UInt64) {
    guard number >> 48 == 0 else { return nil }
    self.number = number
  }

  /// Creates an address from six octets in transmission order.
  package init?(bytes: some Collection<UInt8>) {
    guard bytes.count == 6 else { return nil }
    number = UInt64(bigEndianBytes: bytes)
  }

  /// Parses the notation `aa:bb:cc:dd:ee:ff` in uppercase or lowercase.
  package init?(_ text: some StringProtocol) {
    let parts = Array(text.utf8).split(
      separator: UInt8(ascii: ":"), omittingEmptySubsequences: false)
    let octets = parts.compactMap { parseHexadecimal($0, digits: 2...2) }
    guard parts.count == 6, octets.count == 6 else { return nil }
    number = UInt64(bigEndianBytes: octets.map { UInt8($0) })
  }

  /// The six octets in transmission order.
  package var bytes: [UInt8] {
    (0..<6).map { UInt8(truncatingIfNeeded: number >> (40 - 8 * $0)) }
  }

  /// `ff:ff:ff:ff:ff:ff`
  package static let broadcast = MACAddress(0xffff_ffff_ffff)
  /// `00:00:00:00:00:00`
  package static let zero = MACAddress(0)

  /// Whether the group bit is set. This is true for multicast addresses and for the broadcast address.
  package var isMulticast: Bool { number >> 40 & 1 == 1 }

  /// Whether this is the address of a VRRP virtual router, which all routers of a group share: `00:00:5e:00:01:xx` for
  /// IPv4 or `00:00:5e:00:02:xx` for IPv6 (RFC 9568 §7.3).
  package var isVirtualRouter: Bool { number >> 8 == 0x5e_0001 || number >> 8 == 0x5e_0002 }
}

extension MACAddress: Comparable {
  package static func < (left: Self, right: Self) -> Bool { left.number < right.number }
}

extension MACAddress: LosslessStringConvertible {
  package var description: String {
    bytes.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined(separator: ":")
  }
}
