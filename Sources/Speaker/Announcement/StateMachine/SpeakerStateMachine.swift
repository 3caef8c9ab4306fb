package import ClusterConfiguration
package import KubernetesAPI
package import Layer2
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
    /// The address on which gossip listens, if any.
    package var gossipAddress: IPAddress?
    /// Whether this speaker probes the kernels of silent nodes and lets them keep their addresses.
    package var usesGracefulRestart = false
    /// The time after which Kubernetes has noticed that a node is down, which by default takes up to 50 seconds.
    package var nodeFailureDetectionTime = Duration.seconds(60)

    package init(policy: Layer2Policy) { self.policy = policy }
  }

  package enum Input: Sendable {
    case configuration(ValidatedConfiguration)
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
    case probeResult(Probe, ProbeResult)
    /// kube-proxy's state or nil if it did not respond, and the wall-clock time since the Unix epoch.
    case proxyStatus(KubeProxySyncStatus?, wallTime: Duration)
    /// All objects and the membership are known, so announcements may begin.
    case start
    /// The time that ``Effect/wake(at:)`` requested has come.
    case timer
    /// The process has received SIGTERM. Announcements stay as they are.
    case terminate
    /// The speaker is about to leave gossip. Its addresses move unless it is restarting.
    case leave(isRestarting: Bool, within: Duration)
    /// The process is about to exit.
    case stop
  }

  package enum Effect: Sendable {
    case layer2(Layer2Ownership.Command)
    case setPeers(Layer2Peers)
    /// The layer 2 decision about a Service has changed.
    case layer2Changed(NamespacedName, Layer2Ownership.Change)
    /// The BGP decision about a Service has changed.
    case bgpChanged(NamespacedName, BGPAnnouncementTracker.Change)
    /// The routes of all Services have been set, so routers may discard stale ones.
    case completeInitialRoutes
    /// The result of ``Layer2Ownership/desiredStatus(of:exists:now:)`` may have changed.
    case updateStatus(NamespacedName)
    /// Publish encoded ``SpeakerMetadata`` through gossip.
    case publish([UInt8])
    case setKernelProbes(isEnabled: Bool)
    /// Send a probe, and reply with ``Input/probeResult(_:_:)``.
    case probe(Probe)
    /// Read kube-proxy's state, and reply with ``Input/proxyStatus(_:wallTime:)``.
    case readProxyStatus
    case wake(at: ContinuousClock.Instant)
    /// The state of some nodes has changed. If that affects the candidates, all Services have been reconciled.
    case nodesChanged(affectsCandidates: Bool)
    /// This speaker's probes show that a node does not serve traffic.
    case nodeFailed(String)
    /// The owner of an address did not reply to an ARP request or neighbor solicitation.
    case addressUnanswered(IPAddress)
    case conflict(Layer2Ownership.ConflictEvent, services: [NamespacedName])
    /// Not all of this node's interfaces fit in the gossip metadata.
    case interfacesOmitted
    /// The speaker has stopped announcing these Services because the process exits.
    case stopped(announced: [NamespacedName: [IPAddress]])
  }

  enum Timer: Hashable {
    case service(NamespacedName)
    case silence(node: String)
    case claim(IPAddress)
    case configuration, assignOwners, reannounce, awaitedSpeakers, metadata, sample, probes, proxy
  }

  struct ServiceRecord {
    var info: ServiceInfo
    var endpoints: UsableEndpoints
    /// Whether an advertisement selects the Service.
    var isAdvertised = false
  }

  /// How long a new speaker waits for the speakers that are about to start.
  package static let startupGracePeriod = Duration.seconds(5)
  /// The delay before this node repeats its announcements after a possible split brain. It gives members time to agree
  /// on owners.
  private static let reannounceDelay = Duration.seconds(1)

  let settings: Settings
  package private(set) var configuration = ValidatedConfiguration(pools: [])
  package internal(set) var layer2: Layer2Ownership
  package internal(set) var bgp: BGPAnnouncementTracker
  package private(set) var hasStarted = false
  package private(set) var isTerminating = false

  var table: NodeTable
  var localNode: LocalNode
  var prober = NodeProber()
  var syncGate: KubeProxySyncGate
  var formerConfigurations = FormerConfigurations()
  var services: [NamespacedName: ServiceRecord] = [:]
  var servicesByAddress: [IPAddress: [NamespacedName]] = [:]
  var sharingRanks: [IPAddress: SharingRanks] = [:]
  /// The Services to reconcile before the current input has been handled.
  var dirtyServices: Set<NamespacedName> = []
  var effects: [Effect] = []
  var isReadingProxyStatus = false
  private var needsFullPass = false
  private var hasMembership = false
  private var hasCompletedRoutes = false
  var timers: [Timer: ContinuousClock.Instant] = [:]
  private var wakeTime: ContinuousClock.Instant?
  /// The time since which each of ``NodeTable/silentNodes`` has been silent.
  private var silenceStartTimes: [String: ContinuousClock.Instant] = [:]
  private var publishedMetadata: SpeakerMetadata?

  package init(_ settings: Settings) {
    let node = settings.policy.node
    self.settings = settings
    table = NodeTable(localNode: node)
    localNode = LocalNode(settings)
    layer2 = Layer2Ownership(policy: settings.policy)
    bgp = BGPAnnouncementTracker(
      policy: BGPAnnouncementPolicy(
        node: node, ignoresExclusionLabel: settings.policy.ignoresExclusionLabel))
    syncGate = KubeProxySyncGate(node: node)
  }

  package var cluster: ClusterView { table.view }

  /// The nodes that this speaker's probes show as failing, sorted by name.
  package var failingNodes: [String] { prober.failingNodes }

  /// This speaker's probes that keep failing, including those that have never succeeded.
  package var failingProbes: [Probe] { prober.failingProbes }

  /// The nodes that respond neither at their gossip address nor to probes of Services, sorted by name.
  package var deadNodes: [String] {
    cluster.nodes.filter { $0.value.gossip == .dead && !prober.isServing($0.key) }.keys.sorted()
  }

  /// Applies an input, and returns the effects to perform in order.
  package mutating func handle(_ input: Input, now: ContinuousClock.Instant) -> [Effect] {
    // Once the caller's timer has fired, it must be set again even if the deadline is unchanged.
    let oldWakeTime: ContinuousClock.Instant? = if case .timer = input { nil } else { wakeTime }
    apply(input, now: now)
    if !isTerminating { propagateChanges(now: now) }
    publishMetadata(now: now)
    if let wakeTime, wakeTime != oldWakeTime, !isTerminating { effects.append(.wake(at: wakeTime)) }
    return exchange(&effects, with: [])
  }

  private mutating func apply(_ input: Input, now: ContinuousClock.Instant) {
    switch input {
    case .address(let event): handle(event, now: now)
    case .terminate:
      isTerminating = true
      localNode.metadata.flags.insert(.stopping)
    case .leave(let isRestarting, let timeout):
      if !isRestarting { localNode.metadata.flags.insert(.leaving) }
      let keepsAddresses = isRestarting && cluster.extensions.contains(.gracefulRestart)
      effects += layer2.beginShutdown(within: timeout, isRestarting: keepsAddresses)
        .map(Effect.layer2)
    case .stop:
      let (commands, announced) = layer2.stop()
      effects += commands.map(Effect.layer2) + [.stopped(announced: announced)]
    case _ where isTerminating: break
    case .configuration(let new): setConfiguration(new, now: now)
    case .nodes(let nodes):
      table.setNodes(nodes) { [configuration] in configuration.treatsAlike($0, $1) }
    case .speakerPods(let pods):
      table.tracksPods = pods != nil
      for (name, isReady) in pods ?? [:] { table.setPod(of: name, isReady: isReady) }
    case .members(let members):
      table.usesGossip = members != nil
      for (name, member) in members ?? [:] { table.setMember(name, to: member) }
      if !exchange(&hasMembership, with: true), table.usesGossip {
        // A move caused by a wrong guess would be permanent with `ownership: Balanced`.
        table.awaitStartingSpeakers(includesReadyPods: configuration.balancesOwners)
        setTimer(.awaitedSpeakers, at: now + Self.startupGracePeriod)
      }
    case .possibleSplitBrain: setTimer(.reannounce, at: now + Self.reannounceDelay)
    case .service(let key, let info, let endpoints): setService(key, info, endpoints, now: now)
    case .statuses(let key, let statuses, let writer):
      if let writer { table.confirmRunning(writer) }
      if layer2.setStatuses(statuses, for: key) {
        dirtyServices.insert(key)
        effects.append(.updateStatus(key))
      }
    case .statusAccess(let isGranted):
      // Owners cannot be recorded without status objects, so all speakers must then follow upstream's order.
      localNode.metadata.capabilities.set(.balancedOwnership, to: isGranted)
    case .interfaces(let interfaces): setInterfaces(interfaces)
    case .bgpSessionsDown(let areDown): localNode.areBGPSessionsDown = areDown
    case .handoverStatus(let status): localNode.metadata.handover = status
    case .probeResult(let probe, let result): record(result, of: probe, now: now)
    case .proxyStatus(let status, let wallTime):
      isReadingProxyStatus = false
      dirtyServices.formUnion(syncGate.handle(status, now: now, wallTime: wallTime))
      if !syncGate.isEmpty { setTimer(.proxy, at: now + KubeProxySyncGate.pollInterval) }
    case .start: start(now: now)
    case .timer: fireTimers(now: now)
    }
  }

  private mutating func setConfiguration(
    _ new: ValidatedConfiguration, now: ContinuousClock.Instant
  ) {
    let (old, oldFormer) = (exchange(&configuration, with: new), formerConfigurations)
    if let expiry = formerConfigurations.update(from: old, to: new, now: now) {
      setTimer(.configuration, at: expiry)
    }
    guard old != new || oldFormer != formerConfigurations else { return }
    localNode.namedInterfaces = Set(new.pools.flatMap(\.l2Advertisements).flatMap(\.interfaces))
    needsFullPass = true
  }

  private mutating func setInterfaces(_ interfaces: LocalInterfaces) {
    let old = exchange(&localNode.interfaces, with: interfaces)
    table.kernelAnswersARP = interfaces.kernelAnswersARP
    // If no subnet contains a node address, keep the previous subnets. An address that disappears briefly must not
    // change the routes.
    let own = cluster.nodes[table.localNode]?.allAddresses ?? []
    if own.contains(where: { address in interfaces.subnets.contains { $0.contains(address) } })
      || !hasStarted
    {
      bgp.policy.localNetworks = interfaces.subnets
    }
    guard hasStarted,
      old?.supportByName != interfaces.supportByName || old?.published != interfaces.published
    else { return }
    needsFullPass = true
    // If an advertisement selects interfaces by name, the status lists those that are usable.
    for (key, outcome) in layer2.outcomes
    where outcome.announcement.map({ $0.settings.interfaces != .all }) ?? false {
      effects.append(.updateStatus(key))
    }
  }

  private mutating func start(now: ContinuousClock.Instant) {
    localNode.start(
      awaitsProbes: cluster.extensions.contains(.ranking) && table.hasEstablishedPeer, now: now)
    publishMetadata(now: now)
    _ = table.takeChanges()
    for key in services.keys.sorted() { registerInitialService(key, now: now) }
    layer2.finishInitialSync()
    (hasStarted, needsFullPass) = (true, true)
  }

  // MARK: Propagating changes

  private mutating func propagateChanges(now: ContinuousClock.Instant) {
    // Probe results and node states depend on each other, so repeat until neither changes.
    repeat {
      publishMetadata(now: now)
      let wasComplete = table.peers.isComplete
      let changes = table.takeChanges()
      // With these options, the candidates depend on whether a speaker is restarting.
      let isFullPass =
        exchange(&needsFullPass, with: false) || changes.affectsCandidates
        || changes.speakers.contains(table.localNode)
        || !changes.speakers.isEmpty && (configuration.movesOnRestart || layer2.owners.isInUse)
      if isFullPass || wasComplete != table.peers.isComplete {
        effects.append(.setPeers(table.peers))
      }
      if isFullPass {
        effects.append(.setKernelProbes(isEnabled: cluster.extensions.contains(.gracefulRestart)))
      }
      if hasStarted { reconcile(after: changes, isFullPass: isFullPass, now: now) }
      guard isFullPass || !changes.nodes.isEmpty else { break }
      effects.append(.nodesChanged(affectsCandidates: isFullPass))
      for name in changes.nodes { trackSilence(of: name, now: now) }
      // The addresses that this node answers for on behalf of others cannot be probed from here.
      if hasStarted {
        updateProbeTargets(resamples: isFullPass || !changes.speakers.isEmpty, now: now)
      }
    } while true
    if hasStarted, !hasCompletedRoutes, !localNode.metadata.flags.contains(.awaitingProbes) {
      hasCompletedRoutes = true
      effects.append(.completeInitialRoutes)
    }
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

  private mutating func publishMetadata(now: ContinuousClock.Instant) {
    if !isTerminating {
      let failing = prober.failingNodes
      for node in failing
      where !localNode.metadata.failingNodes.contains(SpeakerMetadata.hash(ofNode: node)) {
        effects.append(.nodeFailed(node))
      }
      localNode.metadata.failingNodes = failing.map(SpeakerMetadata.hash(ofNode:))
      let next = localNode.update(
        isNetworkUnavailable: cluster.nodes[table.localNode]?.isNetworkUnavailable == true,
        isMonitored: prober.hasBaseline, now: now)
      if let next { setTimer(.metadata, at: next) }
    }
    let (old, new) = (publishedMetadata, localNode.metadata)
    guard new != old else { return }
    publishedMetadata = new
    let encoded = new.encoded
    effects.append(.publish(encoded))
    // Decide on the basis of what the other speakers receive.
    guard let received = SpeakerMetadata(decoding: encoded), !isTerminating else { return }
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
    effects += claimed.sorted().map { .layer2(.reannounce($0)) }
    if due.contains(.configuration) { setConfiguration(configuration, now: now) }
    if due.contains(.awaitedSpeakers) { table.stopAwaitingSpeakers() }
    if due.contains(.assignOwners) { dirtyServices.formUnion(layer2.assignOwners(cluster)) }
    if due.contains(.reannounce) {
      effects += layer2.announcedAddresses.map { .layer2(.reannounce($0)) }
    }
    if due.contains(.sample) { updateProbeTargets(resamples: true, now: now) }
    if due.contains(.proxy), !exchange(&isReadingProxyStatus, with: true) {
      effects.append(.readProxyStatus)
    }
  }
}

extension OptionSet where Element == Self {
  /// Inserts or removes an option.
  mutating func set(_ option: Self, to isOn: Bool) {
    if isOn { formUnion(option) } else { subtract(option) }
  }
}

extension ValidatedConfiguration {
  /// Whether any advertisement sets `ownership: Balanced`.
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
    return agree { $0[NodeState.exclusionLabel] != nil }
      && peers.allSatisfy { agree($0.selectsNode) }
      && pools.allSatisfy { pool in
        pool.bgpAdvertisements.allSatisfy { agree($0.selectsNode) }
          && pool.l2Advertisements.allSatisfy {
            agree($0.selectsNode) && agree($0.preferenceWeight)
          }
      }
  }
}
