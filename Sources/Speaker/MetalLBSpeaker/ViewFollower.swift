import Announcement
import ClusterConfiguration
import ConfigurationWatch
import ControllerRuntime
import CoreMetrics
import KubernetesAPI
import KubernetesClient
import Layer2Transport
import Logging
import MetalLBAPI
import NetworkAddresses
import Synchronization
import Timekeeping

/// Keeps the ``SpeakerView`` up to date with the stores and gossip.
///
/// When a source changes, the affected part of the view is rebuilt, one part at a time. If the view has changed, every
/// Service is reconciled again. While the API server is unreachable, the stores and all announcements stay unchanged.
final class ViewFollower: Sendable {
  enum Part: Hashable, Sendable {
    case configuration
    case cluster
  }

  private struct State {
    var cluster: ClusterView?
    var memory = PeerMemory()
    var lost = LostSpeakers()
    /// Nil until the first join attempt has finished.
    var startup: StartupWait?
    var addresses: [String: [IPAddress]] = [:]
    var nodesWithoutSpeaker: Set<String> = []
    var configuredAddresses: Set<IPAddress>?
    /// The latest addresses from the kernel, which the next rebuild of the view applies.
    var kernel: KernelAddresses?

    /// Updates the parts of the view that depend on this node's kernel. Returns whether they have changed.
    ///
    /// - Parameter speakers: All speaker Pods, or nil to assume that every Node has one.
    mutating func applyKernel(speakers: [Pod]?) -> Bool {
      let old = (nodesWithoutSpeaker, configuredAddresses)
      configuredAddresses = kernel?.configured
      nodesWithoutSpeaker = []
      // If this kernel replies for every Service, the kernels of other nodes probably do, too.
      if let speakers, kernel?.repliesForServices != true {
        nodesWithoutSpeaker = Set(addresses.keys.filter { !memory.contains($0) })
          .subtracting(cluster?.members ?? [])
          .subtracting(speakers.filter(\.isReady).compactMap { $0.spec?.nodeName })
      }
      return old != (nodesWithoutSpeaker, configuredAddresses)
    }
  }

  let queue: WorkQueue<Part>
  private let configuration: ConfigurationFollower
  private let informers: SpeakerInformers
  private let gossip: SpeakerGossip
  private let node: String
  private let recorder: EventRecorder
  private let metrics: SpeakerMetrics
  private let time: TimeSource
  private let logger: Logger
  /// Receives every assessment of the configuration.
  private let check: ConfigurationCheck
  private let state = Mutex(State())

  init(
    informers: SpeakerInformers, gossip: SpeakerGossip, check: ConfigurationCheck, node: String,
    bgpType: String, recorder: EventRecorder, metrics: SpeakerMetrics, time: TimeSource,
    logger: Logger
  ) {
    configuration = ConfigurationFollower(
      informers.configuration, nodes: { informers.nodes.store.values.map(\.metadata.labels) },
      bgpType: bgpType, time: time)
    self.informers = informers
    self.gossip = gossip
    self.node = node
    self.recorder = recorder
    self.metrics = metrics
    self.time = time
    self.logger = logger
    self.check = check
    queue = WorkQueue(time: time)
    informers.configuration.onChange { [queue] in queue.add(.configuration) }
    informers.nodes.onChange { [queue] change in
      // The kubelet updates its Node all the time, so most changes do not matter.
      if change.old.map(NodeState.init) != change.new.map(NodeState.init) { queue.add(.cluster) }
      // Labels decide whether two objects select the same node.
      if change.old?.metadata.labels != change.new?.metadata.labels { queue.add(.configuration) }
    }
    informers.speakers?.onChange { [queue] in queue.add(.cluster) }
    gossip.onChange { [queue] in queue.add(.cluster) }
  }

  /// Nil before ``load(tell:)``.
  var current: SpeakerView? {
    guard let configuration = configuration.current?.configuration else { return nil }
    return state.withLock { state in
      guard let cluster = state.cluster else { return nil }
      return SpeakerView(
        node: node, configuration: configuration, cluster: cluster, memory: state.memory,
        addresses: state.addresses, nodesWithoutSpeaker: state.nodesWithoutSpeaker,
        configuredAddresses: state.configuredAddresses)
    }
  }

  /// Records the addresses of this node's kernel.
  func update(_ kernel: KernelAddresses) {
    state.withLock { $0.kernel = kernel }
    queue.add(.cluster)
  }

  /// Records that a speaker has written a status object.
  ///
  /// - Parameter label: The value of the object's node label.
  func noteWrite(by label: String) {
    let now = time.now
    let isNews = state.withLock { state in
      state.lost.noteWrite(by: { StatusLabel.value(ofNode: $0) == label }, now: now)
    }
    if isNews { queue.add(.cluster) }
  }

  /// Builds both parts from the stores, which must be in sync.
  func load(tell: (SpeakerView) -> Void) {
    _ = reconcile(.configuration, tell: tell)
    _ = reconcile(.cluster, tell: tell)
  }

  /// Rebuilds one part of the view.
  ///
  /// - Parameter tell: Called with the view if it has changed.
  func reconcile(_ part: Part, tell: (SpeakerView) -> Void) -> ReconcileResult {
    metrics.updates.increment()
    let (isNew, isWaiting) =
      switch part {
      case .configuration: loadConfiguration()
      case .cluster: (loadCluster(), false)
      }
    if isNew, let view = current { tell(view) }
    return isWaiting ? .requeue(after: DelayedProblems.delay) : .done
  }

