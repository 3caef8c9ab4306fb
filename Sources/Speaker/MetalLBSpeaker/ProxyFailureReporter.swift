import Announcement
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import Logging
import MetalLBAPI
import Synchronization
import Timekeeping

/// Reports kube-proxy failures through gossip, in events and in this speaker's `ConfigurationState`.
///
/// A node without kube-proxy's rules usually cannot reach the API server. One healthy speaker therefore reports the
/// failures of all nodes. Every other speaker reports only the failure of its own node.
final class ProxyFailureReporter: Sendable {
  private static let key = SingleKey("kube-proxy failures")

  private struct State {
    var own: KubeProxyFailure?
    /// The failures for which some speaker has already emitted an event, keyed by node name.
    var known: [String: KubeProxyFailure] = [:]
  }

  let queue: WorkQueue<SingleKey>
  private let node: String
  private let name: NamespacedName
  private let informers: SpeakerInformers
  private let gossip: SpeakerGossip
  private let client: APIClient
  private let recorder: EventRecorder
  private let logger: Logger
  private let state = Mutex(State())

  init(
    _ options: SpeakerOptions, informers: SpeakerInformers, gossip: SpeakerGossip,
    client: APIClient, recorder: EventRecorder, time: TimeSource, logger: Logger
  ) {
    node = options.nodeName
    name = options.stateName
    self.informers = informers
    self.gossip = gossip
    self.client = client.timeout(.seconds(4))
    self.recorder = recorder
    self.logger = logger
    queue = WorkQueue(maximumDelay: .seconds(30), time: time)
    gossip.onChange { [queue] in queue.add(Self.key) }
    // The object may be created later, or may still contain the previous speaker's list.
    informers.states.enqueue(into: queue) { _ in Self.key }
  }

  /// Publishes the state of kube-proxy on this node.
  func setOwnFailure(_ failure: KubeProxyFailure?) {
    if let failure {
      logger.error(
        "kube-proxy has failed on this node", metadata: [LogKey.problem: "\(failure.summary)"])
    } else {
      logger.info("kube-proxy has recovered on this node")
    }
    state.withLock { $0.own = failure }
    gossip.tell { $0.serving.proxyFailure = failure }
    queue.add(Self.key)
  }

  func reconcile() async throws -> ReconcileResult {
    let summary = gossip.servingSummary
    let (failures, known) = state.withLock { state in
      var failures = summary?.proxyFailures ?? [:]
      failures[node] = state.own
      defer { state.known = failures }
      return (failures, state.known)
    }
    let reporter = summary?.reporter
    let entries = failures.filter { reporter == node || $0.key == node }
      .sorted { $0.key < $1.key }
    if reporter == node || reporter == nil {
      for (name, failure) in entries where known[name] != failure { recordEvent(failure, on: name) }
    }
    try await write(entries.map { .init(node: $0.key, reason: $0.value) })
    return .done
  }

  private func recordEvent(_ failure: KubeProxyFailure, on node: String) {
    guard let object = informers.nodes.store[NamespacedName(namespace: "", name: node)] else {
      return
    }
    let effect =
      failure.movesAddresses
      ? "other nodes take over its addresses where possible"
      : "the node keeps its addresses until a Service fails on it"
    recorder.record(
      .warning, reason: EventReason.kubeProxyFailed.rawValue,
      "on node \"\(node)\", \(failure.summary); \(effect): restart kube-proxy on the node",
      on: object)
  }

  private func write(_ entries: [ConfigurationState.FailedKubeProxy]) async throws {
    guard let object = informers.states.store[name],
      entries != object.status?.extensions?.kubeProxyFailures ?? []
    else { return }
    let list = entries.map { entry -> JSONValue in
      ["node": .string(entry.node), "reason": .string(entry.reason)]
    }
    do {
      try await client.patchStateExtension(
        "kubeProxyFailures", to: list.isEmpty ? .null : .array(list), of: name)
    } catch let error as KubernetesError where error.isNotFound || error.isForbidden {
      return
    }
  }
}
