import Algorithms

/// Determines whether the nodes of unresponsive members are up by probing their kernels.
///
/// Gossip takes seconds to distinguish a dead node from a busy speaker. A node's kernel responds immediately to a TCP
/// connection on the gossip port, whatever the state of its speaker. ARP is not suitable, because proxies, switches and
/// attackers reply on behalf of dead nodes.
///
/// A heartbeat is sent every 300 ms. If one is missed, the first probe starts at most 380 ms after the previous
/// heartbeat. If the probe gets no response within 100 ms, the member is marked as suspect, and every member
/// starts probing the node. Each probe consists of three connection attempts, 100 ms apart. With
/// ``MemberlistParameters/unreachableTimeout``, probes are repeated until the node has been silent for that long.
///
/// | Time since the node fell silent | `unreachableTimeout` of 3 s | `unreachableTimeout` of 0 |
/// |---|---|---|
/// | first attempt by the watching member | 0.08–0.38 s | 0.08–0.38 s |
/// | first attempt by the other members | 0.18–0.48 s | 0.18–0.48 s |
/// | last attempt, which a node must miss to be declared dead | 3.18–3.58 s | 0.28–0.68 s |
/// | node declared dead | 3.28–3.68 s | 0.38–0.78 s |
///
/// The gossip suspicion expires after 4.18 s at the earliest. The suspect message and its
/// refutation may both be lost in the outage, so the suspicion is resent to the member with every heartbeat. In a large
/// cluster, each member resends it less often and pauses between its probes (``slowdownFactor``).
///
/// Members form a ring ordered by name. Each member sends heartbeats to the next one, which watches it. The traffic per
/// member and the time to detect a crash are therefore independent of the cluster size. The first member sets the pace,
/// and the others send their heartbeat when they receive one, so that each process wakes up only once per interval.
///
/// Two rules prevent false positives. First, a node is declared dead only if its kernel responded while the node was
/// healthy, because otherwise a firewall may be dropping the probes. Second, some other member must be reachable,
/// because otherwise the local node may be the isolated one, and the decision is left to gossip. In a cluster of two
/// there is no other member to check. If the local node has lost its link, the switch may be restarting, so the
/// verdict is postponed until gossip alone would have reached it. An `unreachableTimeout` of 0 is never prolonged.
///
/// Members do not have to enable kernel probes at the same moment. A member that receives no heartbeats from its
/// predecessor probes the predecessor's kernel instead.
struct NodeFailureDetector: Sendable {
  /// One kernel probe, which may consist of several connection attempts.
  struct KernelProbeState: Sendable {
    var number: UInt32
    var startTime: ContinuousClock.Instant
    var attemptCount = 1
    /// The time when the latest attempt times out.
    var deadline: ContinuousClock.Instant
    /// Whether this is a background probe that tests if the kernel responds, rather than a reaction to a suspected
    /// failure.
    var isRoutine: Bool
    var isEscalated = false
    /// Whether an attempt failed locally, which makes a timeout meaningless.
    var hasSendFailure = false
    /// The sequence number of the indirect ping that runs alongside the probe.
    var indirectPingSequenceNumber: UInt32?

    /// The time when the latest attempt was made.
    var lastAttemptTime: ContinuousClock.Instant { deadline - NodeFailureDetector.attemptInterval }
  }

  enum Command: Hashable, Sendable {
    case sendHeartbeat(to: MemberAddress)
    /// Probe a node's kernel at its gossip address.
    case probeKernel(KernelProbeID, MemberAddress)
    /// Ping a member, whose ack then counts as a heartbeat.
    case ping(Member)
    /// Resend the suspicion to the suspected member, so that the member can refute it.
    case resendSuspicion(Member)
    /// Notify all members that a node is unresponsive, and ask some of them to ping it.
    case raiseSuspicion(String)
    /// The health of a member's node has changed.
    case nodeHealthChanged(Member)
  }

