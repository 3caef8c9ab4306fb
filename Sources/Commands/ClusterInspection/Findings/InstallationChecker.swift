import Announcement
import ClusterConfiguration
import KubernetesAPI
import MetalLBAPI
import OperatorRendering

/// Finds problems with the MetalLB resource, the workloads and their Pods.
struct InstallationChecker {
  static let reinstallAdvice = Advice.nextStep(
    "reapply the manifest, Helm chart or Subscription that installed MetalLB")

  let cluster: ClusterSnapshot
  let commands: CommandBuilder

  var namespace: String { cluster.location.namespace }

  /// Whether all workloads are readable and none of them belongs to MetalLB. Pools remain after an uninstallation.
  var isAbsent: Bool { cluster.components.map { $0.isComplete && $0.all.isEmpty } ?? false }

  /// Returns the problems, each before the problems that it can cause.
  func problems() -> [Problem] {
    guard !isAbsent else { return [notInstalledProblem] }
    let conflicts = conflictingInstallationProblems()
    var problems = imageProblems(of: podsWithoutImage)
    problems += (conflicts.isEmpty ? driftProblems() : conflicts) + conditionProblems()
    problems += missingOperatorProblems() + scaledDownWorkloadProblems() + stalePodProblems()
    let pods = unreadyPodProblems() + missingPodProblems()
    // The operator creates the other workloads, but only once it runs.
    let isOperatorReady = (cluster.components?["operator"]?.readyCount ?? 0) > 0
    problems +=
      isOperatorReady ? missingWorkloadProblems() + pods : pods + missingWorkloadProblems()
    return problems + restartProblems() + speakerCoverageProblems() + exclusionProblems()
  }

  /// Returns the unmet prerequisite that keeps all Pods of a component from running, or nil if there is none.
  ///
  /// - Parameter name: `controller` or `speaker`.
  func cause(ofStopped name: String) -> Problem? {
    guard !isAbsent else { return notInstalledProblem }
    guard let components = cluster.components else { return nil }
    if let component = components[name] {
      guard component.readyCount == 0 else { return nil }
      return imageProblems(of: podsWithoutImage.filter { $0.componentName == name }).first
    }
    guard components.missingComponents.contains(name), components["operator"] != nil else {
      return nil
    }
    return problems().first
  }

  private var notInstalledProblem: Problem {
    guard let other = cluster.location.otherNamespaces.first else {
      return Problem(
        .failed, .notInstalled, "MetalLB", "MetalLB is not installed", advice: [installAdvice])
    }
    return Problem(
      .failed, .notInstalled, "MetalLB",
      "MetalLB is not installed in namespace \(namespace), but was found in \(cluster.location.otherNamespaces.formattedList())",
      advice: [
        .nextStep(
          "inspect that installation", command: commands.metallb("status", metalLBNamespace: other))
      ])
  }

  private var installAdvice: Advice {
    .nextStep(
      "install MetalLB from an image that the nodes have or can pull",
      command: commands.metallb("install --image IMAGE"))
  }

  private var inspectMetalLBResourceAdvice: Advice {
    .nextStep(
      "inspect the MetalLB resource",
      command: commands.kubectl("describe metallb \(MetalLB.singletonName)", in: namespace))
  }

  /// Reports the cluster-scoped objects that an installation in another namespace has taken over.
  private func conflictingInstallationProblems() -> [Problem] {
    let taken = cluster.sharedObjectNamespaces.filter { !$1.isEmpty && !$1.contains(namespace) }
    guard cluster.components?["operator"] != nil, let other = taken.values.joined().min() else {
      return []
    }
    return [
      Problem(
        .failed, .conflictingInstallation, "Namespace \(other)",
        "a second installation in namespace \(other) has taken over \(taken.keys.sorted().formattedList()), so the operator in \(namespace) may lack its permissions or webhooks; only one installation per cluster is supported",
        advice: [
          .nextStep(
            "delete the MetalLB resource and MetalLB's Deployments in namespace \(other); do not delete that installation's manifest, because it includes the shared CRDs"
          ), Self.reinstallAdvice,
        ])
    ]
  }

