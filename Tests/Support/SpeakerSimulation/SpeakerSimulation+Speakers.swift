import Announcement
import KubernetesAPI
import Layer2
import Membership
import NetworkAddresses

/// Event handling for one speaker, which defines the order in which its components are updated.
extension SpeakerSimulation {
  mutating func deliver(_ occurrence: SimulatedSpeaker.Occurrence, to index: Int) {
    guard speakers[index].core != nil else {
      if case .accept(let dialler) = occurrence { refuse(dialler, at: index) }
      return
    }
    switch occurrence {
    case .datagram(let bytes, let sender):
      tell(index) { core, now, generator in
        core.receive(datagram: bytes, from: sender, now: now, using: &generator)
      }
    case .timer(let timer, let setting):
      guard speakers[index].timers[timer] == setting else { return }
      speakers[index].timers[timer] = nil
      tell(index) { core, now, generator in core.timerFired(timer, now: now, using: &generator) }
    case .accept(let dialler): accept(dialler, at: index)
    case .bytes(let bytes, let stream):
      tell(index) { core, now, generator in
        core.receive(bytes, on: stream, now: now, using: &generator)
      }
    case .closed(let stream):
      links[StreamEnd(node: index, process: speakers[index].process, stream: stream)] = nil
      tell(index) { core, now, generator in
        core.streamClosed(stream, now: now, using: &generator)
      }
    case .answer(let answer, let question):
      tell(index) { core, now, generator in
        core.kernelAnswered(answer, to: question, now: now, using: &generator)
      }
    case .frame(let frame):
      var answer: [UInt8] = []
      _ = speakers[index].responder.answer(
        frame.span.bytes, arrivedOn: 1, now: now, into: &answer)
      if !answer.isEmpty { send(answer, from: index) }
    case .wake: speakers[index].nextWake = nil
    case .look(let services): look(at: services, index)
    case .joinIsOver:
      speakers[index].isSettled = true
      speakers[index].hasMemberNews = true
    case .proof: speakers[index].hasMemberNews = true
    case .tenure:
      speakers[index].tenure = .settled
      let metadata = metadata(of: index)
      tell(index) { core, now, generator in
        (try? core.setMetadata(metadata, now: now, using: &generator)) ?? []
      }
    case .services(let version):
      guard version > speakers[index].version else { return }
      let changed = services.filter { speakers[index].services[$0.key] != $0.value }.keys.sorted()
      for key in changed where speakers[index].services[key] == nil {
        let given = services[key].map { [$0.address] } ?? []
        speakers[index].ownership.updateAddresses(from: [], to: given, now: now)
      }
      if speakers[index].readyNodes != readyNodes {
        speakers[index].readyNodes = readyNodes
        speakers[index].hasMemberNews = true
      }
      speakers[index].version = version
      speakers[index].services = services
      look(at: changed, index)
    case .serving(let step): perform(step, at: index)
    case .terminate:
      let (commands, _) = speakers[index].ownership.stop()
      perform(commands, at: index)
      kill(index)
      return
    }
    updateSuspects(index)
    publishServingStatus(index)
    // Gossip that does not change the membership affects no other component.
    if occurrence.isGossip, !speakers[index].hasMemberNews { return }
    settle(index)
  }

  /// Propagates changes through a speaker after an event: from membership to ownership, to the responder, and to the
  /// link.
  mutating func settle(_ index: Int) {
    revision += 1
    guard speakers[index].core != nil else { return }
    if speakers[index].hasMemberNews {
      speakers[index].hasMemberNews = false
      var metadata = presentMetadata(index)
      updateLinkAddresses(index, metadata: metadata)
      let running = Set(speakers[index].readyNodes.map { speakers[$0].name })
      for name in partitioned(from: index).subtracting(running) { metadata[name] = nil }
      updatePeers(index, metadata: metadata)
      updateAbsences(index, metadata: metadata)
      let members = awaitingStarts(index, metadata)
      var view = clusterView(of: index, members)
      // As in the speaker, tenures are ignored without `ownership: Balanced`.
      view.tenures = [:]
      view.partitioned = partitioned(from: index).intersection(view.members)
      speakers[index].lost.note(running: running, members: metadata.keys, now: now)
      view.cutOff = speakers[index].lost.proven(now: now)
      if let next = speakers[index].lost.next(after: now) {
        schedule(.proof, at: index, after: next - now)
      }
      let watchesNodes =
        speakers[index].isSettled && view.extensions.contains(.nodeQuestions)
      if watchesNodes != speakers[index].watchesNodes {
        speakers[index].watchesNodes = watchesNodes
        tell(index) { core, now, generator in
          core.watchNodes(watchesNodes, now: now, using: &generator)
        }
      }
      if speakers[index].lastView != view {
        speakers[index].lastView = view
        look(at: speakers[index].services.keys.sorted(), index)
      }
    }
    transmit(index)
    for report in speakers[index].responder.takeReports() {
      let reaction = speakers[index].ownership.handle(report, now: now)
      switch reaction.event {
      case .addressInUse(let claim):
        strangers += 1
        giveAnotherAddress(insteadOf: claim.address)
      case .addressConflict: strangers += 1
      case .splitBrain, nil: break
      }
      perform(reaction.commands, at: index)
      look(at: reaction.services, index)
      if let (services, delay) = reaction.requeue {
        schedule(.look(services), at: index, after: delay)
      }
    }
    transmit(index)
    _ = speakers[index].responder.takeGroupChanges()
    guard let next = speakers[index].responder.nextRound(now: now) else { return }
    if let planned = speakers[index].nextWake, planned <= next { return }
    speakers[index].nextWake = next
    schedule(.wake, at: index, after: max(.microseconds(1), next - now))
  }