  private func loadConfiguration() -> (isNew: Bool, isWaiting: Bool) {
    let labels = informers.nodes.store[NamespacedName(namespace: "", name: node)]?.metadata.labels
    let step = configuration.step(for: .speaker(nodeLabels: labels ?? [:]))
    let assessment = step.assessment
    metrics.configured(isStale: !assessment.isValid)
    check.note(assessment)
    // The controller reports them in events, once for all nodes.
    for problem in step.problems {
      // The documentation of MetalLB mentions this text.
      logger.error(
        "failed to parse the configuration", metadata: [LogKey.problem: "\(problem)"])
      // The controller does not read passwords, so the speaker reports problems with Secrets.
      guard [.secretNotFound, .invalidSecret].contains(problem.fault.reason) else { continue }
      recorder.record(
        .warning, reason: problem.fault.reason.rawValue, "\(problem)", on: problem.object.reference)
    }
    if step.isNew {
      // The view of the cluster depends on the configuration.
      queue.add(.cluster)
      logger.info(
        "configuration applied",
        metadata: [LogKey.pools: "\(assessment.configuration.pools.map(\.name))"])
    }
    return (step.isNew, step.isWaiting)
  }

  private func loadCluster() -> Bool {
    let nodes = informers.nodes.store.values
    let facts = Dictionary(nodes.map { ($0.metadata.name, NodeFacts($0)) }) { first, _ in first }
    let knowledge = gossip.knowledge
    if case .joining = knowledge { return false }
    let (suspects, departures) = (gossip.suspects, gossip.earlierDepartures)
    let speakers = informers.speakers?.all
    let addresses = Dictionary(
      nodes.map { node in
        let addresses = node.status?.addresses ?? []
        return (node.metadata.name, addresses.compactMap { IPAddress($0.address) })
      }
    ) { first, _ in first }
    let nodeAddresses = NodeAddresses(nodes)
    let balancesOwners = configuration.current?.configuration.balancesOwners ?? false
    let now = time.now
    let (old, view, isNew, nextProof) = state.withLock { state in
      var view: ClusterView
      let (oldView, oldMemory, oldAddresses) = (state.cluster, state.memory, state.addresses)
      switch knowledge {
      case .joining, .useReadiness:
        view = ClusterView(
          nodes: facts, members: SpeakerMembership.members(nodes: nodes, speakers: speakers))
      case .members(var metadata, let absentees, let outOfReach, let partitioned):
        // Treat unreachable speakers like upstream speakers, which have no metadata.
        let running = SpeakerMembership.members(nodes: nodes, speakers: speakers)
        for name in running
        where outOfReach.contains(name) && metadata[name] == nil {
          metadata[name] = []
        }
        // A kernel that responds does not prove that the speaker runs or that the node still reaches the API server.
        for name in partitioned.subtracting(running) { metadata[name] = nil }
        // Without the Pods, the running speakers are unknown.
        state.memory.note(
          metadata, nodes: Set(facts.keys), running: speakers == nil ? [] : running,
          absentees: absentees)
        state.lost.note(running: speakers == nil ? [] : running, members: metadata.keys, now: now)
        let startup = state.startup ?? StartupWait(nodes: nodes, speakers: speakers ?? [], now: now)
        state.startup = startup
        let restarting = startup.restarting(among: departures, members: metadata, now: now)
        metadata = startup.members(metadata, own: node, now: now).merging(restarting) { $1 }
        view = ClusterView(
          nodes: facts, metadata: metadata, memory: state.memory,
          absentees: absentees.union(restarting.keys), suspects: suspects)
        view.cutOff = state.lost.proven(now: now).subtracting([node])
        view.partitioned = partitioned.intersection(view.members)
      }
      view.nodeAddresses = nodeAddresses
      // Without `ownership: Balanced`, tenures have no effect and must not trigger a new view.
      if !balancesOwners { view.tenures = [:] }
      (state.cluster, state.addresses) = (view, addresses)
      let isNew =
        state.applyKernel(speakers: speakers) || oldView != view || oldMemory != state.memory
        || oldAddresses != addresses
      return (oldView, view, isNew, state.lost.next(after: now))
    }
    gossip.watchNodes(view.extensions.contains(.nodeQuestions))
    if let end = state.withLock({ $0.startup?.end }), now < end {
      queue.add(.cluster, after: end - now)
    }
    if let nextProof { queue.add(.cluster, after: nextProof - now) }
    if view.nodes[node] == nil, old == nil || old?.nodes[node] != nil {
      logger.warning(
        "no Node resource matches this speaker's node name; not announcing any addresses",
        metadata: [LogKey.node: "\(node)"])
    }
    let before = old?.members ?? []
    if old == nil || before != view.members {
      logger.info(
        "speaker membership changed",
        metadata: [
          LogKey.count: "\(view.members.count)",
          LogKey.joined: "\(view.members.subtracting(before).sorted())",
          LogKey.left: "\(before.subtracting(view.members).sorted())",
        ])
    }
    return isNew
  }
}

extension ValidatedConfiguration {
  /// Whether any advertisement sets `ownership: Balanced`.
  fileprivate var balancesOwners: Bool {
    pools.contains { $0.l2Advertisements.contains(where: \.isBalanced) }
  }
}

/// The parts of a Node that change the view.
private struct NodeState: Equatable {
  var facts: NodeFacts
  var isReady: Bool
  var addresses: [NodeAddress]?

  init(_ node: Node) {
    facts = NodeFacts(node)
    isReady = node.isReady
    addresses = node.status?.addresses
  }
}
