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
final class HandoverReconciler: Reconciler {
  enum Key: Hashable, Sendable {
    /// Updates the ``HandoverTable`` of each family, probes the paths, and publishes this node's `HandoverStatus`.
    case tables
    /// Reads this node's links and open connections.
    case connections
  }

  struct State {
    var changedServices: Set<NamespacedName> = []
    var heldAddresses = HeldAddresses()
    /// Whether ``heldAddresses`` includes the connections from before this process started.
    var hasReadConnections = false
    /// The minimum time between two scans of the conntrack table.
    var minimumScanInterval = Duration.zero
    /// The MAC address of each Linux bridge on this node. See ``HandoverTable/bridges``.
    var bridges: [String: MACAddress] = [:]
    /// This node's addresses on the subnets used for forwarding, or nil until the addresses have been read.
    var links: [LinkAddress]?
    /// The links on which the kernel would drop forwarded packets.
    var filteredLinks: [LinkAddress: ConnectionCounter.AddressPair] = [:]
    /// The reason handover forwarding is disabled on this node, or nil if it is active.
    var limitation: HandoverLimitation? = .starting
    var failure: HostRulesFailure?
    var rules = Rules()
  }

  struct CoveredService: Equatable {
    var addresses: [IPAddress]
    var tcpPort: UInt16?
  }

  /// State owned by the ``Key/tables`` worker, which modifies a copy without holding the lock.
  struct Rules {
    /// The Services that this installation may announce from any node.
    var services: [NamespacedName: CoveredService] = [:]
    var announcedServices: Set<NamespacedName> = []
    var peers = HandoverPeers()
    var probedLinks = ProbedLinks()
    var tables = AddressFamily.allCases.map { HandoverTable(family: $0) }
    /// Whether this process or its predecessor may have created the tables.
    var tablesMayExist = true
    /// When to retry after the kernel has rejected the rules.
    var retryTime: ContinuousClock.Instant?
    // The inputs of the last pass.
    var lastView: SpeakerView?
    var lastPlanner: HandoverPlanner?
    var serviceAddresses: Set<IPAddress> = []
    var tcpPorts: [IPAddress: UInt16] = [:]
    var heldAddresses = HeldAddresses()
    // The results of the last pass.
    var policies: [AddressFamily: [IPAddress: HandoverPolicy]] = [:]
    var probes: (sent: [HandoverProbe], received: [LinkAddress: IPAddress]) = ([], [:])
    var heldAddressBitmap = AddressBitmap([])
    var publishedStatus: HandoverStatus? = HandoverStatus()
  }

  private static let checkInterval = Duration.milliseconds(500)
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
  private let gossip: SpeakerGossip
  private let core: SpeakerCore
  /// Opens once the first rules have been installed, or once installing them has proved impossible.
  private let started = Latch()

  init(
    manager: Manager, nftables: NftablesSupport, gossip: SpeakerGossip, core: SpeakerCore,
    metrics factory: any MetricsFactory
  ) {
    (self.nftables, self.gossip, self.core) = (nftables, gossip, core)
    (queue, time, logger) = (manager.makeQueue(), manager.time, manager.logger)
    openConnections = Gauge(label: "metallb_handover_connections", factory: factory)
    forwardedPackets = Counter(label: "metallb_handover_forwarded_packets_total", factory: factory)
    forwardedPackets.increment(by: 0)
    core.serviceChanges.subscribe { [self] service in
      state.withLock { _ = $0.changedServices.insert(service) }
      queue.add(.tables, after: Self.debounceInterval)
    }
    core.nodeChanges.subscribe { [queue] _ in queue.add(.tables) }
    nftables.dataPlane.changes.subscribe { [queue] in
      queue.add(.connections)
      queue.add(.tables)
    }
  }

  var tablesMayExist: Bool { state.withLock(\.rules.tablesMayExist) }

  var warning: ConfigurationWarning? {
    state.withLock(\.failure).map {
      nftables.warning("connection handover is inactive: \($0)", about: "failover.connections")
    }
  }

  func reconcile(_ key: Key) async -> ReconcileResult {
    key == .tables ? await reconcileTables() : await reconcileConnections()
  }

  /// Waits up to one second until the handover rules are installed. These rules forward connections that belong to
  /// other nodes.
  func waitForRules() async throws {
    queue.add(.tables)
    _ = try await time.withTimeout(Self.startupTimeout) { [started] in
      try await started.wait()
    }
  }

