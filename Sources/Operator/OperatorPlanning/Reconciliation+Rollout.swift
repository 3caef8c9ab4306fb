import KubernetesAPI
import MetalLBAPI
import OperatorRendering

extension Reconciliation {
  /// The findings of one pass over the rendered objects.
  struct Rollout {
    var input: RenderingInput
    var imagePull: ImagePull.Progress
    /// The Prometheus Operator kinds that were skipped because the cluster has no CRD for them.
    var unknownKinds: Set<String> = []
    /// The objects that were skipped because other applications' objects have their names.
    var nameConflicts: [ObjectKey] = []
    var speakerHold: RolloutPlan.Hold?
    /// The reason why the controller has not been created.
    var controllerHold: String?
  }

  /// Applies the objects for `metalLB` and deletes those that are no longer needed, as far as ``RolloutPlan`` allows.
  /// Nothing is changed if another application's object has the name of a required object.
  func rollOut(
    _ metalLB: MetalLB, backend: BGPBackend, runningSpeakers running: DaemonSet?,
    restart: RestartStatus
  ) async throws -> Rollout {
    let pull =
      try await restart.pausesSpeakerRollout
      ? ImagePull() : ImagePull(snapshot, runningSpeakers: running, in: cluster)
    if let message = pull.timeoutMessage {
      try await write(
        .recordImagePullTimeout(metalLB, message: message),
        to: ObjectKey(MetalLB.resource, metalLB.namespacedName))
    }
    var input = try await renderingInput(for: metalLB, backend: backend, runningSpeakers: running)
    input.prepullsSpeakerImage = pull.progress != .finished
    var rendered = try Workloads.render(input)
    if let owner = try await recreatedClusterOwner(for: input, rendered: rendered) {
      history.clusterOwner = owner
      input.clusterScopedOwner = owner
      rendered = try Workloads.render(input)
    }
    if let obstacle = try await podMarkingObstacle(for: input, rendered: rendered) {
      input.observedPodMarkingObstacle = obstacle
      rendered = try Workloads.render(input)
    }
    let nameConflicts = try await nameConflicts(of: rendered)
    var rollout = Rollout(input: input, imagePull: pull.progress, nameConflicts: nameConflicts)
    guard nameConflicts.allSatisfy(\.isOptional) else { return rollout }

    try await createGossipSecret(for: metalLB)
    var skipped = nameConflicts
    rollout.controllerHold = try await controllerHold()
    if rollout.controllerHold != nil {
      skipped.append(snapshot.key(Deployment.resource, ComponentName.controller))
      requeue(after: shortPollInterval)
    }
    if await !createSCC(from: rendered) {
      input.managesSCC = false
      rendered = try Workloads.render(input)
    }
    input.capabilityRejections = try await capabilityRejections(
      for: input, rendered: rendered, runningSpeakers: running)
    if !input.capabilityRejections.isEmpty {
      rendered = try Workloads.render(input)
      // Poll, because the operator does not watch admission rules.
      requeue(after: pollInterval * 6)
    }
    rollout.input = input

    var state = RolloutPlan.State(
      backend: backend, image: input.prepullsSpeakerImage ? .pulling : .available,
      isRestarting: restart.pausesSpeakerRollout,
      usesUpstreamImages: environment.images.areUpstreamImages)
    observeWorkloads(speakers: running, in: &state)
    let applicable = rendered.filter { !skipped.contains(ObjectKey($0)) }
    rollout.unknownKinds = try await apply(applicable, state: &state)

    // The writes may have started a rollout, which the removal of old objects must wait for.
    let speakers =
      metalLB.runsSpeakers ? snapshot.daemonSets[ComponentName.speaker] ?? running : nil
    observeWorkloads(speakers: speakers, in: &state)
    rollout.speakerHold = RolloutPlan(state).speakerHold
    if !metalLB.runsSpeakers { state.speakers = .rolledOut }
    try await removeObsoleteObjects(rendered: rendered, input: input, plan: RolloutPlan(state))
    return rollout
  }

