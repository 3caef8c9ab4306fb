import ControllerRuntime
import ErrorText
import KubernetesAPI
import KubernetesClient
import Logging
import MetalLBAPI
import OperatorRendering
import Synchronization
import Timekeeping

/// Restarts the Pods whose ServiceAccount has been recreated, as happens when the operator is reinstalled.
///
/// It deletes the Pods instead of changing their template, because a template change would make a DaemonSet replace all
/// of its unready Pods at the same time.
final class StalePodRestarter: Sendable {
  struct Status: Sendable, Hashable {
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

  /// The interval for polling the progress of a restart. Polling is needed because the operator does not watch Pods.
  static let pollInterval = Duration.seconds(5)

  let serviceAccounts: Informer<ServiceAccount>
  private let settings: OperatorSettings
  private let objects: OwnedObjects
  private let client: APIClient
  private let time: TimeSource
  private let logger: Logger
  /// The ServiceAccount UID of each workload, as of the last check that found no stale Pods.
  private let checkedAccountUIDs = Mutex<[String: String]>([:])

  init(
    settings: OperatorSettings, objects: OwnedObjects, client: APIClient, time: TimeSource,
    logger: Logger
  ) {
    serviceAccounts = Informer(
      client: client, namespace: settings.namespace, isOptional: true, time: time, logger: logger)
    self.settings = settings
    self.objects = objects
    self.client = client
    self.time = time
    self.logger = logger
  }

  /// Deletes the stale Pods that are due for a restart. API errors are returned in the status instead of being thrown,
  /// so that they do not block other changes.
  func restartStalePods() async throws -> Status {
    var status = Status()
    guard serviceAccounts.unavailableError == nil else { return status }
    for workload in try workloads() {
      do {
        try await restartStalePods(of: workload, status: &status)
      } catch let error as KubernetesError {
        status.problem = .init(
          reason: .failedToSync,
          message: "cannot check or restart the Pods of \(workload.description): \(error.plainText)"
        )
      }
    }
    return status
  }

  private func restartStalePods(of workload: Workload, status: inout Status) async throws {
    let namespace = settings.namespace
    let account = serviceAccounts.store[
      NamespacedName(namespace: namespace, name: workload.serviceAccountName)]
    let uid = account?.metadata.uid ?? ""
    guard checkedAccountUIDs.withLock({ $0[workload.description] }) != uid else { return }
    let pods = try await client.list(
      Pod.self, namespace: namespace, options: ListOptions(labelSelector: workload.labelSelector)
    ).items.filter { $0.spec?.serviceAccountName == workload.serviceAccountName }
    guard let account else {
      guard !pods.isEmpty else {
        return checkedAccountUIDs.withLock { $0[workload.description] = uid }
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
      pods, account: account, expected: workload.expectedPodCount, now: time.wallClock)
    guard stale.count > 0 else {
      return checkedAccountUIDs.withLock { $0[workload.description] = uid }
    }
    status.pendingRestarts.append(
      """
      \(workload.description): restarting Pods because ServiceAccount \(workload.serviceAccountName) was \
      recreated, \(stale.count) remaining
      """)
    for pod in stale.podsToDelete {
      guard try await client.deleteIfPresent(pod) else { continue }
      logger.info(
        "restarted Pod because its ServiceAccount was recreated",
        metadata: [
          "pod": "\(pod.metadata.name)", "serviceAccount": "\(workload.serviceAccountName)",
        ])
    }
    if workload.isSpeaker { status.pausesSpeakerRollout = stale.isProgressing }
  }

  private func workloads() throws -> [Workload] {
    let (namespace, names) = (settings.namespace, settings.environment.nameAffixes)
    var workloads = [
      Workload(
        description: "the webhook server",
        serviceAccountName: names(ServiceAccountName.webhookServer),
        labelSelector: WebhookServerPods.selector)
    ]
    for name in [
      ComponentName.controller, ComponentName.statusCleaner, ComponentName.speaker,
      ComponentName.frrK8s,
    ] {
      guard let live = try objects.workload(name, namespace: namespace),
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
}
