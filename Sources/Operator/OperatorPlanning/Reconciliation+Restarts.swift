import KubernetesAPI
import MetalLBAPI
import OperatorRendering

extension Reconciliation {
  struct RestartStatus: Sendable, Hashable {
    /// A description of each workload that still has stale Pods.
    var pendingRestarts: [String] = []
    /// Whether the speakers' template must stay unchanged until their restart has finished.
    var pausesSpeakerRollout = false
    /// A problem that keeps the Pods from getting a valid token, such as a missing ServiceAccount or an API error.
    var problem: MetalLBConditions.Problem?
  }

  private struct Workload {
    var description: String
    var serviceAccountName: String
    var labelSelector: String
    /// The desired number of Pods for a DaemonSet, or `nil` for a Deployment.
    var expectedPodCount: Int?
    var isSpeaker = false
  }

  /// Restarts the Pods whose ServiceAccount has been recreated, as happens when the operator is reinstalled.
  ///
  /// It deletes the Pods instead of changing their template, because a template change would make a DaemonSet replace all
  /// of its unready Pods at the same time.
  /// API errors are returned in the status instead of being thrown, so that they do not block other changes.
  func restartStalePods() async throws -> RestartStatus {
    var status = RestartStatus()
    guard snapshot.serviceAccounts != nil else { return status }
    for workload in workloads() {
      do {
        try await restartStalePods(of: workload, status: &status)
      } catch let error as KubernetesError {
        requeue(after: shortPollInterval)
        status.problem = .init(
          reason: .failedToSync,
          message: "cannot check or restart the Pods of \(workload.description): \(error)"
        )
      }
    }
    return status
  }

  private func restartStalePods(of workload: Workload, status: inout RestartStatus) async throws {
    let namespace = environment.namespace
    let account = snapshot.serviceAccounts?.first {
      $0.metadata.name == workload.serviceAccountName
    }
    let uid = account?.metadata.uid ?? ""
    guard history.checkedAccountUIDs[workload.description] != uid else { return }
    let pods = try await cluster.pods(matching: workload.labelSelector)
      .filter { $0.spec?.serviceAccountName == workload.serviceAccountName }
    guard let account else {
      guard !pods.isEmpty else {
        history.checkedAccountUIDs[workload.description] = uid
        return
      }
      // Do not delete the Pods, because the API server would reject their replacements.
      status.problem = .init(
        reason: .serviceAccountMissing,
        message: """
          ServiceAccount \(workload.serviceAccountName) does not exist, so the Pods of \
          \(workload.description) cannot use the Kubernetes API; apply the installation manifest \
          again, and if this message remains, restart the operator with "kubectl -n \(namespace) \
          delete pod -l app=metallb,component=operator"
          """)
      return
    }
    let stale = StalePods(
      pods, account: account, expected: workload.expectedPodCount, now: snapshot.wallClock)
    guard stale.count > 0 else {
      history.checkedAccountUIDs[workload.description] = uid
      return
    }
    status.pendingRestarts.append(
      """
      \(workload.description): restarting Pods because ServiceAccount \(workload.serviceAccountName) was \
      recreated, \(stale.count) remaining
      """)
    // Poll, because the operator does not watch Pods.
    requeue(after: shortPollInterval)
    for pod in stale.podsToDelete { try await delete(pod, .stalePod) }
    if workload.isSpeaker { status.pausesSpeakerRollout = stale.isProgressing }
  }

  private func workloads() -> [Workload] {
    var workloads = [
      Workload(
        description: "the webhook server",
        serviceAccountName: environment.nameAffixes(ServiceAccountName.webhookServer),
        labelSelector: WebhookServerPods.selector)
    ]
    for name in [
      ComponentName.controller, ComponentName.statusCleaner, ComponentName.speaker,
      ComponentName.frrK8s,
    ] {
      guard let live = snapshot.workload(name),
        let account = live.template?.spec.serviceAccountName
      else { continue }
      let labels = (live.selector?.matchLabels ?? [:]).map { "\($0.key)=\($0.value)" }
      workloads.append(
        Workload(
          description: "\(live.key.resource.kind) \(name)", serviceAccountName: account,
          labelSelector: labels.sorted().joined(separator: ","),
          expectedPodCount: live.key.resource == DaemonSet.resource ? live.desiredCount : nil,
          isSpeaker: name == ComponentName.speaker))
    }
    return workloads
  }

  /// Passes the cluster's TLS settings to the webhook server, which runs even without a MetalLB resource.
  ///
  /// The server reads the settings only at startup. Pods that predate the last change are therefore deleted, and their
  /// Deployment replaces them.
  ///
  /// - Returns: The key of the ConfigMap if another application's object has its name, and otherwise nothing.
  func applyWebhookServerSettings() async throws -> [ObjectKey] {
    let stored = snapshot.objects[snapshot.key(ConfigMap.resource, ObjectName.tlsConfigMap)]
    let storedOwner = snapshot.cluster.isComplete ? nil : stored?.metadata.ownerReferences.first
    let rendered = try TLSSettings.configMap(
      environment.tls, namespace: environment.namespace,
      owner: snapshot.cluster.operatorDeployment ?? storedOwner)
    let conflicts = try await nameConflicts(of: [rendered])
    guard conflicts.isEmpty else { return conflicts }
    try await apply(rendered)
    guard snapshot.options.restartsWebhookServers,
      let changed = snapshot.objects[ObjectKey(rendered)].flatMap(Self.lastChangeTime),
      changed != history.handledTLSChange
    else { return [] }
    for pod in try await cluster.pods(matching: WebhookServerPods.selector) {
      let isOutdated = pod.metadata.creationTimestamp.map { $0 <= changed } ?? false
      if isOutdated, pod.metadata.deletionTimestamp == nil {
        try await delete(pod, .outdatedWebhookServer)
      }
    }
    history.handledTLSChange = changed
    return []
  }

  /// Returns the time of the last change, or `nil` if the settings have always been empty. In that case, no server needs a
  /// restart.
  private static func lastChangeTime(of settings: LiveObject) -> Timestamp? {
    let changed = ManagedFields(settings.value).lastApplyTime(by: FieldManager.renderedObjects)
    let isEmpty = (settings.value["data"]?.objectValue ?? [:]).allSatisfy { $0.value == "" }
    guard isEmpty, let changed, let created = settings.metadata.creationTimestamp else {
      return changed
    }
    // The API server sets the apply time just before the creation time, so the apply time can be a second earlier.
    return changed <= created ? nil : changed
  }
}
