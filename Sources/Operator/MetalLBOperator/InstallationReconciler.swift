import ConfigurationWatch
import ControllerRuntime
import ErrorText
import KubernetesAPI
import KubernetesClient
import Logging
import MetalLBAPI
import OperatorRendering
import Synchronization
import Timekeeping

/// Reconciles the cluster with the MetalLB resource, and reports progress in the resource's status.
final class InstallationReconciler: SingletonReconciler {
  let trigger: Trigger
  private let metalLBs: MetalLBObjects
  private let settings: OperatorSettings
  private let installer: WorkloadInstaller
  private let imagePullTracker: ImagePullTracker
  private let speakers: RunningSpeakerLookup
  private let podDiagnoser: PodDiagnoser
  private let frrConfigurationCleaner: FRRConfigurationCleaner
  private let frrK8sCRDInstaller: FRRK8sCRDInstaller
  private let webhookServerSettings: WebhookServerSettings
  /// The Cluster Network Operator client, or `nil` if the cluster is not OpenShift.
  private let networkOperator: NetworkOperatorClient?
  private let addressPoolReconciler: AddressPoolReconciler
  private let reporter: MetalLBStatusReporter
  private let takeoverCheck: TakeoverCheck
  private let stalePodRestarter: StalePodRestarter
  private let metrics: OperatorMetrics
  private let time: TimeSource
  private let progressDeadline: Mutex<ProgressDeadline>
  /// The error message from the last attempt to write the ConfigMap `config`, or `nil` if it succeeded.
  private let configMapWriteFailure = Mutex<String?>(nil)

  init(
    _ clusterInfo: ClusterInfo, options: OperatorOptions, metalLBs: MetalLBObjects,
    objects: OwnedObjects, openShift: OpenShiftSettings?,
    addressPoolReconciler: AddressPoolReconciler,
    reporter: MetalLBStatusReporter, client: APIClient, metrics: OperatorMetrics, manager: Manager
  ) {
    let (environment, namespace) = (options.environment, metalLBs.namespace)
    let (time, logger) = (manager.time, manager.logger)
    self.metalLBs = metalLBs
    self.addressPoolReconciler = addressPoolReconciler
    self.reporter = reporter
    self.metrics = metrics
    self.time = time
    trigger = manager.makeTrigger(maximumDelay: Operator.maximumRetryDelay)
    settings = OperatorSettings(initialEnvironment: environment, openShift: openShift)
    podDiagnoser = PodDiagnoser(
      objects: objects, client: client, namespace: namespace,
      interval: options.podDiagnosisInterval, time: time)
    installer = WorkloadInstaller(
      settings: settings, clusterInfo: clusterInfo, objects: objects,
      upstreamCleaner: UpstreamObjectCleaner(
        client: client, platform: clusterInfo.platform, logger: logger),
      priorityClassResolver: reporter.priorityClassResolver,
      clusterOwner: ClusterOwner(
        clusterInfo.clusterOwner, client: client, environment: environment),
      podDiagnoser: podDiagnoser,
      l2Advertisements: addressPoolReconciler.customResources.l2Advertisements)
    imagePullTracker = ImagePullTracker(
      settings: settings, objects: objects, client: client, time: time,
      onTimeout: { message in
        guard let metalLB = metalLBs.current else { return }
        reporter.recorder.record(
          .warning, reason: EventReason.imagePullTimedOut.rawValue, message, on: metalLB)
      })
    speakers = RunningSpeakerLookup(objects: objects, client: client, namespace: namespace)
    frrConfigurationCleaner = FRRConfigurationCleaner(
      client: client, namespace: namespace, external: environment.externalFRRK8sNamespace,
      cleansUpBeforeRollout: environment.images.areUpstreamImages, logger: logger)
    frrK8sCRDInstaller = FRRK8sCRDInstaller(client: client, logger: logger)
    webhookServerSettings = WebhookServerSettings(
      settings: settings, owner: clusterInfo.operatorDeployment, objects: objects, client: client,
      restartsServers: options.restartsWebhookServers, logger: logger)
    networkOperator = openShift.map {
      NetworkOperatorClient(openShift: $0, client: client, logger: logger)
    }
    takeoverCheck = TakeoverCheck(
      settings: settings, platform: clusterInfo.platform, objects: objects, client: client,
      logger: logger
    )
    stalePodRestarter = StalePodRestarter(
      settings: settings, objects: objects, client: client, time: time, logger: logger)
    progressDeadline = Mutex(ProgressDeadline(timeout: options.progressDeadline))
  }

