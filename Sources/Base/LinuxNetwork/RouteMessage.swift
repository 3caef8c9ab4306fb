import CLinuxNetwork
package import NetworkAddresses

/// A message about links or addresses from a NETLINK_ROUTE socket (rtnetlink(7)).
///
/// Decoding never fails, even on malformed input. The decoder supports links, addresses and neighbors, for both
/// IPv4 and IPv6. Unsupported messages become ``Body/other(type:)``.
package struct RouteMessage: Hashable, Sendable {
  /// The sequence number of the request that this message responds to, or 0 in notifications.
  package var sequence: UInt32
  /// Whether the dump is inconsistent because the kernel's state changed during the dump (NLM_F_DUMP_INTR).
  package var isDumpInterrupted = false
  package var body: Body

  package enum Body: Hashable, Sendable {
    /// A link that appeared or changed. Its addresses arrive in separate messages.
    case link(NetworkInterface)
    case linkRemoved(index: Int32)
    case address(InterfaceAddress, interface: Int32)
    case addressRemoved(IPAddress, prefixLength: Int, interface: Int32)
    /// A neighbor cache entry that has a MAC address.
    case neighbor(NetworkNeighbor)
    /// The end of a dump.
    case done
    /// The response to a request: an errno, or 0 for an acknowledgment.
    case acknowledgment(code: Int32)
    case other(type: UInt16)
  }

  /// Decodes the messages in a datagram, stopping at the first message with an invalid length.
  package static func decode(_ datagram: RawSpan) -> [RouteMessage] {
    NetlinkHeader.decodeAll(in: datagram).map { header in
      RouteMessage(
        sequence: header.sequence, isDumpInterrupted: header.flags & UInt16(NLM_F_DUMP_INTR) != 0,
        body: .decode(type: header.type, payload: datagram.extracting(header.payloadRange))
          ?? .other(type: header.type))
    }
  }
}

extension RouteMessage.Body {
  /// Decodes the payload of a message. Returns nil if the type is unknown or the payload is malformed or irrelevant.
  static func decode(type: UInt16, payload: RawSpan) -> Self? {
    switch Int(type) {
    case Int(NLMSG_DONE): .done
    case Int(NLMSG_ERROR):
      // struct nlmsgerr: a negative errno or 0, then the header of the request.
      .acknowledgment(code: 0 &- Int32(truncatingIfNeeded: payload.hostUInt32(at: 0) ?? 0))
    case RTM_NEWLINK: decodeLink(payload).map(Self.link)
    case RTM_DELLINK: decodeLinkHeader(payload).map { .linkRemoved(index: $0.index) }
    case RTM_NEWADDR: decodeAddress(payload).map { .address($0.address, interface: $0.interface) }
    case RTM_DELADDR:
      decodeAddress(payload).map { entry, interface in
        .addressRemoved(entry.address, prefixLength: entry.prefixLength, interface: interface)
      }
    case RTM_NEWNEIGH: decodeNeighbor(payload).map(Self.neighbor)
    default: nil
    }
  }

  /// Decodes a struct ifinfomsg: family (1 byte), padding (1), type (2), index (4), flags (4) and change mask (4).
  ///
  /// Only messages with family AF_UNSPEC describe the link itself. In the same multicast groups, a bridge reports its
  /// ports with AF_BRIDGE (including RTM_DELLINK when a port is detached), and IPv6 reports its settings with AF_INET6.
  private static func decodeLinkHeader(_ payload: RawSpan) -> (index: Int32, flags: UInt32)? {
    guard payload.byteCount >= 16, payload.byte(at: 0) == 0,
      let index = payload.hostUInt32(at: 4), let flags = payload.hostUInt32(at: 8)
    else { return nil }
    return (Int32(truncatingIfNeeded: index), flags)
  }