  private func observeWorkloads(speakers: DaemonSet?, in state: inout RolloutPlan.State) {
    state.runningBackend = speakers.flatMap { BGPBackend(speaker: $0) }
    state.speakers = phase(of: speakers.map { LiveWorkload($0) })
    state.controller = phase(of: snapshot.workload(ComponentName.controller))
    state.frrK8s = phase(of: snapshot.workload(ComponentName.frrK8s))
    state.isImageInUse = snapshot.isSpeakerImageInUse
  }

  private func renderingInput(
    for metalLB: MetalLB, backend: BGPBackend, runningSpeakers running: DaemonSet?
  ) async throws -> RenderingInput {
    let info = snapshot.cluster
    var input = RenderingInput(
      metalLB: metalLB, environment: environment, platform: info.platform,
      backend: backend, apiServerPorts: info.apiServerPorts,
      clusterScopedOwner: history.clusterOwner ?? snapshot.clusterOwner)
    // The network policy keeps allowing a destination while its source cannot be read.
    let policy = snapshot.objects[snapshot.key(NetworkPolicy.resource, ComponentName.controller)]
    let allowed = policy.map { ControllerEgress(policy: $0.value) }
    input.hasFloatingIPHooks =
      snapshot.hasFloatingIPHooks ?? allowed?.allowsFloatingIPHooks ?? false
    if !info.areAPIServerPortsKnown, let allowed {
      input.apiServerPorts = environment.apiServerPorts(discovered: allowed.apiServerPorts)
    }
    input.takesOverController = try await isTakingOverController()
    input.supportsAdmissionPolicies = snapshot.unservedKinds.isDisjoint(with: [
      NodeFailure.policy, NodeFailure.policyBinding,
    ])
    input.needsPodMarking = needsPodMarking
    if info.platform == .openshift, metalLB.runsSpeakers {
      input.managesSCC = try await mayReadSCC()
    }
    input.exemptsControlPlane = try await exemptsControlPlane(for: input, runningSpeakers: running)
    input.capabilitiesInUse = capabilitiesInUse(by: running)
    input.stuckPodCounts = history.podDiagnosis.stuckPodCounts(in: snapshot)
    for component in LiveWorkload.components(of: backend) {
      let live =
        component == ComponentName.speaker
        ? running.map { LiveWorkload($0) } : snapshot.workload(component)
      input.priorityAdmissions[component] = try await snapshot.priorityAdmission(
        of: component, live: live, input: input, in: cluster)
    }
    return input
  }

  /// Returns the new owner of cluster-scoped objects, or `nil` if the owner in `input` still applies.
  ///
  /// If that owner is a webhook configuration, a user can recreate it while the operator runs. The garbage collector
  /// then deletes every object that still refers to the previous UID.
  private func recreatedClusterOwner(for input: RenderingInput, rendered: [RenderedObject])
    async throws -> OwnerReference?
  {
    let lacksClusterScopedObject = rendered.contains {
      !$0.resource.isNamespaced && snapshot.objects[ObjectKey($0)] == nil
    }
    guard lacksClusterScopedObject, let previous = input.clusterScopedOwner,
      previous.kind != Namespace.resource.kind
    else { return nil }
    let owner = try await cluster.clusterOwner()
    // An uninstall deletes the webhook configuration first. Do not fall back to the Namespace as the owner: it
    // survives the uninstall, so the owned objects would never be garbage collected.
    return owner != previous && owner?.kind == previous.kind ? owner : nil
  }

  /// Applies the objects in order, and records in `state` which of them could not be applied. If one object is
  /// rejected, the others are still applied before the error is thrown.
  ///
  /// - Returns: The kinds that the API server does not serve.
  private func apply(_ rendered: [RenderedObject], state: inout RolloutPlan.State) async throws
    -> Set<String>
  {
    var failures: [any Error] = []
    var unknownKinds: Set<String> = []
    for object in rendered where RolloutPlan(state).allows(object) {
      guard !snapshot.unservedKinds.contains(object.resource) else {
        state.recordMissing(object)
        unknownKinds.insert(object.resource.kind)
        continue
      }
      let key = ObjectKey(object)
      do {
        // An object that cannot be read may belong to another application.
        if key.isOptional, snapshot.objects[key] == nil { _ = try await storedObject(key) }
        try await apply(object)
      } catch {
        state.recordMissing(object)
        let rejection = error.asKubernetesError
        let isPermanent = rejection?.isTransient != true
        if rejection?.isNotFound == true, key.resource.group == Monitors.group {
          unknownKinds.insert(key.resource.kind)
        } else if let rejection, isPermanent, key.isBestEffort {
          skippedWrites[key] = rejection.description
        } else if isPermanent, key.name.name == ComponentName.speakerImage {
          state.image = .pullRejected
          if !state.isImageInUse { failures.append(error) }
        } else {
          failures.append(error)
        }
      }
    }
    if let first = failures.first { throw first }
    return unknownKinds
  }

