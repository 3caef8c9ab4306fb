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
  private let imagePull: ImagePull
  private let speakers: RunningSpeakers
  private let pods: PodDiagnosis
  private let sweep: FRRConfigurationSweep
  private let frrK8sDefinitions: FRRK8sDefinitions
  private let webhookServer: WebhookServerSettings
  /// `nil` on Kubernetes.
  private let networkOperator: NetworkOperatorHandover?
  private let addressPools: AddressPoolReconciler
  private let reporter: MetalLBReporter
  private let takeover: TakeoverCheck
  private let stalePods: StalePodRestarter
  private let metrics: OperatorMetrics
  private let time: TimeSource
  private let deadline: Mutex<ProgressDeadline>
  /// The error of the last attempt to write the ConfigMap `config`.
  private let configFailure = Mutex<String?>(nil)

  init(
    _ facts: ClusterFacts, options: OperatorOptions, metalLBs: MetalLBObjects,
    objects: OwnedObjects, openShift: OpenShiftSettings?, addressPools: AddressPoolReconciler,
    reporter: MetalLBReporter, client: APIClient, metrics: OperatorMetrics, manager: Manager
  ) {
    let (environment, namespace) = (options.environment, metalLBs.namespace)
    let (time, logger) = (manager.time, manager.logger)
    self.metalLBs = metalLBs
    self.addressPools = addressPools
    self.reporter = reporter
    self.metrics = metrics
    self.time = time
    trigger = manager.makeTrigger(maximumDelay: Operator.maximumRetryDelay)
    settings = OperatorSettings(environment, openShift: openShift)
    installer = WorkloadInstaller(
      settings: settings, facts: facts, objects: objects,
      predecessor: PredecessorObjects(client: client, platform: facts.platform, logger: logger),
      priorities: reporter.priorities,
      clusterOwner: ClusterOwner(facts.clusterOwner, client: client, environment: environment),
      l2Advertisements: addressPools.currentObjects.l2Advertisements)
    imagePull = ImagePull(
      settings: settings, objects: objects, client: client, time: time,
      onTimeout: { message in
        guard let metalLB = metalLBs.current else { return }
        reporter.recorder.record(
          .warning, reason: EventReason.imagePullTimedOut.rawValue, message, on: metalLB)
      })
    speakers = RunningSpeakers(objects: objects, client: client, namespace: namespace)
    pods = PodDiagnosis(
      objects: objects, client: client, namespace: namespace,
      interval: options.podDiagnosisInterval, time: time)
    sweep = FRRConfigurationSweep(
      client: client, namespace: namespace, external: environment.externalFRRK8sNamespace,
      sweepsBeforeRollout: environment.images.areUpstreams, logger: logger)
    frrK8sDefinitions = FRRK8sDefinitions(client: client, logger: logger)
    webhookServer = WebhookServerSettings(
      settings: settings, owner: facts.deployment, objects: objects, client: client,
      restarts: options.restartsWebhookServers, logger: logger)
    networkOperator = openShift.map {
      NetworkOperatorHandover(openShift: $0, client: client, logger: logger)
    }
    takeover = TakeoverCheck(
      settings: settings, platform: facts.platform, objects: objects, client: client, logger: logger
    )
    stalePods = StalePodRestarter(
      settings: settings, objects: objects, client: client, time: time, logger: logger)
    deadline = Mutex(ProgressDeadline(limit: options.progressDeadline))
  }

  /// The informers of the installation and of the cluster settings that affect it.
  var informers: [any AnyInformer] {
    [reporter.speakerReports.states, stalePods.accounts] + installer.objects.informers
      + openShiftInformers
  }

  private var openShiftInformers: [Informer<LiveObject>] {
    networkOperator?.openShift.informers ?? []
  }

  var watches: [Watch<Void>] {
    let (singleton, configMap) = (
      metalLBs.singleton, ObjectKey.configuration(in: metalLBs.namespace)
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
      .changes(of: stalePods.accounts) { $0.old?.metadata.uid != $0.new?.metadata.uid },
      // Network policies let the controller reach the endpoints that move floating IPs.
      .changes(of: installer.l2Advertisements) { $0.isGenerationChange },
      addressPools.failures.watch.compactMap { [weak self] failure in
        self?.configFailure.withLock { exchange(&$0, with: failure) } == failure ? nil : ()
      },
      reporter.speakerReports.watch,
      reporter.scanner.watch,
    ]
    return watches + openShiftInformers.map { .changes(of: $0) }
  }

  func waitUntilReady() {
    metrics.recordLeadership()
    // A missing MetalLB resource causes no event.
    trigger.schedule()
  }

  func reconcile() async throws -> ReconcileResult {
    let restart = try await stalePods.run()
    let result = try await reconcile(during: restart)
    let needsRetry = !restart.pending.isEmpty || restart.problem?.reason == .failedToSync
    return needsRetry ? .requeue(after: StalePodRestarter.interval) : result
  }

  private func reconcile(during restart: StalePodRestarter.Status) async throws -> ReconcileResult {
    guard let metalLB = metalLBs.current else { return try await removeAll() }
    let spec = metalLB.spec ?? MetalLB.Spec()
    let environment = settings.environment
    let invalid = MetalLBValidation.problems(in: spec, environment: environment)
    guard invalid.isEmpty else {
      let text = invalid.map(\.description).joined(separator: "; ")
      try await reporter.report(
        metalLB, .running(try installer.readiness(of: nil)),
        .init(reason: .invalidSpec, message: text))
      return .done
    }
    do {
      try await webhookServer.apply()
      let running = try await speakers.daemonSet()
      let backend = BGPBackend.effective(for: metalLB, environment: environment, speaker: running)
      if let blocked = try await takeover.prepare(metalLB, backend) {
        try await reporter.report(metalLB, .unknown, blocked)
        // The operator does not watch the workloads of another installation.
        return .requeue(after: pods.interval)
      }
      let contradictions = environment.problems(of: spec, backend: backend)
      guard contradictions.isEmpty else {
        let text = contradictions.joined(separator: "; ")
        try await reporter.report(
          metalLB, .running(try installer.readiness(of: backend)),
          .init(reason: .invalidEnvironment, message: text))
        return .done
      }
      try await frrK8sDefinitions.install(for: backend)
      try await sweep.run(
        leaving: running, for: backend,
        targetNamespace: environment.frrK8sNamespace(of: spec, backend: backend))
      let pull = restart.holdsSpeakers ? .finished : try await imagePull.progress(over: running)
      let unknownKinds = try await installer.install(
        metalLB, backend, over: running, isAwaitingImage: pull != .finished,
        holdsSpeakers: restart.holdsSpeakers)
      let readiness = try await readiness(of: backend, pull).waiting(for: restart.pending)
      let missingPods =
        try await pods.rejection(for: backend)
        ?? (readiness == .withoutNodes ? .withoutNodes(spec) : nil)
      let problem =
        try await problem(with: backend, unknownKinds: unknownKinds, pull)
        ?? installer.nodeFailureProblem(metalLB, backend).map {
          .init(reason: .nodeFailureUnavailable, message: $0)
        }
      if readiness.isSettled { try await sweep.finish(for: backend) }
      let (conflict, timeout) = (self.conflict(), self.timeout(of: metalLB, readiness))
      // A timeout is a symptom, so it ranks below its possible causes but above problems that do not affect a rollout.
      let cause = problem?.effect == .unrelatedToRollout ? nil : problem
      let problems = [restart.problem, missingPods, conflict, cause, timeout, problem]
      try await reporter.report(metalLB, .running(readiness), problems.compactMap(\.self).first)
      // There is no event when a Pod reports its image, when a Pod is rejected, or when a missing kind is installed.
      if pull != .finished { return .requeue(after: .seconds(5)) }
      if !readiness.isSettled { return .requeue(after: pods.interval) }
      let isKindMissing = !unknownKinds.isEmpty || problem?.reason == .nodeFailureUnavailable
      return isKindMissing || conflict != nil ? .requeue(after: .seconds(60)) : .done
    } catch is CancellationError {
      throw CancellationError()
    } catch {
      await reportFailure(of: metalLB, error)
      throw error
    }
  }

  /// Removes the installation when there is no MetalLB resource.
  private func removeAll() async throws -> ReconcileResult {
    let speaker = try await speakers.daemonSet()
    try await webhookServer.apply()
    try await installer.removeAll()
    try await frrK8sDefinitions.install(for: nil)
    // The speakers of another MetalLB installation may own objects with the same names in the same frr-k8s.
    let isOurs = speaker?.metadata.ownerReferences.contains { $0.kind == "MetalLB" } ?? true
    guard isOurs, reporter.scanner.facts.otherMetalLB == nil else { return .done }
    let isLast = try await speakers.haveExited()
    try await sweep.runWithoutBackend(leaving: speaker, isLast: isLast)
    return isLast ? .done : .requeue(after: .seconds(5))
  }

  /// Returns the progress of the workloads, including the reasons why Pods are pending.
  private func readiness(
    of backend: BGPBackend, _ pull: ImagePull.Progress
  ) async throws -> Readiness {
    let readiness = try installer.readiness(of: backend)
    guard case .waiting(let workloads) = readiness else {
      return pull == .finished
        ? readiness : .waiting("DaemonSet \(ComponentName.speakerImage): pulling the new image")
    }
    let details = try await pods.pendingPods(for: backend)
    return .waiting(([workloads] + details).joined(separator: "; "))
  }

  /// Returns a problem if another client keeps reverting the operator's changes.
  private func conflict() -> MetalLBConditions.Problem? {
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
  private func timeout(of metalLB: MetalLB, _ readiness: Readiness) -> MetalLBConditions.Problem? {
    let isExceeded = deadline.withLock {
      $0.isExceeded(by: readiness, generation: metalLB.metadata.generation, now: time.now)
    }
    guard isExceeded, case .waiting(let state) = readiness else { return nil }
    return .init(
      reason: .progressDeadlineExceeded,
      message: """
        the rollout has stopped making progress: \(state); check these Pods and their nodes, because later \
        steps, such as a change of the BGP backend, wait for them
        """)
  }

  /// The reason why the installation does not match the MetalLB object.
  private func problem(
    with backend: BGPBackend, unknownKinds: [String], _ pull: ImagePull.Progress
  ) async throws -> MetalLBConditions.Problem? {
    if let failure = configFailure.withLock({ $0 }) {
      return .init(reason: .failedToSync, message: failure)
    }
    if case .failed(let reason) = pull { return .init(reason: .imageUnavailable, message: reason) }
    let environment = settings.environment
    if backend == .frrK8sExternal, environment.usesFRRK8sOfNetworkOperator,
      let problem = try await networkOperator?.requestFRRK8s(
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
    return backend == .native ? nil : reporter.speakerReports.refusalByFRR
  }

  /// Reports the error in the status, on a best-effort basis. The caller still retries and logs the error if this
  /// fails.
  private func reportFailure(of metalLB: MetalLB, _ error: any Error) async {
    let reason = MetalLBReason.failedToSync
    var problem = MetalLBConditions.Problem(
      reason: reason, message: "\(reason.rawValue): \(error.plainText)")
    if let error = error.asKubernetesError, error.isMissingRight,
      error.request.contains("/\(SecurityContextConstraints.resource.plural)/")
    {
      problem = .withoutOpenShiftPermissions(error.message)
    }
    do {
      try await reporter.report(metalLB, .unknown, problem)
    } catch {
      reporter.logger.debug("failed to update status", metadata: ["error": "\(error.plainText)"])
    }
  }
}