  enum State: Hashable {
    case present
    case speakerDown(since: ContinuousClock.Instant)
    case speakerGone(since: ContinuousClock.Instant)
    case dead(since: ContinuousClock.Instant, detectedAt: ContinuousClock.Instant)

    /// The health to report, or nil if only the gossip state applies.
    var health: NodeHealth? {
      switch self {
      case .present: nil
      case .speakerDown(let since): .speakerDown(since: since)
      case .speakerGone: .speakerGone
      case .dead(let since, _): .dead(since: since)
      }
    }
  }

  struct Node {
    var member: Member
    var state = State.present
    /// Whether the member is present according to gossip.
    var isGossipMember = true
    var isSuspected = false
    var lastHeartbeatTime: ContinuousClock.Instant
    var lastProbeResponseTime: ContinuousClock.Instant?
    var probe: KernelProbeState?
    /// The time of the next probe of the node's kernel.
    var nextProbeTime: ContinuousClock.Instant?
    /// Whether the node is listed in ``NodeFailureDetector/namesAwaitingRoutineProbe``.
    var isAwaitingRoutineProbe = false
    /// Whether a probe timeout can be trusted, because the node's kernel accepted a probe while the member was healthy.
    var isProbeReliable = false
    var didLastProbeTimeOut = false
    /// The number of consecutive heartbeats that the member missed while its kernel accepted connections.
    var missedHeartbeats = 0
    /// The time when the current series of timed-out probes began. Set while the detector waits for
    /// `unreachableTimeout` to expire.
    var unreachableSince: ContinuousClock.Instant?
    /// The start of the latest silence during which the local node was without its link.
    var silentWithoutLinkSince: ContinuousClock.Instant?
    /// The number of false alarms since the kernel last accepted a connection. In a false alarm, a probe timed out or
    /// was refused although the speaker was running.
    var falseAlarmCount = 0
    var crashTimes: [ContinuousClock.Instant] = []

    /// The time of the last datagram or response to a probe.
    var lastContactTime: ContinuousClock.Instant {
      max(lastHeartbeatTime, lastProbeResponseTime ?? lastHeartbeatTime)
    }
  }

  static let heartbeatInterval = Duration.milliseconds(300)
  /// A heartbeat is an ack with this sequence number.
  static let heartbeatSequenceNumber: UInt32 = 0
  /// The grace period before a late heartbeat counts as missed.
  static let heartbeatTolerance = Duration.milliseconds(80)
  /// How long a member waits for its predecessor's heartbeat beyond ``heartbeatInterval`` before it sends its own.
  static let heartbeatSlack = Duration.milliseconds(20)
  static let attemptsPerProbe = 3
  static let attemptInterval = Duration.milliseconds(100)
  /// The stall threshold for timers. If a timer is late by more than this, the process is assumed to have stalled
  /// and may have unread responses.
  static let stallThreshold = Duration.milliseconds(50)
  /// The number of crashes within ``crashLoopWindow`` after which a speaker is considered gone.
  static let crashLoopThreshold = 3
  static let crashLoopWindow = Duration.seconds(300)
  static let minimumDownMemberProbeInterval = Duration.milliseconds(200)
  /// The probe interval added per cluster member. It caps the combined rate at which all members probe one node.
  private static let probeIntervalPerClusterMember = Duration.milliseconds(20)
  static let probeRetryInterval = Duration.seconds(1)
  /// The number of members that may all contact a silent node at the full rate. See ``slowdownFactor``.
  private static let fullRateMemberCount = 8
  private static let maximumSlowdownFactor = 6
  /// The pause between two probes of a silent node in a large cluster. A probe and a pause together take no longer than
  /// ``isolationTimeout``, so an outage of the local node is still noticed.
  static let silentNodeProbePause = isolationTimeout - attemptInterval * attemptsPerProbe
  private static let recentContactLimit = 8
  static let routineProbeInterval = Duration.seconds(30)
  /// The interval between routine probes while some kernels have never been probed.
  static let initialRoutineProbeInterval = Duration.milliseconds(100)
  /// The time to wait after a false alarm before the next routine probe, so that a short outage has time to end.
  private static let falseAlarmRecheckDelay = Duration.seconds(5)
  /// How long the local node can go without contact with any other member before it is considered isolated.
  static let isolationTimeout = Duration.seconds(1)
  /// How long to keep the entry for a dead node or a permanently stopped speaker.
  static let retentionPeriod = Duration.seconds(600)

