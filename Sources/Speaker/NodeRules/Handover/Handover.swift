import Announcement
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses

/// Runs connection handover on one node. It collects what the ``HandoverPlanner`` needs, and turns its plan into rules
/// and into the status that the other nodes receive.
///
/// At rest, the only work is one check of the ``PathVerifier`` every 30 s, and a rare ``ConnectionScan``.
struct Handover: FeaturePlanner {
  /// The current plan, or nil while the speakers cannot cooperate.
  private(set) var planner: HandoverPlanner?
  /// The status to publish, or nil until it includes the connections from before this process started.
  private(set) var status: HandoverStatus?

  private var addresses = ServiceAddresses()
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
    lastUpdateTime = pass.now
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
        addresses: Set(addresses.all), network: $0, filteredLinks: filteredLinks,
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
    // The release of a deleted address changes no rule, so it can wait for the next scan at rest.
    scans.scheduleNext(
      isDraining: held.isDraining(anyOf: addresses.movable),
      mayBeFiltered: hasStrictFilter || !filteredLinks.isEmpty,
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
    let changedAddresses = updateAddresses(in: pass)
    if pass.overview.usesGossip, pass.hasNewOverview || peers.hasPendingTimeout {
      peers.update(cluster.nodes.filter { $0.key != pass.node }, now: now)
    }
    let outdated = otherSenders.update(owning: addresses.announcedOnLayer2, peers: peers, in: pass)
    if !outdated.isEmpty { effects.append(.speaker(.reannounce(outdated.sorted()))) }
    guard let network = updateNetwork(in: pass) else { return effects }
    if scans.begin(now: now), let scan { effects.append(.scanConnections(scan)) }
    guard pass.overview.gossipObstacle == nil else {
      (planner, status, verifier, isChecking) = (nil, nil, PathVerifier(), false)
      rules.inheritedFamilies = []
      table.remove()
      return effects
    }

    plan(on: network.links, node: pass.node, changedAddresses: changedAddresses)
    table.set(.handover(rules)) { previous in
      // The policy of a deleted address only forwards packets of connections that have ended.
      guard case .handover(var old) = previous, old.policies.count > rules.policies.count else {
        return false
      }
      for address in changedAddresses where !addresses.movable.contains(address) {
        old.policies[address] = nil
      }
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

  /// Returns the addresses whose policy or probe may have to change.
  private mutating func updateAddresses(in pass: Pass) -> Set<IPAddress> {
    let (oldAnnounced, oldLayer2Addresses) = (addresses.announced, addresses.announcedOnLayer2)
    let changed = addresses.update(in: pass)
    if !changed.isEmpty { isNetworkOutdated = true }
    let announced = addresses.announced
    guard announced != oldAnnounced else { return changed }
    heldBitmap = nil
    let withdrawn = held.setAnnounced(announced, now: pass.now).filter(addresses.movable.contains)
    // A node that stays in a short chain of a routed address causes no work, so it can wait for the next scan at rest. A
    // user may be watching the count of a node that announces nothing.
    let canWait =
      withdrawn.isDisjoint(with: oldLayer2Addresses) && !announced.isEmpty
      && peers.all.count < SpeakerResponse.Handover.recommendedChainLength
    if !withdrawn.isEmpty, !canWait { scans.recordWithdrawal(now: pass.now) }
    return changed
  }

  /// Returns the node's links, or nil until its interfaces are known.
  private mutating func updateNetwork(in pass: Pass) -> HandoverLinks? {
    guard let interfaces, exchange(&isNetworkOutdated, with: false) else { return network }
    let new = HandoverLinks(
      interfaces: interfaces, node: pass.overview.cluster.nodes[pass.node],
      serviceAddresses: addresses.all)
    rules.setInterfaces(interfaces, links: new.links.map(\.address))
    if exchange(&network, with: new) != new {
      hasStrictFilter = false
      scans.request(now: pass.now)
    }
    return new
  }

  private mutating func plan(
    on links: [LinkAddress], node: String, changedAddresses: Set<IPAddress>
  ) {
    let bitmap = heldBitmap ?? AddressBitmap(held.all)
    heldBitmap = bitmap
    let failedLinks = verifier.failedLinks.union(filteredLinks.keys).intersection(links)
    let new = HandoverPlanner(
      localNode: node, localLinks: links, failedLinks: failedLinks, held: bitmap, peers: peers)
    let changedBits = exchange(&planner, with: new).flatMap(new.changedBits)
    if let changedBits {
      new.update(
        &rules.policies, for: addresses.movable, changed: changedAddresses, bits: changedBits)
    } else {
      rules.policies = new.policies(for: addresses.movable)
    }
    if changedBits == nil || !changedAddresses.isEmpty {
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
