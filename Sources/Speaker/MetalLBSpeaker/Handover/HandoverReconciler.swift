import Announcement
import ClusterConfiguration
import ControllerRuntime
import CoreMetrics
import KubernetesAPI
import LinuxNetwork
import Logging
import MetalLBAPI
import NetworkAddresses
import Synchronization
import Timekeeping

/// Performs the I/O for `connections: Handover`. `HandoverPlanner` makes the decisions.
///
/// Handover is on by default, so a node that cannot use it logs the reason once and does no further work. At rest, an
/// active node runs one pass for each check of the `PathVerifier`.
final class HandoverReconciler: Reconciler {
  enum Key: Hashable, Sendable {
    /// Updates the ``HandoverTable`` of each family, probes the paths, and publishes this node's `HandoverStatus`.
    case tables
    /// Reads this node's open connections.
    case connections
  }

  struct State {
    var changedServices: Set<NamespacedName> = []
    var heldAddresses = HeldAddresses()
    /// Whether ``heldAddresses`` includes the connections from before this process started.
    var hasReadConnections = false
    /// The minimum time between two scans of the conntrack table.
    var minimumScanInterval = Duration.zero
    /// The last time at which this node stopped announcing the address of an existing Service.
    var lastWithdrawalTime: ContinuousClock.Instant?
    /// The network configuration in which a strict reverse path filter was found.
    var strictlyFilteredNetwork: HandoverLinks?
    /// The links on which the kernel would drop forwarded packets.
    var filteredLinks: [LinkAddress: ConnectionCounter.AddressPair] = [:]
    /// The reason handover forwarding is disabled on this node, or nil if it is active.
    var limitation: HandoverLimitation? = .starting
    /// The reason why this node cannot have the rules. Changes are not tracked meanwhile.
    var failure: HostRulesFailure?
    var rules = Rules()
  }

  struct CoveredService: Equatable {
    var addresses: [IPAddress]
    var tcpPort: UInt16?
  }

  /// What the tables should contain.
  struct TableContents: Equatable {
    var policies: [AddressFamily: [IPAddress: HandoverPolicy]] = [:]
    var probes = HandoverProbes()
    /// The MAC address of each Linux bridge on this node. See ``HandoverTable/bridges``.
    var bridges: [String: MACAddress] = [:]
    /// Whether to keep the previous speaker's rules, because new rules would omit the nodes whose speaker is restarting.
    var keepsInheritedRules = false
  }

  /// State owned by the ``Key/tables`` worker, which modifies a copy without holding the lock.
  struct Rules {
    /// The Services that this installation may announce from any node.
    var services: [NamespacedName: CoveredService] = [:]
    var announcedServices: Set<NamespacedName> = []
    var peers = HandoverPeers()
    var verifier = PathVerifier()
    var tables = AddressFamily.allCases.map { HandoverTable(family: $0) }
    /// Whether this process or its predecessor may have created the tables.
    var tablesMayExist = false
    /// When to retry after the kernel has rejected the rules, and the delay until then.
    var retry: (time: ContinuousClock.Instant, delay: Duration)?
    // The inputs of the last pass.
    var lastView: SpeakerView?
    var lastPlanner: HandoverPlanner?
    var interfaces: [NetworkInterface] = []
    /// Nil until the Services have been loaded.
    var network: HandoverLinks?
    var serviceAddresses: Set<IPAddress> = []
    var tcpPorts: [IPAddress: UInt16] = [:]
    var heldAddresses = HeldAddresses()
    // The results of the last pass.
    var contents = TableContents()
    var heldAddressBitmap = AddressBitmap([])
    var publishedStatus: HandoverStatus?
  }

  private static let maximumRetryDelay = Duration.seconds(600)
  /// The debounce interval for Service changes.
  private static let debounceInterval = Duration.milliseconds(50)
  /// How long the first announcement may wait for the handover rules to be installed.
  private static let startupTimeout = Duration.seconds(1)

