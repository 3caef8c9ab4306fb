/// A BGP extended community (RFC 4360). Transitive route targets and route origins can be parsed from text.
package struct BGPExtendedCommunity: Sendable, Hashable, RawRepresentable {
  /// The community's eight octets, with the type in the most significant byte.
  package let rawValue: UInt64

  package init(rawValue: UInt64) {
    self.rawValue = rawValue
  }

  /// The sub-type of the community (RFC 4360 §4 and §5).
  private enum Kind: UInt8 {
    case routeTarget = 0x02
    case siteOfOrigin = 0x03
  }

  private static let kindsByName: [Substring: Kind] = ["rt": .routeTarget, "soo": .siteOfOrigin]

  /// The type of the global administrator field. It determines the sizes of the global and local administrator
  /// fields.
  private enum AdministratorType: UInt8 {
    case asNumber = 0x00
    case ipv4Address = 0x01
    /// A four-octet AS number (RFC 5668).
    case fourOctetASNumber = 0x02
  }
}

extension BGPExtendedCommunity {
  /// An error indicating that a string is not a valid extended community.
  package struct ParsingError: Error, Hashable, CustomStringConvertible {
    package var description: String {
      "invalid extended community: use a route target such as rt:64512:7 or rt:192.0.2.1:7, or a site of origin such as soo:64512:7"
    }
  }

  /// Parses `rt:64512:7`, `rt:4200000000:7`, `rt:192.0.2.1:7`, or the same forms with `soo`.
  ///
  /// The last field is 32 bits wide if the middle field is an AS number up to 65535. Otherwise, it is 16 bits wide.
  package init(_ text: String) throws(ParsingError) {
    let sections = text.split(separator: ":", omittingEmptySubsequences: false)
    guard sections.count == 3, let kind = Self.kindsByName[sections[0]] else {
      throw ParsingError()
    }
    let number: UInt32 = try Self.parseNumber(sections[2])
    if let address = IPv4Address(sections[1]) {
      try self.init(kind, .ipv4Address, address.rawValue, localAdministrator: number)
      return
    }
    let asn: UInt32 = try Self.parseNumber(sections[1])
    if asn <= UInt16.max {
      self.init(kind, .asNumber, UInt64(asn) << 32 | UInt64(number))
    } else {
      try self.init(kind, .fourOctetASNumber, asn, localAdministrator: number)
    }
  }

  private static func parseNumber(_ text: Substring) throws(ParsingError) -> UInt32 {
    do {
      return try BGPCommunity.parseNumber(text)
    } catch {
      throw ParsingError()
    }
  }

  /// - Throws: ``ParsingError`` if `number` does not fit in 16 bits.
  private init(
    _ kind: Kind, _ administrator: AdministratorType, _ value: UInt32,
    localAdministrator number: UInt32
  ) throws(ParsingError) {
    guard number <= UInt16.max else { throw ParsingError() }
    self.init(kind, administrator, UInt64(value) << 16 | UInt64(number))
  }

  private init(_ kind: Kind, _ administrator: AdministratorType, _ value: UInt64) {
    rawValue = UInt64(administrator.rawValue) << 56 | UInt64(kind.rawValue) << 48 | value
  }

  /// Returns a link bandwidth community, which gives the relative capacity of a next hop in bytes per second.
  ///
  /// The transitive form is used because several router releases ignore the non-transitive form when it comes from
  /// another AS.
  package static func linkBandwidth(_ bandwidth: Float, asNumber number: ASNumber) -> Self {
    Self(
      rawValue: 0x0004 << 48 | UInt64(number.twoOctetValue) << 32 | UInt64(bandwidth.bitPattern))
  }
}

extension BGPExtendedCommunity: Comparable {
  package static func < (left: Self, right: Self) -> Bool { left.rawValue < right.rawValue }
}
