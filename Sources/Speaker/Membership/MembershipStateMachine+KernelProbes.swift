// Probing the nodes of unresponsive members. See ``NodeFailureDetector``.
extension MembershipStateMachine {
  /// The health of each member's node. Includes only members whose gossip state the failure detector overrides.
  package var nodeHealth: [String: NodeHealth] { failureDetector.nodeHealth }

  /// Whether the local node has lost the link that gossip uses. Kernel probes then wait as long as gossip alone
  /// would before they declare a node dead.
  package var hasLostLink: Bool {
    get { failureDetector.hasLostLink }
    set { failureDetector.hasLostLink = newValue }
  }

  /// Enables or disables kernel probes, which determine whether an unresponsive member's node is up.
  ///
  /// Enable kernel probes on all members or on none. A member without kernel probes would interpret the resulting
  /// `suspect` messages as a sign of its own poor health.
  package mutating func setKernelProbesEnabled(
    _ isEnabled: Bool, now: ContinuousClock.Instant,
    using generator: inout some RandomNumberGenerator
  ) -> [Action] {
    perform(now: now, using: &generator) { machine, context in
      guard isEnabled, machine.phase == .running else { return machine.failureDetector.stop() }
      machine.failureDetector.start(members: machine.members, now: context.now)
    }
  }

  /// Handles the result of ``Action/probeKernel(_:at:)``. Do not call this method if there was no response.
  package mutating func kernelProbeCompleted(
    _ result: KernelProbeResult, for id: KernelProbeID, now: ContinuousClock.Instant,
    using generator: inout some RandomNumberGenerator
  ) -> [Action] {
    perform(now: now, using: &generator) { machine, context in
      machine.failureDetector.handleProbeResult(result, for: id.number, now: context.now)
    }
  }

  /// Performs the pending commands of the failure detector and sets its timer.
  mutating func runFailureDetectorCommands(
    _ context: inout EventContext<some RandomNumberGenerator>
  ) {
    // Repeat until no commands remain, because raising a suspicion can queue more.
    while case let commands = failureDetector.takeCommands(), !commands.isEmpty {
      for command in commands {
        switch command {
        case .sendHeartbeat(let address): sendHeartbeat(to: address, &context)
        case .probeKernel(let id, let address): context.append(.probeKernel(id, at: address))
        case .resendSuspicion(let member): resendSuspicion(to: member, &context)
        case .ping(let member):
          let ping = Ping(
            sequenceNumber: relayedPings.nextSequenceNumber(), node: member.name, origin: pingOrigin
          )
          send([Message.ping(ping).encoded], to: member.address, receiver: member, &context)
        case .raiseSuspicion(let name): raiseSuspicion(name, &context)
        case .nodeHealthChanged(let member):
          context.report(
            .nodeHealthChanged(member, failureDetector.nodes[member.name]?.state.health))
        }
      }
    }
    if let next = failureDetector.takeTimerUpdate() { context.setTimer(.failureDetector, at: next) }
  }

  /// Sends a heartbeat. A heartbeat is an empty ack, the shortest message that every member can parse and ignore.
  ///
  /// Heartbeats do not carry piggybacked broadcasts. Every heartbeat goes to the same member, so the broadcasts would
  /// not spread.
  private mutating func sendHeartbeat(
    to address: MemberAddress, _ context: inout EventContext<some RandomNumberGenerator>
  ) {
    var message = [MessageType.ack.rawValue]
    message.appendMapHeader(count: 0)
    sendDatagram(message, to: address, withChecksum: false, &context)
  }

  /// Sends a `suspect` message directly to a suspected or dead member, so that the member can refute it.
  ///
  /// - Parameter first: A message to put before it in the same datagram.
  mutating func resendSuspicion(
    to member: Member, after first: Message? = nil,
    _ context: inout EventContext<some RandomNumberGenerator>
  ) {
    let incarnation = table[member.name]?.member.incarnation ?? member.incarnation
    let suspicion = Accusation(
      incarnation: incarnation, node: member.name, accuser: localMember.name)
    let messages = [first, .suspect(suspicion)].compactMap { $0?.encoded }
    send(messages, to: member.address, receiver: member, &context)
  }

  /// Marks a member as suspect and notifies the other members. They then also probe the suspect's kernel.
  ///
  /// This method also requests indirect pings, because the failure may affect only the path from this node.
  private mutating func raiseSuspicion(
    _ name: String, _ context: inout EventContext<some RandomNumberGenerator>
  ) {
    guard let member = table[name]?.member, member.state.isPresent else { return }
    let accusation = Accusation(
      incarnation: member.incarnation, node: name, accuser: localMember.name)
    handleSuspect(accusation, &context)
    // If the member was already suspect, the other members have already been notified. Otherwise all of them are
    // notified directly, because gossip would delay the detection in a large cluster.
    if member.state == .alive { sendToMembers(.suspect(accusation), limit: table.count, &context) }
    let sequenceNumber = relayedPings.nextSequenceNumber()
    failureDetector.recordIndirectPing(sequenceNumber, for: name)
    requestIndirectPings(to: member, sequenceNumber: sequenceNumber, &context)
  }
}
