package import ClusterConfiguration
package import NetworkAddresses

/// Decides which return paths a node has, and when their routers are probed with ARP or NDP.
///
/// Each round calls ``update(requests:interfaces:now:)``, passes the result of each probe to ``record(_:from:)``, and
/// then calls ``plan(installed:isTableInUse:sysctl:)``.
///
/// A path is created only after its router has answered, so that a wrong address cannot interrupt traffic. The path
/// then stays, even if the router falls silent, because replies have no better route.
package struct ReturnPathPlanner: Sendable {
  /// An ARP request or neighbor solicitation for a router.
  package struct Probe: Sendable, Hashable {
    package var nextHop: NextHop
    /// The node's address in the router's subnet, if it has one.
    package var source: IPAddress?
    /// The MAC address to send the probe to, or nil to broadcast it.
    package var destination: MACAddress?
  }

  /// A path that the kernel already has, possibly from the previous speaker process.
  package struct InstalledPath: Sendable, Hashable {
    package var number: Int
    package var staticMACAddress: MACAddress?

    package init(number: Int, staticMACAddress: MACAddress? = nil) {
      (self.number, self.staticMACAddress) = (number, staticMACAddress)
    }
  }

  package struct Plan: Sendable, Hashable {
    /// The paths in order of precedence.
    package var paths: [ReturnPath] = []
    package var warnings: [ConfigurationWarning] = []
  }

  private struct Router {
    var macAddress: MACAddress?
    var lastProbeTime: ContinuousClock.Instant?
    var unansweredProbes = 0
    /// The number of the router's path. Conntrack entries refer to it, so it must not change.
    var number: Int?
  }

  /// The time between two rounds.
  package static let interval = Duration.seconds(1)
  /// The time between the probes of a router that answers, and whose MAC address the kernel resolves itself.
  private static let slowProbeInterval = Duration.seconds(30)
  private static let maximumProbesPerRound = 8
  /// The number of unanswered probes after which a router that has answered before is reported.
  private static let silenceThreshold = 3

  private let node: String
  private let settings: ReturnPathSettings
  /// The requests, each with the interfaces on which its router may be.
  private var candidates: [(request: ReturnPathRequest, interfaces: [ReturnPathInterface])] = []
  private var routers: [NextHop: Router] = [:]

  package init(node: String, settings: ReturnPathSettings) {
    (self.node, self.settings) = (node, settings)
  }

  /// Starts a round, and returns the probes that are due.
  package mutating func update(
    requests: [ReturnPathRequest], interfaces: [ReturnPathInterface], now: ContinuousClock.Instant
  ) -> [Probe] {
    candidates = requests.map { ($0, $0.select(from: interfaces)) }
    let previous = exchange(&routers, with: [:])
    var due: [(probe: Probe, age: Duration)] = []
    for (request, interfaces) in candidates {
      for interface in interfaces {
        let nextHop = NextHop(request.address, interface: interface.index)
        let router = previous[nextHop] ?? Router()
        guard routers.updateValue(router, forKey: nextHop) == nil else { continue }
        let age = router.lastProbeTime.map { now - $0 } ?? .seconds(Int32.max)
        let isSilent = router.unansweredProbes > 0
        guard
          isSilent || interface.needsStaticEntry(for: request.address)
            || age >= Self.slowProbeInterval
        else { continue }
        let probe = Probe(
          nextHop: nextHop, source: interface.source(for: request.address),
          destination: isSilent ? nil : router.macAddress)
        due.append((probe, age))
      }
    }
    let probes = due.sorted { $0.age > $1.age }.prefix(Self.maximumProbesPerRound).map(\.probe)
    for probe in probes { routers[probe.nextHop]?.lastProbeTime = now }
    return probes
  }

  /// Records the result of a probe: the router's MAC address, or nil if it did not answer.
  package mutating func record(_ macAddress: MACAddress?, from nextHop: NextHop) {
    guard let macAddress else {
      routers[nextHop]?.unansweredProbes += 1
      return
    }
    routers[nextHop]?.macAddress = macAddress
    routers[nextHop]?.unansweredProbes = 0
  }

  /// Returns the paths that the node should have, and at most one warning for each request.
  ///
  /// - Parameters:
  ///   - isTableInUse: Returns whether other software uses a routing table.
  ///   - sysctl: Returns the value of a file in `/proc/sys`, or nil if it cannot be read.
  package mutating func plan(
    installed: [NextHop: InstalledPath], isTableInUse: (UInt32, AddressFamily) -> Bool,
    sysctl: (String) -> Int?
  ) -> Plan {
    for (nextHop, path) in installed {
      routers[nextHop]?.number = path.number
      if routers[nextHop]?.macAddress == nil {
        routers[nextHop]?.macAddress = path.staticMACAddress
      }
    }
    var plan = Plan()
    for (request, interfaces) in candidates {
      let family = request.address.family
      var problem = reachabilityProblem(of: request, on: interfaces)
      for interface in interfaces {
        let nextHop = NextHop(request.address, interface: interface.index)
        guard let router = routers[nextHop], router.macAddress != nil || router.number != nil
        else { continue }
        guard let number = router.number ?? freeNumber(family) else {
          problem =
            "already has \(ReturnPathSettings.pathNumbers.count) \(family) return paths, which is the maximum: use fewer gateways on this node"
          continue
        }
        let table = settings.table(of: number)
        guard installed[nextHop] != nil || !isTableInUse(table, family) else {
          problem =
            "already uses routing table \(table) for something else: set spec.extensions.returnPaths.firstTable in the MetalLB resource"
          continue
        }
        routers[nextHop]?.number = number
        if !plan.paths.contains(where: { $0.nextHop == nextHop }) {
          plan.paths.append(
            ReturnPath(number: number, nextHop: nextHop, interfaceName: interface.name))
        }
        for index in plan.paths.indices where plan.paths[index].nextHop == nextHop {
          plan.paths[index].add(request, on: interface, macAddress: router.macAddress)
        }
        problem = problem ?? interface.obstacle(family, sysctl: sysctl)
      }
      if let problem { plan.warnings.append(request.warning("node \"\(node)\" \(problem)")) }
    }
    return plan
  }

  private func freeNumber(_ family: AddressFamily) -> Int? {
    ReturnPathSettings.pathNumbers.first { number in
      !routers.contains { $0.key.address.family == family && $0.value.number == number }
    }
  }

  /// Returns why the node cannot reach a request's router, phrased to complete a sentence about the node.
  private func reachabilityProblem(
    of request: ReturnPathRequest, on interfaces: [ReturnPathInterface]
  ) -> String? {
    guard !interfaces.isEmpty else {
      guard case .gateway(_, let names) = request.router else {
        return
          "has no active interface in the subnet of \(request.address): enable the field only for directly connected peers"
      }
      return names.isEmpty
        ? "has no active interface in the subnet of \(request.address): correct the gateway, or list its interface in spec.interfaces"
        : "has no active interface named \(names.joined(separator: " or ")): check the link, or exclude the node with spec.nodeSelectors"
    }
    let isSilent = interfaces.allSatisfy { interface in
      let router = routers[NextHop(request.address, interface: interface.index)] ?? Router()
      return router.unansweredProbes >= (router.number == nil ? 1 : Self.silenceThreshold)
    }
    guard isSilent else { return nil }
    return
      "gets no \(request.address.family == .ipv4 ? "ARP" : "NDP") reply from \(request.address) on \(interfaces.map(\.name).joined(separator: " or ")): correct the address, or check the router"
  }
}

