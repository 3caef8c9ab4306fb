import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import LegacyConfiguration
import MetalLBAPI
import OperatorRendering

/// Installs the workloads for a MetalLB object: renders them, applies the changes, and deletes obsolete objects.
struct WorkloadInstaller: Sendable {
  let settings: OperatorSettings
  let clusterInfo: ClusterInfo
  let objects: OwnedObjects
  let upstreamCleaner: UpstreamObjectCleaner
  let priorityClassResolver: PriorityClassResolver
  let clusterOwner: ClusterOwner
  /// The informer for L2Advertisements. The network policies must allow traffic to their floating IP hooks.
  let l2Advertisements: Informer<L2Advertisement>

  private var namespace: String { settings.namespace }

  /// Applies the objects for `metalLB` and deletes those that are no longer needed.
  ///
  /// - Parameters:
  ///   - running: The DaemonSet of the running speakers.
  ///   - isAwaitingImage: Whether to leave the speakers unchanged until the nodes have pulled the new image.
  ///   - pausesSpeakerRollout: Whether to leave the speakers unchanged because they are being restarted.
  /// - Returns: The Prometheus Operator kinds that were skipped because the cluster has no CRD for them.
  func install(
    _ metalLB: MetalLB, backend: BGPBackend, runningSpeakers running: DaemonSet?,
    isAwaitingImage: Bool,
    pausesSpeakerRollout: Bool
  ) async throws -> [String] {
    var input = renderingInput(for: metalLB, backend: backend)
    try await priorityClassResolver.resolve(&input, runningSpeakers: running)
    input.capabilitiesInUse = capabilitiesInUse(by: running)
    input.prepullsSpeakerImage = isAwaitingImage
    var rendered = try Workloads.render(input)
    if rendered.contains(where: {
      !$0.resource.isNamespaced && objects.object(ObjectKey($0)) == nil
    }) {
      // A cluster-scoped object is missing. It may have been garbage collected because its owner was recreated.
      try await clusterOwner.refresh()
      input.clusterScopedOwner = clusterOwner.reference
      rendered = try Workloads.render(input)
    }
    let speaker = ObjectKey(DaemonSet.resource, ComponentName.speaker, namespace: namespace)
    var defersSpeakers =
      try isAwaitingFRRK8s(for: backend, runningSpeakers: running) || isAwaitingImage
      || pausesSpeakerRollout
    var failures: [any Error] = []
    var unknownKinds: Set<String> = []
    var hasAdmissionPolicy = true
    var lacksPrerequisite = false
    // If one object is rejected, the others are still applied.
    for object in rendered where !defersSpeakers || ObjectKey(object) != speaker {
      // The ClusterRoleBinding lets the controller update Pod status. Create the binding only if the admission policy
      // that restricts those updates is in place.
      if object.resource == ClusterRoleBinding.resource, !hasAdmissionPolicy { continue }
      // If a ConfigMap or SecurityContextConstraints could not be applied, keep the running speakers, because new
      // speakers might not start.
      if ObjectKey(object) == speaker, lacksPrerequisite, running != nil { continue }
      guard objects.isServed(object.resource) else {
        unknownKinds.insert(object.resource.kind)
        if object.resource.group == NodeFailure.policy.group { hasAdmissionPolicy = false }
        continue
      }
      do {
        try await objects.apply(object)
      } catch is CancellationError {
        throw CancellationError()
      } catch let error as KubernetesError
        where error.isNotFound && object.resource.group == Monitors.group
      {
        unknownKinds.insert(object.resource.kind)
      } catch {
        if object.name.name == ComponentName.speakerImage,
          error.asKubernetesError?.isTransient != true
        {
          // A quota or policy forbids the image pull Pods, but the upgrade can proceed without them.
          defersSpeakers = try isAwaitingFRRK8s(for: backend, runningSpeakers: running)
          continue
        }
        failures.append(error)
        if object.resource.group == NodeFailure.policy.group { hasAdmissionPolicy = false }
        if [SecurityContextConstraints.resource, ConfigMap.resource].contains(object.resource) {
          lacksPrerequisite = true
        }
      }
    }
    if let first = failures.first { throw first }
    var kept = Set(rendered.map { ObjectKey($0) } + [.configuration(in: namespace)])
    let speakers = try objects.workload(ComponentName.speaker, namespace: namespace)
    let hasOldSpeakers = defersSpeakers || speakers?.hasOutdatedPods == true
    if hasOldSpeakers {
      kept.insert(
        ObjectKey(ConfigMap.resource, ObjectName.frrStartupConfigMap, namespace: namespace))
    }
    if defersSpeakers {
      // Keep the image pull DaemonSet, or the next reconcile would start pulling the image again.
      kept.insert(ObjectKey(DaemonSet.resource, ComponentName.speakerImage, namespace: namespace))
    }
    let keepsFRRK8s = speakersNeedFRRK8s(
      afterSwitchingTo: backend, areRolledOut: !defersSpeakers && speakers?.isRolledOut == true)
    if keepsFRRK8s {
      input.backend = .frrK8s
      kept.formUnion(try Workloads.render(input).map { ObjectKey($0) })
    }
    try await objects.prune { kept.contains($0) || $0.belongsToOperator }
    if !keepsFRRK8s, !hasOldSpeakers {
      try await upstreamCleaner.removeObsoleteObjects(namespace: namespace, keeping: kept)
    }
    return unknownKinds.sorted()
  }

