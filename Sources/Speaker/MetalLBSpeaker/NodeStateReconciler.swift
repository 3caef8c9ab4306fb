import Announcement
import ConfigurationWatch
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import Layer2Transport
import Logging
import MetalLBAPI
import NetworkAddresses
import ServiceLifecycle
import Timekeeping

/// Checks the state of this node and maintains this speaker's `ConfigurationState`.
///
/// Every key has its own worker, so a slow request or probe never delays another key.
actor NodeStateReconciler: Reconciler {
  enum Key: Hashable, Sendable, CaseIterable {
    /// Creates the `ConfigurationState` and writes the result of the configuration check.
    case configurationStatus
    /// Writes `status.extensions.deadNodes`.
    case deadNodes
    /// Writes `status.extensions.nodeAddresses`.
    case nodeAddresses
    /// Writes `status.extensions.kubeProxyFailures`.
    case kubeProxyFailures
    /// Responds to a query in the object's annotations.
    case query
    /// Checks periodically that kube-proxy works.
    case kubeProxyHealth
    /// Polls kube-proxy while new addresses are waiting for its rules.
    case kubeProxyRules
    /// Publishes through gossip whether this speaker has started recently.
    case tenure
  }

  /// The maximum number of node addresses that the CRD accepts.
  private static let maximumNodeAddresses = 1024
  /// The request timeout for reporting a failure. It is short because the same failure may also have broken the
  /// connection to the API server.
  private static let reportTimeout = Duration.seconds(4)

  nonisolated let queue: WorkQueue<Key>
  nonisolated let concurrency = ReconcileConcurrency(workers: Key.allCases.count)
  private nonisolated let options: SpeakerOptions
  private nonisolated let informers: SpeakerInformers
  private nonisolated let gossip: SpeakerGossip
  private let client: APIClient
  private let viewStore: SpeakerViewStore
  private let coordinator: AnnouncementCoordinator
  private let kubeProxy: KubeProxyProber
  private nonisolated let stateWriter: ConfigurationStateWriter
  private let queryResponder: QueryResponder
  private let recorder: EventRecorder
  private let time: TimeSource
  private let logger: Logger
  /// The kube-proxy failures for which some speaker has already emitted an event, keyed by node name.
  private var reportedKubeProxyFailures: [String: KubeProxyFailure] = [:]

  init(
    manager: Manager, queue: WorkQueue<Key>, options: SpeakerOptions, client: APIClient,
    informers: SpeakerInformers, gossip: SpeakerGossip, viewStore: SpeakerViewStore,
    coordinator: AnnouncementCoordinator, kubeProxy: KubeProxyProber,
    hostRules: HostRulesReconciler?, stateWriter: ConfigurationStateWriter, recorder: EventRecorder
  ) {
    self.queue = queue
    self.options = options
    self.client = client
    self.informers = informers
    self.gossip = gossip
    self.viewStore = viewStore
    self.coordinator = coordinator
    self.kubeProxy = kubeProxy
    self.stateWriter = stateWriter
    self.recorder = recorder
    time = manager.time
    logger = manager.logger
    queryResponder = QueryResponder(
      options: options, client: client, viewStore: viewStore, coordinator: coordinator,
      hostRules: hostRules,
      time: manager.time, logger: manager.logger)
    gossip.updateMetadata { $0.tenure = .starting }
    queue.add(.tenure)
  }

  nonisolated var watches: [Watch<Key>] {
    let failures: [Key] = [.kubeProxyFailures] + (options.reportsDeadNodes ? [.deadNodes] : [])
    return [
      stateWriter.assessmentUpdates.watch.compactMap { _ in .configurationStatus },
      Watch { [informers, gossip] enqueue in
        gossip.onChange { failures.forEach(enqueue) }
        // Reconcile whenever the `ConfigurationState` changes, because it may be created late or still contain the
        // previous speaker's status.
        informers.configurationStates.onChange { _ in
          (failures + [.configurationStatus, .nodeAddresses, .query]).forEach(enqueue)
        }
      },
    ]
  }

  func reconcile(_ key: Key) async throws -> ReconcileResult {
    try await waitForCaches(neededBy: key)
    switch key {
    case .configurationStatus: return try await stateWriter.reconcile()
    case .deadNodes: try await withRetry(key, within: .seconds(2)) { try await writeDeadNodes() }
    case .nodeAddresses: try await writeNodeAddresses()
    case .kubeProxyFailures:
      try await withRetry(key, within: .seconds(30)) { try await reportKubeProxyFailures() }
    case .query:
      if let configurationState {
        return try await queryResponder.handleQuery(in: configurationState)
      }
    case .kubeProxyHealth: return .requeue(after: await checkKubeProxy())
    case .kubeProxyRules:
      for service in await kubeProxy.pollForReadyServices() {
        logger.debug(
          "kube-proxy has programmed rules for the Service",
          metadata: [LogKey.service: "\(service)"])
        coordinator.enqueue(service)
      }
    case .tenure:
      let (tenure, now) = (viewStore.tenure, time.now)
      gossip.updateMetadata { $0.tenure = tenure.tenure(now: now) }
      if let delay = tenure.timeUntilChange(now: now) { return .requeue(after: delay) }
    }
    return .done
  }

  /// Waits for the informers that the key depends on. Other informers may still be syncing.
  private func waitForCaches(neededBy key: Key) async throws {
    switch key {
    case .kubeProxyRules, .tenure: break
    case .kubeProxyHealth, .kubeProxyFailures:
      try await cancelWhenGracefulShutdown { [informers] in try await informers.waitForSync() }
    case .configurationStatus, .deadNodes, .nodeAddresses, .query:
      try await cancelWhenGracefulShutdown { [informers] in
        try await informers.configurationStates.waitForSync()
      }
    }
  }

  /// Runs `body`. If it throws, requeues the key after at most `limit`, regardless of the key's backoff.
  private func withRetry(
    _ key: Key, within limit: Duration, _ body: () async throws -> Void
  ) async throws {
    do {
      try await body()
    } catch {
      queue.add(key, after: limit)
      throw error
    }
  }

  /// This speaker's `ConfigurationState`, or nil if it does not exist.
  private var configurationState: ConfigurationState? {
    informers.configurationStates.store[options.configurationStateName]
  }

  // MARK: Nodes

  /// Writes the nodes that this speaker considers dead, for `nodeFailure: Fast`.
  ///
  /// The list is written only when it changes, so a node failure costs two writes per speaker: one when the node fails
  /// and one when it returns. The controller counts how many speakers agree.
  private func writeDeadNodes() async throws {
    let nodes = gossip.deadNodes.keys.sorted()
    guard let configurationState, nodes != configurationState.status?.extensions?.deadNodes ?? []
    else { return }
    do {
      try await patchExtension(
        "deadNodes", to: nodes.isEmpty ? .null : .strings(nodes),
        using: client.withTimeout(Self.reportTimeout))
    } catch let error as KubernetesError where error.isNotFound {
      return
    }
    logger.info(
      "reported failed nodes to the controller",
      metadata: ["nodes": "\(nodes.joined(separator: ","))"])
  }

  /// Writes the addresses that are configured on this node, so that the controller does not assign them automatically.
  ///
  /// Addresses outside all pools are included, because the controller allocates from a new pool immediately.
  private func writeNodeAddresses() async throws {
    guard let configured = viewStore.kernelAddresses?.configuredAddresses, let configurationState
    else { return }
    let addresses = configured.sorted().prefix(Self.maximumNodeAddresses).map(\.description)
    guard addresses != configurationState.status?.extensions?.nodeAddresses else { return }
    do {
      try await patchExtension("nodeAddresses", to: .strings(addresses), using: client)
    } catch let error as KubernetesError where error.isNotFound {
      // `ConfigurationStateWriter` recreates a missing object.
    }
  }

  /// Sets one field under `status.extensions`, or removes it if the value is null. With upstream's schema, the API
  /// server prunes these fields.
  private func patchExtension(
    _ field: String, to value: JSONValue, using client: APIClient
  ) async throws {
    _ = try await client.patch(
      ConfigurationState.resource, options.configurationStateName.name,
      namespace: options.namespace,
      .merge(["status": ["extensions": [field: value]]]), subresource: "status")
  }

  // MARK: kube-proxy

  /// Checks kube-proxy on this node and publishes a change through gossip. Returns the delay until the next check.
  private func checkKubeProxy() async -> Duration {
    let (hasChanged, interval) = await kubeProxy.checkHealth(isAnnounced: coordinator.isAnnounced)
    guard hasChanged else { return interval }
    let failure = kubeProxy.failure
    if let failure {
      logger.error(
        "kube-proxy has failed on this node", metadata: [LogKey.problem: "\(failure.summary)"])
    } else {
      logger.info("kube-proxy has recovered on this node")
    }
    gossip.updateMetadata { $0.servingStatus.proxyFailure = failure }
    queue.add(.kubeProxyFailures)
    return interval
  }

  /// Reports kube-proxy failures in events and in the `ConfigurationState`.
  ///
  /// A node without kube-proxy's rules usually cannot reach the API server. One healthy speaker therefore reports the
  /// failures of all nodes. Every other speaker reports only the failure of its own node.
  private func reportKubeProxyFailures() async throws {
    let (node, summary) = (options.nodeName, gossip.servingSummary)
    var failures = summary?.proxyFailures ?? [:]
    failures[node] = kubeProxy.failure
    let known = exchange(&reportedKubeProxyFailures, with: failures)
    let reporter = summary?.reporter
    let reported = failures.filter { reporter == node || $0.key == node }.sorted { $0.key < $1.key }
    if reporter == node || reporter == nil {
      for (name, failure) in reported where known[name] != failure { record(failure, on: name) }
    }
    let entries = reported.map {
      ConfigurationState.FailedKubeProxy(node: $0.key, reason: $0.value)
    }
    guard let configurationState,
      entries != configurationState.status?.extensions?.kubeProxyFailures ?? []
    else { return }
    let list = entries.map { entry -> JSONValue in
      ["node": .string(entry.node), "reason": .string(entry.reason)]
    }
    do {
      try await patchExtension(
        "kubeProxyFailures", to: list.isEmpty ? .null : .array(list),
        using: client.withTimeout(Self.reportTimeout))
    } catch let error as KubernetesError where error.isNotFound {
      return
    }
  }

  private func record(_ failure: KubeProxyFailure, on node: String) {
    guard let object = informers.node(named: node) else { return }
    let effect =
      failure.movesAddresses
      ? "other nodes take over its addresses where possible"
      : "the node keeps its addresses until a Service fails on it"
    recorder.record(
      .warning, reason: EventReason.kubeProxyFailed.rawValue,
      "on node \"\(node)\", \(failure.summary); \(effect): restart kube-proxy on the node",
      on: object)
  }
}

extension SpeakerOptions {
  /// The name of this speaker's `ConfigurationState`.
  var configurationStateName: NamespacedName {
    NamespacedName(
      namespace: namespace, name: ConfigurationStateWriter.Component.speaker(node: nodeName).name)
  }
}
