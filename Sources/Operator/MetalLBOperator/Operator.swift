internal import ControllerRuntime
package import CoreMetrics
internal import ErrorText
internal import KubernetesAPI
package import KubernetesClient
package import Logging
internal import MetalLBAPI
import OperatorPlanning
package import OperatorRendering
internal import ServiceLifecycle
internal import Synchronization
package import Timekeeping

/// The operator: installs MetalLB according to the MetalLB object, and maintains it.
///
/// ```
/// MetalLB, owned objects ─▶ InstallationReconciler ───▶ workloads, conditions, events
/// AddressPools ───────────▶ AddressPoolReconciler ────▶ ConfigMap `config`, conditions, events
/// other configuration ────▶ FallbackStatusReconciler ─▶ conditions, while no controller writes them
/// other MetalLB objects ──▶ IgnoredMetalLBReconciler ─▶ conditions, events
/// ```
///
/// Reconciliation is level-based: an event only triggers a reconcile, which reads the current state from the informers,
/// renders the desired objects (`OperatorRendering`), and writes the differences. There are no finalizers. Whenever no
/// MetalLB resource exists, including at startup, everything is removed, unless the workloads were orphaned.
/// Only the operator that holds the Lease writes,
/// and the others just watch. An operator that loses the Lease discards its state and rejoins the election.
///
/// The health and metrics endpoints and the webhooks are not part of this type. The caller runs them separately, and
/// they get their TLS settings from ``tlsUpdates``.
package final class Operator: ServiceLifecycle.Service {
  /// The upper limit of the backoff after a failed reconcile.
  static let maximumRetryDelay = Duration.seconds(60)

  /// Watches all reconcilers, because each can block the others. The caller runs it.
  package let watchdog = Watchdog()
  let client: APIClient
  let options: OperatorOptions
  let time: TimeSource
  let logger: Logger
  let metrics: OperatorMetrics
  /// A closure that returns the reason why the operator is not ready, or `nil` if it is ready.
  let readinessCheck = Mutex<@Sendable () -> String?>({ "waiting for cluster discovery" })
  /// The TLS settings for this process's servers: the initial value, followed by every change. Supports only one
  /// consumer.
  package let tlsUpdates: AsyncStream<OperatorEnvironment.TLSOptions>
  private let tlsContinuation: AsyncStream<OperatorEnvironment.TLSOptions>.Continuation
  private let lastPublishedTLSOptions = Mutex<OperatorEnvironment.TLSOptions?>(nil)

  package init(
    client: APIClient, options: OperatorOptions,
    metrics factory: any MetricsFactory = NOOPMetricsHandler.instance, time: TimeSource = .system,
    logger: Logger
  ) {
    metrics = OperatorMetrics(factory: factory)
    (tlsUpdates, tlsContinuation) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
    self.client = client
    self.options = options
    self.time = time
    self.logger = logger
  }

  /// The reason why the operator is not ready to act as the leader, or `nil` if it is ready.
  package var readinessFailure: String? { readinessCheck.withLock { $0 }() }

  /// Runs until graceful shutdown or cancellation.
  /// - Throws: `LeaderElectionError.forbidden` if RBAC does not permit the use of Leases.
  package func run() async throws {
    let clusterInfo = try? await cancelWhenGracefulShutdown { try await self.readClusterInfo() }
    guard let clusterInfo else { return }
    logger.info(
      "detected cluster platform",
      metadata: [
        "platform": "\(clusterInfo.platform.rawValue)",
        "version": "\(clusterInfo.version.map(\.description) ?? "unknown")",
      ])
    publish(tls: clusterInfo.tls)
    try await Manager.runRejoiningElection {
      // Reset the leader metric before every election, because this replica may have just lost the Lease.
      metrics.recordLeadership(false)
      return makeManager(
        clusterInfo, elector: options.usesLeaderElection ? makeElector(clusterInfo) : nil)
    }
  }

  /// Sends the TLS settings to ``tlsUpdates`` if they changed.
  ///
  /// - Parameter tls: The cluster-wide TLS settings, or `nil` to use the settings from the environment.
  func publish(tls: OperatorEnvironment.TLSOptions?) {
    let current = (tls ?? options.environment.tls).normalizedForServers
    guard lastPublishedTLSOptions.withLock({ exchange(&$0, with: current) }) != current else {
      return
    }
    tlsContinuation.yield(current)
  }

  /// Reads the cluster's properties, retrying until the API server is available. Throws only `CancellationError`.
  private func readClusterInfo() async throws -> ClusterInfo {
    let backoff = Backoff(initial: .milliseconds(200), cap: .seconds(15), jitter: 0.5)
    var failures = 0
    var generator = SystemRandomNumberGenerator()
    while true {
      do {
        return try await ClusterInfo.read(client, environment: options.environment)
      } catch let error where !(error is CancellationError) {
        failures += 1
        let delay = max(backoff.delay(afterFailures: failures, using: &generator), error.retryDelay)
        logger.warning(
          "cluster discovery failed; retrying",
          metadata: ["error": "\(error.plainText)", "retryIn": "\(delay)"])
        try await time.sleep(for: delay)
      }
    }
  }

  /// Creates the leader elector. The Lease is owned by the operator's Deployment and is garbage collected with it,
  /// because an uninstall removes the operator's permission to release the Lease.
  private func makeElector(_ clusterInfo: ClusterInfo) -> LeaderElector {
    LeaderElector(
      client: client,
      lease: NamespacedName(
        namespace: options.environment.namespace, name: OperatorOptions.leaseName),
      identity: options.identity, timing: options.leaseTiming, time: time, logger: logger,
      owner: { clusterInfo.operatorDeployment })
  }
}