  let queue: WorkQueue<Key>
  /// Each key has its own worker, so that a slow conntrack scan does not delay the rules.
  let concurrency = ReconcileConcurrency(workers: 2)
  let nftables: NftablesSupport
  let time: TimeSource
  let logger: Logger
  let state = Mutex(State())
  let openConnections: Gauge
  private let forwardedPackets: Counter
  let gossip: SpeakerGossip
  let core: SpeakerCore
  /// Opens once the first rules have been installed, or once installing them has proved impossible.
  private let started = Latch()
  /// Whether the process has the NET_ADMIN capability.
  private let isPermitted: Bool

  init(
    manager: Manager, nftables: NftablesSupport, gossip: SpeakerGossip, core: SpeakerCore,
    metrics factory: any MetricsFactory
  ) {
    (self.nftables, self.gossip, self.core) = (nftables, gossip, core)
    (queue, time, logger) = (manager.makeQueue(), manager.time, manager.logger)
    openConnections = Gauge(label: "metallb_handover_connections", factory: factory)
    forwardedPackets = Counter(label: "metallb_handover_forwarded_packets_total", factory: factory)
    forwardedPackets.increment(by: 0)
    var rules = Rules()
    do throws(LinuxError) {
      let socket = try NetfilterSocket()
      _ = try socket.generation()
      for table in rules.tables where try table.exists(socket) { rules.tablesMayExist = true }
      isPermitted = true
    } catch {
      isPermitted = !error.isPermissionDenied
    }
    // An empty status keeps a restarting speaker's place in the chains. Without rules, the node has no place to keep.
    rules.publishedStatus = HandoverStatus()
    if !rules.tablesMayExist { publish(nil, rules: &rules) }
    state.withLock { [rules] in $0.rules = rules }
    guard isPermitted else { return }
    nftables.dataPlane.pollOccasionally()
    core.serviceChanges.subscribe { [self] service in
      guard tracksChanges else { return }
      state.withLock { _ = $0.changedServices.insert(service) }
      queue.add(.tables, after: Self.debounceInterval)
    }
    core.nodeChanges.subscribe { [self] _ in if tracksChanges { queue.add(.tables) } }
    nftables.dataPlane.changes.subscribe { [queue] in queue.add(.tables) }
  }

  var tablesMayExist: Bool { state.withLock(\.rules.tablesMayExist) }

  private var tracksChanges: Bool {
    nftables.dataPlane.current != nil && state.withLock(\.failure) == nil
  }

  func reconcile(_ key: Key) async -> ReconcileResult {
    key == .tables ? await reconcileTables() : await reconcileConnections()
  }

  /// Waits up to one second until the handover rules are installed. These rules forward connections that belong to
  /// other nodes. Does not wait for a service proxy that has not responded yet.
  func waitForRules() async throws {
    queue.add(.tables)
    guard isPermitted else { return }
    _ = try await time.withTimeout(Self.startupTimeout) { [started, nftables] in
      try await nftables.dataPlane.polled.wait()
      if nftables.dataPlane.current != nil { try await started.wait() }
    }
  }

  private func reconcileTables() async -> ReconcileResult {
    guard let view = core.view else { return .done }
    var rules = state.withLock(\.rules)
    let oldNetwork = rules.network
    let limitation = await updateOrDisable(&rules, view: view)
    let (previous, failure) = state.withLock { [rules] state in
      state.rules = rules
      return (exchange(&state.limitation, with: limitation), state.failure)
    }
    if rules.network != oldNetwork {
      if oldNetwork == nil { queue.add(.connections) } else { scheduleScan() }
    }
    if limitation != .starting { started.open() }
    if limitation != previous, limitation != .starting {
      let reason = failure?.description ?? limitation?.rawValue
      logger.info(
        reason == nil
          ? "connection handover is active" : "connection handover is not active on this node",
        metadata: reason.map { [LogKey.reason: "\($0)"] })
    }
    if let retry = rules.retry { return .requeue(after: max(retry.time - time.now, .zero)) }
    guard rules.lastPlanner != nil else { return .done }
    let untilCheck = rules.verifier.timeUntilCheck(now: time.now)
    return .requeue(
      after: rules.peers.hasPendingTimeout
        ? min(untilCheck, PathVerifier.intervals.lowerBound) : untilCheck)
  }

