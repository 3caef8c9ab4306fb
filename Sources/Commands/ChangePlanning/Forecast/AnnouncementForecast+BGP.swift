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
    /// The communities by prefix length. A router's policy can drop a route for either, and the plan does not know it.
    var prefixes: [Int: Set<Community>]

    var communities: Set<Community> { Set(prefixes.values.joined()) }
  }

  private enum Community: Hashable {
    case standardOrLarge(BGPCommunity)
    case extended(BGPExtendedCommunity)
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
      // An addition endangers nothing, so only a known failure or a community counts.
      let outcomes = failures(of: new.routes) + unknownPolicies(of: new.routes, newTo: [])
      return .outcome(outcomes.first ?? .unused)
    }
    var outcomes: [Outcome] = []
    var lostPeers: Set<String> = []
    for (family, current) in working.groups(by: \.family) {
      let next = new.routes.filter { $0.family == family }
      guard !next.isEmpty else { return .unadvertised(family, reasons: new.reasons) }
      outcomes += failures(of: next, newTo: current)
      let configured = old?.routes.filter { $0.family == family } ?? []
      outcomes += unknownPolicies(of: next, newTo: configured)
      let (currentTable, nextTable) = (RouteTable(current), RouteTable(next))
      var lost: [SessionIndex.Peer] = []
      for (_, routes) in current.groups(by: \.peer.name) {
        let successors = nextTable.routes(to: routes[0].peer)
        let successorsByNode = Dictionary(grouping: successors, by: \.node)
        let isUnchanged = routes.allSatisfy { route in
          successorsByNode[route.node, default: []].contains {
            $0.peer.settings == route.peer.settings && $0.prefixes == route.prefixes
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
        for family in families where peer.families.contains(family) {
          // A route carries the communities of all advertisements that produce it.
          var prefixes: [Int: Set<Community>] = [:]
          for advertisement in applicable {
            prefixes[advertisement.aggregationLength(for: family), default: []].formUnion(
              advertisement.communities.map(Community.standardOrLarge)
                + advertisement.extendedCommunities.map(Community.extended))
          }
          routes.append(Route(node: node, peer: indexed, family: family, prefixes: prefixes))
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

  /// Returns an outcome if a router would get a kind of route that it has not had. Even an additional route can replace
  /// the working ones, as with the community BLACKHOLE (RFC 7999). A new router may get the communities that others have.
  private func unknownPolicies(of routes: [Route], newTo current: [Route]) -> [Outcome] {
    let known = Dictionary(grouping: current, by: \.peer.router).mapValues {
      Set($0.map(\.prefixes))
    }
    let communities = Set(current.flatMap(\.communities))
    let route = routes.first { route in
      !(known[route.peer.router]?.contains(route.prefixes)
        ?? route.communities.isSubset(of: communities))
    }
    guard let route else { return [] }
    return [
      .unverified(
        "\(route.peer.name) would get other communities or prefix lengths, whose effect depends on its policy"
      )
    ]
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
      return current.routes(to: route.peer).contains { $0.prefixes == route.prefixes }
        ? outcome(ofMovingTo: route.node)
        : .unverified("\(route.peer.name) would get a route that its filters may reject")
    }
  }
}