  private func removeObsoleteObjects(
    rendered: [RenderedObject], input: RenderingInput, plan: RolloutPlan
  ) async throws {
    let namespace = environment.namespace
    var kept = Set(rendered.map { ObjectKey($0) } + [.configuration(in: namespace)])
    if plan.kept.contains(.frrStartupFiles) {
      kept.insert(
        ObjectKey(ConfigMap.resource, ObjectName.frrStartupConfigMap, namespace: namespace))
    }
    if plan.kept.contains(.imagePull) {
      kept.insert(ObjectKey(DaemonSet.resource, ComponentName.speakerImage, namespace: namespace))
    }
    if plan.kept.contains(.frrK8s) {
      var input = input
      input.backend = .frrK8s
      kept.formUnion(try Workloads.render(input).map { ObjectKey($0) })
    }
    try await prune(keeping: kept)
    if !plan.kept.contains(.upstreamObjects) {
      try await removeUpstreamObjects(keeping: kept)
    }
    if !plan.kept.contains(.supersededBindings) {
      try await removeSupersededBindings()
    }
  }

  /// Deletes the objects with the inventory label, except for `kept` and those that the operator itself needs.
  func prune(keeping kept: Set<ObjectKey>) async throws {
    let obsolete = snapshot.objects.filter { key, object in
      !kept.contains(key) && !key.belongsToOperator && object.metadata.deletionTimestamp == nil
    }.sorted { $0.key.name < $1.key.name }
    for kind in OwnedKinds.all(on: snapshot.cluster.platform) {
      for (key, object) in obsolete where key.resource == kind {
        if isPermission(key), kind != ClusterRoleBinding.resource, !isPermissionRevoked { continue }
        do {
          try await write(.prune(object), to: key)
        } catch let error as KubernetesError
          where error.isRBACDenied && NodeFailure.kinds.contains(kind)
        {
          // The permissions name each policy, so after a rollback they do not cover a later version's policies.
          skippedWrites[key] = error.description
        }
      }
    }
  }

  private func phase(of workload: LiveWorkload?) -> RolloutPlan.Phase {
    guard let workload else { return .absent }
    if history.podDiagnosis.isRolledOut(workload) { return .rolledOut }
    return workload.hasOutdatedPods ? .outdated : .starting
  }

  /// Returns the Linux capabilities that running speakers may need, including speakers created from an older template.
  private func capabilitiesInUse(by running: DaemonSet?) -> Set<String> {
    guard let running else { return [] }
    let current = running.spec?.template.spec.addedCapabilities ?? []
    guard LiveWorkload(running).hasOutdatedPods else { return current }
    let allowed = snapshot.objects[sccKey]?.value["allowedCapabilities"]?.arrayValue ?? []
    return current.union(allowed.compactMap(\.stringValue))
  }
}

extension RolloutPlan {
  fileprivate func allows(_ object: RenderedObject) -> Bool {
    switch object.resource {
    case ClusterRoleBinding.resource: bindsNodeFailureRole
    case DaemonSet.resource: object.name.name != ComponentName.speaker || speakerHold == nil
    default: true
    }
  }
}

extension RolloutPlan.State {
  /// Records that an object could not be applied, if other objects depend on it.
  fileprivate mutating func recordMissing(_ object: RenderedObject) {
    switch object.resource {
    case NodeFailure.policy, NodeFailure.policyBinding: missing.insert(.admissionPolicy)
    case SecurityContextConstraints.resource, ConfigMap.resource: missing.insert(.speakerObjects)
    default: break
    }
  }
}
