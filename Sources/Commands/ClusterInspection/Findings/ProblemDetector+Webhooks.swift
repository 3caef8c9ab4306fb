import KubernetesAPI

/// Finds problems with the admission and conversion webhooks.
extension ProblemDetector {
  /// Reports webhooks that have no ready endpoints.
  func webhookProblems() -> [Problem] {
    // Components that are missing entirely are reported as a separate problem.
    let isPartial = cluster.components?.missingComponents.isEmpty == false
    return cluster.unavailableWebhooks.filter { $0.deployment != nil || !isPartial }.map {
      webhook in
      let webhookNamespace = webhook.service.namespace
      let isRejecting = !webhook.rejectedKinds.isEmpty
      let consequence =
        isRejecting
        ? "the API server rejects all changes to \(webhook.rejectedKinds.formattedList())"
        : "older API versions of \(webhook.unconvertibleKinds.formattedList()) cannot be read"
      let cause: String
      let advice: Advice
      if let name = webhook.deployment {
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
        advice = Self.reinstallAdvice
      }
      return Problem(
        isRejecting ? .failed : .warning, .webhookUnavailable, "Service \(webhook.service)",
        "\(cause), so \(consequence)", advice: [advice])
    }
  }
}
