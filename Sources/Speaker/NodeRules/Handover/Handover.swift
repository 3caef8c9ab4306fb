import Announcement
import ClusterConfiguration
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses

/// Runs connection handover on one node. It collects what the ``HandoverPlanner`` needs, and turns its plan into rules
/// and into the status that the other nodes receive.
///
/// At rest, the only work is one check of the ``PathVerifier`` every 30 s, and a rare ``ConnectionScan``.
struct Handover: FeaturePlanner {
  /// The addresses of the Services that this installation may announce from any node.
  private struct Addresses: Equatable {
    var all: Set<IPAddress> = []
    /// All but the nodes' own addresses, which never move and also receive other traffic.
    var movable: Set<IPAddress> = []
    /// A TCP port of each movable address that has one.
    var tcpPorts: [IPAddress: UInt16] = [:]
  }

  /// The current plan, or nil while the speakers cannot cooperate.
  private(set) var planner: HandoverPlanner?
  /// The status to publish, or nil until it includes the connections from before this process started.
  private(set) var status: HandoverStatus?

  private var addresses = Addresses()
  private var layer2Addresses: Set<IPAddress> = []
  private var nodeAddresses: NodeAddresses
  private var held = HeldAddresses()
  private var heldBitmap: AddressBitmap?
  private var peers: HandoverPeers
  private var otherSenders = OtherSenders()

  private var interfaces: [NodeInterface]?
  /// The state of this node when its interfaces were last requested.
  private var localNode: NodeState??
  private var network: HandoverLinks?
  private var isNetworkOutdated = false

  private var verifier = PathVerifier()
  private var probes = HandoverProbes()
  private var isChecking = false
  private var scans = ConnectionScanSchedule()
  private var filteredLinks: [LinkAddress: ConnectionScan.AddressPair] = [:]
  private var hasStrictFilter = false
  private var rules = HandoverRules()
  private var lastUpdateTime: ContinuousClock.Instant

  init(_ pass: Pass, unreadySpeakers: Set<String>, inheritedFamilies: Set<AddressFamily>) {
    rules.inheritedFamilies = inheritedFamilies
    let cluster = pass.overview.cluster
    let starting = unreadySpeakers.filter { cluster.nodes[$0]?.isReady == true }
    peers = HandoverPeers(awaiting: cluster.members.union(starting).subtracting([pass.node]))
    (nodeAddresses, lastUpdateTime) = (cluster.nodeAddresses, pass.now)
  }

  /// Whether probes arrive on any link, or nil until one has arrived or failed.
  var receivesProbes: Bool? {
    !verifier.verifiedLinks.isEmpty ? true : verifier.failedLinks.isEmpty ? nil : false
  }

  /// The scan for a user's query. Without a probe, the service proxy may be bypassing conntrack.
  var reliableScan: ConnectionScan? {
    addresses.tcpPorts.isEmpty || !verifier.verifiedLinks.isEmpty ? scan : nil
  }

  private var scan: ConnectionScan? {
    network.map {
      ConnectionScan(
        addresses: addresses.all, network: $0, filteredLinks: filteredLinks,
        looksForStrictFilter: $0.interfaceCount > 1 && !hasStrictFilter)
    }
  }

  // MARK: Observations

  mutating func record(_ new: [NodeInterface]) {
    if exchange(&interfaces, with: new) != new { isNetworkOutdated = true }
  }

  mutating func record(probeCounts: [LinkAddress: UInt64], now: ContinuousClock.Instant) {
    if exchange(&isChecking, with: false) { verifier.record(probeCounts, now: now) }
  }

  mutating func record(_ result: ConnectionScan.Result?, now: ContinuousClock.Instant) {
    guard let start = scans.end(now: now) else { return }
    if let result {
      held.setAddressesWithConnections(Set(result.counts.keys), at: start)
      (heldBitmap, filteredLinks) = (nil, result.filteredLinks)
      if result.hasStrictFilter { hasStrictFilter = true }
    }
    scans.scheduleNext(
      isDraining: held.isDraining, mayBeFiltered: hasStrictFilter || !filteredLinks.isEmpty,
      now: now)
  }

  // MARK: Planning

