import Announcement
import ClusterConfiguration
import ControllerRuntime
import CoreMetrics
import HostRules
import KubernetesAPI
import LinuxNetwork
import Logging
import MetalLBAPI
import ServiceLifecycle
import Synchronization
import Timekeeping

/// Reconciles this node's nftables tables with the Services that the nodes announce.
///
/// It implements two independent features, `hostRules` and `connectionHandover`.
///
/// Twice a second, it also checks that the tables still exist and renews their elements. It does not use the
/// kernel's change notifications, because they would include everything that kube-proxy writes.
final class HostRulesReconciler: Reconciler {
  enum Key: Hashable, Sendable {
    /// Polls kube-proxy for its mode, which can change when kube-proxy restarts.
    case proxyMode
    /// Updates the ``HostTable``.
    case hostTable
    /// Updates the ``HandoverTable`` of each family, and publishes this node's `HandoverStatus`.
    case handoverTables
    /// Reads this node's links and open connections.
    case connections
  }

  /// Whether the rules are compatible with the node's service proxy.
  enum ProxySupport: Hashable {
    /// The proxy mode has not been determined, because kube-proxy may still be starting.
    case unknown
    case supported
    case unsupported(HostRulesFailure)
  }

  struct State {
    var proxySupport = ProxySupport.unknown
    var hostTable = HostTableState()
    var handover = HandoverState()
  }

  static let retryInterval = Duration.seconds(10)
  private static let proxyModePollInterval = Duration.seconds(10)
  /// The timeout for the first response from kube-proxy. After a boot, kube-proxy and the speaker start at the same
  /// time.
  private static let proxyModeTimeout = Duration.seconds(30)

  let queue: WorkQueue<Key>
  let options: SpeakerOptions
  let informers: SpeakerInformers
  let gossip: SpeakerGossip
  let core: SpeakerCore
  let time: TimeSource
  let logger: Logger
  let state = Mutex(State())
  /// The connection handover metrics, or nil if the feature is disabled.
  let handoverMetrics: HandoverMetrics?
  /// Opens once the first handover rules have been installed, or once installing them has proved impossible.
  let handoverStarted = Latch()
  private let recorder: EventRecorder
  private let shutdownInspector: ShutdownInspector
  private let startTime: ContinuousClock.Instant

  init(
    manager: Manager, options: SpeakerOptions, informers: SpeakerInformers, gossip: SpeakerGossip,
    core: SpeakerCore, recorder: EventRecorder,
    shutdownInspector: ShutdownInspector,
    metrics factory: any MetricsFactory
  ) {
    queue = manager.makeQueue()
    time = manager.time
    logger = manager.logger
    self.options = options
    self.informers = informers
    self.gossip = gossip
    self.core = core
    self.recorder = recorder
    self.shutdownInspector = shutdownInspector
    startTime = time.now
    handoverMetrics = options.hasConnectionHandover ? HandoverMetrics(factory: factory) : nil
    if options.hasHostRules { core.serviceChanges.subscribe { [self] in updateHostRules(for: $0) } }
    guard options.hasConnectionHandover else { return }
    // Publish an empty status, so that other nodes keep using the previous speaker's status until this speaker has
    // published its addresses.
    core.serviceChanges.subscribe { [self] in scheduleHandoverUpdate(for: $0) }
    core.onNodesChange { [queue] _ in queue.add(.handoverTables) }
  }

  /// Each key has its own worker, so that a slow request does not delay the rules.
  var concurrency: ReconcileConcurrency { ReconcileConcurrency(workers: 4) }

  func waitUntilReady() async throws {
    try await informers.waitForSync()
    queue.add(.proxyMode)
  }

  func reconcile(_ key: Key) async throws -> ReconcileResult {
    switch key {
    case .proxyMode: await reconcileProxyMode()
    case .hostTable: try await reconcileHostTable()
    case .handoverTables: await reconcileHandoverTables()
    case .connections: await reconcileConnections()
    }
  }

