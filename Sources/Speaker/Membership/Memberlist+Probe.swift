// Failure detection: direct pings, indirect pings, pings over TCP.
extension Memberlist {
  /// The probe in progress. Only one probe runs at a time.
  struct Probe: Sendable {
    var target: Member
    var sequenceNumber: UInt32
    /// The deadline after which the probe fails.
    var end: ContinuousClock.Instant
    /// The number of helpers that send a nack on failure, or nil before indirect pings have been requested.
    var expectedNacks: Int?
    var nacks = 0
    var stream: StreamID?
    var answeredStream = false
  }

  /// Probes the next member.
  ///
  /// A probe can outlast the interval if the local health score is high. The next probe then starts as soon as it
  /// finishes.
  mutating func probeTick(_ step: inout Step<some RandomNumberGenerator>) {
    ticks.next(.probe, parameters.probeInterval, &step)
    if probe == nil { startProbe(&step) } else { probeIsDue = true }
  }

  private mutating func startProbe(_ step: inout Step<some RandomNumberGenerator>) {
    probeIsDue = false
    guard
      let target = table.nextToProbe(
        except: name, now: step.now, retention: parameters.gossipToTheDead)?.member
    else { return }
    let interval = awareness.scale(parameters.probeInterval)
    let sequenceNumber = relays.nextSequenceNumber()
    probe = Probe(target: target, sequenceNumber: sequenceNumber, end: step.now + interval)
    let ping = Message.ping(
      Ping(sequenceNumber: sequenceNumber, node: target.name, origin: origin))
    if target.state == .suspect {
      // The target gets the suspicion, too, so that it can refute it.
      let suspect = Message.suspect(
        Accusation(incarnation: target.incarnation, node: target.name, from: name))
      send([ping.encoded, suspect.encoded], to: target.address, knownAs: target, &step)
    } else {
      send(ping, to: target.address, &step)
    }
    if parameters.probeTimeout < interval {
      step.setTimer(.probeTimeout, after: parameters.probeTimeout)
    }
    step.setTimer(.probeEnd, after: interval)
  }

  /// Falls back to indirect pings and a TCP ping after the direct ping has timed out.
  mutating func askOthers(_ step: inout Step<some RandomNumberGenerator>) {
    guard var probe, probe.expectedNacks == nil else { return }
    let target = probe.target
    probe.expectedNacks = requestPings(of: target, probe.sequenceNumber, &step)
    self.probe = probe
    guard parameters.usesStreamPings, target.versions.understandsStreamPing else { return }
    let ping = Ping(sequenceNumber: probe.sequenceNumber, node: target.name, origin: origin)
    let stream = openStream(
      .ping(sequenceNumber: probe.sequenceNumber), to: target.address, .ping(ping),
      timeout: probe.end - step.now, &step)
    self.probe?.stream = stream
  }

  /// Asks some other members to ping the target. Returns how many of them send a nack if it does not respond.
  @discardableResult
  mutating func requestPings(
    of target: Member, _ sequenceNumber: UInt32, _ step: inout Step<some RandomNumberGenerator>
  ) -> Int {
    let helpers = table.random(parameters.indirectChecks, using: &step.generator) {
      $0.member.state == .alive && $0.member.name != name && $0.member.name != target.name
    }
    for helper in helpers {
      let ping = IndirectPing(
        sequenceNumber: sequenceNumber, target: target.address, node: target.name,
        wantsNack: helper.member.versions.sendsNack, origin: origin)
      send(.indirectPing(ping), to: helper.member.address, &step)
    }
    return helpers.count { $0.member.versions.sendsNack }
  }

  mutating func handleAck(
    _ sequenceNumber: UInt32, _ step: inout Step<some RandomNumberGenerator>
  ) {
    if let relay = relays.remove(sequenceNumber) {
      step.cancelTimer(.relay(sequenceNumber))
      send(.ack(sequenceNumber: relay.sequenceNumber), to: relay.requester, &step)
      return
    }
    // Any other ack is a response for the node watch, a late response, or a heartbeat.
    guard let probe, probe.sequenceNumber == sequenceNumber else {
      return watch.noteAck(sequenceNumber, now: step.now)
    }
    // Only a direct ack shows that this node is healthy.
    if probe.expectedNacks == nil { awareness.apply(-1) }
    finishProbe(&step)
  }

  mutating func handleNack(_ sequenceNumber: UInt32) {
    guard probe?.sequenceNumber == sequenceNumber, probe?.expectedNacks != nil else { return }
    probe?.nacks += 1
  }

  /// Handles the end of a probe that received no ack over UDP.
  mutating func failProbe(_ step: inout Step<some RandomNumberGenerator>) {
    guard let probe else { return }
    guard probe.end <= step.now else { return step.setTimer(.probeEnd, at: probe.end) }
    defer { finishProbe(&step) }
    if probe.answeredStream { return step.report(.answersOnlyStreams(probe.target)) }
    // Missing nacks from the helpers indicate a problem on this node.
    let expected = probe.expectedNacks ?? 0
    awareness.apply(expected > 0 ? max(0, expected - probe.nacks) : 1)
    handleSuspect(
      Accusation(
        incarnation: probe.target.incarnation, node: probe.target.name, from: name), &step)
  }

  private mutating func finishProbe(_ step: inout Step<some RandomNumberGenerator>) {
    abandonProbe(&step)
    if probeIsDue { startProbe(&step) }
  }

  mutating func abandonProbe(_ step: inout Step<some RandomNumberGenerator>) {
    guard let probe else { return }
    if probe.expectedNacks == nil { step.cancelTimer(.probeTimeout) }
    step.cancelTimer(.probeEnd)
    if let stream = probe.stream { close(stream, &step) }
    self.probe = nil
  }

  // MARK: Pings from other members

  mutating func handle(
    _ ping: Ping, from sender: MemberAddress, _ step: inout Step<some RandomNumberGenerator>
  ) {
    guard ping.node.isEmpty || ping.node == name else {
      return step.report(.ignored(.notForUs(ping.node), from: sender))
    }
    send(
      .ack(sequenceNumber: ping.sequenceNumber), to: ping.origin?.address ?? sender, &step)
  }

  mutating func handle(
    _ request: IndirectPing, from sender: MemberAddress,
    _ step: inout Step<some RandomNumberGenerator>
  ) {
    guard !relays.isFull else {
      return step.report(.ignored(.tooBusy, from: sender))
    }
    var target = request.target
    if target.port == 0 { target.port = own.address.port }
    let sequenceNumber = relays.add(
      Relays.Relay(
        sequenceNumber: request.sequenceNumber, requester: request.origin?.address ?? sender,
        wantsNack: request.wantsNack))
    step.setTimer(.relay(sequenceNumber), after: parameters.probeTimeout)
    send(
      .ping(Ping(sequenceNumber: sequenceNumber, node: request.node, origin: origin)),
      to: target, &step)
  }

  mutating func giveUpRelay(
    _ sequenceNumber: UInt32, _ step: inout Step<some RandomNumberGenerator>
  ) {
    guard let relay = relays.remove(sequenceNumber), relay.wantsNack else { return }
    send(.nack(sequenceNumber: relay.sequenceNumber), to: relay.requester, &step)
  }

  var origin: Origin { Origin(address: own.address, node: name) }
}
