// Failure detection with direct, indirect and TCP pings.
extension MembershipStateMachine {
  /// The probe in progress. Only one probe runs at a time.
  struct Probe: Sendable {
    var target: Member
    var sequenceNumber: UInt32
    /// The deadline for receiving an ack.
    var deadline: ContinuousClock.Instant
    /// The number of nacks to expect if the target does not respond to the indirect pings. Nil until indirect pings
    /// are requested.
    var expectedNacks: Int?
    var receivedNacks = 0
    var stream: StreamID?
    var receivedTCPAck = false
  }

  /// The factor by which the probe interval grows while the cluster is at rest.
  private static let restingSlowdown = 10
  /// The time after a suspicion during which the normal probe interval applies. A member that can send but not receive
  /// still sends heartbeats, so the only sign of its fault is that it suspects other members.
  static let alertDuration = Duration.seconds(30)

  /// Whether heartbeats would reveal a failure sooner than pings, and nothing has gone wrong recently.
  func isAtRest(now: ContinuousClock.Instant) -> Bool {
    // Shorter intervals are faster than heartbeats.
    parameters.probeInterval > NodeFailureDetector.heartbeatInterval && awareness.score == 0
      && alertEndTime ?? now <= now && failureDetector.isRingHealthy
  }

  /// Probes the next member.
  ///
  /// A probe can outlast the probe interval if the local health score is high (unhealthy). In that case, the next
  /// probe starts as soon as the current probe finishes.
  mutating func handleProbeTick(_ context: inout EventContext<some RandomNumberGenerator>) {
    periodicTimers.isProbingSlowed = isAtRest(now: context.now)
    let factor = periodicTimers.isProbingSlowed ? Self.restingSlowdown : 1
    periodicTimers.scheduleNextTick(.probe, parameters.probeInterval * factor, &context)
    if activeProbe == nil { startProbe(&context) } else { isProbeDue = true }
  }

  private mutating func startProbe(_ context: inout EventContext<some RandomNumberGenerator>) {
    isProbeDue = false
    // The other members may be at rest, so do not leave a silent member to chance.
    let silent = failureDetector.silentUnprobedMember(now: context.now).flatMap { table[$0] }
    guard
      let target = silent?.member
        ?? table.takeNextProbeTarget(
          except: name, now: context.now, retention: parameters.gossipToTheDeadTime)?.member
    else { return }
    let interval = awareness.scale(parameters.probeInterval)
    let sequenceNumber = relayedPings.nextSequenceNumber()
    activeProbe = Probe(
      target: target, sequenceNumber: sequenceNumber, deadline: context.now + interval)
    let ping = Message.ping(
      Ping(sequenceNumber: sequenceNumber, node: target.name, origin: pingOrigin))
    if target.state == .suspect {
      // Include the suspicion so that the target can refute it.
      let suspect = Message.suspect(
        Accusation(incarnation: target.incarnation, node: target.name, accuser: name))
      send([ping.encoded, suspect.encoded], to: target.address, receiver: target, &context)
    } else {
      send(ping, to: target.address, &context)
    }
    if parameters.probeTimeout < interval {
      context.setTimer(.probeTimeout, after: parameters.probeTimeout)
    }
    context.setTimer(.probeDeadline, after: interval)
  }

  /// Falls back to indirect pings and a TCP ping after the direct ping has timed out.
  mutating func startIndirectProbe(_ context: inout EventContext<some RandomNumberGenerator>) {
    guard var activeProbe, activeProbe.expectedNacks == nil else { return }
    let target = activeProbe.target
    activeProbe.expectedNacks = requestIndirectPings(
      to: target, sequenceNumber: activeProbe.sequenceNumber, &context)
    self.activeProbe = activeProbe
    guard parameters.usesTCPPings, target.versions.supportsTCPPing else { return }
    startTCPPing(isRetry: false, &context)
  }

  /// Pings the target of the active probe over TCP.
  ///
  /// - Parameter isRetry: Whether the target has rejected the key of the previous pings. The direct ping is then
  ///   repeated too, so that the target does not appear to be reachable only over TCP.
  mutating func startTCPPing(
    isRetry: Bool, _ context: inout EventContext<some RandomNumberGenerator>
  ) {
    guard let activeProbe else { return }
    let target = activeProbe.target
    let ping = Ping(
      sequenceNumber: activeProbe.sequenceNumber, node: target.name, origin: pingOrigin)
    if isRetry { send(.ping(ping), to: target.address, &context) }
    let stream = openStream(
      .ping(sequenceNumber: activeProbe.sequenceNumber), to: target.address, .ping(ping),
      timeout: activeProbe.deadline - context.now, isRetry: isRetry, &context)
    self.activeProbe?.stream = stream
  }

