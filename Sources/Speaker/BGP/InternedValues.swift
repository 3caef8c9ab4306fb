/// Assigns each distinct value a small integer ID that is cheap to compare and store.
struct InternedValues<Value: Hashable & Sendable>: Sendable {
  typealias ID = UInt32

  private var ids: [Value: ID] = [:]
  /// The interned values, indexed by ID. Free IDs hold nil.
  private var values: [Value?] = []
  private var freeIDs: [ID] = []

  /// The number of allocated IDs, including free ones.
  var capacity: Int { values.count }
  var count: Int { ids.count }

  subscript(id: ID) -> Value? { values[Int(id)] }

  mutating func intern(_ value: Value) -> ID {
    if let id = ids[value] { return id }
    let id: ID
    if let reused = freeIDs.popLast() {
      id = reused
      values[Int(id)] = value
    } else {
      id = ID(values.count)
      values.append(value)
    }
    ids[value] = id
    return id
  }

  /// Frees all IDs that are not in `used`.
  mutating func removeAll(except used: Set<ID>) {
    for (value, id) in ids where !used.contains(id) {
      ids[value] = nil
      values[Int(id)] = nil
      freeIDs.append(id)
    }
  }
}
