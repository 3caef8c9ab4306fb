import Announcement
import BGP
import ControllerRuntime
import CoreMetrics
import KubernetesAPI
import KubernetesClient
import Logging
import NetworkAddresses
import NodeRules
import Timekeeping

/// Runs the `SpeakerStateMachine`: passes it the changes to objects and gossip, and performs its effects.
///
/// Every input and its effects run to completion on this actor, which keeps them in order. Failover depends on that, so
/// no effect waits for I/O. The actor runs on the event loop that receives the watches, so a change needs no other thread.
/// While the API server is unreachable, the informers' caches stay unchanged, and only gossip moves addresses.
actor CoreReconciler: Reconciler {
  enum Key: Hashable, Sendable {
    case service(NamespacedName)
    case nodes, speakerPods, members, timer
    /// Services or their EndpointSlices have become readable or unreadable.
    case serviceReadability, endpointReadability
    /// Handle the inputs that were passed to ``SpeakerCore/submit(_:)``.
    case submittedInputs
    case proxyStatus(KubeProxySyncStatus.Request)
  }

  /// The priority of everything but Services, so that a backlog of Services does not delay a failover.
  static let urgent = 1

  nonisolated var queue: WorkQueue<Key> { core.queue }
  /// The second worker lets other keys proceed while kube-proxy's state is being read.
  nonisolated let concurrency = ReconcileConcurrency(
    workers: 2, executor: EventLoopTaskExecutor.shared)
  /// The steps that ``SpeakerLifecycle`` must perform.
  nonisolated let shutdownSteps = AsyncStream.makeStream(of: SpeakerStateMachine.ShutdownStep.self)
  /// Opens once the configuration no longer keeps the speaker from being ready.
  nonisolated let configurationCompleted = Latch()

  private nonisolated let core: SpeakerCore
  private let informers: SpeakerInformers
  private let gossip: SpeakerGossip
  private let layer2: Layer2Reconciler
  private let bgp: BGPReconciler?
  private let nodeRules: NodeRulesReconciler
  private var feed: NodeRulesFeed
  private let metrics: SpeakerMetrics
  private let time: TimeSource
  private let logger: Logger
  private let fetchProxyStatus: KubeProxyClient.StatusReader
  /// The values that were last passed to the state machine, which takes only their changes.
  private var podReadiness: [String: Bool] = [:]
  private var members: [String: GossipMember] = [:]
  private var loggedMembers: Set<String>?
  /// The state of the nodes at the last of ``SpeakerCore/nodeChanges``.
  private var deadNodes: [String] = []
  private var interruptedInterfaces: [String: [SpeakerMetadata.Interface]] = [:]
  /// The Services that keep their previous endpoints because of an undecodable EndpointSlice.
  private var servicesWithAssumedEndpoints: Set<NamespacedName> = []

  init(
    manager: Manager, core: SpeakerCore, informers: SpeakerInformers, gossip: SpeakerGossip,
    layer2: Layer2Reconciler, bgp: BGPReconciler?, nodeRules: NodeRulesReconciler,
    metrics: SpeakerMetrics,
    fetchProxyStatus: @escaping KubeProxyClient.StatusReader
  ) {
    self.core = core
    self.informers = informers
    self.gossip = gossip
    self.layer2 = layer2
    self.bgp = bgp
    self.nodeRules = nodeRules
    feed = nodeRules.feed
    self.metrics = metrics
    self.fetchProxyStatus = fetchProxyStatus
    time = manager.time
    logger = manager.logger
    // A speaker that joined without metadata would be mistaken for upstream's.
    gossip.setMetadata(core.read { $0.encodedMetadata })
    gossip.possibleSplitBrains.subscribe { core.submit(.possibleSplitBrain) }
  }

  // MARK: Inputs

  /// Passes all objects and members to the state machine, and follows their changes from then on. The informers must
  /// have completed their initial sync.
  func load() {
    subscribe()
    handleSubmittedInputs()
    // Until the Pods are known, every Node counts as having a speaker.
    updateSpeakerPods()
    handle(.nodes(informers.allNodes))
    updateMembers()
    for name in informers.readableServices {
      metrics.reconcileCounter.increment()
      handle(input(for: name))
    }
    core.loaded.open()
    let unready = Set(podReadiness.filter { !$0.value }.keys)
    nodeRules.submit(
      core.read { feed.load(from: $0, unreadySpeakers: unready, objects: informers.objects) })
    perform([.nodesChanged(affectsCandidates: true)])
  }

  /// Reconciles all Services, and starts announcing.
  func start() {
    handleSubmittedInputs()
    handle(.start)
    core.started.open()
  }

  private func subscribe() {
    informers.services.onFutureChange { [queue] in queue.add(.service($0.key)) }
    informers.endpointSlices.onFutureChange { [queue, informers] change in
      for case let key? in [change.old?.service, change.new?.service]
      where informers.services.store.lookup(key).ifPresent != nil {
        queue.add(.service(key))
      }
    }
    informers.nodes.onFutureChange { [queue] change in
      // The kubelet updates its Node frequently, so ignore changes that affect no decision.
      guard change.old.map({ NodeState($0) }) != change.new.map({ NodeState($0) }) else { return }
      queue.add(.nodes, priority: Self.urgent)
    }
    informers.services.onReadabilityChange { [queue] in queue.add(.serviceReadability) }
    informers.endpointSlices.onReadabilityChange { [queue] in queue.add(.endpointReadability) }
    informers.nodes.onReadabilityChange { [queue] in queue.add(.nodes, priority: Self.urgent) }
    informers.speakerPods?.onChange { [queue] in queue.add(.speakerPods, priority: Self.urgent) }
    gossip.onChange { [queue] in queue.add(.members, priority: Self.urgent) }
  }

  func reconcile(_ key: Key) async -> ReconcileResult {
    metrics.reconcileCounter.increment()
    switch key {
    case .service(let name): updateService(name)
    case .nodes: handle(.nodes(informers.allNodes))
    case .speakerPods:
      updateSpeakerPods()
      // Without permission to read Pods, this speaker cannot find the other speakers.
      updateMembers()
    case .members: updateMembers()
    case .serviceReadability:
      // An unknown Service can turn out to be deleted.
      layer2.statusWriter.scheduleExistingObjects()
      bgp?.serviceStatusWriter.scheduleExistingObjects()
    case .endpointReadability:
      let assumed = exchange(&servicesWithAssumedEndpoints, with: [])
      for name in assumed.union(informers.servicesWithUnknownEndpoints) { updateService(name) }
    case .timer: handle(.timer)
    case .submittedInputs: handleSubmittedInputs()
    case .proxyStatus(let request):
      let status = await fetchProxyStatus(request)
      handle(.proxyStatus(status, wallTime: .microseconds(time.wallClock.microseconds)))
    }
    return .done
  }

  /// Returns the current state of a Service as an input for the state machine.
  private func input(for key: NamespacedName) -> SpeakerCore.Input {
    let endpoints = informers.endpoints(of: key) {
      servicesWithAssumedEndpoints.insert(key)
      return core.snapshot(of: key).endpoints
    }
    // The store keeps the last valid version, so a Service that the state machine has is either present or deleted.
    return .service(key, informers.services.store.lookup(key).ifPresent?.info, endpoints)
  }

  private func updateService(_ name: NamespacedName) {
    // Another Service of a shared address can lose or gain its announcers without any change on this node.
    let before = core.read { $0.servicesRanked(with: name) }
    handle(input(for: name))
    for key in Set([name] + before + core.read { $0.servicesRanked(with: name) }) {
      core.serviceChanges.send(key)
    }
  }

  private func updateSpeakerPods() {
    guard let pods = informers.speakerPods?.all else { return handle(.speakerPods(nil)) }
    let states = pods.compactMap { pod in
      pod.spec?.nodeName.map { ($0, pod.isReady && pod.metadata.deletionTimestamp == nil) }
    }
    handle(.speakerPods(podReadiness.replace(with: Dictionary(states) { $0 || $1 })))
  }

  private func updateMembers() {
    let current = gossip.members
    let changes = members.replace(with: current ?? [:])
    handle(.members(current == nil ? nil : changes))
  }

  func handleSubmittedInputs() {
    for input in core.takeSubmittedInputs() { handle(input) }
  }

  private func handle(_ input: SpeakerCore.Input) {
    core.apply(input) { effects in
      perform(effects)
      nodeRules.submit(
        core.read {
          feed.inputs(after: input, effects: effects, in: $0, objects: informers.objects)
        })
    }
  }

  // MARK: Effects

  /// Reporting a change takes several times as long as making it, so logs, events and metrics wait until all addresses
  /// and routes have changed.
  private func perform(_ effects: [SpeakerStateMachine.Effect]) {
    for effect in effects where !effect.isReport { perform(effect) }
    for effect in effects where effect.isReport { perform(effect) }
  }

  private func perform(_ effect: SpeakerStateMachine.Effect) {
    switch effect {
    case .layer2(let command): layer2.backend.perform(command)
    case .setPeers(let peers): layer2.backend.setPeers(peers)
    case .probe(let probe): layer2.queue.add(.probe(probe))
    case .setRoutes(let service, let routes):
      bgp?.backend.setRoutes(routes, of: RouteSource(service))
    case .completeInitialRoutes: bgp?.completeInitialRoutes()
    case .acceptPartialRoutes(let sources):
      logger.warning(
        "not ready, because announcements may depend on invalid or unreadable configuration",
        metadata: [LogKey.problem: "\(sources)"])
      bgp?.acceptPartialRoutes()
    case .configurationCompleted: configurationCompleted.open()
    case .missingConfigurationChanged(let service):
      layer2.statusWriter.schedule(service)
      core.serviceChanges.send(service)
    case .publish(let metadata): gossip.setMetadata(metadata)
    case .setFailureDetection(let detection): gossip.setFailureDetection(detection)
    case .readProxyStatus(let request): queue.add(.proxyStatus(request), priority: Self.urgent)
    case .wake(let deadline):
      queue.add(.timer, after: max(.zero, deadline - time.now), priority: Self.urgent)
    case .nodesChanged(let affectsCandidates): publishNodes(affectsCandidates: affectsCandidates)
    case .poolsChanged: configureBackends()
    case .shutdown(let step): shutdownSteps.continuation.yield(step)
    case .layer2Changed(let service, let change):
      layer2.record(change, of: service)
      publishChange(of: service, from: change.previousAddresses, to: change.addresses)
    case .bgpChanged(let service, let change):
      bgp?.record(change, of: service)
      publishChange(of: service, from: change.previousAddresses, to: change.addresses)
    case .updateStatus(let service): layer2.statusWriter.schedule(service)
    case .nodeFailed(let name):
      layer2.events.recordNodeNotServing(name, informers.node(named: name))
    case .conflict(let event, let services):
      layer2.events.record(event, on: services)
      for service in services { core.serviceChanges.send(service) }
    case .addressReleased(let address):
      layer2.backend.removeCounters(of: address)
      layer2.events.addressCounters.remove(address)
    case .interfacesOmitted: layer2.events.logOmittedInterfaces()
    case .shutdownBegan(let reason, let transferCount):
      logger.info("shutting down", metadata: [LogKey.reason: "\(reason)"])
      if transferCount > 0 { layer2.events.logTransfer(addressCount: transferCount) }
    case .stopped(let announced):
      layer2.events.recordShutdown(
        withdrawing: announced, isLastSpeaker: !core.read { $0.hasOtherMembers })
    }
  }

  private func publishChange(of service: NamespacedName, from old: [IPAddress], to new: [IPAddress])
  {
    if old.isEmpty != new.isEmpty { core.recordAnnouncementChange() }
    core.serviceChanges.send(service)
  }

  private func configureBackends() {
    layer2.backend.setNamedInterfaces(core.read { $0.configuration.namedInterfaces })
    if let view = core.view { bgp?.updatePeers(from: view) }
  }

  private func publishNodes(affectsCandidates: Bool) {
    if affectsCandidates { configureBackends() }
    guard let view = core.view else { return }
    if affectsCandidates { logMembers(of: view) }
    // Most changes only concern connection handover. A link can also fail or recover without affecting any election.
    let (dead, interrupted) = core.read { ($0.deadNodes, $0.interruptedInterfaces) }
    let affectsServices =
      exchange(&interruptedInterfaces, with: interrupted) != interrupted || affectsCandidates
    if exchange(&deadNodes, with: dead) != dead || affectsServices {
      core.nodeChanges.send(affectsServices)
    }
  }

  private func logMembers(of view: SpeakerView) {
    let members = view.cluster.members
    let old = exchange(&loggedMembers, with: members)
    guard old != members else { return }
    if view.cluster.nodes[view.node] == nil, old?.contains(view.node) != false {
      logger.warning(
        "no Node resource matches this speaker's node name; not announcing any addresses",
        metadata: [LogKey.node: "\(view.node)"])
    }
    logger.info(
      "speaker membership changed",
      metadata: [
        LogKey.count: "\(members.count)",
        LogKey.joined: "\(members.subtracting(old ?? []).sorted())",
        LogKey.left: "\((old ?? []).subtracting(members).sorted())",
      ])
  }
}

extension Dictionary where Value: Equatable {
  /// Replaces the contents, and returns the entries that have changed. A removed entry has the value nil.
  fileprivate mutating func replace(with new: Self) -> [Key: Value?] {
    var changes: [Key: Value?] = new.filter { self[$0.key] != $0.value }
    for key in keys where new[key] == nil { changes[key] = .some(nil) }
    self = new
    return changes
  }
}
