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
final class FRRK8sNode: FRRHost {
  /// The spec as it was written and as the API server stored it. The server adds defaults and prunes fields that are
  /// not in its schema.
  private struct Written {
    var wanted: FRRConfiguration.Spec
    var stored: FRRConfiguration.Spec?
  }

  let keeper = IntegratedConfiguration.Keeper.frrK8s
  /// frr-k8s batches changes for 3 seconds, so writing more often would have no effect.
  let pace = Duration.seconds(1)
  /// frr-k8s takes up to 3 seconds to read an object, and up to 3 more seconds to report an error.
  let judgementTime = Duration.seconds(6)
  let subject: ConfigurationObject
  private let name: NamespacedName
  private let node: String
  private let passwords: FRRK8sPasswords
  private let client: APIClient
  private let nodes: Store<Node>
  private let configurations: Informer<FRRConfiguration>
  private let nodeStates: Informer<FRRNodeState>
  private let sessionStates: Informer<BGPSessionState>
  private let written = Mutex<Written?>(nil)
  private let choice = Mutex(FRRK8sChoice())
  private let time: TimeSource

  init(_ context: AdvertiserContext) {
    let options = context.options
    let namespace = options.frrK8sNamespace ?? options.namespace
    node = options.nodeName
    name = NamespacedName(namespace: namespace, name: "metallb-\(node)")
    let hasSecrets = namespace == options.namespace || options.frr.passesSecretsThrough
    passwords = hasSecrets ? .secrets(namespace: namespace) : .written
    subject = ConfigurationObject(
      reference: ObjectReference(
        apiVersion: FRRConfiguration.resource.apiVersion, kind: FRRConfiguration.resource.kind,
        namespace: namespace, name: name.name))
    client = context.client
    time = context.time
    nodes = context.informers.nodes.store
    configurations = Informer(
      client: client, namespace: namespace, fieldSelector: "metadata.name=\(name.name)",
      isOptional: true, time: context.time, logger: context.logger)
    nodeStates = Informer(
      client: client, fieldSelector: "metadata.name=\(node)", isOptional: true, time: context.time,
      logger: context.logger)
    let labels = BGPSessionState.labels(node: node).map { "\($0)=\($1)" }
    sessionStates = Informer(
      client: client, namespace: namespace, labelSelector: labels.joined(separator: ","),
      isOptional: true, time: context.time, logger: context.logger)
  }

  var sessions: [FRRSessionState]? {
    guard sessionStates.hasSynced, sessionStates.unavailable == nil else { return nil }
    return sessionStates.store.values.compactMap { FRRSessionState($0) }
  }

  func waitUntilReady() async throws {
    try await configurations.waitForSync()
    try await nodeStates.waitForSync()
  }

  func run(_ changes: AsyncStream<FRRChange>.Continuation) async throws {
    sessionStates.onChange { _ in changes.yield(.sessions) }
    nodeStates.onChange { change in
      // The status also has the running configuration, which changes all the time.
      if change.old?.complaint != change.new?.complaint { changes.yield(.configuration) }
    }
    configurations.onChange { change in
      if change.old?.spec != change.new?.spec { changes.yield(.configuration) }
    }
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { [configurations] in try await configurations.run() }
      group.addTask { [nodeStates] in try await nodeStates.run() }
      group.addTask { [sessionStates] in try await sessionStates.run() }
      group.addTask { [sessionStates] in
        // Before the informer is in sync, the list of sessions may be incomplete.
        try? await cancelWhenGracefulShutdown { try await sessionStates.waitForSync() }
        changes.yield(.sessions)
      }
      try await group.waitForAll()
    }
  }

  // MARK: The object

  func take(_ configuration: IntegratedConfiguration) async throws -> Outcome {
    let labels = nodes[NamespacedName(namespace: "", name: node)]?.metadata.labels
    let spec = configuration.frrK8sSpec(
      hostname: labels?["kubernetes.io/hostname"] ?? node, passwords: passwords)
    let live = configurations.store[name]
    let held = live.flatMap { self.held(by: $0) }
    // The error may still refer to the previous content, in which case another update will follow.
    let complaint = nodeStates.store.values.first?.complaint
    let choice = choice.withLock {
      $0.choose(spec, held: held, complaint: complaint, now: time.now)
    }
    do {
      if held != choice.spec { try await write(choice.spec, over: live) }
    } catch let error as KubernetesError {
      return try Self.outcome(of: error, namespace: name.namespace)
    }
    return choice.complaint.map { .refused("frr-k8s reported: \($0)") } ?? .applied
  }

  func forget() async throws {
    do {
      try await client.delete(FRRConfiguration.self, name.name, namespace: name.namespace)
    } catch let error as KubernetesError where error.isNotFound {
      return
    }
  }

  /// Returns the spec as it was written if the live object is the stored form of it, and the live spec otherwise.
  private func held(by live: FRRConfiguration) -> FRRConfiguration.Spec? {
    written.withLock { $0.flatMap { $0.stored == live.spec ? $0.wanted : nil } } ?? live.spec
  }

  /// Creates the object, or updates an existing object with the same name.
  private func write(_ spec: FRRConfiguration.Spec, over live: FRRConfiguration?) async throws {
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
          metadata: ObjectMeta(name: name.name, namespace: name.namespace, labels: labels),
          spec: spec))
    }
    written.withLock { $0 = Written(wanted: spec, stored: stored.spec) }
  }

  /// Converts a failed write to an outcome. The last accepted object remains in place.
  static func outcome(of error: KubernetesError, namespace: String) throws -> Outcome {
    switch error.failure {
    case .forbidden, .invalid, .badRequest:
      let isJudgement = error.failure != .forbidden || error.message.contains("admission webhook")
      return isJudgement ? .refused(error.message) : .unheard("\(error)")
    case .notFound: return .unheard("frr-k8s was not found in namespace \(namespace): \(error)")
    // The informer will deliver the newer version.
    case .conflict, .alreadyExists: return .unheard("\(error)")
    case .unauthorized, .methodNotAllowed, .gone, .tooManyRequests, .serverError, .timeout,
      .connection, .malformedResponse, .credentials, .invalidRequest, .writeRefused:
      throw error
    }
  }
}

extension FRRNodeState {
  /// The error that frr-k8s reports for this node's objects, or nil if it accepted them.
  fileprivate var complaint: String? {
    if let conversion = status?.lastConversionResult, !conversion.isEmpty, conversion != "success" {
      return conversion.replacing("failed: ", with: "")
    }
    if let reload = status?.lastReloadResult, !reload.isEmpty, reload != "success" {
      return FRRComplaint(output: reload).description
    }
    return nil
  }
}
