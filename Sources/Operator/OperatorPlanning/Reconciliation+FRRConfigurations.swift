import KubernetesAPI
import MetalLBAPI
import OperatorRendering

/// Deletes the speakers' `FRRConfiguration metallb-NODE` objects after a switch from frr-k8s to another backend.
/// Otherwise, FRR would keep its BGP sessions open in addition to the speakers' sessions.
///
/// Each of our speakers deletes only its own node's object before starting its sessions, so the other nodes keep
/// announcing. The operator deletes the remaining objects after the last speaker of the old backend has exited.
///
/// Upstream's speakers never delete these objects. With upstream's images, the cleanup therefore also runs before
/// the first speaker of the new backend starts. The cleanup always runs when there is no MetalLB resource.
///
/// While the backend uses frr-k8s, the operator deletes the objects of nodes that should no longer have a speaker.
extension Reconciliation {
  private static let speakerSelector = "app=metallb,component=speaker"

  /// Whether another installation may have speakers, which may own FRRConfigurations with the same names.
  private var mayHaveOtherSpeakers: Bool {
    !snapshot.hasScannedDaemonSets || snapshot.platformInfo.otherSpeakerDaemonSet != nil
  }

  /// Records the namespaces that need to be cleaned up, and deletes the speakers' FRRConfigurations now if they must be
  /// gone before the rollout.
  func prepareFRRConfigurations(
    for metalLB: MetalLB, backend: BGPBackend, replacing speakers: DaemonSet?
  ) async throws {
    recordNamespace(of: speakers)
    if let target = environment.frrK8sNamespace(
      of: metalLB.spec ?? MetalLB.Spec(), backend: backend)
    {
      recordNamespace(target)
    }
    let startsUpstreamSpeakers = environment.images.areUpstreamImages && metalLB.runsSpeakers
    if startsUpstreamSpeakers, !backend.usesFRRConfigurations {
      try await cleanUpNamespaces(isFinal: false)
    }
  }

  /// Deletes the FRRConfigurations that no speaker maintains anymore. Otherwise, frr-k8s would advertise their last
  /// routes indefinitely.
  func removeUnusedFRRConfigurations(
    for metalLB: MetalLB, backend: BGPBackend, isRolledOut: Bool
  ) async throws {
    if let namespace = environment.frrK8sNamespace(
      of: metalLB.spec ?? MetalLB.Spec(), backend: backend)
    {
      guard !mayHaveOtherSpeakers else { return }
      let nodes = try await speakerNodes()
      if let nodes, nodes != history.speakerNodes {
        try await deleteSpeakerConfigurations(
          in: namespace, keeping: Set(nodes.map { "metallb-\($0)" }))
      }
      history.speakerNodes = nodes
      return
    }
    let reliesOnOtherSpeakers = mayHaveOtherSpeakers && !metalLB.runsSpeakers
    guard isRolledOut, !reliesOnOtherSpeakers, !backend.usesFRRConfigurations else { return }
    let isFinal =
      try await metalLB.runsSpeakers ? true : cluster.pods(matching: Self.speakerSelector).isEmpty
    try await cleanUpNamespaces(isFinal: isFinal)
    if !isFinal { requeue(after: pollInterval) }
  }

  /// Deletes the speakers' FRRConfigurations when there is no MetalLB resource.
  func removeFRRConfigurations(ofUninstalled speakers: DaemonSet?) async throws {
    let isManaged = speakers?.metadata.ownerReferences.contains { $0.kind == "MetalLB" } ?? true
    guard isManaged, !mayHaveOtherSpeakers else { return }
    recordNamespace(of: speakers)
    // If the speakers were deleted before the operator started, only the environment specifies their namespace.
    if let external = environment.externalFRRK8sNamespace { history.frrNamespaces.insert(external) }
    let isFinal = try await cluster.pods(matching: Self.speakerSelector).isEmpty
    try await cleanUpNamespaces(isFinal: isFinal)
    if !isFinal { requeue(after: shortPollInterval) }
  }

  /// Records the namespace in which the speakers create FRRConfigurations, if they use frr-k8s.
  private func recordNamespace(of speakers: DaemonSet?) {
    guard let speakers, BGPBackend(speaker: speakers)?.usesFRRConfigurations == true else { return }
    recordNamespace(Self.frrK8sNamespace(of: speakers) ?? environment.namespace)
  }

  private func recordNamespace(_ namespace: String) {
    history.frrNamespaces.insert(namespace)
    history.cleanFRRNamespaces.remove(namespace)
  }

  /// - Parameter isFinal: Whether the last speaker that could create an FRRConfiguration has exited.
  private func cleanUpNamespaces(isFinal: Bool) async throws {
    // The operator's namespace may contain objects from before a restart.
    let namespaces = history.frrNamespaces.union([environment.namespace])
    for namespace in namespaces.subtracting(history.cleanFRRNamespaces).sorted() {
      try await deleteSpeakerConfigurations(in: namespace)
    }
    if isFinal { history.cleanFRRNamespaces = namespaces }
  }

  private func deleteSpeakerConfigurations(
    in namespace: String, keeping names: Set<String> = []
  ) async throws {
    do {
      let objects = try await cluster.frrConfigurations(in: namespace)
      for object in objects where object.isWrittenBySpeaker && !names.contains(object.metadata.name)
      {
        try await delete(object, .unusedFRRConfiguration)
      }
    } catch let error as KubernetesError where error.isForbidden {
      skippedWrites[ObjectKey(FRRConfiguration.resource, "metallb-*", namespace: namespace)] =
        error.description
    }
  }

  /// Returns the nodes that have a speaker Pod, including a Pod that is starting or terminating.
  ///
  /// Returns `nil` while the DaemonSet lacks a Pod, because a node whose speaker is being replaced cannot be
  /// distinguished from a node that should have no speaker.
  private func speakerNodes() async throws -> Set<String>? {
    guard let workload = snapshot.workload(ComponentName.speaker),
      workload.isGenerationObserved
    else { return nil }
    let active = try await cluster.pods(matching: Self.speakerSelector).filter { !$0.hasExited }
    let nodes = Set(active.compactMap(\.daemonNode))
    return nodes.count == workload.desiredCount + workload.misscheduledCount ? nodes : nil
  }

  private static func frrK8sNamespace(of speaker: DaemonSet) -> String? {
    let flag = "--frrk8s-namespace="
    let container = speaker.spec?.template.spec.container(of: .speaker)
    return container?.args?.first { $0.hasPrefix(flag) }.map { String($0.dropFirst(flag.count)) }
  }
}
