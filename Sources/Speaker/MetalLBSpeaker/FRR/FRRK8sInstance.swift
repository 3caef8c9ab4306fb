import Announcement
import ClusterConfiguration
import ControllerRuntime
import FRR
import FRRControl
import KubernetesAPI
import KubernetesClient
import Logging
import MetalLBAPI
import ServiceLifecycle
import Synchronization
import Timekeeping

/// The frr-k8s instance on this node, which is configured through `FRRConfiguration` objects. The speaker writes one of
/// these objects.
///
/// ```
/// IntegratedConfiguration ──▶ FRRConfiguration metallb-NODE ──▶ frr-k8s ──▶ FRR
///                     outcome ◀── FRRNodeState ◀───────────────────┤
///                    sessions ◀── BGPSessionState ◀────────────────┘
/// ```
///
/// frr-k8s merges all objects for a node and rejects all of them if one is invalid. A rejection may therefore be caused
/// by an object that the speaker did not write.
final class FRRK8sInstance: FRRInstance {
  private struct State {
    /// The last spec that was written, both as sent and as stored. The two can differ, because the API server adds
    /// defaults and prunes unknown fields.
    var lastWrite: (sent: FRRConfiguration.Spec, stored: FRRConfiguration.Spec?)?
    var discardedSettings: [ConfigurationWarning] = []
    var rollbackPolicy = FRRK8sRollbackPolicy()
  }

  let mode = IntegratedConfiguration.Consumer.frrK8s
  /// frr-k8s batches changes for 3 seconds, so writing more often would have no effect.
  let minimumApplyInterval = Duration.seconds(1)
  /// frr-k8s takes up to 3 seconds to read an object, and up to 3 more seconds to report an error.
  let rejectionWindow = Duration.seconds(6)
  let sessionPollInterval: Duration? = nil
  let defaultProblemObject: ConfigurationObject
  private let configurationName: NamespacedName
  private let node: String
  private let passwordSource: FRRK8sPasswordSource
  private let client: APIClient
  private let nodes: Store<Node>
  private let configurations: Informer<FRRConfiguration>
  private let nodeStates: Informer<FRRNodeState>
  private let sessionStates: Informer<BGPSessionState>
  private let state = Mutex(State())
  private let time: TimeSource

  init(
    _ options: SpeakerOptions, client: APIClient, nodes: Store<Node>, time: TimeSource,
    logger: Logger
  ) {
    let namespace = options.frrK8sNamespace ?? options.namespace
    node = options.nodeName
    configurationName = NamespacedName(namespace: namespace, name: "metallb-\(node)")
    let hasSecrets = namespace == options.namespace || options.frr.passesSecretsThrough
    passwordSource = hasSecrets ? .secrets(namespace: namespace) : .inline
    defaultProblemObject = ConfigurationObject(
      reference: ObjectReference(
        apiVersion: FRRConfiguration.resource.apiVersion, kind: FRRConfiguration.resource.kind,
        namespace: namespace, name: configurationName.name))
    self.client = client
    self.time = time
    self.nodes = nodes
    configurations = Informer(
      client: client, namespace: namespace,
      fieldSelector: "metadata.name=\(configurationName.name)",
      isOptional: true, time: time, logger: logger)
    nodeStates = Informer(
      client: client, fieldSelector: "metadata.name=\(node)", isOptional: true, time: time,
      logger: logger)
    let labels = BGPSessionState.labels(node: node).map { "\($0)=\($1)" }
    sessionStates = Informer(
      client: client, namespace: namespace, labelSelector: labels.joined(separator: ","),
      isOptional: true, time: time, logger: logger)
  }

  var backgroundServices: [any ServiceLifecycle.Service] {
    [configurations, nodeStates, sessionStates]
  }

  var watches: [Watch<FRRReconciler.Key>] {
    [
      Watch(configurations) { $0.old?.spec != $0.new?.spec ? .resync : nil },
      // The status also contains the running configuration, which changes all the time.
      Watch(nodeStates) { $0.old?.lastError != $0.new?.lastError ? .resync : nil }.optional,
      Watch(sessionStates, waitsForSync: false) { _ in .sessions },
      Watch { [sessionStates] enqueue in sessionStates.onReadabilityChange { enqueue(.sessions) } },
    ]
  }

  var discardedSettings: [ConfigurationWarning] { state.withLock { $0.discardedSettings } }

  func readSessions() async throws -> [FRRSessionState]? {
    // Before the informer has synced, the list of sessions may be incomplete.
    try await cancelWhenGracefulShutdown { [sessionStates] in try await sessionStates.waitForSync()
    }
    guard sessionStates.store.availability == .listed else { return nil }
    return sessionStates.store.list().ifComplete?.compactMap { FRRSessionState($0) }
  }

