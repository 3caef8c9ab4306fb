/// A member of a memberlist cluster: SWIM with the Lifeguard extensions.
///
/// The implementation is wire-compatible with HashiCorp's memberlist, so it can form a cluster with upstream MetalLB
/// speakers, Alertmanager and Serf.
///
/// In every probe interval, a member pings another member. If there is no response, it asks other members to ping the
/// target and also tries TCP. If that fails too, the target becomes suspect, and is declared dead unless it refutes the
/// suspicion in time:
///
/// ```
///               no response                   not refuted
///      alive ───────────────▶ suspect ──────────────────────────▶ dead ──┐
///        ▲ ▲                     │                                       │ removed after
///        │ └─────────────────────┘                              left ────┘ a while
///        │    it refutes, with a higher incarnation             ▲
///        └──────────────────────────────────────────────────────┘ it leaves
/// ```
///
/// A member's incarnation is increased only by that member, so the message with the higher incarnation is newer. If the
/// incarnations are equal, dead overrides suspect, and suspect overrides alive. Broadcasts are piggybacked on pings and
/// acks, and sent in gossip datagrams. Periodically, and when joining, two members exchange their complete tables over
/// a stream ("push/pull").
///
/// This value type has no clock, sockets or tasks. The caller passes in events with the current time and performs the
/// returned actions in order. If keys are configured, the generator must be cryptographically secure, because it
/// supplies the nonces.
///
/// The following differences from memberlist are visible to other members only as timing:
///
/// - Messages are handled immediately instead of being queued.
/// - The gossip timer runs only while there is something to send.
/// - Pings are ten times less frequent while heartbeats show that all members are healthy.
/// - The probe order is stable, so each member is probed once per round.
/// - A leaving member notifies other members directly.
/// - Missing peers are retried indefinitely.
/// - A member name can be reused immediately at its expected new address.
/// - Each member is addressed with a key that it supports (``PeerKeys``).
/// - A stall of this process is detected and does not make other members suspect.
///
/// If all members support it, they also probe the kernels of unresponsive nodes (``NodeFailureDetector``). User
/// messages, ack payloads (Vivaldi) and protocol 1 are not implemented.
package struct MembershipStateMachine: Sendable {
  package struct Configuration: Sendable {
    /// A name that is unique in the cluster: the name of the Kubernetes node.
    package var name: String
    /// The address at which other members reach this member.
    package var address: MemberAddress
    /// The metadata that this member publishes to the cluster, at most ``Limits/maximumMetadataSize`` bytes.
    package var metadata: [UInt8] = []
    /// The cluster label, at most 255 bytes. Clusters with different labels ignore each other.
    package var label: String = ""
    /// The gossip keys. The first key encrypts by default, and any key can decrypt. An empty list disables encryption.
    package var keys: [GossipKey] = []
    package var versions = ProtocolVersions()
    package var parameters = MemberlistParameters.lan

    package init(name: String, address: MemberAddress) {
      self.name = name
      self.address = address
    }
  }

  package enum ConfigurationError: Error, Hashable, Sendable {
    case invalidNameLength(Int)
    case labelTooLong(Int)
    case metadataTooLong(Int)
  }

  enum Phase: Hashable, Sendable {
    case notStarted
    case running
    case leaving
    case left
  }

  let parameters: MemberlistParameters
  var localMember: LocalMember
  var format: WireFormat
  var peerKeys = PeerKeys()
  var phase = Phase.notStarted
  var table = MemberTable()
  var broadcastQueue = BroadcastQueue()
  var awareness: Awareness
  var activeProbe: Probe?
  /// Whether a probe tick occurred during the current probe.
  var isProbeDue = false
  var periodicTimers = PeriodicTimers()
  var relayedPings = RelayedPings()
  var streams = OpenStreams()
  var seedPeers = SeedPeers()
  var failureDetector: NodeFailureDetector
  /// Whether recently dead members are contacted continuously, so that they rejoin as soon as an outage ends.
  /// Otherwise, rejoining can take a whole ``MemberlistParameters/rejoinInterval``.
  package var isFastRejoinEnabled = false
  /// The final metadata of members that left before this member joined, keyed by member name. It is learned from
  /// push/pull exchanges.
  package internal(set) var departedMemberMetadata: [String: [UInt8]] = [:]
  /// The time at which a member was last declared dead.
  var lastDeathTime: ContinuousClock.Instant?
  /// The time until which this member pings at the full rate because a member has been suspected.
  var alertEndTime: ContinuousClock.Instant?
  private var lastEventTime: ContinuousClock.Instant?

  package init(_ configuration: Configuration) throws(ConfigurationError) {
    let nameLength = configuration.name.utf8.count
    guard nameLength > 0, nameLength <= Limits.maximumNodeNameLength else {
      throw .invalidNameLength(nameLength)
    }
    let label = Array(configuration.label.utf8)
    guard label.count <= 255 else { throw .labelTooLong(label.count) }
    try Self.validate(metadata: configuration.metadata)
    localMember = LocalMember(
      name: configuration.name, address: configuration.address, versions: configuration.versions,
      metadata: configuration.metadata)
    failureDetector = NodeFailureDetector(
      localName: configuration.name,
      unreachableTimeout: configuration.parameters.unreachableTimeout,
      linkLossTimeout: configuration.parameters.gossipDetectionTime
    )
    parameters = configuration.parameters
    awareness = Awareness(maxMultiplier: parameters.awarenessMaxMultiplier)
    format = WireFormat(
      label: label, cipher: GossipCipher(keys: configuration.keys),
      verifiesIncoming: parameters.verifiesIncoming, verifiesOutgoing: parameters.verifiesOutgoing,
      isCompressionEnabled: parameters.isCompressionEnabled)
  }

  private static func validate(metadata: [UInt8]) throws(ConfigurationError) {
    guard metadata.count <= Limits.maximumMetadataSize else {
      throw .metadataTooLong(metadata.count)
    }
  }

  // MARK: State

  var name: String { localMember.name }

  /// All known members, including the local member and members that have died or left.
  package var members: [Member] {
    table.allRecords.map(\.member)
      + failureDetector.retainedMembers.filter { table[$0.name] == nil }
  }

  /// Returns a member and the health of its node in constant time, or nil if the member is unknown. A member that only
  /// the failure detector still tracks is returned as dead.
  package func status(of name: String) -> (member: Member, health: NodeHealth?)? {
    let node = failureDetector.nodes[name]
    if let record = table[name] { return (record.member, node?.state.health) }
    guard var member = node?.member else { return nil }
    member.state = .dead
    return (member, node?.state.health)
  }

  /// The local health score. It is 0 when this node appears healthy, and rises when the probes that it sends fail.
  package var healthScore: Int { awareness.score }

  // MARK: Lifecycle

  /// Starts probing, gossip and push/pull exchanges, initially as the only member. Later calls have no effect.
  package mutating func start(
    now: ContinuousClock.Instant, using generator: inout some RandomNumberGenerator
  ) -> [Action] {
    perform(now: now, using: &generator) { machine, context in
      guard machine.phase == .notStarted else { return }
      machine.phase = .running
      machine.announceSelf(&context)
      machine.startPeriodicTimers(&context)
    }
  }

  /// Announces that this member is leaving, and reports ``Event/hasLeft`` once the message has spread.
  ///
  /// The member keeps responding until the caller stops it.
  package mutating func leave(
    now: ContinuousClock.Instant, using generator: inout some RandomNumberGenerator
  ) -> [Action] {
    perform(now: now, using: &generator) { machine, context in
      guard machine.phase == .running else { return }
      machine.phase = .leaving
      machine.failureDetector.stop()
      machine.broadcastLeave(&context)
    }
  }

  /// Changes the metadata that this member publishes to the cluster.
  ///
  /// - Throws: `metadataTooLong` if the metadata exceeds ``Limits/maximumMetadataSize`` bytes.
  package mutating func setMetadata(
    _ metadata: [UInt8], now: ContinuousClock.Instant,
    using generator: inout some RandomNumberGenerator
  ) throws(ConfigurationError) -> [Action] {
    try Self.validate(metadata: metadata)
    return perform(now: now, using: &generator) { machine, context in
      guard machine.localMember.metadata != metadata else { return }
      machine.localMember.metadata = metadata
      if machine.phase == .running { machine.announceSelf(&context) }
    }
  }

  // MARK: Events

  #if compiler(>=6.3)
    @specialized(where Generator == SystemRandomNumberGenerator)
  #endif
  package mutating func timerFired<Generator: RandomNumberGenerator>(
    _ timer: Timer, now: ContinuousClock.Instant, using generator: inout Generator
  ) -> [Action] {
    perform(now: now, using: &generator) { machine, context in
      switch timer {
      case .probe: machine.handleProbeTick(&context)
      case .probeTimeout: machine.startIndirectProbe(&context)
      case .probeDeadline: machine.failProbe(&context)
      case .relay(let sequenceNumber): machine.relayTimedOut(sequenceNumber, &context)
      case .suspicion(let name): machine.suspicionTimedOut(for: name, &context)
      case .gossip: machine.handleGossipTick(&context)
      case .pushPull: machine.handlePushPullTick(&context)
      case .rejoin: machine.handleRejoinTick(&context)
      case .leave: machine.finishLeaving(&context)
      case .stream(let id): machine.streamTimedOut(id, &context)
      case .failureDetector: machine.failureDetector.advance(now: context.now)
      }
    }
  }

  /// Handles an event, and collects the resulting actions.
  mutating func perform<Generator: RandomNumberGenerator>(
    now: ContinuousClock.Instant, using generator: inout Generator,
    _ event: (inout MembershipStateMachine, inout EventContext<Generator>) -> Void
  ) -> [Action] {
    var context = EventContext(now: now, generator: generator)
    detectStall(&context)
    event(&self, &context)
    runFailureDetectorCommands(&context)
    if periodicTimers.isGossipPaused, hasGossip(at: now) {
      periodicTimers.isGossipPaused = false
      periodicTimers.resume(.gossip, parameters.gossipInterval, &context)
    }
    if periodicTimers.isProbingSlowed, !isAtRest(now: now) {
      periodicTimers.isProbingSlowed = false
      periodicTimers.resume(.probe, parameters.probeInterval, &context)
    }
    if phase == .leaving, !broadcastQueue.contains(name) { finishLeaving(&context) }
    generator = context.generator
    return context.actions
  }

  /// Detects and recovers from a stall of this process.
  ///
  /// A tick or a heartbeat occurs at least once per probe interval, so a much longer gap means that the process stalled.
  /// Members may then be suspect only because their responses have not been read yet.
  private mutating func detectStall(_ context: inout EventContext<some RandomNumberGenerator>) {
    defer { lastEventTime = max(lastEventTime ?? context.now, context.now) }
    guard phase == .running, let lastEventTime, periodicTimers.areRunning else { return }
    let stall = context.now - lastEventTime
    let interval = max(parameters.probeInterval, parameters.gossipInterval)
    guard stall > interval + interval else { return }
    context.report(.stalled(stall))
    awareness.adjustScore(by: 1)
    cancelProbe(&context)
    restartSuspicions(&context)
    startPushPull(&context)
  }
}

