import ClusterConfiguration
import KubernetesAPI
import MetalLBAPI

/// Finds problems with the MetalLB resource, the workloads and their Pods.
extension ProblemSearch {
  static let reinstallation = Advice.nextStep(
    "reapply the manifest, Helm chart or Subscription that installed MetalLB")

  /// Whether MetalLB may be installed. False only if all relevant objects are readable and none indicates an
  /// installation.
  var isInstalled: Bool {
    guard let parts = cluster.parts, parts.isComplete, parts.parts.isEmpty else { return true }
    return cluster.metalLB != nil || !cluster.knows(MetalLB.resource, IPAddressPool.resource)
      || !cluster.sources.ipAddressPools.isEmpty
  }

  var notInstalled: Problem {
    guard let other = cluster.location.others.first else {
      return Problem(
        .failed, .notInstalled, "MetalLB", "MetalLB is not installed", advice: [installation])
    }
    return Problem(
      .failed, .notInstalled, "MetalLB",
      "MetalLB is not installed in namespace \(namespace), but was found in \(cluster.location.others.inWords())",
      advice: [
        .nextStep(
          "inspect that installation", command: commands.metallb("status", installation: other))
      ])
  }

  private var installation: Advice {
    .nextStep("install the operator, and then create a MetalLB resource", command: commands.install)
  }

  private var inspectResource: Advice {
    .nextStep(
      "inspect the MetalLB resource",
      command: commands.kubectl("describe metallb \(MetalLB.singletonName)", in: namespace))
  }

  /// Reports the operator's own diagnosis.
  func conditions() -> [Problem] {
    var messages: Set<String> = []
    let isRefusedByFRR = !ConfigurationState.refusalsByFRR(in: cluster.states.items).isEmpty
    return (cluster.metalLB?.status?.conditions ?? []).filter { condition in
      [.degraded, .stalled].contains(MetalLB.ConditionType(rawValue: condition.type))
        && condition.status == .true
        // Configurations that FRR rejects are reported separately, per node.
        && !(isRefusedByFRR && condition.metalLBReason == .refusedByFRR)
        && messages.insert(condition.message).inserted
    }.map { condition in
      Problem(
        .failed, .degraded, "MetalLB \(MetalLB.singletonName)",
        "the MetalLB resource is \(condition.type) (\(condition.reason)): \(condition.message)",
        advice: [inspectResource])
    }
  }

  func workloads() -> [Problem] {
    missingOperator() + missingWorkloads() + idleWorkloads() + unreadyPods() + missingPods()
      + nodesWithoutSpeaker()
  }

  /// Without the operator, the conditions of the MetalLB resource keep their last values.
  private func missingOperator() -> [Problem] {
    guard cluster.metalLB != nil, let parts = cluster.parts, parts.isComplete,
      parts["operator"] == nil
    else { return [] }
    return [
      Problem(
        .failed, .operatorMissing, "MetalLB \(MetalLB.singletonName)",
        "the operator is not deployed, so changes to the MetalLB resource have no effect and its conditions are outdated",
        advice: [Self.reinstallation])
    ]
  }

  /// Reports a missing controller or missing speakers when other MetalLB objects exist.
  private func missingWorkloads() -> [Problem] {
    guard let parts = cluster.parts, !parts.missing.isEmpty else { return [] }
    let text =
      "the \(parts.missing.inWords()) \(parts.missing.count == 1 ? "is" : "are") not deployed"
    func problem(_ cause: String, _ advice: Advice) -> [Problem] {
      [Problem(.failed, .partNotReady, "MetalLB", text + cause, advice: [advice])]
    }
    guard let manager = parts["operator"] else {
      return problem("", parts.parts.isEmpty ? installation : Self.reinstallation)
    }
    guard cluster.metalLB != nil || !cluster.knows(MetalLB.resource) else {
      return problem(
        ": the operator is waiting for a MetalLB resource",
        .command(
          commands.metalLBExample(in: namespace), repairs: manager.ready > 0,
          otherwise: "when the operator is ready, create the resource"))
    }
    return problem("", inspectResource)
  }

  /// Reports workloads that are scaled to zero Pods.
  private func idleWorkloads() -> [Problem] {
    (cluster.parts?.parts ?? []).filter { $0.desired == 0 }.compactMap { part in
      let object = "\(part.kind) \(part.object)"
      switch part.name {
      case "controller", "operator":
        return Problem(
          .failed, .partNotReady, object, "the \(part.name) is scaled to 0 replicas",
          advice: [
            .fix(commands.kubectl("scale deployment \(part.object) --replicas=1", in: namespace))
          ])
      case "speaker":
        let rejection = rejection(of: part)
        return Problem(
          .failed, .partNotReady, object,
          "the speaker DaemonSet is not scheduled on any node"
            + (rejection.map { ": \($0)" } ?? ""),
          advice: [
            rejection == nil
              ? .nextStep(
                "check the speaker's node selector and tolerations",
                command: editSpeakers(part.object)) : inspect(part)
          ])
      default: return nil
      }
    }
  }

