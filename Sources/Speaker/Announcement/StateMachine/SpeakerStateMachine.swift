package import BGP
package import ClusterConfiguration
import CompactCollections
package import KubernetesAPI
package import Layer2
import Membership
package import MetalLBAPI
package import NetworkAddresses

/// Makes all announcement decisions of one speaker.
///
/// ```
///  Nodes, Pods, gossip ─▶ NodeTable ─▶ ClusterView ─┬─▶ Layer2Ownership ────────▶ ARP and NDP
///                           ▲    │                  └─▶ BGPAnnouncementTracker ─▶ routes
///                           │    ▼                         ▲
///                          NodeProber ◀─────────────── Services, configuration
/// ```
///
/// The configuration, Kubernetes and gossip membership determine which nodes are eligible, as in upstream. The
/// speakers' own observations only choose among those nodes, so they never leave an address without an announcer.
///
/// This type performs no I/O. The speaker and the simulator pass it the same inputs, and perform its effects in order.
package struct SpeakerStateMachine: Sendable {
  package struct Settings: Sendable {
    package var policy: Layer2Policy
    /// The class of Services to handle, or nil for Services without a class.
    package var loadBalancerClass: String?
    /// The longest outage of a node that moves no address.
    package var toleratedOutage = OwnershipTiming.toleratedOutage
    /// Whether this speaker probes Services through other nodes while it postpones a move.
    package var usesServiceProbes = true
    /// Whether the previous speaker has left its handover rules, so that the node keeps its place in the chains.
    package var inheritsHandoverRules = false
    /// The states in which this node transfers its traffic to other nodes.
    package var drainOn: Set<DrainTrigger> = []
    /// Whether the BGP sessions belong to another process, such as FRR.
    package var sessionsOutliveSpeaker = false
    /// Whether this speaker probes the kernels of silent nodes and lets them keep their addresses.
    package var usesGracefulRestart = false
    /// The time after which Kubernetes has noticed that a node is down, which by default takes up to 50 seconds.
    package var nodeFailureDetectionTime = Duration.seconds(60)

    package init(policy: Layer2Policy) { self.policy = policy }
  }

  package enum Input: Sendable {
    /// The configuration, and the sources that are missing from it.
    case configuration(ValidatedConfiguration, gaps: [ConfigurationGap] = [])
    /// All Nodes.
    case nodes([Node])
    /// The nodes whose speaker Pod has changed, with its readiness or nil if there is no Pod. The dictionary is nil if
    /// the Pods cannot be read.
    case speakerPods([String: Bool?]?)
    /// The speakers whose state in gossip has changed, or nil if membership follows readiness instead.
    case members([String: GossipMember?]?)
    /// Other nodes may have considered this node dead and announced its addresses.
    case possibleSplitBrain
    /// A Service has changed. Its properties are nil if it was deleted.
    case service(NamespacedName, ServiceInfo?, UsableEndpoints)
    /// The status objects of all nodes for a Service, and the node that has just written one, if any.
    case statuses(NamespacedName, [ServiceL2Status], writer: String?)
    /// Whether this speaker is permitted to write status objects.
    case statusAccess(Bool)
    case interfaces(LocalInterfaces)
    case address(AddressEvent)
    /// Whether the node has BGP peers but no established session.
    case bgpSessionsDown(Bool)
    case handoverStatus(HandoverStatus?)
    /// Another node may have been the last to send from these addresses, and can no longer serve them.
    case reannounce([IPAddress])
    case probeResult(Probe, ProbeResult)
    /// kube-proxy's state or nil if it did not respond, and the wall-clock time since the Unix epoch.
    case proxyStatus(KubeProxySyncStatus?, wallTime: Duration)
    /// All objects and the membership are known, so announcements may begin.
    case start
    /// The time that ``Effect/wake(at:)`` requested has come.
    case timer
    /// The process has received SIGTERM. The value is whether the cache shows that its Pod is being deleted.
    case terminate(isPodDeleted: Bool)
    /// The reply to ``ShutdownStep/readWorkload(within:)``.
    case workload(SpeakerWorkload)
    /// The reply to ``ShutdownStep/leaveGossip``.
    case leftGossip
  }

  /// A pass over all Services returns several effects for each, so the large cases are indirect.
  package enum Effect: Sendable {
    case layer2(Layer2Ownership.Command)
    case setPeers(Layer2Peers)
    /// Replace the routes of a Service.
    case setRoutes(NamespacedName, [RouteAnnouncement])
    /// The layer 2 decision about a Service has changed.
    indirect case layer2Changed(NamespacedName, Layer2Ownership.Change)
    /// The BGP decision about a Service has changed.
    indirect case bgpChanged(NamespacedName, BGPAnnouncementTracker.Change)
    /// The routes of all Services have been set, so routers may discard stale ones.
    case completeInitialRoutes
    /// The routes have been set, except for those that depend on missing sources. They must not replace the routes of a
    /// previous speaker.
    case acceptPartialRoutes(missing: [ConfigurationObject])
    /// ``SpeakerStateMachine/isConfigurationComplete`` has become true.
    case configurationCompleted
    /// The result of ``SpeakerStateMachine/missingConfiguration(of:)`` has changed.
    case missingConfigurationChanged(NamespacedName)
    /// The result of ``Layer2Ownership/desiredStatus(of:exists:now:)`` may have changed.
    case updateStatus(NamespacedName)
    /// Publish encoded ``SpeakerMetadata`` through gossip.
    case publish([UInt8])
    case setFailureDetection(FailureDetection)
    /// Send a probe, and reply with ``Input/probeResult(_:_:)``.
    indirect case probe(Probe)
    /// Read kube-proxy's state, and reply with ``Input/proxyStatus(_:wallTime:)``.
    case readProxyStatus(KubeProxySyncStatus.Request)
    case wake(at: ContinuousClock.Instant)
    /// The state of some nodes has changed. If that affects the candidates, all Services have been reconciled.
    case nodesChanged(affectsCandidates: Bool)
    /// The pools have changed in a way that affects no Service.
    case poolsChanged
    /// This speaker's probes show that a node whose speaker is down does not serve traffic.
    case nodeFailed(String)
    indirect case conflict(Layer2Ownership.ConflictEvent, services: [NamespacedName])
    /// No Service has the address anymore, so its counters can be removed.
    case addressReleased(IPAddress)
    /// Not all of this node's interfaces fit in the gossip metadata.
    case interfacesOmitted
    case shutdown(ShutdownStep)
    /// The reason for the shutdown has been decided, and this many layer 2 addresses move to other nodes.
    case shutdownBegan(SpeakerShutdownReason, transferCount: Int)
    /// The speaker has stopped announcing these Services because the process exits.
    case stopped(announced: [NamespacedName: [IPAddress]])

    /// Whether the effect only produces logs, events, metrics or status objects, and can therefore wait for the others.
    package var isReport: Bool {
      switch self {
      case .layer2Changed, .bgpChanged, .updateStatus, .nodeFailed, .conflict, .interfacesOmitted,
        .addressReleased, .shutdownBegan, .stopped, .missingConfigurationChanged:
        true
      case .layer2, .setPeers, .setRoutes, .completeInitialRoutes, .publish, .setFailureDetection,
        .probe, .readProxyStatus, .wake, .nodesChanged, .poolsChanged, .shutdown,
        .acceptPartialRoutes, .configurationCompleted:
        false
      }
    }
  }

  enum Timer: Hashable {
    case service(NamespacedName)
    case silence(node: String)
    case claim(IPAddress)
    case gracePeriods, assignOwners, reannounce, awaitedSpeakers, metadata, sample, probes, proxy
    case takeover
  }

  struct ServiceRecord {
    var info: ServiceInfo
    var endpoints: UsableEndpoints
  }

  /// The delay before this node repeats its announcements after a possible split brain. It gives members time to agree
  /// on owners.
  private static let reannounceDelay = Duration.seconds(1)
  /// The delay before a takeover is published, so that a failover of many addresses causes few updates.
  private static let takeoverPublicationDelay = Duration.milliseconds(500)

  let settings: Settings
  package private(set) var configuration = ValidatedConfiguration(pools: [])
  package internal(set) var layer2: Layer2Ownership
  package internal(set) var bgp: BGPAnnouncementTracker
  package private(set) var hasStarted = false

  var table: NodeTable
  var localNode: LocalNode
  var prober = NodeProber()
  var syncGate: KubeProxySyncGate
  var shutdown: Shutdown?
  var gracePeriods: [NamespacedName: GracePeriod] = [:]
  var services: CompactDictionary<NamespacedName, ServiceRecord> = [:]
  var servicesByAddress = CompactMultimap<IPAddress, NamespacedName>()
  var sharingRanks: [IPAddress: SharingRanks] = [:]
  var sharingGroups: [IPAddress: SharingGroup] = [:]
  var completeness = Completeness()
  /// The Services to reconcile before the current input has been handled.
  var dirtyServices: Set<NamespacedName> = []
  var effects: [Effect] = []
  var needsFullPass = false
  private var hasMembership = false
  var timers: CompactDictionary<Timer, ContinuousClock.Instant> = [:]
  private var wakeTime: ContinuousClock.Instant?
  /// The time since which each of ``NodeTable/silentNodes`` has been silent.
  private var silenceStartTimes: [String: ContinuousClock.Instant] = [:]
  private var publishedMetadata: SpeakerMetadata?

  package init(_ settings: Settings) {
    let node = settings.policy.node
    self.settings = settings
    table = NodeTable(localNode: node, drainOn: settings.drainOn)
    localNode = LocalNode(settings)
    layer2 = Layer2Ownership(policy: settings.policy)
    bgp = BGPAnnouncementTracker(
      policy: BGPAnnouncementPolicy(
        node: node, exemptNodes: settings.policy.exemptNodes))
    syncGate = KubeProxySyncGate(node: node)
  }

  package var cluster: ClusterView { table.view }

  /// Whether membership follows gossip instead of the readiness of Pods.
  package var usesGossip: Bool { table.usesGossip }

  /// This speaker's encoded ``SpeakerMetadata``.
  package var encodedMetadata: [UInt8] { localNode.metadata.encoded }

  /// Returns whether a node's speaker was only expected to start, and never joined gossip. Taking its addresses is
  /// then no failover.
  package func hasNeverJoined(_ node: String) -> Bool {
    table.usesGossip && cluster.nodes[node].map { $0.gossip == nil } == true
  }

  /// The nodes that respond neither at their gossip address nor to probes of Services, sorted by name.
  package var deadNodes: [String] {
    cluster.nodes.filter { $0.value.gossip == .dead && !table.isServing($0.key) }.keys.sorted()
  }

  /// The nodes that gossip has lost and that serve no probes, although Kubernetes considers them ready.
  ///
  /// Unlike ``deadNodes``, this includes nodes without a verdict on their kernel, as when most nodes fail together. It is
  /// empty without kernel probes, because the crash of a speaker would look the same.
  package var missingReadyNodes: [String] {
    guard cluster.extensions.contains(.gracefulRestart) else { return [] }
    return cluster.nodes.compactMap { name, node in
      node.isReady && node.gossip?.isMissing == true && !table.isServing(name) ? name : nil
    }
  }

  /// Applies an input, and returns the effects to perform in order.
  package mutating func handle(_ input: Input, now: ContinuousClock.Instant) -> [Effect] {
    // Once the caller's timer has fired, it must be set again even if the deadline is unchanged.
    let oldWakeTime: ContinuousClock.Instant? = if case .timer = input { nil } else { wakeTime }
    if shutdown == nil { apply(input, now: now) }
    if shutdown == nil {
      propagateChanges(now: now)
      if let wakeTime, wakeTime != oldWakeTime { effects.append(.wake(at: wakeTime)) }
    } else {
      continueShutdown(input, now: now)
    }
    return exchange(&effects, with: [])
  }

  /// Returns a copy that has reconciled every Service again, so that the simulator can verify incremental results.
  package func recomputed(now: ContinuousClock.Instant) -> Self {
    var copy = self
    copy.needsFullPass = true
    if shutdown == nil { copy.propagateChanges(now: now) }
    return copy
  }

  private mutating func apply(_ input: Input, now: ContinuousClock.Instant) {
    switch input {
    case .address(let event): handle(event, now: now)
    case .terminate(let isPodDeleted): terminate(isPodDeleted: isPodDeleted, now: now)
    case .workload(let workload): beginShutdown(workload, now: now)
    case .leftGossip: break
    case .configuration(let new, let gaps):
      setConfiguration(new, now: now)
      setGaps(gaps)
    case .nodes(let nodes):
      table.setNodes(nodes) { [configuration] in configuration.treatsAlike($0, $1) }
    case .speakerPods(let pods):
      table.tracksPods = pods != nil
      for (name, isReady) in pods ?? [:] { table.setPod(of: name, isReady: isReady) }
    case .members(let members):
      table.usesGossip = members != nil
      for (name, member) in members ?? [:] {
        table.setMember(name, to: member)
        let node = cluster.nodes[name].flatMap { $0.isMember ? $0 : nil }
        layer2.owners.compareRecords(with: node?.metadata?.latestTakeover, of: name)
      }
      if !exchange(&hasMembership, with: true), table.usesGossip {
        // A move caused by a wrong guess would be permanent with `placement: Balanced`.
        table.awaitStartingSpeakers(includesReadyPods: configuration.balancesOwners)
        setTimer(.awaitedSpeakers, at: now + OwnershipTiming.startupGracePeriod)
      }
    case .possibleSplitBrain: setTimer(.reannounce, at: now + Self.reannounceDelay)
    case .service(let key, let info, let endpoints): setService(key, info, endpoints, now: now)
    case .statuses(let key, let statuses, let writer):
      if let writer { table.confirmRunning(writer) }
      if layer2.setStatuses(statuses, for: key) {
        dirtyServices.insert(key)
        effects.append(.updateStatus(key))
      }
      if layer2.owners.latestTakeover != localNode.metadata.latestTakeover {
        setTimer(.takeover, at: now + Self.takeoverPublicationDelay)
      }
    case .statusAccess(let isGranted):
      // Owners cannot be recorded without status objects, so all speakers must then follow upstream's order.
      localNode.metadata.capabilities.set(.balancedOwnership, to: isGranted)
    case .interfaces(let interfaces): setInterfaces(interfaces)
    case .bgpSessionsDown(let areDown): localNode.areBGPSessionsDown = areDown
    case .handoverStatus(let status): localNode.metadata.handover = status
    case .reannounce(let addresses):
      reannounce(Set(layer2.announcedAddresses).intersection(addresses).sorted())
    case .probeResult(let probe, let result): record(result, of: probe, now: now)
    case .proxyStatus(let status, let wallTime):
      dirtyServices.formUnion(syncGate.handle(status, now: now, wallTime: wallTime))
    case .start: start(now: now)
    case .timer: fireTimers(now: now)
    }
  }

  private mutating func setConfiguration(
    _ new: ValidatedConfiguration, now: ContinuousClock.Instant
  ) {
    guard new != configuration else { return }
    let unchangedPools = configuration.poolsAnnouncedAlike(in: new)
    if !hasStarted {
      needsFullPass = true
    } else if affectsServices(new, unchangedPools: unchangedPools) {
      updateGracePeriods(for: new, now: now)
      needsFullPass = true
    } else {
      layer2.forgetCandidates(exceptOfPools: unchangedPools)
      effects.append(.poolsChanged)
    }
    configuration = new
    localNode.namedInterfaces = Set(new.pools.flatMap(\.l2Advertisements).flatMap(\.interfaces))
  }

  private mutating func setInterfaces(_ interfaces: LocalInterfaces) {
    let old = exchange(&localNode.currentInterfaces, with: interfaces)
    table.kernelAnswersARP = interfaces.kernelAnswersARP
    guard hasStarted,
      old?.supportByName != interfaces.supportByName || old?.published != interfaces.published
    else { return }
    // If an advertisement selects interfaces by name, the status lists those that are usable.
    for (key, outcome) in layer2.outcomes
    where outcome.announcement.map({ $0.settings.interfaces != .all }) ?? false {
      effects.append(.updateStatus(key))
    }
  }

  private mutating func start(now: ContinuousClock.Instant) {
    localNode.start(
      awaitsProbes: cluster.extensions.contains(.serviceProbes) && table.hasEstablishedPeer,
      nodes: cluster.nodes, now: now)
    needsFullPass = true
    updateAffectedServices()
    publishMetadata(now: now)
    _ = table.takeChanges()
    updateAllSharingGroups()
    for key in services.keys.sorted() { registerInitialService(key, now: now) }
    layer2.finishInitialSync()
    hasStarted = true
  }

  // MARK: Propagating changes

  private mutating func propagateChanges(now: ContinuousClock.Instant) {
    // Probe results and node states depend on each other, so repeat until neither changes.
    repeat {
      if hasStarted { updateAffectedServices() }
      publishMetadata(now: now)
      let oldPeers = table.peers
      let changes = table.takeChanges()
      // With these options, the candidates depend on whether a speaker is restarting.
      let isFullPass =
        exchange(&needsFullPass, with: false) || changes.affectsCandidates
        || changes.speakers.contains(table.localNode)
        || !changes.speakers.isEmpty && (configuration.movesOnRestart || layer2.owners.isInUse)
        || affectsServices(changes)
      if isFullPass || oldPeers != table.peers { effects.append(.setPeers(table.peers)) }
      if isFullPass { effects.append(.setFailureDetection(failureDetection)) }
      if hasStarted { reconcile(after: changes, isFullPass: isFullPass, now: now) }
      guard isFullPass || !changes.nodes.isEmpty || !changes.addresses.isEmpty else { break }
      effects.append(.nodesChanged(affectsCandidates: isFullPass))
      for name in changes.nodes { trackSilence(of: name, now: now) }
      guard hasStarted else { continue }
      // A change of the speakers can change the monitors, controls and helpers of other nodes. The Nodes' addresses
      // determine which Pods can be probed.
      let affectsAllNodes = isFullPass || !changes.speakers.isEmpty || !changes.addresses.isEmpty
      let nodes = affectsAllNodes ? Set(cluster.nodes.keys).union(prober.nodes) : changes.nodes
      updateChecks(of: nodes, returns: changes.returns, now: now)
    } while true
    reportCompleteness()
    if let request = syncGate.beginRequest(now: now) { effects.append(.readProxyStatus(request)) }
    if let time = syncGate.nextRequestTime { setTimer(.proxy, at: time) }
    effects += prober.takeDueProbes(now: now).map(Effect.probe)
    if let deadline = prober.nextDeadline { setTimer(.probes, at: deadline) }
  }

  private mutating func trackSilence(of name: String, now: ContinuousClock.Instant) {
    guard table.silentNodes.contains(name) else {
      guard let start = silenceStartTimes.removeValue(forKey: name) else { return }
      timers[.silence(node: name)] = nil
      // The other node has probably missed this node too. Gossip does not report that in every case.
      if cluster.nodes[name]?.gossip == .alive, now - start >= Self.reannounceDelay {
        setTimer(.reannounce, at: now + Self.reannounceDelay)
      }
      return
    }
    guard silenceStartTimes[name] == nil else { return }
    silenceStartTimes[name] = now
    setTimer(.silence(node: name), at: now + settings.nodeFailureDetectionTime)
  }

  private mutating func updateLocalNode(now: ContinuousClock.Instant) {
    let node = cluster.nodes[table.localNode]
    let isMonitored =
      node?.isNetworkUnavailable == true && node?.speaker == .running
      && cluster.extensions.contains(.serviceProbes)
      && table.monitors(of: table.localNode).contains { !table.probePaths(to: $0).isEmpty }
    let old = localNode.interfaces
    let context = LocalNode.Context(
      nodes: cluster.nodes, isMonitored: isMonitored, toleratedOutage: settings.toleratedOutage)
    if let next = localNode.update(context, now: now) { setTimer(.metadata, at: next) }
    let new = localNode.interfaces
    bgp.policy.localNetworks = new.subnets
    if old.supportByName != new.supportByName || old.published != new.published {
      needsFullPass = true
    }
  }

  private mutating func publishMetadata(now: ContinuousClock.Instant) {
    updateLocalNode(now: now)
    let (old, new) = (publishedMetadata, localNode.metadata)
    guard new != old else { return }
    publishedMetadata = new
    let encoded = new.encoded
    effects.append(.publish(encoded))
    // Decide on the basis of what the other speakers receive.
    guard let received = SpeakerMetadata(decoding: encoded) else { return }
    if received.interfaces.count < new.interfaces.count,
      new.interfaces.count != old?.interfaces.count
    {
      effects.append(.interfacesOmitted)
    }
    table.setLocalMetadata(received)
  }

  // MARK: Timers

  /// Starts a timer, unless it is already due earlier.
  mutating func setTimer(_ timer: Timer, at deadline: ContinuousClock.Instant) {
    timers[timer] = min(timers[timer] ?? deadline, deadline)
    wakeTime = min(wakeTime ?? deadline, deadline)
  }

  private mutating func fireTimers(now: ContinuousClock.Instant) {
    let due = timers.filter { $0.value <= now }.keys
    for timer in due { timers[timer] = nil }
    wakeTime = timers.values.min()
    for case .service(let key) in due {
      dirtyServices.insert(key)
      if layer2[key]?.announcement != nil { effects.append(.updateStatus(key)) }
    }
    for case .silence(let name) in due where table.confirmRunning(name) {
      // Let the other node see that both announce the same addresses.
      setTimer(.reannounce, at: now + Self.reannounceDelay)
    }
    let claimed = due.compactMap { if case .claim(let address) = $0 { address } else { nil } }
    reannounce(claimed.sorted())
    if due.contains(.gracePeriods) { expireGracePeriods(now: now) }
    if due.contains(.takeover) { localNode.metadata.latestTakeover = layer2.owners.latestTakeover }
    if due.contains(.awaitedSpeakers) { table.stopAwaitingSpeakers() }
    if due.contains(.assignOwners) { dirtyServices.formUnion(layer2.assignOwners(cluster)) }
    if due.contains(.reannounce) { reannounce(layer2.announcedAddresses) }
    if due.contains(.sample) { updateChecks(of: Set(prober.nodes), now: now) }
  }
}

