package import Layer2
package import NetworkAddresses

/// The last known gossip metadata of other speakers, including lost ones.
///
/// A node that is missing from gossip may still announce addresses, and this node must recognize its frames. Its
/// metadata is therefore kept for as long as the Node exists.
package struct PeerMemory: Sendable, Hashable {
  /// The metadata, keyed by node name.
  private var told: [String: SpeakerMetadata] = [:]
  /// Whether a running speaker is missing from gossip.
  private var missesSpeakers = false

  package init() {}

  /// Updates the metadata of the members.
  ///
  /// - Parameters:
  ///   - nodes: The names of all Nodes.
  ///   - running: The nodes whose speaker is running according to the API server.
  ///   - absentees: The members that are currently silent in gossip. Their MAC addresses may have changed.
  package mutating func note(
    _ metadata: [String: [UInt8]], nodes: Set<String>, running: Set<String> = [],
    absentees: Set<String> = []
  ) {
    missesSpeakers = !running.isSubset(of: Set(metadata.keys).subtracting(absentees))
    told = told.filter { nodes.contains($0.key) }
    for (node, bytes) in metadata where nodes.contains(node) {
      guard var new = SpeakerMetadata(decoding: bytes) else { continue }
      // These fields are meaningless once the node is lost.
      (new.tenure, new.serving, new.handover) = (.settled, ServingStatus(), nil)
      told[node] = new
    }
  }

  /// Returns whether a node's speaker has published metadata.
  package func contains(_ node: String) -> Bool { told[node] != nil }

  /// Returns the addresses that identify other nodes on the link.
  ///
  /// - Parameters:
  ///   - own: The name of the local node.
  ///   - nodes: The addresses of all Nodes.
  package func peers(of own: String, nodes: [String: [IPAddress]]) -> Peers {
    var peers = Peers(isComplete: !missesSpeakers)
    // If two nodes claim the same address, every speaker attributes it to the node whose name sorts first.
    for (node, addresses) in nodes.sorted(by: { $0.key > $1.key }) where node != own {
      for address in addresses { peers.addresses[address] = node }
      for address in told[node]?.hardwareAddresses ?? [] { peers.hardwareAddresses[address] = node }
    }
    return peers
  }

  var interfaces: [String: [String: Set<AddressFamily>]] { told.mapValues(\.interfaces) }
}
