import Announcement
import ClusterConfiguration
import ClusterModel
import KubernetesAPI
import MetalLBAPI
import OperatorRendering

/// Finds problems with the MetalLB resource, the installed objects and the workloads.
extension ClusterRules {
  static let reinstallAdvice = Advice.nextStep(
    "reapply the manifest, Helm chart, Subscription or ClusterExtension that installed MetalLB")

  var notInstalledProblem: Finding {
    guard let other = cluster.location.otherNamespaces.first else {
      return Finding(
        .failed, .notInstalled, .installation, "MetalLB is not installed", advice: [installAdvice])
    }
    return Finding(
      .failed, .notInstalled, .installation,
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
  func conflictingInstallationProblems() -> [Finding] {
    let taken = cluster.sharedObjectNamespaces.filter { !$1.isEmpty && !$1.contains(namespace) }
    guard cluster.components?[.operator] != nil, let other = taken.values.joined().min() else {
      return []
    }
    return [
      Finding(
        .failed, .conflictingInstallation, .object(kind: Namespace.resource.kind, name: other),
        "a second installation in namespace \(other) has taken over \(taken.keys.sorted().formattedList()), so the operator in \(namespace) may lack its permissions or webhooks; only one installation per cluster is supported",
        advice: [
          .nextStep(
            "delete the MetalLB resource and MetalLB's Deployments in namespace \(other); do not delete that installation's manifest, because it includes the shared CRDs"
          ), Self.reinstallAdvice,
        ], affects: [.installation])
    ]
  }

  /// The advice that restores the objects of the installation.
  func repairAdvice(caveat: String? = nil) -> [Advice] {
    guard let drift = cluster.drift, drift.isFromManifest, drift.otherVersion == nil else {
      guard let caveat else { return [Self.reinstallAdvice] }
      return [Self.reinstallAdvice, .nextStep(caveat)]
    }
    return [.fix(commands.metallb("install"), caveat: caveat)]
  }

  /// Reports each object of the installation that was deleted or overwritten.
  func driftProblems() -> [Finding] {
    guard let drift = cluster.drift else { return [] }
    return drift.differences.map { difference in
      let object = FindingSubject.object(kind: difference.kind.kind, name: difference.name)
      var finding = Finding(
        .warning, .incompleteInstallation, object, "\(object) is missing", advice: repairAdvice(),
        dependsOn: [.installation])
      if let lack = difference.lack { finding.message = "\(object) lacks \(lack)" }
      if let version = drift.otherVersion {
        finding.message +=
          "; this command expects the objects of version \(ProductVersion.current), but the installed version is \(version)"
      } else if difference.isFailure {
        finding.state = .failed
      }
      if difference.kind == InstalledCRD.resource {
        finding.advice = repairAdvice(
          caveat:
            "the resources of this kind were deleted with the CRD, so apply them again afterward")
      }
      let servesWebhooks = [Deployment.resource, Service.resource].contains(difference.kind)
      if servesWebhooks, finding.state == .failed { finding.affects = [.installation] }
      return finding
    }
  }

  /// Reports the `Degraded` and `Stalled` conditions that the operator set on the MetalLB resource.
  func conditionProblems() -> [Finding] {
    let conditions = [MetalLB.ConditionType.degraded, .stalled].compactMap {
      (cluster.metalLB ?? cluster.undecodableMetalLB)?.condition($0)
    }
    return conditions.filter { $0.status == .true }.groups(by: \.reason).map { _, conditions in
      let condition = conditions[0]
      guard condition.metalLBReason != .outdatedCRDs else {
        return Finding(
          .failed, .incompleteInstallation, .metalLB, condition.message, advice: repairAdvice(),
          dependsOn: [.conditions])
      }
      var dependencies: [FindingSubject] = [.conditions]
      dependencies += componentPods.filter { $0.causes(condition.metalLBReason) }.map {
        .pod($0.name)
      }
      if condition.metalLBReason == .rejectedByFRR { dependencies.append(.metalLB) }
      return Finding(
        .failed, .degraded, .metalLB,
        "the MetalLB resource is \(condition.type) (\(condition.reason)): \(condition.message)",
        advice: [inspectMetalLBResourceAdvice], dependsOn: dependencies)
    }
  }

  /// Reports that a MetalLB resource exists but the operator is not deployed, so the resource's conditions are stale.
  func missingOperatorProblems() -> [Finding] {
    guard cluster.metalLB != nil, let components = cluster.components, components.isComplete,
      components[.operator] == nil
    else { return [] }
    return [
      Finding(
        .failed, .operatorMissing, .metalLB,
        "the operator is not deployed, so changes to the MetalLB resource have no effect and its conditions are outdated",
        advice: [Self.reinstallAdvice])
    ]
  }

  /// Reports a missing controller or missing speakers when other MetalLB objects exist.
  func missingWorkloadProblems() -> [Finding] {
    guard let components = cluster.components, !components.missingComponents.isEmpty else {
      return []
    }
    let text =
      "the \(components.missingComponents.map(\.rawValue).formattedList()) \(components.missingComponents.count == 1 ? "is" : "are") not deployed"
    func problem(_ cause: String, _ advice: Advice) -> [Finding] {
      [
        Finding(
          .failed, .componentNotReady, .installation, text + cause, advice: [advice],
          affects: components.missingComponents.map { .component($0) },
          dependsOn: [.component(.operator)])
      ]
    }
    guard let manager = components[.operator] else {
      return problem("", Self.reinstallAdvice)
    }

    guard cluster.metalLB != nil || !cluster.canRead(MetalLB.resource) else {
      return problem(
        ": the operator is waiting for a MetalLB resource",
        commands.restoreMetalLBAdvice(
          in: namespace, helmRelease: components.helmRelease,
          isOperatorReady: manager.readyCount > 0))
    }
    var finding = problem("", inspectMetalLBResourceAdvice)
    finding[0].isPartOfStartup = true
    return finding
  }

  /// Reports workloads that are scaled to zero Pods.
  func scaledDownWorkloadProblems() -> [Finding] {
    cluster.workloads.filter { $0.desiredCount == 0 }.compactMap { component in
      let object = FindingSubject.object(kind: component.kind, name: component.objectName)
      switch component.name {
      case .controller, .operator:
        return Finding(
          .failed, .componentNotReady, object,
          "the \(component.name.rawValue) is scaled to 0 replicas",
          advice: [
            .fix(
              commands.kubectl(
                "scale deployment \(component.objectName) --replicas=1", in: namespace))
          ], affects: [.component(component.name)])
      case .speaker:
        var message = "the speaker DaemonSet is not scheduled on any node"
        var advice = Advice.nextStep(
          "check the speaker's node selector and tolerations",
          command: editSpeakersCommand(daemonSet: component.objectName))
        if let rejection = cluster.podRejectionMessage(for: component) {
          message += ": \(rejection)"
          advice = inspectAdvice(for: component)
        }
        var finding = Finding(.failed, .componentNotReady, object, message, advice: [advice])
        // A new DaemonSet has no status yet. If no node matches, the MetalLB resource becomes degraded.
        finding.isPartOfStartup = cluster.podRejectionMessage(for: component) == nil
        return finding
      case .frrK8s, .webhookServer, .statusCleaner, .speakerImage: return nil
      }
    }
  }

  /// Reports nodes that match the DaemonSet's node selector and affinity, but whose taints it does not tolerate.
  func speakerCoverageProblems() -> [Finding] {
    guard let nodes = cluster.nodes, let component = cluster.components?[.speaker],
      0 < component.desiredCount, component.desiredCount < cluster.nodesSelectedForSpeakers.count,
      let first = cluster.nodesWithoutSpeakerPod.first
    else { return [] }
    let uncovered = cluster.nodesWithoutSpeakerPod.map(\.metadata.name)
    var message =
      "no speaker is running on \(uncovered.count) of \(nodes.count.counted("node")): \(uncovered.formattedList())"
    if let taint = first.spec?.taints?.first(where: { $0.effect != .preferNoSchedule }) {
      message += " (taint \(taint.key))"
    }
    return [
      Finding(
        .warning, .nodesWithoutSpeaker, .object(kind: component.kind, name: component.objectName),
        message,
        advice: [
          .nextStep(
            "add tolerations if these nodes should announce addresses, or exclude them with the speaker's node selector",
            command: editSpeakersCommand(daemonSet: component.objectName))
        ], affects: uncovered.map { .node($0) })
    ]
  }

  /// Reports the failover options that the current speakers cannot provide. The operator reports other causes.
  func inactiveOptionProblems() -> [Finding] {
    guard let metalLB = cluster.metalLB,
      let failover = metalLB.spec?.extensions?.failover
    else { return [] }
    let upstreamSpeaker = cluster.speakerIdentities.upstreamNodes.first.map {
      "node \($0) runs an upstream speaker"
    }
    var messages: [String] = []
    if failover.failedNodePods == .markNotReady, let cause = upstreamSpeaker {
      messages.append(
        "spec.extensions.failover.failedNodePods is inactive, because \(cause); Services use the Pods of a failed node until Kubernetes detects the failure"
      )
    }
    if failover.connections == .handover, let cause = upstreamSpeaker {
      messages.append(
        "spec.extensions.failover.connections is inactive, because \(cause); connections are reset when their traffic moves to another node"
      )
    }
    let subject = FindingSubject.object(kind: MetalLB.resource.kind, name: metalLB.metadata.name)
    return messages.map { Finding(.warning, .inactiveOption, subject, $0) }
  }

  /// Reports that every node with a speaker is excluded from load balancers.
  func exclusionProblems() -> [Finding] {
    let nodes = cluster.knownNodes.filter { cluster.speaker(on: $0.metadata.name) != nil }
    let exemptNodes = cluster.layer2Policy.exemptNodes
    let areAllExcluded = nodes.allSatisfy { exemptNodes.excludesNode(labels: $0.metadata.labels) }
    guard let speakers = cluster.components?[.speaker], !nodes.isEmpty, areAllExcluded,
      nodes.count >= speakers.desiredCount
    else { return [] }
    let names = nodes.map(\.metadata.name)
    return [
      Finding(
        .failed, .noNode, .allNodes,
        "no node may announce addresses, because every node with a speaker has the label \(NodeState.exclusionLabel)",
        advice: exclusionLabelAdvice(for: names, fixesProblem: true),
        affects: names.map { .node($0) })
    ]
  }

  /// Returns advice to remove the exclusion label from the nodes, or to make the speakers ignore it.
  func exclusionLabelAdvice(for nodes: [String], fixesProblem: Bool) -> [Advice] {
    let unlabel = commands.kubectl(
      "label nodes \(nodes) \(NodeState.exclusionLabel)-")
    var advice: [Advice] =
      if fixesProblem {
        [
          .fix(
            unlabel,
            caveat: "on Talos, also remove the label from machine.nodeLabels, or Talos restores it")
        ]
      } else {
        [.nextStep("remove the label, and then check the Service again", command: unlabel)]
      }
    if cluster.components?[.operator] != nil {
      let patch: JSONValue = ["spec": ["extensions": ["exclusionLabelPolicy": "Ignore"]]]
      advice.append(
        .nextStep(
          "alternatively, configure the speakers to ignore the label",
          command: commands.mergePatch("metallb metallb", in: namespace, patch)))
    }
    return advice
  }

  func inspectAdvice(for component: InstalledComponents.Component) -> Advice {
    // OpenShift rejects the operator Pod from the plain Kubernetes manifest, so the operator cannot report this itself.
    if let message = cluster.podRejectionMessage(for: component),
      APIServerMessage(message).isSCCDenial
    {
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
  private func editSpeakersCommand(daemonSet: String) -> ShellCommand {
    guard cluster.metalLB != nil else {
      return commands.kubectl("edit daemonset \(daemonSet)", in: namespace)
    }
    return commands.kubectl("edit metallb \(MetalLB.singletonName)", in: namespace)
  }
}

extension ComponentPod {
  /// Returns whether the operator reports the Pod's state with this reason.
  fileprivate func causes(_ reason: MetalLBReason?) -> Bool {
    let stallsRollout = reason == .progressDeadlineExceeded && component != .operator
    return switch state {
    case .imagesUnavailable: reason == .imageUnavailable || stallsRollout
    case .failing: stallsRollout && pod.lastRestart != nil
    case .nodeNotReady: reason == .nodesNotReady
    case .ready, .updating, .tokenRejected: false
    }
  }
}