  let localName: String
  let unreachableTimeout: Duration
  /// How long a node can be silent if the local node loses its link meanwhile.
  let linkLossTimeout: Duration
  private(set) var isEnabled = false
  /// Whether the local node has lost the link that gossip uses.
  var hasLostLink = false
  var nodes: [String: Node] = [:]
  /// The keys of ``nodes`` in ascending order, which is the order of the ring.
  private(set) var ring: [String] = []
  /// The nodes that may have a deadline or a suspicion. Timers look only at these, so healthy members cost nothing.
  var activeNames: Set<String> = []
  /// The nodes that most recently sent a datagram or responded to a probe, with the latest first.
  private(set) var recentContacts: [String] = []
  /// The nodes whose kernels have not been probed since they joined, returned or caused a false alarm.
  var namesAwaitingRoutineProbe: [String] = []
  /// The node that last had its turn in the rotation of routine probes.
  var lastRoutinelyProbedName: String
  var heartbeatCount = 0
  private(set) var namesByAddress: [MemberAddress: String] = [:]
  var namesByProbeNumber: [UInt32: String] = [:]
  var lastProbeNumber: UInt32 = 0
  var nextHeartbeatTime: ContinuousClock.Instant?
  var nextRoutineProbeTime: ContinuousClock.Instant?
  /// The preceding member in the ring, whose heartbeats this member monitors.
  var watchedMember: (name: String, since: ContinuousClock.Instant)?
  var pendingCommands: [Command] = []
  /// Whether ``nextDeadline`` may have moved since ``takeTimerUpdate()`` was last called.
  var needsTimerUpdate = false

  init(localName: String, unreachableTimeout: Duration, linkLossTimeout: Duration = .zero) {
    self.localName = localName
    self.unreachableTimeout = unreachableTimeout
    self.linkLossTimeout = linkLossTimeout
    lastRoutinelyProbedName = localName
  }

  mutating func takeCommands() -> [Command] {
    defer { pendingCommands = [] }
    return pendingCommands
  }

  /// Returns ``nextDeadline`` if the timer has to be set.
  mutating func takeTimerUpdate() -> ContinuousClock.Instant? {
    guard needsTimerUpdate else { return nil }
    needsTimerUpdate = false
    return nextDeadline
  }

  /// The health of each node, keyed by member name. A member is listed only if its node's health overrides its
  /// gossip state.
  var nodeHealth: [String: NodeHealth] { nodes.compactMapValues(\.state.health) }

  /// The members that gossip has declared dead. Their health matters for longer than gossip keeps their records.
  var retainedMembers: [Member] {
    nodes.values.filter { !$0.isGossipMember }.map { node in
      var member = node.member
      member.state = .dead
      return member
    }
  }

  // MARK: Starting and stopping

  mutating func start(members: some Sequence<Member>, now: ContinuousClock.Instant) {
    guard !isEnabled else { return }
    (isEnabled, needsTimerUpdate) = (true, true)
    nextHeartbeatTime = now
    nextRoutineProbeTime = now
    for member in members where member.state.isPresent { handleAlive(member, now: now) }
  }

  /// Stops probing and discards all state, so that only the gossip state applies.
  mutating func stop() {
    guard isEnabled else { return }
    let affected = nodes.values.filter { $0.state.health != nil }.map(\.member)
    let previous = self
    self = NodeFailureDetector(
      localName: localName, unreachableTimeout: unreachableTimeout, linkLossTimeout: linkLossTimeout
    )
    lastProbeNumber = previous.lastProbeNumber
    hasLostLink = previous.hasLostLink
    pendingCommands = affected.sorted { $0.name < $1.name }.map { .nodeHealthChanged($0) }
  }