extension ReturnPathRequest {
  /// Returns the interfaces in the router's subnet. If there are none, the router may be on any interface that the
  /// advertisement names.
  fileprivate func select(from interfaces: [ReturnPathInterface]) -> [ReturnPathInterface] {
    let names = if case .gateway(_, let names) = router { names } else { [String]() }
    let named = interfaces.filter { names.contains($0.name) }
    let attached = (names.isEmpty ? interfaces : named).filter { $0.source(for: address) != nil }
    return attached.isEmpty ? named : attached
  }
}

extension ReturnPathInterface {
  /// Returns whether the kernel's ARP requests for a router would have a sender from another network. Strict routers
  /// ignore such requests. Neighbor solicitations use the link-local address instead.
  fileprivate func needsStaticEntry(for router: IPAddress) -> Bool {
    router.family == .ipv4 && source(for: router) == nil
  }
}

extension ReturnPath {
  fileprivate mutating func add(
    _ request: ReturnPathRequest, on interface: ReturnPathInterface, macAddress: MACAddress?
  ) {
    let known = Set(ranges)
    ranges += request.ranges.filter { !known.contains($0) }
    subnets.formUnion(interface.addresses.compactMap(\.subnet).filter { $0.family == family })
    if interface.needsStaticEntry(for: request.address) { staticMACAddress = macAddress }
    switch request.router {
    case .peer: peerMACAddress = macAddress
    case .gateway(let gateway, _):
      // The node's own prefix length takes precedence.
      if interface.source(for: gateway.address) == nil, !gateway.address.isLinkLocal {
        subnets.insert(gateway.subnet)
      }
    }
  }
}
