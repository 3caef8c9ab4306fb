// Handles incoming datagrams, piggybacks broadcasts on outgoing datagrams, and sends periodic gossip.
extension MembershipStateMachine {
  /// The deadlines of the periodic timers. Each is computed from the previous deadline, so that the timers do not
  /// drift.
  struct PeriodicTimers: Sendable {
    private var deadlines: [Timer: ContinuousClock.Instant] = [:]

    /// Whether the gossip timer has stopped because there was nothing to send.
    var isGossipPaused = false
    /// Whether the next probe tick has been postponed because the cluster is at rest.
    var isProbingSlowed = false

    var areRunning: Bool { deadlines[.probe] != nil }

    /// Starts a timer after a random fraction of its interval, so that members that start together are not
    /// synchronized. An interval of zero disables the timer.
    mutating func start(
      _ timer: Timer, _ interval: Duration,
      _ context: inout EventContext<some RandomNumberGenerator>
    ) {
      guard interval > .zero else { return }
      let fraction = Double.random(in: 0..<1, using: &context.generator)
      deadlines[timer] = context.now + interval * fraction
      context.setTimer(timer, after: interval * fraction)
    }

    /// Schedules the next tick, skipping any that were missed.
    mutating func scheduleNextTick(
      _ timer: Timer, _ interval: Duration,
      _ context: inout EventContext<some RandomNumberGenerator>
    ) {
      guard interval > .zero else { return }
      let regular = (deadlines[timer] ?? context.now) + interval
      let time = regular > context.now ? regular : context.now + interval
      deadlines[timer] = time
      context.setTimer(timer, at: time)
    }

    /// Schedules the tick that would be next if a paused or postponed timer had kept running.
    mutating func resume(
      _ timer: Timer, _ interval: Duration,
      _ context: inout EventContext<some RandomNumberGenerator>
    ) {
      guard interval > .zero else { return }
      let last = deadlines[timer] ?? context.now
      let time = last + interval * (Int(((context.now - last) / interval).rounded(.down)) + 1)
      deadlines[timer] = time
      context.setTimer(timer, at: time)
    }
  }

  mutating func startPeriodicTimers(_ context: inout EventContext<some RandomNumberGenerator>) {
    periodicTimers.start(.probe, parameters.probeInterval, &context)
    if parameters.gossipNodes > 0 {
      periodicTimers.start(.gossip, parameters.gossipInterval, &context)
    }
    periodicTimers.start(.pushPull, parameters.pushPullInterval, &context)
    periodicTimers.start(.rejoin, parameters.rejoinInterval, &context)
  }

  // MARK: Receiving

  #if compiler(>=6.3)
    @specialized(where Generator == SystemRandomNumberGenerator)
  #endif
  package mutating func receive<Generator: RandomNumberGenerator>(
    datagram: [UInt8], from sender: MemberAddress, now: ContinuousClock.Instant,
    using generator: inout Generator
  ) -> [Action] {
    perform(now: now, using: &generator) { machine, context in
      guard machine.phase != .notStarted else { return }
      do throws(WireError) {
        let decoded = try machine.format.decodeDatagram(datagram)
        machine.failureDetector.recordDatagram(from: sender, now: context.now)
        context.sender = decoded.key.map { (address: sender, key: $0) }
        for message in decoded.messages { machine.handle(message, from: sender, &context) }
        machine.recordSenderKey(context)
        if let error = decoded.errors.first { throw error }
      } catch {
        context.report(.ignored(.undecodable(error), from: sender))
      }
    }
  }

  private mutating func handle(
    _ message: Message, from sender: MemberAddress,
    _ context: inout EventContext<some RandomNumberGenerator>
  ) {
    switch message {
    case .ping(let ping): handle(ping, from: sender, &context)
    case .indirectPing(let ping): handle(ping, from: sender, &context)
    case .ack(let sequenceNumber, _):
      if sequenceNumber == NodeFailureDetector.heartbeatSequenceNumber {
        failureDetector.handleHeartbeat(from: sender, now: context.now)
      }
      handleAck(sequenceNumber, &context)
    case .nack(let sequenceNumber): handleNack(sequenceNumber)
    case .suspect(let accusation): handleSuspect(accusation, from: sender, &context)
    case .alive(let alive): handle(alive, from: sender, &context)
    case .dead(let accusation): handleDead(accusation, from: sender, &context)
    case .user: context.report(.ignored(.userMessage, from: sender))
    }
  }

