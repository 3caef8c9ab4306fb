import Announcement
import ClusterConfiguration
import KubernetesAPI
import Layer2
package import Membership
package import NetworkAddresses
import NodeRules

/// Fault injection for the processes, power and links of nodes.
extension SpeakerSimulation {
  // MARK: Power

  /// Starts the process of a node.
  package mutating func boot(_ index: Int) throws(MembershipStateMachine.ConfigurationError) {
    let node = speakers[index]
    var configuration = MembershipStateMachine.Configuration(name: node.name, address: node.address)
    configuration.parameters = parameters
    var fresh = SimulatedSpeaker(
      name: node.name, address: node.address, macAddress: node.macAddress)
    fresh.kernel = node.kernel
    if upstreamNodes.contains(index) {
      configuration.parameters.rejoinInterval = Self.upstreamRejoinInterval
    } else {
      var settings = SpeakerStateMachine.Settings(policy: Layer2Policy(node: node.name))
      settings.toleratedOutage =
        disabledMechanism == .debouncing ? .zero : parameters.unreachableTimeout
      settings.drainOn = drainOn
      settings.usesServiceProbes = usesServiceProbes
      settings.usesGracefulRestart = usesGracefulRestart
      settings.nodeFailureDetectionTime = nodeMonitorGracePeriod + .seconds(10)
      settings.inheritsHandoverRules = node.kernel.tables[.handover] != nil
      fresh.core = SpeakerStateMachine(settings)
      startNodeRules(of: &fresh)
    }
    fresh.membership = try MembershipStateMachine(configuration)
    fresh.processGeneration = node.processGeneration + 1
    fresh.runState = .running
    fresh.responder.setLocalMACAddresses([node.macAddress])
    speakers[index] = fresh
    updateInterface(index)
    let labels = [Self.hostnameLabel: node.name]
    let hasPeer = bgpPeers.isEmpty || bgpPeers.contains { $0.selectsNode(labels: labels) }
    handle(.bgpSessionsDown(hasPeer && router.rejectedNodes.contains(index)), at: index)
    enqueue(.readiness(index), after: .seconds(1))
    updateMembership(index) { membership, now, generator in
      membership.start(now: now, using: &generator)
    }
    readObjects(at: index)
    propagateChanges(on: index)
  }

  /// Starts to join the other speakers, whose addresses come from the API server.
  mutating func joinPeers(from index: Int) {
    let own = speakers[index].address
    let peers = speakers.map(\.address).filter { $0 != own }
    speakers[index].pendingPeers = Set(peers.filter { $0.hasSameFamily(as: own) })
    speakers[index].hasJoined = speakers[index].pendingPeers.isEmpty
    speakers[index].hasMembershipChanges = true
    schedule(.joinTimedOut, at: index, after: Self.joinTimeout)
    updateMembership(index) { membership, now, generator in
      membership.setPeers(peers, now: now, using: &generator)
    }
  }

  static let foreignMACAddress = MACAddress(number: 0x0200_0000_bad0) ?? .broadcast

  static func nodeAddress(_ index: Int) -> IPAddress {
    .v4(IPv4Address(rawValue: 0x0a00_0001 + UInt32(index)))
  }

  /// Kills the process without notifying the other speakers.
  package mutating func kill(_ index: Int) { stopProcess(index, power: .stopped) }

  /// Powers off the host without notifying the other speakers.
  package mutating func cutPower(_ index: Int) { stopProcess(index, power: .off) }

  private mutating func stopProcess(_ index: Int, power: SimulatedSpeaker.RunState) {
    let usesStaleRoutes =
      speakers[index].core != nil && disabledMechanism != .staleRoutes
      && speakers[index].drainEnd == nil
    let retention = usesStaleRoutes ? SimulatedRouter.restartTime : .zero
    router.closeSession(
      to: index, expiry: now + (power == .off ? SimulatedRouter.holdTime : retention))
    (speakers[index].core, speakers[index].rules) = (nil, nil)
    if power == .off { speakers[index].kernel = SimulatedKernel() }
    speakers[index].stopTime = now
    speakers[index].membership = nil
    speakers[index].processGeneration += 1
    speakers[index].runState = power
    enqueue(.readiness(index), after: power == .off ? nodeMonitorGracePeriod : .seconds(2))
    let ends = openStreams.keys.filter { $0.node == index }
    for end in ends.sorted(by: { "\($0.stream)" < "\($1.stream)" }) {
      guard let link = openStreams.removeValue(forKey: end) else { continue }
      openStreams[link.other] = nil
      schedule(.closed(link.other.stream), at: link.other)
    }
  }

  package mutating func pause(_ index: Int) {
    if speakers[index].runState == .running { speakers[index].runState = .paused }
  }

  package mutating func resume(_ index: Int) {
    guard speakers[index].runState == .paused else { return }
    speakers[index].runState = .running
    enqueue(.readiness(index), after: .seconds(1))
    let waiting = speakers[index].queuedEvents
    speakers[index].queuedEvents = []
    for event in waiting { deliver(event, to: index) }
  }

