/// Determines whether the nodes of unresponsive members are up by probing their kernels.
///
/// Gossip takes seconds to distinguish a dead node from a busy speaker. A node's kernel responds immediately to a TCP
/// connection on the gossip port, whatever the state of its speaker. ARP is not suitable, because proxies, switches and
/// attackers reply on behalf of dead nodes.
///
/// A heartbeat ("sign") is sent every 300 ms. If one is missed, the first probe ("question") starts at most 380 ms
/// after the previous heartbeat. If the probe gets no response within 100 ms, the member is accused, and every member
/// starts probing the node. Each probe consists of three connection attempts, 100 ms apart. With
/// ``MemberlistParameters/unreachableTimeout``, probes are repeated until the node has been silent for that long.
///
/// | Time since the node fell silent | 3 s tolerated | None tolerated |
/// |---|---|---|
/// | first attempt by the watching member | 0.08–0.38 s | 0.08–0.38 s |
/// | first attempt by the other members | 0.18–0.48 s | 0.18–0.48 s |
/// | last attempt, which a node must miss to be declared dead | 3.18–3.58 s | 0.28–0.68 s |
/// | verdict | 3.28–3.68 s | 0.38–0.78 s |
///
/// The accusation also starts a gossip suspicion, which expires after 4.18 s at the earliest. Its broadcast and the
/// refutation may both be lost in the outage, so the suspicion is resent to the member with every heartbeat.
///
/// Members form a ring ordered by name. Each member sends heartbeats to the next one, which watches it. The traffic per
/// member and the time to detect a crash are therefore independent of the cluster size.
///
/// Two rules prevent false verdicts. First, a node is declared dead only if its kernel responded while the node was
/// healthy, because otherwise a firewall may be dropping the probes. Second, some other member must be reachable,
/// because otherwise the local node may be the isolated one, and the decision is left to gossip. In a cluster of two
/// there is no other member to check.
///
/// If a node announces addresses on other links than the one that carries gossip, it is also probed on those links. A
/// node that responds on all of them is partitioned and not dead.
///
/// Members do not have to agree on whether watching is enabled. A member that receives no heartbeats probes the kernel
/// instead.
struct NodeFailureDetector: Sendable {
  /// One kernel probe, which may consist of several connection attempts.
  struct KernelProbeState: Sendable {
    var number: UInt32
    var start: ContinuousClock.Instant
    var attempts = 1
    /// When the latest attempt times out.
    var deadline: ContinuousClock.Instant
    /// Whether the probe only checks that the kernel responds at all.
    var isRoutine: Bool
    var isEscalated = false
    /// Whether an attempt failed locally, which makes a timeout meaningless.
    var hasSendFailure = false
    /// The sequence number of the indirect ping that runs alongside the probe.
    var ping: UInt32?
    /// The node's link addresses that have responded.
    var respondingLinks: Set<MemberAddress> = []

    /// When the latest attempt was made.
    var lastAttempt: ContinuousClock.Instant { deadline - NodeFailureDetector.attemptInterval }
  }

  enum Command: Hashable, Sendable {
    case sendHeartbeat(to: MemberAddress)
    case probeKernel(UInt32, MemberAddress)
    /// Ping a member, whose ack then counts as a heartbeat.
    case ping(Member)
    /// Probe a node's kernel at one of its link addresses.
    case probeLink(UInt32, MemberAddress)
    /// Send a member the suspicion about it, so that it can refute it.
    case resendSuspicion(Member)
    /// Notify all members that a node is unresponsive, and ask some of them to ping it.
    case raiseSuspicion(String)
    /// The verdict about a member has changed.
    case verdictChanged(Member)
  }

  private enum State: Hashable {
    case present
    case partitioned
    case speakerDown(since: ContinuousClock.Instant)
    case speakerGone(since: ContinuousClock.Instant)
    case dead(since: ContinuousClock.Instant, noticed: ContinuousClock.Instant)
  }

