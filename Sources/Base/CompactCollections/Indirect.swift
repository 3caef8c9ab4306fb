/// Stores a property on the heap, so that it takes only one word in its container.
///
/// Use it for a large struct. The compiler repeats the code that copies such a struct in every type that contains it inline.
@propertyWrapper public indirect enum Indirect<Value: Sendable>: Sendable {
  case stored(Value)

  @inlinable public init(wrappedValue: Value) { self = .stored(wrappedValue) }

  @inlinable public var wrappedValue: Value {
    get {
      switch self {
      case .stored(let value): value
      }
    }
    set { self = .stored(newValue) }
  }
}

extension Indirect: Equatable where Value: Equatable {}
extension Indirect: Hashable where Value: Hashable {}