  // MARK: Gossip events

  /// Handles an alive message with a higher incarnation number.
  mutating func handleAlive(_ member: Member, now: ContinuousClock.Instant) {
    guard isEnabled, member.name != localName else { return }
    let isNew = nodes[member.name] == nil
    var node = nodes[member.name] ?? Node(member: member, lastHeartbeatTime: now)
    namesByAddress[node.member.address] = nil
    namesByAddress[member.address] = member.name
    if node.member.address != member.address { node.isProbeReliable = false }
    node.member = member
    (node.isGossipMember, node.isSuspected) = (true, false)
    nodes[member.name] = node
    if isNew {
      ring.insert(member.name, at: ringPosition(of: member.name))
      scheduleRoutineProbe(of: member.name, now: now)
    }
    recordHeartbeat(from: member.name, now: now)
    transition(member.name, to: .present, now: now)
  }

  /// Records that an authenticated datagram arrived from an address.
  mutating func recordDatagram(from address: MemberAddress, now: ContinuousClock.Instant) {
    guard isEnabled, let name = namesByAddress[address], let node = nodes[name] else { return }
    switch node.state {
    case .present: break
    // A speaker keeps responding briefly after its leave message. A member that left or was declared dead must
    // therefore send an alive message to rejoin.
    case .speakerDown where !node.isGossipMember: return
    case .speakerDown(let since):
      if now - since < Self.probeRetryInterval {
        // No process restarts this fast. A firewall must be refusing connections, and the speaker never stopped.
        nodes[name]?.crashTimes.removeLast()
        recordFalseAlarm(for: name, now: now)
      }
    case .speakerGone, .dead: break
    }
    recordHeartbeat(from: name, now: now)
    transition(name, to: .present, now: now)
  }

  private mutating func recordHeartbeat(from name: String, now: ContinuousClock.Instant) {
    nodes[name]?.lastHeartbeatTime = now
    nodes[name]?.unreachableSince = nil
    nodes[name]?.missedHeartbeats = 0
    guard let node = nodes[name] else { return }
    recordContact(with: name)
    if node.state == .present, !node.isSuspected { nodes[name]?.nextProbeTime = nil }
    guard node.didLastProbeTimeOut else { return }
    nodes[name]?.didLastProbeTimeOut = false
    // Reset the current probe, so that attempts lost in the same outage do not cause a second false alarm.
    nodes[name]?.probe?.attemptCount = 0
    recordFalseAlarm(for: name, now: now)
  }

  mutating func recordContact(with name: String) {
    guard recentContacts.first != name else { return }
    recentContacts.removeAll { $0 == name }
    recentContacts.insert(name, at: 0)
    if recentContacts.count > Self.recentContactLimit { recentContacts.removeLast() }
  }

  /// Records a false alarm. A single false alarm may be a coincidence, so the node's probes are marked as unreliable
  /// only after the second.
  private mutating func recordFalseAlarm(for name: String, now: ContinuousClock.Instant) {
    nodes[name]?.falseAlarmCount += 1
    guard let count = nodes[name]?.falseAlarmCount else { return }
    if count > 1 { nodes[name]?.isProbeReliable = false }
    guard count <= 2 else { return }
    scheduleRoutineProbe(of: name, within: Self.falseAlarmRecheckDelay, now: now)
  }

  /// Handles the ack to an indirect ping.
  mutating func handleAck(_ sequenceNumber: UInt32, now: ContinuousClock.Instant) {
    for name in namesByProbeNumber.values
    where nodes[name]?.probe?.indirectPingSequenceNumber == sequenceNumber {
      return recordHeartbeat(from: name, now: now)
    }
  }

  /// Handles a suspicion raised by any member.
  mutating func handleSuspicion(of name: String, now: ContinuousClock.Instant) {
    guard isEnabled, nodes[name]?.state == .present else { return }
    nodes[name]?.isSuspected = true
    activeNames.insert(name)
    startProbe(of: name, isRoutine: false, now: now)
  }