  private struct Node {
    var member: Member
    var state = State.present
    /// Whether the member is present according to gossip.
    var isGossipMember = true
    var isSuspected = false
    var lastHeartbeat: ContinuousClock.Instant
    var lastProbeResponse: ContinuousClock.Instant?
    var probe: KernelProbeState?
    /// When to probe its kernel again.
    var nextProbeTime: ContinuousClock.Instant?
    var lastRoutineProbe: ContinuousClock.Instant?
    /// Whether its kernel accepted a connection while the member was healthy.
    var isProbeReliable = false
    var didTimeOut = false
    /// The number of consecutive heartbeats that the member missed while its kernel accepted connections.
    var missedHeartbeats = 0
    /// When the current series of timed-out probes began. Set while the silence is tolerated.
    var unreachableSince: ContinuousClock.Instant?
    /// The number of false alarms since the kernel last accepted a connection. In a false alarm, a probe timed out or
    /// was refused although the speaker was running.
    var falseAlarms = 0
    var crashes: [ContinuousClock.Instant] = []

    /// The time of the last datagram or response to a probe.
    var lastContact: ContinuousClock.Instant {
      max(lastHeartbeat, lastProbeResponse ?? lastHeartbeat)
    }
  }

  static let heartbeatInterval = Duration.milliseconds(300)
  /// How late a heartbeat may be.
  static let heartbeatTolerance = Duration.milliseconds(80)
  static let attemptsPerProbe = 3
  static let attemptInterval = Duration.milliseconds(100)
  /// The timer delay above which this process is considered to have stalled, so that responses may still be unread.
  private static let stallThreshold = Duration.milliseconds(50)
  /// How long a node keeps its addresses while its speaker is down.
  static let maximumSpeakerDowntime = Duration.seconds(30)
  /// The number of crashes within ``crashLoopWindow`` after which a speaker is considered gone.
  static let crashLoopThreshold = 3
  static let crashLoopWindow = Duration.seconds(300)
  private static let minimumAbsenceProbeInterval = Duration.milliseconds(200)
  /// The minimum average interval between probes of one node by all members combined.
  private static let absenceProbeIntervalPerMember = Duration.milliseconds(20)
  private static let retryInterval = Duration.seconds(1)
  private static let routineInterval = Duration.seconds(30)
  /// The interval between routine probes while some kernels have never been probed.
  private static let initialRoutineInterval = Duration.milliseconds(100)
  /// The delay of the routine probe after a false alarm, which lets a short outage pass.
  private static let recheckDelay = Duration.seconds(5)
  /// The time without contact to any other member after which the local node is considered isolated.
  private static let isolationTimeout = Duration.seconds(1)
  /// How long a node without a speaker is remembered.
  private static let retentionPeriod = Duration.seconds(600)

  private let localName: String
  var unreachableTimeout: Duration
  /// The addresses of each member on the links that it announces on, if gossip does not use those links.
  var linkAddresses: [String: Set<MemberAddress>] = [:]
  private(set) var isEnabled = false
  private var nodes: [String: Node] = [:]
  private var names: [MemberAddress: String] = [:]
  private var namesByProbe: [UInt32: String] = [:]
  private var lastProbeNumber: UInt32 = 0
  private var nextHeartbeat: ContinuousClock.Instant?
  private var nextRoutineProbe: ContinuousClock.Instant?
  /// The member before this one in the ring.
  private var watched: (name: String, since: ContinuousClock.Instant)?
  private var commands: [Command] = []
  /// Whether ``nextDeadline`` may be earlier than at the last call of ``takeTimerUpdate()``.
  private var needsTimerUpdate = false

  init(localName: String, unreachableTimeout: Duration) {
    self.localName = localName
    self.unreachableTimeout = unreachableTimeout
  }

  mutating func takeCommands() -> [Command] {
    defer { commands = [] }
    return commands
  }

  /// Returns ``nextDeadline`` if the timer has to be set. A heartbeat only postpones the deadline, so it needs no new timer.
  mutating func takeTimerUpdate() -> ContinuousClock.Instant? {
    guard needsTimerUpdate else { return nil }
    needsTimerUpdate = false
    return nextDeadline
  }

  /// The verdicts by member name, for members whose gossip state they override.
  var verdicts: [String: NodeVerdict] { nodes.compactMapValues { Self.verdict($0.state) } }

  /// The members that count as part of the cluster although gossip has declared them dead.
  var retainedMembers: [Member] {
    nodes.values.filter { !$0.isGossipMember && Self.verdict($0.state)?.isPresent == true }.map {
      node in
      var member = node.member
      member.state = .dead
      return member
    }
  }

