import Announcement
import ClusterConfiguration
import ClusterModel
import KubernetesAPI
import NetworkAddresses

extension AnnouncementForecast {
  /// One address that one node advertises to one peer.
  private struct Route {
    var node: String
    var peer: ConfiguredPeer
    var address: IPAddress
    var advertisements: [ConfiguredBGPAdvertisement]

    /// Returns whether both routes go to one router, even if its BGPPeer has been renamed or edited.
    func hasRouter(of other: Route) -> Bool {
      peer.name == other.peer.name
        || peer.endpoint == other.peer.endpoint && peer.vrf == other.peer.vrf
    }

    /// Returns whether a router's filters that accept `other` also accept this route. They typically check the length of
    /// the prefix and require communities.
    func passesFilters(of other: Route) -> Bool {
      other.advertisements.allSatisfy { old in
        advertisements.contains { new in
          new.aggregationLength(for: address.family) == old.aggregationLength(for: address.family)
            && old.communities.allSatisfy(new.communities.contains)
            && new.communities.filter(\.restrictsRoute).allSatisfy(old.communities.contains)
            && old.extendedCommunities.allSatisfy(new.extendedCommunities.contains)
        }
      }
    }
  }

  /// The routes of a Service.
  private struct Routing {
    var addresses: [IPAddress]
    var routes: [Route]
    var withholdReasons: [String: BGPWithholdReason]

    /// The reason why an address is not advertised, or nil if all are.
    var obstacle: String? {
      let address = addresses.first { address in !routes.contains { $0.address == address } }
      guard let address else { return nil }
      let reasons = text(of: withholdReasons.mapValues(\.descriptor))
      return "no node would advertise \(address) to a BGP peer"
        + (reasons.isEmpty || !routes.isEmpty ? "" : " (\(reasons))")
    }
  }

  /// Returns the outcome, and the peers that would lose a route although others keep it.
  func bgpOutcome(of service: Service) -> (outcome: Outcome, lostPeers: Set<String>) {
    let old = routing(of: service, in: before)
    let working = old?.routes.filter { session(of: $0)?.isDown != true } ?? []
    guard let new = routing(of: service, in: after) else {
      return (working.isEmpty ? .unused : .ended, [])
    }
    // A temporary failure, such as a dead node, must not hide a lasting one.
    if let obstacle = new.obstacle, obstacle != old?.obstacle { return (.broken(obstacle), []) }
    guard old == nil || !working.isEmpty else { return (.unused, []) }
    guard old != nil else {
      // An addition endangers nothing, so only a known failure counts.
      return (failures(of: new.routes).first ?? .unused, [])
    }
    var outcomes: [Outcome] = []
    var lostPeers: Set<String> = []
    for (address, current) in working.groups(by: \.address) {
      let next = new.routes.filter { $0.address == address }
      guard !next.isEmpty else { return (.broken(new.obstacle ?? ""), []) }
      let lost = current.filter { route in !next.contains(where: route.hasRouter) }
      lostPeers.formUnion(lost.map(\.peer.name))
      outcomes += failures(of: next, newTo: current)
      for (_, routes) in current.groups(by: \.peer.name)
      where !lost.contains(where: routes[0].hasRouter) {
        let successors = next.filter(routes[0].hasRouter)
        let isUnchanged = routes.allSatisfy { route in successors.contains { continues(route, $0) }
        }
        if !isUnchanged { outcomes.append(outcome(ofRelyingOn: successors, insteadOf: routes)) }
      }
      for (name, routes) in lost.groups(by: \.peer.name) {
        // Only a router in the same network can be expected to serve the same clients.
        let peer = routes[0].peer
        let spares = next.filter { $0.peer.peerASN == peer.peerASN && $0.peer.vrf == peer.vrf }
        outcomes.append(
          spares.isEmpty
            ? .unverified("\(name) would lose the route, and no other peer in its AS would have it")
            : outcome(ofRelyingOn: spares, insteadOf: current))
      }
    }
    return (outcomes.worst, lostPeers)
  }

