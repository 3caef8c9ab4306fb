import Announcement
import ControllerRuntime
import CoreMetrics
import KubernetesAPI
import Logging
import Membership
import MembershipTransport
import NetworkAddresses
import ServiceLifecycle
import Synchronization
import Timekeeping

/// Gossips with the other speakers to track which are alive and to notify them when this speaker leaves.
///
/// ```
///  speakers' Pods ─▶ addresses ─┐                     ┌─▶ live speakers, and their metadata
///  secret files ──▶ keys ───────┼─▶ MembershipDaemon ─┤
///  interfaces ────▶ metadata ───┘                     └─▶ this node was suspected: announce again
/// ```
///
/// Membership is unknown until the first join attempt has finished, so that a new speaker does not assume that it is
/// alone. If gossip is disabled or its key is missing, membership follows the readiness of Nodes and Pods. Readiness is
/// also used for speakers that gossip cannot reach because their address is in the other IP family.
final class SpeakerGossip: ServiceLifecycle.Service {
  /// The interval at which key files are read. The kubelet replaces them about once a minute.
  private static let keyReloadInterval = Duration.seconds(10)

  private struct State {
    var view: MembershipView?
    var metadata: [UInt8] = []
    var daemon: MembershipDaemon?
    /// The known gossip addresses of other nodes.
    var peers: [String: MemberAddress] = [:]
    /// Members that left gracefully and have not returned.
    var gracefulDepartures: Set<String> = []
  }

  private let options: GossipOptions?
  private let nodeName: String
  private let informers: SpeakerInformers
  /// The Pods of all speakers, or nil if every Node is assumed to have one.
  private let speakerPods: SpeakerPodTracker?
  private let parameters: MemberlistParameters
  private let metrics: MembershipMetrics?
  private let time: TimeSource
  private let logger: Logger
  private let membershipKnown = Latch()
  private let state = Mutex(State())
  private let changes = EventSource<Void>()
  /// Fires when other nodes may have considered this node dead and announced its addresses.
  let possibleSplitBrains = EventSource<Void>()
  /// Open this latch once the metadata lists the node's interfaces.
  let interfacesPublished = Latch()

  init(
    options: SpeakerOptions, informers: SpeakerInformers, metrics factory: any MetricsFactory,
    time: TimeSource, logger: Logger
  ) {
    let speakers = informers.speakerPods
    let gossip = speakers == nil ? nil : options.gossip
    self.options = gossip
    self.time = time
    self.logger = logger
    nodeName = options.nodeName
    self.informers = informers
    self.speakerPods = speakers
    var parameters = gossip?.profileParameters ?? .lan
    do {
      if let gossip { parameters = try MemberlistTuning.parameters(gossip) }
    } catch {
      logger.warning(
        "ignoring the invalid memberlist configuration; correct the ConfigMap metallb-memberlist-config and restart the speakers",
        metadata: [LogKey.error: "\(error)"])
    }
    self.parameters = parameters
    metrics = gossip.map { _ in MembershipMetrics(factory: factory) }
    if gossip == nil { membershipKnown.open() }
  }

  /// The gossip daemon, or nil while it is not running.
  private var daemon: MembershipDaemon? { state.withLock { $0.daemon } }

  /// Calls the handler when members join, leave or change their metadata.
  func onChange(_ handler: @escaping @Sendable () -> Void) { changes.subscribe { handler() } }

  /// The state of the other speakers by node name, or nil if membership follows readiness instead of gossip.
  var members: [String: GossipMember]? {
    // Without permission to read Pods, this speaker cannot find the other speakers.
    guard speakerPods?.all != nil,
      case (let view?, let peers) = state.withLock({ ($0.view, $0.peers) })
    else { return nil }
    var members = view.departedMemberMetadata.mapValues { GossipMember(.departed, metadata: $0) }
    for (name, address) in peers where view.unreachablePeers.contains(address) {
      members[name] = GossipMember(.otherFamily)
    }
    for member in view.members {
      members[member.name] = GossipMember(member, health: view.nodeHealth[member.name])
    }
    return members
  }

