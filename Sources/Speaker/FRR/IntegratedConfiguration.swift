package import BGP
package import ClusterConfiguration
package import NetworkAddresses

/// The complete FRR configuration for one node. The node's `frr.conf` is generated from this value.
///
/// ```
/// peers of the node ──────┐
/// announced routes ───────┼─▶ IntegratedConfiguration ──▶ text ──▶ FRR
/// extras ─────────────────┘        problems: peers that conflict on this node
/// ```
///
/// Each route has a tag that identifies its ``RouteClass``, and each neighbor's outbound route map sets the
/// attributes for each class. Adding or removing a route is therefore a one-line change that takes effect
/// immediately. Prefix lists would be slower: with a thousand Services, FRR takes a second per line and applies
/// changes only after a timer expires.
package struct IntegratedConfiguration: Sendable, Hashable {
  package enum LogLevel: String, Sendable, Hashable, CaseIterable {
    case debugging, informational, warnings, errors, emergencies
  }

  /// The component that consumes the configuration.
  package enum Consumer: Sendable, Hashable {
    /// FRR in the speaker's Pod.
    case frr
    /// frr-k8s, which supports slightly fewer features.
    case frrK8s
  }

  package let hostname: String
  package let logLevel: LogLevel
  /// The BGP instances, sorted by VRF with the default VRF first.
  let routers: [BGPInstance]
  /// The BFD profiles that the peers use, sorted by name.
  let bfdProfiles: [ConfiguredBFDProfile]
  /// Extra configuration from the user, included verbatim.
  let extras: String
  /// The previous speaker's configuration, if parts of it may still be needed.
  let inherited: InheritedConfiguration?
  /// The problems that caused peers to be excluded from the configuration.
  package let problems: [ConfigurationProblem]

  /// Builds the configuration for a node.
  ///
  /// - Parameters:
  ///   - peers: The node's peers in order of precedence. If two peers conflict in FRR, the first is kept.
  ///   - identifier: The router ID for VRFs whose peers do not specify one. If nil, FRR chooses the ID.
  ///   - announcements: The node's announcements, in any order.
  package init(
    hostname: String, logLevel: LogLevel = .informational, peers: [ConfiguredPeer],
    identifier: IPv4Address? = nil, announcements: [RouteAnnouncement], extras: String = "",
    inherited: InheritedConfiguration? = nil
  ) {
    self.hostname = hostname
    self.logLevel = logLevel
    self.extras = extras
    var problems: [ConfigurationProblem] = []
    var accepted: [ConfiguredPeer] = []
    for peer in peers {
      guard let error = peer.frrConflict(with: accepted) else {
        accepted.append(peer)
        continue
      }
      problems.append(
        ConfigurationProblem(
          object: peer.source, error: error, consequence: .excluded, affectsPools: false))
    }
    self.problems = problems
    let routes = Self.routes(announcements)
    let tagsByClass = RouteClass.tags(for: Set(routes.map { $0.routeClass }))
    self.inherited = inherited.map { inherited in
      var inherited = inherited
      for route in routes { inherited.currentTags[route.prefix] = tagsByClass[route.routeClass] }
      return inherited
    }
    routers = Dictionary(grouping: accepted, by: \.vrf).map { vrf, peers in
      BGPInstance(
        vrf: vrf, peers: peers, identifier: identifier, routes: routes, tagsByClass: tagsByClass)
    }.sorted { $0.vrf < $1.vrf }
    let profiles = accepted.compactMap(\.bfdProfile).map { ($0.name, $0) }
    bfdProfiles = Dictionary(profiles) { first, _ in first }.values.sorted { $0.name < $1.name }
  }

  /// Returns one entry per distinct prefix, sorted by prefix.
  private static func routes(
    _ announcements: [RouteAnnouncement]
  ) -> [(prefix: CIDRBlock, routeClass: RouteClass)] {
    var terms: [CIDRBlock: Set<RouteClass.Term>] = [:]
    for announcement in announcements {
      terms[announcement.prefix, default: []].insert(RouteClass.Term(announcement))
    }
    return terms.map { (prefix: $0.key, routeClass: RouteClass($0.value)) }
      .sorted { $0.prefix < $1.prefix }
  }
}

/// An FRR BGP instance (a `router bgp` block). There is one per VRF.
struct BGPInstance: Sendable, Hashable {
  struct Route: Sendable, Hashable {
    var prefix: CIDRBlock
    /// The tag of the route's ``RouteClass``.
    var tag: Int
  }

  /// The attributes that a neighbor's outbound route map sets on routes with a given tag.
  struct Filter: Sendable, Hashable {
    var tag: Int
    var attributes: AnnouncementAttributes
  }

  struct Neighbor: Sendable, Hashable {
    var peer: ConfiguredPeer
    /// The outbound filters, sorted by tag.
    var filters: [Filter]
  }

  /// The VRF, or an empty string for the default VRF.
  let vrf: String
  let asn: UInt32
  let routerID: IPv4Address?
  /// The neighbors, sorted by `frrIdentifier`.
  let neighbors: [Neighbor]
  /// The routes that are advertised to at least one neighbor, sorted by prefix.
  let routes: [Route]

  init(
    vrf: String, peers: [ConfiguredPeer], identifier: IPv4Address?,
    routes: [(prefix: CIDRBlock, routeClass: RouteClass)], tagsByClass: [RouteClass: Int]
  ) {
    self.vrf = vrf
    asn = peers.first?.myASN ?? 0
    routerID = peers.lazy.compactMap(\.routerID).first ?? identifier
    neighbors = peers.sorted { $0.frrIdentifier < $1.frrIdentifier }.map { peer in
      let filters = tagsByClass.compactMap { routeClass, tag in
        routeClass.attributes(for: peer.name).map { Filter(tag: tag, attributes: $0) }
      }
      return Neighbor(peer: peer, filters: filters.sorted { $0.tag < $1.tag })
    }
    let usedTags = Set(neighbors.flatMap { $0.filters.map(\.tag) })
    self.routes = routes.compactMap { route in
      tagsByClass[route.routeClass].flatMap {
        usedTags.contains($0) ? Route(prefix: route.prefix, tag: $0) : nil
      }
    }
  }

  /// The tags that this router's routes use.
  var tags: Set<Int> { Set(routes.map(\.tag)) }
}
