import Announcement
import ControllerRuntime
import CoreMetrics
import KubernetesAPI
import Logging
import Synchronization
import Timekeeping

/// Runs the `SpeakerStateMachine`: passes it the changes to objects and gossip, and publishes its effects.
///
/// Failover depends on this type, so it never waits for I/O. While the API server is unreachable, the informers' caches
/// stay unchanged, and only gossip and probes move addresses.
final class SpeakerCore: Reconciler {
  typealias Input = SpeakerStateMachine.Input

  enum Key: Hashable, Sendable {
    case service(NamespacedName)
    case nodes, speakerPods, members, timer
    /// Handle the inputs that were passed to ``submit(_:)``.
    case submittedInputs
    case proxyStatus
  }

  /// The values that were last passed to the state machine, which takes only their changes.
  private struct Sources {
    var pods: [String: Bool] = [:]
    var members: [String: GossipMember] = [:]
  }

  /// Runs updates one at a time. A task that waits for its turn is suspended, whereas waiting for a lock would take one of
  /// the few threads from all other tasks.
  private actor Turns {
    func take(_ body: @Sendable () -> Void) { body() }
  }

  /// The priority of everything but Services, so that a backlog of Services does not delay a failover.
  private static let urgent = 1

  let queue: WorkQueue<Key>
  /// The second worker lets other keys proceed while kube-proxy's state is being read.
  let concurrency = ReconcileConcurrency(workers: 2)
  /// The effects, in order, for subscribers that announce or withdraw. A subscriber must not block or call `handle(_:)`.
  let effects = EventSource<SpeakerStateMachine.Effect>()
  /// The same effects, once all effects of an input have been performed. Reporting a change takes several times as long
  /// as making it, so logs, events and metrics must not come between two addresses.
  let performedEffects = EventSource<SpeakerStateMachine.Effect>()
  /// Fires when a Service, its endpoints or a decision about it has changed.
  let serviceChanges = EventSource<NamespacedName>()
  /// Fire this when a component's configuration problems or warnings have changed.
  let configurationChecks = EventSource<Void>()

  private let node: String
  private let informers: SpeakerInformers
  private let gossip: SpeakerGossip
  private let metrics: SpeakerMetrics
  private let time: TimeSource
  private let logger: Logger
  private let fetchProxyStatus: @Sendable () async -> KubeProxySyncStatus?
  private let loaded = Latch()
  private let started = Latch()
  /// Held while an input is handled and its effects are published, which keeps the effects in order.
  private let serializer = Mutex(())
  private let turns = Turns()
  /// Whether ``load()`` has begun. It reads every Service, so earlier changes need not be queued.
  private let tracksServices = Atomic(false)
  private let isHandlingInput = Atomic(false)
  private let machine: Mutex<SpeakerStateMachine>
  private let sources = Mutex(Sources())
  private let submittedInputs = Mutex<[Input]>([])
  private let burst = Mutex(AnnouncementBurst())
  private let loggedMembers = Mutex<Set<String>?>(nil)

  init(
    manager: Manager, options: SpeakerOptions, informers: SpeakerInformers, gossip: SpeakerGossip,
    metrics: SpeakerMetrics, fetchProxyStatus: @escaping @Sendable () async -> KubeProxySyncStatus?
  ) {
    self.informers = informers
    self.gossip = gossip
    self.metrics = metrics
    self.fetchProxyStatus = fetchProxyStatus
    (node, queue, time, logger) = (
      options.nodeName, manager.makeQueue(), manager.time, manager.logger
    )
    var settings = SpeakerStateMachine.Settings(
      policy: Layer2Policy(
        node: options.nodeName, ignoresExclusionLabel: options.ignoresExclusionLabel,
        refreshInterval: options.gratuitousARPInterval))
    settings.loadBalancerClass = options.handledClass
    settings.gossipAddress = options.gossip?.bindAddress
    // Custom tuning implies that the user wants slower failure detection, which kernel probes would override.
    settings.usesGracefulRestart =
      options.gossip.map { $0.usesKernelProbes && !$0.hasTuningFile } ?? false
    machine = Mutex(SpeakerStateMachine(settings))

    informers.services.onChange { [self] in enqueue($0.key) }
    informers.endpointSlices.onChange { [self] change in
      for case let key? in [change.old?.service, change.new?.service]
      where informers.services.store[key] != nil {
        enqueue(key)
      }
    }
    informers.nodes.onChange { [queue] change in
      // The kubelet updates its Node frequently, so ignore changes that affect no decision.
      guard change.old.map({ NodeState($0) }) != change.new.map({ NodeState($0) }) else { return }
      queue.add(.nodes, priority: Self.urgent)
    }
    informers.speakerPods?.onChange { [queue] in queue.add(.speakerPods, priority: Self.urgent) }
    gossip.onChange { [queue] in queue.add(.members, priority: Self.urgent) }
    gossip.possibleSplitBrains.subscribe { [self] in submit(.possibleSplitBrain) }
  }

