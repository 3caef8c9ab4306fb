/// Determines whether the nodes of unresponsive members are up by probing their kernels.
///
/// Gossip takes seconds to distinguish a dead node from a busy speaker. A node's kernel responds immediately to a TCP
/// connection on the gossip port, whatever the state of its speaker. ARP is not suitable, because proxies, switches and
/// attackers reply on behalf of dead nodes.
///
/// A heartbeat ("sign") is sent every 300 ms. If one is missed, the first probe ("question") starts at most 380 ms
/// after the previous heartbeat. If the probe gets no response within 100 ms, the member is accused, and every member
/// starts probing the node. Each probe consists of three connection attempts, 100 ms apart. With
/// ``MemberlistParameters/toleratedSilence``, probes are repeated until the node has been silent for that long.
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
struct NodeWatch: Sendable {
  /// One kernel probe, which may consist of several connection attempts.
  struct Question: Sendable {
    var number: UInt32
    var start: ContinuousClock.Instant
    var attempts = 1
    /// When the latest attempt times out.
    var due: ContinuousClock.Instant
    /// Whether the probe only checks that the kernel responds at all.
    var isRoutine: Bool
    var isAlarmRaised = false
    /// Whether an attempt failed locally, which makes a timeout meaningless.
    var isImpossible = false
    /// The sequence number of the indirect ping that runs alongside the probe.
    var ping: UInt32?
    /// The node's link addresses that have responded.
    var respondingLinks: Set<MemberAddress> = []

    /// When the latest attempt was made.
    var lastAttempt: ContinuousClock.Instant { due - NodeWatch.attemptInterval }
  }

  enum Command: Hashable, Sendable {
    case sendSign(to: MemberAddress)
    case ask(UInt32, MemberAddress)
    /// Ping a member, whose ack then counts as a heartbeat.
    case ping(Member)
    /// Probe a node's kernel at one of its link addresses.
    case probeLink(UInt32, MemberAddress)
    /// Send a member the suspicion about it, so that it can refute it.
    case resendSuspicion(Member)
    /// Notify all members that a node is unresponsive, and ask some of them to ping it.
    case accuse(String)
    /// The verdict about a member has changed.
    case judged(Member)
  }

  private enum State: Hashable {
    case present
    case partitioned
    case away(since: ContinuousClock.Instant)
    case gone(since: ContinuousClock.Instant)
    case dead(since: ContinuousClock.Instant, noticed: ContinuousClock.Instant)
  }

  private struct Node {
    var member: Member
    var state = State.present
    /// Whether the member is present according to gossip.
    var isListed = true
    var isSuspected = false
    var lastSign: ContinuousClock.Instant
    var lastAnswer: ContinuousClock.Instant?
    var question: Question?
    /// When to probe its kernel again.
    var nextQuestion: ContinuousClock.Instant?
    var lastRoutine: ContinuousClock.Instant?
    /// Whether its kernel accepted a connection while the member was healthy.
    var isTrusted = false
    var wasSilent = false
    /// The number of consecutive heartbeats that the member missed while its kernel accepted connections.
    var missedHeartbeats = 0
    /// When the current series of timed-out probes began. Set while the silence is tolerated.
    var silentSince: ContinuousClock.Instant?
    /// The number of false alarms since the kernel last accepted a connection. In a false alarm, a probe timed out or
    /// was refused although the speaker was running.
    var mistakes = 0
    var crashes: [ContinuousClock.Instant] = []

    /// The time of the last datagram or response to a probe.
    var lastContact: ContinuousClock.Instant { max(lastSign, lastAnswer ?? lastSign) }
  }

  static let signInterval = Duration.milliseconds(300)
  /// How late a heartbeat may be.
  static let tolerance = Duration.milliseconds(80)
  static let attempts = 3
  static let attemptInterval = Duration.milliseconds(100)
  /// The timer delay above which this process is considered to have stalled, so that responses may still be unread.
  private static let standstill = Duration.milliseconds(50)
  /// How long a node keeps its addresses while its speaker is down.
  static let longestAbsence = Duration.seconds(30)
  /// The number of crashes within ``crashMemory`` after which a speaker is considered gone.
  static let lastCrash = 3
  static let crashMemory = Duration.seconds(300)
  private static let absenceInterval = Duration.milliseconds(200)
  /// The minimum average interval between probes of one node by all members combined.
  private static let absenceShare = Duration.milliseconds(20)
  private static let retryInterval = Duration.seconds(1)
  private static let routineInterval = Duration.seconds(30)
  /// The interval between routine probes while some kernels have never been probed.
  private static let firstRoutineInterval = Duration.milliseconds(100)
  /// The delay of the routine probe after a false alarm, which lets a short outage pass.
  private static let recheckDelay = Duration.seconds(5)
  /// The time without contact to any other member after which the local node is considered isolated.
  private static let isolationTimeout = Duration.seconds(1)
  /// How long a node without a speaker is remembered.
  private static let memory = Duration.seconds(600)

