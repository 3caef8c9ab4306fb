package import NetworkAddresses

/// A packet showing that another host on the link uses an address.
///
/// A claim is an ARP packet with the address as its sender (RFC 5227 §2.4), a neighbor advertisement for the
/// address, or a neighbor solicitation with the address as its source (RFC 4862 §5.4).
package struct AddressClaim: Hashable, Sendable {
  package var address: IPAddress
  package var macAddress: MACAddress
  /// The name of the interface on which the claim was received.
  package var interface: String
  /// The name of the peer that has the MAC address, or nil if the host is not a peer.
  package var peer: String?
  /// The state of the address on this node when the claim arrived.
  package var stage: Stage

  package enum Stage: String, Hashable, Sendable {
    case announcing
    case probing
    case watching
  }

  package init(
    address: IPAddress, macAddress: MACAddress, interface: String, peer: String? = nil,
    stage: Stage
  ) {
    self.address = address
    self.macAddress = macAddress
    self.interface = interface
    self.peer = peer
    self.stage = stage
  }
}

/// An address event, triggered by a received frame or a timer.
package enum AddressEvent: Hashable, Sendable {
  /// The address is now announced. Either probing found no conflicting host, or probing is disabled.
  case announcedAfterProbing(IPAddress)
  case claimed(AddressClaim)
  /// The transfer is complete, and this node no longer replies for the address. The `to` value is the new owner's
  /// MAC address, or nil if the transfer timed out.
  case transferred(IPAddress, to: MACAddress?)
}

/// The per-address options that control conflict probing and periodic gratuitous frames.
package struct AddressOptions: Hashable, Sendable {
  /// Whether to probe for a conflicting host before announcing the address.
  package var probesFirst: Bool
  /// The interval between gratuitous frames after the initial burst, or nil to send none.
  package var refreshInterval: Duration?

  package init(probesFirst: Bool = false, refreshInterval: Duration? = nil) {
    self.probesFirst = probesFirst
    self.refreshInterval = refreshInterval
  }
}
