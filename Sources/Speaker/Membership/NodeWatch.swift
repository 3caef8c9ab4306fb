/// Finds out whether the nodes of silent members live, by asking their kernels.
///
/// Gossip needs seconds to tell a dead node from a busy speaker. The kernel of a node answers a TCP connection to the gossip
/// port at once, whatever its speaker does. ARP would not do: proxies, switches and forgers answer for dead nodes.
///
/// ```
///   sign of life ──missing──▶ first question ──silence──▶ accusation ──▶ every member asks ──▶ verdicts
///   every 300 ms              380 ms later at most        100 ms later                         300 ms later
/// ```
///
/// Members form a ring by name: each sends its signs to the next one, which watches it. So the traffic of a member is the same in
/// clusters of any size, and each crash is noticed after the same time.
///
/// Two rules keep a verdict from being rash. A node is dead only if its kernel answered while all was well: otherwise a
/// firewall drops the questions. And some other member must be reachable: otherwise this node is cut off itself, and gossip
/// decides. With two members there is no other one to ask.
///
/// Members need not agree on whether they watch each other: one that gets no signs asks the kernel instead.
struct NodeWatch: Sendable {
  /// One question, which several connections may carry.
  struct Question: Sendable {
    var number: UInt32
    var start: ContinuousClock.Instant
    var attempts = 1
    /// When the last attempt counts as silence.
    var due: ContinuousClock.Instant
    /// Whether it is only to find out if the kernel answers at all.
    var isRoutine: Bool
    var isAlarmRaised = false
    /// Whether an attempt failed on this node, so that silence says nothing.
    var isImpossible = false
    /// The ping that other members relay meanwhile.
    var ping: UInt32?
  }

  enum Command: Hashable, Sendable {
    case sendSign(to: MemberAddress)
    case ask(UInt32, MemberAddress)
    /// Tell all members that a node is silent, and have some of them ping it.
    case accuse(String)
    /// The verdict about a member has changed.
    case judged(Member)
  }

  private enum State: Hashable {
    case present
    case away(since: ContinuousClock.Instant)
    case gone(since: ContinuousClock.Instant)
    case dead(since: ContinuousClock.Instant, noticed: ContinuousClock.Instant)
  }

  private struct Node {
    var member: Member
    var state = State.present
    /// Whether gossip counts it among the members.
    var isListed = true
    var isSuspected = false
    var lastSign: ContinuousClock.Instant
    var lastAnswer: ContinuousClock.Instant?
    var question: Question?
    /// When its kernel is asked again.
    var nextQuestion: ContinuousClock.Instant?
    var lastRoutine: ContinuousClock.Instant?
    /// Whether its kernel accepted a connection while all was well.
    var isTrusted = false
    var wasSilent = false
    /// How often the speaker ran although its kernel was silent or refused, since the kernel last accepted.
    var mistakes = 0
    var crashes: [ContinuousClock.Instant] = []
  }

  static let signInterval = Duration.milliseconds(300)
  /// The time by which a sign may be late.
  static let tolerance = Duration.milliseconds(80)
  static let attempts = 3
  static let attemptInterval = Duration.milliseconds(100)
  /// A timer that is later than this shows that this process stood still: answers may be unread.
  private static let standstill = Duration.milliseconds(50)
  /// The time for which a node keeps its addresses without its speaker.
  static let longestAbsence = Duration.seconds(30)
  /// The crash of a speaker that counts as its end, if all of them happened within ``crashMemory``.
  static let lastCrash = 3
  static let crashMemory = Duration.seconds(300)
  private static let absenceInterval = Duration.milliseconds(200)
  /// Many members together ask one node at most this often.
  private static let absenceShare = Duration.milliseconds(20)
  private static let retryInterval = Duration.seconds(1)
  private static let routineInterval = Duration.seconds(30)
  /// The interval while some kernels were never asked.
  private static let firstRoutineInterval = Duration.milliseconds(100)
  /// The time for which a node without a speaker is remembered.
  private static let memory = Duration.seconds(600)

  private let own: String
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

  init(own: String) { self.own = own }

  mutating func takeCommands() -> [Command] {
    defer { commands = [] }
    return commands
  }

  /// Returns ``next`` if a timer has to be set. A sign of life only postpones it, and sets none.
  mutating func takeSchedule() -> ContinuousClock.Instant? {
    guard isRescheduled else { return nil }
    isRescheduled = false
    return next
  }

  /// The members about which more is known than gossip says.
  var verdicts: [String: NodeVerdict] { nodes.compactMapValues { Self.verdict($0.state) } }

  private static func verdict(_ state: State) -> NodeVerdict? {
    switch state {
    case .present: nil
    case .away(let since): .speakerAway(since: since)
    case .gone: .speakerGone
    case .dead(let since, _): .dead(since: since)
    }
  }

