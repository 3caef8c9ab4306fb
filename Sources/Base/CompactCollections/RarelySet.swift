/// Stores an optional property on the heap, so that it takes only one word while it is nil.
@propertyWrapper public enum RarelySet<Value: Sendable>: Sendable {
  case unset
  indirect case set(Value)

  @inlinable public init() { self = .unset }

  @inlinable public var wrappedValue: Value? {
    get { if case .set(let value) = self { value } else { nil } }
    set { self = newValue.map { .set($0) } ?? .unset }
  }
}
