/// A dictionary in which a change takes effect only once it has lasted for a delay. Each key is timed separately.
struct DebouncedValues<Key: Hashable & Sendable, Value: Equatable & Sendable>: Sendable {
  /// The values that are in effect.
  private(set) var values: [Key: Value] = [:]
  /// The changes that are not in effect yet. A removal has the value nil.
  private var pending: [Key: (value: Value?, since: ContinuousClock.Instant)] = [:]

  /// The time of the oldest change that is not in effect yet.
  var pendingSince: ContinuousClock.Instant? { pending.values.lazy.map(\.since).min() }

  /// Records the current values.
  mutating func observe(_ current: [Key: Value], now: ContinuousClock.Instant) {
    let old = exchange(&pending, with: [:])
    for key in Set(values.keys).union(current.keys) where current[key] != values[key] {
      pending[key] = old[key].flatMap { $0.value == current[key] ? $0 : nil } ?? (current[key], now)
    }
  }

  /// Puts the changes into effect that were observed at or before `time`. Returns whether there were any.
  @discardableResult
  mutating func applyChanges(upTo time: ContinuousClock.Instant) -> Bool {
    let due = pending.filter { $0.value.since <= time }
    for (key, change) in due {
      values[key] = change.value
      pending[key] = nil
    }
    return !due.isEmpty
  }
}
