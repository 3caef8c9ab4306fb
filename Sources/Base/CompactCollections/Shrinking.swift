/// Returns whether a collection is empty enough that the removals so far pay for copying the remaining elements.
@inlinable func isSparse(count: Int, capacity: Int) -> Bool {
  capacity > 64 && count < capacity / 4
}

extension Array {
  /// Frees the spare capacity if most of the storage is unused, and returns whether it did. Call this after a removal.
  @discardableResult
  @inlinable public mutating func shrinkIfSparse() -> Bool {
    guard isSparse(count: count, capacity: capacity) else { return false }
    self = map { $0 }
    return true
  }
}

extension Set {
  /// Frees the spare capacity if most of the storage is unused. Call this after a removal.
  @inlinable public mutating func shrinkIfSparse() {
    if isSparse(count: count, capacity: capacity) { self = Set(Array(self)) }
  }
}

extension Dictionary {
  /// Frees the spare capacity if most of the storage is unused, and returns whether it did. Call this after a removal.
  @discardableResult
  @inlinable public mutating func shrinkIfSparse() -> Bool {
    guard isSparse(count: count, capacity: capacity) else { return false }
    self = Dictionary(uniqueKeysWithValues: map { ($0.key, $0.value) })
    return true
  }
}
