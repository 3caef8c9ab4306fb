/// An IPv4 address, stored as an integer whose most significant byte is the first octet.
package struct IPv4Address: Sendable, Hashable, RawRepresentable {
  package var rawValue: UInt32

  package init(rawValue: UInt32) {
    self.rawValue = rawValue
  }

  /// Parses dotted decimal notation with exactly four octets and no leading zeros or spaces.
  package init?(_ text: some StringProtocol) {
    self.init(utf8: Array(text.utf8)[...])
  }

  init?(utf8 text: ArraySlice<UInt8>) {
    var value: UInt32 = 0
    var octets = 0
    for part in text.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false) {
      guard octets < 4, let octet = parseDecimal(part, maximum: 255) else { return nil }
      value = value << 8 | UInt32(octet)
      octets += 1
    }
    guard octets == 4 else { return nil }
    rawValue = value
  }

  /// Creates an address from four octets in network byte order.
  package init?(bytes: some Collection<UInt8>) {
    guard bytes.count == 4 else { return nil }
    rawValue = UInt32(bigEndianBytes: bytes)
  }

  /// The four octets in network order.
  package var bytes: [UInt8] {
    [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: rawValue >> $0) }
  }

  /// `0.0.0.0`
  package static let unspecified = IPv4Address(rawValue: 0)

  /// Whether the address is in `127.0.0.0/8` (RFC 1122 §3.2.1.3).
  package var isLoopback: Bool { rawValue >> 24 == 127 }
  /// Whether the address is in `169.254.0.0/16` (RFC 3927).
  package var isLinkLocal: Bool { rawValue >> 16 == 0xa9fe }
  /// Whether the address is in `224.0.0.0/4` (RFC 5771).
  package var isMulticast: Bool { rawValue >> 28 == 0xe }
}

extension IPv4Address: Comparable {
  package static func < (left: Self, right: Self) -> Bool { left.rawValue < right.rawValue }
}

extension IPv4Address: LosslessStringConvertible {
  package var description: String {
    let octet = { String(rawValue >> $0 & 0xff) } as (UInt32) -> String
    return "\(octet(24)).\(octet(16)).\(octet(8)).\(octet(0))"
  }
}

/// Parses an unsigned decimal number without leading zeros. Returns nil if it is empty, malformed or too large.
func parseDecimal(_ digits: ArraySlice<UInt8>, maximum limit: Int) -> Int? {
  guard !digits.isEmpty, digits.count <= 3, digits.count == 1 || digits.first != UInt8(ascii: "0")
  else { return nil }
  var value = 0
  for digit in digits {
    guard case UInt8(ascii: "0")...UInt8(ascii: "9") = digit else { return nil }
    value = value * 10 + Int(digit - UInt8(ascii: "0"))
  }
  return value <= limit ? value : nil
}

/// Parses a hexadecimal number, ignoring case. Returns nil if it is malformed or its length is outside `digits`.
func parseHexadecimal(_ text: ArraySlice<UInt8>, digits: ClosedRange<Int>) -> UInt16? {
  guard digits.contains(text.count) else { return nil }
  var value: UInt16 = 0
  for digit in text {
    guard let nibble = Character(Unicode.Scalar(digit)).hexDigitValue else { return nil }
    value = value << 4 | UInt16(nibble)
  }
  return value
}
