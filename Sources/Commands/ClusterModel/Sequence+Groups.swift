package import KubernetesAPI

extension Sequence {
  /// Groups the elements that have the same cause, in the order of their first appearance. No group is empty.
  package func groups<Cause: Hashable>(
    by cause: (Element) -> Cause
  ) -> [(cause: Cause, members: [Element])] {
    Dictionary(grouping: enumerated()) { cause($0.element) }
      .sorted { $0.value[0].offset < $1.value[0].offset }
      .map { ($0.key, $0.value.map(\.element)) }
  }

  /// Returns the objects in the order of their names.
  package func sortedByName() -> [Element] where Element: KubernetesResource {
    sorted { $0.metadata.name < $1.metadata.name }
  }
}
