import Announcement
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import LinuxNetwork
import Logging
import MetalLBAPI
import NIOCore
import NetworkAddresses
import NodeRules
import ServiceLifecycle
import Synchronization
import Timekeeping

/// Runs the `NodeRulesStateMachine`: passes it its inputs, performs its effects, and passes it their results.
actor NodeRulesReconciler: Reconciler {
  typealias Input = NodeRulesStateMachine.Input
  typealias Effect = NodeRulesStateMachine.Effect

  enum Key: Hashable, Sendable {
    /// Handles the submitted inputs and the deadlines.
    case inputs
    /// Performs the effect with this number, which waits for I/O.
    case effect(Int)
  }

  /// Removes the rules that are no longer needed when the process exits. Add this service to the manager before the
  /// reconciler, so that the reconciler stops first.
  struct Cleanup: ServiceLifecycle.Service {
    let reconciler: NodeRulesReconciler
    let workload: WorkloadReader

    func run() async throws {
      try await gracefulShutdown()
      await reconciler.removeLeftovers(workload: workload)
    }
  }

  /// The longest time that the first announcement waits for the handover rules.
  private static let startupTimeout = Duration.seconds(1)

  nonisolated let queue: WorkQueue<Key>
  /// A slow conntrack scan, router or kube-proxy must not delay the other effects.
  nonisolated let concurrency = ReconcileConcurrency(
    workers: 8, executor: EventLoopTaskExecutor.shared)
  /// The source of the inputs that follow from the decisions of the speaker, before its first use.
  nonisolated let feed: NodeRulesFeed

  private nonisolated let settings: NodeRulesStateMachine.Settings
  private nonisolated let inbox = Mutex<[Input]>([])
  private nonisolated let isReady = Latch()
  private nonisolated let informers: SpeakerInformers
  private nonisolated let time: TimeSource
  private let kubeProxy: KubeProxyClient
  private let kernel: KernelRules
  nonisolated let reporter: NodeRulesReporter
  private let submitToSpeaker: @Sendable (SpeakerStateMachine.Input) -> Void
  private let logger: Logger
  private var machine: NodeRulesStateMachine
  private var pendingEffects: [Int: Effect] = [:]
  private var effectCount = 0

  init(
    manager: Manager, options: SpeakerOptions, inheritance: NodeRulesStateMachine.Inheritance,
    informers: SpeakerInformers, kubeProxy: KubeProxyClient, reporter: NodeRulesReporter,
    submitToSpeaker: @escaping @Sendable (SpeakerStateMachine.Input) -> Void
  ) {
    var settings = NodeRulesStateMachine.Settings(
      node: options.nodeName, features: options.nodeFeatures)
    settings.returnPaths = options.returnPaths
    self.settings = settings
    feed = NodeRulesFeed(settings, isPermitted: inheritance.isPermitted)
    self.informers = informers
    self.kubeProxy = kubeProxy
    self.reporter = reporter
    self.submitToSpeaker = submitToSpeaker
    (queue, time, logger) = (manager.makeQueue(), manager.time, manager.logger)
    kernel = KernelRules(node: options.nodeName)
    machine = NodeRulesStateMachine(settings, inheriting: inheritance)
  }

  // MARK: Inputs

  /// Queues inputs without blocking.
  nonisolated func submit(_ inputs: [Input]) {
    guard let delay = inputs.lazy.map(\.toleratedDelay).min() else { return }
    inbox.withLock { $0 += inputs }
    queue.add(.inputs, after: delay)
  }

  /// Waits briefly for the rules that forward the connections of other nodes.
  nonisolated func waitForHandover() async throws {
    _ = try await time.withTimeout(Self.startupTimeout) { [isReady] in try await isReady.wait() }
  }

  nonisolated func isLongRunning(_ key: Key) -> Bool { informers.isClusterLarge }

  func reconcile(_ key: Key) async throws -> ReconcileResult {
    switch key {
    case .inputs: handle([])
    case .effect(let number):
      if let effect = pendingEffects.removeValue(forKey: number) {
        handle(try await perform(effect))
      }
    }
    return .done
  }

  private func handle(_ inputs: [Input]) {
    let now = time.now
    for effect in machine.handle(inbox.withLock { exchange(&$0, with: []) } + inputs, now: now) {
      switch effect {
      case .speaker(let input): submitToSpeaker(input)
      case .ready: isReady.open()
      case .statusChanged(let feature, let status): reporter.report(status, of: feature)
      case .warningsChanged(let warnings): reporter.report(warnings)
      case .failoverChanged(let report): reporter.report(report)
      case .bypassChanged(let nodes, let count): reporter.reportBypass(of: nodes, portCount: count)
      case .setRules, .restartFlows, .readDataPlane, .readInterfaces, .checkPaths, .scanConnections,
        .probePods:
        effectCount += 1
        pendingEffects[effectCount] = effect
        queue.add(.effect(effectCount))
      }
    }
    if let deadline = machine.nextDeadline { queue.add(.inputs, after: deadline - now) }
  }

  // MARK: Effects

  /// Performs an effect that waits for I/O, and returns the replies. Throws only if the task is canceled.
  private func perform(_ effect: Effect) async throws -> [Input] {
    switch effect {
    case .setRules(let feature, let rules): return await set(rules, of: feature)
    case .restartFlows(let feature, let flows):
      let result: Void? = await blocking("delete conntrack entries") {
        try KernelRules.restart(flows)
      }
      return [.flowsRestarted(feature, hasSucceeded: result != nil)]
    case .readDataPlane(let timeout): return [.dataPlane(await readDataPlane(timeout: timeout))]
    case .readInterfaces:
      return [.interfaces(await blocking("list the interfaces") { try NodeInterface.all() } ?? [])]
    case .checkPaths(let probes):
      let replies = await blocking("check the paths to other nodes") { () -> [Input] in
        for probe in probes.sent { probe.send() }
        let counts = try HandoverTables.probeCounts(to: probes.destinations, NetfilterSocket())
        return [.interfaces(try NodeInterface.all()), .pathProbeCounts(counts)]
      }
      return replies ?? [.pathProbeCounts([:])]
    case .scanConnections(let scan):
      let result = await blocking("read the conntrack table") { try scan.run() }
      if let result { reporter.report(openConnections: result.counts.values.reduce(0, +)) }
      return [.connections(result)]
    case .probePods(let probes): return [.podProbeResults(try await run(probes))]
    case .speaker, .ready, .statusChanged, .warningsChanged, .failoverChanged, .bypassChanged:
      return []
    }
  }

  private func set(_ rules: RuleSet?, of feature: NodeFeature) async -> [Input] {
    let outcome =
      await blocking("write rules") { [kernel, now = time.now] in
        kernel.set(rules, of: feature, now: now)
      }
      ?? KernelRules.Outcome(failure: .kernel("no thread is available"))
    reporter.report(outcome.report)
    return [.rulesWritten(feature, failure: outcome.failure)]
      + (outcome.warnings.map { [.returnPathWarnings($0)] } ?? [])
  }

  private func run(_ probes: [PodProbe]) async throws -> [PodProbe: PodProbe.Outcome] {
    var handshakes: [PodProbe: KernelProbe] = [:]
    for probe in probes {
      let target = try? SocketAddress(ipAddress: "\(probe.address)", port: Int(probe.port))
      handshakes[probe] = target?.withSockAddr(KernelProbe.init)
    }
    try await time.sleep(for: PodProbe.timeout)
    return handshakes.mapValues {
      $0.outcome == .accepted ? .accepted : $0.outcome == .refused ? .refused : .unanswered
    }
  }

  private func readDataPlane(timeout: Duration) async -> DataPlaneEvidence {
    var evidence = DataPlaneEvidence()
    evidence.ovnGateway = ovnGateway
    evidence.hasOVNInterface = NetworkInterface.index(of: "ovn-k8s-mp0") != nil
    evidence.hasCiliumInterface = NetworkInterface.index(of: "cilium_host") != nil
    if evidence.reported == nil {
      (evidence.kubeProxyMode, evidence.kubeProxyConfiguration) =
        await kubeProxy.modeAndConfiguration(timeout: timeout)
    }
    return evidence
  }

  /// Runs requests to the kernel on a thread where blocking is safe. Returns nil if they fail.
  private func blocking<Value: Sendable>(
    _ purpose: String, _ body: @escaping @Sendable () throws -> Value
  ) async -> Value? {
    do {
      return try await NetworkThread.run(name: "nftables", body)
    } catch {
      logger.debug(
        "a request to the kernel failed",
        metadata: [LogKey.operation: "\(purpose)", LogKey.error: "\(error)"])
      return nil
    }
  }

  private func removeLeftovers(workload: WorkloadReader) async {
    // The reason for the shutdown may still be waiting.
    _ = machine.handle(inbox.withLock { exchange(&$0, with: []) }, now: time.now)
    let (unused, unlessInherited) = machine.leftovers
    for feature in unused { _ = await set(nil, of: feature) }
    guard !unlessInherited.isEmpty else { return }
    let inherited = await workload.featuresOfReplacementPod()
    for feature in unlessInherited where !inherited.contains(feature) {
      _ = await set(nil, of: feature)
    }
  }

  // MARK: Queries

  nonisolated var ovnGateway: OVNGateway? {
    informers.node(named: settings.node)?.metadata.annotations[OVNGateway.annotation]
      .flatMap { OVNGateway(annotation: $0) }
  }

  func detectDataPlane() async -> DataPlane {
    handle([.dataPlane(await readDataPlane(timeout: machine.dataPlaneReport.timeout))])
    return machine.dataPlaneReport.dataPlane
  }

  /// Returns the details of connection handover for a user's query, or nil if it is disabled.
  func handoverResponse(for service: EligibleService?, in cluster: ClusterView) async
    -> SpeakerResponse.Handover?
  {
    guard settings.features.contains(.handover) else { return nil }
    // A query about one Service gets no count, because a scan can take seconds.
    if let service {
      return .init(coverage: machine.handoverCoverage(of: service, in: cluster), connections: nil)
    }
    guard let scan = machine.reliableConnectionScan else {
      return .init(coverage: nil, connections: nil)
    }
    let result = await blocking("read the conntrack table") { try scan.run() }
    return .init(coverage: nil, connections: result?.counts.values.reduce(0, +))
  }
}