  /// Reports the `Degraded` and `Stalled` conditions that the operator set on the MetalLB resource.
  private func conditionProblems() -> [Problem] {
    // An operator that cannot authenticate cannot update the conditions either.
    guard !stalePods.contains(where: \.metadata.isOperator) else { return [] }
    var reasons: Set<String> = []
    let crashingPods = componentPods.filter { !$0.isReady && $0.lastRestart != nil }
    let hasStuckPod = (podsWithoutImage + crashingPods).contains { !$0.metadata.isOperator }
    let isRejectedByFRR = !ConfigurationState.frrRejections(in: cluster.configurationStates.items)
      .isEmpty
    return (cluster.metalLB?.status?.conditions ?? []).filter { condition in
      [.degraded, .stalled].contains(MetalLB.ConditionType(rawValue: condition.type))
        && condition.status == .true
        // Configurations that FRR rejects are reported separately, per node.
        && !(isRejectedByFRR && condition.metalLBReason == .rejectedByFRR)
        && !(condition.metalLBReason == .imageUnavailable && !podsWithoutImage.isEmpty)
        && !(condition.metalLBReason == .progressDeadlineExceeded && hasStuckPod)
        && !(condition.metalLBReason == .nodesNotReady && !podsOnFailedNodes.isEmpty)
        && reasons.insert(condition.reason).inserted
    }.map { condition in
      guard condition.metalLBReason != .outdatedCRDs else {
        return Problem(
          .failed, .incompleteInstallation, "MetalLB \(MetalLB.singletonName)", condition.message,
          advice: repairAdvice())
      }
      return Problem(
        .failed, .degraded, "MetalLB \(MetalLB.singletonName)",
        "the MetalLB resource is \(condition.type) (\(condition.reason)): \(condition.message)",
        advice: [inspectMetalLBResourceAdvice])
    }
  }

  /// Reports that a MetalLB resource exists but the operator is not deployed, so the resource's conditions are stale.
  private func missingOperatorProblems() -> [Problem] {
    guard cluster.metalLB != nil, let components = cluster.components, components.isComplete,
      components["operator"] == nil
    else { return [] }
    return [
      Problem(
        .failed, .operatorMissing, "MetalLB \(MetalLB.singletonName)",
        "the operator is not deployed, so changes to the MetalLB resource have no effect and its conditions are outdated",
        advice: [Self.reinstallAdvice])
    ]
  }

  /// Reports a missing controller or missing speakers when other MetalLB objects exist.
  private func missingWorkloadProblems() -> [Problem] {
    guard let components = cluster.components, !components.missingComponents.isEmpty else {
      return []
    }
    let text =
      "the \(components.missingComponents.formattedList()) \(components.missingComponents.count == 1 ? "is" : "are") not deployed"
    func problem(_ cause: String, _ advice: Advice) -> [Problem] {
      [Problem(.failed, .componentNotReady, "MetalLB", text + cause, advice: [advice])]
    }
    guard let manager = components["operator"] else {
      return problem("", Self.reinstallAdvice)
    }
    if manager.readyCount == 0, lacksImage(workload: manager.objectName) { return [] }
    guard cluster.metalLB != nil || !cluster.canRead(MetalLB.resource) else {
      return problem(
        ": the operator is waiting for a MetalLB resource",
        .command(
          commands.apply(MetalLB.resource, MetalLB.singletonName, in: namespace, spec: nil),
          fixesProblem: manager.readyCount > 0,
          otherwise: "when the operator is ready, create the resource"))
    }
    return problem("", inspectMetalLBResourceAdvice)
  }

  /// Reports workloads that are scaled to zero Pods.
  private func scaledDownWorkloadProblems() -> [Problem] {
    (cluster.components?.all ?? []).filter { $0.desiredCount == 0 }.compactMap { component in
      let object = "\(component.kind) \(component.objectName)"
      switch component.name {
      case "controller", "operator":
        return Problem(
          .failed, .componentNotReady, object, "the \(component.name) is scaled to 0 replicas",
          advice: [
            .fix(
              commands.kubectl(
                "scale deployment \(component.objectName) --replicas=1", in: namespace))
          ])
      case "speaker":
        let rejection = podRejectionMessage(for: component)
        return Problem(
          .failed, .componentNotReady, object,
          "the speaker DaemonSet is not scheduled on any node"
            + (rejection.map { ": \($0)" } ?? ""),
          advice: [
            rejection == nil
              ? .nextStep(
                "check the speaker's node selector and tolerations",
                command: editSpeakersCommand(daemonSet: component.objectName))
              : inspectAdvice(for: component)
          ])
      default: return nil
      }
    }
  }

