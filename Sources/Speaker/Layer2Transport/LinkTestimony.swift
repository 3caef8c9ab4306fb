package import Layer2
package import NetworkAddresses

/// A question to the links of this node: which hosts answer for addresses, and whether TCP ports are open there.
package struct LinkQuestion: Sendable, Hashable {
  package var addresses: [IPAddress]
  package var ports: [UInt16]
  package var interfaces: NameSelection
  /// The known host of each address, which is asked first.
  package var hosts: [IPAddress: MACAddress] = [:]
  /// Whether the first answer for each address is enough.
  package var isSparing = false

  package init(addresses: [IPAddress], ports: [UInt16], interfaces: NameSelection) {
    self.addresses = addresses
    self.ports = ports
    self.interfaces = interfaces
  }
}

/// The answers from the links.
package struct LinkTestimony: Sendable, Hashable {
  package struct Reply: Sendable, Hashable {
    package var address: IPAddress
    /// The name of the interface.
    package var interface: String
    package var hardwareAddress: MACAddress
    /// The name of the peer that has this hardware address.
    package var peer: String?
    package var delay: Duration

    package init(
      address: IPAddress, interface: String, hardwareAddress: MACAddress, peer: String?,
      delay: Duration
    ) {
      self.address = address
      self.interface = interface
      self.hardwareAddress = hardwareAddress
      self.peer = peer
      self.delay = delay
    }
  }

  /// The names of the interfaces that were asked on.
  package var interfaces: [String] = []
  package var replies: [Reply] = []
  package var connections: [LinkInquiry.Connection] = []

  package init() {}
}
