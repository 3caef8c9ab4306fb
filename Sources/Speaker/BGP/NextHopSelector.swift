package import NetworkAddresses

/// An address of this node, with the properties that affect next-hop selection.
package struct LocalAddress: Sendable, Hashable {
  package var address: IPAddress
  package var prefixLength: Int
  /// The name of the interface that has the address.
  package var interface: String
  /// Whether the address is usable: not tentative, deprecated or a duplicate.
  package var isUsable: Bool
  /// Whether the address is a secondary address in its subnet or a temporary IPv6 address.
  package var isSecondary: Bool
  /// Whether the address has a limited lifetime because a DHCP server or a router assigned it.
  package var isLeased: Bool

  package init(
    _ address: IPAddress, prefixLength: Int, interface: String, isUsable: Bool = true,
    isSecondary: Bool = false, isLeased: Bool = false
  ) {
    self.address = address
    self.prefixLength = prefixLength
    self.interface = interface
    self.isUsable = isUsable
    self.isSecondary = isSecondary
    self.isLeased = isLeased
  }

  fileprivate func subnetContains(_ other: IPAddress) -> Bool {
    CIDRBlock(address, prefixLength: prefixLength)?.contains(other) == true
  }
}

/// This node's fixed addresses, and the pool ranges whose addresses may move between nodes.
package struct NodeAndPoolAddresses: Sendable, Hashable {
  /// The addresses in the Node object, which never move to another node.
  package var nodeAddresses: Set<IPAddress>
  /// The ranges of the address pools. An address in these ranges can move to any node.
  package var poolRanges: [AddressRange]

  package init(nodeAddresses: Set<IPAddress> = [], poolRanges: [AddressRange] = []) {
    self.nodeAddresses = nodeAddresses
    self.poolRanges = poolRanges
  }
}

/// This node's outgoing link to a peer.
package struct PeerLink: Sendable, Hashable {
  package enum Distance: Sendable, Hashable {
    /// The peer runs on this node.
    case sameNode
    case onLink
    /// The peer is reached through other routers.
    case remote
  }

  /// The name of the interface.
  package var interface: String
  package var distance: Distance

  package init(interface: String, distance: Distance) {
    self.interface = interface
    self.distance = distance
  }
}

