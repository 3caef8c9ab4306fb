package import KubernetesAPI

extension Sequence {
  /// Groups the elements that have the same cause, in the order of their first appearance. No group is empty.
  package func groups<Cause: Hashable>(
    by cause: (Element) -> Cause
  ) -> [(cause: Cause, members: [Element])] {
    var indices: [Cause: Int] = [:]
    var groups: [(cause: Cause, members: [Element])] = []
    for element in self {
      let key = cause(element)
      if let index = indices[key] {
        groups[index].members.append(element)
      } else {
        indices[key] = groups.count
        groups.append((key, [element]))
      }
    }
    return groups
  }

  /// Returns the objects in the order of their names.
  package func sortedByName() -> [Element] where Element: KubernetesResource {
    sorted { $0.metadata.name < $1.metadata.name }
  }
}
