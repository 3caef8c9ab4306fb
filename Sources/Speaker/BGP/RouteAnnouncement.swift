package import NetworkAddresses

/// The source of routes: a Service.
package struct RouteSource: Sendable, Hashable, Comparable {
  package var namespace: String
  package var name: String

  package init(namespace: String, name: String) {
    self.namespace = namespace
    self.name = name
  }

  package static func < (left: Self, right: Self) -> Bool {
    (left.namespace, left.name) < (right.namespace, right.name)
  }
}

/// One prefix that a source announces, with attributes and peers.
///
/// Several sources, or one source several times, may name the same prefix. A peer then gets one route with the union of
/// their attributes: see ``AnnouncementAttributes/formUnion(_:)``.
package struct RouteAnnouncement: Sendable, Hashable {
  package var prefix: CIDRBlock
  package var attributes: AnnouncementAttributes
  package var peers: NameSelection

  package init(
    prefix: CIDRBlock, attributes: AnnouncementAttributes = AnnouncementAttributes(),
    peers: NameSelection = .all
  ) {
    self.prefix = prefix
    self.attributes = attributes
    self.peers = peers
  }
}

/// The attributes of a route that do not depend on the peer.
package struct AnnouncementAttributes: Sendable, Hashable {
  /// LOCAL_PREF on iBGP sessions, which always carry one; nil for 100.
  package var localPref: UInt32?
  /// MULTI_EXIT_DISC; nil sends none.
  package var multiExitDiscriminator: UInt32?
  /// The number of additional times that our AS number stands in the AS_PATH on eBGP sessions.
  package var asPathPrepend: Int
  /// Sorted, each once.
  package private(set) var communities: [BGPCommunity]
  /// Sorted, each once.
  package private(set) var extendedCommunities: [BGPExtendedCommunity]
  /// The relative capacity of this node, more than 0: the number of ready endpoints. All nodes send it, or none: routers
  /// ignore all weights when one next hop has none.
  package var linkBandwidth: Int?
  /// Asks routers to prefer other nodes before the withdrawal: with GRACEFUL_SHUTDOWN (RFC 8326), one more AS in the
  /// path on eBGP, and the lowest LOCAL_PREF on iBGP. Not all routers support each of them.
  package var isDraining: Bool

  package init(
    localPref: UInt32? = nil, multiExitDiscriminator: UInt32? = nil, asPathPrepend: Int = 0,
    communities: [BGPCommunity] = [], extendedCommunities: [BGPExtendedCommunity] = [],
    linkBandwidth: Int? = nil, isDraining: Bool = false
  ) {
    self.localPref = localPref
    self.multiExitDiscriminator = multiExitDiscriminator
    self.asPathPrepend = asPathPrepend
    self.communities = Set(communities).sorted()
    self.extendedCommunities = Set(extendedCommunities).sorted()
    self.linkBandwidth = linkBandwidth
    self.isDraining = isDraining
  }

  /// Merges the attributes of another source for the same prefix, independently of the order: all communities, and of
  /// the other attributes the values that routers prefer.
  package mutating func formUnion(_ other: Self) {
    localPref = [localPref, other.localPref].compactMap(\.self).max()
    multiExitDiscriminator = [multiExitDiscriminator, other.multiExitDiscriminator]
      .compactMap(\.self).min()
    asPathPrepend = min(asPathPrepend, other.asPathPrepend)
    communities = Set(communities).union(other.communities).sorted()
    extendedCommunities = Set(extendedCommunities).union(other.extendedCommunities).sorted()
    // Services with an address in common and endpoints on this node have the same endpoints.
    linkBandwidth = [linkBandwidth, other.linkBandwidth].compactMap(\.self).max()
    isDraining = isDraining && other.isDraining
  }
}
