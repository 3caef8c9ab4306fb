import BGPMessages
package import NetworkAddresses

/// A route that this speaker has advertised to a peer, in a form suitable for display.
package struct AnnouncedRoute: Sendable, Hashable {
  package var prefix: CIDRBlock
  package var nextHop: IPAddress?
  /// The LOCAL_PREF, which is set only on iBGP sessions.
  package var localPref: UInt32?
  package var communities: [BGPCommunity]
  /// The Services that the route belongs to, sorted.
  package var sources: [RouteSource]

  package init(
    prefix: CIDRBlock, nextHop: IPAddress?, localPref: UInt32? = nil,
    communities: [BGPCommunity] = [], sources: [RouteSource] = []
  ) {
    self.prefix = prefix
    self.nextHop = nextHop
    self.localPref = localPref
    self.communities = communities
    self.sources = sources
  }
}

extension Peer {
  /// Returns the routes advertised to the peer, sorted by prefix.
  ///
  /// - Parameter sources: The sources that requested each route, keyed by route table slot.
  func announcedRoutes(
    _ table: RouteTable, sources: [RouteTable.Slot: [RouteSource]]
  ) -> [AnnouncedRoute] {
    guard let export else { return [] }
    return (0..<RouteTable.Slot(table.slotCount)).compactMap { slot -> AnnouncedRoute? in
      guard let prefix = table.prefix(of: slot),
        let attributes = rib.attributes(of: slot).flatMap({ table.attributes($0) })
      else { return nil }
      let path = export.pathAttributes(attributes)
      return AnnouncedRoute(
        prefix: prefix, nextHop: export.nextHop(for: prefix.family)?.address,
        localPref: path.localPref, communities: path.communities, sources: sources[slot] ?? [])
    }.sorted { $0.prefix < $1.prefix }
  }
}

extension NextHop {
  fileprivate var address: IPAddress {
    switch self {
    case .ipv4(let address): .v4(address)
    case .ipv6(let address, _): .v6(address)
    }
  }
}
