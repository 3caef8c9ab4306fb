package import Layer2
package import NetworkAddresses

/// A request to find which hosts reply for addresses on this node's links, and whether their TCP ports are open.
package struct LinkProbeRequest: Sendable, Hashable {
  package var addresses: [IPAddress]
  package var ports: [UInt16]
  package var interfaces: NameSelection
  /// The last known MAC address for each IP address. The first requests are unicast to that MAC address.
  package var knownMACAddresses: [IPAddress: MACAddress] = [:]
  /// Whether to stop sending requests for an address after the first reply.
  package var stopsAtFirstReply = false
  /// The address whose ports are checked, if it differs from ``addresses``. The SYNs go to the host that replied.
  package var destination: IPAddress?

  package init(addresses: [IPAddress], ports: [UInt16], interfaces: NameSelection) {
    self.addresses = addresses
    self.ports = ports
    self.interfaces = interfaces
  }
}

/// The replies and port check results for a ``LinkProbeRequest``.
package struct LinkProbeResult: Sendable, Hashable {
  package struct Reply: Sendable, Hashable {
    package var address: IPAddress
    /// The name of the interface.
    package var interface: String
    package var macAddress: MACAddress
    /// The name of the peer that has this MAC address.
    package var peerName: String?
    package var delay: Duration
  }

  /// The names of the interfaces on which requests were sent.
  package var interfaces: [String] = []
  package var replies: [Reply] = []
  package var connections: [LinkProbe.Connection] = []
  /// The MAC address from which the last response to a SYN came.
  package var responder: MACAddress?

  package init() {}
}