  private static func verdict(_ state: State) -> NodeVerdict? {
    switch state {
    case .present: nil
    case .partitioned: .partitioned
    case .speakerDown(let since): .speakerDown(since: since)
    case .speakerGone: .speakerGone
    case .dead(let since, _): .dead(since: since)
    }
  }

  // MARK: Starting and stopping

  mutating func start(members: some Sequence<Member>, now: ContinuousClock.Instant) {
    guard !isEnabled else { return }
    (isEnabled, needsTimerUpdate) = (true, true)
    nextHeartbeat = now
    nextRoutineProbe = now
    for member in members where member.state.isPresent { handleAlive(member, now: now) }
  }

  /// Stops watching and discards all state, so that only the gossip state applies.
  mutating func stop() {
    guard isEnabled else { return }
    let judged = nodes.values.filter { Self.verdict($0.state) != nil }.map(\.member)
    let kept = (lastProbeNumber, linkAddresses)
    self = NodeFailureDetector(localName: localName, unreachableTimeout: unreachableTimeout)
    (lastProbeNumber, linkAddresses) = kept
    commands = judged.sorted { $0.name < $1.name }.map { .verdictChanged($0) }
  }

  // MARK: Gossip events

  /// Handles a member that announced itself with a higher incarnation.
  mutating func handleAlive(_ member: Member, now: ContinuousClock.Instant) {
    guard isEnabled, member.name != localName else { return }
    if nodes[member.name] == nil { scheduleRoutineProbe(now: now) }
    var node = nodes[member.name] ?? Node(member: member, lastHeartbeat: now)
    names[node.member.address] = nil
    names[member.address] = member.name
    if node.member.address != member.address { node.isProbeReliable = false }
    node.member = member
    (node.isGossipMember, node.isSuspected) = (true, false)
    nodes[member.name] = node
    recordHeartbeat(from: member.name, now: now)
    transition(member.name, to: .present, now: now)
  }

  /// Records that a datagram with a valid key arrived from an address.
  mutating func recordDatagram(from address: MemberAddress, now: ContinuousClock.Instant) {
    guard isEnabled, let name = names[address], let node = nodes[name] else { return }
    switch node.state {
    case .present: break
    // A member that left or was declared dead returns only by announcing itself, because a speaker keeps responding
    // briefly after its leave message.
    case .speakerDown where !node.isGossipMember: return
    case .speakerDown(let since):
      if now - since < Self.retryInterval {
        // No process restarts this fast. A firewall must be refusing connections, and the speaker never stopped.
        nodes[name]?.crashes.removeLast()
        recordFalseAlarm(for: name, now: now)
      }
    // Without a verdict, the member would count as dead until its refutation arrives.
    case .partitioned where !node.isGossipMember: return recordHeartbeat(from: name, now: now)
    case .partitioned, .speakerGone, .dead: break
    }
    recordHeartbeat(from: name, now: now)
    transition(name, to: .present, now: now)
  }

  private mutating func recordHeartbeat(from name: String, now: ContinuousClock.Instant) {
    nodes[name]?.lastHeartbeat = now
    nodes[name]?.unreachableSince = nil
    nodes[name]?.missedHeartbeats = 0
    guard let node = nodes[name] else { return }
    if node.state == .present, !node.isSuspected { nodes[name]?.nextProbeTime = nil }
    guard node.didTimeOut else { return }
    nodes[name]?.didTimeOut = false
    // The attempts made before an outage ended must not count as a second false alarm.
    nodes[name]?.probe?.attempts = 0
    recordFalseAlarm(for: name, now: now)
  }

  /// Records a false alarm. A single one may be a coincidence, so only the second one revokes trust in the probes.
  private mutating func recordFalseAlarm(for name: String, now: ContinuousClock.Instant) {
    nodes[name]?.falseAlarms += 1
    guard let count = nodes[name]?.falseAlarms else { return }
    if count > 1 { nodes[name]?.isProbeReliable = false }
    guard count <= 2 else { return }
    nodes[name]?.lastRoutineProbe = nil
    nextRoutineProbe = min(nextRoutineProbe ?? now, now + Self.recheckDelay)
    needsTimerUpdate = true
  }

  /// Handles the ack to an indirect ping.
  mutating func handleAck(_ sequenceNumber: UInt32, now: ContinuousClock.Instant) {
    for name in namesByProbe.values where nodes[name]?.probe?.ping == sequenceNumber {
      return recordHeartbeat(from: name, now: now)
    }
  }

