import Announcement
import BGP
import KubernetesAPI
import Layer2
import Membership
import NetworkAddresses

/// Passes events to a speaker's state machines, and performs their effects. No decision is made here.
extension SpeakerSimulation {
  mutating func deliver(_ event: SimulatedSpeaker.Event, to index: Int) {
    guard speakers[index].membership != nil else {
      if case .accept(let initiator) = event { refuse(initiator, at: index) }
      return
    }
    switch event {
    case .datagram(let bytes, let sender):
      updateMembership(index) { membership, now, generator in
        membership.receive(datagram: bytes, from: sender, now: now, using: &generator)
      }
    case .timer(let timer, let generation):
      guard speakers[index].timerGenerations[timer] == generation else { return }
      speakers[index].timerGenerations[timer] = nil
      updateMembership(index) { membership, now, generator in
        membership.timerFired(timer, now: now, using: &generator)
      }
    case .connect(let initiator, let address, let attempt):
      connect(initiator, to: address, attempt: attempt)
    case .accept(let initiator): accept(initiator, at: index)
    case .bytes(let bytes, let stream):
      updateMembership(index) { membership, now, generator in
        membership.receive(bytes, on: stream, now: now, using: &generator)
      }
    case .closed(let stream):
      openStreams[
        StreamEnd(node: index, processGeneration: speakers[index].processGeneration, stream: stream)
      ] = nil
      updateMembership(index) { membership, now, generator in
        membership.streamClosed(stream, now: now, using: &generator)
      }
    case .kernelProbeResult(let response, let probeID):
      updateMembership(index) { membership, now, generator in
        membership.kernelProbeCompleted(response, for: probeID, now: now, using: &generator)
      }
    case .frame(let frame):
      var response: [UInt8] = []
      _ = speakers[index].responder.handleFrame(
        frame.span.bytes, receivedOn: 1, now: now, into: &response)
      if !response.isEmpty { send(response, from: index) }
    case .wakeResponder: speakers[index].responderWakeTime = nil
    case .wakeCore(let time):
      guard speakers[index].coreWakeTime == time else { return }
      speakers[index].coreWakeTime = nil
      handle(.timer, at: index)
    case .wakeRules(let time):
      guard speakers[index].rulesWakeTime == time else { return }
      speakers[index].rulesWakeTime = nil
      return handleNodeRules([], at: index)
    case .rulesEffect(let effect): perform(effect, at: index)
    case .rulesReply(let input): return handleNodeRules([input], at: index)
    case .joinTimedOut:
      (speakers[index].hasJoined, speakers[index].hasMembershipChanges) = (true, true)
    case .apiUpdate: readObjects(at: index)
    case .writeStatus(let key): return writeStatus(of: key, at: index)
    case .probeCompleted(let probe, let result):
      // A node that has recovered in the meantime responds late.
      let isOutdated = result == .stalled && adversary == nil
      handle(
        .probeResult(probe, isOutdated ? self.result(of: probe, from: index) : result), at: index)
    case .reply(let input): handle(input, at: index)
    case .readProxyStatus: handle(.proxyStatus(proxyStatus, wallTime: wallTime(of: now)), at: index)
    case .exit:
      removeLeftovers(at: index)
      return kill(index)
    }
    // Gossip that does not change the membership affects no other component.
    if event.isGossip, !speakers[index].hasMembershipChanges, !speakers[index].hasSuspects {
      return
    }
    propagateChanges(on: index)
  }

  /// Passes the changes in gossip and the responder's events to the decision core, and sends the frames that are due.
  mutating func propagateChanges(on index: Int) {
    guard speakers[index].membership != nil else { return }
    if speakers[index].hasJoined,
      speakers[index].hasMembershipChanges || speakers[index].hasSuspects
    {
      readMembers(at: index)
    }
    sendDueFrames(from: index)
    for event in speakers[index].responder.takeEvents() { handle(.address(event), at: index) }
    sendDueFrames(from: index)
    _ = speakers[index].responder.takeGroupChanges()
    guard let next = speakers[index].responder.nextDeadline(now: now) else { return }
    if let scheduled = speakers[index].responderWakeTime, scheduled <= next { return }
    speakers[index].responderWakeTime = next
    schedule(.wakeResponder, at: index, after: max(.microseconds(1), next - now))
  }

