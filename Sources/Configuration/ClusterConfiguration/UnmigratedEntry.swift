/// An entry in a user-written ConfigMap that has no equivalent object, so deleting the ConfigMap would lose it.
package struct UnmigratedEntry: Sendable, Hashable {
  /// A description of the entry, such as `pool "gold"` or `peer 192.0.2.1 (AS 64513)`.
  package var entry: String
  /// Why no object replaces the entry: the corresponding object and its differing field, or the error in the entry.
  package var reason: String?
}

extension UnmigratedEntry: CustomStringConvertible {
  package var description: String { reason.map { "\(entry) (\($0))" } ?? entry }
}
