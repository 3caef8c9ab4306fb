import NetworkAddresses

/// A request to resend all routes of a family (RFC 2918 §3): a two-byte AFI, a subtype and a SAFI.
package struct RouteRefreshMessage: Sendable, Hashable {
  package var family: RouteFamily
  /// The subtype, which is 0 for a request. Other values belong to enhanced route refresh (RFC 7313), which is never
  /// negotiated.
  package var subtype: UInt8

  package init(family: RouteFamily, subtype: UInt8 = 0) {
    self.family = family
    self.subtype = subtype
  }

  init(decoding body: ArraySlice<UInt8>) {
    var reader = body
    // The body length was already validated when the header was parsed.
    let (afi, subtype, safi) = (
      reader.popInteger(UInt16.self), reader.popFirst(), reader.popFirst()
    )
    self.init(family: RouteFamily(afi: afi ?? 0, safi: safi ?? 0), subtype: subtype ?? 0)
  }
}
