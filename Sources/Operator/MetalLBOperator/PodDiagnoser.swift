import KubernetesAPI
import KubernetesClient
import OperatorRendering
import Synchronization
import Timekeeping
import MetalLBAPI

/// Determines why the Pods of a workload are missing or do not start.
///
/// The API server can accept a workload but reject its Pods. A Deployment reports the rejection in its status. A
/// DaemonSet reports it only in events, which are rate limited and remain after the cause has been fixed. Instead
/// of relying on events, this type creates one of the Pods as a dry run.
final class PodDiagnoser: Sendable {
  /// The annotation that the operator changes to make a workload's controller retry immediately.
  static let retryAnnotation = "metallb.io/retry"

  /// The interval between diagnoses while a workload is not ready. A rejection is reported only after the workload has
  /// made no progress for this long, because Pods are also missing briefly during every rollout.
  let interval: Duration
  private let objects: OwnedObjects
  private let client: APIClient
  private let namespace: String
  private let time: TimeSource
  /// The workloads that are missing Pods, keyed by name.
  private let stalls = Mutex<[String: Stall]>([:])

  private struct Stall {
    var workload: LiveWorkload
    var startTime: ContinuousClock.Instant
    var wasRejected = false

    func stillApplies(to other: LiveWorkload) -> Bool {
      workload.metadata.uid == other.metadata.uid && workload.template == other.template
        && workload.createdCount == other.createdCount
        && workload.updatedCount == other.updatedCount
    }
  }

  init(
    objects: OwnedObjects, client: APIClient, namespace: String, interval: Duration,
    time: TimeSource
  ) {
    self.objects = objects
    self.client = client
    self.namespace = namespace
    self.interval = interval
    self.time = time
  }

  /// Returns a problem if the API server rejects the Pods of any workload.
  func podRejectionProblem(for backend: BGPBackend) async throws -> MetalLBConditions.Problem? {
    let incomplete = try workloads(for: backend).filter { !$0.hasAllPods }
    let now = time.now
    let current = stalls.withLock { stalls in
      let current = incomplete.map { workload in
        stalls[workload.metadata.name].flatMap { $0.stillApplies(to: workload) ? $0 : nil }
          ?? Stall(workload: workload, startTime: now)
      }
      stalls = Dictionary(uniqueKeysWithValues: current.map { ($0.workload.metadata.name, $0) })
      return current
    }
    var messages: [String] = []
    for (workload, stall) in zip(incomplete, current)
    where workload.isGenerationObserved && now - stall.startTime >= interval {
      if let reason = try await diagnoseRejection(of: workload, wasRejected: stall.wasRejected) {
        messages.append(Self.rejectionMessage(for: workload, reason: reason))
      }
    }
    guard !messages.isEmpty else { return nil }
    return .init(reason: .podsRejected, message: messages.joined(separator: "; "))
  }

  /// Returns the reasons why Pods cannot be scheduled or started. Reports at most one Pod per unready workload.
  func pendingPodReasons(for backend: BGPBackend) async throws -> [String] {
    var messages: [String] = []
    for workload in try workloads(for: backend)
    where !workload.isRolledOut && workload.createdCount > 0 {
      let labels = (workload.template?.metadata.labels ?? [:]).map { "\($0.key)=\($0.value)" }
      let options = ListOptions(
        labelSelector: labels.sorted().joined(separator: ","),
        fieldSelector: "status.phase=Pending")
      do {
        let pods = try await client.list(Pod.self, namespace: namespace, options: options).items
        messages += pods.compactMap(Self.pendingReason).prefix(1)
      } catch let error as KubernetesError where !error.affectsAllRequests {
        // Ignore the error, because the details are optional. The status still shows that the workload is not ready.
      }
    }
    return messages
  }

  private func workloads(for backend: BGPBackend) throws -> [LiveWorkload] {
    try LiveWorkload.components(of: backend).compactMap {
      try objects.workload($0, namespace: namespace)
    }
  }

