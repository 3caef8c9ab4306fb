/// Selects interfaces or peers by name: the interfaces that announce an address, or the peers that receive a route.
package enum NameSelection: Hashable, Sendable {
  case all
  case named(Set<String>)
  /// The union of ``all`` and a list of names. The names are kept because some interfaces are used only if they are
  /// listed explicitly.
  case allIncluding(Set<String>)

  package func contains(_ name: String) -> Bool {
    switch self {
    case .all, .allIncluding: true
    case .named(let names): names.contains(name)
    }
  }

  /// The names that are listed explicitly.
  package var names: Set<String> {
    switch self {
    case .all: []
    case .named(let names), .allIncluding(let names): names
    }
  }

  /// Returns the union of two selections. Use it to combine multiple advertisements for the same address.
  package func union(_ other: NameSelection) -> NameSelection {
    let names = self.names.union(other.names)
    if case (.named, .named) = (self, other) { return .named(names) }
    return names.isEmpty ? .all : .allIncluding(names)
  }
}
