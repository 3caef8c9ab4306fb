package import KubernetesAPI

/// Finds and compares the nodes that selectors match. A large cluster has selectors for each rack or node, so the nodes
/// are looked up by label, and the results are cached.
package struct NodeSelection {
  /// The labels of every node; nil when nodes are not known.
  private let nodes: [[String: String]]?
  private var nodeIndicesBySelectors: [[LabelSelector]: Set<Int>] = [:]
  /// The nodes for each value of the label keys that selectors have used.
  private var nodeIndicesByLabel: [String: [String?: [Int]]] = [:]
  /// The number of times that a selector was compared with a node.
  package private(set) var comparisonCount = 0

  package init(nodes: [[String: String]]?) { self.nodes = nodes }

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
  package mutating func nodeIndices(matching selectors: [LabelSelector]) -> Set<Int> {
    if let cached = nodeIndicesBySelectors[selectors] { return cached }
    let nodes = nodes ?? []
    var found = selectors.isEmpty ? Set(nodes.indices) : []
    for selector in selectors {
      let candidates = candidates(for: selector)
      comparisonCount += candidates.count
      found.formUnion(candidates.filter { selector.matches(nodes[$0]) })
    }
    nodeIndicesBySelectors[selectors] = found
    return found
  }

  /// Returns the nodes that have the rarest of the labels that a selector requires.
  private mutating func candidates(for selector: LabelSelector) -> [Int] {
    var lists = (selector.matchLabels ?? [:]).map { nodeIndices(withLabel: $0.key, $0.value) }
    for term in selector.matchExpressions ?? [] where term.operator == .in {
      lists.append((term.values ?? []).flatMap { nodeIndices(withLabel: term.key, $0) })
    }
    return lists.min { $0.count < $1.count } ?? Array((nodes ?? []).indices)
  }

  private mutating func nodeIndices(withLabel key: String, _ value: String) -> [Int] {
    let nodes = nodes ?? []
    let byValue = nodeIndicesByLabel[key] ?? Dictionary(grouping: nodes.indices) { nodes[$0][key] }
    nodeIndicesByLabel[key] = byValue
    return byValue[value] ?? []
  }
}