  private func reconcileTables() async -> ReconcileResult {
    guard let view = core.view else { return .done }
    var rules = state.withLock(\.rules)
    let isFirstPass = rules.lastView == nil
    let limitation = await updateRules(&rules, view: view)
    let previous = state.withLock { [rules] state in
      state.rules = rules
      return exchange(&state.limitation, with: limitation)
    }
    if isFirstPass { queue.add(.connections) }
    if limitation != .starting { started.open() }
    if limitation != previous {
      logger.log(
        level: limitation == nil ? .info : .warning,
        limitation == nil
          ? "connection handover is active" : "connection handover is not active on this node",
        metadata: limitation.map { [LogKey.reason: "\($0.rawValue)"] })
    }
    return .requeue(after: Self.checkInterval)
  }

  /// Updates the tables and this node's gossip metadata. Returns the reason forwarding is disabled, or nil if it is
  /// active.
  private func updateRules(_ rules: inout Rules, view: SpeakerView) async
    -> HandoverLimitation?
  {
    let dataPlane = nftables.dataPlane.current
    let (hasReadConnections, links, failure) = state.withLock {
      ($0.hasReadConnections, $0.links, $0.failure)
    }
    if rules.lastView == nil { rules.peers = HandoverPeers(awaiting: expectedPeers(in: view)) }
    let limitation = updatePeers(&rules.peers, view: view)
    updateServices(&rules, view: view)
    if let failure = dataPlane?.handoverFailure {
      return await disable(&rules, dueTo: failure)
    }
    if let failure, let retryTime = rules.retryTime, time.now < retryTime {
      return failure.handoverLimitation
    }
    guard dataPlane != nil, let links else { return .starting }
    if let limitation {
      // Keep this node's handover status published, so that handover starts on all nodes as soon as the last upstream
      // speaker has been replaced.
      await removeTables(&rules)
      return limitation
    }

    let held = state.withLock(\.heldAddresses)
    if held != rules.heldAddresses {
      (rules.heldAddresses, rules.heldAddressBitmap) = (held, AddressBitmap(held.all))
    }
    let planner = HandoverPlanner(
      localNode: view.node, localLinks: links, held: rules.heldAddressBitmap, peers: rules.peers)
    if planner != rules.lastPlanner {
      rules.lastPlanner = planner
      rules.policies = Dictionary(grouping: rules.serviceAddresses, by: \.family)
        .mapValues { planner.policies(for: $0) }
      rules.probes = planner.probes(for: rules.tcpPorts)
    }
    do {
      try await writeTables(&rules)
    } catch {
      rules.retryTime = time.now + NftablesSupport.retryInterval
      return await disable(
        &rules, dueTo: (error as? LinuxError).map { HostRulesFailure($0) })
    }
    setFailure(nil)
    started.open()
    guard hasReadConnections else { return .starting }
    // Other nodes may forward packets through this node from now on.
    var status = HandoverStatus(
      links: links, addresses: rules.heldAddressBitmap, revision: rules.peers.rejoinCount)
    status.unverifiedLinks = Set(links).subtracting(rules.probedLinks.all(now: time.now))
      .union(state.withLock { Set($0.filteredLinks.keys) })
    publish(status, rules: &rules)
    return nil
  }

  private func publish(_ status: HandoverStatus?, rules: inout Rules) {
    guard exchange(&rules.publishedStatus, with: status) != status else { return }
    core.submit(.handoverStatus(status))
  }

  /// Returns the other nodes whose speaker is running or about to start.
  private func expectedPeers(in view: SpeakerView) -> Set<String> {
    let starting = (nftables.informers.speakerPods?.all ?? []).filter { !$0.isReady }
      .compactMap { $0.spec?.nodeName }.filter { view.cluster.nodes[$0]?.isReady == true }
    return view.cluster.members.union(starting).subtracting([view.node])
  }

  /// Updates the peers from gossip. Returns the reason handover is unavailable cluster-wide, or nil if it is available.
  private func updatePeers(_ peers: inout HandoverPeers, view: SpeakerView) -> HandoverLimitation? {
    guard gossip.members != nil else { return .noGossip }
    let others = view.cluster.nodes.filter { $0.key != view.node }
    peers.update(others, now: time.now)
    let hasUpstreamSpeakers = others.values.contains {
      $0.metadata == nil && [.alive, .suspected, .speakerDown].contains($0.gossip)
    }
    return hasUpstreamSpeakers ? .upstreamSpeakers : nil
  }

