import Announcement
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import Timekeeping

/// Reads this speaker's Pod and DaemonSet when the process shuts down.
struct WorkloadReader: Sendable {
  private enum Owner {
    case unknown
    case deleted
    case found(DaemonSet)
  }

  private static let templateRequestTimeout = Duration.seconds(3)

  let client: APIClient
  let pod: CurrentPod
  let podName: String
  let namespace: String
  /// The Pods of all speakers, or nil if they are not tracked.
  let speakerPods: SpeakerPodTracker?
  let time: TimeSource

  /// Whether the cache shows that the Pod is terminating or gone.
  var isPodDeletedInCache: Bool {
    guard speakerPods?.hasSynced == true, let pods = speakerPods?.all else { return false }
    return !pods.contains { $0.metadata.name == podName && $0.metadata.deletionTimestamp == nil }
  }

  /// Returns what the API server reports within the timeout, and otherwise what the cache shows.
  func read(within timeout: Duration) async -> SpeakerWorkload {
    async let deletion = isPodDeleted(within: timeout)
    let owner = await fetchOwner(within: timeout)
    let isDeleted = await deletion
    var workload = SpeakerWorkload(isPodDeleted: isDeleted, isPodOutdated: isDeleted)
    switch owner {
    case .unknown: break
    case .deleted: workload.isDaemonSetDeleted = true
    case .found(let daemonSet):
      let pods = speakerPods?.all ?? []
      guard let own = pods.first(where: { $0.metadata.name == podName }) else { break }
      workload.isPodOutdated = own.isBeingReplaced(by: daemonSet, among: pods)
    }
    return workload
  }

  /// Whether the next speaker on this node will have the given environment variable. Returns true if that cannot be
  /// determined.
  func replacementPodHas(environmentVariable name: String) async -> Bool {
    switch await fetchOwner(within: Self.templateRequestTimeout) {
    case .unknown: return true
    case .deleted: return false
    case .found(let daemonSet):
      let containers = daemonSet.spec?.template.spec.containers ?? []
      return containers.isEmpty
        || containers.contains { $0.env?.contains { $0.name == name } ?? false }
    }
  }

  /// The cache can lag behind the kubelet, especially if Pods are polled.
  private func isPodDeleted(within timeout: Duration) async -> Bool {
    if isPodDeletedInCache { return true }
    let isRunning = try? await time.withTimeout(timeout) {
      try await pod.existsAndIsNotTerminating()
    }
    return isRunning == false || isPodDeletedInCache
  }

  private func fetchOwner(within timeout: Duration) async -> Owner {
    let result = try? await time.withTimeout(timeout) { () async throws -> Owner in
      guard let owner = try await pod.controller(), owner.kind == DaemonSet.resource.kind else {
        return .unknown
      }
      let found = try await client.find(DaemonSet.self, owner.name, namespace: namespace)
      guard let found, found.metadata.uid == owner.uid, found.metadata.deletionTimestamp == nil
      else { return .deleted }
      return .found(found)
    }
    return result ?? .unknown
  }
}