  private func enqueue(_ service: NamespacedName) {
    if tracksServices.load(ordering: .sequentiallyConsistent) { queue.add(.service(service)) }
  }

  // MARK: Reading

  /// Calls `body` with the state machine. `body` must not use this object.
  func read<Value: Sendable>(_ body: (borrowing SpeakerStateMachine) -> Value) -> Value {
    machine.withLock { body($0) }
  }

  /// The configuration and the nodes, or nil until ``load()`` has finished.
  var view: SpeakerView? {
    guard loaded.isOpen else { return nil }
    return read { SpeakerView(node: node, configuration: $0.configuration, cluster: $0.cluster) }
  }

  func snapshot(of service: NamespacedName) -> ServiceSnapshot { read { $0.snapshot(of: service) } }

  /// Returns whether this node announces a Service over any protocol.
  func isAnnounced(_ service: NamespacedName) -> Bool { read { $0.isAnnounced(service) } }

  /// Whether every Service in the initial list has been reconciled.
  var hasSynced: Bool { started.isOpen }

  /// Returns once ``hasSynced`` is true. Throws `CancellationError`.
  func waitForInitialSync() async throws { try await started.wait() }

  /// Whether decisions are being made or are about to be made.
  var isBusy: Bool { isHandlingInput.load(ordering: .relaxed) || hasSynced && queue.count > 0 }

  /// Whether to defer backlogged status writes and events because announcements are changing.
  var shouldPauseBacklogs: Bool { burst.withLock { $0.shouldPauseBacklogs(now: time.now) } }

  /// Calls the handler when the state of nodes has changed. Its argument tells whether the change, or a change to the
  /// configuration, can affect all Services.
  func onNodesChange(_ handler: @escaping @Sendable (Bool) -> Void) {
    performedEffects.subscribe { [loaded] in
      if case .nodesChanged(let affectsCandidates) = $0, loaded.isOpen {
        handler(affectsCandidates)
      }
    }
  }

  // MARK: Inputs

  /// Handles an input, and returns once its effects have been published.
  func handle(_ input: Input) { handle { input } }

  /// Queues an input without blocking. It is handled after ``load()``.
  func submit(_ input: Input) {
    submittedInputs.withLock { $0.append(input) }
    queue.add(.submittedInputs, priority: Self.urgent)
  }

  /// Passes all objects and members to the state machine. The informers must have completed their initial sync.
  func load() {
    tracksServices.store(true, ordering: .sequentiallyConsistent)
    // Until the Pods are known, every Node counts as having a speaker.
    for key in [.speakerPods, .nodes, .members] + informers.services.store.keys.map(Key.service) {
      update(key)
    }
    loaded.open()
    serializer.withLock { _ in publish([.nodesChanged(affectsCandidates: true)]) }
  }

  /// Reconciles all Services, and starts announcing.
  func start() async {
    await turns.take {
      update(.submittedInputs)
      handle(.start)
    }
    started.open()
  }

  func waitUntilReady() async throws { try await loaded.wait() }

