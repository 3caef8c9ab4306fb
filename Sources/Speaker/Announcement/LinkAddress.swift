package import NetworkAddresses

/// A node's own address on a subnet that it may share with other nodes.
package struct LinkAddress: Sendable, Hashable {
  package let address: IPAddress
  package let subnet: CIDRBlock

  /// Returns nil for a link-local address and for a host route, neither of which identifies a shared subnet.
  package init?(_ address: IPAddress, prefixLength: Int) {
    guard !address.isLinkLocal, prefixLength < address.family.bitWidth,
      let subnet = CIDRBlock(address, prefixLength: prefixLength)
    else { return nil }
    self.address = address
    self.subnet = subnet
  }
}