  private func unreadyPods() -> [Problem] {
    ownPods.filter { !$0.isReady }.sorted { $0.metadata.name < $1.metadata.name }.map { pod in
      let node = pod.partName == "speaker" ? pod.spec?.nodeName : nil
      let state = (pod.readinessChange ?? pod.metadata.creationTimestamp).map {
        "has not been ready for \(cluster.now.duration(since: $0).ageText)"
      }
      return Problem(
        .failed, .partNotReady, "Pod \(pod.metadata.name)",
        "\(pod.partName)\(node.map { " on \($0)" } ?? "") \(state ?? "is not ready")\(pod.troubleSuffix)"
          + (pod.terminationMessage.map { "; last error: \($0)" } ?? ""),
        advice: [commands.inspect(pod)], nodes: node.map { [$0] } ?? [])
    }
  }

  /// Reports workloads that have fewer Pods than they should. Pods that exist but are not ready are reported by
  /// ``unreadyPods()``.
  private func missingPods() -> [Problem] {
    (cluster.parts?.parts ?? []).compactMap { part in
      let pods = ownPods.filter { $0.partName == part.name }
      // The status of the DaemonSet lags behind its Pods.
      let ready =
        part.name == "speaker"
        ? cluster.speakers?.count(where: \.isReady) ?? part.ready : part.ready
      guard max(pods.count, ready) < part.desired else { return nil }
      let bare = part.name == "speaker" ? bareNodes.map(\.metadata.name) : []
      return Problem(
        .failed, .partNotReady, "\(part.kind) \(part.object)",
        "\(part.kind) \(part.object) has \(ready) of \(part.desired.counted("Pod")) ready"
          + (bare.isEmpty ? "" : ", and no speaker is running on \(bare.inWords())")
          + (rejection(of: part).map { ": \($0)" } ?? ""), advice: [inspect(part)], nodes: bare)
    }
  }

  /// Reports nodes that the speakers' node selector or tolerations leave out.
  private func nodesWithoutSpeaker() -> [Problem] {
    guard let nodes = cluster.nodes, let part = cluster.parts?["speaker"],
      0 < part.desired, part.desired < nodes.count, let first = bareNodes.first
    else { return [] }
    let bare = bareNodes.map(\.metadata.name)
    let taint = first.spec?.taints?.first { $0.effect != .preferNoSchedule }
    return [
      Problem(
        .warning, .nodesWithoutSpeaker, "DaemonSet speaker",
        "no speaker is running on \(bare.count) of \(nodes.count.counted("node")): \(bare.inWords())"
          + (taint.map { " (taint \($0.key))" } ?? ""),
        advice: [
          .nextStep(
            "if these nodes should announce addresses, adjust the speaker's tolerations or node selector",
            command: editSpeakers(part.object))
        ], nodes: bare)
    ]
  }

  /// The Pods of MetalLB's components. The namespace may contain other workloads.
  private var ownPods: [Pod] {
    (cluster.pods ?? []).filter { $0.isPart && $0.status?.phase != .succeeded }
  }

  /// The nodes without a speaker Pod, sorted by name. Empty if the Pods cannot be read.
  private var bareNodes: [Node] {
    guard let speakers = cluster.speakers else { return [] }
    let covered = Set(speakers.compactMap(\.spec?.nodeName))
    return (cluster.nodes ?? []).filter { !covered.contains($0.metadata.name) }
      .sorted { $0.metadata.name < $1.metadata.name }
  }

  /// Returns the API server's latest reason for rejecting a Pod of the workload.
  private func rejection(of part: InstalledParts.Part) -> String? {
    cluster.failedCreations.filter { event in
      let (kind, name) = (event.involvedObject.kind, event.involvedObject.name ?? "")
      return part.kind == "Deployment"
        ? kind == "ReplicaSet" && name.hasPrefix("\(part.object)-")
        : kind == part.kind && name == part.object
    }.max { $0.time < $1.time }?.message
  }

  private func inspect(_ part: InstalledParts.Part) -> Advice {
    // OpenShift rejects the operator of the Kubernetes manifest, so the operator cannot report this itself.
    if rejection(of: part)?.contains("security context constraint") == true {
      return .nextStep(
        "on OpenShift, install MetalLB with metallb-operator-openshift.yaml or the OpenShift OLM bundle"
      )
    }
    return .nextStep(
      "inspect the \(part.kind)",
      command: commands.kubectl("describe \(part.kind.lowercased()) \(part.object)", in: namespace))
  }

  /// The operator reverts edits of the DaemonSet, so they have to be made elsewhere.
  private func editSpeakers(_ daemonSet: String) -> String {
    commands.kubectl(
      cluster.metalLB == nil
        ? "edit daemonset \(daemonSet)" : "edit metallb \(MetalLB.singletonName)",
      in: namespace)
  }
}

extension Pod {
  /// The name of the component, such as `speaker` or `controller`.
  fileprivate var partName: String {
    if metadata.isOperator { return "operator" }
    return metadata.labels["component"] ?? metadata.labels["app.kubernetes.io/component"]
      ?? metadata.name
  }

  fileprivate var isPart: Bool {
    let labels = metadata.labels
    return ["metallb", "frr-k8s"].contains(labels["app"] ?? labels["app.kubernetes.io/name"] ?? "")
      || metadata.isOperator
  }

  /// The time at which the Pod last became ready or unready.
  var readinessChange: Timestamp? {
    status?.conditions?.first { $0.type == "Ready" }?.lastTransitionTime
  }

  /// The tag of the first container's image.
  var imageVersion: String? { spec?.containers?.first?.imageVersion }
}