  /// Reports Pods whose token is invalid because their ServiceAccount was recreated.
  private func stalePodProblems() -> [Problem] {
    stalePods.map { pod in
      let (name, isOperator) = (pod.metadata.name, pod.metadata.isOperator)
      let command = commands.kubectl("delete pod \(name)", in: namespace)
      let isPerNode = pod.spec?.hostNetwork == true
      return Problem(
        .failed, .serviceAccountRecreated, "Pod \(name)",
        "the API server rejects the token of \(pod.componentName) Pod \(name), because ServiceAccount \(pod.spec?.serviceAccountName ?? "") was recreated"
          + (isOperator ? "; the conditions of the MetalLB resource are outdated" : ""),
        advice: [
          .command(
            command, fixesProblem: !isPerNode,
            otherwise: "unless the operator restarts these Pods, delete them one at a time")
        ])
    }
  }

  /// The running Pods that are older than their ServiceAccount. A Pod is admitted only if its account exists, so the
  /// account must have been recreated.
  private var stalePods: [Pod] {
    componentPods.filter { pod in
      let account = cluster.serviceAccounts.first {
        $0.metadata.name == pod.spec?.serviceAccountName
      }
      guard let recreated = account?.metadata.creationTimestamp,
        let created = pod.metadata.creationTimestamp
      else { return false }
      return created < recreated && pod.metadata.deletionTimestamp == nil
    }.sortedByName()
  }

  private func unreadyPodProblems() -> [Problem] {
    let explained = Set((stalePods + podsWithoutImage).map(\.metadata.name))
    // The Pods of a deleted workload are about to be deleted, too.
    let deleted = cluster.components?.missingComponents ?? []
    let pods = componentPods.filter {
      !$0.isReady && !explained.contains($0.metadata.name) && !deleted.contains($0.componentName)
    }.sortedByName()
    let stranded = Set(podsOnFailedNodes.map(\.metadata.name))
    let groups = pods.groups { pod -> UnreadyCause in
      if let node = pod.spec?.nodeName, stranded.contains(pod.metadata.name) { return .node(node) }
      if pod.isStartingOrStopping(now: cluster.now) { return .update }
      return .error(
        component: pod.componentName, reason: pod.lastRestart?.cause ?? pod.notReadyReason,
        message: pod.terminationMessage)
    }
    return groups.map { problem(of: $1, cause: $0) }
  }

  /// The unready Pods on nodes that are not ready. Each such node is reported as one problem.
  var podsOnFailedNodes: [Pod] {
    let nodes = Set((cluster.nodes ?? []).filter { !$0.isReady }.map(\.metadata.name))
    return componentPods.filter { !$0.isReady && nodes.contains($0.spec?.nodeName ?? "") }
  }

  private enum UnreadyCause: Hashable {
    /// The Pod's node is not ready.
    case node(String)
    case update
    case error(component: String, reason: String, message: String?)
  }

  private func problem(of pods: [Pod], cause: UnreadyCause) -> Problem {
    let pod = pods[0]
    let object = "Pod \(pod.metadata.name)"
    let nodes = pods.compactMap(\.speakerNode)
    switch cause {
    case .node(let node):
      return Problem(
        .failed, .componentNotReady, "node \(node)",
        "node \(node) is not ready, which affects its \(pods.map(\.componentName).formattedList())",
        advice: [commands.inspectAdvice(node: node)], nodes: [node])
    case .update:
      return Problem(
        .warning, .componentUpdating, object,
        "\(pods.count.counted("Pod is", "Pods are")) starting or stopping: \(pods.map(\.displayName).formattedList(limit: 3))",
        advice: [.nextStep("wait for the Pods", command: commands.metallb("status --wait 5m"))],
        nodes: nodes)
    case .error:
      let state = (pod.readinessTransitionTime ?? pod.metadata.creationTimestamp).map {
        "has not been ready for \(cluster.now.duration(since: $0).ageText)"
      }
      return Problem(
        .failed, .componentNotReady, object,
        "\(pod.displayName) \(state ?? "is not ready")\(pod.failureSuffix(now: cluster.now))\(pods.othersSuffix)",
        advice: commands.repairAdvice(for: pod), nodes: nodes)
    }
  }

  /// How long a container must run before the kubelet stops treating it as crash-looping.
  private static let crashLoopWindow = Duration.seconds(600)