  /// The nodes whose speakers respond, but share no gossip key with this speaker, sorted by name.
  var nodesWithOtherKey: [String] {
    state.withLock { state in
      let addresses = state.view?.peersWithOtherKey ?? []
      return state.peers.filter { addresses.contains($0.value) }.keys.sorted()
    }
  }

  /// How long a node can be silent without being declared dead.
  var toleratedOutage: Duration { parameters.unreachableTimeout }

  /// Returns the longest time that gossip needs to detect a crash.
  func crashDetectionTime(in cluster: ClusterView) -> Duration {
    parameters.crashDetectionTime(
      memberCount: cluster.nodes.count,
      usesKernelProbes: cluster.extensions.contains(.gracefulRestart))
  }

  func setFailureDetection(_ detection: FailureDetection) {
    daemon?.setKernelProbesEnabled(detection.usesKernelProbes)
    daemon?.setFastRejoinEnabled(detection.rejoinsFast)
    daemon?.setLinkLost(detection.hasLostLink)
  }

  /// Returns whether a former member left gracefully, and when it was last seen.
  func departure(of node: String) -> Layer2Move.Departure {
    state.withLock { state in
      Layer2Move.Departure(
        isGraceful: state.gracefulDepartures.contains(node), lastSeen: state.view?.lastSeen[node])
    }
  }

  /// Waits until ``members`` either lists the gossip members or falls back to readiness. Throws `CancellationError`.
  func waitForMembership() async throws { try await membershipKnown.wait() }

  /// Publishes this speaker's encoded `SpeakerMetadata`.
  func setMetadata(_ metadata: [UInt8]) {
    state.withLock { state in
      state.metadata = metadata
      state.daemon?.setMetadata(metadata)
    }
  }

  /// Leaves the gossip cluster. Returns when enough members have been notified, or after one second.
  func leave() async { await daemon?.leave() }

  // MARK: Running

  /// Gossips until graceful shutdown or cancellation. Throws when the port cannot be bound.
  func run() async throws {
    guard let options, let metrics else {
      try? await gracefulShutdown()
      return
    }
    let source = GossipKeys.Source(options)
    do {
      // Join only when ready to announce, because a member is assigned addresses immediately, even if it cannot reach
      // the API server. Without its interfaces, the others could neither probe the node nor reply on its behalf.
      try await cancelWhenGracefulShutdown { [informers, interfacesPublished] in
        try await informers.waitForSync()
        try await interfacesPublished.wait()
      }
    } catch is CancellationError {
      return
    }
    guard let keys = await waitForKeys(source) else { return }
    var configuration = MembershipConfiguration(
      name: nodeName, bindAddress: options.bindAddress, port: options.bindPort)
    configuration.parameters = parameters
    configuration.keys = keys
    configuration.metadata = state.withLock { $0.metadata }
    if keys.isEmpty {
      logger.warning(
        "no memberlist key is configured; gossip between speakers is not encrypted or authenticated"
      )
    }
    let daemon = MembershipDaemon(configuration, metrics: metrics, logger: logger) { view, events in
      self.handle(view, events)
    }
    defer { state.withLock { $0.daemon = nil } }
    state.withLock { state in
      state.daemon = daemon
      daemon.setMetadata(state.metadata)
    }
    try await withThrowingDiscardingTaskGroup { group in
      // These two tasks throw only when they are canceled.
      group.addTask {
        try? await cancelWhenGracefulShutdown {
          try await self.watchKeys(source, initialKeys: keys)
        }
      }
      group.addTask { try? await cancelWhenGracefulShutdown { try await self.watchPeers() } }
      do { try await daemon.run() } catch is CancellationError {}
    }
  }

  /// Waits for the gossip keys. Returns nil if the process shuts down first.
  ///
  /// Gossip must not fall back to plaintext, so membership is based on Node and Pod readiness in the meantime.
  private func waitForKeys(_ source: GossipKeys.Source) async -> [GossipKey]? {
    if let keys = GossipKeys.read(source) { return keys }
    logger.warning(
      "the memberlist key is missing; using Pod readiness to track speakers until the key is available",
      metadata: [LogKey.path: "\(options?.secretDirectory ?? "")"])

    membershipKnown.open()
    changes.send(())
    return try? await cancelWhenGracefulShutdown { [time] in
      while true {
        try await time.sleep(for: Self.keyReloadInterval)
        if let keys = GossipKeys.read(source) { return keys }
      }
    }
  }

