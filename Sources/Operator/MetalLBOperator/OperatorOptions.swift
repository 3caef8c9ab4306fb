package import ControllerRuntime
package import OperatorRendering

/// The options of one operator process.
package struct OperatorOptions: Sendable {
  package var environment: OperatorEnvironment
  /// Whether leader election is enabled, so that several replicas can run.
  package var usesLeaderElection: Bool
  package var leaseTiming: LeaseTiming
  /// Whether to restart webhook servers that have outdated TLS settings.
  package var restartsWebhookServers = false
  /// The interval between scans for platform problems.
  package var platformScanInterval = Duration.seconds(600)
  /// How long Pods must be missing before the operator reports the cause. This is also the interval between later
  /// checks.
  package var podDiagnosisInterval = Duration.seconds(10)
  /// How long a rollout can go without progress before the operator reports it as stalled. The default is the same
  /// as for a Deployment's `progressDeadlineSeconds`.
  package var progressDeadline = Duration.seconds(600)
  /// The identity for leader election, normally the Pod's name.
  package var identity: String

  package init(
    environment: OperatorEnvironment, usesLeaderElection: Bool = false,
    leaseTiming: LeaseTiming = Self.defaultLeaseTiming, identity: String
  ) {
    self.environment = environment
    self.usesLeaderElection = usesLeaderElection
    self.leaseTiming = leaseTiming
    self.identity = identity
  }

  /// Renews rarely, because a takeover after a crash is not urgent. A normal restart releases the Lease.
  package static let defaultLeaseTiming = LeaseTiming(
    duration: .seconds(45), renewDeadline: .seconds(30), renewInterval: .seconds(12))

  /// The name of the Lease for leader election. Upstream's operator uses the same Lease.
  package static let leaseName = "metallb.io.metallboperator"
}
