internal import Synchronization

/// Makes equal values share their storage, such as the label keys of objects that were decoded separately.
package final class Interner<Value: Hashable & Sendable>: Sendable {
  private let capacity: Int
  private let values = Mutex<Set<Value>>([])

  /// - Parameter capacity: The number of values to remember. All are forgotten when another one arrives.
  package init(capacity: Int) { self.capacity = capacity }

  /// Returns an equal value, which is the one from an earlier call if that is still remembered.
  package func intern(_ value: Value) -> Value {
    values.withLock { values in
      let shared = values.insert(value).memberAfterInsert
      if values.count > capacity { values = [shared] }
      return shared
    }
  }
}
