import Announcement
import Layer2
package import Membership
package import NetworkAddresses

/// Fault injection for the processes, power and links of nodes.
extension SpeakerSimulation {
  // MARK: Power

  /// Starts the process of a node.
  package mutating func boot(_ index: Int) throws(MembershipStateMachine.ConfigurationError) {
    // The first process of a node represents a speaker that has been running for a long time.
    let isRestart = usesGracefulRestart && speakers[index].processGeneration > 0
    speakers[index].tenure = isRestart ? .starting : .settled
    let node = speakers[index]
    var configuration = MembershipStateMachine.Configuration(name: node.name, address: node.address)
    configuration.parameters = parameters
    configuration.metadata = metadata(of: index)
    let membership = try MembershipStateMachine(configuration)
    var fresh = SimulatedSpeaker(
      name: node.name, address: node.address, macAddress: node.macAddress)
    fresh.processGeneration = node.processGeneration + 1
    fresh.runState = .running
    fresh.tenure = node.tenure
    fresh.membership = membership
    fresh.apiResourceVersion = apiResourceVersion
    fresh.services = services
    fresh.responder.setLocalMACAddresses([node.macAddress])
    fresh.readyNodes = readyNodes
    let peers = speakers.map(\.address).filter { $0 != node.address }
    fresh.pendingPeers = Set(peers.filter { $0.hasSameFamily(as: node.address) })
    fresh.hasJoined = fresh.pendingPeers.isEmpty
    speakers[index] = fresh
    updateInterface(index)
    updatePeers(index, metadata: [:])
    if peerIdentification == .nodeAddresses {
      for other in speakers.indices where other != index {
        speakers[index].responder.learn(
          speakers[other].macAddress, for: Self.nodeAddress(other))
      }
    }
    if isRestart { schedule(.tenureSettled, at: index, after: TenureTracker.startupPeriod) }
    schedule(.joinTimedOut, at: index, after: Self.joinTimeout)
    if workloads != nil { schedule(.serving(.checkProxy), at: index, after: .zero) }
    enqueue(.readiness(index), after: .seconds(1))
    updateMembership(index) { membership, now, generator in
      membership.start(now: now, using: &generator)
    }
    updateMembership(index) { membership, now, generator in
      membership.setPeers(peers, now: now, using: &generator)
    }
    propagateChanges(on: index)
  }

  mutating func updatePeers(_ index: Int, metadata: [String: [UInt8]]) {
    let addresses = speakers.indices.map { other in
      (speakers[other].name, peerIdentification == .gossip ? [] : [Self.nodeAddress(other)])
    }
    speakers[index].metadataCache.update(
      metadata, nodes: Set(speakers.map(\.name)),
      running: Set(speakers[index].readyNodes.map { speakers[$0].name }),
      absentMembers: absentMembers(of: index))
    var peers = speakers[index].metadataCache.peers(
      of: speakers[index].name, nodes: Dictionary(uniqueKeysWithValues: addresses))
    if peerIdentification != .gossip { peers.macAddresses = [:] }
    speakers[index].responder.setPeers(peers)
  }

  static func nodeAddress(_ index: Int) -> IPAddress {
    .v4(IPv4Address(rawValue: 0x0a00_0001 + UInt32(index)))
  }

  /// Kills the process without notifying the other speakers.
  package mutating func kill(_ index: Int) { stopProcess(index, power: .stopped) }

  /// Powers off the host without notifying the other speakers.
  package mutating func cutPower(_ index: Int) { stopProcess(index, power: .off) }

  private mutating func stopProcess(_ index: Int, power: SimulatedSpeaker.RunState) {
    responderRevision += 1
    speakers[index].membership = nil
    speakers[index].processGeneration += 1
    speakers[index].runState = power
    enqueue(.readiness(index), after: power == .off ? .seconds(5) : .seconds(2))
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

  /// Shuts down the process gracefully. It leaves the gossip cluster and answers until other nodes have taken over.
  package mutating func terminate(_ index: Int, after grace: Duration = .seconds(2)) {
    guard speakers[index].runState == .running else { return }
    perform(
      speakers[index].ownership.beginShutdown(within: grace, isRestarting: usesGracefulRestart),
      at: index)
    updateMembership(index) { membership, now, generator in
      membership.leave(now: now, using: &generator)
    }
    schedule(.terminate, at: index, after: grace + .milliseconds(100))
    enqueue(.readiness(index), after: .zero)
    propagateChanges(on: index)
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
    let own = MACAddress(number: 0x0200_0000_bad0) ?? .broadcast
    let host = spoofsMACAddress ? speakers[node].macAddress : own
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
    speakers[index].hasMembershipChanges = true
    let metadata = metadata(of: index)
    updateMembership(index) { membership, now, generator in
      (try? membership.setMetadata(metadata, now: now, using: &generator)) ?? []
    }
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
      return speakers[index].responder.removeInterface(1)
    }
    speakers[index].responder.update(
      ResponderInterface(
        index: 1, name: "eth0", macAddress: speakers[index].macAddress,
        hasCarrier: !network.nodesWithLinkDown.contains(index)), now: now)
  }

  /// Returns a member's gossip metadata, which reflects whether its interface works.
  func metadata(of index: Int) -> [UInt8] {
    var metadata = SpeakerMetadata(
      version: "simulated",
      capabilities: usesGracefulRestart
        ? .supported : .supported.subtracting([.kernelProbes, .gracefulRestart]),
      interfaces: network.isOnLink(index) ? ["eth0": [.ipv4]] : [:],
      macAddresses: [speakers[index].macAddress])
    metadata.interfaceMACAddresses = NodeMACAddresses(
      network.isOnLink(index) ? ["eth0": speakers[index].macAddress] : [:])
    metadata.servingStatus = speakers[index].servingChecks.status
    metadata.tenure = speakers[index].tenure
    metadata.linkAddresses = announcedLinks(of: index).addresses
    return metadata.encoded
  }
}
