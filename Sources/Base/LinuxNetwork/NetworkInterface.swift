import Glibc
package import NetworkAddresses

/// A network interface and its addresses, as reported by rtnetlink.
package struct NetworkInterface: Hashable, Sendable {
  /// The interface index, which is positive and unique within the network namespace while the interface exists.
  package var index: Int32
  package var name: String
  /// The MAC address, or nil if the link has no 48-bit address. It is all zeros for the loopback interface.
  package var macAddress: MACAddress?
  package var flags: Flags
  /// The index of the bridge, bond or VRF that this interface belongs to.
  package var master: Int32?
  /// The index of the interface that a VLAN or a macvlan is built on, or of the peer of a veth. Nil if there is no such
  /// interface in the same network namespace.
  package var parent: Int32?
  /// The MTU in bytes, excluding the link-layer header.
  package var mtu: Int
  /// The type of a virtual link, such as `veth`, `bridge`, `vlan`, `bond` or `vrf`.
  package var kind: String?
  /// The interface's IPv4 addresses in the kernel's order, followed by its IPv6 addresses in ascending order.
  /// Empty if the interface ``belongsToServiceProxy``.
  package var addresses: [InterfaceAddress]

  package init(
    index: Int32, name: String, macAddress: MACAddress? = nil, flags: Flags = [],
    master: Int32? = nil, mtu: Int = 1500, kind: String? = nil, addresses: [InterfaceAddress] = []
  ) {
    self.index = index
    self.name = name
    self.macAddress = macAddress
    self.flags = flags
    self.master = master
    self.mtu = mtu
    self.kind = kind
    self.addresses = addresses
  }

  /// The `IFF_*` flags from linux/if.h.
  package struct Flags: OptionSet, Hashable, Sendable {
    package let rawValue: UInt32

    package init(rawValue: UInt32) {
      self.rawValue = rawValue
    }

    /// Administratively up.
    package static let up = Flags(rawValue: 0x1)
    package static let broadcast = Flags(rawValue: 0x2)
    package static let loopback = Flags(rawValue: 0x8)
    /// The interface is up and has a carrier.
    package static let running = Flags(rawValue: 0x40)
    package static let noARP = Flags(rawValue: 0x80)
    package static let multicast = Flags(rawValue: 0x1000)
  }

  /// Returns the index of the interface that currently has this name in the calling thread's network namespace.
  package static func index(of name: String) -> Int32? {
    let index = if_nametoindex(name)
    return index == 0 ? nil : Int32(truncatingIfNeeded: index)
  }

  /// Whether this is the dummy interface to which kube-proxy in IPVS mode, or kube-router, assigns the address of every
  /// Service.
  package var belongsToServiceProxy: Bool { name == "kube-ipvs0" || name == "kube-dummy-if" }

  /// The first IPv6 link-local address that the host may use.
  package var linkLocalAddress: IPv6Address? {
    for candidate in addresses where candidate.isUsable {
      if case .v6(let address) = candidate.address, address.isLinkLocal { return address }
    }
    return nil
  }
}