  /// Returns the reason forwarding is disabled, or nil if it is active.
  private func updateOrDisable(_ rules: inout Rules, view: SpeakerView) async
    -> HandoverLimitation?
  {
    let dataPlane = nftables.dataPlane.current
    if let failure = isPermitted ? dataPlane?.handoverFailure : .permissionDenied {
      return await disable(&rules, dueTo: failure)
    }
    guard dataPlane != nil else { return .starting }
    let retry = exchange(&rules.retry, with: nil)
    if let retry, time.now < retry.time {
      rules.retry = retry
      return state.withLock(\.limitation)
    }
    state.withLock { $0.failure = nil }
    do {
      return try await updateRules(&rules, view: view)
    } catch {
      guard let error = error as? LinuxError else { return .starting }
      let limitation = await disable(&rules, dueTo: HostRulesFailure(error))
      let delay =
        retry.map { min($0.delay * 2, Self.maximumRetryDelay) } ?? NftablesSupport.retryInterval
      rules.retry = (time.now + delay, delay)
      return limitation
    }
  }

  /// Updates the tables and this node's gossip metadata. Returns the reason forwarding is disabled, or nil if it is
  /// active.
  private func updateRules(_ rules: inout Rules, view: SpeakerView) async throws
    -> HandoverLimitation?
  {
    if rules.lastView == nil { rules.peers = HandoverPeers(awaiting: expectedPeers(in: view)) }
    let limitation = updatePeers(&rules.peers, view: view)
    try await updateServicesAndLinks(&rules, view: view)
    if let limitation {
      publish(nil, rules: &rules)
      await removeTables(&rules)
      (rules.lastPlanner, rules.contents, rules.verifier) = (nil, TableContents(), PathVerifier())
      return limitation
    }

    let (held, hasReadConnections, filtered) = state.withLock {
      ($0.heldAddresses, $0.hasReadConnections, Set($0.filteredLinks.keys))
    }
    if held != rules.heldAddresses {
      (rules.heldAddresses, rules.heldAddressBitmap) = (held, AddressBitmap(held.all))
    }
    let links = rules.network?.links ?? []
    let failedLinks = rules.verifier.failedLinks.union(filtered).intersection(links)
    let planner = HandoverPlanner(
      localNode: view.node, localLinks: links, failedLinks: failedLinks,
      held: rules.heldAddressBitmap, peers: rules.peers)
    var contents = rules.contents
    if exchange(&rules.lastPlanner, with: planner) != planner {
      contents.policies = Dictionary(grouping: rules.serviceAddresses, by: \.family)
        .mapValues { planner.policies(for: $0) }
      contents.probes = planner.probes(for: rules.tcpPorts)
    }
    contents.bridges = rules.interfaces.bridgeMACAddresses
    contents.keepsInheritedRules = rules.peers.isAwaitingPeers
    try await write(contents, rules: &rules)
    started.open()
    guard hasReadConnections else { return .starting }
    // Other nodes may forward packets through this node from now on.
    var status = HandoverStatus(
      links: links, addresses: rules.heldAddressBitmap, revision: rules.peers.rejoinCount)
    status.failedLinks = failedLinks
    status.unverifiedLinks = Set(links).subtracting(rules.verifier.verifiedLinks)
      .union(planner.unusableLinks)
    publish(status, rules: &rules)
    return nil
  }

  private func publish(_ status: HandoverStatus?, rules: inout Rules) {
    guard exchange(&rules.publishedStatus, with: status) != status else { return }
    core.submit(.handoverStatus(status))
  }

