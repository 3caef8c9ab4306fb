import KubernetesAPI
import MetalLBAPI
import OperatorRendering

/// Finds problems with the admission and conversion webhooks.
extension ProblemDetector {
  /// Reports webhooks that have no ready endpoints or that the API server cannot reach.
  func webhookProblems() -> [Problem] {
    // Components that are missing entirely, lack their image or are on a failed node are reported as a separate problem.
    let lacksServer = (cluster.drift?.differences ?? []).contains {
      [Deployment.resource, Service.resource].contains($0.kind) && $0.isFailure
    }
    let isPartial = lacksServer || cluster.components?.missingComponents.isEmpty == false
    let unexplained = cluster.unavailableWebhooks.filter { webhook in
      guard let deployment = webhook.deployment else { return !isPartial }
      let isOnFailedNode = installation.podsOnFailedNodes.contains {
        $0.metadata.name.hasPrefix("\(deployment)-") && $0.metadata.deletionTimestamp == nil
      }
      guard !isOnFailedNode else { return false }
      return webhook.isUnreachable || !installation.lacksImage(workload: deployment)
    }
    return unexplained.map {
      webhook in
      let webhookNamespace = webhook.service.namespace
      let isRejecting = !webhook.rejectedKinds.isEmpty
      let consequence =
        isRejecting
        ? "the API server rejects changes to \(webhook.rejectedKinds.formattedList())"
        : webhook.unconvertibleKinds.isEmpty
          ? "changes are not validated"
          : "older API versions of \(webhook.unconvertibleKinds.formattedList()) cannot be read"
      let cause: String
      let advice: Advice
      if webhook.isUnreachable {
        cause = "the API server cannot reach webhook Service \(webhook.service)"
        advice = .nextStep(
          "allow TCP port \(WebhookServerNames.port) from the control plane to the Pods in namespace \(webhookNamespace), and do not send these requests through an HTTP proxy"
        )
      } else if let name = webhook.deployment {
        let isScaledToZero = webhook.replicas == 0
        cause =
          isScaledToZero
          ? "webhook Deployment \(name) is scaled to 0 replicas"
          : "webhook Deployment \(name) has no ready Pods"
        advice = .command(
          commands.kubectl(
            isScaledToZero
              ? "scale deployment \(name) --replicas=1" : "describe deployment \(name)",
            in: webhookNamespace), fixesProblem: isScaledToZero, otherwise: "inspect the Deployment"
        )
      } else {
        cause = "webhook Service \(webhook.service) has no ready endpoints"
        advice = InstallationChecker.reinstallAdvice
      }
      return Problem(
        isRejecting ? .failed : .warning,
        webhook.isUnreachable ? .webhookUnreachable : .webhookUnavailable,
        "Service \(webhook.service)",
        "\(cause), so \(consequence)", advice: [advice])
    }
  }
}
