import ClusterConfiguration
import ConfigurationWatch
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import LegacyConfiguration
import Logging
import MetalLBAPI
import Synchronization
import Timekeeping

/// Keeps the active configuration in sync with the configuration resources, and reports invalid resources.
final class ConfigurationReconciler: SingletonReconciler {
  let trigger: Trigger
  /// Publishes each assessment that changes the effective configuration.
  let changes = EventSource<ConfigurationAssessment>()
  /// Publishes every assessment. If the configuration changed, ``changes`` is published first.
  let assessments = EventSource<ConfigurationAssessment>()
  /// Publishes a time at which the pools in the last assessment matched the API server. See ``confirmPools()``.
  let confirmations = EventSource<Timestamp>()
  private let informers: ControllerInformers
  private let tracker: ConfigurationTracker
  private let recorder: EventRecorder
  private let metrics: ControllerMetrics
  private let time: TimeSource
  private let logger: Logger
  private let delayedWarnings = Mutex(DelayedWarnings())
  private let pendingConfirmation = Mutex<Timestamp?>(nil)
  private let lastReadinessReport = Mutex<ReadinessReport?>(nil)

  init(
    _ informers: ControllerInformers, tracker: ConfigurationTracker, recorder: EventRecorder,
    metrics: ControllerMetrics, manager: Manager
  ) {
    self.informers = informers
    self.tracker = tracker
    self.recorder = recorder
    self.metrics = metrics
    (trigger, time, logger) = (manager.makeTrigger(), manager.time, manager.logger)
  }

  /// The last assessment, or `nil` before the first reconcile.
  var currentAssessment: ConfigurationAssessment? { tracker.current }

  /// The readiness of the resources in the last assessment, or `nil` until all of them have been read.
  var readinessReport: ReadinessReport? { lastReadinessReport.withLock { $0 } }

  var watches: [Watch<Void>] {
    [
      informers.configuration.watch,
      .readability(of: informers.configuration.bgpInformers),
      .readability(of: informers.cluster.allInformers + [informers.addressPools]),
      Watch { [informers] enqueue in
        for informer in informers.otherInputs { informer.onReadabilityChange { enqueue(()) } }
      },
      .changes(of: informers.addressPools, waitsForSync: false) {
        $0.old?.awaitsRendering != $0.new?.awaitsRendering
      },
      // Retained addresses are restored when the first configuration is applied, so this cache must have synced by
      // then.
      .changes(of: informers.retainedAddresses) { _ in false },
      .changes(of: informers.services) { [weak self] in self?.affectsClusterIPInPool($0) ?? false },
      .changes(of: informers.cluster.speakerStates, waitsForSync: false) {
        $0.old?.status?.extensions?.nodeAddresses != $0.new?.status?.extensions?.nodeAddresses
          || $0.old?.status?.extensions?.nodeSubnets != $0.new?.status?.extensions?.nodeSubnets
      },
      .changes(of: informers.cluster.nodes, waitsForSync: false) {
        $0.old?.status != $0.new?.status || $0.old?.spec != $0.new?.spec
          || $0.old?.metadata.labels != $0.new?.metadata.labels
      },
      .changes(of: informers.cluster.serviceCIDRs, waitsForSync: false),
      .changes(of: informers.cluster.apiServerSlices, waitsForSync: false),
      .changes(of: informers.cluster.egressIPs, waitsForSync: false) {
        $0.old?.addresses != $0.new?.addresses
      },
      .changes(of: informers.cluster.infrastructures, waitsForSync: false),
    ]
  }

  private func affectsClusterIPInPool(_ change: Change<Service>) -> Bool {
    guard change.old?.spec?.clusterIPs != change.new?.spec?.clusterIPs,
      let configuration = currentAssessment?.configuration
    else { return false }
    return [change.old, change.new].flatMap { $0?.parsedClusterIPs ?? [] }
      .contains { configuration.pool(containing: $0) != nil }
  }

  func waitUntilReady() { trigger.schedule() }

  /// Compares the cached pools with the API server and returns whether they match. If so, ``confirmations`` is
  /// published once the caches have been applied.
  func confirmPools() async throws -> Bool {
    guard currentAssessment?.hasUnreadablePools != true else { return false }
    let start = time.wallClock
    guard try await informers.configuration.arePoolsUpToDate() else { return false }
    pendingConfirmation.withLock { $0 = start }
    trigger.schedule()
    return true
  }

  func reconcile() -> ReconcileResult {
    let confirmation = pendingConfirmation.withLock { $0.take() }
    let isComplete = informers.configuration.awaitedKinds.isEmpty
    var update = tracker.update()
    // Warnings and the readiness of resources would describe objects as missing that have only not been read yet.
    if !isComplete { update.assessment.warnings = [] }
    update.assessment.warnings += informers.unreadableInputWarnings
    // The controller records events for all problems, but its ConfigurationState lists only those that affect the
    // controller.
    let assessment = update.assessment.filteringProblems(for: .controller)
    if update.hasChanged {
      logger.info(
        "configuration applied",
        metadata: ["pools": "\(assessment.configuration.pools.map(\.name))"])
      if assessment.isAwaitingAddressPools {
        logger.info(
          "waiting for the operator to write the AddressPools to the ConfigMap; Services keep their addresses"
        )
      }
      changes.send(assessment)
    }
    metrics.recordConfiguration(isStale: !assessment.isValid)
    let hasPendingReports = reportProblems(update)
    let report = isComplete ? ReadinessReport(update.assessment, of: update.sources) : nil
    lastReadinessReport.withLock { $0 = report }
    assessments.send(assessment)
    if let confirmation { confirmations.send(confirmation) }
    return hasPendingReports ? .requeue(after: DelayedWarnings.delay) : .done
  }

  /// Logs new problems and records events for them. Returns whether any delayed reports are still pending.
  private func reportProblems(_ update: ConfigurationTracker.Update) -> Bool {
    let (due, hasPendingReports) = delayedWarnings.withLock { warnings in
      (
        warnings.takeDueReports(from: update.assessment.warnings, now: time.now),
        warnings.hasPendingReports
      )
    }
    // The speakers report problems with Secrets.
    for problem in update.newProblems where !problem.error.concernsSecret {
      // Do not change this message, because the MetalLB documentation quotes it.
      logger.error("failed to parse the configuration", metadata: ["problem": "\(problem)"])
      guard problem.object.isObject else { continue }
      recorder.record(
        .warning, reason: problem.error.reason.rawValue, "\(problem)", on: problem.object.reference)
    }
    for var warning in due {
      // Users look for events on their AddressPool, not on the ConfigMap that the operator renders from it.
      if let configMap = update.sources.legacy, configMap.isRendered,
        let pool = informers.addressPools.store.list().partial.first(where: {
          ConfigurationObject(configMap, pool: $0.metadata.name) == warning.object
        })
      {
        warning.object = ConfigurationObject(pool)
      }
      logger.warning("possible configuration mistake", metadata: ["warning": "\(warning)"])
      guard warning.object.isObject else { continue }
      recorder.record(
        .warning, reason: warning.reason.rawValue, "\(warning)", on: warning.object.reference)
    }
    return hasPendingReports || update.hasPendingReports
  }
}
