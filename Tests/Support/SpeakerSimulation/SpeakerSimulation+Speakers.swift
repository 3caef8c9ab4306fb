import Announcement
import KubernetesAPI
import Layer2
import Membership
import NetworkAddresses

/// Event handling for one speaker, which defines the order in which its components are updated.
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
    case .wake: speakers[index].nextWakeTime = nil
    case .reconcile(let services): reconcile(services, on: index)
    case .joinTimedOut:
      speakers[index].hasJoined = true
      speakers[index].hasMembershipChanges = true
    case .membershipDeadline: speakers[index].hasMembershipChanges = true
    case .tenureSettled:
      speakers[index].tenure = .settled
      let metadata = metadata(of: index)
      updateMembership(index) { membership, now, generator in
        (try? membership.setMetadata(metadata, now: now, using: &generator)) ?? []
      }
    case .services(let version):
      guard version > speakers[index].apiResourceVersion else { return }
      let changed = services.filter { speakers[index].services[$0.key] != $0.value }.keys.sorted()
      for key in changed where speakers[index].services[key] == nil {
        let given = services[key].map { [$0.address] } ?? []
        speakers[index].ownership.updateAddresses(from: [], to: given, now: now)
      }
      if speakers[index].readyNodes != readyNodes {
        speakers[index].readyNodes = readyNodes
        speakers[index].hasMembershipChanges = true
      }
      speakers[index].apiResourceVersion = version
      speakers[index].services = services
      reconcile(changed, on: index)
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
    if event.isGossip, !speakers[index].hasMembershipChanges { return }
    propagateChanges(on: index)
  }

  /// Propagates changes through a speaker after an event: from membership to ownership, to the responder, and to the
  /// link.
  mutating func propagateChanges(on index: Int) {
    responderRevision += 1
    guard speakers[index].membership != nil else { return }
    if speakers[index].hasMembershipChanges {
      speakers[index].hasMembershipChanges = false
      var metadata = memberMetadata(seenBy: index)
      updateLinkAddresses(index, metadata: metadata)
      let running = Set(speakers[index].readyNodes.map { speakers[$0].name })
      for name in partitionedMembers(from: index).subtracting(running) { metadata[name] = nil }
      updatePeers(index, metadata: metadata)
      updateSilentMembers(index, metadata: metadata)
      let members = membersIncludingStarting(index, metadata)
      var view = clusterView(of: index, members)
      // As in the speaker, tenures are ignored without `ownership: Balanced`.
      view.tenures = [:]
      view.partitionedMembers = partitionedMembers(from: index).intersection(view.members)
      speakers[index].missingSpeakers.update(running: running, members: metadata.keys, now: now)
      view.aliveNonMembers = speakers[index].missingSpeakers.nodesConfirmedAlive(now: now)
      if let next = speakers[index].missingSpeakers.nextDeadline(after: now) {
        schedule(.membershipDeadline, at: index, after: next - now)
      }
      let watchesNodes =
        speakers[index].hasJoined && view.extensions.contains(.kernelProbes)
      if watchesNodes != speakers[index].usesKernelProbes {
        speakers[index].usesKernelProbes = watchesNodes
        updateMembership(index) { membership, now, generator in
          membership.setKernelProbesEnabled(watchesNodes, now: now, using: &generator)
        }
      }
      if speakers[index].lastView != view {
        speakers[index].lastView = view
        reconcile(speakers[index].services.keys.sorted(), on: index)
      }
    }
    sendDueFrames(from: index)
    for report in speakers[index].responder.takeEvents() {
      let reaction = speakers[index].ownership.handle(report, now: now)
      switch reaction.event {
      case .addressInUse(let claim):
        conflictCount += 1
        reassignAddress(replacing: claim.address)
      case .addressConflict: conflictCount += 1
      case .splitBrain, nil: break
      }
      perform(reaction.commands, at: index)
      reconcile(reaction.services, on: index)
      if let (services, delay) = reaction.requeue {
        schedule(.reconcile(services), at: index, after: delay)
      }
    }
    sendDueFrames(from: index)
    _ = speakers[index].responder.takeGroupChanges()
    guard let next = speakers[index].responder.nextDeadline(now: now) else { return }
    if let scheduled = speakers[index].nextWakeTime, scheduled <= next { return }
    speakers[index].nextWakeTime = next
    schedule(.wake, at: index, after: max(.microseconds(1), next - now))
  }

  private mutating func sendDueFrames(from index: Int) {
    for target in speakers[index].responder.takeDueRounds(now: now) {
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
      frame.count >= EthernetHeader.length + ARPPacket.length,
      let packet = try? ARPPacket(
        decoding: frame.span.bytes.extracting(EthernetHeader.length..<frame.count)),
      packet.operation == .request, .v4(packet.targetProtocolAddress) == Self.nodeAddress(index)
    else { return }
    var response: [UInt8] = []
    packet.reply(from: speakers[index].macAddress)
      .encodeFrame(to: packet.senderHardwareAddress, into: &response)
    send(response, from: index)
  }

  /// Returns the metadata of the members. Ready speakers that gossip cannot reach have empty metadata.
  private func memberMetadata(seenBy index: Int) -> [String: [UInt8]] {
    let nodeHealth = speakers[index].membership?.nodeHealth ?? [:]
    let present = (speakers[index].membership?.members ?? []).filter {
      nodeHealth[$0.name]?.isPresent ?? $0.state.isPresent
    }
    let metadataByNode = Dictionary(present.map { ($0.name, $0.metadata) }) { first, seenBy in first
    }
    let silent = speakers[index].readyNodes.map { speakers[$0] }
      .filter { !$0.address.hasSameFamily(as: speakers[index].address) }
    return metadataByNode.merging(silent.map { ($0.name, []) }) { metadataByNode, seenBy in
      metadataByNode
    }
  }

  /// Returns the members' metadata, including the starting speakers that a new speaker waits for. Upstream's speakers
  /// do not wait.
  private mutating func membersIncludingStarting(
    _ index: Int, _ metadata: [String: [UInt8]]
  ) -> [String: [UInt8]] {
    if usesGracefulRestart, speakers[index].hasJoined, speakers[index].startupGracePeriod == nil {
      let starting = speakers.indices.filter {
        speakers[$0].runState != .off && !speakers[index].readyNodes.contains($0)
      }
      speakers[index].startupGracePeriod = StartupGracePeriod(
        for: Set(starting.map { speakers[$0].name }), now: now)
      schedule(.membershipDeadline, at: index, after: StartupGracePeriod.timeout)
    }
    return speakers[index].startupGracePeriod?.addingAwaitedSpeakers(
      to: metadata, localNode: speakers[index].name, now: now)
      ?? metadata
  }

  private func clusterView(of index: Int, _ metadata: [String: [UInt8]]) -> ClusterView {
    let info = Dictionary(uniqueKeysWithValues: speakers.map { ($0.name, NodeInfo()) })
    guard speakers[index].hasJoined else { return ClusterView(nodes: info) }
    let restarting =
      speakers[index].startupGracePeriod?.restartingSpeakers(
        among: speakers[index].membership?.departedMemberMetadata ?? [:],
        members: memberMetadata(seenBy: index),
        now: now) ?? [:]
    return ClusterView(
      nodes: info, metadata: metadata.merging(restarting) { $1 },
      cache: speakers[index].metadataCache,
      absentMembers: absentMembers(of: index).union(restarting.keys),
      suspects: speakers[index].servingChecks.suspects)
  }

  /// Returns the members that are silent in gossip but whose kernels respond.
  func absentMembers(of index: Int) -> Set<String> {
    Set((speakers[index].membership?.nodeHealth ?? [:]).filter(\.value.isPresent).keys)
      .subtracting(partitionedMembers(from: index))
  }

  private mutating func reconcile(_ keys: [NamespacedName], on index: Int) {
    guard let view = speakers[index].lastView, speakers[index].hasJoined else { return }
    for key in keys {
      let service = speakers[index].services[key]
      var info = service.map { ServiceInfo(key: key, addresses: [$0.address]) }
      var endpoints = UsableEndpoints(hasAny: service?.hasEndpoint ?? false, nodes: [])
      if workloads != nil {
        info?.hasLocalTrafficPolicy = true
        info?.ports = .init(tcp: 80, healthCheck: 30_000)
        endpoints.nodes = Set(speakers.map(\.name))
      }
      let snapshot = ServiceSnapshot(
        key, info, endpoints: endpoints, configuration: configuration)
      let change = speakers[index].ownership.reconcile(
        snapshot, cluster: view,
        interfaces: LocalInterfaces(
          network.nodesWithoutInterface.contains(index) ? [:] : ["eth0": .usable([.ipv4])]),
        now: now)
      perform(change?.commands ?? [], at: index)
      updateProbeTarget(snapshot, view, index)
      if change?.isVerifyingReplies == true {
        schedule(.reconcile([key]), at: index, after: GracefulRestartHelper.replyTimeout)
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
      case .respond(let address, let interfaces, let owner):
        speakers[index].responder.respond(for: address, on: interfaces, onBehalfOf: owner)
      case .stopRespondingForOwner(let address, let duration):
        speakers[index].responder.stopRespondingForOwner(of: address, deadline: now + duration)
      }
    }
  }
}
