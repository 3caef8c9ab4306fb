package import NetworkAddresses

/// An interface on which addresses can be announced.
package struct ResponderInterface: Hashable, Sendable {
  package var index: Int32
  package var name: String
  package var macAddress: MACAddress
  /// Whether the link is up. Frames can be sent without a carrier, but reach no host.
  package var hasCarrier: Bool
  /// Whether IPv4 addresses can be announced.
  package var supportsARP: Bool
  /// The source address of probes, and of replies for other nodes. Without one, IPv6 addresses cannot be announced.
  package var linkLocalAddress: IPv6Address?
  /// The primary IPv4 addresses, which are the senders of ARP requests. Announcing does not require one.
  package var ipv4Addresses: [InterfaceAddress]
  /// The interface's IPv4 subnets, sorted. Subnets without a network and a broadcast address are omitted.
  package var ipv4Subnets: [CIDRBlock] = []

  package init(
    index: Int32, name: String, macAddress: MACAddress, hasCarrier: Bool = true,
    supportsARP: Bool = true, linkLocalAddress: IPv6Address? = nil,
    ipv4Addresses: [InterfaceAddress] = []
  ) {
    self.index = index
    self.name = name
    self.macAddress = macAddress
    self.hasCarrier = hasCarrier
    self.supportsARP = supportsARP
    self.linkLocalAddress = linkLocalAddress
    self.ipv4Addresses = ipv4Addresses
  }

  /// Returns the sender address of an ARP request for the target, or nil if there is none.
  func arpSender(for target: IPAddress) -> IPv4Address? {
    guard case .v4(let address) = ipv4Addresses.source(for: target) else { return nil }
    return address
  }

  /// The families whose addresses can be announced.
  package var families: Set<AddressFamily> { Set(AddressFamily.allCases.filter(supports)) }

  package func supports(_ family: AddressFamily) -> Bool {
    switch family {
    case .ipv4: supportsARP
    case .ipv6: linkLocalAddress != nil
    }
  }

  /// Whether the interface is used only if an advertisement names it.
  ///
  /// This applies to interfaces with a VRRP MAC address, such as those created by keepalived's `use_vmac`. If a
  /// backup router sends a frame from that address, switches deliver the virtual router's traffic to the wrong port.
  package var requiresExplicitSelection: Bool { macAddress.isVirtualRouter }

  /// Returns whether a selection includes this interface.
  package func isSelected(by selection: NameSelection) -> Bool {
    requiresExplicitSelection ? selection.names.contains(name) : selection.contains(name)
  }
}

/// The reason why an interface is unusable, other than being excluded by name.
package enum UnusableInterfaceReason: String, Error, Hashable, Sendable {
  /// The interface is administratively down.
  case isDown
  /// The interface is a member of a bridge or a bond. The master device receives the interface's frames.
  case hasMaster
  /// The interface has the NOARP flag, so its link has no address resolution.
  case hasNoAddressResolution
  case hasNoHardwareAddress
  /// The interface has neither broadcast for ARP nor a link-local address for neighbor discovery.
  case answersNoFamily
}
