import KubernetesAPI
import KubernetesClient
import OperatorRendering

/// Looks up the running speakers, whether this operator or a previous installation created them.
struct RunningSpeakerLookup: Sendable {
  let objects: OwnedObjects
  let client: APIClient
  let namespace: String

  func daemonSet() async throws -> DaemonSet? {
    if let own: DaemonSet = try objects.object(ComponentName.speaker, namespace: namespace) {
      return own
    }
    do {
      let object = try await client.get(
        DaemonSet.resource, ComponentName.speaker, namespace: namespace)
      return try LiveObject(object).isMarkedAsMetalLB ? object.decode(DaemonSet.self) : nil
    } catch let error as KubernetesError where error.isNotFound {
      return nil
    }
  }

  /// Returns whether all speaker Pods are gone.
  func haveExited() async throws -> Bool {
    try await client.list(
      Pod.self, namespace: namespace,
      options: ListOptions(labelSelector: "app=metallb,component=speaker")
    ).items.isEmpty
  }
}
