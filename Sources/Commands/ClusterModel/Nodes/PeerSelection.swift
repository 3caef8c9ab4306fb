package import ClusterConfiguration
import KubernetesAPI

/// The BGP peers that select each node. A large cluster has peers for each rack or node, so the nodes are looked up by
/// label instead of being compared with every peer.
package struct PeerSelection: Sendable {
  private let peers: [ConfiguredPeer]
  private var indicesByNode: [String: [Int]] = [:]
  /// The number of times that a peer's selectors were compared with a node.
  private(set) var comparisonCount = 0

  /// - Parameter nodes: The labels of each node, keyed by node name.
  package init(_ peers: [ConfiguredPeer], nodes: [String: [String: String]]) {
    self.peers = peers
    var nodesByLabel: [String: [String: [String]]] = [:]
    for (node, labels) in nodes where !peers.isEmpty {
      for (key, value) in labels {
        nodesByLabel[key, default: [:]][value, default: []].append(node)
      }
    }
    let allNodes = Array(nodes.keys)
    func candidates(for selector: LabelSelector) -> [String] {
      let matches = (selector.matchLabels ?? [:]).map { nodesByLabel[$0.key]?[$0.value] ?? [] }
      let lists = (selector.matchExpressions ?? []).filter { $0.operator == .in }.map { term in
        (term.values ?? []).flatMap { nodesByLabel[term.key]?[$0] ?? [] }
      }
      return (matches + lists).min { $0.count < $1.count } ?? allNodes
    }
    for (index, peer) in peers.enumerated() {
      let names = peer.nodeSelectors.isEmpty ? allNodes : peer.nodeSelectors.flatMap(candidates)
      comparisonCount += names.count
      for node in Set(names) where peer.selectsNode(labels: nodes[node] ?? [:]) {
        indicesByNode[node, default: []].append(index)
      }
    }
  }

  /// The peers that select a node, in their original order.
  package subscript(node: String) -> [ConfiguredPeer] {
    indicesByNode[node, default: []].map { peers[$0] }
  }
}
