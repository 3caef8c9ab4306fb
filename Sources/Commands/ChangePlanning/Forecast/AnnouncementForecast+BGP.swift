import Announcement
import ClusterConfiguration
import ClusterModel
import KubernetesAPI
import NetworkAddresses

extension AnnouncementForecast {
  /// The effect of the change on the routes of all Services that have the same constraints.
  enum RouteChange {
    /// No node would advertise the addresses of a family. The text has the reasons in parentheses, or is empty.
    case unadvertised(AddressFamily, reasons: String)
    /// The outcome, and the peers that would lose a route although others keep it.
    case outcome(Outcome, lostPeers: Set<String> = [])
  }

  /// The addresses of one family that one node advertises to one peer.
  private struct Route {
    var node: String
    var peer: SessionIndex.Peer
    var family: AddressFamily
    var advertisements: [ConfiguredBGPAdvertisement]

    /// Returns whether a router's filters that accept `other` also accept this route. They typically check the length of
    /// the prefix and require communities.
    func passesFilters(of other: Route) -> Bool {
      other.advertisements.allSatisfy { old in
        advertisements.contains { new in
          new.aggregationLength(for: family) == old.aggregationLength(for: family)
            && old.communities.allSatisfy(new.communities.contains)
            && new.communities.filter(\.restrictsRoute).allSatisfy(old.communities.contains)
            && old.extendedCommunities.allSatisfy(new.extendedCommunities.contains)
        }
      }
    }
  }

  /// Routes that can be looked up by their router.
  private struct RouteTable {
    private let byName: [String: [Route]]
    private let byRouter: [Int: [Route]]

    init(_ routes: [Route]) {
      byName = Dictionary(grouping: routes, by: \.peer.name)
      byRouter = Dictionary(grouping: routes, by: \.peer.router)
    }

    /// Returns the routes to the router of a peer, even if its BGPPeer has been renamed or edited.
    func routes(to peer: SessionIndex.Peer) -> [Route] {
      byName[peer.name, default: []]
        + byRouter[peer.router, default: []].filter { $0.peer.name != peer.name }
    }
  }

  /// The routes of a Service.
  private struct Routing {
    var families: [AddressFamily]
    var routes: [Route]
    /// The reasons why there is no route at all, in parentheses. Otherwise, it is empty.
    var reasons: String

    /// The first family that no node advertises.
    var unadvertisedFamily: AddressFamily? {
      families.first { family in !routes.contains { $0.family == family } }
    }
  }

  /// Returns the outcome, and the peers that would lose a route although others keep it.
  func bgpOutcome(of service: Service) -> (outcome: Outcome, lostPeers: Set<String>) {
    let key = [before, after].map { side -> BGPConstraints? in
      let snapshot = snapshot(of: service, in: side)
      let eligible = try? snapshot.eligibility.get()
      return eligible.map { BGPConstraints($0, snapshot.endpoints, side.view) }
    }
    let change = routeChanges[key] ?? routeChange(of: service)
    routeChanges[key] = change
    switch change {
    case .outcome(let outcome, let lostPeers): return (outcome, lostPeers)
    case .unadvertised(let family, let reasons):
      let eligible = try? snapshot(of: service, in: after).eligibility.get()
      let address = eligible?.addresses.first { $0.family == family }.map { "\($0)" }
      return (.broken("no node would advertise \(address ?? "it") to a BGP peer\(reasons)"), [])
    }
  }

  private func routeChange(of service: Service) -> RouteChange {
    let old = routing(of: service, in: before, sessions.before)
    let working = old?.routes.filter { session(of: $0) != .down } ?? []
    guard let new = routing(of: service, in: after, sessions.after) else {
      return .outcome(working.isEmpty ? .unused : .ended)
    }
    // A temporary failure, such as a dead node, must not hide a lasting one.
    if let family = new.unadvertisedFamily,
      family != old?.unadvertisedFamily || new.reasons != old?.reasons
    {
      return .unadvertised(family, reasons: new.reasons)
    }
    guard old == nil || !working.isEmpty else { return .outcome(.unused) }
    guard old != nil else {
      // An addition endangers nothing, so only a known failure counts.
      return .outcome(failures(of: new.routes).first ?? .unused)
    }
    var outcomes: [Outcome] = []
    var lostPeers: Set<String> = []
    for (family, current) in working.groups(by: \.family) {
      let next = new.routes.filter { $0.family == family }
      guard !next.isEmpty else { return .unadvertised(family, reasons: new.reasons) }
      outcomes += failures(of: next, newTo: current)
      let (currentTable, nextTable) = (RouteTable(current), RouteTable(next))
      var lost: [SessionIndex.Peer] = []
      for (_, routes) in current.groups(by: \.peer.name) {
        let successors = nextTable.routes(to: routes[0].peer)
        let successorsByNode = Dictionary(grouping: successors, by: \.node)
        let isUnchanged = routes.allSatisfy { route in
          successorsByNode[route.node, default: []].contains {
            $0.peer.settings == route.peer.settings && $0.passesFilters(of: route)
          }
        }
        if successors.isEmpty {
          lost.append(routes[0].peer)
        } else if !isUnchanged {
          outcomes.append(outcome(ofRelyingOn: successors, insteadOf: RouteTable(routes)))
        }
      }
      lostPeers.formUnion(lost.map(\.name))
      // Only a router in the same network can be expected to serve the same clients.
      let nextByNetwork = Dictionary(grouping: next, by: \.peer.network)
      for (network, peers) in lost.groups(by: \.network) {
        let spares = nextByNetwork[network, default: []]
        outcomes.append(
          spares.isEmpty
            ? .unverified(
              "\(peers[0].name) would lose the route, and no other peer in its AS would have it")
            : outcome(ofRelyingOn: spares, insteadOf: currentTable))
      }
    }
    return .outcome(outcomes.worst, lostPeers: lostPeers)
  }

