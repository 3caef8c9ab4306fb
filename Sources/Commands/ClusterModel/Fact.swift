/// A value, and the evidence for it.
package enum Fact<Value: Sendable & Hashable>: Sendable, Hashable {
  /// A live component has reported the value.
  case observed(Value)
  /// The value follows from the rules of the controller and the speakers.
  case inferred(Value)
  case unknown
}

extension Fact<Set<String>> {
  /// The sorted names. Empty if they are unknown.
  package var names: [String] {
    switch self {
    case .observed(let names), .inferred(let names): names.sorted()
    case .unknown: []
    }
  }
}
