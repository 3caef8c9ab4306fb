import ClusterConfiguration
import ConfigurationWatch
package import ControllerRuntime
package import CoreMetrics
import KubernetesAPI
package import KubernetesClient
package import Logging
import MetalLBAPI
import ServiceLifecycle
package import Timekeeping

/// The controller process, which assigns addresses from pools to Services.
///
/// ```
///  IPAddressPools, L2Advertisements, ─▶ ConfigurationReconciler ─▶ ServiceReconciler ◀─ Services
///  ConfigMap, Namespaces                   │                        │ 16 writers     │
///                                          ▼                        ▼                ▼
///                                ConfigurationState, events   Service status   pool status, metrics
/// ```
///
/// One replica is the leader, and the others wait for the Lease. A new leader starts its informers only after it is
/// elected, so it works from fresh objects. It checks the lease deadline on the monotonic clock before every write. A
/// leader that loses the Lease discards its state and becomes a candidate again. All replicas serve webhooks and mark
/// the Pods of dead nodes (``NodeFailureReconciler``).
package struct MetalLBControllerService: ServiceLifecycle.Service {
  /// Watches the loops that apply the configuration and assign addresses. The caller runs it.
  package let watchdog = Watchdog()
  let options: ControllerOptions
  let client: APIClient
  let time: TimeSource
  private let leaseTiming: LeaseTiming
  let logger: Logger
  let metrics: ControllerMetrics
  let metricsEndpoint = MetricsEndpointState()
  let onReadinessChange: @Sendable (_ failure: String?) -> Void
  /// Creates the client that calls floating IP hook endpoints.
  var makeFloatingIPClient: @Sendable () -> any FloatingIPClient = { HTTPFloatingIPClient() }

  /// Creates the controller service.
  ///
  /// - Parameters:
  ///   - onReadinessChange: Called with `nil` when the process is ready, or with a reason when it is not. The leader is
  ///     ready once its informers have synced. A standby replica is ready once another replica is the leader.
  package init(
    options: ControllerOptions, client: APIClient, metrics factory: any MetricsFactory,
    time: TimeSource = .eventLoop, leaseTiming: LeaseTiming = LeaseTiming(), logger: Logger,
    onReadinessChange: @escaping @Sendable (_ failure: String?) -> Void = { _ in }
  ) {
    self.options = options
    self.client = client
    self.time = time
    self.leaseTiming = leaseTiming
    self.logger = logger
    self.onReadinessChange = onReadinessChange
    // A process that only serves webhooks never loads a configuration, which would raise an alert.
    let servesOnlyWebhooks = options.webhookMode == .onlyWebhook
    metrics = ControllerMetrics(factory: servesOnlyWebhooks ? NOOPMetricsHandler.instance : factory)
  }

  /// Runs the controller. On graceful shutdown, finishes in-flight work and then releases the Lease.
  ///
  /// Throws if access to Leases is forbidden at startup and the Deployment has multiple replicas.
  package func run() async throws {
    guard options.webhookMode != .onlyWebhook else {
      onReadinessChange(nil)
      try await gracefulShutdown()
      return
    }
    guard let marking = options.podMarking else { return try await runElection() }
    // Every replica, including standby replicas, marks the Pods of dead nodes as not ready.
    let manager = Manager(time: time, logger: logger)
    let nodeFailures = NodeFailureReconciler(
      marking, options: options, client: client, metrics: metrics, manager: manager)
    manager.add(services: nodeFailures.services)
    manager.add(nodeFailures, name: "deadNodes")
    // If either service ends, the group stops the other one and throws.
    let election = ClosureService { try await runElection() }
    try await ServiceGroup(running: [manager, election], logger: logger).run()
  }

  /// Publishes why the metrics endpoint is closed in the `ConfigurationState`. Pass nil once the endpoint listens.
  package func reportMetricsFailure(_ failure: String?) { metricsEndpoint.report(failure: failure) }

  /// Takes part in leader election until graceful shutdown, and runs the reconcilers while this replica is the leader.
  private func runElection() async throws {
    // Look up the Lease's owner reference at startup, so that a lease created while the Deployment is being deleted
    // still gets an owner.
    let owner = await fetchLeaseOwner()
    let identity = identity
    try await Manager.runRejoiningElection {
      makeLeaderManager(
        elector: LeaderElector(
          client: client, lease: options.lease, identity: identity, timing: leaseTiming, time: time,
          logger: logger,
          owner: { [self] in if let owner { owner } else { await fetchLeaseOwner() } },
          mayLeadWithoutLease: mayLeadWithoutLease, onRoleChange: reportReadiness))
    }
  }

  /// Updates the readiness state after a role change. The leader becomes ready later, when it has loaded the
  /// configuration.
  @Sendable private func reportReadiness(as role: LeaderElector.Role) {
    switch role {
    case .candidate: onReadinessChange("waiting for leadership")
    case .standby: onReadinessChange(nil)
    case .leader: onReadinessChange("loading the cluster state")
    }
  }

  /// The leader election identity. A Pod runs one controller at a time, so using the Pod name lets a restarted process
  /// reacquire its own lease immediately.
  private var identity: String {
    options.podName.isEmpty
      ? "controller_\(String(UInt64.random(in: .min ... .max), radix: 16))" : options.podName
  }

  /// Returns an owner reference to the Deployment, or `nil` if the Deployment cannot be read. The reference ensures
  /// that the Lease is garbage collected on uninstall.
  @Sendable private func fetchLeaseOwner() async -> OwnerReference? {
    guard !options.deploymentName.isEmpty,
      let deployment = try? await client.withTimeout(.seconds(4)).find(
        Deployment.self, options.deploymentName, namespace: options.namespace)
    else { return nil }
    return deployment.ownerReference(controller: false, blockOwnerDeletion: false)
  }

  /// Returns whether the controller may run without leader election, which requires a single-replica Deployment.
  /// Called when access to Leases is forbidden, as in upstream installations.
  @Sendable private func mayLeadWithoutLease() async throws -> Bool {
    guard !options.deploymentName.isEmpty else { return false }
    let deployment = try await client.find(
      Deployment.self, options.deploymentName, namespace: options.namespace)
    return deployment.map { ($0.spec?.replicas ?? 1) == 1 } ?? false
  }
}
