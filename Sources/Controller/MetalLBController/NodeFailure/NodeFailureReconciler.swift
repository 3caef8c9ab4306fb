import ControllerRuntime
import CoreMetrics
import ErrorText
import KubernetesAPI
import KubernetesClient
import Logging
import MetalLBAPI
import ServiceLifecycle
import Synchronization
import Timekeeping

/// Removes the Pods of dead nodes from their Services' endpoints, in either form of `PodMarking`.
///
/// ```
///  ConfigurationStates of speakers ─▶ DeadNodeVote ─▶ DeadEndpoints ─▶ Ready=False in the status of Pods ─▶ EndpointSlices
///  EndpointSlices ─▶ KubeletLivenessTracker ─┘             └─▶ events on the Services
/// ```
///
/// Every replica runs this reconciler, because the leader may be on the dead node. Replicas reach the same decisions
/// and make the same writes. The Node's condition is left unchanged, because the node controller reacts to that change
/// with taints that would evict Pods.
///
/// The reconciler never has to mark a Pod as ready again. If the node is alive, its kubelet checks the status of its
/// Pods every 10 s and corrects it.
final class NodeFailureReconciler: SingletonReconciler {
  /// The maximum number of concurrent Pod writes.
  private static let maximumConcurrentWrites = 16

  let trigger: Trigger
  private let speakerStates: Informer<ConfigurationState>
  private let nodes: Informer<Node>
  private let endpointSlices: Informer<EndpointSlice>
  /// The Services, if only MetalLB's own are covered. All others have lost their spec.
  private let loadBalancers: Informer<KubernetesAPI.Service>?
  private let marking: PodMarking
  private let client: APIClient
  private let recorder: EventRecorder
  private let metrics: ControllerMetrics
  private let time: TimeSource
  private let logger: Logger
  private let state = Mutex(State())

  private struct State {
    /// The vote on which nodes are dead, or `nil` while its inputs cannot be listed.
    var vote: DeadNodeVote?
    var kubeletLiveness = KubeletLivenessTracker()
    var decision = DeadNodeVote.Decision()
    /// The Pods of each dead node that may be marked, and whether they are ready. Some Pods remain endpoints while
    /// they are not ready, and must not be patched again.
    var podsByNode: [String: [PodInstance: Bool]] = [:]

    /// Returns whether a Pod was last known to be ready, or `nil` if no dead node has such a Pod.
    func isReady(_ pod: PodInstance) -> Bool? { podsByNode[pod.node]?[pod] }
  }

  /// Creates the reconciler.
  ///
  /// - Parameter client: A client that does not restrict writes to the leader, because every replica patches Pods.
  init(
    _ marking: PodMarking, options: ControllerOptions, client: APIClient,
    metrics: ControllerMetrics, manager: Manager
  ) {
    self.marking = marking
    self.client = client.withTimeout(.seconds(4))
    self.metrics = metrics
    (time, logger) = (manager.time, manager.logger)
    trigger = manager.makeTrigger(maximumDelay: .seconds(5))
    recorder = EventRecorder(
      client: client, component: "metallb-controller", time: time, logger: logger)
    speakerStates = Informer(
      client: client, namespace: options.namespace,
      labelSelector: "\(StatusLabel.componentType)=speaker", isOptional: true, time: time,
      logger: logger
    ) { $0.dropUnusedFields() }
    nodes = Informer(
      client: client, listPolicy: ListPolicy(isCompressed: true), time: time, logger: logger
    ) { $0 = Node(metadata: $0.metadata.identity) }
    endpointSlices = Informer(client: client, time: time, logger: logger) { $0.dropUnusedFields() }
    loadBalancers =
      marking == .allServices
      ? nil
      : Informer(client: client, time: time, logger: logger) { service in
        let isCovered = service.spreadsExternalTraffic(loadBalancerClass: options.loadBalancerClass)
        service = .init(metadata: service.metadata.identity)
        if isCovered { service.spec = .init() }
      }
  }

  /// The services that must run alongside the reconciler.
  var services: [any ServiceLifecycle.Service] {
    [recorder, speakerStates, nodes, endpointSlices] + (loadBalancers.map { [$0] } ?? [])
  }

  var watches: [Watch<Void>] {
    [
      .changes(of: speakerStates) { $0.old?.status != $0.new?.status },
      .changes(of: nodes) { $0.old == nil || $0.new == nil },
      // Endpoint changes are irrelevant while all nodes are healthy.
      .changes(of: endpointSlices) { _ in
        self.state.withLock { !$0.decision.suspectedNodes.isEmpty }
      },
    ]
  }

  func waitUntilReady() { _ = startVoteIfReadable() }

  /// Returns whether the reports and the endpoints can be read. If they cannot, the vote starts over later, because
  /// the age of the reports that arrive with the next list is unknown.
  private func startVoteIfReadable() -> Bool {
    let isReadable =
      speakerStates.store.availability == .listed && endpointSlices.store.availability == .listed
    state.withLock { state in
      state.vote = isReadable ? state.vote ?? DeadNodeVote(deadNodeReports, now: time.now) : nil
    }
    return isReadable
  }