  func currentConfiguration() -> InheritedConfiguration.Content? {
    switch configurations.store.lookup(configurationName) {
    case .present(let object): object.spec.map { .spec($0) } ?? .empty
    case .absent: .empty
    case .unknown: nil
    }
  }

  /// The object to update, or nil to create one. If it exists after all, that creation fails without harm.
  private var liveConfiguration: FRRConfiguration? {
    // The speaker replaces the whole spec, so the current metadata is enough to repair an undecodable object.
    guard let undecodable = configurations.store.undecodableObjects.first else {
      return configurations.store.lookup(configurationName).ifPresent
    }
    return FRRConfiguration(metadata: undecodable.metadata, spec: nil)
  }

  func apply(_ configuration: IntegratedConfiguration) async throws -> Outcome {
    let labels = nodes.nodeOrStandIn(named: node)?.metadata.labels
    let spec = configuration.frrK8sSpec(
      hostname: labels?["kubernetes.io/hostname"] ?? node, passwords: passwordSource)
    let live = liveConfiguration
    let current = live.flatMap { currentSpec(of: $0) }
    // The error in FRRNodeState may still refer to the previous spec. If so, frr-k8s updates the error later.
    let error = nodeStates.store.list().partial.first?.lastError
    let now = time.now
    let choice = state.withLock {
      $0.rollbackPolicy.chooseSpec(spec, current: current, errorMessage: error, now: now)
    }
    do {
      // Only another write shows whether frr-k8s has been upgraded. Until then, that write does not change the object.
      if current != choice.spec || !discardedSettings.isEmpty {
        let stored = try await write(choice.spec, over: live)
        // A spec that has been rolled back does not belong to this configuration.
        if choice.spec == spec {
          let warnings = configuration.discardedFieldWarnings(sent: spec, stored: stored ?? spec)
          state.withLock { $0.discardedSettings = warnings }
        }
      }
    } catch let error as KubernetesError {
      return try Self.outcome(of: error, namespace: configurationName.namespace)
    }
    return choice.errorMessage.map { .rejected("frr-k8s reported: \($0)") } ?? .applied
  }

  func removeConfiguration() async throws {
    try await client.unlessAbsent(FRRConfiguration.resource) {
      try await client.delete(
        FRRConfiguration.self, configurationName.name, namespace: configurationName.namespace)
    }
  }

  /// Returns the spec to compare with the desired spec. If the live object has not changed since the last write,
  /// this is the spec as it was sent, without server defaults. Otherwise, it is the live spec.
  private func currentSpec(of live: FRRConfiguration) -> FRRConfiguration.Spec? {
    state.withLock { $0.lastWrite.flatMap { $0.stored == live.spec ? $0.sent : nil } } ?? live.spec
  }

  /// Creates the object, or updates an existing object with the same name. Returns the spec as it was stored.
  private func write(_ spec: FRRConfiguration.Spec, over live: FRRConfiguration?) async throws
    -> FRRConfiguration.Spec?
  {
    // The operator finds the object by this label.
    let labels = [StatusLabel.node: StatusLabel.value(ofNode: node)]
    let stored: FRRConfiguration
    if var object = live {
      object.spec = spec
      object.metadata.labels.merge(labels) { $1 }
      stored = try await client.update(object)
    } else {
      stored = try await client.create(
        FRRConfiguration(
          metadata: ObjectMeta(
            name: configurationName.name, namespace: configurationName.namespace, labels: labels),
          spec: spec))
    }
    state.withLock { $0.lastWrite = (spec, stored.spec) }
    return stored.spec
  }

  /// Converts a failed write to an outcome. The last accepted object remains in place.
  static func outcome(of error: KubernetesError, namespace: String) throws -> Outcome {
    switch error.failure {
    case .forbidden, .invalid, .badRequest:
      let isRejection = error.failure != .forbidden || error.serverMessage.isWebhookDenial
      return isRejection ? .rejected(error.message) : .unavailable("\(error)")
    case .notFound: return .unavailable("frr-k8s was not found in namespace \(namespace): \(error)")
    // The informer will deliver the newer version.
    case .conflict, .alreadyExists: return .unavailable("\(error)")
    case .unauthorized, .methodNotAllowed, .gone, .tooManyRequests, .serverError, .timeout,
      .connection, .malformedResponse, .credentials, .invalidRequest, .writeRefused:
      throw error
    }
  }
}

extension FRRNodeState {
  /// The error that frr-k8s reports for this node's objects, or nil if it accepted them.
  fileprivate var lastError: String? {
    if let conversion = status?.lastConversionResult, !conversion.isEmpty, conversion != "success" {
      return conversion.replacing("failed: ", with: "")
    }
    if let reload = status?.lastReloadResult, !reload.isEmpty, reload != "success" {
      // The result can lack the error, and contain only the lines that frr-k8s tried to apply.
      return
        "the reload failed (see the log of its reloader container): \(FRRReloadError(output: reload))"
    }
    return nil
  }
}