  /// The informers for the installation's objects and for the cluster settings that affect it.
  var informers: [any AnyInformer] {
    [reporter.speakerReports.configurationStates, stalePodRestarter.serviceAccounts]
      + installer.objects.informers
      + openShiftInformers
  }

  private var openShiftInformers: [Informer<LiveObject>] {
    networkOperator?.openShift.informers ?? []
  }

  var watches: [Watch<Void>] {
    let (singleton, configMap) = (
      metalLBs.singletonKey, ObjectKey.configuration(in: metalLBs.namespace)
    )
    let watches: [Watch<Void>] = [
      .changes(of: metalLBs.informer) { $0.key == singleton },
      installer.objects.watch { [trigger] key, repairDelay in
        if key != configMap {
          trigger.schedule(after: repairDelay ?? .zero)
        } else if repairDelay != nil {
          // `AddressPoolReconciler` repairs the ConfigMap, but this reconciler reports the conflict.
          trigger.schedule()
        }
      },
      .changes(of: stalePodRestarter.serviceAccounts) {
        $0.old?.metadata.uid != $0.new?.metadata.uid
      },
      // Watch L2Advertisements, because they define floating IP hooks. The network policies must allow the controller
      // to reach these hooks.
      .changes(of: installer.l2Advertisements) { $0.isGenerationChange },
      addressPoolReconciler.failures.watch.compactMap { [weak self] failure in
        self?.configMapWriteFailure.withLock { exchange(&$0, with: failure) } == failure ? nil : ()
      },
      reporter.speakerReports.watch,
      reporter.platformScanner.watch,
    ]
    return watches + openShiftInformers.map { .changes(of: $0) }
  }

  func waitUntilReady() {
    metrics.recordLeadership(true)
    // Reconcile once at startup, because no event is sent if the MetalLB resource does not exist.
    trigger.schedule()
  }

  func reconcile() async throws -> ReconcileResult {
    let restart = try await stalePodRestarter.restartStalePods()
    let result = try await reconcile(restartStatus: restart)
    let needsRetry = !restart.pendingRestarts.isEmpty || restart.problem?.reason == .failedToSync
    return needsRetry ? .requeue(after: StalePodRestarter.pollInterval) : result
  }