  /// The nodes that each speaker considers dead, keyed by the speaker's node. A report counts only if that Node
  /// exists, so reports for invented nodes add no votes. A speaker whose report or Node is unreadable abstains,
  /// because leaving it out would lower the majority.
  private var deadNodeReports: [String: Set<String>] {
    let undecodable = speakerStates.store.undecodableObjects.map {
      ConfigurationState(metadata: $0.metadata)
    }
    var reports: [String: Set<String>] = [:]
    for state in undecodable + speakerStates.store.list().partial {
      guard let node = state.speakerNode else { continue }
      switch nodes.store.lookup(NamespacedName(name: node)) {
      case .present: reports[node] = Set(state.status?.extensions?.deadNodes ?? [])
      case .unknown: reports[node] = []
      case .absent: break
      }
    }
    return reports
  }

  /// The EndpointSlices of the namespaces in which all of them can be decoded. In another namespace, a Pod could be the
  /// last endpoint of a Service without our knowledge.
  private var reliableSlices: [EndpointSlice] {
    let incomplete = Set(endpointSlices.store.undecodableObjects.map(\.key.namespace))
    return endpointSlices.store.list().partial.filter {
      !incomplete.contains($0.namespacedName.namespace)
    }
  }

  func reconcile() async throws -> ReconcileResult {
    guard startVoteIfReadable() else { return .done }
    let reports = deadNodeReports
    let slices = reports.values.allSatisfy(\.isEmpty) ? [] : reliableSlices
    await detectLiveKubelets(slices)
    let (before, decision, candidates) = updateDecision(reports, slices)
    if decision.isWidespreadFailure, !before.isWidespreadFailure {
      logger.warning(
        "speakers report more than a third of the nodes as failed; not removing their Pods from endpoints",
        metadata: ["nodes": "\(decision.suspectedNodes.sorted().joined(separator: ","))"])
    }
    for node in decision.deadNodes { try await loadPods(on: node) }
    var (removable, deadline) = (
      state.withLock { state in candidates.filter { state.isReady($0.pod) == true } },
      decision.nextDeadline
    )
    if let loadBalancers {
      removable.removeAll { endpoint in
        !endpoint.services.contains {
          loadBalancers.store.lookup($0.namespacedName).ifPresent?.spec != nil
        }
      }
      // A UDP or SCTP session cannot return to its Pod, so it waits as long as with the bypass.
      let ends = state.withLock { $0.vote?.endsOfPatience ?? [:] }.filter { [now = time.now] in
        $0.value > now
      }
      removable.removeAll { $0.hasDatagramPort && ends[$0.pod.node] != nil }
      deadline = ([deadline].compactMap(\.self) + ends.values).min()
    }
    if !removable.isEmpty { try await markNotReady(removable) }
    return deadline.map { .requeue(after: max(.milliseconds(1), $0 - time.now)) } ?? .done
  }

  private func updateDecision(_ reports: [String: Set<String>], _ slices: [EndpointSlice]) -> (
    before: DeadNodeVote.Decision, now: DeadNodeVote.Decision, candidates: [DeadEndpoints.Endpoint]
  ) {
    let now = time.now
    return state.withLock { state in
      let before = state.decision
      guard var vote = state.vote else { return (before, before, []) }
      vote.update(reports, now: now)
      let decision = vote.decide(now: now)
      (state.vote, state.decision) = (vote, decision)
      state.podsByNode = state.podsByNode.filter { decision.deadNodes.contains($0.key) }
      guard !decision.deadNodes.isEmpty else { return (before, decision, []) }
      let endpoints = DeadEndpoints(
        slices, dead: decision.deadNodes, suspected: decision.suspectedNodes)
      return (before, decision, endpoints.removableEndpoints)
    }
  }

  // MARK: Reading Pods

  /// Reads the Pods of a dead node, once per failure.
  private func loadPods(on node: String) async throws {
    guard state.withLock({ $0.podsByNode[node] == nil }) else { return }
    let options = ListOptions(fieldSelector: "spec.nodeName=\(node)", limit: 0)
    let pods = try await client.list(Pod.self, options: options).items.filter(marking.covers)
    let readiness = Dictionary(pods.map { (PodInstance($0), $0.isReady) }) { first, _ in first }
    state.withLock { $0.podsByNode[node] = readiness }
  }

  /// Exempts the dead nodes on which a Pod has become ready again. The Pod itself must confirm its EndpointSlice.
  private func detectLiveKubelets(_ slices: [EndpointSlice]) async {
    let recovered = state.withLock { state in
      state.kubeletLiveness.update(slices, dead: state.decision.suspectedNodes)
        .filter { state.isReady($0) == false }
    }
    let samples = Dictionary(recovered.map { ($0.node, $0) }) { first, _ in first }
    for (node, sample) in samples {
      // If the request fails, the node stays dead, but its Pods are not marked a second time.
      let pod = try? await client.get(Pod.self, sample.name.name, namespace: sample.name.namespace)
      guard let pod, pod.isReady, PodInstance(pod) == sample else { continue }
      state.withLock { $0.vote?.markAlive(node, now: time.now) }
      logger.info(
        "a node is still alive although speakers reported it as failed",
        metadata: ["node": "\(node)"])
    }
  }