  private func renderingInput(for metalLB: MetalLB, backend: BGPBackend) -> RenderingInput {
    var input = RenderingInput(
      metalLB: metalLB, environment: settings.environment, platform: clusterInfo.platform,
      backend: backend, apiServerPorts: clusterInfo.apiServerPorts,
      clusterScopedOwner: clusterOwner.reference)
    input.floatingIPPorts = l2Advertisements.store.values.floatingIPPorts
    input.supportsAdmissionPolicies =
      objects.isServed(NodeFailure.policy) && objects.isServed(NodeFailure.policyBinding)
    return input
  }

  /// Returns the reason if the resource sets `nodeFailure` but the option cannot be enabled, or `nil` otherwise.
  func nodeFailureProblem(for metalLB: MetalLB, backend: BGPBackend) -> String? {
    NodeFailure.unsupportedReason(for: renderingInput(for: metalLB, backend: backend))
  }

  // MARK: Switching backends

  /// Returns the Linux capabilities that running speakers may need, including speakers created from an older template.
  private func capabilitiesInUse(by running: DaemonSet?) -> Set<String> {
    guard let running else { return [] }
    let current = running.spec?.template.spec.addedCapabilities ?? []
    guard LiveWorkload(running).hasOutdatedPods else { return current }
    let constraints = objects.object(
      ObjectKey(SecurityContextConstraints.resource, ObjectName.speakerSecurityContextConstraints))
    let allowed = constraints?.value["allowedCapabilities"]?.arrayValue ?? []
    return current.union(allowed.compactMap(\.stringValue))
  }

  /// Returns whether the old speakers must keep running because frr-k8s is not ready to take over their announcements.
  private func isAwaitingFRRK8s(for backend: BGPBackend, runningSpeakers running: DaemonSet?) throws
    -> Bool
  {
    guard backend == .frrK8s, let running, let old = BGPBackend(speaker: running), old != backend
    else { return false }
    let frrK8s: DaemonSet? = try objects.object(ComponentName.frrK8s, namespace: namespace)
    return !RolloutState([.daemonSet(ComponentName.frrK8s, frrK8s)]).isRolledOut
  }

  /// Returns whether frr-k8s must keep announcing for nodes whose speaker does not use the new backend yet.
  ///
  /// Always returns `false` with upstream's images. Upstream's speakers do not stop frr-k8s from announcing, so
  /// frr-k8s must be removed first.
  ///
  /// - Parameter areRolledOut: Whether the speaker rollout has completed.
  private func speakersNeedFRRK8s(afterSwitchingTo backend: BGPBackend, areRolledOut: Bool) -> Bool
  {
    guard backend != .frrK8s, !settings.environment.images.areUpstreamImages, !areRolledOut else {
      return false
    }
    let frrK8s = ObjectKey(DaemonSet.resource, ComponentName.frrK8s, namespace: namespace)
    return objects.object(frrK8s) != nil
  }

  /// Removes all workloads. Call this when there is no MetalLB resource.
  func removeAll() async throws {
    try await objects.prune { $0.belongsToOperator }
    try await upstreamCleaner.removeObsoleteObjects(namespace: namespace, keeping: [])
  }

  /// Returns the combined rollout state of the workloads.
  ///
  /// - Parameter backend: The backend in use, or `nil` if it is unknown.
  func rolloutState(of backend: BGPBackend?) throws -> RolloutState {
    func object<R: KubernetesResource>(_ name: String) throws -> R? {
      try objects.object(name, namespace: namespace)
    }
    var workloads: [RolloutState.Workload] = [
      .deployment(ComponentName.controller, try object(ComponentName.controller)),
      .daemonSet(ComponentName.speaker, try object(ComponentName.speaker)),
    ]
    if let imagePull: DaemonSet = try object(ComponentName.speakerImage) {
      workloads.append(.daemonSet(ComponentName.speakerImage, imagePull))
    }
    if backend == .frrK8s {
      workloads += [
        .daemonSet(ComponentName.frrK8s, try object(ComponentName.frrK8s)),
        .deployment(ComponentName.statusCleaner, try object(ComponentName.statusCleaner)),
      ]
    }
    return RolloutState(workloads)
  }
}

extension ObjectKey {
  /// Returns the key of the ConfigMap that is rendered from AddressPools.
  static func configuration(in namespace: String) -> Self {
    Self(ConfigMap.resource, LegacyDocument.configMapName, namespace: namespace)
  }

  /// Whether the object is needed even when there is no MetalLB resource.
  var belongsToOperator: Bool {
    resource == ConfigMap.resource && name.name == ObjectName.tlsConfigMap
  }
}