  /// Handles a suspicion raised by any member.
  mutating func handleSuspicion(of name: String, now: ContinuousClock.Instant) {
    guard isEnabled, nodes[name]?.state == .present else { return }
    nodes[name]?.isSuspected = true
    startProbe(of: name, isRoutine: false, now: now)
  }

  /// Handles a member that left or was declared dead by gossip.
  mutating func handleDeparture(of member: Member, now: ContinuousClock.Instant) {
    nodes[member.name]?.isGossipMember = false
    guard isEnabled, let node = nodes[member.name], node.state == .present else { return }
    let isGraceful = member.state == .left
    // A leave message proves that the node is up, and the next probe shows whether its kernel responds. The age of the
    // last response is irrelevant, because this process may have stalled.
    guard isGraceful || (node.isProbeReliable && !node.didTimeOut) else {
      return removeNode(member.name)
    }
    // A speaker that is declared dead while its port is open is starved of CPU time and has not crashed.
    recordAbsence(of: member.name, isCrash: false, now: now)
  }

  private mutating func removeNode(_ name: String) {
    guard let node = nodes.removeValue(forKey: name) else { return }
    if names[node.member.address] == name { names[node.member.address] = nil }
    if let probe = node.probe { namesByProbe[probe.number] = nil }
    if Self.verdict(node.state) != nil { commands.append(.verdictChanged(node.member)) }
  }

  private mutating func recordAbsence(
    of name: String, isCrash: Bool, now: ContinuousClock.Instant
  ) {
    var crashes = (nodes[name]?.crashes ?? []).filter { now - $0 < Self.crashLoopWindow }
    if isCrash { crashes.append(now) }
    nodes[name]?.crashes = crashes
    nodes[name]?.nextProbeTime = now
    let isCrashLooping = isCrash && crashes.count >= Self.crashLoopThreshold
    transition(
      name, to: isCrashLooping ? .speakerGone(since: now) : .speakerDown(since: now), now: now)
  }

  private var absenceProbeInterval: Duration {
    max(Self.minimumAbsenceProbeInterval, Self.absenceProbeIntervalPerMember * nodes.count)
  }

  private mutating func transition(_ name: String, to state: State, now: ContinuousClock.Instant) {
    guard let node = nodes[name], node.state != state else { return }
    nodes[name]?.state = state
    needsTimerUpdate = true
    if state == .present {
      nodes[name]?.nextProbeTime = nil
      nodes[name]?.lastRoutineProbe = nil
      scheduleRoutineProbe(now: now)
    }
    if Self.verdict(node.state) != Self.verdict(state) {
      commands.append(.verdictChanged(node.member))
    }
  }

  // MARK: Kernel probes

  private mutating func startProbe(of name: String, isRoutine: Bool, now: ContinuousClock.Instant) {
    // If the kernel is not known to respond, a timeout proves nothing and would cause a false accusation.
    guard let node = nodes[name], isRoutine || node.isProbeReliable || node.state != .present else {
      return
    }
    needsTimerUpdate = true
    if let probe = node.probe {
      guard probe.isRoutine, !isRoutine else { return }
      nodes[name]?.probe?.isRoutine = false
      if probe.attempts > 1 { escalateProbe(of: name, now: now) }
      return
    }
    lastProbeNumber &+= 1
    namesByProbe[lastProbeNumber] = name
    nodes[name]?.nextProbeTime = nil
    nodes[name]?.probe = KernelProbeState(
      number: lastProbeNumber, start: now, deadline: now + Self.attemptInterval,
      isRoutine: isRoutine)
    commands.append(.probeKernel(lastProbeNumber, node.member.address))
  }

  /// Records the sequence number of the indirect ping that accompanies an accusation.
  mutating func setPing(_ sequenceNumber: UInt32, of name: String) {
    nodes[name]?.probe?.ping = sequenceNumber
  }

  /// Handles the response to a probe of a link address. The speaker does not listen there, so a refusal is expected.
  mutating func handleProbeResult(
    _ result: KernelProbeResult, for number: UInt32, onLink address: MemberAddress
  ) {
    guard result != .notSent, let name = namesByProbe[number] else { return }
    nodes[name]?.probe?.respondingLinks.insert(address)
  }

