import KubernetesAPI

/// Evaluates lists of namespace selectors. The results are cached, because many pools have the same list.
struct NamespaceSelection {
  private let namespaces: [(name: String, labels: [String: String])]
  private var cachedNames: [[LabelSelector]: Set<String>] = [:]

  init(_ namespaces: [Namespace]) {
    self.namespaces = namespaces.map { ($0.metadata.name, $0.metadata.labels) }
  }

  /// Returns the names of the Namespaces that match at least one selector.
  mutating func names(matching selectors: [LabelSelector]) -> Set<String> {
    if let cached = cachedNames[selectors] { return cached }
    let selected = namespaces.filter { _, labels in selectors.contains { $0.matches(labels) } }
    let names = Set(selected.map(\.name))
    cachedNames[selectors] = names
    return names
  }
}