  /// Asks some other members to ping the target. Returns how many of them will send a nack if the target does not
  /// respond.
  @discardableResult
  mutating func requestIndirectPings(
    to target: Member, sequenceNumber: UInt32,
    _ context: inout EventContext<some RandomNumberGenerator>
  ) -> Int {
    let helpers = table.randomRecords(parameters.indirectChecks, using: &context.generator) {
      $0.member.state == .alive && $0.member.name != name && $0.member.name != target.name
    }
    for helper in helpers {
      let ping = IndirectPing(
        sequenceNumber: sequenceNumber, target: target.address, node: target.name,
        wantsNack: helper.member.versions.supportsNack, origin: pingOrigin)
      send(.indirectPing(ping), to: helper.member.address, &context)
    }
    return helpers.count { $0.member.versions.supportsNack }
  }

  mutating func handleAck(
    _ sequenceNumber: UInt32, _ context: inout EventContext<some RandomNumberGenerator>
  ) {
    if let relay = relayedPings.remove(sequenceNumber) {
      context.cancelTimer(.relay(sequenceNumber))
      send(.ack(sequenceNumber: relay.sequenceNumber), to: relay.requester, &context)
      return
    }
    // An ack that does not match the active probe is a reply to the failure detector, a late reply, or a heartbeat.
    guard let activeProbe, activeProbe.sequenceNumber == sequenceNumber else {
      return failureDetector.handleAck(sequenceNumber, now: context.now)
    }
    // Improve the local health score only if the ack arrived before indirect pings were requested.
    if activeProbe.expectedNacks == nil { awareness.adjustScore(by: -1) }
    finishProbe(&context)
  }

  mutating func handleNack(_ sequenceNumber: UInt32) {
    guard activeProbe?.sequenceNumber == sequenceNumber, activeProbe?.expectedNacks != nil else {
      return
    }
    activeProbe?.receivedNacks += 1
  }

  /// Handles the end of a probe that received no ack over UDP.
  mutating func failProbe(_ context: inout EventContext<some RandomNumberGenerator>) {
    guard let activeProbe else { return }
    guard activeProbe.deadline <= context.now else {
      return context.setTimer(.probeDeadline, at: activeProbe.deadline)
    }
    defer { finishProbe(&context) }
    if activeProbe.receivedTCPAck {
      return context.report(.reachableOnlyOverTCP(activeProbe.target))
    }
    // If the indirect ping requests did not even produce nacks, the problem is probably on this node.
    let expected = activeProbe.expectedNacks ?? 0
    awareness.adjustScore(by: expected > 0 ? max(0, expected - activeProbe.receivedNacks) : 1)
    handleSuspect(
      Accusation(
        incarnation: activeProbe.target.incarnation, node: activeProbe.target.name, accuser: name),
      &context)
  }

  private mutating func finishProbe(_ context: inout EventContext<some RandomNumberGenerator>) {
    cancelProbe(&context)
    if isProbeDue { startProbe(&context) }
  }

  mutating func cancelProbe(_ context: inout EventContext<some RandomNumberGenerator>) {
    guard let activeProbe else { return }
    if activeProbe.expectedNacks == nil { context.cancelTimer(.probeTimeout) }
    context.cancelTimer(.probeDeadline)
    if let stream = activeProbe.stream { close(stream, &context) }
    self.activeProbe = nil
  }

  // MARK: Pings from other members

  mutating func handle(
    _ ping: Ping, from sender: MemberAddress,
    _ context: inout EventContext<some RandomNumberGenerator>
  ) {
    guard ping.node.isEmpty || ping.node == name else {
      return context.report(.ignored(.wrongRecipient(ping.node), from: sender))
    }
    send(
      .ack(sequenceNumber: ping.sequenceNumber), to: ping.origin?.address ?? sender, &context)
  }

  mutating func handle(
    _ request: IndirectPing, from sender: MemberAddress,
    _ context: inout EventContext<some RandomNumberGenerator>
  ) {
    guard !relayedPings.isFull else {
      return context.report(.ignored(.tooBusy, from: sender))
    }
    var target = request.target
    if target.port == 0 { target.port = localMember.address.port }
    let sequenceNumber = relayedPings.add(
      RelayedPings.Relay(
        sequenceNumber: request.sequenceNumber, requester: request.origin?.address ?? sender,
        wantsNack: request.wantsNack))
    context.setTimer(.relay(sequenceNumber), after: parameters.probeTimeout)
    send(
      .ping(Ping(sequenceNumber: sequenceNumber, node: request.node, origin: pingOrigin)),
      to: target, &context)
  }

  mutating func relayTimedOut(
    _ sequenceNumber: UInt32, _ context: inout EventContext<some RandomNumberGenerator>
  ) {
    guard let relay = relayedPings.remove(sequenceNumber), relay.wantsNack else { return }
    send(.nack(sequenceNumber: relay.sequenceNumber), to: relay.requester, &context)
  }

  var pingOrigin: PingOrigin { PingOrigin(address: localMember.address, node: name) }
}
