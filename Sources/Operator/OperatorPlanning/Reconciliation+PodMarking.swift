import KubernetesAPI
import MetalLBAPI
import OperatorRendering

/// Decides whether the controller marks the Pods of failed nodes. Whatever prevents that leaves it off, and blocks nothing
/// else.
extension Reconciliation {
  private var currentPodMarking: PodMarking? {
    snapshot.deployments[ComponentName.controller].flatMap(PodMarking.init(controller:))
  }

  /// The number of nodes that have a speaker or need one, or nil until the DaemonSet has a status.
  private var speakerCount: Int? {
    let status = snapshot.daemonSets[ComponentName.speaker]?.status
    return status?.observedGeneration == nil
      ? nil : status.map { $0.desiredNumberScheduled + $0.numberMisscheduled }
  }

  /// Whether the cluster needs the automatic form. Reports come and go while speakers restart, so only a majority with
  /// positive evidence changes the result.
  var needsPodMarking: Bool {
    let reports = snapshot.speakerReports.states.filter { $0.speakerNode != nil }
    func hasMajority(_ isEvidence: (DataPlane) -> Bool) -> Bool {
      2 * reports.compactMap(\.failover?.dataPlane).count(where: isEvidence)
        > max(speakerCount ?? 0, reports.count)
    }
    return currentPodMarking == .automatic
      ? !hasMajority(\.isKubeProxy) : hasMajority(\.needsPodMarking)
  }

  /// Returns what prevents the form that `input` has, if anything.
  ///
  /// - Parameter rendered: The objects for `input`.
  func podMarkingObstacle(for input: RenderingInput, rendered: [RenderedObject]) async throws
    -> PodMarking.Obstacle?
  {
    guard let marking = input.podMarking else { return nil }
    if let speakerCount, speakerCount < PodMarking.minimumSpeakerCount { return .tooFewSpeakers }
    for object in rendered where isPermission(ObjectKey(object)) {
      if try await isRejected(object) { return .rejected }
    }
    guard currentPodMarking == nil else { return nil }
    // A default must leave room for the additional Pod that the rollout of any Deployment needs.
    return try await hasQuota(forPods: marking == .automatic ? 2 : 1, input) ? nil : .quota
  }

  /// Returns whether an object grants or restricts the controller's permission to update Pods.
  func isPermission(_ key: ObjectKey) -> Bool {
    NodeFailure.kinds.contains(key.resource)
      && key.name.name == environment.nameAffixes(NodeFailure.name)
  }

  /// Whether the controller is proven not to have the permission, so that its admission policy can be deleted.
  var isPermissionRevoked: Bool {
    snapshot.availability[ClusterRoleBinding.resource]?.rejection == nil
      && snapshot.objects[
        snapshot.key(ClusterRoleBinding.resource, environment.nameAffixes(NodeFailure.name))] == nil
  }

  private func isRejected(_ object: RenderedObject) async throws -> Bool {
    // The operator could not remove an object that it cannot list.
    guard snapshot.availability[object.resource]?.rejection == nil else { return true }
    guard !isUpToDate(object) else { return false }
    var isTaken = false
    let error = try await cluster.rejection {
      isTaken = try await !nameConflicts(of: [object]).isEmpty
      try await cluster.admit(object)
    }
    return isTaken || error.map { !$0.isTransient || currentPodMarking == nil } == true
  }

  /// Returns whether the namespace's quotas have room for more controller Pods, after all essential Pods have been created.
  private func hasQuota(forPods count: Int, _ input: RenderingInput) async throws -> Bool {
    var quotas: [JSONValue] = []
    _ = try await cluster.rejection { quotas = try await cluster.resourceQuotas() }
    let isInstalled = LiveWorkload.components(of: input.backend).allSatisfy {
      snapshot.workload($0).map { $0.isGenerationObserved && $0.hasAllPods } == true
    }
    guard isInstalled else { return quotas.isEmpty }
    // A quota with a scope may not apply, which the dry run shows.
    for quota in quotas
    where quota["spec"]?["scopes"] == nil && quota["spec"]?["scopeSelector"] == nil {
      for name in ["pods", "count/pods"] {
        let numbers = ["hard", "used"].compactMap {
          quota[path: ["status", $0, name]]?.stringValue.flatMap { UInt32($0) }
        }
        if numbers.count == 2, Int(numbers[0]) - Int(numbers[1]) < count { return false }
      }
    }
    var pod = Workloads.dryRunPod(of: ComponentName.controller, input)
    if count > 1, var twin = pod.spec?.containers?.first {
      (twin.name, twin.ports) = ("rollout", nil)
      pod.spec?.containers?.append(twin)
    }
    return try await cluster.rejection(ofPod: pod.jsonValue())?.serverMessage.reportsExceededQuota
      != true
  }
}
