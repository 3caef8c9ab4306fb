package import ClusterConfiguration

/// The BGP peers that select each node.
package struct PeerSelection: Sendable {
  private let peers: [ConfiguredPeer]
  private var indicesByNode: [String: [Int]] = [:]

  /// - Parameter nodes: The labels of each node, keyed by node name.
  package init(_ peers: [ConfiguredPeer], nodes: [String: [String: String]]) {
    self.peers = peers
    let nodes = Array(nodes)
    var selection = NodeSelection(nodes: nodes.map(\.value))
    for (index, peer) in peers.enumerated() {
      for node in selection.nodeIndices(matching: peer.nodeSelectors)
      where peer.selectsNode(labels: nodes[node].value) {
        indicesByNode[nodes[node].key, default: []].append(index)
      }
    }
  }

  /// The peers that select a node, in their original order.
  package subscript(node: String) -> [ConfiguredPeer] {
    indicesByNode[node, default: []].map { peers[$0] }
  }
}