  mutating func handleProbeResult(
    _ result: KernelProbeResult, for number: UInt32, now: ContinuousClock.Instant
  ) {
    guard let name = namesByProbe[number], let node = nodes[name], let probe = node.probe
    else { return }
    guard result != .notSent else {
      // Another attempt may still succeed.
      nodes[name]?.probe?.hasSendFailure = true
      return
    }
    needsTimerUpdate = true
    namesByProbe[number] = nil
    nodes[name]?.probe = nil
    nodes[name]?.lastProbeResponse = now
    nodes[name]?.didTimeOut = false
    nodes[name]?.unreachableSince = nil
    switch (node.state, result) {
    case (.present, .accepted):
      nodes[name]?.isProbeReliable = true
      nodes[name]?.falseAlarms = 0
      if !probe.isRoutine { nodes[name]?.lastHeartbeat = now }
      if node.isSuspected {
        nodes[name]?.nextProbeTime = now + Self.retryInterval
      } else if !probe.isRoutine {
        recordMissedHeartbeat(of: node)
      }
    case (.present, .refused) where node.isProbeReliable:
      commands.append(.raiseSuspicion(name))
      recordAbsence(of: name, isCrash: true, now: now)
    case (.present, _):
      if !probe.isRoutine { nodes[name]?.lastHeartbeat = now }
    case (.partitioned, .refused): recordAbsence(of: name, isCrash: true, now: now)
    // The partition ends when the speaker refutes the suspicion.
    case (.partitioned, _): nodes[name]?.nextProbeTime = now + Self.minimumAbsenceProbeInterval
    case (.speakerDown, _):
      nodes[name]?.isProbeReliable = true
      let next = now + absenceProbeInterval
      nodes[name]?.nextProbeTime = next
    case (.dead, _):
      // The node has rebooted or was briefly unreachable. Other nodes keep its addresses until its speaker responds.
      transition(name, to: .speakerGone(since: now), now: now)
    case (.speakerGone, _): break
    }
  }

  /// Handles a missed heartbeat of a member whose kernel accepts connections.
  ///
  /// The node may hang, and other members check whether it still serves traffic only once it is suspected. Gossip alone
  /// can take several seconds to suspect it. A member that merely sends its heartbeats elsewhere responds to the ping.
  private mutating func recordMissedHeartbeat(of node: Node) {
    let count = node.missedHeartbeats + 1
    nodes[node.member.name]?.missedHeartbeats = count
    if count == 2 { commands.append(.ping(node.member)) }
    if count == 3 { commands.append(.raiseSuspicion(node.member.name)) }
  }

  private mutating func continueProbe(_ name: String, now: ContinuousClock.Instant) {
    guard var probe = nodes[name]?.probe, let node = nodes[name] else { return }
    if now - probe.deadline > Self.stallThreshold { (probe.attempts, probe.start) = (0, now) }
    // If another probe would run past the last attempt that is needed for a verdict, extend this probe instead.
    let isExtended = node.unreachableSince.map(conclusiveAttemptTime).map { decisive in
      probe.lastAttempt < decisive && decisive <= now + Self.attemptInterval * 2
    }
    guard probe.attempts < Self.attemptsPerProbe || isExtended == true else {
      namesByProbe[probe.number] = nil
      nodes[name]?.probe = nil
      return handleProbeTimeout(of: name, probe, now: now)
    }
    probe.attempts += 1
    probe.deadline = now + Self.attemptInterval
    nodes[name]?.probe = probe
    commands.append(.probeKernel(probe.number, node.member.address))
    guard probe.attempts > 1, !probe.isRoutine else { return }
    let links = linkAddresses[name, default: []].subtracting(probe.respondingLinks)
    // Sorted, so that replays have the same order.
    commands += links.sorted { "\($0)" < "\($1)" }.map { .probeLink(probe.number, $0) }
    escalateProbe(of: name, now: now)
  }

  /// Returns the earliest time at which a timed-out attempt proves that the node has been silent for too long.
  private func conclusiveAttemptTime(unreachableSince: ContinuousClock.Instant)
    -> ContinuousClock.Instant
  {
    unreachableSince + unreachableTimeout + Self.attemptInterval
  }

