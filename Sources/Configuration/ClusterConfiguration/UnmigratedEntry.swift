/// An entry in a user-written ConfigMap that has no equivalent object, so deleting the ConfigMap would lose it.
package struct UnmigratedEntry: Sendable, Hashable {
  /// A description of the entry, such as `pool "gold"` or `peer 192.0.2.1 (AS 64513)`.
  package var entry: String
  /// The reason why the entry has not been migrated: either the field in which the corresponding object differs, or the
  /// entry's own error.
  package var reason: String?
}

extension UnmigratedEntry: CustomStringConvertible {
  package var description: String { reason.map { "\(entry) (\($0))" } ?? entry }
}
