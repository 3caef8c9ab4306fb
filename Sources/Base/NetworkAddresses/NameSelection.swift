/// The interfaces on which an address is announced, or the peers that get a route.
package enum NameSelection: Hashable, Sendable {
  case all
  case named(Set<String>)

  package func contains(_ name: String) -> Bool {
    switch self {
    case .all: true
    case .named(let names): names.contains(name)
    }
  }

  /// Returns the union of two selections, which is how several advertisements for one address are combined.
  package func union(_ other: NameSelection) -> NameSelection {
    switch (self, other) {
    case (.named(let left), .named(let right)): .named(left.union(right))
    case (.all, _), (_, .all): .all
    }
  }
}