  // MARK: Writing

  /// Tries to mark every Pod as not ready, then throws the first error, if any.
  private func markNotReady(_ endpoints: [DeadEndpoints.Endpoint]) async throws {
    var marked: [DeadEndpoints.Endpoint] = []
    var failure: (any Error)?
    await withTaskGroup(of: (DeadEndpoints.Endpoint, Result<Bool, any Error>).self) { group in
      var remaining = endpoints[...]
      func startNextWrite() {
        guard let endpoint = remaining.popFirst() else { return }
        group.addTask {
          do {
            return (endpoint, .success(try await self.markNotReady(endpoint)))
          } catch {
            return (endpoint, .failure(error))
          }
        }
      }
      for _ in 0..<Self.maximumConcurrentWrites { startNextWrite() }
      for await (endpoint, result) in group {
        switch result {
        case .success(true): marked.append(endpoint)
        case .success(false): break
        case .failure(let error): failure = failure ?? error
        }
        startNextWrite()
      }
    }
    report(marked)
    if let failure { throw failure }
  }

  /// Marks a Pod as not ready. Returns `false` if the Pod no longer exists.
  private func markNotReady(_ endpoint: DeadEndpoints.Endpoint) async throws -> Bool {
    let pod = endpoint.pod
    let condition: JSONValue = [
      "type": "Ready", "status": "False", "lastTransitionTime": .string(time.wallClock.rfc3339),
      "reason": "NodeFailure",
      "message": .string("node \(pod.node) has failed; \(NodeFailureEvent.explanation)"),
    ]
    do {
      // The UID makes the server reject the patch if another Pod now has this name.
      _ = try await client.patch(
        Pod.resource, pod.name.name, namespace: pod.name.namespace,
        .strategicMerge([
          "metadata": ["uid": .string(pod.uid)], "status": ["conditions": [condition]],
        ]), subresource: "status", options: WriteOptions(fieldManager: "metallb-controller"))
    } catch let error as KubernetesError where error.isObjectNotFound || error.isConflict {
      return false
    }
    state.withLock { $0.podsByNode[pod.node]?[pod] = false }
    return true
  }

  /// Reports marked Pods in metrics and logs, and records one event per Service and node.
  private func report(_ endpoints: [DeadEndpoints.Endpoint]) {
    guard !endpoints.isEmpty else { return }
    metrics.deadNodePodCounter.increment(by: endpoints.count)
    for (node, endpoints) in Dictionary(grouping: endpoints, by: \.pod.node) {
      logger.notice(
        "node failed; removing its Pods from Service endpoints",
        metadata: ["node": "\(node)", "pods": "\(endpoints.count)"])
      for service in Set(endpoints.flatMap(\.services)) {
        let pods = endpoints.filter { $0.services.contains(service) }.map(\.pod.name.name)
        recorder.record(
          .warning, reason: NodeFailureEvent.reason,
          NodeFailureEvent.message(node: node, pods: pods), on: service,
          annotations: [EventAnnotation.node: node])
      }
    }
  }
}

extension KubernetesAPI.Service {
  /// Returns whether MetalLB has assigned the Service an address whose traffic can go to the Pods of all nodes.
  fileprivate func spreadsExternalTraffic(loadBalancerClass: String) -> Bool {
    spec?.type == .loadBalancer && spec?.loadBalancerClass ?? "" == loadBalancerClass
      && spec?.externalTrafficPolicy != .local
      && ServiceAnnotations(metadata).allocatedFromPool != nil
  }
}

extension ObjectMeta {
  /// The fields that an informer needs.
  fileprivate var identity: ObjectMeta {
    ObjectMeta(name: name, namespace: namespace, uid: uid, resourceVersion: resourceVersion)
  }
}

extension ConfigurationState {
  fileprivate mutating func dropUnusedFields() {
    metadata.annotations = [:]
    metadata.ownerReferences = []
    let deadNodes = status?.extensions?.deadNodes
    status = Status()
    if let deadNodes { status?.extensions = Extensions(deadNodes: deadNodes) }
  }
}

extension EndpointSlice {
  fileprivate mutating func dropUnusedFields() {
    metadata.labels = metadata.labels.filter { $0.key == Self.serviceNameLabel }
    metadata.annotations = [:]
    ports = hasDatagramPort ? ports : nil
    endpoints = endpoints?.map { endpoint in
      var kept = Endpoint(addresses: [], nodeName: endpoint.nodeName)
      kept.conditions = endpoint.conditions.map { Conditions(ready: $0.ready) }
      kept.targetRef = endpoint.targetRef
      return kept
    }
  }
}
