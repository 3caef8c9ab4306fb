public import OrderedCollections

/// Maps each key to a list of distinct values. It suits an index in which most keys have one value, which needs no
/// allocation.
public struct CompactMultimap<Key: Hashable & Sendable, Value: Hashable & Sendable>: Sendable {
  @usableFromInline enum Values: Sendable {
    case one(Value)
    case several(OrderedSet<Value>)

    @inlinable init(_ values: OrderedSet<Value>) {
      self = values.count == 1 ? .one(values[0]) : .several(values)
    }

    @inlinable func intoSet() -> OrderedSet<Value> {
      switch self {
      case .one(let value): [value]
      case .several(let values): values
      }
    }
  }

  @usableFromInline var storage = CompactDictionary<Key, Values>()

  @inlinable public init() {}

  /// The keys that have values, in no particular order.
  @inlinable public var keys: [Key] { storage.keys }

  /// The values of a key, in the order of their insertion.
  @inlinable public subscript(key: Key) -> [Value] {
    switch storage[key] {
    case .one(let value): [value]
    case .several(let values): values.elements
    case nil: []
    }
  }

  @inlinable public mutating func insert(_ value: Value, forKey key: Key) {
    guard var values = storage.updateValue(.one(value), forKey: key)?.intoSet() else { return }
    values.append(value)
    storage[key] = Values(values)
  }

  @inlinable public mutating func remove(_ value: Value, forKey key: Key) {
    guard var values = storage.removeValue(forKey: key)?.intoSet() else { return }
    values.remove(value)
    if !values.isEmpty { storage[key] = Values(values) }
  }
}
