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

/// Performs the I/O for `connectionHandover`. `HandoverPlanner` makes the decisions.
extension HostRulesReconciler {
  struct HandoverState {
    var changedServices: Set<NamespacedName> = []
    var heldAddresses = HeldAddresses()
    /// Whether ``heldAddresses`` includes the connections from before this process started.
    var hasReadConnections = false
    /// The minimum time between two scans of the conntrack table.
    var minimumScanInterval = Duration.zero
    /// The MAC address of each Linux bridge on this node. See ``HandoverTable/bridges``.
    var bridges: [Int32: MACAddress] = [:]
    /// This node's addresses on the subnets used for forwarding, or nil until the addresses have been read.
    var links: [LinkAddress]?
    /// The reason handover forwarding is disabled on this node, or nil if it is active.
    var limitation: HandoverLimitation? = .starting
    var failure: HostRulesFailure?
    var rules = HandoverRules()
  }

  /// State owned by the ``Key/handoverTables`` worker, which modifies a copy without holding the lock.
  struct HandoverRules {
    /// The Services that this installation may announce from any node.
    var services: [NamespacedName: EligibleService] = [:]
    var announcedServices: Set<NamespacedName> = []
    var peers = HandoverPeers()
    var tables = AddressFamily.allCases.map { HandoverTable(family: $0) }
    /// Whether this process or its predecessor may have created the tables.
    var tablesMayExist = true
    /// When to retry after the kernel has rejected the rules.
    var retryTime: ContinuousClock.Instant?
    // The inputs of the last pass.
    var lastView: SpeakerView?
    var lastPlanner: HandoverPlanner?
    var serviceAddresses: Set<IPAddress> = []
    var heldAddresses = HeldAddresses()
    // The results of the last pass.
    var policies: [AddressFamily: [IPAddress: HandoverPolicy]] = [:]
    var coversLayer2Services = false
    var heldAddressBitmap = AddressBitmap([])
    var publishedStatus: HandoverStatus? = HandoverStatus()
  }

  private static let handoverCheckInterval = Duration.milliseconds(500)
  /// The debounce interval for Service changes.
  private static let debounceInterval = Duration.milliseconds(50)
  /// How long the first announcement may wait for the handover rules to be installed.
  private static let startupTimeout = Duration.seconds(1)

  /// Waits up to one second until the handover rules are installed. These rules forward connections that belong to
  /// other nodes.
  func waitForHandoverRules() async throws {
    guard options.hasConnectionHandover else { return }
    queue.add(.handoverTables)
    _ = try await time.withTimeout(Self.startupTimeout) { [handoverStarted] in
      try await handoverStarted.wait()
    }
  }

  func scheduleHandoverUpdate(for service: NamespacedName) {
    state.withLock { _ = $0.handover.changedServices.insert(service) }
    queue.add(.handoverTables, after: Self.debounceInterval)
  }

  func reconcileHandoverTables() async -> ReconcileResult {
    guard let view = core.view else { return .done }
    var rules = state.withLock(\.handover.rules)
    let isFirstPass = rules.lastView == nil
    let limitation = await updateHandoverRules(&rules, view: view)
    let previous = state.withLock { [rules] state in
      state.handover.rules = rules
      return exchange(&state.handover.limitation, with: limitation)
    }
    if isFirstPass { queue.add(.connections) }
    gossip.setFastFailoverEnabled(limitation == nil && rules.coversLayer2Services)
    // After a short outage, a node must rejoin gossip before it is removed from the handover chains. Otherwise, its
    // connections are reset.
    gossip.setFastRejoinEnabled(limitation == nil)
    if limitation != .starting { handoverStarted.open() }
    if limitation != previous {
      logger.log(
        level: limitation == nil ? .info : .warning,
        limitation == nil
          ? "connection handover is active" : "connection handover is not active on this node",
        metadata: limitation.map { [LogKey.reason: "\($0.rawValue)"] })
    }
    return .requeue(after: Self.handoverCheckInterval)
  }

