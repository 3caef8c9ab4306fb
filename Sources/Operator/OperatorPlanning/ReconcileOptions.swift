package import OperatorRendering

/// The options of the operator that a ``Reconciliation`` depends on.
package struct ReconcileOptions: Sendable {
  package var environment: OperatorEnvironment
  /// Whether to restart webhook servers that have outdated TLS settings.
  package var restartsWebhookServers = false
  /// How long Pods must be missing before the operator reports the cause. This is also the interval between later
  /// checks.
  package var podDiagnosisInterval = Duration.seconds(10)
  /// How long a rollout can go without progress before the operator reports it as stalled. The default is the same
  /// as for a Deployment's `progressDeadlineSeconds`.
  package var progressDeadline = Duration.seconds(600)

  package init(environment: OperatorEnvironment) { self.environment = environment }
}
