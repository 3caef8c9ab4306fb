import Announcement
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import Timekeeping

/// The reason why this speaker is shutting down.
enum ShutdownCause: Sendable, Hashable {
  /// The DaemonSet has been deleted or is being deleted.
  case uninstalled
  case departure(SpeakerShutdownReason)
}

/// Determines why this speaker is shutting down. The cause controls what happens to the speaker's addresses.
///
/// | Cause | Routers | Other speakers (layer 2) |
/// |---|---|---|
/// | the DaemonSet is deleted or being deleted | drop the routes immediately | take over the addresses |
/// | the node shuts down or leaves (`SpeakerShutdownReason`) | shift traffic, then drop the routes | take over the addresses |
/// | anything else, such as an update or a crash | keep the routes until the restart | answer on its behalf until then |
///
/// If the DaemonSet cannot be read, the deletion of the speaker's Pod is treated as an update.
struct ShutdownInspector: Sendable {
  private enum OwnerLookupResult {
    case unknown
    case deleted
    case found(DaemonSet)
  }

  /// The timeout for the API requests. Sessions and routes stay unchanged in the meantime.
  private static let requestTimeout = Duration.seconds(3)
  /// The API request timeout while the node is being drained and may soon lose its network.
  private static let drainRequestTimeout = Duration.seconds(1)

  let client: APIClient
  let pod: CurrentPod
  let podName: String
  let namespace: String
  /// The Pods of all speakers, or nil if they are not tracked.
  let speakerPods: SpeakerPodTracker?
  let time: TimeSource

  func determineCause(_ view: SpeakerView?) async -> ShutdownCause {
    let node = view.flatMap { $0.cluster.nodes[$0.node] }
    if node?.isShuttingDown == true { return .departure(.nodeShutdown) }
    let mayLeave = SpeakerShutdownReason(node: node, isReplaced: false) == .nodeDrain
    let owner = await fetchOwner(within: mayLeave ? Self.drainRequestTimeout : Self.requestTimeout)
    if case .deleted = owner { return .uninstalled }
    let daemonSet: DaemonSet? = if case .found(let found) = owner { found } else { nil }
    let pods = speakerPods?.all ?? []
    let own = pods.first { $0.metadata.name == podName }
    return .departure(
      SpeakerShutdownReason(
        node: node, isReplaced: own?.isBeingReplaced(by: daemonSet, among: pods) ?? true))
  }

  /// Whether the next speaker on this node will have the given environment variable. Returns true if that cannot be
  /// determined.
  func replacementPodHas(environmentVariable name: String) async -> Bool {
    guard case .found(let daemonSet) = await fetchOwner(within: Self.requestTimeout) else {
      return true
    }
    let containers = daemonSet.spec?.template.spec.containers ?? []
    return containers.isEmpty
      || containers.contains { $0.env?.contains { $0.name == name } ?? false }
  }

  private func fetchOwner(within duration: Duration) async -> OwnerLookupResult {
    let result = try? await time.withTimeout(duration) { () async throws -> OwnerLookupResult in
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