  /// Updates the tables and this node's gossip metadata. Returns the reason forwarding is disabled, or nil if it is
  /// active.
  private func updateHandoverRules(_ rules: inout HandoverRules, view: SpeakerView) async
    -> HandoverLimitation?
  {
    let (proxy, hasReadConnections, links, failure) = state.withLock {
      ($0.proxySupport, $0.handover.hasReadConnections, $0.handover.links, $0.handover.failure)
    }
    if rules.lastView == nil { rules.peers = HandoverPeers(awaiting: expectedPeers(in: view)) }
    let limitation = updatePeers(&rules.peers, view: view)
    updateServices(&rules, view: view)
    if case .unsupported(let failure) = proxy {
      return await disableHandover(&rules, dueTo: failure)
    }
    if let failure, let retryTime = rules.retryTime, time.now < retryTime {
      return failure.handoverLimitation
    }
    guard proxy == .supported, let links else { return .starting }
    if let limitation {
      // Keep this node's handover status published, so that handover starts on all nodes as soon as the last upstream
      // speaker has been replaced.
      await removeHandoverTables(&rules)
      return limitation
    }

    let held = state.withLock(\.handover.heldAddresses)
    if held != rules.heldAddresses {
      (rules.heldAddresses, rules.heldAddressBitmap) = (held, AddressBitmap(held.all))
    }
    let planner = HandoverPlanner(
      localNode: view.node, localLinks: links, held: rules.heldAddressBitmap, peers: rules.peers)
    if planner != rules.lastPlanner {
      rules.lastPlanner = planner
      rules.policies = Dictionary(grouping: rules.serviceAddresses, by: \.family)
        .mapValues { planner.policies(for: $0) }
    }
    do {
      try await writeHandoverTables(&rules)
    } catch {
      rules.retryTime = time.now + Self.retryInterval
      return await disableHandover(
        &rules, dueTo: (error as? LinuxError).map { HostRulesFailure($0) })
    }
    setHandoverFailure(nil)
    handoverStarted.open()
    guard hasReadConnections else { return .starting }
    // Other nodes may forward packets through this node from now on.
    let status = HandoverStatus(
      links: links, addresses: rules.heldAddressBitmap, revision: rules.peers.rejoinCount)
    publishHandoverStatus(status, rules: &rules)
    return nil
  }

  private func publishHandoverStatus(_ status: HandoverStatus?, rules: inout HandoverRules) {
    guard exchange(&rules.publishedStatus, with: status) != status else { return }
    core.submit(.handoverStatus(status))
  }

  /// Returns the other nodes whose speaker is running or about to start.
  private func expectedPeers(in view: SpeakerView) -> Set<String> {
    let starting = (informers.speakerPods?.all ?? []).filter { !$0.isReady }
      .compactMap { $0.spec?.nodeName }.filter { view.cluster.nodes[$0]?.isReady == true }
    return view.cluster.members.union(starting).subtracting([view.node])
  }

  /// Updates the peers from gossip. Returns the reason handover is unavailable cluster-wide, or nil if it is available.
  private func updatePeers(_ peers: inout HandoverPeers, view: SpeakerView) -> HandoverLimitation? {
    guard gossip.members != nil else { return .noGossip }
    let others = view.cluster.nodes.filter { name, node in
      name != view.node && [.alive, .suspected, .speakerDown].contains(node.gossip)
    }
    let metadata = others.compactMapValues(\.metadata)
    peers.update(
      members: metadata.compactMapValues(\.handover),
      nonparticipants: Set(metadata.filter { $0.value.handover == nil }.keys),
      absentMembers: Set(others.filter { $0.value.gossip == .speakerDown }.keys),
      hasSuspects: others.values.contains { $0.gossip == .suspected }, now: time.now)
    return metadata.count == others.count ? nil : .upstreamSpeakers
  }

