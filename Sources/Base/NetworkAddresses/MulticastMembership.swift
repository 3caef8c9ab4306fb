/// Membership in an IPv6 multicast group on one interface, equivalent to `ipv6_mreq` (RFC 3493 §5.2).
package struct MulticastMembership: Hashable, Sendable {
  package var group: IPv6Address
  /// The interface index.
  package var interfaceIndex: Int32

  package init(group: IPv6Address, interfaceIndex: Int32) {
    self.group = group
    self.interfaceIndex = interfaceIndex
  }
}
