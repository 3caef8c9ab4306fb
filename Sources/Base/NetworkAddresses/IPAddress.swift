/// An IPv4 or IPv6 address. IPv4 addresses sort before IPv6 addresses, and each family sorts numerically.
///
/// IPv4-mapped addresses are never converted implicitly, so `::ffff:10.0.0.5` and `10.0.0.5` are different values.
/// Use ``unmapped`` to get the IPv4 address.
package enum IPAddress: Sendable, Hashable, Comparable {
  case v4(IPv4Address)
  case v6(IPv6Address)

  /// Parses an address literal. Returns nil if it has a zone, a prefix length or surrounding whitespace.
  package init?(_ text: some StringProtocol) {
    let bytes = Array(text.utf8)[...]
    if let address = IPv4Address(utf8: bytes) {
      self = .v4(address)
    } else if let address = IPv6Address(utf8: bytes) {
      self = .v6(address)
    } else {
      return nil
    }
  }

  /// Creates an address from 4 or 16 octets in network byte order.
  #if compiler(>=6.3)
    @specialized(where Bytes == [UInt8])
    @specialized(where Bytes == ArraySlice<UInt8>)
  #endif
  package init?<Bytes: Collection<UInt8>>(bytes: Bytes) {
    if let address = IPv4Address(bytes: bytes) {
      self = .v4(address)
    } else if let address = IPv6Address(bytes: bytes) {
      self = .v6(address)
    } else {
      return nil
    }
  }

  /// Creates an address from its integer value. Returns nil if the value is too large for the family.
  package init?(family: AddressFamily, number: UInt128) {
    switch family {
    case .ipv4:
      guard let value = UInt32(exactly: number) else { return nil }
      self = .v4(IPv4Address(rawValue: value))
    case .ipv6:
      self = .v6(IPv6Address(rawValue: number))
    }
  }

  package var family: AddressFamily {
    switch self {
    case .v4: .ipv4
    case .v6: .ipv6
    }
  }

  /// The address as an integer whose most significant byte is the first octet. IPv4 values are below 2³².
  package var number: UInt128 {
    switch self {
    case .v4(let address): UInt128(address.rawValue)
    case .v6(let address): address.rawValue
    }
  }

  /// The 4 or 16 octets in network byte order.
  package var bytes: [UInt8] {
    switch self {
    case .v4(let address): address.bytes
    case .v6(let address): address.bytes
    }
  }

  /// The IPv4 form of an IPv4-mapped IPv6 address. Any other address is returned unchanged.
  package var unmapped: IPAddress {
    guard case .v6(let address) = self, let mapped = address.mappedIPv4 else { return self }
    return .v4(mapped)
  }

  package var isLoopback: Bool {
    switch self {
    case .v4(let address): address.isLoopback
    case .v6(let address): address.isLoopback
    }
  }

  package var isLinkLocal: Bool {
    switch self {
    case .v4(let address): address.isLinkLocal
    case .v6(let address): address.isLinkLocal
    }
  }

  /// Whether the address is `0.0.0.0` or `::`.
  package var isUnspecified: Bool { number == 0 }

  /// Returns this address plus `distance`, or nil if the result overflows the address space.
  package func advanced(by distance: UInt128) -> IPAddress? {
    let (sum, overflow) = number.addingReportingOverflow(distance)
    return overflow ? nil : IPAddress(family: family, number: sum)
  }
}

extension IPAddress: LosslessStringConvertible {
  /// The address in dotted decimal for IPv4, or in the canonical RFC 5952 form for IPv6.
  package var description: String {
    switch self {
    case .v4(let address): address.description
    case .v6(let address): address.description
    }
  }
}