  private func routing(of service: Service, in side: Side) -> Routing? {
    let usable = endpoints(of: service)
    guard
      let eligible = try? side.cluster.snapshot(of: service, endpoints: usable).eligibility.get()
    else { return nil }
    let advertisements = eligible.pool.bgpAdvertisements(selecting: service)
    guard !advertisements.isEmpty else { return nil }
    let eligibility = BGPEligibility(of: service, usable, in: side.cluster, side.view)
    var routes: [Route] = []
    for (node, names) in eligibility.peersByNode.sorted(by: { $0.key < $1.key }) {
      let labels = side.view.nodes[node]?.labels ?? [:]
      for var peer in side.cluster.configuration.peers where names.contains(peer.name) {
        // No current session has these settings.
        if peer.passwordSecret.map(side.changedSecrets.contains) == true {
          peer.passwordSecret = ""
        }
        let applicable = advertisements.filter {
          $0.selectsNode(labels: labels) && $0.selectsPeer(peer.name)
        }
        routes += eligible.addresses.filter { peer.families.contains($0.family) }.map {
          Route(node: node, peer: peer, address: $0, advertisements: applicable)
        }
      }
    }
    return Routing(
      addresses: eligible.addresses, routes: routes, withholdReasons: eligibility.withholdReasons)
  }

  /// Returns the current session that would carry a route, or nil if the route needs a new or different session.
  private func session(of route: Route) -> SessionReport.Session? {
    sessions[route.node]?.first { $0.settings.sessionSettings == route.peer.sessionSettings }
  }

  private func continues(_ old: Route, _ new: Route) -> Bool {
    new.node == old.node && new.peer.sessionSettings == old.peer.sessionSettings
      && new.passesFilters(of: old)
  }

  /// Returns the failures that are known in advance: all sessions are down, or a faulty node starts to attract traffic.
  private func failures(of routes: [Route], newTo current: [Route] = []) -> [Outcome] {
    if let route = routes.first, routes.allSatisfy({ session(of: $0)?.isDown == true }) {
      return [
        .broken(
          "it would depend on the session from \(route.node) to \(route.peer.name), which is down")
      ]
    }
    let added = Set(routes.map(\.node)).subtracting(current.map(\.node))
    return added.sorted().map(outcome(ofMovingTo:)).filter(\.isBroken)
  }

  /// Returns whether at least one of the routes is known to work.
  private func outcome(ofRelyingOn routes: [Route], insteadOf current: [Route]) -> Outcome {
    routes.map { route in
      let name = "the session from \(route.node) to \(route.peer.name)"
      guard let session = session(of: route) else {
        return .unverified("it would depend on \(name), which would be new or have other settings")
      }
      if session.isDown { return .broken("it would depend on \(name), which is down") }
      guard session.isEstablished else {
        return .unverified("it would depend on \(name), which is not known to be established")
      }
      guard current.contains(where: { route.hasRouter(of: $0) && route.passesFilters(of: $0) })
      else {
        return .unverified("\(route.peer.name) would get a route that its filters may reject")
      }
      return outcome(ofMovingTo: route.node)
    }.best ?? .safe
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

extension ConfiguredPeer {
  /// The peer without the settings that cannot keep a session from being established or from carrying traffic. A change
  /// to any other field is treated as a new session.
  fileprivate var sessionSettings: ConfiguredPeer {
    var peer = self
    peer.nodeSelectors = []
    peer.name = ""
    peer.source = ConfigurationObject(reference: ObjectReference())
    peer.timers.hold = nil
    peer.timers.keepalive = nil
    peer.timers.connect = nil
    peer.gracefulRestart = nil
    peer.gracefulRestartTime = .zero
    peer.bfdProfile?.name = ""
    peer.bfdProfile?.source = peer.source
    peer.bfdProfile?.receiveInterval = nil
    peer.bfdProfile?.transmitInterval = nil
    peer.bfdProfile?.echoInterval = nil
    peer.bfdProfile?.detectMultiplier = nil
    return peer
  }
}
