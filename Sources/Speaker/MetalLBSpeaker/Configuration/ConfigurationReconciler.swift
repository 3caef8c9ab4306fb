import Announcement
import ClusterConfiguration
import ConfigurationWatch
import ControllerRuntime
import CoreMetrics
import KubernetesAPI
import KubernetesClient
import Logging
import MetalLBAPI
import Timekeeping

/// Passes the configuration to the ``SpeakerCore``, and reports what cannot be announced.
actor ConfigurationReconciler: Reconciler {
  enum Key: Hashable, Sendable {
    /// Rebuilds the configuration.
    case configuration
    /// Reports the parts of the configuration that this node cannot satisfy.
    case configurationCheck
    /// Updates the Service count metrics, and reports the Service if no node announces it.
    case deferredChecks(NamespacedName)
    /// Queues the deferred checks of every Service.
    case allDeferredChecks
  }

  /// The delay before a Service's deferred checks. It gives the controller time to assign an address, and other nodes
  /// time to take over.
  static let deferredCheckDelay = Duration.seconds(2)

  nonisolated let queue: WorkQueue<Key>
  nonisolated let concurrency = ReconcileConcurrency(executor: EventLoopTaskExecutor.shared)
  nonisolated let core: SpeakerCore
  nonisolated let informers: SpeakerInformers
  let options: SpeakerOptions
  let configuration: ConfigurationTracker
  let recorder: EventRecorder
  let metrics: SpeakerMetrics
  let time: TimeSource
  let logger: Logger
  var configurationCheck: ConfigurationCheck
  var deferredCheckState = DeferredCheckState()

  init(
    manager: Manager, options: SpeakerOptions, core: SpeakerCore, informers: SpeakerInformers,
    configurationCheck: ConfigurationCheck, recorder: EventRecorder, metrics: SpeakerMetrics
  ) {
    self.options = options
    self.core = core
    self.informers = informers
    self.configurationCheck = configurationCheck
    self.recorder = recorder
    self.metrics = metrics
    (queue, time, logger) = (manager.makeQueue(), manager.time, manager.logger)
    let backend = ConfigurationSources.Backend(nil, bgpType: options.bgpType.rawValue)
    configuration = ConfigurationTracker(time: manager.time) {
      informers.configuration.sources(
        nodes: informers.allNodes.map(\.metadata.labels), backend: backend)
    }
    core.configurationChecks.subscribe { [queue] in queue.add(.configurationCheck) }
    core.serviceChanges.subscribe { [self] in scheduleDeferredChecks(for: $0) }
    core.nodeChanges.subscribe { [queue] affectsAllServices in
      guard affectsAllServices else { return }
      queue.add(.allDeferredChecks, after: Self.deferredCheckDelay, priority: -1)
    }
  }

  nonisolated var watches: [Watch<Key>] {
    [
      // Validation uses node labels to determine whether two configuration objects select the same node.
      Watch(informers.nodes) {
        $0.old?.metadata.labels != $0.new?.metadata.labels ? .configuration : nil
      },
      Watch(waitForSync: informers.waitForSync) { [informers] enqueue in
        informers.configuration.onChange { enqueue(.configuration) }
        informers.nodes.onReadabilityChange { enqueue(.configuration) }
        informers.services.onReadabilityChange { enqueue(.configurationCheck) }
        informers.endpointSlices.onReadabilityChange { enqueue(.configurationCheck) }
      },
    ]
  }

  nonisolated func isLongRunning(_ key: Key) -> Bool {
    if case .deferredChecks = key { false } else { true }
  }

  func reconcile(_ key: Key) -> ReconcileResult {
    switch key {
    case .configuration: loadConfiguration()
    case .configurationCheck: checkConfiguration()
    case .deferredChecks(let service): performDeferredChecks(for: service)
    case .allDeferredChecks:
      for service in informers.readableServices {
        scheduleDeferredChecks(for: service, after: .zero)
      }
    }
    return .done
  }

  /// Schedules the deferred checks for a Service. They have low priority, so that they never delay the configuration.
  nonisolated func scheduleDeferredChecks(
    for service: NamespacedName, after delay: Duration = deferredCheckDelay
  ) {
    queue.add(.deferredChecks(service), after: delay, priority: -1)
  }

  /// Reloads the configuration and reports its problems. The informers must have completed their initial sync.
  func loadConfiguration() {
    metrics.reconcileCounter.increment()
    let ownNode = informers.nodes.store.lookup(name: options.nodeName)
    let labels = informers.node(named: options.nodeName)?.metadata.labels
    let awaitedKinds = informers.configuration.awaitedKinds
    let update = configuration.update(for: .speaker(nodeLabels: labels ?? [:]))
    let assessment = update.assessment
    metrics.recordConfiguration(isStale: !assessment.isValid)
    queue.add(.configurationCheck)
    // Most problems are only logged here, because the controller emits their events once for the whole cluster.
    for problem in update.newProblems {
      // Keep this exact message, because MetalLB's documentation quotes it.
      logger.error(
        "failed to parse the configuration", metadata: [LogKey.problem: "\(problem)"])
      // The controller does not read passwords with every backend, so the speaker reports problems with Secrets.
      guard problem.error.concernsSecret else { continue }
      recorder.record(
        .warning, reason: problem.error.reason.rawValue, "\(problem)", on: problem.object.reference)
    }
    if update.hasChanged {
      logger.info(
        "configuration applied",
        metadata: [LogKey.pools: "\(assessment.configuration.pools.map(\.name))"])
    }
    if update.hasPendingReports { queue.add(.configuration, after: DelayedProblems.delay) }
    // The Node's labels select the peers.
    let isNodeKnown = ownNode.isAbsent || ownNode.ifPresent != nil
    let finder = ConfigurationGapFinder(
      assessment, of: update.sources, nodeLabels: isNodeKnown ? labels ?? [:] : nil)
    core.submit(.configuration(assessment.configuration, gaps: finder.gaps(awaiting: awaitedKinds)))
    if !awaitedKinds.isEmpty {
      logger.warning(
        "part of the BGP configuration has not been read yet; continuing without it",
        metadata: ["kinds": "\(awaitedKinds.map(\.kind).sorted())"])
    }
  }
}