  private let own: String
  var toleratedSilence: Duration
  /// The addresses of each member on the links that it announces on, if gossip does not use those links.
  var linkAddresses: [String: Set<MemberAddress>] = [:]
  private(set) var isOn = false
  private var nodes: [String: Node] = [:]
  private var names: [MemberAddress: String] = [:]
  private var questions: [UInt32: String] = [:]
  private var lastQuestion: UInt32 = 0
  private var nextSign: ContinuousClock.Instant?
  private var nextRoutine: ContinuousClock.Instant?
  /// The member before this one in the ring.
  private var watched: (name: String, since: ContinuousClock.Instant)?
  private var commands: [Command] = []
  /// Whether ``next`` may be earlier than at the last call of ``takeSchedule()``.
  private var isRescheduled = false

  init(own: String, toleratedSilence: Duration) {
    self.own = own
    self.toleratedSilence = toleratedSilence
  }

  mutating func takeCommands() -> [Command] {
    defer { commands = [] }
    return commands
  }

  /// Returns ``next`` if the timer has to be set. A heartbeat only postpones the deadline, so it needs no new timer.
  mutating func takeSchedule() -> ContinuousClock.Instant? {
    guard isRescheduled else { return nil }
    isRescheduled = false
    return next
  }

  /// The verdicts by member name, for members whose gossip state they override.
  var verdicts: [String: NodeVerdict] { nodes.compactMapValues { Self.verdict($0.state) } }

  /// The members that count as part of the cluster although gossip has declared them dead.
  var retainedMembers: [Member] {
    nodes.values.filter { !$0.isListed && Self.verdict($0.state)?.isPresent == true }.map { node in
      var member = node.member
      member.state = .dead
      return member
    }
  }

  private static func verdict(_ state: State) -> NodeVerdict? {
    switch state {
    case .present: nil
    case .partitioned: .partitioned
    case .away(let since): .speakerAway(since: since)
    case .gone: .speakerGone
    case .dead(let since, _): .dead(since: since)
    }
  }

  // MARK: Starting and stopping

  mutating func begin(_ members: some Sequence<Member>, now: ContinuousClock.Instant) {
    guard !isOn else { return }
    (isOn, isRescheduled) = (true, true)
    nextSign = now
    nextRoutine = now
    for member in members where member.state.isPresent { noteAlive(member, now: now) }
  }

  /// Stops watching and discards all state, so that only the gossip state applies.
  mutating func end() {
    guard isOn else { return }
    let judged = nodes.values.filter { Self.verdict($0.state) != nil }.map(\.member)
    let kept = (lastQuestion, linkAddresses)
    self = NodeWatch(own: own, toleratedSilence: toleratedSilence)
    (lastQuestion, linkAddresses) = kept
    commands = judged.sorted { $0.name < $1.name }.map { .judged($0) }
  }

  // MARK: Gossip events

  /// Handles a member that announced itself with a higher incarnation.
  mutating func noteAlive(_ member: Member, now: ContinuousClock.Instant) {
    guard isOn, member.name != own else { return }
    if nodes[member.name] == nil { askSoon(now: now) }
    var node = nodes[member.name] ?? Node(member: member, lastSign: now)
    names[node.member.address] = nil
    names[member.address] = member.name
    if node.member.address != member.address { node.isTrusted = false }
    node.member = member
    (node.isListed, node.isSuspected) = (true, false)
    nodes[member.name] = node
    noteSign(of: member.name, now: now)
    change(member.name, to: .present, now: now)
  }

