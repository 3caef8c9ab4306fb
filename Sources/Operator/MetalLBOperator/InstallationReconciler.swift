import ConfigurationWatch
import ControllerRuntime
import ErrorText
import KubernetesAPI
import KubernetesClient
import Logging
import MetalLBAPI
import OperatorPlanning
import OperatorRendering
import Synchronization
import Timekeeping

/// Reconciles the cluster with the MetalLB resource, and reports progress in the resource's status.
///
/// This type watches the cluster and takes the snapshots. All decisions are made in `Reconciliation`.
final class InstallationReconciler: SingletonReconciler {
  let trigger: Trigger
  private let clusterInfo: ClusterInfoRefresher
  private let options: OperatorOptions
  private let metalLBs: MetalLBObjects
  private let objects: OwnedObjects
  private let serviceAccounts: Informer<ServiceAccount>
  private let configurationStates: Informer<ConfigurationState>
  private let l2Advertisements: Informer<L2Advertisement>
  /// One informer for each CRD, because the operator may not list the CRDs of other applications.
  private let definitions: [Informer<InstalledCRD>]
  /// The cluster-wide settings, or `nil` if the platform is not OpenShift.
  private let openShift: OpenShiftSettings?
  private let platformScanner: PlatformScanner
  private let addressPoolReconciler: AddressPoolReconciler
  private let client: InstallationClient
  private let reporter: MetalLBStatusReporter
  private let metrics: OperatorMetrics
  private let time: TimeSource
  private let logger: Logger
  private let history = Mutex(ReconcileHistory())
  /// The objects for which a skipped write has been logged.
  private let skippedObjects = Mutex<Set<ObjectKey>>([])
  /// The error message from the last attempt to write the ConfigMap `config`, or `nil` if it succeeded.
  private let configMapWriteFailure = Mutex<String?>(nil)

  init(
    _ clusterInfo: ClusterInfoRefresher, options: OperatorOptions, metalLBs: MetalLBObjects,
    objects: OwnedObjects, openShift: OpenShiftSettings?, platformScanner: PlatformScanner,
    addressPoolReconciler: AddressPoolReconciler,
    reporter: MetalLBStatusReporter, client: APIClient, metrics: OperatorMetrics, manager: Manager
  ) {
    self.clusterInfo = clusterInfo
    self.options = options
    self.metalLBs = metalLBs
    self.objects = objects
    self.openShift = openShift
    self.platformScanner = platformScanner
    self.addressPoolReconciler = addressPoolReconciler
    self.reporter = reporter
    self.metrics = metrics
    time = manager.time
    logger = manager.logger
    trigger = manager.makeTrigger(maximumDelay: Operator.maximumRetryDelay)
    serviceAccounts = Informer(
      client: client, namespace: metalLBs.namespace, isOptional: true, time: time, logger: logger)
    configurationStates = Informer(
      client: client, namespace: metalLBs.namespace, isOptional: true, time: time, logger: logger)
    l2Advertisements = addressPoolReconciler.customResources.l2Advertisements
    definitions = InstalledCRD.names.map {
      Informer(
        client: client, fieldSelector: "metadata.name=\($0)", isOptional: true, time: manager.time,
        logger: manager.logger)
    }
    self.client = InstallationClient(
      client: client, objects: objects, environment: options.environment,
      recorder: reporter.recorder, logger: logger)
  }

  /// The informers for the installation's objects and for the cluster settings that affect it.
  var informers: [any AnyInformer] {
    [configurationStates, serviceAccounts]
      + objects.informers
      + openShiftInformers
      + definitions
  }

  private var openShiftInformers: [Informer<LiveObject>] {
    openShift?.informers ?? []
  }

