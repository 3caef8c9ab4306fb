package import NetworkAddresses

/// Identifies the Service that a route belongs to.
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

/// A prefix that a source announces, with its attributes and the peers that receive it.
///
/// The same prefix may be announced by several sources, or several times by one source. A peer then receives a single
/// route with the merged attributes; see ``AnnouncementAttributes/formUnion(_:)``.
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
  /// The LOCAL_PREF, which is always sent on iBGP sessions. Nil means 100.
  package var localPref: UInt32?
  /// The MULTI_EXIT_DISC, or nil to omit the attribute.
  package var multiExitDiscriminator: UInt32?
  /// The number of extra times that the local ASN is prepended to the AS_PATH on eBGP sessions.
  package var asPathPrepend: Int
  /// The standard and large communities, sorted and without duplicates.
  package private(set) var communities: [BGPCommunity]
  /// The extended communities, sorted and without duplicates.
  package private(set) var extendedCommunities: [BGPExtendedCommunity]
  /// The relative capacity of this node, expressed as its number of ready endpoints (at least 1). Either all nodes
  /// or none must send this value, because routers ignore all weights if one next hop has no weight.
  package var linkBandwidth: Int?
  /// Whether to lower the route's preference before it is withdrawn.
  ///
  /// Draining adds GRACEFUL_SHUTDOWN (RFC 8326), prepends the ASN once more on eBGP, and sets the lowest LOCAL_PREF
  /// on iBGP. Several mechanisms are needed because routers differ in which ones they honor.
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

  /// Merges in another source's attributes for the same prefix. Communities are combined, and every other
  /// attribute takes the value that routers prefer. The order of merging does not matter.
  package mutating func formUnion(_ other: Self) {
    localPref = [localPref, other.localPref].compactMap(\.self).max()
    multiExitDiscriminator = [multiExitDiscriminator, other.multiExitDiscriminator]
      .compactMap(\.self).min()
    asPathPrepend = min(asPathPrepend, other.asPathPrepend)
    communities = Set(communities).union(other.communities).sorted()
    extendedCommunities = Set(extendedCommunities).union(other.extendedCommunities).sorted()
    // Take the maximum rather than the sum, because Services that share an address under the Local traffic policy have
    // the same endpoints.
    linkBandwidth = [linkBandwidth, other.linkBandwidth].compactMap(\.self).max()
    isDraining = isDraining && other.isDraining
  }
}
