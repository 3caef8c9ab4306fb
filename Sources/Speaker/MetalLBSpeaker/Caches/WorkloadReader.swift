import Announcement
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import MetalLBAPI
import NodeRules
import Timekeeping

/// Reads this speaker's Pod, DaemonSet and Node when the process shuts down.
struct WorkloadReader: Sendable {
  private enum Lookup<Object: Sendable>: Sendable {
    case unknown
    case deleted
    case found(Object)

    var object: Object? { if case .found(let object) = self { object } else { nil } }
    var isDeleted: Bool { if case .deleted = self { true } else { false } }
  }

  private static let templateRequestTimeout = Duration.seconds(3)

  let client: APIClient
  let pod: CurrentPod
  let podName: String
  let nodeName: String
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
    // The caches can lag behind the kubelet, and they omit the fields that affect scheduling.
    async let podLookup = fetch(Pod.self, podName, namespace: namespace, within: timeout)
    async let nodeLookup = fetch(Node.self, nodeName, namespace: nil, within: timeout)
    let owner = await fetchOwner(within: timeout)
    let (ownPod, node) = await (podLookup, nodeLookup)
    let isDeleted =
      ownPod.isDeleted || ownPod.object?.metadata.deletionTimestamp != nil || isPodDeletedInCache
    var workload = SpeakerWorkload(isPodDeleted: isDeleted, isPodOutdated: isDeleted)
    // Upstream's RBAC rules do not allow reading the DaemonSet, but the Pod has its node selector and tolerations.
    let template = owner.object?.spec?.template.spec ?? ownPod.object?.spec
    workload.fitsNode = node.object.flatMap { template?.fits($0) } ?? !node.isDeleted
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

  /// Returns a reference to this speaker's DaemonSet, or nil if it is being deleted, cannot be read, or will start
  /// an upstream speaker.
  func daemonSetReference(within timeout: Duration) async -> OwnerReference? {
    guard let daemonSet = await fetchOwner(within: timeout).object,
      daemonSet.metadata.annotations[DaemonSet.upstreamImageAnnotation] == nil
    else { return nil }
    return daemonSet.ownerReference(controller: false, blockOwnerDeletion: false)
  }

  /// Returns the features that the next speaker on this node will have enabled, or all if that cannot be determined.
  func featuresOfReplacementPod() async -> Set<NodeFeature> {
    switch await fetchOwner(within: Self.templateRequestTimeout) {
    case .unknown: return Set(NodeFeature.allCases)
    case .deleted: return []
    case .found(let daemonSet):
      let containers = daemonSet.spec?.template.spec.containers ?? []
      func variable(_ name: String) -> EnvVar? {
        containers.lazy.flatMap { $0.env ?? [] }.first { $0.name == name }
      }
      let features = NodeFeature.allCases.filter { feature in
        switch feature {
        case .ping: containers.isEmpty || variable(ExtensionVariable.icmpReplies) != nil
        case .returnPaths: containers.isEmpty || variable(ExtensionVariable.returnPaths) != nil
        case .bypass, .handover:
          variable(ExtensionVariable.connectionHandover)?.value != FeatureState.disabled.rawValue
            && daemonSet.metadata.annotations[DaemonSet.upstreamImageAnnotation] == nil
        }
      }
      return Set(features)
    }
  }

  private func fetch<Object: KubernetesResource>(
    _ type: Object.Type, _ name: String, namespace: String?, within timeout: Duration
  ) async -> Lookup<Object> {
    guard !name.isEmpty else { return .deleted }
    let result = try? await time.withTimeout(timeout) { () async throws -> Lookup<Object> in
      try await client.find(type, name, namespace: namespace).map { .found($0) } ?? .deleted
    }
    return result ?? .unknown
  }

  private func fetchOwner(within timeout: Duration) async -> Lookup<DaemonSet> {
    let result = try? await time.withTimeout(timeout) { () async throws -> Lookup<DaemonSet> in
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
