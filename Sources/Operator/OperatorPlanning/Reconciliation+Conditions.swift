import CodingErrorText
import KubernetesAPI
import MetalLBAPI
import OperatorRendering

extension Reconciliation {
  /// Sets the conditions of the MetalLB resource.
  ///
  /// - Parameter isUpdated: Whether this operator has applied the workloads, and their rollout has finished.
  func report(
    _ metalLB: MetalLB, rollout: RolloutState? = nil, problem: MetalLBConditions.Problem?,
    fieldWarnings: [MetalLBValidation.Warning] = [], isUpdated: Bool = false
  ) {
    let reports = snapshot.speakerReports
    conditions = MetalLBConditions(
      rollout: rollout, problem: problem,
      platform: PlatformSupport(
        snapshot.platformInfo, loadBalancerClass: metalLB.spec?.loadBalancerClass,
        rejections: snapshot.priorityClassRejections,
        capabilityRejections: snapshot.workload(ComponentName.speaker)?.capabilityRejections ?? [:],
        extensions: metalLB.spec?.extensions, hostRulesFailures: reports.hostRulesFailures,
        contestedServices: reports.contestedServices, fieldWarnings: fieldWarnings),
      isPlatformKnown: snapshot.isPlatformKnown)
    let image = metalLB.runsSpeakers ? environment.images.speaker : environment.images.controller
    let previous = metalLB.status?.extensions
    var release = MetalLB.Release(version: ProductVersion.current, image: image.description)
    release.operatorRevision = isUpdated ? environment.revision : previous?.operatorRevision
    // A release stays rolled out while its Pods restart.
    if isUpdated || previous == release { conditions?.release = release }
  }

  /// Determines the progress of the workloads, makes the changes that depend on it, and sets the conditions.
  func assess(_ rollout: Rollout, restart: RestartStatus) async throws {
    let metalLB = rollout.input.metalLB
    let backend = rollout.input.backend
    let diagnosis = try await PodDiagnosis(
      snapshot, backend: backend, previous: history.podDiagnosis, in: cluster)
    for workload in diagnosis.readmittedWorkloads {
      try await write(
        .retryPodCreation(token: workload.metadata.resourceVersion ?? ""), to: workload.key)
    }
    history.podDiagnosis = diagnosis

    let nameConflict = MetalLBConditions.Problem.nameConflict(rollout.nameConflicts)
    let progress = rolloutState(hasSpeakers: metalLB.runsSpeakers, backend: backend)
      .addingPendingSteps(
        restart.pendingRestarts
          + [rollout.controllerHold, rollout.speakerHold?.rawValue].compactMap(\.self))
    let invalidObjects =
      diagnosis.unreadySpeakerNode.map(snapshot.speakerReports.configurationErrors) ?? []
    let explained = progress.addingCauses(
      invalidObjects + diagnosis.causes + diagnosis.unreadyNodes.map { "node \($0) is not ready" })
    let problem = try await installationProblem(of: rollout)
    let areSpeakersUpdated = progress.isRolledOut || !metalLB.runsSpeakers
    try await removeUnusedFRRConfigurations(
      for: metalLB, backend: backend,
      isRolledOut: areSpeakersUpdated && nameConflict?.effect != .blocksRollout)
    let conflict = conflictProblem()
    let problems: [MetalLBConditions.Problem] = [
      nameConflict, restart.problem, diagnosis.rejection,
      progress == .noMatchingNodes ? .noMatchingNodes(metalLB.spec ?? MetalLB.Spec()) : nil,
      conflict, .outdatedCRDs(snapshot.outdatedCRDs), problem,
      progressDeadlineProblem(for: metalLB, progress: progress, explained: explained),
      .unreadableInput(snapshot.addressPoolFailures, effect: .unrelatedToRollout),
      .nodesNotReady(diagnosis.unreadyNodes),
    ].compactMap(\.self)
    // Report only the highest-ranked problem. An exceeded progress deadline is only a symptom, so it ranks below its
    // possible causes but above problems that do not affect the rollout.
    report(
      metalLB, rollout: explained,
      problem: problems.first { $0.effect != .unrelatedToRollout } ?? problems.first,
      fieldWarnings: MetalLBValidation.warnings(about: metalLB, backend: backend)
        + [rollout.input.podMarkingWarning].compactMap(\.self),
      isUpdated: progress.isRolledOut && rollout.nameConflicts.allSatisfy(\.isOptional))

    // Poll, because the operator gets no event when an image is pulled, a Pod is rejected, a missing CRD is
    // installed, a quota or a permission changes, or another application's object is deleted.
    if rollout.imagePull != .finished { requeue(after: shortPollInterval) }
    if !progress.isRolledOut || diagnosis.needsPolling || nameConflict != nil {
      requeue(after: pollInterval)
    }
    let awaitsMarking = [.noAdmissionPolicies, .rejected, .quota].contains(
      rollout.input.podMarkingObstacle)
    if !rollout.unknownKinds.isEmpty || awaitsMarking || conflict != nil {
      requeue(after: .seconds(60))
    }
  }

