package import Layer2
package import NetworkAddresses

/// The last known gossip metadata of other speakers, including those that are no longer members.
///
/// A node that is missing from gossip may still announce addresses, and this node must recognize its frames. Its
/// metadata is therefore kept for as long as the Node exists.
package struct PeerMetadataCache: Sendable, Hashable {
  /// The metadata, keyed by node name.
  private var metadataByNode: [String: SpeakerMetadata] = [:]
  /// Whether a running speaker is missing from gossip.
  private var hasMissingSpeakers = false

  package init() {}

  /// Updates the metadata of the members.
  ///
  /// - Parameters:
  ///   - nodes: The names of all Nodes.
  ///   - running: The nodes whose speaker is running according to the API server.
  ///   - absentMembers: The members that are currently silent in gossip. Their MAC addresses may have changed.
  package mutating func update(
    _ metadata: [String: [UInt8]], nodes: Set<String>, running: Set<String> = [],
    absentMembers: Set<String> = []
  ) {
    hasMissingSpeakers = !running.isSubset(of: Set(metadata.keys).subtracting(absentMembers))
    metadataByNode = metadataByNode.filter { nodes.contains($0.key) }
    for (node, bytes) in metadata where nodes.contains(node) {
      guard var new = SpeakerMetadata(decoding: bytes) else { continue }
      // Reset the fields that become meaningless once the node is no longer a member.
      (new.tenure, new.servingStatus, new.handover) = (.settled, ServingStatus(), nil)
      metadataByNode[node] = new
    }
  }

  /// Returns whether a node's speaker has published metadata.
  package func contains(_ node: String) -> Bool { metadataByNode[node] != nil }

  /// Returns the addresses that identify other nodes on the link.
  ///
  /// - Parameters:
  ///   - localNode: The name of the local node.
  ///   - nodes: The addresses of all Nodes.
  package func peers(of localNode: String, nodes: [String: [IPAddress]]) -> Layer2Peers {
    var peers = Layer2Peers(isComplete: !hasMissingSpeakers)
    // If two nodes claim the same address, every speaker attributes it to the node whose name sorts first.
    for (node, addresses) in nodes.sorted(by: { $0.key > $1.key }) where node != localNode {
      for address in addresses { peers.addresses[address] = node }
      for address in metadataByNode[node]?.macAddresses ?? [] { peers.macAddresses[address] = node }
    }
    return peers
  }

  var interfaces: [String: [String: Set<AddressFamily>]] { metadataByNode.mapValues(\.interfaces) }
}
