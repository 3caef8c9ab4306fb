import Announcement
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import Logging
import MetalLBAPI
import ServiceLifecycle
import Timekeeping

/// Writes the nodes that this speaker considers dead to its `ConfigurationState`, for `nodeFailure: Fast`.
///
/// The list is written only when it changes, so a node failure costs two writes per speaker: one when the node fails
/// and one when it returns. The controller counts how many speakers agree.
final class DeadNodeReport: ServiceLifecycle.Service {
  private let name: NamespacedName
  private let states: Informer<ConfigurationState>
  private let client: APIClient
  private let logger: Logger
  private let queue: WorkQueue<SingleKey>
  private let gossip: SpeakerGossip

  /// - Parameter states: this speaker's own object.
  init(
    _ options: SpeakerOptions, states: Informer<ConfigurationState>, gossip: SpeakerGossip,
    client: APIClient, time: TimeSource, logger: Logger
  ) {
    name = options.stateName
    self.states = states
    self.client = client.timeout(.seconds(4))
    self.logger = logger
    self.gossip = gossip
    let (queue, key) = (
      WorkQueue<SingleKey>(maximumDelay: .seconds(2), time: time), SingleKey("dead nodes")
    )
    self.queue = queue
    gossip.onChange { queue.add(key) }
    // The object may be created later, or may still contain the previous speaker's list.
    states.enqueue(into: queue) { _ in key }
  }

  func run() async throws {
    try await Controller(
      name: "deadNodes", queue: queue, logger: logger,
      ready: { [states] in try await states.waitForSync() },
      reconcile: { [self] _ in try await reconcile() }
    ).run()
  }

  private func reconcile() async throws -> ReconcileResult {
    let nodes = gossip.deadNodes.keys.sorted()
    guard let state = states.store[name], nodes != state.status?.extensions?.deadNodes ?? [] else {
      return .done
    }
    do {
      try await client.patchStateExtension(
        "deadNodes", to: nodes.isEmpty ? .null : .strings(nodes), of: name)
    } catch let error as KubernetesError where error.isNotFound {
      return .done
    }
    logger.info(
      "reported failed nodes to the controller",
      metadata: ["nodes": "\(nodes.joined(separator: ","))"])
    return .done
  }
}
