import KubernetesAPI

/// Compares the sets of nodes selected by two objects. Selector results are cached.
struct NodeSelection {
  /// The labels of every node; nil when nodes are not known.
  private let nodes: [[String: String]]?
  private var nodeIndicesBySelectors: [[LabelSelector]: Set<Int>] = [:]

  init(nodes: [[String: String]]?) { self.nodes = nodes }

  /// Returns whether some node matches both lists.
  ///
  /// The result is true if the cluster has no nodes, because a matching node may join. It is nil if the nodes are
  /// unknown and the selectors alone are inconclusive.
  mutating func haveCommonNode(_ left: [LabelSelector], _ right: [LabelSelector]) -> Bool? {
    guard let nodes else {
      return left.isEmpty || right.isEmpty || left == right ? true : nil
    }
    return nodes.isEmpty
      || !nodeIndices(matching: left).isDisjoint(with: nodeIndices(matching: right))
  }

  /// Returns whether the first list matches every node that the second list matches. If there are no nodes, only the
  /// selectors are compared.
  mutating func selectsSuperset(_ left: [LabelSelector], of right: [LabelSelector]) -> Bool {
    if left.isEmpty || left == right { return true }
    guard nodes?.isEmpty == false else { return false }
    return nodeIndices(matching: right).isSubset(of: nodeIndices(matching: left))
  }

  /// Returns whether the selectors match no node. Returns false if the nodes are unknown or there are none.
  mutating func matchesNoNode(_ selectors: [LabelSelector]) -> Bool {
    guard !selectors.isEmpty, nodes?.isEmpty == false else { return false }
    return nodeIndices(matching: selectors).isEmpty
  }

  /// Returns the indices of the selected nodes. An empty list selects all nodes.
  private mutating func nodeIndices(matching selectors: [LabelSelector]) -> Set<Int> {
    if let cached = nodeIndicesBySelectors[selectors] { return cached }
    let nodes = nodes ?? []
    let found = Set(nodes.indices.filter { selectors.matches(nodes[$0]) })
    nodeIndicesBySelectors[selectors] = found
    return found
  }
}