  var watches: [Watch<Void>] {
    let (singleton, configMap) = (
      metalLBs.singletonKey, ObjectKey.configuration(in: metalLBs.namespace)
    )
    let watches: [Watch<Void>] = [
      .changes(of: metalLBs.informer) { $0.key == singleton },
      objects.watch { [trigger] key, repairDelay in
        if key != configMap {
          trigger.schedule(after: repairDelay ?? .zero)
        } else if repairDelay != nil {
          // `AddressPoolReconciler` repairs the ConfigMap, but this reconciler reports the conflict.
          trigger.schedule()
        }
      },
      .changes(of: serviceAccounts) {
        $0.old?.metadata.uid != $0.new?.metadata.uid
      }.optional,
      // Watch L2Advertisements, because they define floating IP hooks. The network policies must allow the controller
      // to reach these hooks.
      .changes(of: l2Advertisements) { $0.isSpecChange },
      addressPoolReconciler.failures.watch.compactMap { [weak self] failure in
        self?.configMapWriteFailure.withLock { exchange(&$0, with: failure) } == failure ? nil : ()
      },
      .changes(of: configurationStates) { change in
        change.old?.frrRejection != change.new?.frrRejection
          || change.old?.contestedServices ?? [] != change.new?.contestedServices ?? []
          || change.old?.hostRulesFailure != change.new?.hostRulesFailure
          || change.old?.failover?.dataPlane != change.new?.failover?.dataPlane
          || change.old?.isReleased != change.new?.isReleased
      }.optional,
      platformScanner.watch.optional,
      clusterInfo.changes.watch,
      .readability(of: informers + [addressPoolReconciler.addressPools]),
    ]
    let definitionWatches: [Watch<Void>] = definitions.map { informer in
      .changes(of: informer, waitsForSync: false) {
        $0.old?.isOutdated == true || $0.new?.isOutdated == true
      }
    }
    return watches + openShiftInformers.map { .changes(of: $0).optional }
      + definitionWatches
  }

  func waitUntilReady() {
    metrics.recordLeadership(true)
    // Reconcile once at startup, because no event is sent if the MetalLB resource does not exist.
    trigger.schedule()
  }

  func reconcile() async throws -> ReconcileResult {
    let reconciliation = Reconciliation(
      try makeSnapshot(), history: history.withLock { $0 }, cluster: client)
    await reconciliation.run()
    history.withLock { [next = reconciliation.history] in $0 = next }
    try Task.checkCancellation()
    logSkippedWrites(reconciliation.skippedWrites)
    return try await report(reconciliation)
  }

  private func makeSnapshot() throws -> ReconcileSnapshot {
    var snapshot = ReconcileSnapshot(
      options: options.reconcile, cluster: clusterInfo.current, now: time.now,
      wallClock: time.wallClock)
    snapshot.metalLB = metalLBs.singleton
    snapshot.availability = objects.availability
    snapshot.addressPoolFailures = addressPoolReconciler.readFailures
    for key in objects.keys { try snapshot.setObject(objects.object(key), for: key) }
    snapshot.lastApplied = objects.lastApplied
    snapshot.writeConflicts = objects.conflicts
    snapshot.serviceAccounts = serviceAccounts.store.list().ifComplete
    let advertisements = l2Advertisements.store.list()
    let hasHooks = advertisements.partial.contains { $0.spec?.extensions?.floatingIPHook != nil }
    snapshot.hasFloatingIPHooks = hasHooks || advertisements.gap == nil ? hasHooks : nil
    snapshot.outdatedCRDs = definitions.flatMap { $0.store.list().partial }.filter(\.isOutdated)
      .map(\.metadata.name)
    snapshot.isPlatformKnown = platformScanner.hasScanned
    snapshot.hasScannedDaemonSets = platformScanner.hasScannedDaemonSets
    snapshot.platformInfo = platformScanner.platformInfo
    snapshot.speakerReports = SpeakerReports(
      states: configurationStates.store.list().partial.filter { !$0.isReleased })
    snapshot.configMapWriteFailure = configMapWriteFailure.withLock { $0 }
    snapshot.setClusterTLS(openShift?.tls ?? .absent)
    snapshot.networkOperator = openShift?.networkOperator
    snapshot.network = openShift?.network
    return snapshot
  }

  /// Reports the conditions. The reconciliation's own failure takes precedence over a failed status update.
  private func report(_ reconciliation: Reconciliation) async throws -> ReconcileResult {
    if reconciliation.snapshot.metalLB.isAbsent { metrics.recordDegraded(false) }
    if let metalLB = reconciliation.snapshot.metalLB.objectOrStandIn,
      let conditions = reconciliation.conditions
    {
      // A failed node has its own alert, and must not hide later problems.
      let reason = conditions.problem?.reason
      metrics.recordDegraded(reason != nil && reason != .nodesNotReady)
      do {
        try await reporter.report(conditions, on: metalLB)
      } catch let error where reconciliation.failure != nil {
        logger.debug("failed to update status", metadata: ["error": "\(error.plainText)"])
      }
    }
    if let failure = reconciliation.failure { throw failure }
    return reconciliation.requeueDelay.map { .requeue(after: $0) } ?? .done
  }

  private func logSkippedWrites(_ writes: [ObjectKey: String]) {
    for (key, reason) in writes
    where skippedObjects.withLock({ $0.insert(key).inserted }) {
      logger.warning(
        "skipping an optional change", metadata: ["object": "\(key)", "reason": "\(reason)"])
    }
  }
}
