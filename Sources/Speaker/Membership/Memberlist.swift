/// One member of a memberlist cluster: SWIM with the Lifeguard extensions, as HashiCorp's memberlist speaks it, so that ours
/// and theirs (MetalLB's speakers, Alertmanager, Serf) form one cluster.
///
/// In every probe interval, a member pings another one. Without an answer, it asks other members to ping it, too, and
/// tries TCP. If that fails as well, the target becomes suspect, and dead unless it refutes that in time:
///
/// ```
///               no answer                     not refuted
///      alive ───────────────▶ suspect ──────────────────────────▶ dead ──┐
///        ▲ ▲                     │                                       │ forgotten after
///        │ └─────────────────────┘                              left ────┘ a while
///        │    it refutes, with a higher incarnation             ▲
///        └──────────────────────────────────────────────────────┘ it leaves
/// ```
///
/// Only a member itself raises its incarnation, so of two statements about it the one with the higher incarnation is newer;
/// with equal ones the worse counts. Broadcasts travel with pings and acks and in gossip datagrams. From time to time, and for
/// joining, two members exchange their whole tables over a stream ("push/pull").
///
/// This is a value without clock, sockets or tasks: events go in as calls with the time, actions come out, to be performed in
/// order. The generator must be a cryptographic one where there are keys, as nonces come from it.
///
/// Differences from memberlist, which other members see only as timing: messages are handled at once instead of queued; the
/// order of probing stays the same, so that each member is probed once a round; a leaving member informs others directly;
/// missing peers are tried again and again; a name may move at once to its known new address; and a pause of this process is
/// detected and does not make others suspect. Where all members understand it, they also ask the kernels of silent nodes
/// (``NodeWatch``). Left out: user messages, metadata of acks (Vivaldi), protocol 1.
package struct Memberlist: Sendable {
  package struct Configuration: Sendable {
    /// Unique in the cluster; the Kubernetes node's.
    package var name: String
    /// The address at which others reach this member.
    package var address: MemberAddress
    /// At most ``Limits/metadata`` bytes, which all members receive.
    package var metadata: [UInt8] = []
    /// At most 255 bytes. Clusters with different labels ignore each other.
    package var label: String = ""
    /// The first encrypts, all decrypt; none for a cluster in clear.
    package var keys: [GossipKey] = []
    package var versions = ProtocolVersions()
    package var parameters = MemberlistParameters.lan

    package init(name: String, address: MemberAddress) {
      self.name = name
      self.address = address
    }
  }

  package enum ConfigurationError: Error, Hashable, Sendable {
    case badNameLength(Int)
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
  var own: OwnMember
  var format: WireFormat
  var phase = Phase.notStarted
  var table = MemberTable()
  var queue = BroadcastQueue()
  var awareness: Awareness
  var probe: Probe?
  /// Whether a tick came during the present probe.
  var probeIsDue = false
  var ticks = Ticks()
  var relays = Relays()
  var streams = OpenStreams()
  var peers = WantedPeers()
  var watch: NodeWatch
  private var lastEvent: ContinuousClock.Instant?

  package init(_ configuration: Configuration) throws(ConfigurationError) {
    let nameLength = configuration.name.utf8.count
    guard nameLength > 0, nameLength <= Limits.nodeName else { throw .badNameLength(nameLength) }
    let label = Array(configuration.label.utf8)
    guard label.count <= 255 else { throw .labelTooLong(label.count) }
    try Self.check(metadata: configuration.metadata)
    own = OwnMember(
      name: configuration.name, address: configuration.address, versions: configuration.versions,
      metadata: configuration.metadata)
    watch = NodeWatch(own: configuration.name)
    parameters = configuration.parameters
    awareness = Awareness(maxMultiplier: parameters.awarenessMaxMultiplier)
    format = WireFormat()
    format.label = label
    format.cipher = GossipCipher(keys: configuration.keys)
    format.verifiesIncoming = parameters.verifiesIncoming
    format.verifiesOutgoing = parameters.verifiesOutgoing
    format.compresses = parameters.compresses
  }

  private static func check(metadata: [UInt8]) throws(ConfigurationError) {
    guard metadata.count <= Limits.metadata else { throw .metadataTooLong(metadata.count) }
  }

  // MARK: What is known

  var name: String { own.name }

  /// All members in the table, including this one and those that are gone.
  package var members: [Member] { table.all.map(\.member) }

  /// 0 when this node seems healthy, higher when its own probes fail.
  package var healthScore: Int { awareness.score }

  /// The number of broadcasts that wait.
  package var queuedBroadcasts: Int { queue.count }

  // MARK: Life

  /// Starts this member, alone at first: it probes, gossips and exchanges tables from now on. Only the first call counts.
  package mutating func start(
    now: ContinuousClock.Instant, using generator: inout some RandomNumberGenerator
  ) -> [Action] {
    perform(now: now, using: &generator) { memberlist, step in
      guard memberlist.phase == .notStarted else { return }
      memberlist.phase = .running
      memberlist.announceSelf(&step)
      memberlist.startTicks(&step)
    }
  }

  /// Announces the end of this member at once, and reports ``Event/hasLeft`` when enough others know. The member still answers
  /// until the caller stops it.
  package mutating func leave(
    now: ContinuousClock.Instant, using generator: inout some RandomNumberGenerator
  ) -> [Action] {
    perform(now: now, using: &generator) { memberlist, step in
      guard memberlist.phase == .running else { return }
      memberlist.phase = .leaving
      memberlist.watch.end()
      memberlist.sayGoodbye(&step)
    }
  }

  /// Changes the metadata that all members receive.
  package mutating func setMetadata(
    _ metadata: [UInt8], now: ContinuousClock.Instant,
    using generator: inout some RandomNumberGenerator
  ) throws(ConfigurationError) -> [Action] {
    try Self.check(metadata: metadata)
    return perform(now: now, using: &generator) { memberlist, step in
      guard memberlist.own.metadata != metadata else { return }
      memberlist.own.metadata = metadata
      if memberlist.phase == .running { memberlist.announceSelf(&step) }
    }
  }

  /// Changes the keys: the first encrypts, all decrypt. Open streams keep the old ones.
  package mutating func setKeys(_ keys: [GossipKey]) {
    format.cipher = GossipCipher(keys: keys)
  }

  // MARK: Events

  package mutating func timerFired(
    _ timer: Timer, now: ContinuousClock.Instant,
    using generator: inout some RandomNumberGenerator
  ) -> [Action] {
    perform(now: now, using: &generator) { memberlist, step in
      switch timer {
      case .probe: memberlist.probeTick(&step)
      case .probeTimeout: memberlist.askOthers(&step)
      case .probeEnd: memberlist.failProbe(&step)
      case .relay(let sequenceNumber): memberlist.giveUpRelay(sequenceNumber, &step)
      case .suspicion(let name): memberlist.endSuspicion(of: name, &step)
      case .gossip: memberlist.gossipTick(&step)
      case .pushPull: memberlist.pushPullTick(&step)
      case .rejoin: memberlist.rejoinTick(&step)
      case .leave: memberlist.finishLeaving(&step)
      case .stream(let id): memberlist.streamTimedOut(id, &step)
      case .nodes: memberlist.watch.advance(now: step.now)
      }
    }
  }

  /// Handles an event, and collects the resulting actions.
  mutating func perform<Generator: RandomNumberGenerator>(
    now: ContinuousClock.Instant, using generator: inout Generator,
    _ event: (inout Memberlist, inout Step<Generator>) -> Void
  ) -> [Action] {
    var step = Step(now: now, generator: generator)
    noticePause(&step)
    event(&self, &step)
    followWatch(&step)
    if phase == .leaving, !queue.contains(name) { finishLeaving(&step) }
    generator = step.generator
    return step.actions
  }

  /// Ticks come at least every gossip or probe interval, so a longer gap means that this process stood still. Then members
  /// may be suspect only because their answers are still unread.
  private mutating func noticePause(_ step: inout Step<some RandomNumberGenerator>) {
    defer { lastEvent = max(lastEvent ?? step.now, step.now) }
    guard phase == .running, let lastEvent, ticks.areRunning else { return }
    let pause = step.now - lastEvent
    guard pause > max(parameters.probeInterval, parameters.gossipInterval) * 2 else { return }
    step.report(.paused(pause))
    awareness.apply(1)
    abandonProbe(&step)
    restartSuspicions(&step)
    exchangeTables(&step)
  }
}

/// One event while it is being handled: its time, and the resulting actions.
struct Step<Generator: RandomNumberGenerator> {
  let now: ContinuousClock.Instant
  var generator: Generator
  private(set) var actions: [Memberlist.Action] = []

  init(now: ContinuousClock.Instant, generator: Generator) {
    self.now = now
    self.generator = generator
  }

  mutating func act(_ action: Memberlist.Action) {
    actions.append(action)
  }

  mutating func report(_ event: Memberlist.Event) {
    actions.append(.report(event))
  }

  mutating func setTimer(_ timer: Memberlist.Timer, after delay: Duration) {
    actions.append(.setTimer(timer, after: max(.zero, delay)))
  }

  mutating func setTimer(_ timer: Memberlist.Timer, at time: ContinuousClock.Instant) {
    setTimer(timer, after: time - now)
  }

  mutating func cancelTimer(_ timer: Memberlist.Timer) {
    actions.append(.cancelTimer(timer))
  }
}

extension Memberlist.ConfigurationError: CustomStringConvertible {
  package var description: String {
    switch self {
    case .badNameLength(let length):
      "the node name is \(length) bytes long: must be between 1 and \(Limits.nodeName)"
    case .labelTooLong(let length): "the label is \(length) bytes long: must be at most 255"
    case .metadataTooLong(let length):
      "the metadata is \(length) bytes long: must be at most \(Limits.metadata)"
    }
  }
}