  private func reconcile(restartStatus restart: StalePodRestarter.Status) async throws
    -> ReconcileResult
  {
    guard let metalLB = metalLBs.current else { return try await removeAll() }
    let spec = metalLB.spec ?? MetalLB.Spec()
    let environment = settings.environment
    let invalid = MetalLBValidation.problems(in: spec, environment: environment)
    guard invalid.isEmpty else {
      let text = invalid.map(\.description).joined(separator: "; ")
      try await reporter.report(
        metalLB, rollout: try installer.rolloutState(of: metalLB, backend: nil),
        problem: .init(reason: .invalidSpec, message: text))
      return .done
    }
    do {
      let settingsConflicts = try await webhookServerSettings.apply()
      var running = try await speakers.daemonSet()
      let backend = BGPBackend.effective(for: metalLB, environment: environment, speaker: running)
      if let blocked = try await takeoverCheck.prepareTakeover(for: metalLB, backend: backend) {
        try await reporter.report(metalLB, problem: blocked)
        // Poll, because the operator does not watch another installation's workloads.
        return .requeue(after: podDiagnoser.interval)
      }
      let environmentProblems = environment.problems(of: spec, backend: backend)
      guard environmentProblems.isEmpty else {
        let text = environmentProblems.joined(separator: "; ")
        try await reporter.report(
          metalLB, rollout: try installer.rolloutState(of: metalLB, backend: backend),
          problem: .init(reason: .invalidEnvironment, message: text))
        return .done
      }
      try await frrK8sCRDInstaller.install(for: backend)
      if !isMigrating(metalLB) {
        try await frrConfigurationCleaner.prepareRollout(
          replacing: running, for: backend,
          targetNamespace: environment.frrK8sNamespace(of: spec, backend: backend))
      }
      if !metalLB.runsSpeakers, let unwanted = running.take() {
        try await speakers.removeIfUnmanaged(unwanted)
      }
      let pull =
        restart.pausesSpeakerRollout
        ? .finished : try await imagePullTracker.progress(runningSpeakers: running)
      let outcome = try await installer.install(
        metalLB, backend: backend, runningSpeakers: running,
        image: pull == .finished ? .available : .pulling,
        isImageInUse: imagePullTracker.isImageInUse(), isRestarting: restart.pausesSpeakerRollout)
      let nameConflict = MetalLBConditions.Problem.nameConflict(
        outcome.nameConflicts + settingsConflicts)
      let diagnosis = try await podDiagnoser.diagnose(backend)
      let progress = try installer.rolloutState(of: metalLB, backend: backend).addingPendingSteps(
        restart.pendingRestarts + [outcome.speakerHold?.rawValue].compactMap(\.self))
      let rolloutState = progress.addingCauses(
        diagnosis.causes + diagnosis.unreadyNodes.map { "node \($0) is not ready" })
      let problem =
        try await installationProblem(
          backend: backend, unknownKinds: outcome.unknownKinds.sorted(), imagePull: pull)
        ?? installer.nodeFailureProblem(for: metalLB, backend: backend).map {
          .init(reason: .nodeFailureUnavailable, message: $0)
        }
      let areSpeakersUpdated = progress.isRolledOut || !metalLB.runsSpeakers
      let isCleanupPending = try await cleanUpFRRConfigurations(
        for: metalLB, backend: backend,
        isRolledOut: areSpeakersUpdated && nameConflict?.effect != .blocksRollout)
      let conflict = conflictProblem()
      let problems: [MetalLBConditions.Problem] = [
        nameConflict, restart.problem, diagnosis.rejection,
        progress == .noMatchingNodes ? .noMatchingNodes(spec) : nil, conflict, problem,
        progressDeadlineProblem(for: metalLB, progress: progress, explained: rolloutState),
        .nodesNotReady(diagnosis.unreadyNodes),
      ].compactMap(\.self)
      // Report only the highest-ranked problem. An exceeded progress deadline is only a symptom, so it ranks below its
      // possible causes but above problems that do not affect the rollout.
      try await reporter.report(
        metalLB, rollout: rolloutState,
        problem: problems.first { $0.effect != .unrelatedToRollout } ?? problems.first)
      // Poll, because the operator gets no event when an image is pulled, a Pod is rejected, a missing CRD is
      // installed, or another application's object is deleted.
      if pull != .finished { return .requeue(after: min(.seconds(5), podDiagnoser.interval)) }
      if !progress.isRolledOut || diagnosis.needsPolling || nameConflict != nil || isCleanupPending
      {
        return .requeue(after: podDiagnoser.interval)
      }
      let isKindMissing =
        !outcome.unknownKinds.isEmpty || problem?.reason == .nodeFailureUnavailable
      return isKindMissing || conflict != nil ? .requeue(after: .seconds(60)) : .done
    } catch let error where !(error is CancellationError) {
      await reportFailure(error, on: metalLB)
      throw error
    }
  }

  private var hasOtherSpeakers: Bool {
    reporter.platformScanner.platformInfo.otherSpeakerDaemonSet != nil
  }

  /// A migration from upstream's chart disables the speakers while upstream's speakers still advertise the routes.
  private func isMigrating(_ metalLB: MetalLB) -> Bool { hasOtherSpeakers && !metalLB.runsSpeakers }

  /// Deletes the FRRConfigurations that no speaker maintains anymore.
  ///
  /// - Returns: Whether the cleanup must be repeated, because disabled speakers have not exited yet.
  private func cleanUpFRRConfigurations(
    for metalLB: MetalLB, backend: BGPBackend, isRolledOut: Bool
  ) async throws -> Bool {
    let spec = metalLB.spec ?? MetalLB.Spec()
    if let namespace = settings.environment.frrK8sNamespace(of: spec, backend: backend) {
      // The speakers of another installation may run on the remaining nodes.
      guard !hasOtherSpeakers else { return false }
      try await frrConfigurationCleaner.cleanUpNodes(except: speakers.nodes(), in: namespace)
      return false
    }
    guard isRolledOut, !isMigrating(metalLB) else { return false }
    let isFinal = metalLB.runsSpeakers ? true : try await speakers.haveExited()
    try await frrConfigurationCleaner.finishRollout(for: backend, isFinal: isFinal)
    return !isFinal
  }