  private mutating func readMembers(at index: Int) {
    guard let membership = speakers[index].membership else { return }
    var changes: [String: GossipMember?] = [:]
    for other in speakers.indices where other != index {
      let name = speakers[other].name
      let member =
        speakers[other].address.hasSameFamily(as: speakers[index].address)
        ? GossipMember(name, in: membership) : GossipMember(.otherFamily)
      guard member != speakers[index].members[name] else { continue }
      speakers[index].members[name] = member
      changes.updateValue(member, forKey: name)
      if isTracing, let member { print("\(elapsed) node\(index): \(name) is \(member.status)") }
    }
    // Gossip reports no event when a suspicion is refuted.
    speakers[index].hasSuspects = speakers[index].members.values.contains {
      $0.status == .suspected
    }
    let (hadStarted, isSplitBrainPossible) = (
      speakers[index].hasStarted, speakers[index].isSplitBrainPossible
    )
    (speakers[index].hasMembershipChanges, speakers[index].isSplitBrainPossible) = (false, false)
    speakers[index].hasStarted = true
    if !changes.isEmpty || !hadStarted {
      handle(.members(changes), at: index)
      reconcileUpstream(at: index, repeatsAnnouncements: true)
    }
    if !hadStarted {
      loadNodeRules(at: index)
      handle(.start, at: index)
      if speakers[index].core == nil { router.removeStaleRoutes(of: index) }
    } else if isSplitBrainPossible {
      handle(.possibleSplitBrain, at: index)
    }
  }

  // MARK: The decision core

  mutating func handle(_ input: SpeakerStateMachine.Input, at index: Int) {
    guard let input = disabledMechanism.map({ $0.filter(input) }) ?? input,
      let effects = speakers[index].core?.handle(input, now: now)
    else { return }
    for effect in effects { perform(effect, at: index) }
    feedNodeRules(after: input, effects: effects, at: index)
  }

  mutating func perform(_ effect: SpeakerStateMachine.Effect, at index: Int) {
    guard let effect = disabledMechanism.map({ $0.filter(effect) }) ?? effect else { return }
    if isTracing, let text = effect.traceText { print("\(elapsed) node\(index): \(text)") }
    switch effect {
    case .layer2(let command): perform(command, at: index)
    case .setPeers(var peers):
      if peerIdentification != .gossip { peers.macAddresses = [:] } else { peers.addresses = [:] }
      speakers[index].responder.setPeers(peers)
      // Nodes that share a subnet keep seeing each other's ARP packets.
      for other in speakers.indices where other != index && peerIdentification == .nodeAddresses {
        speakers[index].responder.learn(speakers[other].macAddress, for: Self.nodeAddress(other))
      }
    case .setRoutes(let key, let routes):
      let route: SimulatedRouter.Route? =
        routes.first.map { $0.attributes.isDraining ? .draining : .preferred }
      router.setRoute(route, to: key, through: index)
    case .completeInitialRoutes: router.removeStaleRoutes(of: index)
    case .configurationCompleted:
      if speakers[index].lacksSource { enqueue(.readiness(index), after: .seconds(1)) }
    case .updateStatus(let key), .missingConfigurationChanged(let key):
      schedule(.writeStatus(key), at: index, after: randomDuration(milliseconds: 1...10))
    case .publish(let metadata):
      updateMembership(index) { membership, now, generator in
        (try? membership.setMetadata(metadata, now: now, using: &generator)) ?? []
      }
    case .setFailureDetection(let detection):
      speakers[index].membership?.hasLostLink = detection.hasLostLink
      let isEnabled = detection.usesKernelProbes
      guard isEnabled != speakers[index].usesKernelProbes else { return }
      speakers[index].usesKernelProbes = isEnabled
      updateMembership(index) { membership, now, generator in
        membership.setKernelProbesEnabled(isEnabled, now: now, using: &generator)
      }
    case .probe(let probe):
      probes.append(probe)
      let result = result(of: probe, from: index)
      if isTracing {
        print("\(elapsed) node\(index): \(probe.kind) probe of \(probe.node): \(result)")
      }
      let duration: Duration =
        switch result {
        case .timedOut, .unreachable: ProbeResult.connectTimeout
        case .stalled: ProbeResult.responseTimeout
        case .success, .refused, .notSent, .answeredByOwner: .milliseconds(2)
        }
      schedule(.probeCompleted(probe, result), at: index, after: duration)
    case .readProxyStatus: schedule(.readProxyStatus, at: index)
    case .wake(let time):
      speakers[index].coreWakeTime = time
      schedule(.wakeCore(time), at: index, after: max(.zero, time - now))
    case .conflict(.addressInUse(let claim), _):
      conflictCount += 1
      reassignAddress(replacing: claim.address)
    case .conflict(.addressConflict, _): conflictCount += 1
    case .nodeFailed: nodeWarningCount += 1
    case .shutdown(let step): perform(step, at: index)
    case .conflict(.splitBrain, _), .layer2Changed, .bgpChanged, .nodesChanged, .interfacesOmitted,
      .addressReleased, .shutdownBegan, .stopped, .poolsChanged, .acceptPartialRoutes:
      break
    }
  }