  /// Sends SIGTERM to the process.
  ///
  /// - Parameter isReplaced: Whether the speaker's Pod has been deleted.
  package mutating func terminate(_ index: Int, isReplaced: Bool = true) {
    guard speakers[index].runState == .running, !speakers[index].isTerminating else { return }
    speakers[index].isTerminating = true
    speakers[index].isPodDeleted = isReplaced
    if speakers[index].core == nil {
      // Upstream's speaker exits as soon as it has told the others.
      perform(.leaveGossip, at: index)
      schedule(.exit, at: index, after: .milliseconds(300))
    }
    handle(.terminate(isPodDeleted: isReplaced), at: index)
    enqueue(.readiness(index), after: .zero)
    propagateChanges(on: index)
  }

  /// Runs the simulation until a terminating process has exited.
  mutating func measureUntilExit(of index: Int) {
    while isTerminating(index) { measure(for: .milliseconds(50)) }
  }

  // MARK: Link faults

  package mutating func setLink(of index: Int, isUp: Bool) {
    if isUp {
      network.nodesWithLinkDown.remove(index)
    } else {
      network.nodesWithLinkDown.insert(index)
    }
    handleInterfaceChange(index)
  }

  mutating func setLinkAddress(of index: Int, isPresent: Bool) {
    if isPresent {
      network.nodesWithoutLinkAddress.remove(index)
    } else {
      network.nodesWithoutLinkAddress.insert(index)
    }
    handleInterfaceChange(index)
  }

  /// Drops everything that a node sends or receives, except for its API traffic.
  mutating func isolate(_ index: Int) {
    network.partition([index], from: Set(speakers.indices))
    network.outboundBlockedNodes.insert(index)
    network.inboundBlockedNodes.insert(index)
  }

  /// Removes the interface, or adds it with a new MAC address.
  package mutating func setInterface(of index: Int, isPresent: Bool) {
    if isPresent {
      network.nodesWithoutInterface.remove(index)
      let next = speakers[index].macAddress.number + 0x100
      speakers[index].macAddress = MACAddress(number: next) ?? .broadcast
      speakers[index].responder.setLocalMACAddresses([speakers[index].macAddress])
    } else {
      network.nodesWithoutInterface.insert(index)
    }
    handleInterfaceChange(index)
  }

  /// Fails a node's NIC, which carries all of its traffic, including gossip.
  package mutating func unplug(_ index: Int) {
    network.partition([index], from: Set(speakers.indices))
    setLink(of: index, isUp: false)
  }

  /// Sends frames from a host outside the cluster that impersonates a node and claims an address.
  ///
  /// - Parameter spoofsMACAddress: Whether the host also uses that node's MAC address.
  package mutating func forgeClaim(
    for address: IPAddress, as node: Int, spoofsMACAddress: Bool
  ) {
    let host = spoofsMACAddress ? speakers[node].macAddress : Self.foreignMACAddress
    for case .v4(let claimed) in [Self.nodeAddress(node), address] {
      for operation in [ARPPacket.Operation.request, .reply] {
        var frame: [UInt8] = []
        ARPPacket.gratuitous(operation, for: claimed, from: host)
          .encodeFrame(to: .broadcast, into: &frame)
        broadcast(frame, from: nil)
      }
    }
  }

  private mutating func handleInterfaceChange(_ index: Int) {
    guard speakers[index].membership != nil else { return }
    updateInterface(index)
    propagateChanges(on: index)
  }

  package mutating func heal() {
    let (down, missing) = (network.nodesWithLinkDown, network.nodesWithoutInterface)
    for index in network.notReadyNodes.sorted() { enqueue(.readiness(index), after: .seconds(1)) }
    network.heal()
    for index in down.sorted() { setLink(of: index, isUp: true) }
    for index in missing.sorted() { setInterface(of: index, isPresent: true) }
    publishAPIUpdate()
  }

  private mutating func updateInterface(_ index: Int) {
    guard !network.nodesWithoutInterface.contains(index) else {
      speakers[index].responder.removeInterface(1)
      return publishInterfaces([], at: index)
    }
    let (macAddress, hasCarrier) = (speakers[index].macAddress, network.isOnLink(index))
    let name = interfaceName(0, of: index)
    speakers[index].responder.update(
      ResponderInterface(
        index: 1, name: name, macAddress: macAddress, hasCarrier: hasCarrier),
      now: now)
    let link = LinkAddress(Self.linkAddress(index), prefixLength: 16)
    let interface = SpeakerMetadata.Interface(
      name: name, macAddress: macAddress, families: hasCarrier ? [.ipv4] : [],
      links: hasLinkAddresses && !network.nodesWithoutLinkAddress.contains(index)
        ? [link].compactMap(\.self) : [])
    publishInterfaces([interface], at: index)
  }

  private mutating func publishInterfaces(_ published: [SpeakerMetadata.Interface], at index: Int) {
    var interfaces = LocalInterfaces([:])
    interfaces.published = published
    let links = [LinkAddress(Self.nodeAddress(index), prefixLength: 24)].compactMap(\.self)
    interfaces.published += (0..<additionalInterfaceCount).map {
      .init(
        name: interfaceName($0 + 1, of: index),
        macAddress: MACAddress(number: 0x0200_0001_0000 + UInt64($0 << 8 + index)) ?? .zero,
        families: network.nodesWithGossipLinkDown.contains(index) ? [] : [.ipv4], links: links)
    }
    for interface in interfaces.published {
      interfaces.supportByName[interface.name] = .usable([.ipv4])
    }
    handle(.interfaces(interfaces), at: index)
  }
}
