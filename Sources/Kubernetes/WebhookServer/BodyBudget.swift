import Synchronization

/// Limits the total size of the request bodies in memory across all connections. The limit is needed because any host
/// that can reach the port can send a body without authenticating.
final class BodyBudget: Sendable {
  private let remainingBytes: Mutex<Int>

  init(bytes: Int) { remainingBytes = Mutex(bytes) }

  /// The share of the budget that one request body uses. The bytes are returned to the budget when the reservation is
  /// released.
  final class Reservation: Sendable {
    private let budget: BodyBudget
    private let bytes = Mutex(0)

    init(_ budget: BodyBudget) { self.budget = budget }

    deinit {
      let bytes = bytes.withLock(\.self)
      budget.remainingBytes.withLock { $0 += bytes }
    }

    /// Reserves `count` bytes. Returns `false` if the budget is exhausted.
    func reserve(_ count: Int) -> Bool {
      let isAvailable = budget.remainingBytes.withLock { remaining in
        guard count <= remaining else { return false }
        remaining -= count
        return true
      }
      if isAvailable { bytes.withLock { $0 += count } }
      return isAvailable
    }
  }

  var availableBytes: Int { remainingBytes.withLock(\.self) }
}
