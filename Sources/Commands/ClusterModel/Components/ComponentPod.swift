package import KubernetesAPI
package import MetalLBAPI

/// A Pod of one of MetalLB's components.
package struct ComponentPod: Sendable {
  /// The first of these cases that applies, so that a Pod has only one problem.
  package enum State: Sendable, Hashable {
    case imagesUnavailable([String])
    /// The Pod's token is invalid, because its ServiceAccount was recreated.
    case tokenRejected(account: String)
    case ready
    case nodeNotReady(String)
    /// The Pod is starting or stopping without errors.
    case updating
    case failing(MetalLBComponent, reason: String, message: String?)
  }

  package let pod: Pod
  package let component: MetalLBComponent
  package let state: State

  package var name: String { pod.metadata.name }
  /// The node of a speaker, or nil for other components.
  package var speakerNode: String? { component == .speaker ? pod.daemonNode : nil }
  /// The name in messages, such as `controller` or `speaker on worker-1`.
  package var displayName: String {
    guard let speakerNode else { return component.rawValue }
    return "speaker on \(speakerNode)"
  }
}

extension ClusterSnapshot {
  /// The Pods of MetalLB's components, sorted by name. Terminated Pods are omitted, and so are the unready
  /// Pods of a deleted workload.
  package var componentPods: [ComponentPod] {
    let unreadyNodes = Set(knownNodes.filter { !$0.isReady }.map(\.metadata.name)).union(lostNodes)
    return (pods ?? []).sortedByName().compactMap { pod in
      guard let component = pod.component, !pod.isLeftover(now: now) else { return nil }
      guard pod.isReady || components?.missingComponents.contains(component) != true else {
        return nil
      }
      return ComponentPod(
        pod: pod, component: component, state: state(of: pod, component, unreadyNodes: unreadyNodes)
      )
    }
  }

  private func state(of pod: Pod, _ component: MetalLBComponent, unreadyNodes: Set<String>)
    -> ComponentPod.State
  {
    if pod.metadata.deletionTimestamp == nil {
      if !pod.unavailableImages.isEmpty { return .imagesUnavailable(pod.unavailableImages) }
      if let account = recreatedAccount(of: pod) { return .tokenRejected(account: account) }
    }
    if pod.isReady { return .ready }
    if let node = pod.spec?.nodeName, unreadyNodes.contains(node) { return .nodeNotReady(node) }
    if pod.isStartingOrStopping(now: now) { return .updating }
    return .failing(
      component, reason: pod.lastRestart?.cause ?? pod.notReadyReason,
      message: pod.terminationMessage)
  }

  /// A Pod is admitted only if its ServiceAccount exists, so an account that is newer than the Pod has been recreated.
  private func recreatedAccount(of pod: Pod) -> String? {
    guard let created = pod.metadata.creationTimestamp else { return nil }
    return serviceAccounts.map(\.metadata).first {
      $0.name == pod.spec?.serviceAccountName && $0.creationMicroseconds > created.microseconds
    }?.name
  }

  /// Returns the number of a workload's ready Pods. Speakers are counted directly, because the DaemonSet's status may be
  /// out of date.
  package func readyCount(of workload: InstalledComponents.Component) -> Int {
    guard workload.name == .speaker, let speakers else { return workload.readyCount }
    return speakers.count(where: \.isReady)
  }

  /// Returns the API server's latest reason for rejecting a Pod of the workload.
  package func podRejectionMessage(for component: InstalledComponents.Component) -> String? {
    failedCreateEvents.filter { event in
      let kind = event.involvedObject.kind
      let name = event.involvedObject.name ?? ""
      return component.kind == "Deployment"
        ? kind == "ReplicaSet" && name.hasPrefix("\(component.objectName)-")
        : kind == component.kind && name == component.objectName
    }.max { $0.time < $1.time }?.message
  }

}