  /// Updates the tables if their contents have changed, and performs a check of the `PathVerifier` if it is due.
  private func write(_ contents: TableContents, rules: inout Rules) async throws {
    let now = time.now
    rules.verifier.update(
      contents.probes, isDisrupted: rules.peers.mayBeOutdated || rules.peers.isAwaitingPeers,
      now: now)
    let isCheck = rules.verifier.timeUntilCheck(now: now) == .zero
    guard exchange(&rules.contents, with: contents) != contents || isCheck else { return }
    rules.tablesMayExist = true
    let (tables, results, probeCounts) = try await nftables.run { [old = rules.tables] in
      let socket = try NetfilterSocket()
      var (tables, results) = (old, [HandoverTable.UpdateResult]())
      var probeCounts: [LinkAddress: UInt64] = [:]
      for probe in contents.probes.sent where isCheck { probe.send() }
      for index in tables.indices {
        let family = tables[index].family
        tables[index].probeDestinations = contents.probes.destinations.filter {
          $0.value.family == family
        }
        if contents.keepsInheritedRules, tables[index].hasInheritedRules(socket) {
          results.append(HandoverTable.UpdateResult())
        } else {
          tables[index].bridges = contents.bridges
          let policies = contents.policies[family] ?? [:]
          results.append(try tables[index].update(policies, through: socket, now: now))
        }
        if isCheck { probeCounts.merge(try tables[index].probeCounts(socket)) { $1 } }
      }
      return (tables, results, probeCounts)
    }
    rules.tables = tables
    if isCheck { rules.verifier.record(probeCounts, now: now) }
    for (table, result) in zip(tables, results) {
      forwardedPackets.increment(by: result.forwardedPackets)
      if result.wasRestored {
        nftables.recordRuleRemoval(inTable: "\(table.netfilterFamily) \(HandoverTable.name)")
      }
    }
  }

  /// Withdraws this node's handover status, so that other nodes stop forwarding to it, and removes its rules.
  private func disable(_ rules: inout Rules, dueTo failure: HostRulesFailure) async
    -> HandoverLimitation
  {
    publish(nil, rules: &rules)
    await removeTables(&rules)
    rules = Rules()
    state.withLock { $0 = State(limitation: $0.limitation, failure: failure) }
    return failure.handoverLimitation
  }

  /// Removes the tables. Call this only after the reconciler has stopped.
  func removeTables() async {
    var rules = state.withLock(\.rules)
    await removeTables(&rules)
  }

  private func removeTables(_ rules: inout Rules) async {
    guard exchange(&rules.tablesMayExist, with: false) else { return }
    rules.tables = Rules().tables
    for table in rules.tables {
      await nftables.removeTable(HandoverTable.name, family: table.netfilterFamily)
    }
  }

  /// Returns the connection handover details for a user's query.
  func response(for service: EligibleService?, in view: SpeakerView) async
    -> SpeakerResponse.Handover
  {
    let (limitation, planner) = state.withLock {
      ($0.limitation, $0.rules.lastPlanner)
    }
    let coverage = service.map { service -> SpeakerResponse.Coverage in
      guard limitation == nil, let planner else {
        return .notCovered(reason: limitation ?? .starting)
      }
      return planner.coverage(of: service, cluster: view.cluster)
    }
    // Do not count connections during startup, because the Services are not loaded yet. Also skip the count if
    // the query is about a single Service, because a conntrack scan can take seconds. Without a probe, the service
    // proxy may be bypassing conntrack.
    let isProbed = state.withLock {
      $0.rules.tcpPorts.isEmpty || !$0.rules.verifier.verifiedLinks.isEmpty
    }
    let connections =
      limitation == .starting || service != nil || !isProbed ? nil : try? await countConnections()
    return SpeakerResponse.Handover(
      coverage: coverage, connections: connections?.values.reduce(0, +))
  }
}
