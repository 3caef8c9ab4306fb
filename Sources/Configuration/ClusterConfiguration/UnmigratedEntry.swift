/// An entry in a user-written ConfigMap that has no equivalent object. The entry would be lost if the ConfigMap
/// were deleted.
package struct UnmigratedEntry: Sendable, Hashable {
  /// A description of the entry, such as `pool "gold"` or `peer 192.0.2.1 (AS 64513)`.
  package var entry: String
  /// Why the entry has not been migrated: either a mismatched field in the corresponding object, or an error in the
  /// entry itself.
  package var reason: String?
}

extension UnmigratedEntry: CustomStringConvertible {
  package var description: String { reason.map { "\(entry) (\($0))" } ?? entry }
}