extension OptionSet where Element == Self {
  /// Inserts or removes an option.
  mutating func set(_ option: Self, to isOn: Bool) {
    if isOn { formUnion(option) } else { subtract(option) }
  }
}

extension ValidatedConfiguration {
  /// Whether any advertisement sets `placement: Balanced`.
  fileprivate var balancesOwners: Bool {
    pools.contains { $0.l2Advertisements.contains(where: \.isBalanced) }
  }

  /// Whether any advertisement sets `onRestart: Move`.
  fileprivate var movesOnRestart: Bool {
    pools.contains { !$0.l2Advertisements.usesGracefulRestart }
  }

  /// Returns whether no selector distinguishes between two sets of Node labels.
  fileprivate func treatsAlike(_ first: [String: String], _ second: [String: String]) -> Bool {
    func agree(_ property: ([String: String]) -> some Equatable) -> Bool {
      property(first) == property(second)
    }
    return agree(ExemptNodes.noNodes.excludesNode) && agree(ExemptNodes.controlPlane.excludesNode)
      && peers.allSatisfy { agree($0.selectsNode) }
      && pools.allSatisfy { pool in
        pool.bgpAdvertisements.allSatisfy { agree($0.selectsNode) }
          && pool.l2Advertisements.allSatisfy {
            agree($0.selectsNode) && agree($0.preferenceWeight)
          }
      }
  }
}
