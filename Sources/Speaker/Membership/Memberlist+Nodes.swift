// Probing the nodes of unresponsive members. See ``NodeWatch``.
extension Memberlist {
  /// The verdicts of the node watch by member name, for members whose gossip state they override.
  package var verdicts: [String: NodeVerdict] { watch.verdicts }

  /// Enables or disables kernel probes, which determine whether an unresponsive member's node is up.
  ///
  /// Enable them only if every member does. Other members would treat the accusations as failures of their own.
  package mutating func watchNodes(
    _ isOn: Bool, now: ContinuousClock.Instant, using generator: inout some RandomNumberGenerator
  ) -> [Action] {
    perform(now: now, using: &generator) { memberlist, step in
      guard isOn, memberlist.phase == .running else { return memberlist.watch.end() }
      memberlist.watch.begin(memberlist.members, now: step.now)
    }
  }

  /// Sets the addresses at which unresponsive members are probed in addition to their gossip addresses.
  ///
  /// - Parameter addresses: Each member's addresses on the links that it announces on, by member name.
  package mutating func setLinkAddresses(_ addresses: [String: Set<MemberAddress>]) {
    watch.linkAddresses = addresses
  }

  /// Sets whether a silent node is declared dead without waiting for ``MemberlistParameters/toleratedSilence``.
  package mutating func setFastFailover(_ isEnabled: Bool) {
    watch.toleratedSilence = isEnabled ? .zero : parameters.toleratedSilence
  }

  /// Handles the result of ``Action/askKernel(_:of:)``. Do not call this method if there was no response.
  package mutating func kernelAnswered(
    _ answer: KernelAnswer, to question: KernelQuestion, now: ContinuousClock.Instant,
    using generator: inout some RandomNumberGenerator
  ) -> [Action] {
    perform(now: now, using: &generator) { memberlist, step in
      if let link = question.link {
        memberlist.watch.noteAnswer(answer, to: question.number, onLink: link)
      } else {
        memberlist.watch.noteAnswer(answer, to: question.number, now: step.now)
      }
    }
  }

  /// Performs the pending commands of the node watch and sets its timer.
  mutating func followWatch(_ step: inout Step<some RandomNumberGenerator>) {
    // An accusation may lead to further commands.
    while case let commands = watch.takeCommands(), !commands.isEmpty {
      for command in commands {
        switch command {
        case .sendSign(let address): sendSign(to: address, &step)
        case .ask(let number, let address):
          step.act(.askKernel(KernelQuestion(number: number), of: address))
        case .probeLink(let number, let address):
          step.act(.askKernel(KernelQuestion(number: number, link: address), of: address))
        case .resendSuspicion(let member): resendSuspicion(to: member, &step)
        case .ping(let member):
          let ping = Ping(
            sequenceNumber: relays.nextSequenceNumber(), node: member.name, origin: origin)
          send([Message.ping(ping).encoded], to: member.address, knownAs: member, &step)
        case .accuse(let name): accuse(name, &step)
        case .judged(let member): step.report(.judged(member, watch.verdicts[member.name]))
        }
      }
    }
    if let next = watch.takeSchedule() { step.setTimer(.nodes, at: next) }
  }

  /// Sends a heartbeat: an ack without fields, which is the shortest message that every member parses and ignores.
  ///
  /// Broadcasts are not piggybacked. They would not spread, because heartbeats always go to the same member.
  private mutating func sendSign(
    to address: MemberAddress, _ step: inout Step<some RandomNumberGenerator>
  ) {
    var message = [MessageType.ack.rawValue]
    message.append(mapOf: 0)
    let datagram = format.datagram(message, withChecksum: false, using: &step.generator)
    step.act(.send(datagram, to: address))
  }

  private mutating func resendSuspicion(
    to member: Member, _ step: inout Step<some RandomNumberGenerator>
  ) {
    let incarnation = table[member.name]?.member.incarnation ?? member.incarnation
    let suspicion = Accusation(incarnation: incarnation, node: member.name, from: own.name)
    send([Message.suspect(suspicion).encoded], to: member.address, knownAs: member, &step)
  }

  /// Marks a member as suspect and notifies the other members, which then also probe its kernel.
  ///
  /// Some members are asked to ping it, because the failure may affect only the path from this node.
  private mutating func accuse(
    _ name: String, _ step: inout Step<some RandomNumberGenerator>
  ) {
    guard let member = table[name]?.member, member.state.isPresent else { return }
    let accusation = Accusation(
      incarnation: member.incarnation, node: name, from: own.name)
    handleSuspect(accusation, &step)
    // If the member was already suspect, the other members have already been notified. Otherwise all of them are
    // notified directly, because gossip would delay the verdict in a large cluster.
    if member.state == .alive { tellOthers(.suspect(accusation), limit: table.count, &step) }
    let sequenceNumber = relays.nextSequenceNumber()
    watch.setPing(sequenceNumber, of: name)
    requestPings(of: member, sequenceNumber, &step)
  }
}