  /// Records that a datagram with a valid key arrived from an address.
  mutating func noteDatagram(from address: MemberAddress, now: ContinuousClock.Instant) {
    guard isOn, let name = names[address], let node = nodes[name] else { return }
    switch node.state {
    case .present: break
    // A member that left or was declared dead returns only by announcing itself, because a speaker keeps responding
    // briefly after its leave message.
    case .away where !node.isListed: return
    case .away(let since):
      if now - since < Self.retryInterval {
        // No process restarts this fast. A firewall must be refusing connections, and the speaker never stopped.
        nodes[name]?.crashes.removeLast()
        noteMistake(about: name, now: now)
      }
    // Without a verdict, the member would count as dead until its refutation arrives.
    case .partitioned where !node.isListed: return noteSign(of: name, now: now)
    case .partitioned, .gone, .dead: break
    }
    noteSign(of: name, now: now)
    change(name, to: .present, now: now)
  }

  private mutating func noteSign(of name: String, now: ContinuousClock.Instant) {
    nodes[name]?.lastSign = now
    nodes[name]?.silentSince = nil
    nodes[name]?.missedHeartbeats = 0
    guard let node = nodes[name] else { return }
    if node.state == .present, !node.isSuspected { nodes[name]?.nextQuestion = nil }
    guard node.wasSilent else { return }
    nodes[name]?.wasSilent = false
    // The attempts made before an outage ended must not count as a second false alarm.
    nodes[name]?.question?.attempts = 0
    noteMistake(about: name, now: now)
  }

  /// Records a false alarm. A single one may be a coincidence, so only the second one revokes trust in the probes.
  private mutating func noteMistake(about name: String, now: ContinuousClock.Instant) {
    nodes[name]?.mistakes += 1
    guard let count = nodes[name]?.mistakes else { return }
    if count > 1 { nodes[name]?.isTrusted = false }
    guard count <= 2 else { return }
    nodes[name]?.lastRoutine = nil
    nextRoutine = min(nextRoutine ?? now, now + Self.recheckDelay)
    isRescheduled = true
  }

  /// Handles the ack to an indirect ping.
  mutating func noteAck(_ sequenceNumber: UInt32, now: ContinuousClock.Instant) {
    for name in questions.values where nodes[name]?.question?.ping == sequenceNumber {
      return noteSign(of: name, now: now)
    }
  }

  /// Handles a suspicion raised by any member.
  mutating func noteSuspicion(of name: String, now: ContinuousClock.Instant) {
    guard isOn, nodes[name]?.state == .present else { return }
    nodes[name]?.isSuspected = true
    ask(name, isRoutine: false, now: now)
  }

  /// Handles a member that left or was declared dead by gossip.
  mutating func noteDeparture(of member: Member, now: ContinuousClock.Instant) {
    nodes[member.name]?.isListed = false
    guard isOn, let node = nodes[member.name], node.state == .present else { return }
    let isPolite = member.state == .left
    // A leave message proves that the node is up, and the next probe shows whether its kernel responds. The age of the
    // last response is irrelevant, because this process may have stalled.
    guard isPolite || (node.isTrusted && !node.wasSilent) else { return forget(member.name) }
    // A speaker that is declared dead while its port is open is starved of CPU time and has not crashed.
    noteAbsence(of: member.name, isCrash: false, now: now)
  }

  private mutating func forget(_ name: String) {
    guard let node = nodes.removeValue(forKey: name) else { return }
    if names[node.member.address] == name { names[node.member.address] = nil }
    if let question = node.question { questions[question.number] = nil }
    if Self.verdict(node.state) != nil { commands.append(.judged(node.member)) }
  }

  private mutating func noteAbsence(
    of name: String, isCrash: Bool, now: ContinuousClock.Instant
  ) {
    var crashes = (nodes[name]?.crashes ?? []).filter { now - $0 < Self.crashMemory }
    if isCrash { crashes.append(now) }
    nodes[name]?.crashes = crashes
    nodes[name]?.nextQuestion = now
    let isLast = isCrash && crashes.count >= Self.lastCrash
    change(name, to: isLast ? .gone(since: now) : .away(since: now), now: now)
  }

  private var absencePause: Duration {
    max(Self.absenceInterval, Self.absenceShare * nodes.count)
  }