  // MARK: Sending

  /// Sends a message and piggybacks as many broadcasts as fit in the datagram.
  mutating func send(
    _ message: Message, to address: MemberAddress,
    _ context: inout EventContext<some RandomNumberGenerator>
  ) {
    let encoded = message.encoded
    let broadcasts = takeBroadcasts(reservingBytes: encoded.count)
    send([encoded] + broadcasts, to: address, receiver: nil, &context)
  }

  /// Sends messages in one datagram. Adds a checksum if the receiver is known to support checksums.
  mutating func send(
    _ messages: [[UInt8]], to address: MemberAddress, receiver: Member?,
    _ context: inout EventContext<some RandomNumberGenerator>
  ) {
    let payload = messages.count == 1 ? messages[0] : CompoundMessage.encode(messages)
    sendDatagram(
      payload, to: address, withChecksum: receiver?.versions.supportsChecksum ?? false, &context)
  }

  private mutating func takeBroadcasts(reservingBytes length: Int) -> [[UInt8]] {
    guard !broadcastQueue.isEmpty else { return [] }
    let free =
      parameters.maximumDatagramSize - length - CompoundMessage.headerOverhead
      - format.datagramOverhead
    return broadcastQueue.take(
      limit: free, overhead: CompoundMessage.partOverhead,
      transmitLimit: retransmitLimit(
        multiplier: parameters.retransmitMultiplier, memberCount: table.count))
  }

  /// Returns whether a gossip tick may have something to send.
  func hasGossip(at now: ContinuousClock.Instant) -> Bool {
    if !broadcastQueue.isEmpty { return table.count > 1 }
    guard isFastRejoinEnabled, let lastDeathTime else { return false }
    return now - lastDeathTime <= parameters.gossipToTheDeadTime
  }

  mutating func handleGossipTick(_ context: inout EventContext<some RandomNumberGenerator>) {
    periodicTimers.isGossipPaused = !hasGossip(at: context.now)
    guard !periodicTimers.isGossipPaused else { return }
    periodicTimers.scheduleNextTick(.gossip, parameters.gossipInterval, &context)
    let now = context.now
    let receivers = table.randomRecords(parameters.gossipNodes, using: &context.generator) {
      record in
      guard record.member.name != name else { return false }
      switch record.member.state {
      case .alive, .suspect: return true
      case .dead: return now - record.stateChangeTime <= parameters.gossipToTheDeadTime
      case .left: return false
      }
    }
    // Prompt dead members to refute their death. Because the receivers are chosen at random, a dead member gets only a
    // few of these messages per interval, regardless of the cluster size.
    for receiver in receivers where isFastRejoinEnabled && receiver.member.state == .dead {
      resendSuspicion(to: receiver.member, &context)
    }
    for receiver in receivers {
      let broadcasts = takeBroadcasts(reservingBytes: 0)
      guard !broadcasts.isEmpty else { return }
      send(broadcasts, to: receiver.member.address, receiver: receiver.member, &context)
    }
  }

  /// Sends a message about this member directly to at most `limit` other members.
  ///
  /// Gossip occasionally misses a member. Without a direct message, that member would be out of date until the next
  /// push/pull exchange.
  ///
  /// - Returns: Whether there are other members.
  @discardableResult
  mutating func sendToMembers(
    _ message: Message, limit: Int = Limits.maximumDirectRecipients,
    _ context: inout EventContext<some RandomNumberGenerator>
  ) -> Bool {
    let others = table.randomRecords(limit, using: &context.generator) {
      $0.member.name != name && $0.member.state.isPresent
    }
    for other in others {
      send([message.encoded], to: other.member.address, receiver: other.member, &context)
    }
    return !others.isEmpty
  }

  // MARK: Leaving

  /// Announces that this member is leaving, directly to a limited number of members and by gossip to the rest.
  mutating func broadcastLeave(_ context: inout EventContext<some RandomNumberGenerator>) {
    let leaveMessage = Accusation(incarnation: localMember.incarnation, node: name, accuser: name)
    handleDead(leaveMessage, &context)
    guard sendToMembers(.dead(leaveMessage), &context) else { return finishLeaving(&context) }
    context.setTimer(.leave, after: Limits.leaveTimeout)
  }

  mutating func finishLeaving(_ context: inout EventContext<some RandomNumberGenerator>) {
    guard phase == .leaving else { return }
    phase = .left
    context.cancelTimer(.leave)
    context.report(.hasLeft)
  }
}
