import ClusterConfiguration
package import ControllerRuntime
package import CoreMetrics
import KubernetesAPI
package import KubernetesClient
package import Logging
import MetalLBAPI
import ServiceLifecycle
package import Timekeeping

/// The controller process: assigns addresses of pools to Services.
///
/// ```
///  IPAddressPools, L2Advertisements, ─▶ ConfigurationReconciler ─▶ ServiceReconciler ◀─ Services
///  ConfigMap, Namespaces                   │                        │ 16 writers     │
///                                          ▼                        ▼                ▼
///                                ConfigurationState, events   Service status   pool status, metrics
/// ```
///
/// One of several replicas leads; the others wait for the Lease. The informers of a new leader start when it leads, so it
/// decides on fresh objects. Before every write, it checks the deadline of the lease on the monotonic clock. A leader
/// that loses the Lease discards its state and becomes a candidate again. All replicas serve webhooks, and watch over the Pods
/// of dead nodes (``PodMarker``).
package struct MetalLBControllerService: ServiceLifecycle.Service {
  private let options: ControllerOptions
  private let client: APIClient
  private let time: TimeSource
  private let timing: LeaseTiming
  private let logger: Logger
  private let metrics: ControllerMetrics
  private let readiness: @Sendable (_ failure: String?) -> Void
  /// Calls the endpoints that move floating IPs.
  var makeEndpoint: @Sendable () -> any FloatingIPCalling = { FloatingIPEndpoint() }

  /// - Parameters:
  ///   - readiness: called with the reason why the process is not ready, or nil once it is ready: when it leads with
  ///     informers in sync, or when another replica leads.
  package init(
    options: ControllerOptions, client: APIClient, metrics factory: any MetricsFactory,
    time: TimeSource = .system, timing: LeaseTiming = LeaseTiming(), logger: Logger,
    readiness: @escaping @Sendable (_ failure: String?) -> Void = { _ in }
  ) {
    self.options = options
    self.client = client
    self.time = time
    self.timing = timing
    self.logger = logger
    self.readiness = readiness
    metrics = ControllerMetrics(factory: factory)
  }

  /// Runs until graceful shutdown, which finishes running work and then releases the lease.
  ///
  /// Throws where Leases are forbidden and the Deployment has several replicas.
  package func run() async throws {
    guard options.webhookMode != .onlyWebhook else {
      readiness(nil)
      try await gracefulShutdown()
      return
    }
    guard options.marksPodsOfDeadNodes else { return try await assign() }
    // Every replica marks, also one that waits for the lease.
    let marker = PodMarker(
      client: client, namespace: options.namespace, metrics: metrics, time: time, logger: logger)
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { try await marker.run() }
      group.addTask { try await assign() }
      try await group.waitForAll()
    }
  }

  /// Stands for election again and again, until graceful shutdown.
  private func assign() async throws {
    // The owner is read at the start, so that a lease that is created while the Deployment is being deleted still has it.
    let owner = await leaseOwner()
    let identity = identity
    while true {
      do {
        return try await stand(as: identity, leaseOwner: owner)
      } catch LeaderElectionError.lost(let lease) {
        logger.warning(
          "lost leadership; rejoining the leader election", metadata: ["lease": "\(lease)"])
      }
    }
  }

  /// Waits for the lease and leads, until graceful shutdown. Throws `LeaderElectionError`.
  private func stand(as identity: String, leaseOwner owner: OwnerReference?) async throws {
    let elector = LeaderElector(
      client: client, lease: options.lease, identity: identity, timing: timing, time: time,
      logger: logger, owner: { [self] in if let owner { owner } else { await leaseOwner() } },
      mayRunUnelected: mayRunUnelected)
    let guarded = client.timeout(.seconds(4)).guardingWrites { try elector.checkDeadline() }
    let recorder = EventRecorder(
      client: guarded, component: "metallb-controller", time: time, logger: logger)
    let leader = Leader(
      elector: elector, client: guarded, recorder: recorder, options: options, metrics: metrics,
      time: time, logger: logger, readiness: readiness, makeEndpoint: makeEndpoint)
    try await ServiceGroup(parts: [elector, recorder, leader], logger: logger).run()
  }

  /// A Pod runs one such process at a time, so a restarted one can take its own lease at once.
  private var identity: String {
    options.podName.isEmpty
      ? "controller_\(String(UInt64.random(in: .min ... .max), radix: 16))" : options.podName
  }

  /// The Deployment as the owner of the lease, so that an uninstallation leaves none behind. Nil when the Deployment
  /// cannot be read.
  @Sendable private func leaseOwner() async -> OwnerReference? {
    guard !options.deploymentName.isEmpty,
      let deployment = try? await client.timeout(.seconds(4)).find(
        Deployment.self, options.deploymentName, namespace: options.namespace)
    else { return nil }
    return deployment.ownerReference(controller: false, blockOwnerDeletion: false)
  }

  /// Without Leases, as in upstream's installations, only a single replica may run.
  @Sendable private func mayRunUnelected() async throws -> Bool {
    guard !options.deploymentName.isEmpty else { return false }
    let deployment = try await client.find(
      Deployment.self, options.deploymentName, namespace: options.namespace)
    return deployment.map { ($0.spec?.replicas ?? 1) == 1 } ?? false
  }
}