  /// Reports recent restarts of ready Pods, because a Pod in a crash loop can be ready between its crashes.
  private func restartProblems() -> [Problem] {
    let restarted = componentPods.filter { pod in
      guard pod.isReady, let restart = pod.lastRestart else { return false }
      return cluster.now.duration(since: restart.exitTime) < Self.crashLoopWindow
    }.sortedByName()
    return restarted.groups { [$0.componentName, $0.lastRestart?.cause] }.compactMap { _, pods in
      pods[0].lastRestart.map { restart in
        Problem(
          .warning, .componentRestarted, "Pod \(pods[0].metadata.name)",
          "\(pods[0].displayName) has \(restart.text(now: cluster.now))\(pods.othersSuffix)",
          advice: commands.repairAdvice(for: pods[0]), nodes: pods.compactMap(\.speakerNode))
      }
    }
  }

  /// Reports workloads that have fewer Pods than they should. Pods that exist but are not ready are reported by
  /// ``unreadyPodProblems()``.
  private func missingPodProblems() -> [Problem] {
    (cluster.components?.all ?? []).compactMap { component in
      let pods = componentPods.filter { $0.componentName == component.name }
      // Count the ready speaker Pods directly, because the DaemonSet's status may be out of date.
      let ready =
        component.name == "speaker"
        ? cluster.speakers?.count(where: \.isReady) ?? component.readyCount : component.readyCount
      guard max(pods.count, ready) < component.desiredCount else { return nil }
      let uncovered = component.name == "speaker" ? nodesWithoutSpeakerPod.map(\.metadata.name) : []
      return Problem(
        .failed, .componentNotReady, "\(component.kind) \(component.objectName)",
        "\(component.kind) \(component.objectName) has \(ready) of \(component.desiredCount.counted("Pod")) ready"
          + (uncovered.isEmpty ? "" : ", and no speaker is running on \(uncovered.formattedList())")
          + (podRejectionMessage(for: component).map { ": \($0)" } ?? ""),
        advice: [inspectAdvice(for: component)],
        nodes: uncovered)
    }
  }

  /// Reports nodes that have no speaker because of the DaemonSet's node selector or tolerations.
  private func speakerCoverageProblems() -> [Problem] {
    guard let nodes = cluster.nodes, let component = cluster.components?["speaker"],
      0 < component.desiredCount, component.desiredCount < nodes.count,
      let first = nodesWithoutSpeakerPod.first
    else { return [] }
    let uncovered = nodesWithoutSpeakerPod.map(\.metadata.name)
    let taint = first.spec?.taints?.first { $0.effect != .preferNoSchedule }
    return [
      Problem(
        .warning, .nodesWithoutSpeaker, "DaemonSet speaker",
        "no speaker is running on \(uncovered.count) of \(nodes.count.counted("node")): \(uncovered.formattedList())"
          + (taint.map { " (taint \($0.key))" } ?? ""),
        advice: [
          .nextStep(
            "if these nodes should announce addresses, adjust the speaker's tolerations or node selector",
            command: editSpeakersCommand(daemonSet: component.objectName))
        ], nodes: uncovered)
    ]
  }

  /// Reports that every node with a speaker is excluded from load balancers, as the only node of a kubeadm cluster is.
  private func exclusionProblems() -> [Problem] {
    let covered = Set((cluster.speakers ?? []).compactMap(\.spec?.nodeName))
    let nodes = (cluster.nodes ?? []).filter { covered.contains($0.metadata.name) }.sortedByName()
    let areAllLabeled = nodes.allSatisfy { $0.metadata.labels[NodeState.exclusionLabel] != nil }
    guard let speakers = cluster.components?["speaker"], !nodes.isEmpty, areAllLabeled,
      nodes.count >= speakers.desiredCount, !cluster.layer2Policy.ignoresExclusionLabel
    else { return [] }
    let names = nodes.map(\.metadata.name)
    return [
      Problem(
        .failed, .noNode, "nodes",
        "no node may announce addresses, because every node with a speaker has the label \(NodeState.exclusionLabel)",
        advice: exclusionLabelAdvice(for: names, fixesProblem: true), nodes: names)
    ]
  }

