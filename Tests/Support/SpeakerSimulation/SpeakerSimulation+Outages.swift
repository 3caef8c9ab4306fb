import Announcement
import ClusterConfiguration
import Membership
import NetworkAddresses

/// Short network outages, and failures of the network that carries gossip.
extension SpeakerSimulation {
  /// The traffic that is lost in a short outage. No interface loses its carrier.
  package enum Outage: Sendable, Hashable, CaseIterable {
    /// Everything that the node sends or receives.
    case bothDirections
    /// Everything that the node sends.
    case outbound
    /// Everything that is sent to the node.
    case inbound
    /// The gossip between the node and the next node.
    case pair
    /// The traffic of all nodes.
    case wholeSwitch
  }

  /// Runs the simulation for the duration of an outage, and then restores the network.
  package mutating func run(for duration: Duration, during outage: Outage, of node: Int) {
    let before = network
    let all = Set(speakers.indices)
    switch outage {
    case .bothDirections:
      network.partition([node], from: all)
      network.outboundBlockedNodes.insert(node)
      network.inboundBlockedNodes.insert(node)
    case .outbound:
      network.blockedGossip.formUnion(all.map { SimulatedNetwork.Pair(from: node, to: $0) })
      network.outboundBlockedNodes.insert(node)
    case .inbound:
      network.blockGossip(to: node)
      network.inboundBlockedNodes.insert(node)
    case .pair: network.partition([node], from: [(node + 1) % nodeCount])
    case .wholeSwitch:
      network.partition(all, from: all)
      network.outboundBlockedNodes = all
    }
    run(for: duration)
    network = before
  }

  /// Marks a Node as not ready, as the node controller does when the kubelet cannot reach the API server.
  package mutating func markNotReady(_ node: Int) {
    network.notReadyNodes.insert(node)
    enqueue(.readiness(node), after: .zero)
  }

  // MARK: Probes on the Service link

  /// Returns a node's address on the link where Services are announced. It is taken from the unused end of the pool.
  private static func linkAddress(_ index: Int) -> IPAddress {
    .v4(IPv4Address(rawValue: 0x0a63_ff01 + UInt32(index)))
  }

  func announcedLinks(of index: Int) -> AnnouncedLinks {
    guard hasLinkAddresses, !network.nodesWithoutInterface.contains(index),
      let address = LinkAddress(Self.linkAddress(index), prefixLength: 16)
    else { return AnnouncedLinks() }
    return AnnouncedLinks(
      interfaces: ["eth0": [address]], pools: configuration.pools, labels: [:],
      gossipAddress: Self.nodeAddress(index))
  }

  mutating func updateLinkAddresses(_ index: Int, metadata: [String: [UInt8]]) {
    guard hasLinkAddresses else { return }
    let links = announcedLinks(of: index)
    let addresses = metadata.mapValues { bytes in
      let targets = links.probeTargets(among: SpeakerMetadata(decoding: bytes)?.linkAddresses ?? [])
      return Set(targets.compactMap { MemberAddress(bytes: $0.bytes, port: 7946) })
    }
    speakers[index].membership?.setLinkAddresses(addresses)
  }

  /// Returns whether `address` is a node's address on the link where Services are announced, and that node's kernel
  /// responds to a probe from node `index`.
  func respondsOnLink(_ address: MemberAddress, to index: Int) -> Bool {
    guard hasLinkAddresses,
      let target = speakers.indices.first(where: { Self.linkAddress($0).bytes == address.bytes })
    else { return false }
    return speakers[target].runState != .off
      && [index, target].allSatisfy { network.canSend($0) && network.canReceive($0) }
  }

  /// Returns the members that gossip cannot reach but whose kernels respond on the link where Services are announced.
  func partitionedMembers(from index: Int) -> Set<String> {
    Set((speakers[index].membership?.nodeHealth ?? [:]).filter { $0.value == .partitioned }.keys)
  }
}