  private func routing(of service: Service, in side: Side, _ peers: SessionIndex.Peers) -> Routing?
  {
    guard let eligible = try? snapshot(of: service, in: side).eligibility.get() else { return nil }
    let service = side.changedServices[service.namespacedName] ?? service
    let advertisements = eligible.pool.bgpAdvertisements(selecting: service)
    guard !advertisements.isEmpty else { return nil }
    let eligibility = BGPEligibility(
      of: service, endpoints(of: service), in: side.cluster, side.view, peers: peers.selection)
    let families = eligible.addresses.groups(by: \.family).map(\.cause)
    var routes: [Route] = []
    for (node, names) in eligibility.peersByNode.sorted(by: { $0.key < $1.key }) {
      let labels = side.view.nodes[node]?.labels ?? [:]
      for peer in peers.selection[node] where names.contains(peer.name) {
        guard let indexed = peers.byName[peer.name] else { continue }
        let applicable = advertisements.filter {
          $0.selectsNode(labels: labels) && $0.selectsPeer(peer.name)
        }
        routes += families.filter { peer.families.contains($0) }.map {
          Route(node: node, peer: indexed, family: $0, advertisements: applicable)
        }
      }
    }
    let reasons =
      routes.isEmpty ? Self.text(of: eligibility.withholdReasons.mapValues(\.descriptor)) : ""
    return Routing(
      families: families, routes: routes, reasons: reasons.isEmpty ? "" : " (\(reasons))")
  }

  private func session(of route: Route) -> SessionIndex.State? {
    sessions.state(from: route.node, to: route.peer)
  }

  /// Returns the failures that are known in advance: all sessions are down, or a faulty node starts to attract traffic.
  private func failures(of routes: [Route], newTo current: [Route] = []) -> [Outcome] {
    if let route = routes.first, routes.allSatisfy({ session(of: $0) == .down }) {
      return [
        .broken(
          "it would depend on the session from \(route.node) to \(route.peer.name), which is down")
      ]
    }
    let added = Set(routes.map(\.node)).subtracting(current.map(\.node))
    return added.sorted().map(outcome(ofMovingTo:)).filter(\.isBroken)
  }

  /// Returns whether at least one of the routes is known to work.
  private func outcome(ofRelyingOn routes: [Route], insteadOf current: RouteTable) -> Outcome {
    var outcomes: [Outcome] = []
    for route in routes where outcomes.last != .safe {
      outcomes.append(outcome(ofRelyingOn: route, insteadOf: current))
    }
    return outcomes.best ?? .safe
  }

  private func outcome(ofRelyingOn route: Route, insteadOf current: RouteTable) -> Outcome {
    let prefix = "it would depend on the session from \(route.node) to \(route.peer.name)"
    switch session(of: route) {
    case nil: return .unverified("\(prefix), which would be new or have other settings")
    case .down: return .broken("\(prefix), which is down")
    case .unknown: return .unverified("\(prefix), which is not known to be established")
    case .established:
      return current.routes(to: route.peer).contains(where: route.passesFilters)
        ? outcome(ofMovingTo: route.node)
        : .unverified("\(route.peer.name) would get a route that its filters may reject")
    }
  }
}

extension BGPCommunity {
  /// Whether routers commonly drop or confine a route with this community, such as NO_EXPORT (RFC 1997) or BLACKHOLE
  /// (RFC 7999).
  fileprivate var restrictsRoute: Bool {
    switch self {
    case .standard(let first, let second): first == 65_535 || second == 666
    case .large: false
    }
  }
}