  /// Accuses the member and probes two other nodes, after the first attempt has timed out.
  private mutating func escalateProbe(of name: String, now: ContinuousClock.Instant) {
    guard let node = nodes[name], node.probe?.isEscalated == false else { return }
    nodes[name]?.probe?.isEscalated = true
    if node.state == .present { commands.append(.raiseSuspicion(name)) }
    // Their responses show that the local node is not the one that is isolated. Several nodes may have failed together,
    // so choose those that are most likely to be up.
    let referenceNodes = presentNodes(except: name).sorted { left, right in
      guard left.didTimeOut == right.didTimeOut else { return right.didTimeOut }
      return (left.lastContact, left.member.name) > (right.lastContact, right.member.name)
    }
    for referenceNode in referenceNodes.prefix(2) {
      startProbe(of: referenceNode.member.name, isRoutine: true, now: now)
    }
  }

  private mutating func handleProbeTimeout(
    of name: String, _ probe: KernelProbeState, now: ContinuousClock.Instant
  ) {
    guard let node = nodes[name] else { return }
    nodes[name]?.didTimeOut = true
    guard !probe.isRoutine else { return }
    nodes[name]?.nextProbeTime = now + Self.retryInterval
    if case .speakerDown = node.state, !node.isProbeReliable {
      // A failure of that node could not be detected.
      return transition(name, to: .speakerGone(since: now), now: now)
    }
    guard node.lastHeartbeat < probe.start, node.isProbeReliable else { return }
    if case .dead = node.state { return }
    if Self.verdict(node.state)?.isPresent != false, let links = linkAddresses[name],
      !links.isEmpty, links.isSubset(of: probe.respondingLinks)
    {
      let next = now + absenceProbeInterval
      nodes[name]?.nextProbeTime = next
      nodes[name]?.unreachableSince = nil
      return transition(name, to: .partitioned, now: now)
    }
    // During a partition, the local gossip interface may be the one that is down.
    let isConclusive = !probe.hasSendFailure || node.state == .partitioned
    let start = node.unreachableSince ?? probe.start
    // A node that falls silent after its speaker has stopped is probably shutting down, so it gets no extra time.
    if unreachableTimeout > .zero, node.state == .present || node.state == .partitioned {
      // Silence does not count while the local node is isolated, because paths recover one by one afterward.
      let counts = isConclusive && isConnected(without: name, since: now - Self.isolationTimeout)
      nodes[name]?.unreachableSince = counts ? start : nil
      guard counts, probe.lastAttempt >= conclusiveAttemptTime(unreachableSince: start),
        isConnected(without: name, since: probe.start)
      else {
        nodes[name]?.nextProbeTime = now
        return
      }
    }
    guard isConclusive, isConnected(without: name, since: probe.start) else { return }
    nodes[name]?.unreachableSince = nil
    // The member that watches this node missed a heartbeat shortly before the first probe started.
    let missed = start - Self.heartbeatInterval - Self.heartbeatTolerance - Self.attemptInterval
    let contactTimes = [node.lastHeartbeat, node.lastProbeResponse, missed].compactMap(\.self)
    transition(name, to: .dead(since: contactTimes.max() ?? missed, noticed: now), now: now)
  }

  /// Returns all present members except the given one.
  private func presentNodes(except name: String) -> [Node] {
    nodes.values.filter { $0.member.name != name && $0.state == .present }
  }

  private func isConnected(without name: String, since start: ContinuousClock.Instant) -> Bool {
    let others = presentNodes(except: name)
    return others.isEmpty || others.contains { $0.lastContact >= start }
  }

  // MARK: Time

  /// The time at which ``advance(now:)`` must be called next.
  var nextDeadline: ContinuousClock.Instant? {
    guard isEnabled else { return nil }
    return
      ([nextHeartbeat, nextRoutineProbe, heartbeatDeadline] + nodes.values.map(Self.nextDeadline))
      .compactMap(\.self).min()
  }

  private static func nextDeadline(of node: Node) -> ContinuousClock.Instant? {
    let end: ContinuousClock.Instant? =
      switch node.state {
      case .present, .partitioned: nil
      case .speakerDown(let since): since + maximumSpeakerDowntime
      case .speakerGone(let since): since + retentionPeriod
      case .dead(_, let noticed): noticed + retentionPeriod
      }
    return [end, node.probe.map(\.deadline) ?? node.nextProbeTime].compactMap(\.self).min()
  }

