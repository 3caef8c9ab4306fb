package import Announcement
import Layer2
package import NetworkAddresses

/// A TCP reset that a node sends to the next node on a subnet, in the same way as it would forward a packet.
///
/// The receiver's nftables table counts and drops the probe. The probe does not reach that table if the network drops
/// it, or if a service proxy such as Cilium translates Service traffic before netfilter. The source address belongs to
/// no node, like that of a forwarded packet, so an anti-spoofing filter drops both.
package struct HandoverProbe: Sendable, Hashable {
  /// The source port. Clients do not use it, so the probe matches no connection.
  package static let sourcePort: UInt16 = 1

  /// The receiver's address on the subnet.
  package let nextHop: IPAddress
  /// The IP packet, which is addressed to a Service.
  package let packet: [UInt8]

  package init(via nextHop: IPAddress, to service: IPAddress, port: UInt16) {
    self.nextHop = nextHop
    packet = .tcpReset(
      from: (Self.source(in: service.family), Self.sourcePort), to: (service, port))
  }

  /// Returns the source address: the IPv4 dummy address 192.0.0.8 (RFC 7600), or `100::1` from the discard-only block
  /// (RFC 6666).
  package static func source(in family: AddressFamily) -> IPAddress {
    family == .ipv4
      ? .v4(IPv4Address(rawValue: 0xc000_0008)) : .v6(IPv6Address(rawValue: 0x100 << 112 | 1))
  }
}

/// The probes that a node sends and receives.
package struct HandoverProbes: Sendable, Hashable {
  package var sent: [HandoverProbe] = []
  /// Those of ``sent`` whose receiver has not verified its link.
  package var awaited: Set<HandoverProbe> = []
  /// The destination of the probes that arrive on each link.
  package var destinations: [LinkAddress: IPAddress] = [:]
  /// The node that probes each link. A node that is alone in a subnet has no entry for it.
  package var senders: [LinkAddress: String] = [:]

  package init() {}
}
