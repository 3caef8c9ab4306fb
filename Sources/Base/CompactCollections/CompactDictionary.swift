public import OrderedCollections

/// A dictionary whose memory is proportional to its current count. Use it for a table with an entry for each Service
/// or address.
///
/// A `Dictionary` has room for a whole entry in each of its buckets, up to 62% of which are empty, and it never
/// shrinks. This type keeps the entries next to each other, so that the pages of its spare capacity stay untouched.
/// The order of the entries is unspecified.
public struct CompactDictionary<Key: Hashable, Value> {
  @usableFromInline var keySet = OrderedSet<Key>()
  /// The values, in the order of the keys. A slot is nil only while a subscript modifies it.
  @usableFromInline var slots: [Value?] = []

  @inlinable public init() {}

  @inlinable public var count: Int { slots.count }
  @inlinable public var isEmpty: Bool { slots.isEmpty }
  @inlinable public var keys: [Key] { keySet.elements }
  @inlinable public var values: LazyMapSequence<[Value?], Value> {
    slots.lazy.map { $0.unsafelyUnwrapped }
  }

  @inlinable public subscript(key: Key) -> Value? {
    get {
      guard let index = keySet.firstIndex(of: key) else { return nil }
      return slots[index]
    }
    set {
      if let newValue { updateValue(newValue, forKey: key) } else { removeValue(forKey: key) }
    }
    _modify {
      if let index = keySet.firstIndex(of: key) {
        defer { if slots[index] == nil { remove(at: index) } }
        yield &slots[index]
      } else {
        var value: Value?
        defer { if let value { updateValue(value, forKey: key) } }
        yield &value
      }
    }
  }

  @inlinable public subscript(key: Key, default defaultValue: @autoclosure () -> Value) -> Value {
    get { self[key] ?? defaultValue() }
    _modify {
      let index = findOrAddSlot(for: key)
      var value = slots[index].take() ?? defaultValue()
      defer { slots[index] = value }
      yield &value
    }
  }

  /// Sets the value of a key, and returns its previous value.
  @discardableResult
  @inlinable public mutating func updateValue(_ value: Value, forKey key: Key) -> Value? {
    let index = findOrAddSlot(for: key)
    return exchange(&slots[index], with: value)
  }

  @discardableResult
  @inlinable public mutating func removeValue(forKey key: Key) -> Value? {
    guard let index = keySet.firstIndex(of: key) else { return nil }
    return remove(at: index)
  }

  @inlinable public func filter(_ isIncluded: (Element) -> Bool) -> Self {
    var result = Self()
    for entry in self where isIncluded(entry) { result[entry.key] = entry.value }
    return result
  }

  @inlinable mutating func findOrAddSlot(for key: Key) -> Int {
    let (isNew, index) = keySet.append(key)
    if isNew { slots.append(nil) }
    return index
  }

  @discardableResult
  @inlinable mutating func remove(at index: Int) -> Value? {
    // Only the last element can be removed in constant time.
    let last = count - 1
    keySet.swapAt(index, last)
    slots.swapAt(index, last)
    keySet.removeLast()
    let value = slots.removeLast()
    if slots.shrinkIfSparse() { keySet = OrderedSet(uncheckedUniqueElements: keySet.map { $0 }) }
    return value
  }
}

extension CompactDictionary: Sequence {
  public typealias Element = (key: Key, value: Value)

  public struct Iterator: IteratorProtocol {
    @usableFromInline let base: CompactDictionary
    @usableFromInline var index = 0

    @inlinable init(_ base: CompactDictionary) { self.base = base }

    @inlinable public mutating func next() -> Element? {
      guard index < base.count, let value = base.slots[index] else { return nil }
      defer { index += 1 }
      return (base.keySet[index], value)
    }
  }

  @inlinable public var underestimatedCount: Int { count }
  @inlinable public func makeIterator() -> Iterator { Iterator(self) }
}

extension CompactDictionary: ExpressibleByDictionaryLiteral {
  @inlinable public init(dictionaryLiteral entries: (Key, Value)...) {
    self.init()
    for (key, value) in entries { self[key] = value }
  }
}

extension CompactDictionary: Equatable where Value: Equatable {
  public static func == (left: Self, right: Self) -> Bool {
    left.count == right.count && left.allSatisfy { right[$0.key] == $0.value }
  }
}

extension CompactDictionary: Sendable where Key: Sendable, Value: Sendable {}