  // MARK: Begin and end

  mutating func begin(_ members: some Sequence<Member>, now: ContinuousClock.Instant) {
    guard !isOn else { return }
    (isOn, isRescheduled) = (true, true)
    nextSign = now
    nextRoutine = now
    for member in members where member.state.isPresent { noteAlive(member, now: now) }
  }

  /// Forgets everything: gossip decides alone.
  mutating func end() {
    guard isOn else { return }
    let judged = nodes.values.filter { Self.verdict($0.state) != nil }.map(\.member)
    let last = lastQuestion
    self = NodeWatch(own: own)
    lastQuestion = last
    commands = judged.sorted { $0.name < $1.name }.map { .judged($0) }
  }

  // MARK: News of gossip

  /// A member announced itself, and raised its incarnation for that.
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

  /// A datagram with the right key came from an address.
  mutating func noteDatagram(from address: MemberAddress, now: ContinuousClock.Instant) {
    guard isOn, let name = names[address], let node = nodes[name] else { return }
    switch node.state {
    case .present: break
    // A member that left or was given up is back once it has announced itself. A speaker still answers for a moment after its
    // goodbye.
    case .away where !node.isListed: return
    case .away(let since):
      if now - since < Self.retryInterval {
        // No process starts so fast: a firewall refuses connections, and the speaker never stopped.
        nodes[name]?.crashes.removeLast()
        noteMistake(about: name)
      }
    case .gone, .dead: break
    }
    noteSign(of: name, now: now)
    change(name, to: .present, now: now)
  }

  private mutating func noteSign(of name: String, now: ContinuousClock.Instant) {
    nodes[name]?.lastSign = now
    guard let node = nodes[name] else { return }
    if node.state == .present, !node.isSuspected { nodes[name]?.nextQuestion = nil }
    guard node.wasSilent else { return }
    nodes[name]?.wasSilent = false
    noteMistake(about: name)
  }

  /// Once may be chance.
  private mutating func noteMistake(about name: String) {
    nodes[name]?.mistakes += 1
    if let count = nodes[name]?.mistakes, count > 1 { nodes[name]?.isTrusted = false }
  }

  /// A member relayed the answer to a ping.
  mutating func noteAck(_ sequenceNumber: UInt32, now: ContinuousClock.Instant) {
    for name in questions.values where nodes[name]?.question?.ping == sequenceNumber {
      return noteSign(of: name, now: now)
    }
  }

  /// Some member suspects another one.
  mutating func noteSuspicion(of name: String, now: ContinuousClock.Instant) {
    guard isOn, nodes[name]?.state == .present else { return }
    nodes[name]?.isSuspected = true
    ask(name, isRoutine: false, now: now)
  }