  private static func decodeLink(_ payload: RawSpan) -> NetworkInterface? {
    let attributes = NetlinkAttributes(payload, from: 16)
    // Wireless events reuse RTM_NEWLINK and leave most attributes out.
    guard let header = decodeLinkHeader(payload), attributes[IFLA_WIRELESS] == nil,
      let name = attributes[IFLA_IFNAME]
    else { return nil }
    var link = NetworkInterface(
      index: header.index, name: payload.extracting(name).nulTerminatedString,
      flags: NetworkInterface.Flags(rawValue: header.flags), mtu: 0)
    if let range = attributes[IFLA_ADDRESS] {
      link.macAddress = MACAddress(bytes: payload.extracting(range).byteArray)
    }
    if let range = attributes[IFLA_MASTER],
      let master = payload.extracting(range).hostUInt32(at: 0), master != 0
    {
      link.master = Int32(truncatingIfNeeded: master)
    }
    if attributes[IFLA_LINK_NETNSID] == nil, let range = attributes[IFLA_LINK],
      let parent = payload.extracting(range).hostUInt32(at: 0), parent != 0
    {
      link.parent = Int32(truncatingIfNeeded: parent)
    }
    if let range = attributes[IFLA_MTU] {
      link.mtu = Int(payload.extracting(range).hostUInt32(at: 0) ?? 0)
    }
    if let range = attributes[IFLA_LINKINFO] {
      let information = payload.extracting(range)
      let nested = NetlinkAttributes(information, from: 0)
      link.kind = nested[IFLA_INFO_KIND].map {
        information.extracting($0).nulTerminatedString
      }
    }
    return link
  }

  /// Decodes a struct ifaddrmsg: family (1 byte), prefix length (1), flags (1), scope (1) and interface index (4).
  private static func decodeAddress(
    _ payload: RawSpan
  ) -> (address: InterfaceAddress, interface: Int32)? {
    guard payload.byteCount >= 8, let family = payload.byte(at: 0),
      let prefixLength = payload.byte(at: 1), let shortFlags = payload.byte(at: 2),
      let interface = payload.hostUInt32(at: 4)
    else { return nil }
    let attributes = NetlinkAttributes(payload, from: 8)
    // Prefer IFA_LOCAL, because on a point-to-point link IFA_ADDRESS is the peer's address.
    let local = attributes[IFA_LOCAL] ?? attributes[IFA_ADDRESS]
    guard let local, let address = IPAddress(bytes: payload.extracting(local).byteArray),
      address.family == (family == 2 ? .ipv4 : .ipv6), Int(prefixLength) <= address.family.bitWidth
    else { return nil }
    let flags = attributes[IFA_FLAGS].flatMap {
      payload.extracting($0).hostUInt32(at: 0)
    }
    // The values are RT_SCOPE_LINK and RT_SCOPE_HOST from linux/rtnetlink.h.
    let scope: InterfaceAddress.Scope =
      switch payload.byte(at: 3) {
      case 253: .link
      case 254: .host
      default: .global
      }
    return (
      InterfaceAddress(
        address: address, prefixLength: Int(prefixLength),
        flags: InterfaceAddress.Flags(rawValue: flags ?? UInt32(shortFlags)), scope: scope),
      Int32(truncatingIfNeeded: interface)
    )
  }

  /// Decodes a struct ndmsg: family (1 byte), padding (3), interface index (4), state (2), flags (1) and type (1).
  private static func decodeNeighbor(_ payload: RawSpan) -> NetworkNeighbor? {
    guard payload.byteCount >= 12, let interface = payload.hostUInt32(at: 4) else { return nil }
    let attributes = NetlinkAttributes(payload, from: 12)
    // Bridge FDB entries have no NDA_DST.
    guard let destination = attributes[NDA_DST], let link = attributes[NDA_LLADDR],
      let address = IPAddress(bytes: payload.extracting(destination).byteArray),
      let macAddress = MACAddress(bytes: payload.extracting(link).byteArray)
    else { return nil }
    return NetworkNeighbor(
      address: address, macAddress: macAddress,
      interfaceIndex: Int32(truncatingIfNeeded: interface))
  }
}