  /// Returns the combined rollout state of the workloads.
  ///
  /// - Parameter backend: The backend in use, or `nil` if it is unknown.
  func rolloutState(hasSpeakers: Bool, backend: BGPBackend? = nil) -> RolloutState {
    func deployment(_ name: String) -> RolloutState.Workload {
      .deployment(name, snapshot.deployments[name])
    }
    func daemonSet(_ name: String) -> RolloutState.Workload {
      .daemonSet(name, snapshot.daemonSets[name])
    }
    var workloads = [deployment(ComponentName.controller)]
    if hasSpeakers { workloads.append(daemonSet(ComponentName.speaker)) }
    if snapshot.daemonSets[ComponentName.speakerImage] != nil {
      workloads.append(daemonSet(ComponentName.speakerImage))
    }
    if backend == .frrK8s {
      workloads += [daemonSet(ComponentName.frrK8s), deployment(ComponentName.statusCleaner)]
    }
    return RolloutState(
      workloads.filter { workload in
        guard case .daemonSet(_, let daemonSet?) = workload else { return true }
        // Omit a DaemonSet that waits only for nodes that are not ready.
        let live = LiveWorkload(daemonSet)
        return live.isRolledOut || !history.podDiagnosis.isRolledOut(live)
      })
  }

  /// Returns a problem if another client keeps reverting the operator's changes.
  private func conflictProblem() -> MetalLBConditions.Problem? {
    let conflicts = snapshot.writeConflicts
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
    var deadline =
      history.progressDeadline ?? ProgressDeadline(timeout: snapshot.options.progressDeadline)
    let isExceeded = deadline.isExceeded(
      by: progress, generation: metalLB.metadata.generation, now: snapshot.now)
    history.progressDeadline = deadline
    guard isExceeded, case .waiting(let state) = explained else { return nil }
    return .init(
      reason: .progressDeadlineExceeded,
      message: """
        the rollout has stopped making progress: \(state); check these Pods and their nodes, because later \
        steps, such as a change of the BGP backend, wait for them
        """)
  }

  /// Returns the first problem that keeps the installation from matching the MetalLB resource, if any.
  private func installationProblem(of rollout: Rollout) async throws -> MetalLBConditions
    .Problem?
  {
    let backend = rollout.input.backend
    if let failure = snapshot.configMapWriteFailure {
      return .init(reason: .failedToSync, message: failure)
    }
    if case .failed(let reason) = rollout.imagePull {
      return .init(reason: .imageUnavailable, message: reason)
    }
    if backend == .frrK8sExternal, let problem = try await enableFRRK8sInNetworkOperator() {
      return problem
    }
    let requiredKinds = rollout.unknownKinds.sorted().filter {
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
    return backend == .native ? nil : snapshot.speakerReports.frrRejection
  }
}

extension MetalLBConditions.Problem {
  /// Returns the problem to report if inputs cannot be read, or `nil` if there are no failures.
  static func unreadableInput(_ failures: [ReadFailure], effect: Effect? = nil) -> Self? {
    guard let first = failures.first else { return nil }
    let causes = failures.map(\.description).joined(separator: "; ")
    var problem = Self(
      reason: .unreadableInput, message: "\(causes); what runs is left unchanged; \(first.advice)")
    problem.effect = effect ?? first.effect
    return problem
  }

  /// Returns the problem to report if a reconcile fails.
  static func failure(_ error: any Error) -> Self {
    let reason = MetalLBReason.failedToSync
    return Self(reason: reason, message: "\(reason.rawValue): \(error.codingText)")
  }
}

extension ReadFailure {
  fileprivate var effect: MetalLBConditions.Problem.Effect {
    switch self {
    case .notListed, .rejected: .delaysRollout
    case .undecodable: .blocksRollout
    }
  }

  package var advice: String {
    switch self {
    case .undecodable: "correct the field, or upgrade MetalLB to the version that wrote it"
    case .rejected(_, let error) where error.isForbidden:
      "apply the installation manifest again to restore the operator's permissions"
    case .notListed, .rejected: "the operator keeps retrying"
    }
  }
}
