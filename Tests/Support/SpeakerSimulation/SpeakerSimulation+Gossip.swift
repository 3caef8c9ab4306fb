import Announcement
import Membership
import SeededRandomness

/// Delivers gossip datagrams and TCP streams between members, and performs the actions of each member's state machine.
extension SpeakerSimulation {
  mutating func updateMembership(
    _ index: Int,
    _ event: (inout MembershipStateMachine, ContinuousClock.Instant, inout SeededGenerator) ->
      [MembershipStateMachine
      .Action]
  ) {
    guard var membership = speakers[index].membership.take() else { return }
    let actions = event(&membership, now, &generator)
    speakers[index].membership = consume membership
    for action in actions { perform(action, for: index) }
  }

  private mutating func perform(_ action: MembershipStateMachine.Action, for index: Int) {
    switch action {
    case .send(let bytes, let address):
      guard !network.sendRejectingNodes.contains(index),
        let target = reachableNode(at: address, from: index),
        !shouldDropPacket()
      else { return }
      let delay = randomDelay() + network.gossipDelay
      schedule(.datagram(bytes, from: speakers[index].address), at: target, after: delay)
    case .openStream(let id, _, _) where network.sendRejectingNodes.contains(index):
      schedule(.closed(id), at: index, after: .microseconds(10))
    case .openStream(let id, let address, let bytes):
      let initiator = StreamEnd(
        node: index, processGeneration: speakers[index].processGeneration, stream: id)
      initialStreamBytes[initiator] = bytes
      connect(initiator, to: address, attempt: 0)
    case .finishStream(let id, let bytes):
      let end = StreamEnd(
        node: index, processGeneration: speakers[index].processGeneration, stream: id)
      transmit(bytes, from: end, thenClose: true)
      schedule(.closed(id), at: end)
    case .closeStream(let id):
      let end = StreamEnd(
        node: index, processGeneration: speakers[index].processGeneration, stream: id)
      initialStreamBytes[end] = nil
      if let link = openStreams.removeValue(forKey: end) {
        schedule(.closed(link.other.stream), at: link.other)
      }
    case .probeKernel(let probeID, let address):
      guard let target = reachableNode(at: address, from: index),
        reachableNode(at: speakers[index].address, from: target) != nil,
        !network.sendRejectingNodes.contains(index)
      else { return }
      let response: KernelProbeResult
      switch speakers[target].runState {
      case .running, .paused: response = .accepted
      case .stopped: response = .refused
      case .off: return
      }
      schedule(.kernelProbeResult(response, probeID), at: index)
    case .setTimer(let timer, let delay):
      lastTimerGeneration += 1
      speakers[index].timerGenerations[timer] = lastTimerGeneration
      schedule(.timer(timer, generation: lastTimerGeneration), at: index, after: delay)
    case .cancelTimer(let timer):
      speakers[index].timerGenerations[timer] = nil
    case .report(.peerJoined(let peer)), .report(.peerFailed(let peer, _)):
      speakers[index].hasMembershipChanges = true
      speakers[index].pendingPeers.remove(peer)
      guard speakers[index].objects != nil else { return }
      if case .report(.peerJoined) = action { speakers[index].hasJoined = true }
      if speakers[index].pendingPeers.isEmpty { speakers[index].hasJoined = true }
    case .report(.hasLeft): schedule(.reply(.leftGossip), at: index, after: .zero)
    case .report(let event): record(event, at: index)
    }
  }

  private mutating func record(_ event: MembershipStateMachine.Event, at index: Int) {
    switch event {
    case .refuted, .stalled: speakers[index].isSplitBrainPossible = true
    case .joined(let member):
      if speakers[index].departedMembers.remove(member.name) == nil {
        speakers[index].isSplitBrainPossible = true
      }
    case .left(let member) where member.state == .left:
      speakers[index].departedMembers.insert(member.name)
    case .left(let member): speakers[index].departedMembers.remove(member.name)
    case .updated, .suspected, .nodeHealthChanged: break
    default: return
    }
    speakers[index].hasMembershipChanges = true
  }

  private func reachableNode(at address: MemberAddress, from index: Int) -> Int? {
    guard let target = nodesByAddress[address],
      !network.blockedGossip.contains(SimulatedNetwork.Pair(from: index, to: target))
    else { return nil }
    return target
  }

  /// Sends a SYN. Like Linux, repeats it after 1, 2 and 4 seconds until it arrives or the stream is closed.
  mutating func connect(_ initiator: StreamEnd, to address: MemberAddress, attempt: Int) {
    guard initialStreamBytes[initiator] != nil else { return }
    if let target = reachableNode(at: address, from: initiator.node) {
      schedule(.accept(initiator), at: target)
    } else if attempt < 3 {
      schedule(
        .connect(initiator, to: address, attempt: attempt + 1), at: initiator.node,
        after: .seconds(1 << attempt))
    }
  }

  mutating func accept(_ initiator: StreamEnd, at index: Int) {
    var accepted: StreamID?
    updateMembership(index) { membership, now, generator in
      let (id, actions) = membership.acceptStream(now: now, using: &generator)
      accepted = id
      return actions
    }
    guard let accepted else { return refuse(initiator, at: index) }
    let end = StreamEnd(
      node: index, processGeneration: speakers[index].processGeneration, stream: accepted)
    openStreams[end] = (initiator, now)
    openStreams[initiator] = (end, now)
    transmit(initialStreamBytes.removeValue(forKey: initiator) ?? [], from: initiator)
  }

  mutating func refuse(_ initiator: StreamEnd, at index: Int) {
    initialStreamBytes[initiator] = nil
    guard speakers[index].runState != .off else { return }
    schedule(.closed(initiator.stream), at: initiator)
  }

  /// Sends bytes to the other end of a stream, where they arrive in order.
  private mutating func transmit(
    _ bytes: [UInt8], from end: StreamEnd, thenClose: Bool = false
  ) {
    guard let link = openStreams[end],
      !network.blockedGossip.contains(SimulatedNetwork.Pair(from: end.node, to: link.other.node))
    else { return }
    let time = max(now + network.delay.upperBound, link.busyUntil)
    openStreams[end]?.busyUntil = time
    let target = link.other
    enqueue(
      .node(target.node, process: target.processGeneration, .bytes(bytes, target.stream)),
      after: time - now)
    if thenClose {
      enqueue(
        .node(target.node, process: target.processGeneration, .closed(target.stream)),
        after: time - now)
    }
  }
}
