/// A 32-bit autonomous system number (RFC 6793), formatted as a single decimal number (RFC 5396).
package struct ASNumber: Sendable, Hashable, RawRepresentable {
  package var rawValue: UInt32

  package init(rawValue: UInt32) {
    self.rawValue = rawValue
  }

  package init(_ rawValue: UInt32) {
    self.rawValue = rawValue
  }

  /// AS_TRANS, the placeholder for an AS number above 65535 in a two-octet field (RFC 6793 §9).
  package static let asTrans = ASNumber(23456)

  /// The value for a two-octet field: the number itself if it fits, and AS_TRANS otherwise.
  package var twoOctetValue: UInt16 {
    UInt16(exactly: rawValue) ?? UInt16(truncatingIfNeeded: Self.asTrans.rawValue)
  }
}

extension ASNumber: Comparable {
  package static func < (left: Self, right: Self) -> Bool { left.rawValue < right.rawValue }
}

extension ASNumber: ExpressibleByIntegerLiteral {
  package init(integerLiteral value: UInt32) {
    rawValue = value
  }
}

extension ASNumber: CustomStringConvertible {
  package var description: String { "\(rawValue)" }
}