  /// Reloads the keys periodically. If the key file is temporarily missing, the current keys stay in use.
  private func watchKeys(_ source: GossipKeys.Source, initialKeys first: [GossipKey]) async throws {
    guard case .directory = source else { return }
    var keyring = GossipKeyring(first)
    while true {
      try await time.sleep(for: Self.keyReloadInterval)
      guard let read = GossipKeys.read(source) else { continue }
      let last = keyring.keys
      keyring.update(read, now: time.now)
      let keys = keyring.keys
      guard keys != last else { continue }
      logger.info("memberlist keys changed", metadata: [LogKey.count: "\(keys.count)"])
      daemon?.setKeys(keys)
    }
  }

  // MARK: Peers

  private func watchPeers() async throws {
    let (updates, continuation) = AsyncStream.makeStream(
      of: Void.self, bufferingPolicy: .bufferingNewest(1))
    speakerPods?.onChange { continuation.yield() }
    try await speakerPods?.waitForSync()
    updatePeers()
    // Without permission to read Pods, there are no peers to join, so membership follows readiness.
    if speakerPods?.all == nil { membershipKnown.open() }
    for await _ in updates { updatePeers() }
  }

  private func updatePeers() {
    guard let port = options?.bindPort, let speakerPods, speakerPods.hasSynced,
      let pods = speakerPods.all
    else { return }
    // The old Pod of a replaced machine may still exist, so use the newest Pod on each node.
    let known = pods.sorted { $0.recencySortKey < $1.recencySortKey }.compactMap {
      pod -> (String, MemberAddress)? in
      guard let name = pod.spec?.nodeName, name != nodeName, let text = pod.status?.podIP,
        let address = IPAddress(text).flatMap({ MemberAddress(bytes: $0.bytes, port: port) })
      else { return nil }
      return (name, address)
    }
    let names = Dictionary(known) { _, latest in latest }
    let daemon = state.withLock { state in
      state.peers = names
      return state.daemon
    }
    daemon?.setPeers(Set(known.map(\.1)), names: names)
  }

  // MARK: Events

  private func handle(_ view: MembershipView, _ events: [MembershipStateMachine.Event]) {
    guard view.isInitialJoinComplete else { return }
    let (old, isSplitBrainPossible) = state.withLock { state in
      let signs = events.map { state.gracefulDepartures.recordAndDetectSplitBrain($0) }
      return (exchange(&state.view, with: view), signs.contains(true))
    }
    membershipKnown.open()
    // The state machine already has the metadata that it has published.
    let own = [old, view].map { $0?.members.first { $0.name == nodeName }?.metadata }
    if events.isEmpty, old != nil, own[0] != own[1] { return }
    changes.send(())
    if isSplitBrainPossible { possibleSplitBrains.send(()) }
  }
}

extension Pod {
  /// A sort key that puts terminating Pods first, and otherwise orders Pods from oldest to newest.
  fileprivate var recencySortKey: (Int, Int64) {
    (metadata.deletionTimestamp == nil ? 1 : 0, metadata.creationTimestamp?.microseconds ?? 0)
  }
}

extension Set<String> {
  /// The maximum size of the set. This limit is higher than the number of nodes in any cluster.
  fileprivate static let maximumCount = 10_000

  /// Records graceful departures, and returns whether the event indicates a possible split brain.
  ///
  /// In a split brain, other nodes announce this node's addresses because they consider this node dead or cannot
  /// reach it.
  fileprivate mutating func recordAndDetectSplitBrain(_ event: MembershipStateMachine.Event) -> Bool
  {
    switch event {
    case .refuted, .stalled: return true
    case .joined(let member): return remove(member.name) == nil
    case .left(let member):
      if member.state == .left, count < Self.maximumCount {
        insert(member.name)
      } else {
        remove(member.name)
      }
      return false
    case .updated, .suspected, .nodeHealthChanged, .conflict, .reachableOnlyOverTCP, .peerJoined,
      .peerFailed, .ignored, .hasLeft:
      return false
    }
  }
}
