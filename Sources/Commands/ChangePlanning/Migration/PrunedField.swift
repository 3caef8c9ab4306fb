import ClusterModel

/// A stored field that this version's CRDs do not have, typically because a newer upstream release added it.
package struct PrunedField: Sendable, Hashable, CustomStringConvertible {
  package var kind: String
  package var path: String
  /// The names of the objects that have the field.
  package var objects: [String]

  package init(kind: String, path: String, objects: [String]) {
    self.kind = kind
    self.path = path
    self.objects = objects
  }

  package var description: String { "\(path) of \(kind) \(objects.formattedList())" }
}