  /// Returns advice to remove the exclusion label from the nodes, or to make the speakers ignore it.
  func exclusionLabelAdvice(for nodes: [String], fixesProblem: Bool) -> [Advice] {
    let unlabel = commands.kubectl(
      "label nodes \(nodes.joined(separator: " ")) \(NodeState.exclusionLabel)-")
    var advice: [Advice] = [
      fixesProblem
        ? .fix(
          unlabel,
          caveat: "on Talos, also remove the label from machine.nodeLabels, or Talos restores it")
        : .nextStep("remove the label, and then check the Service again", command: unlabel)
    ]
    if cluster.components?["operator"] != nil {
      let patch: JSONValue = ["spec": ["extensions": ["exclusionLabelPolicy": "Ignore"]]]
      advice.append(
        .nextStep(
          "alternatively, configure the speakers to ignore the label",
          command: commands.mergePatch("metallb metallb", in: namespace, patch)))
    }
    return advice
  }

  /// The Pods of MetalLB's components. The namespace may contain other workloads.
  var componentPods: [Pod] {
    (cluster.pods ?? []).filter { pod in
      let isFinished = pod.status?.phase == .succeeded && pod.metadata.deletionTimestamp == nil
      return pod.isMetalLBComponent && !isFinished
    }
  }

  /// The nodes without a speaker Pod, sorted by name. Empty if the Pods cannot be read.
  private var nodesWithoutSpeakerPod: [Node] {
    guard let speakers = cluster.speakers else { return [] }
    let covered = Set(speakers.compactMap(\.spec?.nodeName))
    return (cluster.nodes ?? []).filter { !covered.contains($0.metadata.name) }.sortedByName()
  }

  /// Returns the API server's latest reason for rejecting a Pod of the workload.
  private func podRejectionMessage(for component: InstalledComponents.Component) -> String? {
    cluster.failedCreateEvents.filter { event in
      let (kind, name) = (event.involvedObject.kind, event.involvedObject.name ?? "")
      return component.kind == "Deployment"
        ? kind == "ReplicaSet" && name.hasPrefix("\(component.objectName)-")
        : kind == component.kind && name == component.objectName
    }.max { $0.time < $1.time }?.message
  }

  private func inspectAdvice(for component: InstalledComponents.Component) -> Advice {
    // OpenShift rejects the operator Pod from the plain Kubernetes manifest, so the operator cannot report this itself.
    if let message = podRejectionMessage(for: component), APIServerMessage(message).isSCCDenial {
      return .nextStep(
        "on OpenShift, install MetalLB with metallb-operator-openshift.yaml or the OpenShift OLM bundle, or see docs/installation/openshift.md#use-the-kubernetes-manifest"
      )
    }
    return .nextStep(
      "inspect the \(component.kind)",
      command: commands.kubectl(
        "describe \(component.kind.lowercased()) \(component.objectName)", in: namespace))
  }

  /// Returns a command that edits the speakers' settings. If a MetalLB resource exists, the command edits that
  /// resource, because the operator reverts changes to the DaemonSet.
  private func editSpeakersCommand(daemonSet: String) -> String {
    commands.kubectl(
      cluster.metalLB == nil
        ? "edit daemonset \(daemonSet)" : "edit metallb \(MetalLB.singletonName)",
      in: namespace)
  }
}

extension Pod {
  /// The name of the component, such as `speaker` or `controller`.
  var componentName: String {
    if metadata.isOperator { return "operator" }
    return metadata.labels["component"] ?? metadata.labels["app.kubernetes.io/component"]
      ?? metadata.name
  }

  fileprivate var speakerNode: String? { componentName == "speaker" ? daemonNode : nil }

  /// The name in messages, such as `controller` or `speaker on worker-1`.
  fileprivate var displayName: String { componentName + (speakerNode.map { " on \($0)" } ?? "") }

  fileprivate var isMetalLBComponent: Bool {
    let labels = metadata.labels
    return ["metallb", "frr-k8s"].contains(labels["app"] ?? labels["app.kubernetes.io/name"] ?? "")
      || metadata.isOperator || labels["component"] == "statuscleaner"
  }

  /// The time at which the Pod last became ready or unready.
  var readinessTransitionTime: Timestamp? {
    status?.conditions?.first { $0.type == "Ready" }?.lastTransitionTime
  }

  /// The version of the component's image.
  var imageVersion: String? { spec?.containers?.componentVersion }
}

extension [Pod] {
  /// The end of a message about the first Pod, which lists the nodes or names of the other Pods.
  fileprivate var othersSuffix: String {
    map { $0.speakerNode ?? $0.metadata.name }.alsoAffectedSuffix
  }
}
