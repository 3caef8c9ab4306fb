import KubernetesAPI

/// Decides the rules of one feature. It exists only while nothing prevents the feature from working.
protocol FeaturePlanner: Sendable {
  typealias Effect = NodeRulesStateMachine.Effect

  /// Sets the rules that the table should have, and returns the other effects.
  mutating func update(_ table: inout TableLifecycle, in pass: Pass) -> [Effect]

  /// Returns the times at which the next update is due, even without an input.
  func deadlines(with table: TableLifecycle) -> [ContinuousClock.Instant?]
}

/// The input of a ``FeaturePlanner`` in one pass of the ``NodeRulesStateMachine``.
struct Pass {
  let node: String
  let services: [NamespacedName: NodeService]
  /// The Services that have changed since the planner's last pass, with their previous state.
  var changes: [NamespacedName: NodeService?]
  let overview: ClusterOverview
  /// Whether ``overview`` has changed since the planner's last pass.
  var hasNewOverview: Bool
  let masqueradeMark: UInt32?
  let now: ContinuousClock.Instant
}

extension Optional where Wrapped: FeaturePlanner {
  /// Updates a planner. If there is none, creates one, to which everything is new.
  mutating func update(
    _ table: inout TableLifecycle, in pass: Pass, makePlanner: () -> Wrapped
  ) -> [NodeRulesStateMachine.Effect] {
    var pass = pass
    if self == nil {
      self = makePlanner()
      (pass.changes, pass.hasNewOverview) = (pass.services.mapValues { _ in nil }, true)
    }
    return self?.update(&table, in: pass) ?? []
  }
}