  mutating func update(_ table: inout TableLifecycle, in pass: Pass) -> [Effect] {
    let (cluster, now) = (pass.overview.cluster, pass.now)
    var effects: [Effect] = []
    lastUpdateTime = now
    if pass.hasNewOverview {
      let new = cluster.nodes[pass.node]
      let old = exchange(&localNode, with: new)
      if old == nil || old??.metadata?.interfaces != new?.metadata?.interfaces {
        effects.append(.readInterfaces)
      }
      if old??.addresses != new?.addresses || !effects.isEmpty { isNetworkOutdated = true }
    }
    if !pass.changes.isEmpty || pass.hasNewOverview && nodeAddresses != cluster.nodeAddresses {
      updateAddresses(in: pass)
    }
    if pass.overview.usesGossip, pass.hasNewOverview || peers.hasPendingTimeout {
      peers.update(cluster.nodes.filter { $0.key != pass.node }, now: now)
    }
    let outdated = otherSenders.update(owning: layer2Addresses, peers: peers, in: pass)
    if !outdated.isEmpty { effects.append(.speaker(.reannounce(outdated.sorted()))) }
    guard let network = updateNetwork(in: pass) else { return effects }
    if scans.begin(now: now), let scan { effects.append(.scanConnections(scan)) }
    guard pass.overview.gossipObstacle == nil else {
      (planner, status, verifier, isChecking) = (nil, nil, PathVerifier(), false)
      rules.inheritedFamilies = []
      table.remove()
      return effects
    }

    plan(on: network.links, node: pass.node)
    table.set(.handover(rules)) { previous in
      // The policy of a deleted address only forwards packets of connections that have ended.
      guard case .handover(var old) = previous, old.policies.count > rules.policies.count else {
        return false
      }
      old.policies = old.policies.filter { addresses.movable.contains($0.key) }
      return old == rules
    }
    verifier.update(probes, isDisrupted: peers.mayBeOutdated || peers.isAwaitingPeers, now: now)
    if table.isInstalled, !isChecking, verifier.timeUntilCheck(now: now) == .zero {
      isChecking = true
      table.refresh()
      effects.append(.checkPaths(probes))
    }
    return effects
  }

  func deadlines(with table: TableLifecycle) -> [ContinuousClock.Instant?] {
    guard network != nil else { return [] }
    guard planner != nil else { return [scans.nextDeadline] }
    return [
      scans.nextDeadline, otherSenders.nextDeadline,
      table.isInstalled && !isChecking
        ? lastUpdateTime + verifier.timeUntilCheck(now: lastUpdateTime) : nil,
      peers.hasPendingTimeout ? lastUpdateTime + PathVerifier.intervals.lowerBound : nil,
    ]
  }

  private mutating func updateAddresses(in pass: Pass) {
    var (new, announced) = (Addresses(), Set<IPAddress>())
    nodeAddresses = pass.overview.cluster.nodeAddresses
    let oldLayer2Addresses = exchange(&layer2Addresses, with: [])
    for service in pass.services.values {
      new.all.formUnion(service.addresses)
      if service.isAnnounced { announced.formUnion(service.addresses) }
      if service.isAnnouncedOnLayer2 { layer2Addresses.formUnion(service.addresses) }
      for address in service.addresses where nodeAddresses[address] == nil {
        new.movable.insert(address)
        if let port = service.tcpPort {
          new.tcpPorts[address] = min(new.tcpPorts[address] ?? port, port)
        }
      }
    }
    if exchange(&addresses, with: new) != new { (planner, isNetworkOutdated) = (nil, true) }
    heldBitmap = nil
    let withdrawn = held.setAnnounced(announced, now: pass.now).intersection(new.movable)
    // A node that stays in a short chain of a routed address causes no work, so it can wait for the next scan at rest. A
    // user may be watching the count of a node that announces nothing.
    let canWait =
      withdrawn.isDisjoint(with: oldLayer2Addresses) && !announced.isEmpty
      && peers.all.count < SpeakerResponse.Handover.recommendedChainLength
    if !withdrawn.isEmpty, !canWait { scans.recordWithdrawal(now: pass.now) }
  }

  /// Returns the node's links, or nil until its interfaces are known.
  private mutating func updateNetwork(in pass: Pass) -> HandoverLinks? {
    guard let interfaces, exchange(&isNetworkOutdated, with: false) else { return network }
    let new = HandoverLinks(
      interfaces: interfaces, node: pass.overview.cluster.nodes[pass.node],
      serviceAddresses: Array(addresses.all))
    rules.setInterfaces(interfaces, links: new.links.map(\.address))
    if exchange(&network, with: new) != new {
      hasStrictFilter = false
      scans.request(now: pass.now)
    }
    return new
  }

  private mutating func plan(on links: [LinkAddress], node: String) {
    let bitmap = heldBitmap ?? AddressBitmap(held.all)
    heldBitmap = bitmap
    let failedLinks = verifier.failedLinks.union(filteredLinks.keys).intersection(links)
    let new = HandoverPlanner(
      localNode: node, localLinks: links, failedLinks: failedLinks, held: bitmap, peers: peers)
    if exchange(&planner, with: new) != new {
      rules.policies = new.policies(for: addresses.movable)
      probes = new.probes(for: addresses.tcpPorts)
      rules.probeDestinations = Set(probes.destinations.values)
    }
    if !peers.isAwaitingPeers { rules.inheritedFamilies = [] }
    guard scans.hasResult else { return }
    status = HandoverStatus(links: links, addresses: bitmap, revision: peers.rejoinCount)
    status?.failedLinks = failedLinks
    status?.unverifiedLinks = Set(links).subtracting(verifier.verifiedLinks).union(
      new.unusableLinks)
  }
}