/// The context for handling one event: the current time, the random number generator and the resulting actions.
struct EventContext<Generator: RandomNumberGenerator> {
  let now: ContinuousClock.Instant
  var generator: Generator
  /// The source and the key of the message that is being handled, if the message was encrypted.
  var sender: (address: MemberAddress, key: GossipKey.Form)?
  private(set) var actions: [MembershipStateMachine.Action] = []

  mutating func append(_ action: MembershipStateMachine.Action) {
    actions.append(action)
  }

  mutating func report(_ event: MembershipStateMachine.Event) {
    actions.append(.report(event))
  }

  mutating func setTimer(_ timer: MembershipStateMachine.Timer, after delay: Duration) {
    actions.append(.setTimer(timer, after: max(.zero, delay)))
  }

  mutating func setTimer(_ timer: MembershipStateMachine.Timer, at time: ContinuousClock.Instant) {
    setTimer(timer, after: time - now)
  }

  mutating func cancelTimer(_ timer: MembershipStateMachine.Timer) {
    actions.append(.cancelTimer(timer))
  }
}

extension MembershipStateMachine.ConfigurationError: CustomStringConvertible {
  package var description: String {
    switch self {
    case .invalidNameLength(let length):
      "the node name is \(length) bytes long: must be between 1 and \(Limits.maximumNodeNameLength)"
    case .labelTooLong(let length): "the label is \(length) bytes long: must be at most 255"
    case .metadataTooLong(let length):
      "the metadata is \(length) bytes long: must be at most \(Limits.maximumMetadataSize)"
    }
  }
}
