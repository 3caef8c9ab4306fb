import Announcement
import ConfigurationWatch
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import Layer2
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
    /// Writes `status.extensions.failover`.
    case failover
    /// Writes `status.extensions.nodeAddresses` and `status.extensions.nodeSubnets`.
    case nodeAddresses
    /// Writes the annotation with the state of the BGP sessions.
    case bgpSessions
    /// Responds to a query in the object's annotations.
    case query
  }

  /// The maximum number of node addresses or subnets that the CRD accepts.
  private static let maximumNodeAddresses = 1024
  /// The request timeout for reporting a failure. It is short because the same failure may also have broken the
  /// connection to the API server.
  private static let reportTimeout = Duration.seconds(4)

  nonisolated let queue: WorkQueue<Key>
  nonisolated let concurrency = ReconcileConcurrency(workers: Key.allCases.count)
  private nonisolated let options: SpeakerOptions
  private nonisolated let informers: SpeakerInformers
  private nonisolated let core: SpeakerCore
  private let client: APIClient
  private let layer2: Layer2Reconciler
  private nonisolated let bgp: BGPReconciler?
  private let gossip: SpeakerGossip
  private nonisolated let nodeRules: NodeRulesReporter
  private nonisolated let stateWriter: ConfigurationStateWriter
  private let queryResponder: QueryResponder
  private let logger: Logger

  init(
    manager: Manager, options: SpeakerOptions, client: APIClient, informers: SpeakerInformers,
    core: SpeakerCore, layer2: Layer2Reconciler, bgp: BGPReconciler?,
    gossip: SpeakerGossip, nodeRules: NodeRulesReconciler,
    stateWriter: ConfigurationStateWriter
  ) {
    self.options = options
    self.client = client
    self.informers = informers
    self.core = core
    self.layer2 = layer2
    self.bgp = bgp
    self.gossip = gossip
    self.nodeRules = nodeRules.reporter
    self.stateWriter = stateWriter
    (queue, logger) = (manager.makeQueue(), manager.logger)
    queryResponder = QueryResponder(
      options: options, client: client, layer2: layer2, bgp: bgp, nodeRules: nodeRules,
      time: manager.time, logger: manager.logger)
  }

  nonisolated var watches: [Watch<Key>] {
    [
      stateWriter.assessmentUpdates.watch.compactMap { _ in .configurationStatus },
      // A change of the interfaces also triggers a check of the configuration.
      core.configurationChecks.watch.compactMap { _ in .nodeAddresses },
      nodeRules.failoverChanges.watch.compactMap { _ in .failover },
      Watch { [informers, core, bgp] enqueue in
        bgp?.sessionChanges.subscribe { _ in [.bgpSessions, .failover].forEach(enqueue) }
        core.nodeChanges.subscribe { affectsServices in
          enqueue(.deadNodes)
          if affectsServices { enqueue(.failover) }
        }
        // Reconcile whenever the `ConfigurationState` changes, because it may be created late or still contain the
        // previous speaker's status.
        informers.configurationStates.onChange { _ in Key.allCases.forEach(enqueue) }
        informers.configurationStates.onReadabilityChange { Key.allCases.forEach(enqueue) }
      },
    ]
  }

  func reconcile(_ key: Key) async throws -> ReconcileResult {
    try await cancelWhenGracefulShutdown { [informers] in
      try await informers.configurationStates.waitForSync()
    }
    switch key {
    case .configurationStatus: return try await stateWriter.reconcile()
    case .deadNodes: try await writeDeadNodes()
    case .failover: try await writeFailover()
    case .nodeAddresses: try await writeNodeAddresses()
    case .bgpSessions: try await writeBGPSessions()
    case .query:
      if let configurationState {
        return try await queryResponder.handleQuery(in: configurationState)
      }
    }
    return .done
  }

  /// This speaker's `ConfigurationState`, or nil if it does not exist or cannot be read.
  private var configurationState: ConfigurationState? {
    informers.configurationStates.store.lookup(options.configurationStateName).ifPresent
  }

  /// Writes the state of the BGP sessions, which `metallb status` reads instead of querying every speaker.
  private func writeBGPSessions() async throws {
    // The object is about to be released or deleted, and then no longer counts.
    guard core.read({ $0.shutdownReason }) != .restart else { return }
    let sessions = bgp?.sessionStatuses ?? []
    let text = sessions.isEmpty ? nil : try JSONValue(encoding: sessions).jsonText
    let key = ConfigurationState.bgpSessionsAnnotation
    guard let configurationState, text != configurationState.metadata.annotations[key] else {
      return
    }
    let value: JSONValue = if let text { .string(text) } else { .null }
    do {
      _ = try await client.patch(
        ConfigurationState.resource, configurationState.metadata.name, namespace: options.namespace,
        .merge(["metadata": ["annotations": [key: value]]]))
    } catch let error as KubernetesError where error.isObjectNotFound {
      // `ConfigurationStateWriter` recreates a missing object.
    }
  }

  // MARK: Nodes

  /// Writes the nodes that this speaker considers dead.
  ///
  /// The list is written only when it changes, so a node failure costs two writes per speaker: one when the node fails
  /// and one when it returns. The controller and the commands count how many speakers agree.
  private func writeDeadNodes() async throws {
    let nodes = core.read { $0.deadNodes }
    guard let configurationState, nodes != configurationState.status?.extensions?.deadNodes ?? []
    else { return }
    do {
      try await patchExtensions(
        ["deadNodes": nodes.isEmpty ? .null : .strings(nodes)],
        using: client.withTimeout(Self.reportTimeout))
    } catch let error as KubernetesError where error.isObjectNotFound {
      return
    } catch {
      // Retry soon, regardless of the key's backoff.
      queue.add(.deadNodes, after: max(.seconds(2), error.retryDelay))
      throw error
    }
    logger.info("reported failed nodes", metadata: ["nodes": "\(nodes.joined(separator: ","))"])
  }

  /// Writes the facts that decide what a crash costs. Whatever is not known yet keeps the previous speaker's value, so that
  /// a restart causes no write.
  private func writeFailover() async throws {
    guard let configurationState, let view = core.view, core.read({ $0.shutdownReason }) == nil
    else { return }
    let old = configurationState.failover
    var report = nodeRules.failover
    report.dataPlane = report.dataPlane ?? old?.dataPlane
    report.bypass = report.bypass ?? old?.bypass
    guard report.bypass != nil else { return }
    report.detectionSeconds =
      core.read { $0.usesGossip }
      ? gossip.crashDetectionTime(in: view.cluster).secondsRoundedUp
      : FailoverReport.kubernetesDetectionSeconds
    report.routers = bgp?.routerReports(previous: old?.routers ?? [])
    guard report != old else { return }
    var fields = try JSONValue(encoding: report)
    fields["routers"] = fields["routers"] ?? .null
    do {
      try await patchExtensions(["failover": fields], using: client)
    } catch let error as KubernetesError where error.isObjectNotFound {
      // `ConfigurationStateWriter` recreates a missing object.
    }
  }

  /// Writes this node's addresses and subnets, so that the controller does not automatically assign an address that is
  /// configured on the node, or the network or broadcast address of a subnet.
  ///
  /// Addresses outside all pools are included, because the controller allocates from a new pool immediately.
  private func writeNodeAddresses() async throws {
    guard layer2.interfacesLoaded.isOpen, let configurationState else { return }
    let configured = layer2.backend.kernelAddresses.configuredAddresses
    let addresses = configured.sorted().prefix(Self.maximumNodeAddresses).map(\.description)
    let attached = layer2.backend.interfaces.flatMap { $0.responderInterface?.ipv4Subnets ?? [] }
    let subnets = Set(attached).sorted().prefix(Self.maximumNodeAddresses).map(\.description)
    let old = configurationState.status?.extensions
    guard addresses != old?.nodeAddresses || subnets != old?.nodeSubnets else { return }
    do {
      try await patchExtensions(
        ["nodeAddresses": .strings(addresses), "nodeSubnets": .strings(subnets)], using: client)
    } catch let error as KubernetesError where error.isObjectNotFound {
      // `ConfigurationStateWriter` recreates a missing object.
    }
  }

  /// Sets fields under `status.extensions`, and removes those whose value is null. With upstream's schema, the API
  /// server prunes these fields.
  private func patchExtensions(_ fields: JSONValue, using client: APIClient) async throws {
    _ = try await client.patch(
      ConfigurationState.resource, options.configurationStateName.name,
      namespace: options.namespace,
      .merge(["status": ["extensions": fields]]), subresource: "status")
  }

}

extension SpeakerOptions {
  /// The name of this speaker's `ConfigurationState`.
  var configurationStateName: NamespacedName {
    NamespacedName(
      namespace: namespace, name: ConfigurationStateWriter.Component.speaker(node: nodeName).name)
  }
}
