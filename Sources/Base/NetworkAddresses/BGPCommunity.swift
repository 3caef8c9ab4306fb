/// A standard or large BGP community. Standard communities sort before large communities, and each kind sorts
/// numerically.
package enum BGPCommunity: Sendable, Hashable, Comparable {
  /// A standard community (RFC 1997).
  case standard(UInt16, UInt16)
  /// A large community (RFC 8092), which consists of a global administrator and two local data parts.
  case large(UInt32, UInt32, UInt32)
}

extension BGPCommunity {
  /// An error from parsing a BGP community.
  package enum ParsingError: Error, Hashable {
    /// The string has neither two nor four sections. It may be the name of a community.
    case invalidFormat
    /// A section is not a number, or is out of range.
    case invalidSection(String)
    /// The string has four sections, but the first is not `large`.
    case missingLargePrefix
  }

  /// Parses a community such as `64512:7` or `large:64512:1:2`.
  package init(_ text: String) throws(ParsingError) {
    let sections = text.split(separator: ":", omittingEmptySubsequences: false)
    switch sections.count {
    case 2:
      self = .standard(try Self.parseNumber(sections[0]), try Self.parseNumber(sections[1]))
    case 4:
      guard sections[0] == "large" else { throw .missingLargePrefix }
      self = .large(
        try Self.parseNumber(sections[1]), try Self.parseNumber(sections[2]),
        try Self.parseNumber(sections[3]))
    default: throw .invalidFormat
    }
  }

  /// Parses an unsigned decimal number.
  static func parseNumber<Number: FixedWidthInteger>(
    _ text: Substring
  ) throws(ParsingError) -> Number {
    guard text.utf8.allSatisfy({ UInt8(ascii: "0")...UInt8(ascii: "9") ~= $0 }),
      let number = Number(text)
    else { throw .invalidSection(String(text)) }
    return number
  }
}

extension BGPCommunity: CustomStringConvertible {
  /// The community in the notation that custom resources use.
  package var description: String {
    switch self {
    case .standard(let first, let second): "\(first):\(second)"
    case .large(let first, let second, let third): "large:\(first):\(second):\(third)"
    }
  }
}

extension BGPCommunity.ParsingError: CustomStringConvertible {
  package var description: String {
    switch self {
    case .invalidFormat:
      "invalid community format: use two numbers from 0 to 65535, such as 64512:7, or a large community such as large:64512:1:2"
    case .invalidSection(let text):
      "invalid community value: invalid section \"\(text)\": must be a number from 0 to 65535, or from 0 to 4294967295 in a large community"
    case .missingLargePrefix:
      "invalid community value: expected community to be of format large: use a value such as large:64512:1:2"
    }
  }
}