  /// Handles a member that left or was declared dead by gossip.
  mutating func handleDeparture(of member: Member, now: ContinuousClock.Instant) {
    nodes[member.name]?.isGossipMember = false
    guard isEnabled, let node = nodes[member.name], node.state == .present else { return }
    let isGraceful = member.state == .left
    // A leave message proves that the node is up, and the next probe shows whether its kernel responds. Without a
    // leave message, use the last probe result regardless of its age, because this process may have stalled.
    guard isGraceful || (node.isProbeReliable && !node.didLastProbeTimeOut) else {
      return removeNode(member.name)
    }
    // A speaker that is declared dead while its port is open is starved of CPU time and has not crashed.
    recordSpeakerDown(on: member.name, isCrash: false, now: now)
  }

  mutating func removeNode(_ name: String) {
    guard let node = nodes.removeValue(forKey: name) else { return }
    ring.remove(at: ringPosition(of: name))
    activeNames.remove(name)
    if node.isAwaitingRoutineProbe { namesAwaitingRoutineProbe.removeAll { $0 == name } }
    if namesByAddress[node.member.address] == name { namesByAddress[node.member.address] = nil }
    if let probe = node.probe { namesByProbeNumber[probe.number] = nil }
    if node.state.health != nil { pendingCommands.append(.nodeHealthChanged(node.member)) }
  }

  mutating func recordSpeakerDown(
    on name: String, isCrash: Bool, now: ContinuousClock.Instant
  ) {
    var crashes = (nodes[name]?.crashTimes ?? []).filter { now - $0 < Self.crashLoopWindow }
    if isCrash { crashes.append(now) }
    nodes[name]?.crashTimes = crashes
    nodes[name]?.nextProbeTime = now
    let isCrashLooping = isCrash && crashes.count >= Self.crashLoopThreshold
    transition(
      name, to: isCrashLooping ? .speakerGone(since: now) : .speakerDown(since: now), now: now)
  }

  var downMemberProbeInterval: Duration {
    max(Self.minimumDownMemberProbeInterval, Self.probeIntervalPerClusterMember * nodes.count)
  }

  /// How many times less often each member contacts a silent node than it would in a small cluster.
  ///
  /// A switch floods packets for a node whose port is down to all other nodes. At a fixed rate per member, the
  /// traffic on the link would grow with the square of the cluster size.
  var slowdownFactor: Int {
    min(1 + nodes.count / Self.fullRateMemberCount, Self.maximumSlowdownFactor)
  }

  /// Returns the index of a name in ``ring``, or the index at which to insert it.
  private func ringPosition(of name: String) -> Int { ring.partitioningIndex { $0 >= name } }

  /// Returns the first node after `name` in the ring that satisfies the predicate.
  func successor(of name: String, where isIncluded: (Node) -> Bool) -> Node? {
    let position = ring.partitioningIndex { $0 > name }
    return firstNode(in: chain(ring[position...], ring[..<position]), where: isIncluded)
  }

  /// Returns the last node before `name` in the ring that satisfies the predicate.
  func predecessor(of name: String, where isIncluded: (Node) -> Bool) -> Node? {
    let position = ringPosition(of: name)
    return firstNode(
      in: chain(ring[..<position].reversed(), ring[position...].reversed()), where: isIncluded)
  }

  private func firstNode(in names: some Sequence<String>, where isIncluded: (Node) -> Bool) -> Node?
  {
    for name in names { if let node = nodes[name], isIncluded(node) { return node } }
    return nil
  }

  mutating func transition(_ name: String, to state: State, now: ContinuousClock.Instant) {
    guard let node = nodes[name], node.state != state else { return }
    nodes[name]?.state = state
    activeNames.insert(name)
    needsTimerUpdate = true
    if state == .present {
      nodes[name]?.nextProbeTime = nil
      scheduleRoutineProbe(of: name, now: now)
    }
    if node.state.health != state.health {
      pendingCommands.append(.nodeHealthChanged(node.member))
    }
  }
}
