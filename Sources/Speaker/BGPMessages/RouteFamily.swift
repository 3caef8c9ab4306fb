package import NetworkAddresses

/// An address family, identified by AFI and SAFI (RFC 4760 §3).
package struct RouteFamily: Sendable, Hashable {
  package var afi: UInt16
  package var safi: UInt8

  package init(afi: UInt16, safi: UInt8) {
    self.afi = afi
    self.safi = safi
  }

  /// Creates the unicast family for an IP version.
  package init(_ family: AddressFamily) {
    self.init(afi: family == .ipv4 ? 1 : 2, safi: 1)
  }

  /// The IP version if this is IPv4 or IPv6 unicast, and nil otherwise.
  package var unicastFamily: AddressFamily? {
    AddressFamily.allCases.first { RouteFamily($0) == self }
  }
}

extension ArraySlice<UInt8> {
  mutating func popRouteFamily() -> RouteFamily? {
    guard let afi = popInteger(UInt16.self), let safi = popFirst() else { return nil }
    return RouteFamily(afi: afi, safi: safi)
  }
}

extension [UInt8] {
  mutating func append(_ family: RouteFamily) {
    append(bigEndian: family.afi)
    append(family.safi)
  }
}
