import KubernetesAPI
import MetalLBAPI
import OperatorRendering

/// The reasons why the Pods of a workload are missing or not ready.
///
/// The API server can accept a workload but reject its Pods. A Deployment reports the rejection in its status. A
/// DaemonSet reports it only in events, which are rate limited and remain after the cause has been fixed. Instead
/// of relying on events, the operator creates one of the Pods as a dry run.
package struct PodDiagnosis: Sendable {
  /// The annotation that the operator changes to make a workload's controller retry immediately.
  package static let retryAnnotation = "metallb.io/retry"

  /// The maximum number of nodes that one diagnosis looks up. Further nodes are assumed to be ready.
  private static let maximumNodeLookups = 50

  private struct Stall {
    var workload: LiveWorkload
    var nextDiagnosisTime: ContinuousClock.Instant
    var wasRejected = false
    /// The API server's reason for rejecting the workload's Pods.
    var rejection: String?
    var pods = PodAssessment()

    func stillApplies(to other: LiveWorkload) -> Bool {
      workload.metadata.uid == other.metadata.uid && workload.template == other.template
        && workload.counts == other.counts
    }
  }

  /// The workloads that need a diagnosis.
  private var stalls: [Stall] = []
  /// The workloads whose Pods were rejected in the previous diagnosis, but are admitted now.
  private(set) var readmittedWorkloads: [LiveWorkload] = []

  /// The problem to report if the API server rejects Pods that MetalLB needs.
  var rejection: MetalLBConditions.Problem? {
    // A rejection of the image pull Pods is not final, because the rollout may be able to proceed without them.
    let required = stalls.filter { $0.workload.metadata.name != ComponentName.speakerImage }
    return Self.rejectionMessage(for: required).map { .init(reason: .podsRejected, message: $0) }
  }

  /// The reasons why workloads are not ready.
  var causes: [String] {
    [Self.rejectionMessage(for: stalls)].compactMap(\.self)
      + stalls.filter { $0.rejection == nil }.compactMap(\.pods.cause)
  }
  /// The node of a speaker that is not ready, if there is one.
  var unreadySpeakerNode: String? {
    stalls.first { $0.workload.metadata.name == ComponentName.speaker }?.pods.causeNode
  }
  var unreadyNodes: [String] { Set(stalls.flatMap(\.pods.unreadyNodes)).sorted() }
  /// Whether any workload needs another diagnosis.
  var needsPolling: Bool { !stalls.isEmpty }

  init() {}

  /// Diagnoses each workload that has made no progress for one diagnosis interval. The delay is necessary because Pods
  /// are also missing briefly during every rollout.
  init(
    _ snapshot: ReconcileSnapshot, backend: BGPBackend, previous: PodDiagnosis,
    in cluster: any InstallationCluster
  ) async throws {
    let now = snapshot.now
    let interval = snapshot.options.podDiagnosisInterval
    let workloads = (LiveWorkload.components(of: backend) + [ComponentName.speakerImage])
      .compactMap(snapshot.workload)
    for workload in workloads where !workload.isRolledOut || workload.misscheduledCount > 0 {
      var stall =
        previous.stall(of: workload)
        ?? Stall(workload: workload, nextDiagnosisTime: now + interval)
      if workload.isGenerationObserved, now >= stall.nextDiagnosisTime {
        stall.workload = workload
        stall.rejection = try await diagnoseRejection(&stall, snapshot: snapshot, in: cluster)
        stall.pods =
          try await assessPods(of: workload, now: snapshot.wallClock, in: cluster) ?? stall.pods
        // Check less often if only nodes are down, which can last for days.
        let isSettled = workload.isRolledOut || stall.pods.isRolledOutOnReadyNodes
        stall.nextDiagnosisTime = now + interval * (isSettled ? 30 : 1)
      }
      stalls.append(stall)
    }
  }

  /// Returns whether a workload is rolled out, ignoring the nodes that the last diagnosis found not to be ready.
  func isRolledOut(_ workload: LiveWorkload) -> Bool {
    workload.isRolledOut || stall(of: workload)?.pods.isRolledOutOnReadyNodes == true
  }

  /// Returns the number of Pods on nodes that are not ready, for each DaemonSet that has yet to update other nodes.
  func stuckPodCounts(in snapshot: ReconcileSnapshot) -> [String: Int] {
    var counts: [String: Int] = [:]
    for stall in stalls
    where !stall.pods.isRolledOutOnReadyNodes && !stall.pods.unreadyNodes.isEmpty {
      let name = stall.workload.metadata.name
      if snapshot.workload(name).map(stall.stillApplies) == true {
        counts[name] = stall.pods.unreadyNodes.count
      }
    }
    return counts
  }

  private func stall(of workload: LiveWorkload) -> Stall? {
    stalls.first { $0.stillApplies(to: workload) }
  }

  /// Returns `nil` if the Pods or their nodes cannot be read. The status then still shows which workload is not ready.
  private func assessPods(
    of workload: LiveWorkload, now: Timestamp, in cluster: any InstallationCluster
  ) async throws
    -> PodAssessment?
  {
    let labels = (workload.template?.metadata.labels ?? [:]).map { "\($0.key)=\($0.value)" }
    do {
      let pods = try await cluster.pods(matching: labels.sorted().joined(separator: ","))
        .withoutLeftovers(of: workload)
      let suspects = Set(pods.filter { !$0.isServing }.compactMap { $0.spec?.nodeName })
        .sorted().prefix(Self.maximumNodeLookups)
      var unreadyNodes: Set<String> = []
      for name in suspects {
        if try await cluster.node(name)?.isReady != true { unreadyNodes.insert(name) }
      }
      return PodAssessment(workload, pods: pods, unreadyNodes: unreadyNodes, now: now)
    } catch let error as KubernetesError where !error.affectsAllRequests {
      return nil
    }
  }

  private mutating func diagnoseRejection(
    _ stall: inout Stall, snapshot: ReconcileSnapshot, in cluster: any InstallationCluster
  )
    async throws -> String?
  {
    let workload = stall.workload
    guard !workload.hasAllPods,
      workload.key.resource == DaemonSet.resource || workload.podCreationFailure != nil,
      // The live template includes the fields that admission policies have added to it.
      let pod = try snapshot.objects[workload.key]?.value.samplePod(
        of: workload.key, uid: workload.metadata.uid ?? "")
    else { return nil }
    let error = try await cluster.rejection(ofPod: pod)
    if error == nil, stall.wasRejected { readmittedWorkloads.append(workload) }
    stall.wasRejected = error != nil
    // Treat server errors as rejections too, because an unavailable admission webhook causes a server error.
    let rejections: [KubernetesError.Failure] = [.forbidden, .invalid, .badRequest, .serverError]
    guard let error, rejections.contains(error.failure), !error.isRBACDenied else {
      return workload.podCreationFailure
    }
    return workload.podCreationFailure ?? error.message
  }

  /// Returns `nil` if no Pods are rejected. All remedies come first, because a single reason can exceed an event's length.
  private static func rejectionMessage(for stalls: [Stall]) -> String? {
    var advice: [String] = []
    var details: [String] = []
    for stall in stalls {
      guard let reason = stall.rejection else { continue }
      let workload = stall.workload
      advice += remedies(for: workload, reason: reason).filter { !advice.contains($0) }
      details.append(
        """
        \(workload.key.resource.kind) \(workload.metadata.name) lacks \
        \(workload.desiredCount - workload.createdCount) of \(workload.desiredCount) Pods: \(reason)
        """)
    }
    guard !details.isEmpty else { return nil }
    return (["the API server rejects Pods"] + advice + details).joined(separator: "; ")
  }

  private static func remedies(for workload: LiveWorkload, reason: String) -> [String] {
    let namespace = workload.key.name.namespace
    let message = APIServerMessage(reason)
    if message.isPodSecurityDenial {
      return ["label namespace \(namespace) with pod-security.kubernetes.io/enforce=privileged"]
    }
    guard message.isSCCDenial else { return [] }
    if let remedy = capabilityRemedy(forSCCDenial: reason) { return [remedy] }
    let reinstall =
      "install MetalLB with metallb-operator-openshift.yaml or the OpenShift OLM bundle"
    guard let pod = workload.template?.spec, pod.hostNetwork == true else { return [reinstall] }
    let grant =
      "oc adm policy add-scc-to-user privileged -n \(namespace) -z \(pod.serviceAccountName ?? "")"
    return [reinstall, "to keep the Kubernetes manifest, run \"\(grant)\""]
  }

  /// Names the capabilities to add to the SCC that comes closest to admitting a Pod, if that SCC lacks nothing else.
  /// OpenShift's message lists every violation of every SCC that the Pod may use.
  private static func capabilityRemedy(forSCCDenial reason: String) -> String? {
    let violations = reason.matches(
      of: /provider ([\w.-]+): \S+ (?:Invalid value: "(\w+)": capability may not be added)?/)
    var candidates: [(scc: Substring, lacking: [Substring])] = []
    for (scc, matches) in Dictionary(grouping: violations, by: { $0.output.1 }) {
      let lacking = matches.compactMap { $0.output.2 }
      if lacking.count == matches.count { candidates.append((scc, Set(lacking).sorted())) }
    }
    let closest = candidates.min { ($0.lacking.count, $0.scc) < ($1.lacking.count, $1.scc) }
    return closest.map {
      "add \($0.lacking.joined(separator: " and ")) to allowedCapabilities of SCC \($0.scc)"
    }
  }
}
