/// Detects a rollout that has stopped making progress.
///
/// A DaemonSet has no progress deadline of its own, and the operator holds back some steps until a rollout has
/// finished. One Pod that never becomes ready would otherwise delay those steps indefinitely without a warning.
struct ProgressDeadline: Sendable {
  private let limit: Duration
  private var generation: Int64?
  /// The states of the current rollout. Returning to an earlier state, as a crashing Pod does, is not progress.
  private var states: Set<String> = []
  private var lastProgress: ContinuousClock.Instant?

  init(limit: Duration) { self.limit = limit }

  /// Records the state of the rollout of a MetalLB resource, and returns whether the deadline has passed.
  mutating func isExceeded(
    by readiness: Readiness, generation: Int64?, now: ContinuousClock.Instant
  ) -> Bool {
    if generation != self.generation || readiness.isSettled { self = Self(limit: limit) }
    self.generation = generation
    guard case .waiting(let state) = readiness else { return false }
    if states.insert(state).inserted { lastProgress = now }
    return (lastProgress ?? now).duration(to: now) >= limit
  }
}
