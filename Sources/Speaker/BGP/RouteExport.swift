import BGPMessages
package import NetworkAddresses

/// The addresses of both ends of a connection, and the next hops that this node can use on it.
package struct ConnectionAddresses: Sendable, Hashable {
  package var local: IPAddress
  package var remote: IPAddress
  /// The next hop for the connection's own family, usually ``local``. Nil if this node has none.
  package var nextHop: IPAddress?
  /// The IPv4 next hop on an IPv6 connection, or nil if there is none.
  package var ipv4: IPv4Address?
  /// The global IPv6 next hop on an IPv4 connection, or nil if there is none.
  package var ipv6: IPv6Address?
  /// The link-local address of the interface, if the peer is on the same link; nil otherwise.
  package var linkLocal: IPv6Address?

  package init(
    local: IPAddress, remote: IPAddress, ipv4: IPv4Address? = nil, ipv6: IPv6Address? = nil,
    linkLocal: IPv6Address? = nil
  ) {
    self.local = local
    self.remote = remote
    nextHop = local
    self.ipv4 = ipv4
    self.ipv6 = ipv6
    self.linkLocal = linkLocal
  }

  var isOverIPv6: Bool { remote.family == .ipv6 }
}

/// Determines the next hops and path attributes of the routes sent to one peer.
struct RouteExport: Sendable, Hashable {
  let localAS: ASNumber
  let isInternal: Bool
  private var nextHopForIPv4: NextHop?
  private var nextHopForIPv6: NextHop?

  /// GRACEFUL_SHUTDOWN (RFC 8326 §2).
  private static let gracefulShutdown = BGPCommunity.standard(65535, 0)
  /// The bandwidth per endpoint, in bytes per second. It equals 1 Mbit/s so that routers display round numbers.
  private static let bandwidthPerEndpoint: Float = 125_000

  init(_ negotiated: NegotiatedParameters, localAS: ASNumber, addresses: ConnectionAddresses) {
    self.localAS = localAS
    isInternal = negotiated.isInternal
    for family in negotiated.families {
      switch family {
      case .ipv4: nextHopForIPv4 = Self.ipv4NextHop(addresses, negotiated)
      case .ipv6: nextHopForIPv6 = Self.ipv6NextHop(addresses)
      }
    }
  }

  private static func ipv4NextHop(
    _ addresses: ConnectionAddresses, _ negotiated: NegotiatedParameters
  ) -> NextHop? {
    if addresses.local.family == .ipv4 {
      guard case .v4(let address)? = addresses.nextHop else { return nil }
      return .ipv4(address)
    }
    if negotiated.hasExtendedNextHop { return ipv6NextHop(addresses) }
    return addresses.ipv4.map { .ipv4($0) }
  }

  /// Returns the IPv6 next hop (RFC 2545 §3). Only an on-link peer gets the link-local address, because some routers
  /// use it without validating it.
  private static func ipv6NextHop(_ addresses: ConnectionAddresses) -> NextHop? {
    guard addresses.local.family == .ipv6 else {
      return addresses.ipv6.map { .ipv6($0, linkLocal: addresses.linkLocal) }
    }
    guard case .v6(let address)? = addresses.nextHop else { return nil }
    // On an unnumbered link, send only the link-local address. Some routers would use a global next hop even though
    // they have no route to it.
    return .ipv6(address, linkLocal: address.isLinkLocal ? address : addresses.linkLocal)
  }

  func nextHop(for family: AddressFamily) -> NextHop? {
    switch family {
    case .ipv4: nextHopForIPv4
    case .ipv6: nextHopForIPv6
    }
  }

  /// The families whose routes can be announced.
  var families: Set<AddressFamily> {
    Set(AddressFamily.allCases.filter { nextHop(for: $0) != nil })
  }

  /// Returns whether prefixes go in the UPDATE's NLRI and Withdrawn Routes fields rather than in a multiprotocol
  /// attribute. IPv4 uses these fields unless its next hop is an IPv6 address, so IPv4 withdrawals also use them
  /// when there is no next hop.
  func usesNLRIField(for family: AddressFamily) -> Bool {
    guard family == .ipv4 else { return false }
    if case .ipv6? = nextHop(for: family) { return false }
    return true
  }

  /// Encodes the routes of a group. Returns false, and writes nothing, if the family has no next hop or the attributes
  /// leave no room for a prefix.
  func write(
    _ group: AdjRIBOut.Batch.Group, of table: RouteTable, to packer: inout UpdatePacker
  ) -> Bool {
    guard let nextHop = nextHop(for: group.family),
      let attributes = table.attributes(group.attributes)
    else { return false }
    return packer.announce(
      group.prefixes, of: group.family, attributes: pathAttributes(attributes), nextHop: nextHop)
  }

  func pathAttributes(_ attributes: AnnouncementAttributes) -> PathAttributes {
    var communities = attributes.communities
    if attributes.isDraining, !communities.contains(Self.gracefulShutdown) {
      communities.append(Self.gracefulShutdown)
    }
    var extendedCommunities = attributes.extendedCommunities
    if let bandwidth = attributes.linkBandwidth {
      extendedCommunities.append(
        .linkBandwidth(Float(bandwidth) * Self.bandwidthPerEndpoint, asNumber: localAS))
    }
    // RFC 4271 §5.1.2: the AS_PATH is empty on iBGP sessions. If it contained our ASN, the peer would detect a loop.
    let pathLength = isInternal ? 0 : 1 + attributes.asPathPrepend + (attributes.isDraining ? 1 : 0)
    return PathAttributes(
      asPath: ASPath(sequence: Array(repeating: localAS, count: pathLength)),
      multiExitDiscriminator: attributes.multiExitDiscriminator,
      // Some routers reset an iBGP session if a route has no LOCAL_PREF.
      localPref: isInternal ? (attributes.isDraining ? 0 : attributes.localPref ?? 100) : nil,
      communities: communities, extendedCommunities: extendedCommunities)
  }
}