  private mutating func change(_ name: String, to state: State, now: ContinuousClock.Instant) {
    guard let node = nodes[name], node.state != state else { return }
    nodes[name]?.state = state
    isRescheduled = true
    if state == .present {
      nodes[name]?.nextQuestion = nil
      nodes[name]?.lastRoutine = nil
      askSoon(now: now)
    }
    if Self.verdict(node.state) != Self.verdict(state) { commands.append(.judged(node.member)) }
  }

  // MARK: Kernel probes

  private mutating func ask(_ name: String, isRoutine: Bool, now: ContinuousClock.Instant) {
    // If the kernel is not known to respond, a timeout proves nothing and would cause a false accusation.
    guard let node = nodes[name], isRoutine || node.isTrusted || node.state != .present else {
      return
    }
    isRescheduled = true
    if let question = node.question {
      guard question.isRoutine, !isRoutine else { return }
      nodes[name]?.question?.isRoutine = false
      if question.attempts > 1 { raiseAlarm(about: name, now: now) }
      return
    }
    lastQuestion &+= 1
    questions[lastQuestion] = name
    nodes[name]?.nextQuestion = nil
    nodes[name]?.question = Question(
      number: lastQuestion, start: now, due: now + Self.attemptInterval, isRoutine: isRoutine)
    commands.append(.ask(lastQuestion, node.member.address))
  }

  /// Records the sequence number of the indirect ping that accompanies an accusation.
  mutating func setPing(_ sequenceNumber: UInt32, of name: String) {
    nodes[name]?.question?.ping = sequenceNumber
  }

  /// Handles the response to a probe of a link address. The speaker does not listen there, so a refusal is expected.
  mutating func noteAnswer(_ answer: KernelAnswer, to number: UInt32, onLink address: MemberAddress)
  {
    guard answer != .impossible, let name = questions[number] else { return }
    nodes[name]?.question?.respondingLinks.insert(address)
  }

