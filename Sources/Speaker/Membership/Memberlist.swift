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
///               no answer                     not refuted
///      alive ───────────────▶ suspect ──────────────────────────▶ dead ──┐
///        ▲ ▲                     │                                       │ forgotten after
///        │ └─────────────────────┘                              left ────┘ a while
///        │    it refutes, with a higher incarnation             ▲
///        └──────────────────────────────────────────────────────┘ it leaves
/// ```
///
/// Only a member itself increases its incarnation, so the message with the higher incarnation is newer. If the
/// incarnations are equal, the worse state wins. Broadcasts are piggybacked on pings and acks, and sent in gossip
/// datagrams. Periodically, and when joining, two members exchange their complete tables over a stream ("push/pull").
///
/// This value type has no clock, sockets or tasks. The caller passes in events with the current time and performs the
/// returned actions in order. If keys are configured, the generator must be cryptographically secure, because it
/// supplies the nonces.
///
/// The following differences from memberlist are visible to other members only as timing:
///
/// - Messages are handled immediately instead of being queued.
/// - The probe order is stable, so each member is probed once per round.
/// - A leaving member notifies other members directly.
/// - Missing peers are retried indefinitely.
/// - A name can move immediately to its expected new address.
/// - A stall of this process is detected and does not make other members suspect.
///
/// If all members support it, they also probe the kernels of unresponsive nodes (``NodeWatch``). User messages, ack
/// payloads (Vivaldi) and protocol 1 are not implemented.
package struct Memberlist: Sendable {
  package struct Configuration: Sendable {
    /// A name that is unique in the cluster: the name of the Kubernetes node.
    package var name: String
    /// The address at which others reach this member.
    package var address: MemberAddress
    /// The metadata that all members receive, at most ``Limits/metadata`` bytes.
    package var metadata: [UInt8] = []
    /// The cluster label, at most 255 bytes. Clusters with different labels ignore each other.
    package var label: String = ""
    /// The gossip keys. The first key encrypts, and any key can decrypt. An empty list disables encryption.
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
  /// Whether a probe tick occurred during the current probe.
  var probeIsDue = false
  var ticks = Ticks()
  var relays = Relays()
  var streams = OpenStreams()
  var peers = WantedPeers()
  var watch: NodeWatch
  /// The last metadata of members that left before this member joined, by name, as reported by another member.
  package internal(set) var earlierDepartures: [String: [UInt8]] = [:]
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
    watch = NodeWatch(
      own: configuration.name, toleratedSilence: configuration.parameters.toleratedSilence)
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

  // MARK: State

  var name: String { own.name }

  /// All known members, including this one and those that are gone.
  package var members: [Member] {
    table.all.map(\.member) + watch.retainedMembers.filter { table[$0.name] == nil }
  }

  /// Returns whether the named member is alive and not suspected.
  package func isAlive(_ name: String) -> Bool { table[name]?.member.state == .alive }

  /// 0 when this node seems healthy, higher when its own probes fail.
  package var healthScore: Int { awareness.score }

  /// The number of queued broadcasts.
  package var queuedBroadcasts: Int { queue.count }

  // MARK: Lifecycle

  /// Starts probing, gossip and push/pull exchanges, initially as the only member. Later calls have no effect.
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

  /// Announces that this member is leaving, and reports ``Event/hasLeft`` once the message has spread.
  ///
  /// The member keeps responding until the caller stops it.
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
  ///
  /// - Throws: `metadataTooLong` if it exceeds ``Limits/metadata`` bytes.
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

  /// Replaces the keys. The first key encrypts, and any key can decrypt. Open streams keep using the old keys.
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

  /// Detects and recovers from a stall of this process.
  ///
  /// A tick occurs at least once per gossip or probe interval, so a much longer gap means that the process stalled.
  /// Members may then be suspect only because their responses have not been read yet.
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

/// The context for handling one event: the current time, the random number generator and the resulting actions.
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
