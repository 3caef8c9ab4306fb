package import ClusterConfiguration
import NetworkAddresses

/// A snapshot of the cluster's nodes, which should be the same on all speakers.
package struct ClusterView: Sendable, Hashable {
  /// What identifies a layer 2 network: the subnets and the names of the members' interfaces on it.
  struct Network: Sendable, Hashable {
    var subnets: Set<CIDRBlock> = []
    var interfaceNames: Set<String> = []

    mutating func formUnion(_ other: Network) {
      subnets.formUnion(other.subnets)
      interfaceNames.formUnion(other.interfaceNames)
    }
  }

  /// The Nodes, keyed by name.
  package var nodes: [String: NodeState]
  /// The extensions to upstream's election that all members support. Using any other extension would make speakers
  /// elect different owners.
  package var extensions: SpeakerMetadata.Capabilities
  /// The Nodes' own addresses.
  package var nodeAddresses = NodeAddresses()
  /// The states that drain a node whose speaker publishes no metadata, for example because gossip is disabled.
  package var defaultDrainOn: Set<DrainTrigger> = []
  /// The network of each subnet that members are attached to, keyed by prefix length.
  private var subnets: [Int: [CIDRBlock: Network]] = [:]
  /// The ``SpeakerMetadata/unconfiguredRanges`` of the members that have any.
  private var unconfiguredRanges: [String: [AddressRange]] = [:]

  /// - Parameter members: The nodes whose speaker is running.
  package init(
    nodes: [String: NodeState] = [:], members: Set<String> = [],
    extensions: SpeakerMetadata.Capabilities = []
  ) {
    self.nodes = nodes
    self.extensions = extensions
    self.members = members
  }

  /// The nodes whose speaker is not absent. A node that is added to this set has a running speaker.
  package var members: Set<String> {
    get { Set(nodes.lazy.filter(\.value.isMember).map(\.key)) }
    set {
      for (name, node) in nodes where node.isMember != newValue.contains(name) {
        nodes[name]?.speaker = node.isMember ? .absent : .running
      }
    }
  }

  /// Derives ``extensions`` and the known subnets from the members' metadata.
  package mutating func summarizeMetadata() {
    // An unreachable speaker has no metadata if it has not joined yet.
    let published = nodes.values
      .filter { $0.isMember && ($0.speaker != .unreachable || $0.metadata != nil) }.map(\.metadata)
    extensions = published.reduce(.supported) { $0.intersection($1?.capabilities ?? []) }
    if published.allSatisfy({ $0?.handover != nil }) { extensions.insert(.connectionHandover) }
    unconfiguredRanges = nodes.compactMapValues {
      $0.isMember ? $0.metadata?.unconfiguredRanges : nil
    }
    .filter { !$0.value.isEmpty && extensions.contains(.configurationGaps) }
    subnets = [:]
    for interface in published.lazy.flatMap({ $0?.interfaces ?? [] })
    where !interface.families.isEmpty {
      let network = Network(
        subnets: Set(interface.links.map(\.subnet)), interfaceNames: [interface.name])
      for subnet in network.subnets {
        subnets[subnet.prefixLength, default: [:]][subnet, default: Network()].formUnion(network)
      }
    }
  }

  /// Returns the members that lack layer 2 configuration for any of the addresses.
  func unconfiguredNodes(for addresses: [IPAddress]) -> Set<String> {
    guard !unconfiguredRanges.isEmpty else { return [] }
    return Set(
      unconfiguredRanges.filter { _, ranges in
        ranges.contains { addresses.contains(where: $0.contains) }
      }.keys)
  }

  /// Returns the network of some addresses. It is empty if no member has a subnet that contains one of them.
  func network(of addresses: [IPAddress]) -> Network {
    subnets(containing: addresses).reduce(into: Network()) {
      $0.formUnion(subnets[$1.prefixLength]?[$1] ?? Network())
    }
  }

  /// Returns the members' subnets that contain any of the addresses.
  private func subnets(containing addresses: [IPAddress]) -> Set<CIDRBlock> {
    var found: Set<CIDRBlock> = []
    for (length, known) in subnets {
      for address in addresses {
        if let subnet = CIDRBlock(address, prefixLength: length), known[subnet] != nil {
          found.insert(subnet)
        }
      }
    }
    return found
  }

  /// Returns the most specific of the members' subnets that contains an address.
  func subnet(containing address: IPAddress) -> CIDRBlock? {
    subnets(containing: [address]).max { $0.prefixLength < $1.prefixLength }
  }

  /// Returns the node that has one of a Service's addresses as its own Node address, if any.
  func holder(of service: EligibleService) -> String? {
    service.electionAddresses.lazy.compactMap { nodeAddresses[$0] }.first
  }

  /// Returns the states that would drain a node.
  package func drainOn(of node: String) -> Set<DrainTrigger> {
    nodes[node]?.metadata?.drainOn ?? defaultDrainOn
  }

  /// Returns whether a node is in any of the states that drain it.
  func isDraining(_ node: String) -> Bool {
    nodes[node]?.drainTriggers.contains { drainOn(of: node).contains($0) } == true
  }
}
