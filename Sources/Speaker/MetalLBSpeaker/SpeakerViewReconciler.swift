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
import Timekeeping

/// Keeps the ``SpeakerView`` up to date with the informers and gossip, and reports what cannot be announced.
///
/// When a source changes, the affected part of the view is rebuilt. If the view has changed, every Service is reconciled
/// again. While the API server is unreachable, the informers' caches and all announcements stay unchanged.
///
/// Failover depends on this reconciler, so it never performs I/O while reconciling.
actor SpeakerViewReconciler: Reconciler {
  enum Key: Hashable, Sendable {
    /// Rebuilds the configuration.
    case configuration
    /// Rebuilds the view of the nodes and of the speaker membership.
    case cluster
    /// Reports the parts of the configuration that this node cannot satisfy.
    case configurationCheck
    /// Updates the Service count metrics, and reports the Service if no node announces it.
    case deferredChecks(NamespacedName)
  }

  nonisolated let store: SpeakerViewStore
  nonisolated let informers: SpeakerInformers
  let options: SpeakerOptions
  let coordinator: AnnouncementCoordinator
  let configuration: ConfigurationTracker
  let recorder: EventRecorder
  let metrics: SpeakerMetrics
  let time: TimeSource
  let logger: Logger
  var configurationCheck: ConfigurationCheck
  var deferredCheckState = DeferredCheckState()
  private nonisolated let gossip: SpeakerGossip
  private var cluster: ClusterView?
  private var peerMetadata = PeerMetadataCache()
  /// The startup grace period, or nil until the first attempt to join the gossip cluster has finished.
  private var startupGracePeriod: StartupGracePeriod?
  private var addressesByNode: [String: [IPAddress]] = [:]
  private var nodesWithoutSpeaker: Set<String> = []
  private var formerConfigurations = FormerConfigurations()

  init(
    manager: Manager, options: SpeakerOptions, store: SpeakerViewStore,
    informers: SpeakerInformers, gossip: SpeakerGossip, coordinator: AnnouncementCoordinator,
    configurationCheck: ConfigurationCheck, recorder: EventRecorder, metrics: SpeakerMetrics
  ) {
    self.options = options
    self.store = store
    self.informers = informers
    self.gossip = gossip
    self.coordinator = coordinator
    self.configurationCheck = configurationCheck
    self.recorder = recorder
    self.metrics = metrics
    time = manager.time
    logger = manager.logger
    configuration = ConfigurationTracker(
      informers.configuration, nodes: { informers.nodes.store.values.map(\.metadata.labels) },
      bgpType: options.bgpType.rawValue, time: manager.time)
  }

  nonisolated var queue: WorkQueue<Key> { store.queue }

  nonisolated var watches: [Watch<Key>] {
    [
      // The kubelet updates its Node frequently, so ignore changes that do not affect the view.
      Watch(informers.nodes) {
        $0.old.map(NodeState.init) != $0.new.map(NodeState.init) ? .cluster : nil
      },
      // Validation uses node labels to determine whether two configuration objects select the same node.
      Watch(informers.nodes) {
        $0.old?.metadata.labels != $0.new?.metadata.labels ? .configuration : nil
      },
      Watch(waitForSync: informers.waitForSync) { [informers, gossip] enqueue in
        informers.configuration.onChange { enqueue(.configuration) }
        informers.speakerPods?.onChange { enqueue(.cluster) }
        gossip.onChange { enqueue(.cluster) }
      },
    ]
  }

  /// Builds the whole view. The informers must have completed their initial sync.
  func load() {
    _ = reconcile(.configuration)
    _ = reconcile(.cluster)
  }

  func reconcile(_ key: Key) -> ReconcileResult {
    switch key {
    case .configuration: publishView(hasChanged: loadConfiguration())
    case .cluster: publishView(hasChanged: loadCluster())
    case .configurationCheck: checkConfiguration()
    case .deferredChecks(let service): performDeferredChecks(for: service)
    }
    return .done
  }

  private func publishView(hasChanged: Bool) {
    metrics.reconcileCounter.increment()
    guard hasChanged, let configuration = configuration.current?.configuration, let cluster
    else { return }
    let view = SpeakerView(
      node: options.nodeName, configuration: configuration, cluster: cluster,
      peerMetadata: peerMetadata,
      nodeAddresses: addressesByNode, nodesWithoutSpeaker: nodesWithoutSpeaker,
      formerConfigurations: formerConfigurations)
    store.publish(view)
    coordinator.apply(view)
    for service in informers.services.store.keys { store.scheduleDeferredChecks(for: service) }
  }

  /// Reloads the configuration and reports its problems. Returns whether the configuration has changed.
  private func loadConfiguration() -> Bool {
    let labels = informers.node(named: options.nodeName)?.metadata.labels
    let previous = configuration.current?.configuration
    let update = configuration.update(for: .speaker(nodeLabels: labels ?? [:]))
    let assessment = update.assessment
    metrics.recordConfiguration(isStale: !assessment.isValid)
    store.scheduleConfigurationCheck()
    // Most problems are only logged here, because the controller emits their events once for the whole cluster.
    for problem in update.newProblems {
      // Keep this exact message, because MetalLB's documentation quotes it.
      logger.error(
        "failed to parse the configuration", metadata: [LogKey.problem: "\(problem)"])
      // The controller does not read passwords, so the speaker reports problems with Secrets.
      guard [.secretNotFound, .invalidSecret].contains(problem.error.reason) else { continue }
      recorder.record(
        .warning, reason: problem.error.reason.rawValue, "\(problem)", on: problem.object.reference)
    }
    if update.hasChanged {
      // The view of the cluster depends on the configuration.
      queue.add(.cluster)
      logger.info(
        "configuration applied",
        metadata: [LogKey.pools: "\(assessment.configuration.pools.map(\.name))"])
    }
    if update.hasPendingReports { queue.add(.configuration, after: DelayedProblems.delay) }
    let oldFormerConfigurations = formerConfigurations
    let expiry = formerConfigurations.update(
      from: previous, to: assessment.configuration, now: time.now)
    if let expiry { queue.add(.configuration, after: expiry - time.now) }
    return update.hasChanged || formerConfigurations != oldFormerConfigurations
  }

  /// Rebuilds every part of the view except the configuration. Returns whether any of them has changed.
  private func loadCluster() -> Bool {
    let nodes = informers.nodes.store.values
    let speakers = informers.speakerPods?.all
    let (old, oldPeerMetadata, oldAddresses) = (cluster, peerMetadata, addressesByNode)
    let now = time.now
    guard var view = makeClusterView(nodes: nodes, speakers: speakers, now: now) else {
      return false
    }
    view.nodeAddresses = NodeAddresses(nodes)
    // Tenures record how recently each member joined, which matters only with `ownership: Balanced`. Otherwise,
    // clear them, so that a tenure change does not trigger a new view.
    if configuration.current?.configuration.balancesOwners != true { view.tenures = [:] }
    cluster = view
    addressesByNode = Dictionary(
      nodes.map { node in
        let addresses = node.status?.addresses ?? []
        return (node.metadata.name, addresses.compactMap { IPAddress($0.address) })
      }
    ) { first, _ in first }
    gossip.setKernelProbesEnabled(view.extensions.contains(.kernelProbes))
    for deadline in [
      startupGracePeriod?.deadline, store.withMissingSpeakerTracker { $0.nextDeadline(after: now) },
    ] {
      if let deadline, now < deadline { queue.add(.cluster, after: deadline - now) }
    }
    logClusterChange(from: old, to: view)
    return applyKernelAddresses(speakers: speakers) || old != view
      || oldPeerMetadata != peerMetadata
      || oldAddresses != addressesByNode
  }

  /// Builds the cluster view from the Nodes and the speaker membership. Returns nil while this speaker is joining the
  /// gossip cluster.
  ///
  /// - Parameter speakers: All speaker Pods, or nil to assume that every Node has one.
  private func makeClusterView(
    nodes: [Node], speakers: [Pod]?, now: ContinuousClock.Instant
  ) -> ClusterView? {
    let info = Dictionary(nodes.map { ($0.metadata.name, NodeInfo($0)) }) { first, _ in first }
    let ready = SpeakerMembership.members(nodes: nodes, speakers: speakers)
    switch gossip.membership {
    case .joining: return nil
    case .useReadiness: return ClusterView(nodes: info, members: ready)
    case .members(var metadata, let absentMembers, let unreachablePeers, let partitioned):
      // Treat unreachable speakers like upstream speakers, which have no metadata.
      for name in ready where unreachablePeers.contains(name) && metadata[name] == nil {
        metadata[name] = []
      }
      // Drop partitioned nodes that are not ready. A response from a node's kernel does not prove that its speaker is
      // running or can reach the API server.
      for name in partitioned.subtracting(ready) { metadata[name] = nil }
      // If the speaker Pods are not tracked, it is unknown which speakers are running.
      let running = speakers == nil ? [] : ready
      peerMetadata.update(
        metadata, nodes: Set(info.keys), running: running, absentMembers: absentMembers)
      let aliveNonMembers = store.withMissingSpeakerTracker { missing in
        missing.update(running: running, members: metadata.keys, now: now)
        return missing.nodesConfirmedAlive(now: now)
      }
      let startup =
        self.startupGracePeriod
        ?? StartupGracePeriod(nodes: nodes, speakers: speakers ?? [], now: now)
      self.startupGracePeriod = startup
      let node = options.nodeName
      let restarting = startup.restartingSpeakers(
        among: gossip.departedMemberMetadata, members: metadata, now: now)
      metadata = startup.addingAwaitedSpeakers(to: metadata, localNode: node, now: now).merging(
        restarting
      ) { $1 }
      var view = ClusterView(
        nodes: info, metadata: metadata, cache: peerMetadata,
        absentMembers: absentMembers.union(restarting.keys), suspects: gossip.suspects)
      view.aliveNonMembers = aliveNonMembers.subtracting([node])
      view.partitionedMembers = partitioned.intersection(view.members)
      return view
    }
  }

  /// Updates the parts of the view that depend on this node's kernel. Returns whether they have changed.
  private func applyKernelAddresses(speakers: [Pod]?) -> Bool {
    let old = nodesWithoutSpeaker
    let kernel = store.kernelAddresses
    nodesWithoutSpeaker = []
    // If this node's kernel answers for every Service address, other nodes' kernels probably do too, so their replies
    // would not indicate a conflict.
    if let speakers, kernel?.repliesToARPForServices != true {
      nodesWithoutSpeaker = Set(addressesByNode.keys.filter { !peerMetadata.contains($0) })
        .subtracting(cluster?.members ?? [])
        .subtracting(speakers.filter(\.isReady).compactMap { $0.spec?.nodeName })
    }
    return old != nodesWithoutSpeaker
  }

  private func logClusterChange(from old: ClusterView?, to view: ClusterView) {
    let node = options.nodeName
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
  }
}

extension ValidatedConfiguration {
  /// Whether any advertisement sets `ownership: Balanced`.
  fileprivate var balancesOwners: Bool {
    pools.contains { $0.l2Advertisements.contains(where: \.isBalanced) }
  }
}

/// The parts of a Node that affect the view.
private struct NodeState: Equatable {
  var info: NodeInfo
  var isReady: Bool
  var addresses: [NodeAddress]?

  init(_ node: Node) {
    info = NodeInfo(node)
    isReady = node.isReady
    addresses = node.status?.addresses
  }
}
