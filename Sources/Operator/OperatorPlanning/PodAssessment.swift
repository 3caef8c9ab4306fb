import KubernetesAPI

/// The explanation that a workload's Pods give for a rollout that does not finish.
struct PodAssessment: Sendable, Hashable {
  /// The reason why one of the Pods on a ready node is not ready.
  private(set) var cause: String?
  /// The node of the Pod that ``cause`` describes.
  private(set) var causeNode: String?
  /// The nodes that have a Pod of the workload but are not ready, sorted by name.
  private(set) var unreadyNodes: [String] = []
  /// Whether the workload is a DaemonSet that has a ready, up-to-date Pod on every eligible node that is ready.
  private(set) var isRolledOutOnReadyNodes = false

  init() {}

  /// - Parameters:
  ///   - pods: The workload's Pods, without leftovers.
  ///   - unreadyNodes: The names of the Pods' nodes that are not ready or no longer exist.
  init(_ workload: LiveWorkload, pods: [Pod], unreadyNodes: Set<String>, now: Timestamp) {
    let reachable = pods.filter { !unreadyNodes.contains($0.spec?.nodeName ?? "") }
      .sorted { $0.metadata.name < $1.metadata.name }
    self.unreadyNodes = unreadyNodes.sorted()
    let revision = Self.currentRevision(of: workload, pods: pods)
    let unready = reachable.filter { !$0.isReady && $0.metadata.deletionTimestamp == nil }
    let active = unready.filter { !$0.hasExited }
    let overdue = reachable.first { $0.metadata.deletionTimestamp.map { $0 < now } ?? false }
    let suspect = active.first { $0.revision == revision } ?? active.first
    let culprit = suspect ?? overdue ?? unready.first
    (cause, causeNode) = (culprit?.notReadyExplanation, culprit?.spec?.nodeName)
    guard workload.key.resource == DaemonSet.resource, !unreadyNodes.isEmpty, !reachable.isEmpty,
      workload.hasAllPods
    else { return }
    isRolledOutOnReadyNodes = reachable.allSatisfy { $0.isServing && $0.revision == revision }
  }

  /// Returns the revision of the Pods that have the workload's current template, as far as the Pods show it.
  private static func currentRevision(of workload: LiveWorkload, pods: [Pod]) -> String? {
    guard workload.key.resource == DaemonSet.resource else {
      return pods.max { $0.creationTime < $1.creationTime }?.revision
    }
    // The DaemonSet controller labels each Pod with the generation and the hash of its template. After a rollback, a
    // Pod from an earlier generation can have the current hash.
    let generation = workload.metadata.annotations["deprecated.daemonset.template.generation"]
    return pods.first { $0.metadata.labels["pod-template-generation"] == generation }?.revision
  }
}

extension Pod {
  /// Whether the Pod is ready and is not terminating.
  var isServing: Bool { isReady && metadata.deletionTimestamp == nil }

  /// The hash of the template from which a DaemonSet or a Deployment created the Pod.
  fileprivate var revision: String? {
    metadata.labels["controller-revision-hash"] ?? metadata.labels["pod-template-hash"]
  }

  fileprivate var creationTime: Int64 { metadata.creationTimestamp?.microseconds ?? 0 }
}

extension [Pod] {
  /// Returns a workload's Pods without those that have exited and have been replaced. Kubernetes can keep such a Pod
  /// for months after an eviction or a node shutdown, and it has no effect on a rollout.
  func withoutLeftovers(of workload: LiveWorkload) -> [Pod] {
    // Only a Pod on the same node replaces the Pod of a DaemonSet.
    let isPerNode = workload.key.resource == DaemonSet.resource
    let newestPods = Dictionary(map { (isPerNode ? $0.daemonNode : nil, $0) }) { first, second in
      let isSecondNewer =
        first.creationTime == second.creationTime
        ? first.hasExited : first.creationTime < second.creationTime
      return isSecondNewer ? second : first
    }
    return filter { !$0.hasExited } + newestPods.values.filter(\.hasExited)
  }
}
