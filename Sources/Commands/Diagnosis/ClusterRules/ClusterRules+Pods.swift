import ClusterModel
import KubernetesAPI
import MetalLBAPI

/// Finds problems with the Pods of MetalLB's components.
extension ClusterRules {
  /// How long a container must run before the kubelet resets its restart backoff.
  private static let crashLoopWindow = Duration.seconds(600)

  /// Returns what is affected if the Pods do not work.
  func impact(of pods: [ComponentPod]) -> [FindingSubject] {
    let stopped = cluster.workloads.filter { workload in
      workload.readyCount == 0 && pods.contains { $0.component == workload.name }
    }
    var subjects = pods.map { FindingSubject.pod($0.name) }
    subjects += pods.compactMap(\.speakerNode).map { .speaker(node: $0) }
    return subjects + stopped.map { .component($0.name) }
  }

  /// Reports each image that cannot be pulled, regardless of the number of Pods that need it.
  func imageProblems() -> [Finding] {
    var podsByImage: [String: [ComponentPod]] = [:]
    for pod in componentPods {
      guard case .imagesUnavailable(let images) = pod.state else { continue }
      for image in images { podsByImage[image, default: []].append(pod) }
    }
    return podsByImage.sorted { $0.key < $1.key }.map { image, pods in
      let nodes = Set(pods.compactMap(\.pod.spec?.nodeName)).sorted()
      let components = Set(pods.map(\.component.rawValue)).sorted()
      return Finding(
        .failed, .imageNotPulled, .image(image),
        "image \(image) cannot be pulled on \(nodes.formattedList(limit: 3)), so the \(components.formattedList()) Pods cannot start",
        advice: [
          .nextStep(
            "load the image onto every node (with kind load or ctr -n k8s.io images import), or push it to a registry that the nodes can reach and install MetalLB with that image name"
          ),
          .nextStep(
            "if the image is already in a registry, read the pull error",
            command: commands.kubectl("describe pod \(pods[0].name)", in: namespace)),
        ], affects: impact(of: pods) + nodes.map { .node($0) })
    }
  }

  /// Reports Pods whose token is invalid because their ServiceAccount was recreated.
  func rejectedTokenProblems() -> [Finding] {
    componentPods.compactMap { pod in
      guard case .tokenRejected(let account) = pod.state else { return nil }
      let isPerNode = [.speaker, .frrK8s].contains(pod.component)
      var finding = Finding(
        .failed, .serviceAccountRecreated, .pod(pod.name),
        "the API server rejects the token of \(pod.component.rawValue) Pod \(pod.name), because ServiceAccount \(account) was recreated",
        advice: [
          .command(
            commands.kubectl("delete pod \(pod.name)", in: namespace), fixesProblem: !isPerNode,
            otherwise: "unless the operator restarts these Pods, delete them one at a time")
        ], affects: impact(of: [pod]))
      if pod.component == .operator {
        finding.message += "; the conditions of the MetalLB resource are outdated"
        finding.affects.append(.conditions)
      }
      return finding
    }
  }

  /// Reports the Pods that are not ready, with one finding for each cause.
  func unreadyPodProblems() -> [Finding] {
    componentPods.groups(by: \.state).compactMap { state, pods in
      let first = pods[0]
      switch state {
      case .ready, .imagesUnavailable, .tokenRejected: return nil
      case .nodeNotReady(let node):
        guard !cluster.lostNodes.contains(node) else { return nil }
        return Finding(
          .failed, .componentNotReady, .node(node),
          "node \(node) is not ready, which affects its \(pods.map(\.component.rawValue).formattedList())",
          advice: [commands.inspectAdvice(node: node)], affects: [.node(node)] + impact(of: pods))
      case .updating:
        return Finding(
          .warning, .componentUpdating, .pod(first.name),
          "\(pods.count.counted("Pod is", "Pods are")) starting or stopping: \(pods.map(\.displayName).formattedList(limit: 3))",
          advice: [.nextStep("wait for the Pods", command: commands.metallb("status --wait 5m"))],
          affects: impact(of: pods))
      case .failing:
        var text = "is not ready"
        if let since = first.pod.readinessTransitionTime ?? first.pod.metadata.creationTimestamp {
          text = "has not been ready for \(cluster.now.duration(since: since).ageText)"
        }
        var finding = Finding(
          .failed, .componentNotReady, .pod(first.name),
          "\(first.displayName) \(text)\(first.pod.failureSuffix(now: cluster.now))\(pods.othersSuffix)",
          advice: commands.repairAdvice(for: first.pod), affects: impact(of: pods))
        finding.isPartOfStartup = !first.pod.hasStartupError
        return finding
      }
    }
  }

  /// Reports recent restarts of ready Pods, because a Pod in a crash loop can be ready between its crashes.
  func restartProblems() -> [Finding] {
    let restarted = componentPods.filter {
      guard $0.state == .ready, let restart = $0.pod.lastRestart else { return false }
      return cluster.now.duration(since: restart.exitTime) < Self.crashLoopWindow
    }
    return restarted.groups { [$0.component.rawValue, $0.pod.lastRestart?.cause] }.compactMap {
      _, pods in
      guard let first = pods.first, let restart = first.pod.lastRestart else { return nil }
      return Finding(
        .warning, .componentRestarted, .pod(first.name),
        "\(first.displayName) has \(restart.text(now: cluster.now))\(pods.othersSuffix)",
        advice: commands.repairAdvice(for: first.pod), affects: impact(of: pods))
    }
  }

  /// Reports workloads that have fewer Pods than they should.
  func missingPodProblems() -> [Finding] {
    cluster.workloads.compactMap { workload in
      let ready = cluster.readyCount(of: workload)
      let existing = componentPods.count { $0.component == workload.name }
      guard max(existing, ready) < workload.desiredCount else { return nil }
      let object = FindingSubject.object(kind: workload.kind, name: workload.objectName)
      var finding = Finding(
        .failed, .componentNotReady, object,
        "\(object) has \(ready) of \(workload.desiredCount.counted("Pod")) ready",
        advice: [inspectAdvice(for: workload)])
      let uncovered = cluster.nodesWithoutSpeakerPod.map(\.metadata.name)
      if workload.name == .speaker, !uncovered.isEmpty {
        finding.message += ", and no speaker is running on \(uncovered.formattedList())"
        finding.affects = uncovered.map { .speaker(node: $0) }
      }
      if let rejection = cluster.podRejectionMessage(for: workload) {
        finding.message += ": \(rejection)"
      } else {
        finding.isPartOfStartup = true
      }
      if ready == 0 { finding.affects.append(.component(workload.name)) }
      return finding
    }
  }
}

extension [ComponentPod] {
  /// The end of a message about the first Pod, which lists the nodes or names of the other Pods.
  fileprivate var othersSuffix: String { map { $0.speakerNode ?? $0.name }.alsoAffectedSuffix }
}