  /// Removes the installation when there is no MetalLB resource.
  private func removeAll() async throws -> ReconcileResult {
    let speaker = try await speakers.daemonSet()
    try await webhookServerSettings.apply()
    try await installer.removeAll()
    try await frrK8sCRDInstaller.install(for: nil)
    // Skip the cleanup if there is another MetalLB installation, because its speakers may own FRRConfigurations with
    // the same names.
    let isManaged = speaker?.metadata.ownerReferences.contains { $0.kind == "MetalLB" } ?? true
    guard isManaged, reporter.platformScanner.platformInfo.otherSpeakerDaemonSet == nil else {
      return .done
    }
    let isFinal = try await speakers.haveExited()
    try await frrConfigurationCleaner.cleanUpAfterUninstall(speaker: speaker, isFinal: isFinal)
    return isFinal ? .done : .requeue(after: .seconds(5))
  }

  /// Returns a problem if another client keeps reverting the operator's changes.
  private func conflictProblem() -> MetalLBConditions.Problem? {
    let conflicts = installer.objects.conflicts
    guard !conflicts.isEmpty else { return nil }
    return .init(
      reason: .conflictingWriter,
      message: """
        \(conflicts.joined(separator: "; ")); exclude the operator's objects from that tool, and \
        change the MetalLB resource instead
        """)
  }

  /// Returns a problem if the rollout has stopped making progress.
  ///
  /// - Parameters:
  ///   - progress: The state without its causes. A new cause, such as a longer restart delay, is not progress.
  ///   - explained: The state with its causes.
  private func progressDeadlineProblem(
    for metalLB: MetalLB, progress: RolloutState, explained: RolloutState
  )
    -> MetalLBConditions.Problem?
  {
    let isExceeded = progressDeadline.withLock {
      $0.isExceeded(by: progress, generation: metalLB.metadata.generation, now: time.now)
    }
    guard isExceeded, case .waiting(let state) = explained else { return nil }
    return .init(
      reason: .progressDeadlineExceeded,
      message: """
        the rollout has stopped making progress: \(state); check these Pods and their nodes, because later \
        steps, such as a change of the BGP backend, wait for them
        """)
  }

  /// Returns the first problem that keeps the installation from matching the MetalLB resource, if any.
  private func installationProblem(
    backend: BGPBackend, unknownKinds: [String], imagePull pull: ImagePullTracker.Progress
  ) async throws -> MetalLBConditions.Problem? {
    if let failure = configMapWriteFailure.withLock({ $0 }) {
      return .init(reason: .failedToSync, message: failure)
    }
    if case .failed(let reason) = pull { return .init(reason: .imageUnavailable, message: reason) }
    let environment = settings.environment
    if backend == .frrK8sExternal, environment.usesNetworkOperatorFRRK8s,
      let problem = try await networkOperator?.enableFRRK8s(
        minimum: environment.minimumNetworkOperatorVersion)
    {
      return problem
    }
    let requiredKinds = unknownKinds.filter {
      $0 != Monitors.serviceMonitor.kind || !environment.serviceMonitorsAreOptional
    }
    guard requiredKinds.isEmpty else {
      return .init(
        reason: .monitorsUnavailable,
        message: """
          the cluster has no CRD for \(requiredKinds.joined(separator: ", ")) \
          (\(Monitors.group)); install the Prometheus Operator, or unset \
          DEPLOY_SERVICEMONITORS, DEPLOY_PODMONITORS and DEPLOY_PROMETHEUSRULES on the MetalLB \
          operator
          """)
    }
    return backend == .native ? nil : reporter.speakerReports.frrRejection
  }

  /// Reports the error in the status, on a best-effort basis. Even if the status update fails, the original error is
  /// still logged and the reconcile is retried.
  private func reportFailure(_ error: any Error, on metalLB: MetalLB) async {
    let reason = MetalLBReason.failedToSync
    var problem = MetalLBConditions.Problem(
      reason: reason, message: "\(reason.rawValue): \(error.plainText)")
    if let error = error.asKubernetesError, error.isRBACDenied,
      error.request.contains("/\(SecurityContextConstraints.resource.plural)/")
    {
      problem = .missingOpenShiftPermissions(error.message)
    }
    do {
      try await reporter.report(metalLB, problem: problem)
    } catch {
      reporter.logger.debug("failed to update status", metadata: ["error": "\(error.plainText)"])
    }
  }
}