/// Selects the next hops for a peer.
///
/// For the session's own address family, the next hop is normally the session's local address, because the peer can
/// reach it. For the other family, the next hop is an address on the peer-facing link or on the session's source
/// interface. In many routed networks, the source interface is a loopback interface.
///
/// | Never selected | Reason |
/// |---|---|
/// | 127.0.0.0/8, ::1 | every host has them |
/// | tentative, deprecated, in use by another host | they may disappear, or never become valid |
/// | Service addresses, secondary addresses, unleased /32 or /128 on the peer's link | they may move to another node |
///
/// The addresses of the Node object are always allowed.
package struct NextHopSelector: Sendable {
  package var local: IPAddress
  package var remote: IPAddress
  package var link: PeerLink
  package var addresses: [LocalAddress]
  package var nodeAndPoolAddresses: NodeAndPoolAddresses
  /// Whether the user configured ``local`` as the source address.
  package var isSourceAddressConfigured: Bool

  package init(
    from local: IPAddress, to remote: IPAddress, over link: PeerLink,
    among addresses: [LocalAddress],
    _ nodeAndPoolAddresses: NodeAndPoolAddresses = NodeAndPoolAddresses(),
    isSourceAddressConfigured: Bool = false
  ) {
    self.local = local
    self.remote = remote
    self.link = link
    self.addresses = addresses
    self.nodeAndPoolAddresses = nodeAndPoolAddresses
    self.isSourceAddressConfigured = isSourceAddressConfigured
  }

  /// Returns the next hop for a family, or nil if there is none.
  ///
  /// - Parameter current: The previous choice, which is kept unless a better candidate exists.
  package func address(for family: AddressFamily, current: IPAddress? = nil) -> IPAddress? {
    if family == local.family, isLocalAddressEligible { return local }
    let sessionInterfaces = Set(addresses.filter { $0.address == local }.map(\.interface))
    let ranked = addresses.compactMap { candidate -> (Int, Int, Int, Int, IPAddress)? in
      guard candidate.address.family == family, let addressOrder = addressRank(of: candidate),
        let interfaceOrder = interfaceRank(of: candidate, sessionInterfaces: sessionInterfaces)
      else { return nil }
      let subnetOrder = candidate.subnetContains(remote) ? 0 : 1
      let changeOrder = candidate.address == current ? 0 : 1
      // On-link routers accept only a next hop on that link. Remote routers have a route to the session's address.
      return link.distance == .onLink
        ? (interfaceOrder, subnetOrder, addressOrder, changeOrder, candidate.address)
        : (addressOrder, interfaceOrder, 0, changeOrder, candidate.address)
    }
    // Fall back to the session's local address, which the peer can always reach.
    return ranked.min { $0 < $1 }?.4
      ?? (family == local.family && !local.isLoopback ? local : nil)
  }

  /// The link-local next hop for an on-link peer, or nil if there is no unambiguous choice. Guessing would be unsafe
  /// because routers use this address without validating it.
  package var linkLocal: IPv6Address? {
    guard link.distance == .onLink else { return nil }
    if case .v6(let address) = local, address.isLinkLocal { return address }
    let found = addresses.compactMap { candidate -> IPv6Address? in
      guard candidate.interface == link.interface, candidate.isUsable, candidate.prefixLength < 128,
        case .v6(let address) = candidate.address, address.isLinkLocal
      else { return nil }
      return address
    }
    return found.count == 1 ? found.first : nil
  }

  private var isLocalAddressEligible: Bool {
    guard !local.isLoopback else { return false }
    if isSourceAddressConfigured || local.isLinkLocal { return true }
    guard let candidate = addresses.first(where: { $0.address == local }) else { return false }
    // If the kernel chose a source address that is not on the peer's link, assume that the choice is intentional.
    return candidate.interface != link.interface || addressRank(of: candidate) != nil
  }

  /// Ranks an address, with 0 as the best. Returns nil for an address that must not be a next hop.
  private func addressRank(of candidate: LocalAddress) -> Int? {
    let address = candidate.address
    guard candidate.isUsable, !address.isLoopback, !address.isLinkLocal else { return nil }
    if nodeAndPoolAddresses.nodeAddresses.contains(address) { return 0 }
    guard !candidate.isSecondary,
      !nodeAndPoolAddresses.poolRanges.contains(where: { $0.contains(address) })
    else {
      return nil
    }
    if candidate.prefixLength < address.family.bitWidth || candidate.isLeased { return 1 }
    return candidate.interface == link.interface ? nil : 2
  }

  /// Ranks the interface of an address, with 0 as the best. Returns nil if the interface is unrelated to the peer.
  ///
  /// - Parameter sessionInterfaces: The interfaces that have the session's local address.
  private func interfaceRank(of candidate: LocalAddress, sessionInterfaces: Set<String>) -> Int? {
    let isOnPath = candidate.interface == link.interface
    let hasSessionAddress = sessionInterfaces.contains(candidate.interface)
    switch link.distance {
    case .onLink: return isOnPath ? 0 : hasSessionAddress ? 1 : nil
    case .remote: return hasSessionAddress ? 0 : isOnPath ? 1 : nil
    // The peer is on this node, so no interface is closer than another.
    case .sameNode: return nodeAndPoolAddresses.nodeAddresses.contains(candidate.address) ? 0 : nil
    }
  }
}

extension ConnectionAddresses {
  /// Creates the addresses of a connection from a next-hop selection.
  ///
  /// - Parameter old: The previous result, from before this node's addresses changed.
  package init(_ selector: NextHopSelector, since old: Self? = nil) {
    self.init(local: selector.local, remote: selector.remote)
    linkLocal = selector.linkLocal
    for family in AddressFamily.allCases {
      let address = selector.address(for: family, current: old?.nextHop(for: family))
      switch address {
      case .v4(let address)?: ipv4 = address
      case .v6(let address)?: ipv6 = address
      case nil: break
      }
      if family == local.family { nextHop = address }
    }
  }

  private func nextHop(for family: AddressFamily) -> IPAddress? {
    switch family {
    case .ipv4: ipv4.map { .v4($0) }
    case .ipv6: ipv6.map { .v6($0) }
    }
  }
}