  /// A member left, or gossip gave it up.
  mutating func noteDeparture(of member: Member, now: ContinuousClock.Instant) {
    nodes[member.name]?.isListed = false
    guard isOn, let node = nodes[member.name], node.state == .present else { return }
    let isPolite = member.state == .left
    // A goodbye comes from a node that lives, whether or not its kernel answers questions: the next one tells.
    // The age of the last answer says nothing, as this process may have stood still.
    guard isPolite || (node.isTrusted && !node.wasSilent) else { return forget(member.name) }
    // A speaker that gossip gives up while its port is open is starved, and has not crashed.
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

  // MARK: Questions

  private mutating func ask(_ name: String, isRoutine: Bool, now: ContinuousClock.Instant) {
    // Without trust, silence says nothing, and an accusation would be false.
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

  /// The ping that other members relay, as an accusation asks for it.
  mutating func setPing(_ sequenceNumber: UInt32, of name: String) {
    nodes[name]?.question?.ping = sequenceNumber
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
    switch (node.state, answer) {
    case (.present, .accepted):
      nodes[name]?.isTrusted = true
      nodes[name]?.mistakes = 0
      if !question.isRoutine { nodes[name]?.lastSign = now }
      if node.isSuspected { nodes[name]?.nextQuestion = now + Self.retryInterval }
    case (.present, .refused) where node.isTrusted:
      commands.append(.accuse(name))
      noteAbsence(of: name, isCrash: true, now: now)
    case (.present, _):
      if !question.isRoutine { nodes[name]?.lastSign = now }
    case (.away, _):
      nodes[name]?.isTrusted = true
      let next = now + absencePause
      nodes[name]?.nextQuestion = next
    case (.dead, _):
      // It has booted, or was cut off for a moment. Other nodes have its addresses until its speaker is heard.
      change(name, to: .gone(since: now), now: now)
    case (.gone, _): break
    }
  }

  private mutating func continueQuestion(_ name: String, now: ContinuousClock.Instant) {
    guard var question = nodes[name]?.question, let node = nodes[name] else { return }
    if now - question.due > Self.standstill { (question.attempts, question.start) = (0, now) }
    guard question.attempts < Self.attempts else {
      questions[question.number] = nil
      nodes[name]?.question = nil
      return noteSilence(of: name, question, now: now)
    }
    question.attempts += 1
    question.due = now + Self.attemptInterval
    nodes[name]?.question = question
    commands.append(.ask(question.number, node.member.address))
    if question.attempts > 1, !question.isRoutine { raiseAlarm(about: name, now: now) }
  }

  /// After the first silence.
  private mutating func raiseAlarm(about name: String, now: ContinuousClock.Instant) {
    guard let node = nodes[name], node.question?.isAlarmRaised == false else { return }
    nodes[name]?.question?.isAlarmRaised = true
    if node.state == .present { commands.append(.accuse(name)) }
    // Their answers show that this node is not cut off itself.
    for witness in others(than: name).prefix(2) { ask(witness, isRoutine: true, now: now) }
  }

  private mutating func noteSilence(
    of name: String, _ question: Question, now: ContinuousClock.Instant
  ) {
    guard let node = nodes[name] else { return }
    nodes[name]?.wasSilent = true
    guard !question.isRoutine else { return }
    nodes[name]?.nextQuestion = now + Self.retryInterval
    if case .away = node.state, !node.isTrusted {
      // The death of this node would go unnoticed.
      return change(name, to: .gone(since: now), now: now)
    }
    guard node.lastSign < question.start, node.isTrusted, !question.isImpossible,
      isConnected(without: name, since: question.start)
    else { return }
    if case .dead = node.state { return }
    // The member that watches it missed a sign shortly before.
    let missed = question.start - Self.signInterval - Self.tolerance - Self.attemptInterval
    let signs = [node.lastSign, node.lastAnswer, missed].compactMap(\.self)
    change(name, to: .dead(since: signs.max() ?? missed, noticed: now), now: now)
  }

  /// The present members except one, by name.
  private func others(than name: String) -> [String] {
    nodes.filter { $0.key != name && $0.value.state == .present }.keys.sorted()
  }

  private func isConnected(without name: String, since start: ContinuousClock.Instant) -> Bool {
    let others = others(than: name).compactMap { nodes[$0] }
    return others.isEmpty
      || others.contains { max($0.lastSign, $0.lastAnswer ?? $0.lastSign) >= start }
  }

  // MARK: Time

  /// When ``advance(now:)`` has something to do.
  var next: ContinuousClock.Instant? {
    guard isOn else { return nil }
    return ([nextSign, nextRoutine, lateness] + nodes.values.map(Self.next))
      .compactMap(\.self).min()
  }

  private static func next(_ node: Node) -> ContinuousClock.Instant? {
    let end: ContinuousClock.Instant? =
      switch node.state {
      case .present: nil
      case .away(let since): since + longestAbsence
      case .gone(let since): since + memory
      case .dead(_, let noticed): noticed + memory
      }
    return [end, node.question.map(\.due) ?? node.nextQuestion].compactMap(\.self).min()
  }

  /// When the sign of the watched member is missing.
  private var lateness: ContinuousClock.Instant? {
    guard let watched, let node = nodes[watched.name], node.state == .present, node.isTrusted,
      node.question?.isRoutine != false, node.nextQuestion == nil
    else { return nil }
    return max(node.lastSign, watched.since) + Self.signInterval + Self.tolerance
  }

  mutating func advance(now: ContinuousClock.Instant) {
    guard isOn else { return }
    isRescheduled = true
    if let nextSign, nextSign <= now { sendSign(now: now) }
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
    case .present, .away, .gone, .dead: break
    }
    if let question = nodes[name]?.question, question.due <= now {
      continueQuestion(name, now: now)
    } else if let next = nodes[name]?.nextQuestion, next <= now {
      nodes[name]?.nextQuestion = nil
      ask(name, isRoutine: false, now: now)
    }
  }

  /// Sends a sign of life to the next member in the ring, and finds the one to watch.
  private mutating func sendSign(now: ContinuousClock.Instant) {
    let regular = (nextSign ?? now) + Self.signInterval
    nextSign = regular > now ? regular : now + Self.signInterval
    let ring = nodes.filter { $0.value.state == .present }.keys
    let after = ring.filter { $0 > own }.min() ?? ring.min()
    if let address = after.flatMap({ nodes[$0]?.member.address }) {
      commands.append(.sendSign(to: address))
    }
    let before = ring.filter { $0 < own }.max() ?? ring.max()
    if before != watched?.name { watched = before.map { ($0, now) } }
  }

  private mutating func askSoon(now: ContinuousClock.Instant) {
    nextRoutine = min(nextRoutine ?? now, now + Self.firstRoutineInterval)
    isRescheduled = true
  }

  /// Asks one kernel while all is well: the one that has waited longest.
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