  mutating func perform(_ step: SpeakerStateMachine.ShutdownStep, at index: Int) {
    switch step {
    case .readWorkload(let timeout):
      let isDeleted = speakers[index].isPodDeleted
      let workload = SpeakerWorkload(isPodDeleted: isDeleted, isPodOutdated: isDeleted)
      let delay = network.apiDisconnectedNodes.contains(index) ? timeout : .milliseconds(5)
      schedule(.reply(.workload(workload)), at: index, after: delay)
    case .leaveGossip:
      updateMembership(index) { membership, now, generator in
        membership.leave(now: now, using: &generator)
      }
    case .closeSessions(.restart, _), .releaseStatuses: break
    case .closeSessions(.withdraw, _): router.closeSession(to: index, expiry: now)
    case .closeSessions(.drain, let timeout):
      router.drain(index)
      speakers[index].drainEnd = now + timeout
    case .updateStatuses(let services, _): for key in services { writeStatus(of: key, at: index) }
    case .exit:
      schedule(.exit, at: index, after: max(.zero, (speakers[index].drainEnd ?? now) - now))
    }
  }

  // MARK: The responder

  mutating func perform(_ command: Layer2Command, at index: Int) {
    speakers[index].responder.perform(command, now: now)
    if case .announce(let address, _, _) = command {
      moves.append(Move(time: now, address: address, node: index))
    } else if case .respond(let address, _, let owner) = command {
      speakers[index].proxiedMACAddresses[address] = owner[interfaceName(0, of: index)]
    }
  }

  private mutating func sendDueFrames(from index: Int) {
    for target in speakers[index].responder.takeDueRounds(now: now) {
      if network.canSend(index) { recordAnnouncement(of: target.address, by: index) }
      for frame in speakers[index].responder.gratuitousFrames(for: target) {
        gratuitousFrameCount += 1
        broadcast(frame, from: index)
      }
    }
    for target in speakers[index].responder.takeDueProbes(now: now) {
      if let frame = speakers[index].responder.probeFrame(for: target) {
        broadcast(frame, from: index)
      }
    }
  }

  /// Models the kernel, which answers for the node's own address regardless of the speaker's state.
  mutating func replyAsKernel(_ frame: [UInt8], at index: Int) {
    guard peerIdentification != .gossip, speakers[index].runState != .off,
      let packet = Self.arpRequest(in: frame),
      .v4(packet.targetProtocolAddress) == Self.nodeAddress(index)
    else { return }
    var response: [UInt8] = []
    packet.reply(from: speakers[index].macAddress)
      .encodeFrame(to: packet.senderHardwareAddress, into: &response)
    send(response, from: index)
  }

  static func arpRequest(in frame: [UInt8]) -> ARPPacket? {
    guard frame.count >= EthernetHeader.length + ARPPacket.length,
      let packet = try? ARPPacket(
        decoding: frame.span.bytes.extracting(EthernetHeader.length..<frame.count))
    else { return nil }
    return packet.operation == .request ? packet : nil
  }
}

extension SpeakerStateMachine.Effect {
  /// A line for the trace of a run, or nil if the effect is routine.
  fileprivate var traceText: String? {
    switch self {
    case .layer2(let command): String("\(command)".prefix(40))
    case .bgpChanged(let key, let change) where change.isRouteChange:
      "\(change.routes.count) routes for \(key.name)"
    case .publish(let bytes):
      SpeakerMetadata(decoding: bytes).map {
        "flags \($0.flags.rawValue), \($0.reports.count) reports"
      }
    case .nodeFailed(let node): "\(node) fails probes"
    default: nil
    }
  }
}
