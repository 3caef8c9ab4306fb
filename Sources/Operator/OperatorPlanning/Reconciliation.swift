import KubernetesAPI
import MetalLBAPI
import OperatorRendering

/// One pass that makes the cluster match the MetalLB resource, and determines the conditions to report.
///
/// Start with ``run()``. Decisions are based on the ``snapshot``, and all requests go through an ``InstallationCluster``.
package final class Reconciliation {
  let cluster: any InstallationCluster
  package private(set) var snapshot: ReconcileSnapshot
  /// The state to pass to the next reconciliation.
  package internal(set) var history: ReconcileHistory
  /// The results of this reconciliation's requests for single objects.
  var storedObjects: [ObjectKey: Result<LiveObject?, KubernetesError>] = [:]
  /// The writes that were given up without failing the reconciliation, with the reason for each.
  package internal(set) var skippedWrites: [ObjectKey: String] = [:]
  /// The status of the MetalLB resource, or `nil` to leave it unchanged.
  package internal(set) var conditions: MetalLBConditions?
  /// The time until the next reconciliation, if this one waits for a change that causes no event.
  package private(set) var requeueDelay: Duration?
  /// The error with which the reconciliation has failed.
  package private(set) var failure: (any Error)?

  var environment: OperatorEnvironment { snapshot.environment }
  var pollInterval: Duration { snapshot.options.podDiagnosisInterval }
  /// The interval for polling Pods that are expected to change soon.
  var shortPollInterval: Duration { min(.seconds(5), pollInterval) }

  package init(
    _ snapshot: ReconcileSnapshot, history: ReconcileHistory, cluster: any InstallationCluster
  ) {
    self.snapshot = snapshot
    self.history = history
    self.cluster = cluster
  }

  /// Installs, updates or removes MetalLB. Nothing is changed if the MetalLB resource or a workload is unreadable.
  package func run() async {
    let metalLB: MetalLB?
    switch snapshot.metalLB {
    case .present(let resource):
      metalLB = resource.metadata.deletionTimestamp == nil ? resource : nil
    case .absent: metalLB = nil
    case .unknown(let failure):
      // An undecodable resource still has a status in which to report that.
      conditions = MetalLBConditions(
        rollout: rolloutState(hasSpeakers: snapshot.daemonSets[ComponentName.speaker] != nil),
        problem: .unreadableInput([failure]), isPlatformKnown: false)
      return
    }
    if let failure = snapshot.workloadFailure {
      guard let metalLB else { return }
      return report(
        metalLB, rollout: rolloutState(hasSpeakers: metalLB.runsSpeakers),
        problem: .unreadableInput([failure]))
    }
    do {
      // Stale Pods cannot use the API, so they need a restart even if the MetalLB resource is absent or invalid. The
      // rollout also has to know whether the speakers are restarting.
      let restart = try await restartStalePods()
      if let metalLB {
        try await install(metalLB, restart: restart)
      } else {
        try await uninstall()
      }
    } catch {
      failure = error
      if let metalLB { report(metalLB, problem: .failure(error)) }
    }
  }

  private func install(_ metalLB: MetalLB, restart: RestartStatus) async throws {
    let spec = metalLB.spec ?? MetalLB.Spec()
    let invalid = MetalLBValidation.problems(in: spec, environment: environment)
    guard invalid.isEmpty else {
      let text = invalid.map(\.description).joined(separator: "; ")
      return report(
        metalLB, rollout: rolloutState(hasSpeakers: metalLB.runsSpeakers),
        problem: .init(reason: .invalidSpec, message: text))
    }
    guard try await !isDeletionUnobserved(of: metalLB) else { return }
    let settingsConflicts = try await applyWebhookServerSettings()
    var running = try await runningSpeakers()
    let backend = BGPBackend.effective(for: metalLB, environment: environment, speaker: running)
    if let blocked = try await takeoverProblem(for: metalLB, backend: backend) {
      // Poll, because the operator does not watch another installation's workloads.
      requeue(after: pollInterval)
      return report(metalLB, problem: blocked)
    }
    let environmentProblems = environment.problems(of: spec, backend: backend)
    guard environmentProblems.isEmpty else {
      let text = environmentProblems.joined(separator: "; ")
      return report(
        metalLB, rollout: rolloutState(hasSpeakers: metalLB.runsSpeakers, backend: backend),
        problem: .init(reason: .invalidEnvironment, message: text))
    }
    try await installFRRK8sCRDs(for: backend)
    try await prepareFRRConfigurations(for: metalLB, backend: backend, replacing: running)
    if !metalLB.runsSpeakers, let unwanted = running.take(),
      unwanted.metadata.labels[Inventory.label] == nil
    {
      try await delete(unwanted, .previousInstallation)
    }

    var rollout = try await rollOut(
      metalLB, backend: backend, runningSpeakers: running, restart: restart)
    rollout.nameConflicts += settingsConflicts
    try await assess(rollout, restart: restart)
  }

  private func uninstall() async throws {
    _ = try await applyWebhookServerSettings()
    history.hasInstalledFRRK8sCRDs = false
    guard try await !areWorkloadsOrphaned() else { return }
    let speakers = try await runningSpeakers()
    try await prune(keeping: [])
    try await removeUpstreamObjects(keeping: [])
    try await removeFRRConfigurations(ofUninstalled: speakers)
  }

  /// Returns whether the MetalLB resource was deleted with `--cascade=orphan`. All objects then stay until the user has
  /// deleted the controller and the speakers.
  private func areWorkloadsOrphaned() async throws -> Bool {
    if snapshot.metalLB.ifPresent?.metadata.finalizers.contains("orphan") == true { return true }
    // The cached workloads may still have the owner reference that the garbage collector has removed.
    for workload in [ComponentName.controller, ComponentName.speaker].compactMap(snapshot.workload)
    {
      if try await storedObject(workload.key)?.isOwnedByMetalLB == false { return true }
    }
    return false
  }

  /// Returns whether objects have been orphaned by a deletion that the cached MetalLB resource does not show yet.
  /// Restoring their owner references would make the garbage collector delete them.
  private func isDeletionUnobserved(of metalLB: MetalLB) async throws -> Bool {
    let hasOrphans = snapshot.objects.contains { key, object in
      key.resource.isNamespaced && !key.belongsToOperator && !object.isOwnedByMetalLB
    }
    guard hasOrphans else { return false }
    let stored = try await storedObject(ObjectKey(MetalLB.resource, metalLB.namespacedName))
    return stored?.metadata.uid != metalLB.metadata.uid || stored?.metadata.deletionTimestamp != nil
  }

  // MARK: Writing

  /// Sends a write. This is the only place that changes the ``snapshot``, so that later steps see the written object.
  func write(_ action: ClusterWrite.Action, to key: ObjectKey) async throws {
    try await cluster.perform(ClusterWrite(key: key, action: action), updating: &snapshot)
  }

  /// Applies a rendered object, unless the live object is up to date.
  func apply(_ object: RenderedObject) async throws {
    if !isUpToDate(object) { try await write(.apply(object), to: ObjectKey(object)) }
  }

  func isUpToDate(_ object: RenderedObject) -> Bool {
    let key = ObjectKey(object)
    return snapshot.objects[key]?.matches(object, lastApplied: snapshot.lastApplied[key]) == true
  }

  func delete<R: KubernetesResource>(_ object: R, _ reason: ClusterWrite.Deletion) async throws {
    try await write(
      .delete(uid: object.metadata.uid, reason), to: ObjectKey(R.resource, object.namespacedName))
  }

  /// Requests another reconcile after at most `delay`.
  func requeue(after delay: Duration) {
    requeueDelay = min(delay, requeueDelay ?? delay)
  }
}