  private mutating func transmit(_ index: Int) {
    for target in speakers[index].responder.takeRounds(now: now) {
      for frame in speakers[index].responder.gratuitousFrames(for: target) {
        gratuitousFrames += 1
        broadcast(frame, from: index)
      }
    }
    for target in speakers[index].responder.takeProbes(now: now) {
      if let frame = speakers[index].responder.probeFrame(for: target) {
        broadcast(frame, from: index)
      }
    }
  }

  /// Models the kernel, which answers for the node's own address regardless of the speaker's state.
  mutating func answerAsKernel(_ frame: [UInt8], at index: Int) {
    guard peerKnowledge != .gossip, speakers[index].power != .off,
      frame.count >= EthernetHeader.length + ARPPacket.length,
      let packet = try? ARPPacket(
        decoding: frame.span.bytes.extracting(EthernetHeader.length..<frame.count)),
      packet.operation == .request, .v4(packet.targetProtocolAddress) == Self.nodeAddress(index)
    else { return }
    var answer: [UInt8] = []
    packet.reply(from: speakers[index].hardwareAddress)
      .encodeFrame(to: packet.senderHardwareAddress, into: &answer)
    send(answer, from: index)
  }

  /// Returns the metadata of the members. Ready speakers that gossip cannot reach have empty metadata.
  private func presentMetadata(_ index: Int) -> [String: [UInt8]] {
    let verdicts = speakers[index].core?.verdicts ?? [:]
    let present = (speakers[index].core?.members ?? []).filter {
      verdicts[$0.name]?.isPresent ?? $0.state.isPresent
    }
    let told = Dictionary(present.map { ($0.name, $0.metadata) }) { first, _ in first }
    let silent = speakers[index].readyNodes.map { speakers[$0] }
      .filter { !$0.address.isOfSameFamily(as: speakers[index].address) }
    return told.merging(silent.map { ($0.name, []) }) { told, _ in told }
  }

  /// Adds the speakers that a new speaker waits for. Upstream's speakers do not wait.
  private mutating func awaitingStarts(
    _ index: Int, _ metadata: [String: [UInt8]]
  ) -> [String: [UInt8]] {
    if isGraceful, speakers[index].isSettled, speakers[index].startup == nil {
      let starting = speakers.indices.filter {
        speakers[$0].power != .off && !speakers[index].readyNodes.contains($0)
      }
      speakers[index].startup = StartupWait(for: Set(starting.map { speakers[$0].name }), now: now)
      schedule(.proof, at: index, after: StartupWait.timeout)
    }
    return speakers[index].startup?.members(metadata, own: speakers[index].name, now: now)
      ?? metadata
  }

  private func clusterView(of index: Int, _ metadata: [String: [UInt8]]) -> ClusterView {
    let facts = Dictionary(uniqueKeysWithValues: speakers.map { ($0.name, NodeFacts()) })
    guard speakers[index].isSettled else { return ClusterView(nodes: facts) }
    let restarting =
      speakers[index].startup?.restarting(
        among: speakers[index].core?.earlierDepartures ?? [:], members: presentMetadata(index),
        now: now) ?? [:]
    return ClusterView(
      nodes: facts, metadata: metadata.merging(restarting) { $1 }, memory: speakers[index].memory,
      absentees: absentees(of: index).union(restarting.keys),
      suspects: speakers[index].checks.suspects)
  }

  /// Returns the members that are silent in gossip but whose kernels respond.
  func absentees(of index: Int) -> Set<String> {
    Set((speakers[index].core?.verdicts ?? [:]).filter(\.value.isPresent).keys)
      .subtracting(partitioned(from: index))
  }

  private mutating func look(at keys: [NamespacedName], _ index: Int) {
    guard let view = speakers[index].lastView, speakers[index].isSettled else { return }
    for key in keys {
      let service = speakers[index].services[key]
      var facts = service.map { ServiceFacts(key: key, addresses: [$0.address]) }
      var endpoints = UsableEndpoints(exist: service?.hasEndpoint ?? false, nodes: [])
      if workloads != nil {
        facts?.isLocal = true
        facts?.ports = .init(tcp: 80, healthCheck: 30_000)
        endpoints.nodes = Set(speakers.map(\.name))
      }
      let situation = ServiceSituation(
        key, facts, endpoints: endpoints, configuration: configuration)
      let change = speakers[index].ownership.reconcile(
        situation, cluster: view,
        interfaces: LocalInterfaces(
          network.missingInterfaces.contains(index) ? [:] : ["eth0": .answers([.ipv4])]), now: now)
      perform(change?.commands ?? [], at: index)
      updateTarget(situation, view, index)
      if change?.isVerifyingReplies == true {
        schedule(.look([key]), at: index, after: GracefulRestartHelper.replyTimeout)
      }
    }
  }

  mutating func perform(_ commands: [Layer2Ownership.Command], at index: Int) {
    for command in commands {
      switch command {
      case .announce(let address, let interfaces, let options):
        speakers[index].responder.announce(address, on: interfaces, options: options, now: now)
        moves.append(Move(time: now, address: address, node: index))
      case .withdraw(let address): speakers[index].responder.withdraw(address)
      case .handOver(let address, let duration):
        speakers[index].responder.handOver(address, until: now + duration, now: now)
      case .watch(let address, let interfaces):
        speakers[index].responder.watch(address, on: interfaces, now: now)
      case .defend(let address): speakers[index].responder.defend(address, now: now)
      case .assist(let address, let interfaces, let owner):
        speakers[index].responder.assist(address, on: interfaces, as: owner)
      case .endAssistance(let address, let duration):
        speakers[index].responder.endAssistance(address, until: now + duration)
      }
    }
  }
}
