import KubernetesAPI
import KubernetesClient
import MetalLBAPI
import OperatorRendering
import Synchronization
import Timekeeping

/// Determines why the Pods of a workload are missing or not ready.
///
/// The API server can accept a workload but reject its Pods. A Deployment reports the rejection in its status. A
/// DaemonSet reports it only in events, which are rate limited and remain after the cause has been fixed. Instead
/// of relying on events, this type creates one of the Pods as a dry run.
final class PodDiagnoser: Sendable {
  /// The annotation that the operator changes to make a workload's controller retry immediately.
  static let retryAnnotation = "metallb.io/retry"

  /// The interval between diagnoses while a workload is not ready. The first diagnosis runs after the workload has
  /// made no progress for this long, because Pods are also missing briefly during every rollout.
  let interval: Duration
  private let objects: OwnedObjects
  private let client: APIClient
  private let namespace: String
  private let time: TimeSource
  /// The workloads that need a diagnosis, keyed by name.
  private let stalls = Mutex<[String: Stall]>([:])

  /// The maximum number of nodes that one diagnosis looks up. Further nodes are assumed to be ready.
  private static let maximumNodeLookups = 50

  private struct Stall {
    var workload: LiveWorkload
    var nextDiagnosisTime: ContinuousClock.Instant
    var wasRejected = false
    /// The message to report if the API server rejects the workload's Pods.
    var rejection: String?
    var pods = PodAssessment()

    func stillApplies(to other: LiveWorkload) -> Bool {
      workload.metadata.uid == other.metadata.uid && workload.template == other.template
        && workload.counts == other.counts
    }
  }

  /// The combined results for all workloads.
  struct Diagnosis {
    /// The problem to report if the API server rejects Pods that MetalLB needs.
    var rejection: MetalLBConditions.Problem?
    /// The other reasons why workloads are not ready.
    var causes: [String]
    var unreadyNodes: [String]
    /// Whether any workload needs another diagnosis.
    var needsPolling: Bool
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

  /// Diagnoses each workload that has stopped making progress.
  func diagnose(_ backend: BGPBackend) async throws -> Diagnosis {
    let now = time.now
    let workloads = try (LiveWorkload.components(of: backend) + [ComponentName.speakerImage])
      .compactMap { try objects.workload($0, namespace: namespace) }
    var current: [Stall] = []
    for workload in workloads where !workload.isRolledOut || workload.misscheduledCount > 0 {
      var stall =
        stall(of: workload) ?? Stall(workload: workload, nextDiagnosisTime: now + interval)
      if workload.isGenerationObserved, now >= stall.nextDiagnosisTime {
        stall.workload = workload
        stall.rejection = try await diagnoseRejection(&stall).map {
          Self.rejectionMessage(for: workload, reason: $0)
        }
        stall.pods = try await assessPods(of: workload) ?? stall.pods
        // Check less often if only nodes are down, which can last for days.
        let isSettled = workload.isRolledOut || stall.pods.isRolledOutOnReadyNodes
        stall.nextDiagnosisTime = now + interval * (isSettled ? 30 : 1)
      }
      current.append(stall)
    }
    let byName = Dictionary(uniqueKeysWithValues: current.map { ($0.workload.metadata.name, $0) })
    stalls.withLock { $0 = byName }
    // A rejection of the image pull Pods is not final, because the rollout may be able to proceed without them.
    let rejections = current.filter { $0.workload.metadata.name != ComponentName.speakerImage }
      .compactMap(\.rejection)
    return Diagnosis(
      rejection: rejections.isEmpty
        ? nil : .init(reason: .podsRejected, message: rejections.joined(separator: "; ")),
      causes: current.compactMap { $0.rejection ?? $0.pods.cause },
      unreadyNodes: Set(current.flatMap(\.pods.unreadyNodes)).sorted(),
      needsPolling: !current.isEmpty)
  }

  /// Returns whether a workload is rolled out, ignoring the nodes that the last diagnosis found not to be ready.
  func isRolledOut(_ workload: LiveWorkload) -> Bool {
    workload.isRolledOut || stall(of: workload)?.pods.isRolledOutOnReadyNodes == true
  }

  /// Returns the number of Pods on nodes that are not ready, for each DaemonSet that has yet to update other nodes.
  func stuckPodCounts() throws -> [String: Int] {
    try stalls.withLock { $0 }.compactMapValues { stall in
      guard let live = try objects.workload(stall.workload.metadata.name, namespace: namespace),
        stall.stillApplies(to: live), !stall.pods.isRolledOutOnReadyNodes,
        !stall.pods.unreadyNodes.isEmpty
      else { return nil }
      return stall.pods.unreadyNodes.count
    }
  }

  private func stall(of workload: LiveWorkload) -> Stall? {
    stalls.withLock { $0[workload.metadata.name] }.flatMap {
      $0.stillApplies(to: workload) ? $0 : nil
    }
  }

  /// Returns `nil` if the Pods or their nodes cannot be read. The status then still shows which workload is not ready.
  private func assessPods(of workload: LiveWorkload) async throws -> PodAssessment? {
    let labels = (workload.template?.metadata.labels ?? [:]).map { "\($0.key)=\($0.value)" }
    let options = ListOptions(labelSelector: labels.sorted().joined(separator: ","))
    do {
      let pods = try await client.list(Pod.self, namespace: namespace, options: options).items
      var unreadyNodes: Set<String> = []
      let suspects = Set(pods.filter { !$0.isServing }.compactMap { $0.spec?.nodeName })
      for name in suspects.sorted().prefix(Self.maximumNodeLookups) {
        let nodes = try await client.list(
          Node.self, options: ListOptions(fieldSelector: "metadata.name=\(name)"))
        if nodes.items.first?.isReady != true { unreadyNodes.insert(name) }
      }
      return PodAssessment(workload, pods: pods, unreadyNodes: unreadyNodes)
    } catch let error as KubernetesError where !error.affectsAllRequests {
      return nil
    }
  }

  private func diagnoseRejection(_ stall: inout Stall) async throws -> String? {
    let workload = stall.workload
    guard !workload.hasAllPods,
      workload.key.resource == DaemonSet.resource || workload.podCreationFailure != nil,
      let pod = try samplePod(of: workload)
    else { return nil }
    let error = try await client.dryRun(pod: pod)
    if error == nil, stall.wasRejected { try await requestRetry(workload) }
    stall.wasRejected = error != nil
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
