import Synchronization

/// Limits the total size of the request bodies in memory across all connections. Any host that can reach the port can
/// send a body before it is identified.
final class BodyBudget: Sendable {
  private let remaining: Mutex<Int>

  init(bytes: Int) { remaining = Mutex(bytes) }

  /// The part of the budget that one body uses. It is returned when the share is released.
  final class Share: Sendable {
    private let budget: BodyBudget
    private let bytes = Mutex(0)

    init(_ budget: BodyBudget) { self.budget = budget }

    deinit {
      let bytes = bytes.withLock(\.self)
      budget.remaining.withLock { $0 += bytes }
    }

    /// Reserves `more` bytes. Returns `false` if the budget is exhausted.
    func take(_ more: Int) -> Bool {
      let isAvailable = budget.remaining.withLock { remaining in
        guard more <= remaining else { return false }
        remaining -= more
        return true
      }
      if isAvailable { bytes.withLock { $0 += more } }
      return isAvailable
    }
  }

  var available: Int { remaining.withLock(\.self) }
}