  func reconcile(_ key: Key) async -> ReconcileResult {
    guard key == .proxyStatus else {
      await turns.take { update(key) }
      return .done
    }
    let status = await fetchProxyStatus()
    handle(.proxyStatus(status, wallTime: .microseconds(time.wallClock.microseconds)))
    return .done
  }

  private func update(_ key: Key) {
    metrics.reconcileCounter.increment()
    switch key {
    case .service(let name):
      // Another Service of a shared address can lose or gain its announcers without any change on this node.
      let before = read { $0.servicesRanked(with: name) }
      handle { informers.input(for: name) }
      guard loaded.isOpen else { return }
      for key in Set([name] + before + read { $0.servicesRanked(with: name) }) {
        serviceChanges.send(key)
      }
    case .nodes: handle { .nodes(informers.nodes.store.values) }
    case .speakerPods:
      handle {
        let pods = informers.speakerPods?.all.map { pods in
          let states = pods.compactMap { pod in
            pod.spec?.nodeName.map { ($0, pod.isReady && pod.metadata.deletionTimestamp == nil) }
          }
          return Dictionary(states) { $0 || $1 }
        }
        return .speakerPods(pods.map { pods in sources.withLock { $0.pods.replace(with: pods) } })
      }
      // Without permission to read Pods, this speaker cannot find the other speakers.
      queue.add(.members, priority: Self.urgent)
    case .members:
      handle {
        let members = gossip.members
        let changes = sources.withLock { $0.members.replace(with: members ?? [:]) }
        return .members(members == nil ? nil : changes)
      }
    case .timer: handle(.timer)
    case .submittedInputs:
      serializer.withLock { _ in
        for input in submittedInputs.withLock({ exchange(&$0, with: []) }) { apply(input) }
      }
    case .proxyStatus: break
    }
  }

  /// Creates the input under the lock, so that an older value cannot overtake a newer one.
  private func handle(_ makeInput: () -> Input) { serializer.withLock { _ in apply(makeInput()) } }

  private func apply(_ input: Input) {
    isHandlingInput.store(true, ordering: .relaxed)
    defer { isHandlingInput.store(false, ordering: .relaxed) }
    let now = time.now
    publish(machine.withLock { $0.handle(input, now: now) })
  }

  // MARK: Effects

  private func publish(_ batch: [SpeakerStateMachine.Effect]) {
    batch.forEach(perform)
    batch.forEach(report)
  }

  private func perform(_ effect: SpeakerStateMachine.Effect) {
    effects.send(effect)
    switch effect {
    case .wake(let deadline):
      queue.add(.timer, after: max(.zero, deadline - time.now), priority: Self.urgent)
    case .readProxyStatus: queue.add(.proxyStatus, priority: Self.urgent)
    case .publish(let metadata): gossip.setMetadata(metadata)
    case .setKernelProbes(let isEnabled): gossip.setKernelProbesEnabled(isEnabled)
    default: break
    }
  }

  private func report(_ effect: SpeakerStateMachine.Effect) {
    performedEffects.send(effect)
    switch effect {
    case .layer2Changed(let name, let change):
      recordChange(of: name, toggles: change.addresses.isEmpty != change.previousAddresses.isEmpty)
    case .bgpChanged(let name, let change):
      recordChange(of: name, toggles: change.addresses.isEmpty != change.previousAddresses.isEmpty)
    case .nodesChanged(affectsCandidates: true): logMembers()
    default: break
    }
  }

  private func recordChange(of service: NamespacedName, toggles: Bool) {
    if toggles, hasSynced { burst.withLock { $0.recordChange(now: time.now) } }
    serviceChanges.send(service)
  }

  private func logMembers() {
    guard let cluster = view?.cluster, case let members = cluster.members,
      case let old = loggedMembers.withLock({ exchange(&$0, with: members) }), old != members
    else { return }
    if cluster.nodes[node] == nil, old?.contains(node) != false {
      logger.warning(
        "no Node resource matches this speaker's node name; not announcing any addresses",
        metadata: [LogKey.node: "\(node)"])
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
