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

  /// Deletes the speakers of a previous installation. The operator's own DaemonSet is pruned with its other objects.
  func removeIfUnmanaged(_ daemonSet: DaemonSet) async throws {
    guard daemonSet.metadata.labels[Inventory.label] == nil else { return }
    _ = try await client.deleteIfPresent(daemonSet)
  }

  /// Returns whether all speaker Pods are gone.
  func haveExited() async throws -> Bool { try await pods().isEmpty }

  /// Returns the nodes that have a speaker Pod, including a Pod that is starting or terminating.
  ///
  /// Returns `nil` while the DaemonSet lacks a Pod, because a node whose speaker is being replaced cannot be
  /// distinguished from a node that should have no speaker.
  func nodes() async throws -> Set<String>? {
    guard let workload = try objects.workload(ComponentName.speaker, namespace: namespace),
      workload.isGenerationObserved
    else { return nil }
    let active = try await pods().filter {
      $0.status?.phase != .succeeded && $0.status?.phase != .failed
    }
    let nodes = Set(active.compactMap(\.daemonNode))
    return nodes.count == workload.desiredCount + workload.misscheduledCount ? nodes : nil
  }

  private func pods() async throws -> [Pod] {
    try await client.list(
      Pod.self, namespace: namespace,
      options: ListOptions(labelSelector: "app=metallb,component=speaker")
    ).items
  }
}

extension Pod {
  /// The node of a DaemonSet's Pod. Until the Pod is scheduled, only its node affinity names the node.
  fileprivate var daemonNode: String? {
    if let name = spec?.nodeName { return name }
    let required = spec?.affinity?["nodeAffinity"]?[
      "requiredDuringSchedulingIgnoredDuringExecution"]
    let field = required?["nodeSelectorTerms"]?[0]?["matchFields"]?[0]
    return field?["values"]?[0]?.stringValue
  }
}