  /// Updates `rules` with the changed Services and the current view.
  private func updateServices(_ rules: inout HandoverRules, view: SpeakerView) {
    var keys = state.withLock { exchange(&$0.handover.changedServices, with: []) }
    if view.configuration != rules.lastView?.configuration {
      keys.formUnion(informers.services.store.keys)
    }
    var hasChanges = view != rules.lastView
    for key in keys {
      let service = try? core.snapshot(of: key).eligibility.get()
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
    rules.coversLayer2Services = view.cluster.handoverCoversLayer2(services.values)
    let addresses = Set(rules.announcedServices.flatMap { services[$0]?.addresses ?? [] })
    let (isDraining, pause) = state.withLock { state in
      state.handover.heldAddresses.setAnnounced(addresses, now: time.now)
      return (state.handover.heldAddresses.isDraining, state.handover.minimumScanInterval)
    }
    if isDraining { queue.add(.connections, after: max(Self.drainingScanInterval, pause)) }
  }

  private func writeHandoverTables(_ rules: inout HandoverRules) async throws {
    rules.tablesMayExist = true
    let (now, policies, awaitsPeers) = (time.now, rules.policies, rules.peers.isAwaitingPeers)
    let bridges = state.withLock(\.handover.bridges)
    let (tables, results) = try await onNetfilterThread { [old = rules.tables] in
      let socket = try NetfilterSocket()
      var (tables, results) = (old, [HandoverTable.UpdateResult]())
      for index in tables.indices {
        // Keep the previous speaker's rules while other speakers are restarting, because new rules would omit their
        // nodes.
        if awaitsPeers, tables[index].hasInheritedRules(socket) {
          results.append(HandoverTable.UpdateResult())
          continue
        }
        tables[index].bridges = bridges
        let policies = policies[tables[index].family] ?? [:]
        results.append(try tables[index].update(policies, through: socket, now: now))
      }
      return (tables, results)
    }
    rules.tables = tables
    for (table, result) in zip(tables, results) {
      handoverMetrics?.forwardedPackets.increment(by: result.forwardedPackets)
      if result.wasRestored {
        recordRuleRemoval(inTable: "\(table.netfilterFamily) \(HandoverTable.name)")
      }
    }
  }

  /// Withdraws this node's handover status, so that other nodes stop forwarding to it, and removes its rules.
  private func disableHandover(
    _ rules: inout HandoverRules, dueTo failure: HostRulesFailure?
  ) async -> HandoverLimitation {
    publishHandoverStatus(nil, rules: &rules)
    await removeHandoverTables(&rules)
    setHandoverFailure(failure)
    return failure?.handoverLimitation ?? .kernelUnsupported
  }

  func removeHandoverTables(_ rules: inout HandoverRules) async {
    guard exchange(&rules.tablesMayExist, with: false) else { return }
    rules.tables = HandoverRules().tables
    for table in rules.tables {
      try? await onNetfilterThread { try NetfilterSocket().commit(table.removalTransaction) }
    }
  }

  private func setHandoverFailure(_ failure: HostRulesFailure?) {
    guard state.withLock({ exchange(&$0.handover.failure, with: failure) }) != failure else {
      return
    }
    core.configurationChecks.send(())
  }

  /// Returns the connection handover details for a user's query, or nil if connection handover is disabled.
  func handoverResponse(for service: EligibleService?, in view: SpeakerView) async
    -> SpeakerResponse.Handover?
  {
    guard options.hasConnectionHandover else { return nil }
    let (limitation, planner) = state.withLock {
      ($0.handover.limitation, $0.handover.rules.lastPlanner)
    }
    let coverage = service.map { service -> SpeakerResponse.Coverage in
      guard limitation == nil, let planner else {
        return .notCovered(reason: limitation ?? .starting)
      }
      return planner.coverage(of: service, cluster: view.cluster)
    }
    // Do not count connections during startup, because the Services are not loaded yet. Also skip the count if
    // the query is about a single Service, because a conntrack scan can take seconds.
    let connections =
      limitation == .starting || service != nil ? nil : try? await countConnections()
    return SpeakerResponse.Handover(
      coverage: coverage, connections: connections?.values.reduce(0, +))
  }
}