  /// Updates `rules` with the changed Services and the current view.
  private func updateServices(_ rules: inout Rules, view: SpeakerView) {
    var keys = state.withLock { exchange(&$0.changedServices, with: []) }
    if view.configuration != rules.lastView?.configuration {
      keys.formUnion(nftables.informers.readableServices)
    }
    var hasChanges = view != rules.lastView
    for key in keys {
      let service = core.read { machine -> CoveredService? in
        let addresses = machine.announceableAddresses(of: key)
        guard !addresses.isEmpty else { return nil }
        return CoveredService(
          addresses: addresses, tcpPort: machine.snapshot(of: key).info?.ports.tcp)
      }
      let isAnnounced = service != nil && core.isAnnounced(key)
      guard rules.services[key] != service || rules.announcedServices.contains(key) != isAnnounced
      else {
        continue
      }
      hasChanges = true
      rules.services[key] = service
      if isAnnounced {
        rules.announcedServices.insert(key)
      } else {
        rules.announcedServices.remove(key)
      }
    }
    guard hasChanges else { return }
    let services = rules.services
    rules.lastView = view
    rules.lastPlanner = nil
    // Exclude node addresses, because they never move and also receive non-Service traffic.
    rules.serviceAddresses = Set(services.values.flatMap(\.addresses))
      .filter { view.cluster.nodeAddresses[$0] == nil }
    rules.tcpPorts = [:]
    for service in services.values {
      for address in service.addresses where rules.serviceAddresses.contains(address) {
        if let port = service.tcpPort { rules.tcpPorts[address] = port }
      }
    }
    let addresses = Set(rules.announcedServices.flatMap { services[$0]?.addresses ?? [] })
    let (isDraining, pause) = state.withLock { state in
      state.heldAddresses.setAnnounced(addresses, now: time.now)
      return (state.heldAddresses.isDraining, state.minimumScanInterval)
    }
    if isDraining { queue.add(.connections, after: max(Self.drainingScanInterval, pause)) }
  }

  private func writeTables(_ rules: inout Rules) async throws {
    rules.tablesMayExist = true
    let (now, policies, awaitsPeers) = (time.now, rules.policies, rules.peers.isAwaitingPeers)
    let (bridges, probes) = (state.withLock(\.bridges), rules.probes)
    let (tables, results, probeCounts) = try await nftables.run { [old = rules.tables] in
      let socket = try NetfilterSocket()
      var (tables, results) = (old, [HandoverTable.UpdateResult]())
      var probeCounts: [LinkAddress: UInt64] = [:]
      for probe in probes.sent { probe.send() }
      for index in tables.indices {
        let family = tables[index].family
        tables[index].probeDestinations = probes.received.filter { $0.value.family == family }
        probeCounts.merge(try tables[index].probeCounts(socket)) { $1 }
        // Keep the previous speaker's rules while other speakers are restarting, because new rules would omit their
        // nodes.
        if awaitsPeers, tables[index].hasInheritedRules(socket) {
          results.append(HandoverTable.UpdateResult())
          continue
        }
        tables[index].bridges = bridges
        let policies = policies[family] ?? [:]
        results.append(try tables[index].update(policies, through: socket, now: now))
      }
      return (tables, results, probeCounts)
    }
    rules.tables = tables
    rules.probedLinks.record(probeCounts, now: now)
    for (table, result) in zip(tables, results) {
      forwardedPackets.increment(by: result.forwardedPackets)
      if result.wasRestored {
        nftables.recordRuleRemoval(inTable: "\(table.netfilterFamily) \(HandoverTable.name)")
      }
    }
  }

  /// Withdraws this node's handover status, so that other nodes stop forwarding to it, and removes its rules.
  private func disable(
    _ rules: inout Rules, dueTo failure: HostRulesFailure?
  ) async -> HandoverLimitation {
    publish(nil, rules: &rules)
    await removeTables(&rules)
    setFailure(failure)
    return failure?.handoverLimitation ?? .kernelUnsupported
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
      try? await nftables.run { try NetfilterSocket().commit(table.removalTransaction) }
    }
  }

  private func setFailure(_ failure: HostRulesFailure?) {
    guard state.withLock({ exchange(&$0.failure, with: failure) }) != failure else {
      return
    }
    core.configurationChecks.send(())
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
      $0.rules.tcpPorts.isEmpty || !$0.rules.probedLinks.all(now: time.now).isEmpty
    }
    let connections =
      limitation == .starting || service != nil || !isProbed ? nil : try? await countConnections()
    return SpeakerResponse.Handover(
      coverage: coverage, connections: connections?.values.reduce(0, +))
  }
}