  /// The time at which the heartbeat of the watched member becomes overdue.
  private var heartbeatDeadline: ContinuousClock.Instant? {
    guard let watched, let node = nodes[watched.name], node.state == .present, node.isProbeReliable,
      node.probe?.isRoutine != false, node.nextProbeTime == nil
    else { return nil }
    return max(node.lastHeartbeat, watched.since) + Self.heartbeatInterval + Self.heartbeatTolerance
  }

  mutating func advance(now: ContinuousClock.Instant) {
    guard isEnabled else { return }
    needsTimerUpdate = true
    if let nextHeartbeat, nextHeartbeat <= now {
      sendHeartbeat(now: now)
      resendSuspicions()
    }
    if let heartbeatDeadline, heartbeatDeadline <= now, let watched {
      startProbe(of: watched.name, isRoutine: false, now: now)
    }
    // Sorted, so that replays have the same order.
    for name in nodes.filter({ Self.nextDeadline(of: $0.value).map { $0 <= now } ?? false }).keys
      .sorted()
    {
      advance(name, now: now)
    }
    if let nextRoutineProbe, nextRoutineProbe <= now { startRoutineProbe(now: now) }
  }

  private mutating func advance(_ name: String, now: ContinuousClock.Instant) {
    guard let node = nodes[name] else { return }
    switch node.state {
    case .speakerDown(let since) where now - since >= Self.maximumSpeakerDowntime:
      nodes[name]?.nextProbeTime = nil
      transition(name, to: .speakerGone(since: now), now: now)
    case .speakerGone(let since) where now - since >= Self.retentionPeriod: return removeNode(name)
    case .dead(_, let noticed) where now - noticed >= Self.retentionPeriod: return removeNode(name)
    case .present, .partitioned, .speakerDown, .speakerGone, .dead: break
    }
    if let probe = nodes[name]?.probe, probe.deadline <= now {
      continueProbe(name, now: now)
    } else if let next = nodes[name]?.nextProbeTime, next <= now {
      nodes[name]?.nextProbeTime = nil
      startProbe(of: name, isRoutine: false, now: now)
    }
  }

  /// Sends a heartbeat to the next member in the ring, and selects the previous member to watch.
  private mutating func sendHeartbeat(now: ContinuousClock.Instant) {
    let regular = (nextHeartbeat ?? now) + Self.heartbeatInterval
    nextHeartbeat = regular > now ? regular : now + Self.heartbeatInterval
    let ring = nodes.filter { $0.value.state == .present }.keys
    let after = ring.filter { $0 > localName }.min() ?? ring.min()
    if let address = after.flatMap({ nodes[$0]?.member.address }) {
      commands.append(.sendHeartbeat(to: address))
    }
    // Skip silent members. They are already being probed, and they no longer watch their predecessor in the ring.
    let responsive = ring.filter { nodes[$0]?.unreachableSince == nil }
    let before = responsive.filter { $0 < localName }.max() ?? responsive.max()
    if before != watched?.name { watched = before.map { ($0, now) } }
  }

  private mutating func resendSuspicions() {
    let suspects = nodes.values.filter {
      $0.isSuspected && $0.isGossipMember || $0.state == .partitioned
    }
    commands += suspects.map(\.member).sorted { $0.name < $1.name }.map { .resendSuspicion($0) }
  }

  private mutating func scheduleRoutineProbe(now: ContinuousClock.Instant) {
    nextRoutineProbe = min(nextRoutineProbe ?? now, now + Self.initialRoutineInterval)
    needsTimerUpdate = true
  }

  /// Sends a routine probe to the node that was probed least recently.
  private mutating func startRoutineProbe(now: ContinuousClock.Instant) {
    let idle = nodes.filter { $0.value.state == .present && $0.value.probe == nil }
    let next = idle.min { left, right in
      switch (left.value.lastRoutineProbe, right.value.lastRoutineProbe) {
      case (let left?, let right?) where left != right: left < right
      case (nil, _?): true
      case (_?, nil): false
      case (_?, _?), (nil, nil): left.key < right.key
      }
    }
    let isFirst = next.map { $0.value.lastRoutineProbe == nil } ?? false
    nextRoutineProbe = now + (isFirst ? Self.initialRoutineInterval : Self.routineInterval)
    guard let name = next?.key else { return }
    nodes[name]?.lastRoutineProbe = now
    startProbe(of: name, isRoutine: true, now: now)
  }
}