  mutating func noteAnswer(
    _ answer: KernelAnswer, to number: UInt32, now: ContinuousClock.Instant
  ) {
    guard let name = questions[number], let node = nodes[name], let question = node.question
    else { return }
    guard answer != .impossible else {
      // Another attempt may still succeed.
      nodes[name]?.question?.isImpossible = true
      return
    }
    isRescheduled = true
    questions[number] = nil
    nodes[name]?.question = nil
    nodes[name]?.lastAnswer = now
    nodes[name]?.wasSilent = false
    nodes[name]?.silentSince = nil
    switch (node.state, answer) {
    case (.present, .accepted):
      nodes[name]?.isTrusted = true
      nodes[name]?.mistakes = 0
      if !question.isRoutine { nodes[name]?.lastSign = now }
      if node.isSuspected {
        nodes[name]?.nextQuestion = now + Self.retryInterval
      } else if !question.isRoutine {
        recordMissedHeartbeat(of: node)
      }
    case (.present, .refused) where node.isTrusted:
      commands.append(.accuse(name))
      noteAbsence(of: name, isCrash: true, now: now)
    case (.present, _):
      if !question.isRoutine { nodes[name]?.lastSign = now }
    case (.partitioned, .refused): noteAbsence(of: name, isCrash: true, now: now)
    // The partition ends when the speaker refutes the suspicion.
    case (.partitioned, _): nodes[name]?.nextQuestion = now + Self.absenceInterval
    case (.away, _):
      nodes[name]?.isTrusted = true
      let next = now + absencePause
      nodes[name]?.nextQuestion = next
    case (.dead, _):
      // The node has rebooted or was briefly unreachable. Other nodes keep its addresses until its speaker responds.
      change(name, to: .gone(since: now), now: now)
    case (.gone, _): break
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
    if count == 3 { commands.append(.accuse(node.member.name)) }
  }

  private mutating func continueQuestion(_ name: String, now: ContinuousClock.Instant) {
    guard var question = nodes[name]?.question, let node = nodes[name] else { return }
    if now - question.due > Self.standstill { (question.attempts, question.start) = (0, now) }
    // If another probe would run past the last attempt that is needed for a verdict, extend this probe instead.
    let isExtended = node.silentSince.map(decisiveAttempt).map { decisive in
      question.lastAttempt < decisive && decisive <= now + Self.attemptInterval * 2
    }
    guard question.attempts < Self.attempts || isExtended == true else {
      questions[question.number] = nil
      nodes[name]?.question = nil
      return noteSilence(of: name, question, now: now)
    }
    question.attempts += 1
    question.due = now + Self.attemptInterval
    nodes[name]?.question = question
    commands.append(.ask(question.number, node.member.address))
    guard question.attempts > 1, !question.isRoutine else { return }
    let links = linkAddresses[name, default: []].subtracting(question.respondingLinks)
    // Sorted, so that replays have the same order.
    commands += links.sorted { "\($0)" < "\($1)" }.map { .probeLink(question.number, $0) }
    raiseAlarm(about: name, now: now)
  }

  /// Returns the earliest time at which a timed-out attempt proves that the node has been silent for too long.
  private func decisiveAttempt(silentSince: ContinuousClock.Instant) -> ContinuousClock.Instant {
    silentSince + toleratedSilence + Self.attemptInterval
  }

  /// Accuses the member and probes two other nodes, after the first attempt has timed out.
  private mutating func raiseAlarm(about name: String, now: ContinuousClock.Instant) {
    guard let node = nodes[name], node.question?.isAlarmRaised == false else { return }
    nodes[name]?.question?.isAlarmRaised = true
    if node.state == .present { commands.append(.accuse(name)) }
    // Their responses show that the local node is not the one that is isolated. Several nodes may have failed together,
    // so choose those that are most likely to be up.
    let witnesses = others(than: name).sorted { left, right in
      guard left.wasSilent == right.wasSilent else { return right.wasSilent }
      return (left.lastContact, left.member.name) > (right.lastContact, right.member.name)
    }
    for witness in witnesses.prefix(2) { ask(witness.member.name, isRoutine: true, now: now) }
  }

  private mutating func noteSilence(
    of name: String, _ question: Question, now: ContinuousClock.Instant
  ) {
    guard let node = nodes[name] else { return }
    nodes[name]?.wasSilent = true
    guard !question.isRoutine else { return }
    nodes[name]?.nextQuestion = now + Self.retryInterval
    if case .away = node.state, !node.isTrusted {
      // A failure of that node could not be detected.
      return change(name, to: .gone(since: now), now: now)
    }
    guard node.lastSign < question.start, node.isTrusted else { return }
    if case .dead = node.state { return }
    if Self.verdict(node.state)?.isPresent != false, let links = linkAddresses[name],
      !links.isEmpty, links.isSubset(of: question.respondingLinks)
    {
      let next = now + absencePause
      nodes[name]?.nextQuestion = next
      nodes[name]?.silentSince = nil
      return change(name, to: .partitioned, now: now)
    }
    // During a partition, the local gossip interface may be the one that is down.
    let isConclusive = !question.isImpossible || node.state == .partitioned
    let start = node.silentSince ?? question.start
    // A node that falls silent after its speaker has stopped is probably shutting down, so it gets no extra time.
    if toleratedSilence > .zero, node.state == .present || node.state == .partitioned {
      // Silence does not count while the local node is isolated, because paths recover one by one afterward.
      let counts = isConclusive && isConnected(without: name, since: now - Self.isolationTimeout)
      nodes[name]?.silentSince = counts ? start : nil
      guard counts, question.lastAttempt >= decisiveAttempt(silentSince: start),
        isConnected(without: name, since: question.start)
      else {
        nodes[name]?.nextQuestion = now
        return
      }
    }
    guard isConclusive, isConnected(without: name, since: question.start) else { return }
    nodes[name]?.silentSince = nil
    // The member that watches this node missed a heartbeat shortly before the first probe started.
    let missed = start - Self.signInterval - Self.tolerance - Self.attemptInterval
    let signs = [node.lastSign, node.lastAnswer, missed].compactMap(\.self)
    change(name, to: .dead(since: signs.max() ?? missed, noticed: now), now: now)
  }

  /// Returns all present members except the given one.
  private func others(than name: String) -> [Node] {
    nodes.values.filter { $0.member.name != name && $0.state == .present }
  }

  private func isConnected(without name: String, since start: ContinuousClock.Instant) -> Bool {
    let others = others(than: name)
    return others.isEmpty || others.contains { $0.lastContact >= start }
  }

  // MARK: Time

  /// The time at which ``advance(now:)`` must be called next.
  var next: ContinuousClock.Instant? {
    guard isOn else { return nil }
    return ([nextSign, nextRoutine, lateness] + nodes.values.map(Self.next))
      .compactMap(\.self).min()
  }

  private static func next(_ node: Node) -> ContinuousClock.Instant? {
    let end: ContinuousClock.Instant? =
      switch node.state {
      case .present, .partitioned: nil
      case .away(let since): since + longestAbsence
      case .gone(let since): since + memory
      case .dead(_, let noticed): noticed + memory
      }
    return [end, node.question.map(\.due) ?? node.nextQuestion].compactMap(\.self).min()
  }

  /// The time at which the heartbeat of the watched member becomes overdue.
  private var lateness: ContinuousClock.Instant? {
    guard let watched, let node = nodes[watched.name], node.state == .present, node.isTrusted,
      node.question?.isRoutine != false, node.nextQuestion == nil
    else { return nil }
    return max(node.lastSign, watched.since) + Self.signInterval + Self.tolerance
  }

  mutating func advance(now: ContinuousClock.Instant) {
    guard isOn else { return }
    isRescheduled = true
    if let nextSign, nextSign <= now {
      sendSign(now: now)
      resendSuspicions()
    }
    if let lateness, lateness <= now, let watched {
      ask(watched.name, isRoutine: false, now: now)
    }
    // Sorted, so that replays have the same order.
    for name in nodes.filter({ Self.next($0.value).map { $0 <= now } ?? false }).keys.sorted() {
      advance(name, now: now)
    }
    if let nextRoutine, nextRoutine <= now { askRoutinely(now: now) }
  }

  private mutating func advance(_ name: String, now: ContinuousClock.Instant) {
    guard let node = nodes[name] else { return }
    switch node.state {
    case .away(let since) where now - since >= Self.longestAbsence:
      nodes[name]?.nextQuestion = nil
      change(name, to: .gone(since: now), now: now)
    case .gone(let since) where now - since >= Self.memory: return forget(name)
    case .dead(_, let noticed) where now - noticed >= Self.memory: return forget(name)
    case .present, .partitioned, .away, .gone, .dead: break
    }
    if let question = nodes[name]?.question, question.due <= now {
      continueQuestion(name, now: now)
    } else if let next = nodes[name]?.nextQuestion, next <= now {
      nodes[name]?.nextQuestion = nil
      ask(name, isRoutine: false, now: now)
    }
  }

  /// Sends a heartbeat to the next member in the ring, and selects the previous member to watch.
  private mutating func sendSign(now: ContinuousClock.Instant) {
    let regular = (nextSign ?? now) + Self.signInterval
    nextSign = regular > now ? regular : now + Self.signInterval
    let ring = nodes.filter { $0.value.state == .present }.keys
    let after = ring.filter { $0 > own }.min() ?? ring.min()
    if let address = after.flatMap({ nodes[$0]?.member.address }) {
      commands.append(.sendSign(to: address))
    }
    // Skip silent members. They are already being probed, and they no longer watch their predecessor in the ring.
    let responsive = ring.filter { nodes[$0]?.silentSince == nil }
    let before = responsive.filter { $0 < own }.max() ?? responsive.max()
    if before != watched?.name { watched = before.map { ($0, now) } }
  }

  private mutating func resendSuspicions() {
    let suspects = nodes.values.filter { $0.isSuspected && $0.isListed || $0.state == .partitioned }
    commands += suspects.map(\.member).sorted { $0.name < $1.name }.map { .resendSuspicion($0) }
  }

  private mutating func askSoon(now: ContinuousClock.Instant) {
    nextRoutine = min(nextRoutine ?? now, now + Self.firstRoutineInterval)
    isRescheduled = true
  }

  /// Sends a routine probe to the node that was probed least recently.
  private mutating func askRoutinely(now: ContinuousClock.Instant) {
    let idle = nodes.filter { $0.value.state == .present && $0.value.question == nil }
    let next = idle.min { left, right in
      switch (left.value.lastRoutine, right.value.lastRoutine) {
      case (let left?, let right?) where left != right: left < right
      case (nil, _?): true
      case (_?, nil): false
      case (_?, _?), (nil, nil): left.key < right.key
      }
    }
    let isFirst = next.map { $0.value.lastRoutine == nil } ?? false
    nextRoutine = now + (isFirst ? Self.firstRoutineInterval : Self.routineInterval)
    guard let name = next?.key else { return }
    nodes[name]?.lastRoutine = now
    ask(name, isRoutine: true, now: now)
  }
}