  /// Polls kube-proxy for its mode. If kube-proxy stops responding, the last known mode stays in effect.
  private func reconcileProxyMode() async -> ReconcileResult {
    let previous = state.withLock(\.proxySupport)
    let support: ProxySupport
    switch await KubeProxyClient().mode() {
    case "nftables", "iptables": support = .supported
    case "ipvs": support = .unsupported(.ipvs)
    case nil where previous != .unknown: support = previous
    case nil where time.now - startTime < Self.proxyModeTimeout: return .requeue(after: .seconds(1))
    default: support = .unsupported(.unknownProxy)
    }
    state.withLock { $0.proxySupport = support }
    if support != previous, options.hasHostRules { queue.add(.hostTable) }
    if support != previous, options.hasConnectionHandover {
      queue.add(.connections)
      queue.add(.handoverTables)
    }
    return .requeue(after: Self.proxyModePollInterval)
  }

  /// Runs nftables requests on a thread where blocking is safe. A transaction can be slow, because it can have tens
  /// of thousands of elements.
  func onNetfilterThread<Value: Sendable>(
    _ body: @escaping @Sendable () throws -> Value
  ) async throws -> Value {
    try await NetworkThread.run(name: "nftables", body)
  }

  // MARK: Reporting

  /// Warnings about the features that are unavailable on this node.
  var warnings: [ConfigurationWarning] {
    let (host, handover) = state.withLock { ($0.hostTable.failure, $0.handover.failure) }
    let object = ObjectReference(apiVersion: "metallb.io/v1beta1", kind: "MetalLB", name: "metallb")
    return [
      ("hostRules", host?.description), ("connectionHandover", handover?.handoverDescription),
    ]
    .compactMap { field, message in
      message.map {
        ConfigurationWarning(
          object: ConfigurationObject(reference: object, entry: "spec.extensions.\(field)"),
          reason: .noHostRules, $0)
      }
    }
  }

  /// Reports that another process has deleted rules.
  ///
  /// - Parameter table: The family and name of the table, such as `inet metallb`.
  func recordRuleRemoval(inTable table: String) {
    logger.warning("another process removed the host rules; restoring them")
    guard let node = informers.node(named: options.nodeName) else { return }
    recorder.record(
      .warning, reason: EventReason.hostRulesRemoved.rawValue,
      "another process on node \"\(options.nodeName)\" removed rules from the nftables table \"\(table)\"; the speaker restored them",
      on: node)
  }

  // MARK: Shutdown

  /// Removes the tables that are no longer needed when the process exits.
  ///
  /// A table stays in place for the next speaker, unless this speaker is shutting down permanently or its successor
  /// has the feature disabled. Add this service to the manager before the reconciler, so that the reconciler stops
  /// first.
  struct Cleanup: ServiceLifecycle.Service {
    let reconciler: HostRulesReconciler

    func run() async throws {
      try await gracefulShutdown()
      await reconciler.removeUnneededTables()
    }
  }

  private func removeUnneededTables() async {
    var rules = state.withLock(\.handover.rules)
    let hasHostTable = options.hasHostRules && state.withLock(\.hostTable.tableMayExist)
    let hasHandoverTables = options.hasConnectionHandover && rules.tablesMayExist
    guard hasHostTable || hasHandoverTables else { return }
    let cause = await shutdownInspector.determineCause(core.view)
    func shouldKeepTable(enabledBy variable: String, onDeparture: Bool) async -> Bool {
      switch cause {
      case .uninstalled: false
      case .departure(.restart):
        await shutdownInspector.replacementPodHas(environmentVariable: variable)
      case .departure: onDeparture
      }
    }
    if hasHostTable,
      await !shouldKeepTable(enabledBy: SpeakerOptions.hostRulesVariable, onDeparture: false)
    {
      await removeHostTable()
    }
    // Other nodes forward packets through a departing node for a while, so its rules are left to expire.
    if hasHandoverTables,
      await !shouldKeepTable(
        enabledBy: SpeakerOptions.connectionHandoverVariable, onDeparture: true)
    {
      await removeHandoverTables(&rules)
    }
  }
}

extension KubeProxyClient {
  /// Returns `nftables`, `iptables` or `ipvs`, or nil if no kube-proxy responds.
  func mode() async -> String? {
    for url in metricsURLs {
      let url = url.replacing("/metrics", with: "/proxyMode")
      if let body = await Self.get(url) { return String(decoding: body, as: UTF8.self) }
    }
    return nil
  }
}
