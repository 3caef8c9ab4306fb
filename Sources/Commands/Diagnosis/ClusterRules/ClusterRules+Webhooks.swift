import ClusterModel
import KubernetesAPI
import MetalLBAPI

/// Finds problems with the admission and conversion webhooks.
extension ClusterRules {
  /// Reports webhooks that have no ready endpoints or that the API server cannot reach.
  func webhookProblems() -> [Finding] {
    cluster.unavailableWebhooks.map { webhook in
      let webhookNamespace = webhook.service.namespace
      let isRejecting = !webhook.rejectedKinds.isEmpty
      let consequence =
        if isRejecting {
          "the API server rejects changes to \(webhook.rejectedKinds.formattedList())"
        } else if webhook.unconvertibleKinds.isEmpty {
          "changes are not validated"
        } else {
          "older API versions of \(webhook.unconvertibleKinds.formattedList()) cannot be read"
        }
      let cause: String
      let advice: [Advice]
      if webhook.isUnreachable {
        cause = webhook.unreachableMessage
        advice = unreachableAdvice(for: webhook)
      } else if let name = webhook.deployment, webhook.replicas == 0 {
        cause = "webhook Deployment \(name) is scaled to 0 replicas"
        advice = [
          .fix(commands.kubectl("scale deployment \(name) --replicas=1", in: webhookNamespace))
        ]
      } else if let name = webhook.deployment {
        cause = "webhook Deployment \(name) has no ready Pods"
        advice = [
          .nextStep(
            "inspect the Deployment",
            command: commands.kubectl("describe deployment \(name)", in: webhookNamespace))
        ]
      } else {
        cause = "webhook Service \(webhook.service) has no ready endpoints"
        advice = [Self.reinstallAdvice]
      }
      var finding = Finding(
        isRejecting ? .failed : .warning,
        webhook.isUnreachable ? .webhookUnreachable : .webhookUnavailable,
        .object(kind: Service.resource.kind, name: "\(webhook.service)"),
        "\(cause), so \(consequence)", advice: advice,
        dependsOn: prerequisites(of: webhook) + webhook.nodes.map { .node($0) })
      finding.isPartOfStartup = true
      return finding
    }
  }

  /// Returns what to check. A failed call does not show where the request was lost.
  private func unreachableAdvice(for webhook: UnavailableWebhook) -> [Advice] {
    let nodeChecks = webhook.nodes.prefix(1).map { node in
      Advice.nextStep(
        "check that \(node) is up", command: commands.kubectl("describe node \(node)"))
    }
    return nodeChecks + [
      .nextStep(
        "check the path from the control plane to the webhook's Pods: the Pod network, IP forwarding and the FORWARD policy on their nodes, filters for TCP port \(WebhookServerNames.port), and the API server's HTTP proxy"
      )
    ]
  }

  /// Returns the webhook's Pods that cannot start, or the installation if the webhook has no Deployment.
  private func prerequisites(of webhook: UnavailableWebhook) -> [FindingSubject] {
    guard let deployment = webhook.deployment else { return [.installation] }
    return componentPods.filter { $0.name.hasPrefix("\(deployment)-") }.filter { pod in
      switch pod.state {
      case .imagesUnavailable, .nodeNotReady: pod.pod.metadata.deletionTimestamp == nil
      case .ready, .updating, .failing, .tokenRejected: false
      }
    }.map { .pod($0.name) }
  }
}

extension UnavailableWebhook {
  /// Describes the failed call, without suggesting a cause.
  var unreachableMessage: String {
    let location = nodes.isEmpty ? "" : " on \(nodes.formattedList(limit: 3))"
    return "the API server cannot reach webhook Service \(service)\(location)"
  }
}