  private func diagnoseRejection(of workload: LiveWorkload, wasRejected: Bool) async throws
    -> String?
  {
    guard workload.key.resource == DaemonSet.resource || workload.podCreationFailure != nil,
      let pod = try samplePod(of: workload)
    else { return nil }
    let error = try await client.dryRun(pod: pod)
    if error == nil, wasRejected { try await requestRetry(workload) }
    stalls.withLock { $0[workload.metadata.name]?.wasRejected = error != nil }
    // Treat server errors as rejections too, because an unavailable admission webhook causes a server error.
    let rejections: [KubernetesError.Failure] = [.forbidden, .invalid, .badRequest, .serverError]
    guard let error, rejections.contains(error.failure), !error.isPodCreationForbidden else {
      return workload.podCreationFailure
    }
    return workload.podCreationFailure ?? error.message
  }

  /// Returns a Pod built from the workload's live template, including any fields that admission policies have added to
  /// it.
  private func samplePod(of workload: LiveWorkload) throws -> JSONValue? {
    guard var pod = objects.object(workload.key)?.value[path: ["spec", "template"]] else {
      return nil
    }
    let (kind, name) = (workload.key.resource, workload.metadata.name)
    // Some policies reject Pods that have no owner.
    let owner = OwnerReference(
      apiVersion: kind.apiVersion, kind: kind.kind, name: name, uid: workload.metadata.uid ?? "",
      controller: true)
    pod["apiVersion"] = "v1"
    pod["kind"] = "Pod"
    pod[path: ["metadata", "name"]] = .string("\(name)-sample")
    pod[path: ["metadata", "namespace"]] = .string(namespace)
    pod[path: ["metadata", "ownerReferences"]] = .array([try JSONValue(encoding: owner)])
    return pod
  }

  /// Makes the workload's controller create the missing Pods now. After repeated failures, the controller would
  /// otherwise wait for up to 17 minutes.
  private func requestRetry(_ workload: LiveWorkload) async throws {
    let annotations = [Self.retryAnnotation: workload.metadata.resourceVersion ?? ""]
    _ = try await client.patch(
      workload.key.resource, workload.metadata.name, namespace: namespace,
      .merge(["metadata": ["annotations": .strings(annotations)]]),
      options: WriteOptions(fieldManager: FieldManager.status))
  }

  private static func rejectionMessage(for workload: LiveWorkload, reason: String) -> String {
    var text = """
      \(workload.key.resource.kind) \(workload.metadata.name) lacks \
      \(workload.desiredCount - workload.createdCount) of \(workload.desiredCount) Pods because the API server \
      rejects them: \(reason)
      """
    if reason.contains("violates PodSecurity") {
      text += """
        ; label namespace \(workload.key.name.namespace) with \
        pod-security.kubernetes.io/enforce=privileged
        """
    } else if reason.contains("security context constraint") {
      text += "; \(MetalLBConditions.Problem.openShiftManifestAdvice)"
    }
    return text
  }

  /// Returns the scheduler's or the kubelet's explanation for a pending Pod, or `nil` if the Pod is starting normally.
  private static func pendingReason(_ pod: Pod) -> String? {
    let status = pod.status
    let scheduling = status?.conditions?.first { $0.type == "PodScheduled" && $0.status == .false }
    if let message = scheduling?.message {
      return "Pod \(pod.metadata.name) cannot be scheduled: \(message)"
    }
    let containers = (status?.initContainerStatuses ?? []) + (status?.containerStatuses ?? [])
    let messages = containers.compactMap { $0.state?[path: ["waiting", "message"]]?.stringValue }
    return messages.first.map { "Pod \(pod.metadata.name) cannot start: \($0)" }
  }
}

extension APIClient {
  /// Creates a Pod as a dry run, and returns the error if that fails.
  func dryRun(pod: JSONValue) async throws -> KubernetesError? {
    do {
      _ = try await create(pod, Pod.resource, options: WriteOptions(dryRun: true))
      return nil
    } catch let error as KubernetesError where !error.affectsAllRequests {
      return error
    }
  }
}

extension KubernetesError {
  /// Whether RBAC denied the request to create a Pod. Such a request never reaches admission control.
  var isPodCreationForbidden: Bool { isForbidden && message.contains("cannot create resource") }
}
